"""The samples that the worker asks for after a write, and after an outage."""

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


def test_a_switch_that_missed_a_sample_is_sampled_with_its_neighbors_once_it_answers_and_only_once():
    cable = {"id": "dist-1", "interface": "Te1/1/1", "source": "cdp"}
    missed = {"complete": False, "lastNeighbors": [cable]}
    far_ends = []
    requests = SampleRequests()
    requests.on_far_end = lambda neighbor: far_ends.append(neighbor.name)
    requests.note_sample(0, old={"complete": True, "neighbors": [cable]}, new=missed)

    requests.note_answer(100, was_away=False)
    assert requests.get_seconds_left(100) == 0
    for delay_s in NEW_LINK_DELAYS_S:
        requests.note_sample(100 + delay_s, old=missed, new=missed)
    assert far_ends == ["dist-1"] * len(NEW_LINK_DELAYS_S)

    requests.note_answer(400, was_away=False)
    assert requests.get_seconds_left(400) == float("inf")
