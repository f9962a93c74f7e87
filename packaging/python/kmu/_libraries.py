"""Find and reset every copy of kmu's library that this process has loaded."""

from __future__ import annotations

import ctypes
import os
import sys
from ctypes import CFUNCTYPE, POINTER, c_char_p, c_int, c_size_t, c_uint32, c_void_p
from typing import Any

_SYSTEM = ctypes.CDLL(None)
_dlopen = CFUNCTYPE(c_void_p, c_char_p, c_int)(("dlopen", _SYSTEM))
_dlsym = CFUNCTYPE(c_void_p, c_void_p, c_char_p)(("dlsym", _SYSTEM))
_dlclose = CFUNCTYPE(c_int, c_void_p)(("dlclose", _SYSTEM))

# Every version of kmu's library is a PKCS#11 module, an engine and a provider at once.
_ENTRY_POINTS = (b"C_GetFunctionList", b"bind_engine", b"OSSL_provider_init")


class ResetError(Exception):
    """A loaded library can't be switched to another cluster."""


class _ObjectInfo(ctypes.Structure):
    """The first members of `struct dl_phdr_info`."""

    _fields_ = (("address", c_void_p), ("name", c_char_p))


def reset_all() -> None:
    """Reset every copy of kmu's library that this process has loaded.

    Each copy closes its clusters, and rereads the environment on next use.
    """
    failures = [name for name in _loaded_files() if not _reset(name)]
    if failures:
        message = (
            f"{os.fsdecode(failures[0])} can't be reset, so tests would share its"
            " cluster. If an earlier kmu installed it, run `kmu install` again."
        )
        raise ResetError(message)


def _reset(name: bytes) -> bool:
    """Reset a shared object if it is kmu's library. Return False if that fails."""
    handle = _dlopen(name, os.RTLD_LAZY | os.RTLD_NOLOAD)
    if not handle:
        return True
    try:
        if not all(_dlsym(handle, symbol) for symbol in _ENTRY_POINTS):
            return True
        reset = _dlsym(handle, b"kmu_reset")
        return bool(reset) and CFUNCTYPE(c_int)(reset)() == 0
    finally:
        _dlclose(handle)


def _loaded_files() -> list[bytes]:
    """Return the names of all shared objects that the dynamic loader has loaded."""
    if sys.platform == "darwin":
        name_of = CFUNCTYPE(c_char_p, c_uint32)(("_dyld_get_image_name", _SYSTEM))
        names = [name_of(index) for index in range(_SYSTEM["_dyld_image_count"]())]
    else:
        names = []

        def collect(info: Any, _size: int, _data: int) -> int:  # noqa: ANN401
            names.append(info.contents.name)
            return 0

        callback = CFUNCTYPE(c_int, POINTER(_ObjectInfo), c_size_t, c_void_p)
        # PyDLL holds the GIL during the call. Otherwise, another thread could take the
        # GIL and block on the loader's lock, which would deadlock the callback.
        ctypes.PyDLL(None).dl_iterate_phdr(callback(collect), None)
    return [name for name in names if name]
