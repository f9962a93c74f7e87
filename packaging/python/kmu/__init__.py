"""Where the wheel has put the PKCS#11 library of kmu."""

from pathlib import Path


def library() -> str:
    """Return the path of the PKCS#11 library, for programs that load it."""
    directory = Path(__file__).parent
    for path in directory.glob("libkmu_pkcs11.*"):
        return str(path)
    message = f"the library is missing in {directory}: install kmu with pip"
    raise FileNotFoundError(message)
