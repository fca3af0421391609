"""The install state shows whether an install commit is needed."""

from dataclasses import replace

import pytest

from gitops_ctl.devices.access.operational.install import CommitState, observe_commit
from gitops_ctl.devices.access.operational.model import (
    BootMode,
    DeviceReading,
    InstallState,
    SoftwareVersion,
    VersionState,
)

TARGET = "17.18.03"
STATE = InstallState(running="17.18.03.0.5496.1776157760", committed=True, mode=BootMode.INSTALL, supervisors=1)


@pytest.mark.parametrize(
    ("state", "need"),
    [
        (STATE, CommitState.DONE),
        (replace(STATE, committed=False), CommitState.NEEDED),
        (replace(STATE, committed=False, timer=True), CommitState.NEEDED),
        (replace(STATE, timer=True), CommitState.NEEDED),
        (replace(STATE, operation=True), CommitState.BUSY),
        (replace(STATE, versions=(SoftwareVersion("17.18.04", VersionState.PENDING),)), CommitState.BUSY),
        (replace(STATE, running="17.18.02.0.4112.1766116039"), CommitState.OTHER_VERSION),
        (replace(STATE, running="17.18.030"), CommitState.OTHER_VERSION),
        (replace(STATE, running=""), CommitState.OTHER_VERSION),
    ],
)
def test_a_complete_observation_says_what_to_do(state, need):
    sight = observe_commit(DeviceReading(state), version=TARGET)
    assert sight.state is need
    assert sight.message


@pytest.mark.parametrize("state", [STATE, replace(STATE, committed=False), InstallState()])
def test_a_partial_observation_concludes_nothing(state):
    sight = observe_commit(DeviceReading(state, ("supervisor 1/0 has no sys-activity",)), version=TARGET)
    assert (sight.state, sight.message) == (CommitState.UNKNOWN, "supervisor 1/0 has no sys-activity")
