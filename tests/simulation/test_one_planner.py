"""The waits in the preview of a commit are those of the next grants."""

import pytest

from tests.support.devices.campus.guarded_site import GuardedSite
from tests.support.devices.campus.system import open_campus_system
from tests.support.devices.campus.waits_story import WaitsStory

pytestmark = pytest.mark.simulation

DONE = ("Completed", "NoChanges")


def read_wait(status):
    """Return what kubectl shows a configuration to wait for; empty if its device has the commit."""
    grant = status["grant"]
    if grant["reason"] == "DeviceBlocked":
        return status["outcome"]["reason"]
    return "" if grant["reason"] in DONE else grant.get("waitReason") or grant["reason"]


def compare_waits(site, step):
    statuses = site.read_statuses()
    forecast = {change.device.name: "" for change in step.forecast.changes}
    forecast |= {device.name: reason for device, reason in step.forecast.waits.items()}
    granted = {name: read_wait(statuses[name]) for name in forecast}

    if step.event == "failure":  # only the write shows that, and the halt then comes before the pause
        assert forecast == {"access-2": "", "access-3": "WritesPaused"}
        assert granted == {"access-2": "RetryAllowed", "access-3": "CommitFailed"}
    else:
        assert forecast == granted, "\n".join([step.event, *site.system.transcript[-30:]])
    return set(granted.values())


def compare_waves(step):
    slots = step.list_slots()
    assert slots[0] == {device.name for device in step.forecast.waves[0]}
    assert max(map(len, slots)) == max(map(len, step.forecast.waves))
    return {reason for grants in step.rounds for reason in grants.values()}


@pytest.mark.parametrize(
    "seed",
    [pytest.param(1, marks=pytest.mark.ci), *(pytest.param(seed, marks=pytest.mark.soak) for seed in range(2, 9))],
)
@pytest.mark.sampled(2)
def test_the_waits_of_the_preview_are_those_of_the_next_grants(tmp_path, monkeypatch, seed):
    seen = set()
    with open_campus_system(tmp_path, seed) as system:
        site = GuardedSite(system)
        for step in WaitsStory(site, seed, monkeypatch):
            seen |= compare_waits(site, step)
            if step.event == "budget":
                seen |= compare_waves(step)
            if step.event == "hold":  # the hold is told once, with the outage
                assert (step.text.count("consent waiting"), step.text.count("ConsentRequired")) == (1, 0)
            if step.event == "failure":  # the switch that failed and the halted one have the same revert
                assert site.run("follow", code=1).count("git revert") == 1

    # With other seeds, one obstacle may hide another all the time.
    assert seed != 1 or seen >= {
        "WindowClosed",
        "WritesPaused",
        "ConsentRequired",
        "CommitFailed",
        "BudgetExhausted",
        "",
    }
