"""`kmu.fault` takes effect, or raises an exception."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest
from cryptoki import CKR_DEVICE_ERROR, CryptokiError, Module

from kmu.pytest_plugin import Cluster, CommandFailedError

if TYPE_CHECKING:
    from pathlib import Path

SEARCH_FAILS = "C_FindObjectsInit: code CKR_DEVICE_ERROR"


def assert_one_search_fails(module: Module) -> None:
    with pytest.raises(CryptokiError) as failure:
        module.count_keys()
    assert failure.value.args == (CKR_DEVICE_ERROR,)
    assert module.count_keys() == 0


@pytest.mark.parametrize(
    "line",
    [
        "C_Sign: sesion lost",
        "C_Sign session lost",
        "node1 down",
        "node 3 down",
        "max_keys few",
        "max_keys 3\nnode 9 down",
        "node 1 down_after 5",
    ],
)
def test_an_invalid_line_is_rejected_and_later_ones_work(
    kmu: Cluster, modules: dict[str, Module], line: str
) -> None:
    kmu.fault("node 1 down")
    assert modules["wheel"].count_keys() == 0
    with pytest.raises(CommandFailedError, match="line"):
        kmu.fault(line)
    kmu.fault(SEARCH_FAILS)
    assert_one_search_fails(modules["wheel"])


def test_the_cluster_may_become_unreachable(kmu: Cluster) -> None:
    for line in ("unreachable", "reachable", *(f"node {id_} down" for id_ in range(3))):
        kmu.fault(line)
    with pytest.raises(CommandFailedError):
        kmu.run("findKey")


def test_lines_are_checked_against_the_cluster_of_the_test(
    kmu: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("KMU_PROFILE", "azure")
    kmu.fault("node 3 down")
    with pytest.raises(CommandFailedError, match="there is no node 0"):
        kmu.fault("node 0 down")


def test_a_fault_that_nobody_would_read_is_rejected(
    kmu: Cluster, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setenv("KMU_FAULTS", str(tmp_path / "faults"))
    with pytest.raises(CommandFailedError, match="KMU_FAULTS"):
        kmu.fault(SEARCH_FAILS)


def test_a_fault_is_new_after_mend(kmu: Cluster, module: Module) -> None:
    for _ in range(3):
        kmu.mend()
        kmu.fault("C_FindObjectsInit: pass")
        kmu.fault(SEARCH_FAILS + " delay 01")
        assert module.count_keys() == 0
        assert_one_search_fails(module)
