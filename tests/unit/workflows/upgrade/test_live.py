"""Which reads show that a switch is down."""

from datetime import UTC, datetime, timedelta

import pytest

from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.workflows.upgrade.live import LiveFleet

NOW = datetime(2030, 1, 31, tzinfo=UTC)


def ago(seconds):
    return to_rfc3339(NOW - timedelta(seconds=seconds))


def build_fleet(*, ready="False", read_s=0, silent_s=0, phase="Succeeded", done_s=9000):
    """One switch with its Node and a failed sample, after another's upgrade. The times are ages in seconds."""
    sample = {"complete": False, "observedAt": ago(silent_s)}
    status = {"nodeIdentity": {"nodeName": "desk"}, "healthObservation": {"network": sample}}
    device = decode_device({"metadata": {"name": "desk"}, "status": status})
    node = {"status": {"conditions": [{"type": "Ready", "status": ready, "lastHeartbeatTime": ago(read_s)}]}}
    rollout = {"status": {"phase": phase, "targets": [{"phase": "Succeeded", "lastTransitionTime": ago(done_s)}]}}
    return LiveFleet({"desk": device}, {"desk": node}, {"earlier": rollout})


@pytest.mark.parametrize(
    ("given", "is_down"),
    [
        ({"read_s": 50}, True),
        ({"read_s": 50, "ready": "True"}, False),
        ({"read_s": 600}, False),
        ({"read_s": 50, "done_s": 20}, False),
        ({"read_s": 50, "done_s": 20, "phase": "Failed"}, False),
        ({"read_s": 50, "done_s": 20, "phase": "Executing"}, True),
    ],
)
def test_a_node_counts_only_if_it_was_read_recently_and_after_the_last_upgrade(given, is_down):
    assert bool(build_fleet(**given).list_down(now=NOW)) is is_down


@pytest.mark.parametrize(("read_s", "found"), [(10, {"desk"}), (50, set())])
def test_the_checks_of_a_plan_drop_a_switch_only_for_a_read_after_the_request(read_s, found):
    assert build_fleet(read_s=read_s).list_found_down({"metadata": {"creationTimestamp": ago(30)}}) == found


@pytest.mark.parametrize(
    ("given", "is_silent"),
    [({}, True), ({"ready": "True", "read_s": 900}, True), ({"ready": "True"}, False), ({"done_s": 300}, False)],
)
def test_a_failed_sample_counts_unless_an_upgrade_ended_or_the_switch_answered_since(given, is_silent):
    assert bool(build_fleet(silent_s=600, **given).list_silent()) is is_silent
