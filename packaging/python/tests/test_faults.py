"""`kmu.fault` either takes effect or reports why it can't."""

from __future__ import annotations

import subprocess
import warnings
from pathlib import Path

import pytest
from cryptoki import CKR_DEVICE_ERROR, CryptokiError, Module

from kmu.pytest_plugin import Cluster, CommandFailedError, FaultWarning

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


def test_faults_that_make_the_cluster_unreachable_are_accepted(kmu: Cluster) -> None:
    for line in ("unreachable", "reachable", *(f"node {id_} down" for id_ in range(3))):
        kmu.fault(line)
    with pytest.raises(CommandFailedError):
        kmu.run("findKey")


def test_faults_are_validated_against_the_current_profile(
    kmu: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("KMU_PROFILE", "azure")
    kmu.fault("node 3 down")
    with pytest.raises(CommandFailedError, match="there is no node 0"):
        kmu.fault("node 0 down")


def test_a_fault_is_rejected_if_the_test_changed_kmu_faults(
    kmu: Cluster, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setenv("KMU_FAULTS", str(tmp_path / "faults"))
    with pytest.raises(CommandFailedError, match="KMU_FAULTS"):
        kmu.fault(SEARCH_FAILS)


def test_the_same_fault_fires_again_after_mend(kmu: Cluster, module: Module) -> None:
    for _ in range(3):
        kmu.mend()
        kmu.fault("C_FindObjectsInit: pass")
        kmu.fault(SEARCH_FAILS + " delay 01")
        assert module.count_keys() == 0
        assert_one_search_fails(module)


@pytest.mark.parametrize("end", ["", " ", "\n", "\r\n", "\r", "\r\n\r\n"])
def test_a_fault_fires_after_mend_with_any_line_ending(
    kmu: Cluster, module: Module, end: str
) -> None:
    kmu.mend()
    kmu.fault(SEARCH_FAILS + end)
    assert_one_search_fails(module)


def test_a_delay_that_overflows_after_mend_is_rejected(kmu: Cluster) -> None:
    longest = f"C_Sign: delay {2**64 - 1}"
    kmu.fault(longest)
    kmu.mend()
    with pytest.raises(CommandFailedError, match="line 1"):
        kmu.fault(longest)


def test_an_unknown_user_causes_one_warning(kmu: Cluster) -> None:
    with pytest.warns(FaultWarning, match='user "exampel_user"') as caught:
        kmu.fault("C_Login: down user exampel_user")
    assert [warning.filename for warning in caught] == [__file__]
    assert not Path(kmu.environment["KMU_STATE"]).exists()
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        kmu.fault("C_Login: down user example_user")


@pytest.mark.filterwarnings("error")
def test_a_user_that_the_test_created_causes_no_warning(
    kmu: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    script = "loginHSM CO admin admin_pwd\ncreateUser CU carol carol_pwd\ny\n"
    command = ["kmu", "--strict", "cloudhsm_mgmt_util"]
    subprocess.run(command, input=script, text=True, check=True)
    # kmu warns about this variable, too, but that has nothing to do with the fault.
    monkeypatch.setenv("KMU_FAULT", "node 1 down")
    kmu.fault("C_Login: down user carol")
