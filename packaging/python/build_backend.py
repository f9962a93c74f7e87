"""The build backend for `pip install`.

It runs ../build-wheel, because maturin alone would leave out the library.
"""

from __future__ import annotations

import shutil
import subprocess
import tempfile
from pathlib import Path

_SCRIPT = Path(__file__).resolve().parent.parent / "build-wheel"


class UnsupportedOperation(Exception):  # noqa: N818 (PEP 517 sets the name)
    """The backend can't build the requested kind of distribution."""


def build_wheel(
    wheel_directory: str,
    config_settings: dict[str, str] | None = None,
    metadata_directory: str | None = None,  # noqa: ARG001 (PEP 517 sets the signature)
) -> str:
    """Build the wheel and return its file name.

    The `profile` config setting selects the Cargo profile (default: `release`).
    """
    if shutil.which("cargo") is None:
        message = "cargo is not on the PATH; install Rust from https://rustup.rs"
        raise SystemExit(message)
    profile = (config_settings or {}).get("profile", "release")
    with tempfile.TemporaryDirectory() as out:
        subprocess.run([_SCRIPT, "--profile", profile, "--out", out], check=True)  # noqa: S603
        (wheel,) = Path(out).glob("*.whl")
        shutil.copy(wheel, wheel_directory)
        return wheel.name


def build_sdist(*_arguments: object, **_options: object) -> str:
    """Refuse to build a source distribution, which would lack the Rust sources."""
    message = "kmu has no source distribution; build a wheel from a checkout"
    raise UnsupportedOperation(message)
