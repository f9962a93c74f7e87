"""Each test gets its own cluster, regardless of which tests ran before it."""

from __future__ import annotations

import ctypes
import subprocess
from typing import TYPE_CHECKING

import pytest
from cryptoki import (
    CKR_CRYPTOKI_ALREADY_INITIALIZED,
    CKR_GENERAL_ERROR,
    CKR_SESSION_HANDLE_INVALID,
    Module,
)

from kmu import library
from kmu._libraries import reset_all

if TYPE_CHECKING:
    from collections.abc import Generator
    from pathlib import Path

    from kmu.pytest_plugin import Cluster

GENERATE = "genSymKey -t 31 -s 32 -l key"


@pytest.mark.parametrize("count", [1, 2])
def test_each_library_copy_sees_only_the_test_cluster(
    kmu: Cluster, module: Module, count: int
) -> None:
    kmu.run(*[GENERATE] * count)
    assert module.count_keys() == count
    assert kmu.log.read_text().count("C_Login: CKR_OK") == 1
    # Neither the open session nor the fault may leak into a later test.
    module.open_session()
    kmu.fault("any: down always")


@pytest.mark.parametrize("_repetition", range(3))
def test_developer_cluster_is_used_without_the_fixture(
    modules: dict[str, Module], _repetition: int
) -> None:
    assert modules["copy"].count_keys() == 3


@pytest.fixture
def application(module: Module) -> Generator[Module, None, None]:
    """Stand in for a user's fixture that uses the library but doesn't request `kmu`.

    It must see the test's cluster during both setup and teardown.
    """
    assert module.count_keys() == 0
    yield module
    assert module.count_keys() == 1


def test_other_fixtures_use_the_test_cluster(application: Module, kmu: Cluster) -> None:
    kmu.run(GENERATE)
    assert application.count_keys() == 1


@pytest.mark.usefixtures("kmu")
@pytest.mark.parametrize(
    ("imitated", "label"), [("aws-5", b"hsm1"), ("aws-3", b"cavium")]
)
def test_environment_variables_set_by_the_test_take_effect(
    module: Module, monkeypatch: pytest.MonkeyPatch, imitated: str, label: bytes
) -> None:
    monkeypatch.setenv("KMU_PKCS11", imitated)
    assert module.label() == label


@pytest.mark.usefixtures("kmu")
def test_monkeypatch_undo_does_not_break_isolation(
    module: Module, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.undo()
    assert module.count_keys() == 0


@pytest.mark.usefixtures("kmu")
def test_c_initialize_reports_an_invalid_configuration(
    module: Module, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("KMU_PKCS11", "unknown")
    assert module.functions.C_Initialize(None) == CKR_GENERAL_ERROR
    monkeypatch.delenv("KMU_PKCS11")
    assert module.functions.C_Initialize(None) == 0
    assert module.functions.C_Initialize(None) == CKR_CRYPTOKI_ALREADY_INITIALIZED


@pytest.mark.usefixtures("kmu")
def test_closing_and_finalizing_after_a_reset_create_no_cluster(
    module: Module, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    stale = module.open_session()
    reset_all()
    assert module.open_session().value != stale.value
    reset_all()
    monkeypatch.setenv("KMU_STATE", str(tmp_path / "state"))
    assert module.functions.C_CloseSession(stale) == CKR_SESSION_HANDLE_INVALID
    module.call("C_Finalize", None)
    assert not (tmp_path / "state").exists()
    module.call("C_Initialize", None)


def test_a_library_that_cannot_be_reset_causes_a_setup_error(
    pytester: pytest.Pytester,
) -> None:
    source = pytester.makefile(
        ".c", "int C_GetFunctionList, bind_engine, OSSL_provider_init;"
    )
    subprocess.run(["cc", "-shared", "-fPIC", "-o", "old.so", source], check=True)
    pytester.makepyfile("""
        import ctypes
        OLD = ctypes.CDLL("./old.so")
        def test_it(kmu):
            pass
    """)
    result = pytester.runpytest_subprocess()
    result.assert_outcomes(errors=1)
    result.stdout.fnmatch_lines(["*old.so can't be reset*"])


def pointer(crypto: ctypes.CDLL, function: str, *arguments: object) -> ctypes.c_void_p:
    getattr(crypto, function).restype = ctypes.c_void_p
    return ctypes.c_void_p(getattr(crypto, function)(*arguments))


@pytest.fixture(scope="session")
def crypto() -> ctypes.CDLL:
    """Return OpenSSL's libcrypto, with the engine loaded once for all tests."""
    crypto = ctypes.CDLL("libcrypto.so.3")
    engine = pointer(crypto, "ENGINE_by_id", b"dynamic")
    crypto.ENGINE_ctrl_cmd_string(engine, b"SO_PATH", library().encode(), 0)
    assert crypto.ENGINE_ctrl_cmd_string(engine, b"LOAD", None, 0) == 1
    assert crypto.ENGINE_init(engine) == crypto.ENGINE_set_default(engine, 0xFFFF) == 1
    return crypto


@pytest.mark.parametrize("_repetition", range(2))
def test_the_openssl_engine_signs_with_the_test_cluster(
    kmu: Cluster,
    crypto: ctypes.CDLL,
    monkeypatch: pytest.MonkeyPatch,
    tmp_path: Path,
    _repetition: int,
) -> None:
    monkeypatch.setenv("CLOUDHSM_PIN", kmu.pin)
    reference = str(tmp_path / "reference.pem")
    kmu.run("genECCKeyPair -i 2 -l web", f"getCaviumPrivKey -k 7 -out {reference}")
    file = pointer(crypto, "BIO_new_file", reference.encode(), b"r")
    key = pointer(crypto, "PEM_read_bio_PrivateKey", file, None, None, None)
    context, sha256 = pointer(crypto, "EVP_MD_CTX_new"), pointer(crypto, "EVP_sha256")
    assert crypto.EVP_DigestSignInit(context, None, sha256, None, key) == 1
    signature, length = ctypes.create_string_buffer(72), ctypes.c_size_t(72)
    message = (b"a", ctypes.c_size_t(1))
    assert crypto.EVP_DigestSign(context, signature, ctypes.byref(length), *message)
    assert "C_Sign: CKR_OK" in kmu.log.read_text()
