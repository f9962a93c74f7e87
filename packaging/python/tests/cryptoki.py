"""A minimal PKCS#11 client that never calls `C_Initialize` implicitly."""

from __future__ import annotations

import ctypes
from ctypes import byref, c_ulong

CKR_GENERAL_ERROR = 0x05
CKR_DEVICE_ERROR = 0x30
CKR_SESSION_HANDLE_INVALID = 0xB3
CKR_CRYPTOKI_ALREADY_INITIALIZED = 0x191

PIN = b"example_user:example_pwd"


class CryptokiError(Exception):
    """A PKCS#11 function failed. `args[0]` is its return code."""


class Module:
    """A loaded PKCS#11 library."""

    def __init__(self, path: str) -> None:
        """Load the library."""
        self.functions = ctypes.CDLL(path)

    def call(self, function: str, *arguments: object) -> None:
        """Call a PKCS#11 function, and raise CryptokiError if it fails."""
        code = self.functions[function](*arguments)
        if code != 0:
            raise CryptokiError(code)

    def slot(self) -> c_ulong:
        """Return the only slot."""
        slot = c_ulong()
        self.call("C_GetSlotList", 1, byref(slot), byref(c_ulong(1)))
        return slot

    def label(self) -> bytes:
        """Return the token's label."""
        info = ctypes.create_string_buffer(512)
        self.call("C_GetTokenInfo", self.slot(), info)
        return info.raw[:32].strip()

    def open_session(self) -> c_ulong:
        """Open a read-write session."""
        session = c_ulong()
        self.call("C_OpenSession", self.slot(), c_ulong(6), None, None, byref(session))
        return session

    def count_keys(self) -> int:
        """Log in, count the user's keys, and close the session."""
        session, found, count = self.open_session(), (c_ulong * 16)(), c_ulong()
        try:
            self.call("C_Login", session, c_ulong(1), PIN, c_ulong(len(PIN)))
            self.call("C_FindObjectsInit", session, None, c_ulong(0))
            self.call("C_FindObjects", session, found, c_ulong(16), byref(count))
        finally:
            self.functions.C_CloseSession(session)
        return count.value
