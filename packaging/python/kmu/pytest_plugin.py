"""The `kmu` pytest fixture, which gives each test its own cluster."""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
import subprocess
import sysconfig
import tempfile
import warnings
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from kmu import library
from kmu._libraries import reset_all

if TYPE_CHECKING:
    from collections.abc import Generator

USER, PASSWORD = "example_user", "example_pwd"


class CommandFailedError(Exception):
    """A command failed. The message is the tool's output."""


class FaultWarning(UserWarning):
    """A fault is valid, but might never fire. The message is kmu's warning."""


class Cluster:
    """A cluster that belongs to a single test.

    Environment variables point to it, so any program that the test starts uses it.
    """

    def __init__(self, folder: Path, log: Path) -> None:
        """Prepare a cluster that keeps its files in `folder`."""
        self.library = library()
        self.pin = f"{USER}:{PASSWORD}"
        self.log = log
        self._faults = folder / "faults"
        self._faults.touch()
        self._resets = 0
        self.environment = {
            "KMU_STATE": str(folder / "state"),
            "KMU_FAULTS": str(self._faults),
            "KMU_PKCS11_LOG": str(self.log),
            "KMU_OPENSSL_LOG": str(self.log),
            "KMU_JAVA_LOG": str(self.log),
        }

    def run(self, *commands: str) -> str:
        """Log in to key_mgmt_util, run the commands, and return their output."""
        login = f"loginHSM -u CU -s {USER} -p {PASSWORD}"
        output = _run(["--strict"], "\n".join([login, *commands, ""]))
        # Skip the first prompt and the output of the login.
        return output.split("Command:", 2)[-1].strip()

    def cli(self, command: str) -> dict[str, Any]:
        """Run a cloudhsm-cli command as a crypto user, and return the parsed JSON."""
        login = {"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": self.pin}
        response: dict[str, Any] = json.loads(
            _run(["cloudhsm-cli", *shlex.split(command)], "", login)
        )
        return response

    def fault(self, line: str) -> None:
        """Inject a fault, such as `C_Sign: down`.

        The fault affects running processes and those started later. Each process tracks
        it separately, so a one-time fault fires once in each. If kmu warns about the
        fault, for example because it names an unknown user, this issues a
        `FaultWarning`.
        """
        if os.environ.get("KMU_FAULTS") != str(self._faults):
            message = "the test changed KMU_FAULTS, so this fault would have no effect"
            raise CommandFailedError(message)
        lines = [it.strip() for it in re.split(r"\r\n?|\n", line)]
        given = "".join(f"{it}\n" for it in lines)
        added = "".join(f"{_delayed(it, self._resets)}\n" for it in lines)
        earlier = self._faults.read_text(encoding="utf-8")
        # A running program would ignore the whole file if a line were invalid.
        _check_faults(earlier + given)
        if added != given:
            _check_faults(earlier + added)
        with self._faults.open("a", encoding="utf-8") as faults:
            faults.write(added)
        found = self._warnings(earlier + added)
        known = self._warnings(earlier) if found else []
        for warning in found:
            if warning not in known:
                warnings.warn(warning, FaultWarning, stacklevel=2)

    def mend(self) -> None:
        """Remove all faults."""
        self._faults.write_text("", encoding="utf-8")
        self._resets += 1

    def _warnings(self, faults: str) -> list[str]:
        """Return the warnings that kmu prints when it starts with these faults."""
        state = self.environment["KMU_STATE"]
        # The warnings depend on which users exist, so use the test's cluster. If it
        # doesn't exist yet, use a temporary one rather than creating it.
        args = ["--state", state] if Path(state).exists() else ["--ephemeral"]
        # Only the startup warnings are needed. The extra `unreachable` fault makes kmu
        # exit after printing them, before it sends any request.
        with _faults_file(faults + "unreachable\n") as file:
            return _run_unchecked(
                args, "", {"KMU_FAULTS": str(file)}
            ).stderr.splitlines()


@contextmanager
def _faults_file(text: str) -> Generator[Path, None, None]:
    """Write a faults file in a temporary directory."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "faults")
        file.write_text(text, encoding="utf-8")
        yield file


def _check_faults(text: str) -> None:
    """Validate a faults file against the test's cluster file and profile."""
    with _faults_file(text) as file:
        # Validate by running `cluster init` on a scratch cluster. Unlike kmu's
        # interactive shell, it works even if the faults take the cluster down.
        variables = {"KMU_FAULTS": str(file), "KMU_STATE": str(file.with_name("state"))}
        _run(["cluster", "init"], "", variables)


def _delayed(line: str, milliseconds: int) -> str:
    """Return the fault with `milliseconds` added to its delay.

    This makes it differ from the same fault injected before `mend`, which a running
    process may remember as already fired.
    """
    if milliseconds == 0 or ":" not in line:
        return line
    match = re.search(r"[:\s]delay\s+(0x)?([0-9a-fA-F]+)", line)
    delay = (int(match[2], 16 if match[1] else 10) if match else 0) + milliseconds
    # Remove the `pass` action (run normally), which a delay on its own implies.
    return re.sub(r"(?<=[:\s])(?<!user )pass(?!\S)", "", line) + f" delay {delay}"


def _run(args: list[str], stdin: str, variables: dict[str, str] | None = None) -> str:
    """Run kmu and return its output, or raise CommandFailedError."""
    process = _run_unchecked(args, stdin, variables or {})
    if process.returncode != 0:
        raise CommandFailedError(process.stdout + process.stderr)
    return process.stdout


def _run_unchecked(
    args: list[str], stdin: str, variables: dict[str, str]
) -> subprocess.CompletedProcess[str]:
    """Run kmu without checking its exit status."""
    # The wheel installs kmu next to Python, which might not be on the PATH.
    paths = os.pathsep.join([sysconfig.get_path("scripts"), os.environ.get("PATH", "")])
    return subprocess.run(  # noqa: S603 (the test chooses the arguments)
        [shutil.which("kmu", path=paths) or "kmu", *args],
        input=stdin,
        env={**os.environ, **variables},
        capture_output=True,
        encoding="utf-8",
        check=False,
    )


@pytest.fixture
def _kmu_cluster(
    tmp_path_factory: pytest.TempPathFactory,
) -> Generator[Cluster, None, None]:
    """Point the environment and all loaded libraries at a new cluster for one test."""
    folder = tmp_path_factory.mktemp("kmu")
    cluster = Cluster(folder, folder / "kmu.log")
    cluster.log.touch()
    # Don't use the test's own monkeypatch, because the test may undo it.
    with pytest.MonkeyPatch.context() as patch:
        for name, value in cluster.environment.items():
            patch.setenv(name, value)
        reset_all()
        yield cluster
    reset_all()


@pytest.fixture(autouse=True)
def _kmu_cluster_first(request: pytest.FixtureRequest) -> None:
    """Set up the cluster before other function fixtures, and tear it down last."""
    if "_kmu_cluster" in request.fixturenames:
        request.getfixturevalue("_kmu_cluster")


@pytest.fixture
def kmu(_kmu_cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    """Return a new cluster that no other test uses."""
    # An earlier fixture may have cleared or replaced the variables.
    if not _kmu_cluster.environment.items() <= os.environ.items():
        for name, value in _kmu_cluster.environment.items():
            monkeypatch.setenv(name, value)
        reset_all()
    return _kmu_cluster


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    """Attach the library's log to the report of a failed test."""
    report = (yield).get_result()
    cluster = getattr(item, "funcargs", {}).get("kmu")
    if report.failed and isinstance(cluster, Cluster) and cluster.log.stat().st_size:
        report.sections.append(
            ("Log of kmu's library", cluster.log.read_text(errors="replace"))
        )
