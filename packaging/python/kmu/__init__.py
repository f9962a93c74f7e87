"""Locate the PKCS#11 library that is bundled with kmu."""

from pathlib import Path


def library() -> str:
    """Return the path of the PKCS#11 library."""
    directory = Path(__file__).parent
    for path in directory.glob("libkmu_pkcs11.*"):
        return str(path)
    message = f"the library was not found in {directory}: install kmu with pip"
    raise FileNotFoundError(message)
