"""The fixture `kmu` for pytest: each test has a cluster of its own."""

from __future__ import annotations

import ctypes
import json
import os
import re
import shlex
import shutil
import subprocess
import sysconfig
from typing import TYPE_CHECKING, Any

import pytest

from kmu import library

if TYPE_CHECKING:
    from collections.abc import Generator
    from pathlib import Path

USER, PASSWORD = "example_user", "example_pwd"


class CommandFailedError(Exception):
    """A command of a tool failed. The text is what the tool printed."""


class Cluster:
    """The cluster of one test.

    The environment leads to it, so all programs that the test starts find it.
    """

    def __init__(self, folder: Path, log: Path) -> None:
        """Prepare a cluster that keeps its files in this folder."""
        self.library = library()
        self.pin = f"{USER}:{PASSWORD}"
        self.log = log
        self._faults = folder / "faults"
        self._faults.touch()
        self._mendings = 0
        self.environment = {
            "KMU_STATE": str(folder / "state"),
            "KMU_FAULTS": str(self._faults),
            "KMU_PKCS11_LOG": str(self.log),
            "KMU_OPENSSL_LOG": str(self.log),
            "KMU_JAVA_LOG": str(self.log),
        }

    def run(self, *commands: str) -> str:
        """Log in to key_mgmt_util, run these commands, and return what they print."""
        login = f"loginHSM -u CU -s {USER} -p {PASSWORD}"
        printed = _run(["--strict"], "\n".join([login, *commands, ""]))
        # Without the first prompt and the login.
        return printed.split("Command:", 2)[-1].strip()

    def cli(self, command: str) -> dict[str, Any]:
        """Run a command of cloudhsm-cli as a crypto user, and return its JSON."""
        login = {"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": self.pin}
        answer: dict[str, Any] = json.loads(
            _run(["cloudhsm-cli", *shlex.split(command)], "", login)
        )
        return answer

    def fault(self, line: str) -> None:
        """Add a line such as `C_Sign: down` to the faults.

        Running programs meet it once, and so does each one that starts later.
        """
        if ":" in line:
            # A running program would only log a mistake, and the test would pass.
            _run(["--ephemeral", "--fault", line], "", {"KMU_FAULTS": ""})
            line = _slower(line, self._mendings)
        with self._faults.open("a", encoding="utf-8") as faults:
            faults.write(line + "\n")

    def mend(self) -> None:
        """Remove all faults."""
        self._faults.write_text("", encoding="utf-8")
        self._mendings += 1


def _slower(line: str, milliseconds: int) -> str:
    """Make a fault differ from one that a running program has used up before."""
    if milliseconds == 0:
        return line
    given = re.search(r"\sdelay\s+(\w+)", line)
    delay = (int(given[1], 0) if given else 0) + milliseconds
    # A delay alone lets the request pass, too.
    return re.sub(r"\bpass\b", "", line) + f" delay {delay}"


def _run(words: list[str], typed: str, variables: dict[str, str] | None = None) -> str:
    """Run kmu, which must succeed, and return what it prints."""
    # The wheel puts the program beside Python, which needn't be on the PATH.
    places = os.pathsep.join(
        [sysconfig.get_path("scripts"), os.environ.get("PATH", "")]
    )
    done = subprocess.run(  # noqa: S603 (the test chooses the words)
        [shutil.which("kmu", path=places) or "kmu", *words],
        input=typed,
        env={**os.environ, **(variables or {})},
        capture_output=True,
        encoding="utf-8",
        check=False,
    )
    if done.returncode != 0:
        raise CommandFailedError(done.stdout + done.stderr)
    return done.stdout


def _begin_anew(file: str) -> None:
    """Let a library that an earlier test has loaded forget that test's cluster."""
    try:
        loaded = ctypes.CDLL(file, mode=os.RTLD_NOW | os.RTLD_NOLOAD)
    except OSError:
        return
    if loaded.C_Finalize(None) == 0:
        loaded.C_Initialize(None)


@pytest.fixture
def kmu(
    tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch
) -> Cluster:
    """Return a new cluster, which no other test uses."""
    # A library that stays loaded goes on with its first log.
    log = tmp_path_factory.getbasetemp() / "kmu.log"
    log.write_text("")
    cluster = Cluster(tmp_path_factory.mktemp("kmu"), log)
    for name, value in cluster.environment.items():
        monkeypatch.setenv(name, value)
    _begin_anew(cluster.library)
    return cluster


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    """Show the log of the library with a test that fails."""
    report = (yield).get_result()
    cluster = getattr(item, "funcargs", {}).get("kmu")
    if report.failed and isinstance(cluster, Cluster) and cluster.log.stat().st_size:
        report.sections.append(
            ("Log of kmu's library", cluster.log.read_text(errors="replace"))
        )
