"""Tests for running key_mgmt_util commands with the fixture."""

import pytest

from kmu.pytest_plugin import Cluster, CommandFailedError


def test_a_command_that_lost_a_flag_creates_no_key(kmu: Cluster) -> None:
    with pytest.raises(CommandFailedError, match="-id is missing its value"):
        kmu.run("genECCKeyPair -i 2 -l sensor -id  -nex")
    assert "sensor" not in kmu.run("$ keys")
