"""The samples that the worker asks for after a write."""

import pytest

from gitops_ctl.devices.worker.sample_requests import NEW_LINK_DELAYS_S, SampleRequests
from tests.support.devices.config.worker import build_vlans, run_with_worker
from tests.unit.devices.config.worker.test_guards import change_management_port


@pytest.mark.parametrize(
    ("configuration", "reason", "expected"),
    [
        (build_vlans(10), "InSync", []),
        (change_management_port(shutdown=True), "ManagementPathLost", [NEW_LINK_DELAYS_S]),
    ],
)
def test_a_switch_is_sampled_again_after_a_rollback(tmp_path, monkeypatch, configuration, reason, expected):
    requested = []
    monkeypatch.setattr(SampleRequests, "add", lambda _self, _now_s, **options: requested.append(options["delays_s"]))

    async def scenario(rig):
        await rig.declare(configuration)
        await rig.wait_for_reason(reason)
        assert requested == expected

    run_with_worker(tmp_path, scenario)
