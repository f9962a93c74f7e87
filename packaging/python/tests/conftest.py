"""Simulate a developer's machine, to test that the plugin isolates tests from it.

Before any test runs, kmu's library is already loaded and using another cluster.
"""

from __future__ import annotations

import os
import shutil
import subprocess
from typing import TYPE_CHECKING

import pytest
from cryptoki import Module

import kmu

if TYPE_CHECKING:
    from collections.abc import Generator

pytest_plugins = ["pytester"]


@pytest.fixture(scope="session", autouse=True)
def modules(
    tmp_path_factory: pytest.TempPathFactory,
) -> Generator[dict[str, Module], None, None]:
    """Load and initialize the wheel's PKCS#11 library and a copy of that file.

    Each gets its own cluster, which holds three keys.
    """
    folder = tmp_path_factory.mktemp("developer")
    paths = {"wheel": kmu.library(), "copy": str(folder / "libcloudhsm_pkcs11.so")}
    shutil.copy(paths["wheel"], paths["copy"])
    script = "loginHSM -u CU -s example_user -p example_pwd\n"
    script += "genSymKey -t 31 -s 32 -l own\n" * 3
    with pytest.MonkeyPatch.context() as patch:
        loaded = {name: Module(path) for name, path in paths.items()}
        for name, module in loaded.items():
            patch.setenv("KMU_STATE", str(folder / name))
            subprocess.run(
                ["kmu", "--strict"], input=script, text=True, env=os.environ, check=True
            )
            module.call("C_Initialize", None)
        yield loaded


@pytest.fixture(params=["wheel", "copy"])
def module(request: pytest.FixtureRequest, modules: dict[str, Module]) -> Module:
    """Run the test twice: with the wheel's PKCS#11 library, and with its copy."""
    return modules[request.param]
