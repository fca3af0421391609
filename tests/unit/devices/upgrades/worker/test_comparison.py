"""A switch is committed only if it has kept its uplinks, neighbors and configuration. Otherwise it is aborted once."""

from copy import deepcopy

import pytest

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.lab.simulators.iosxe.state import commit
from tests.support.devices.upgrades.admission_harness import UPGRADES
from tests.support.devices.upgrades.crash_walk import CrashWalk
from tests.support.devices.upgrades.worker_harness import NEW, OLD

pytestmark = pytest.mark.ci

UPLINK = "TenGigabitEthernet1/1/2"
PORT = "GigabitEthernet1/0/1"
RELOADED = ["Install", "Activate"]
NO_CONFIGURATION = '<native xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-native"/>'


def comparing(**settings):
    return {"health": {"comparison": {"enabled": True, "convergenceSeconds": 180, **settings}}}


def change(harness, edit):
    with harness.switch.change() as device:
        edit(device)


async def reload(harness, edit):
    """Run until the switch reloads, and let it come back changed."""
    await harness.grant()
    await harness.step()
    assert harness.mutations() == RELOADED
    change(harness, edit)


def lose_uplink(device):
    device["interfaces"][1]["oper"] = "down"


def shut_uplink(device):
    device["interfaces"][1]["oper"] = "shut"


def lose_neighbor(device):
    device["cdp"].pop()


def lose_hostname(device):
    device["runningConfig"] = device["runningConfig"].replace("edge-1", "Switch")


def hide_configuration(device):
    device["runningConfig"] = device["startupConfig"] = NO_CONFIGURATION


def get_end(harness):
    return harness.status["phase"], harness.status.get("failureReason")


@pytest.mark.parametrize(
    ("edit", "name"),
    [(lose_uplink, UPLINK), (shut_uplink, UPLINK), (lose_neighbor, "core-2"), (lose_hostname, "system.hostname")],
)
async def test_a_loss_is_named_and_aborted_by_a_worker_that_restarted_during_the_reload(build, edit, name):
    harness = build(plan=comparing())
    await reload(harness, edit)
    harness.restart()
    await harness.run()
    assert get_end(harness) == ("RolledBack", "NetworkDegraded")
    assert name in harness.status["message"]
    assert harness.mutations() == [*RELOADED, "Abort"]
    assert harness.switch.read()["running"] == OLD
    assert harness.journal.list_open_claims("edge-1-uid") == ()


async def test_a_plan_without_the_setting_waits_for_an_uplink_even_past_the_reboot_timeout(build):
    harness = build(plan={"rebootTimeoutSeconds": 420})
    await reload(harness, lose_uplink)
    await harness.run(hours=0.2)
    assert (harness.status["phase"], harness.status["comparison"]["result"]) == ("Verifying", "Converging")
    assert harness.mutations() == RELOADED

    change(harness, lambda device: device["interfaces"][1].update(oper="up"))
    await harness.run()
    assert (harness.status["phase"], harness.status["comparison"]["findings"]) == ("Succeeded", [])


async def test_a_phone_that_is_unplugged_is_no_harm(build):
    harness = build(plan=comparing())
    with harness.switch.change() as device:
        device["interfaces"].append({**device["interfaces"][0], "name": PORT})
        device["cdp"].append({"id": "SEP0200000001", "interface": PORT, "capability": "Host Phone"})
    await reload(harness, lambda device: (device["cdp"].pop(), device["interfaces"][2].update(oper="down")))
    await harness.run()
    assert harness.status["phase"] == "Succeeded"


@pytest.mark.parametrize("settings", [{"enabled": False}, {"ignore": ["Te1/1/2"]}])
async def test_a_plan_can_accept_a_loss(build, settings):
    harness = build(plan=comparing(**settings))
    await reload(harness, lose_uplink)
    await harness.run()
    assert harness.status["phase"] == "Succeeded"


@pytest.mark.quick
async def test_a_switch_whose_baseline_cannot_be_read_is_not_reloaded(build):
    harness = build(plan=comparing())
    change(harness, hide_configuration)
    await harness.grant()
    await harness.step()
    assert harness.condition("Ready")["reason"] == "NetworkUnreadable"
    assert harness.mutations() == ["Install"]


async def test_a_plan_without_the_setting_says_what_it_could_not_compare(build):
    harness = build()
    change(harness, hide_configuration)
    await harness.grant()
    await harness.run()
    (finding,) = harness.status["comparison"]["findings"]
    assert harness.status["phase"] == "Succeeded"
    assert finding in harness.status["message"]


@pytest.mark.parametrize("fault", ["switch", "deleted", "damaged"])
async def test_what_cannot_be_compared_is_neither_committed_nor_aborted(build, fault):
    harness = build(plan=comparing())
    await reload(harness, hide_configuration if fault == "switch" else lambda _device: None)
    (baseline,) = (harness.directory / "journal").glob("baseline-*")
    if fault == "deleted":
        baseline.unlink()
    if fault == "damaged":
        baseline.write_bytes(baseline.read_bytes()[:-9])
    await harness.run(hours=0.6)
    assert get_end(harness) == ("Failed", "NetworkUnreadable")
    assert harness.mutations() == RELOADED


async def test_without_rollback_a_harmed_switch_is_left_to_its_timer(build):
    harness = build(plan={**comparing(), "rollbackOnFailure": False})
    await reload(harness, lose_uplink)
    await harness.run(hours=0.25)
    assert get_end(harness) == ("Failed", "NetworkDegraded")
    assert harness.mutations() == RELOADED


async def test_a_harmed_switch_that_a_person_commits_is_no_success(build):
    harness = build(plan=comparing())
    await reload(harness, lose_uplink)
    await harness.run(hours=0.11)
    change(harness, commit)
    await harness.run()
    assert get_end(harness) == ("Failed", "NetworkDegraded")
    assert (harness.mutations(), harness.switch.read()["committed"]) == (RELOADED, NEW)


@pytest.mark.quick
async def test_a_pause_holds_the_abort(build):
    harness = build(plan=comparing())
    await reload(harness, lose_uplink)
    harness.set_upgrade("status", "managerControl", "pause", to=True)
    await harness.run(hours=0.25)
    assert harness.condition("Ready")["reason"] == "RollbackHeld"
    assert harness.mutations() == RELOADED


@pytest.mark.quick
async def test_no_other_switch_reloads_after_harm(build):
    harness = build(count=2, plan=comparing())
    await reload(harness, lose_uplink)
    await harness.grant("edge-2")
    await harness.run(hours=0.17)
    await harness.step("edge-2")
    assert harness.status["phase"] == "RollingBack"
    assert harness.mutations("edge-2") == ["Install"]


async def test_a_loss_is_not_blamed_on_the_release_while_another_switch_reloads(build):
    harness = build(count=2, plan=comparing())
    await reload(harness, lose_neighbor)
    await harness.grant("edge-2")
    await harness.step("edge-2")
    await harness.run(hours=0.25)
    assert harness.status["comparison"]["result"] == "Converging"


@pytest.mark.quick
async def test_a_late_switch_with_a_loss_is_aborted(build):
    harness = build(plan={**comparing(), "rebootTimeoutSeconds": 120})
    await reload(harness, lose_uplink)
    await harness.run()
    assert (harness.status["phase"], harness.mutations()) == ("RebootTimeout", [*RELOADED, "Abort"])
    assert UPLINK in harness.status["message"]
    assert OLD in harness.status["message"]


async def test_an_abort_that_got_lost_is_not_repeated_even_by_a_restored_cluster(build):
    harness = build(plan=comparing())
    harness.switch.fault("drop-before", on="abort")
    await reload(harness, lose_uplink)
    backup = deepcopy(harness.status)
    await harness.run(hours=0.17)
    claim = harness.status["installAbort"]

    harness.put(UPGRADES, {**harness.upgrade(), "status": backup})
    harness.restart()
    await harness.run(hours=0.6)
    assert (harness.status["installAbort"], harness.mutations()) == (claim, RELOADED)
    assert get_end(harness) == ("Failed", "NetworkDegraded")


@pytest.mark.parametrize(
    ("point", "aborts"), [(2, 1), (3, 1), (4, 0), (5, 1)], ids=["intent", "status", "claim", "sent"]
)
async def test_a_kill_during_the_claim_of_the_abort_never_sends_two(build, point, aborts):
    harness = build(plan=comparing())
    await reload(harness, lose_uplink)
    await harness.run(hours=0.11)
    walk = CrashWalk(harness, since="InstallAbort", die_at=point)
    await walk.to_the_end()
    assert walk.begins == 2
    assert harness.mutations() == RELOADED + ["Abort"] * aborts
    assert harness.switch.read()["running"] == OLD


@pytest.mark.parametrize("is_readable", [True, False])
async def test_a_finding_does_not_show_a_name_that_comes_from_a_secret(build, is_readable):
    async def fetch_secrets(device):
        if not is_readable:
            raise Unavailable("the API server does not answer")
        return {"edge-1": ["core-2"]}[device]

    harness = build(plan=comparing())
    harness.fetch_secrets = fetch_secrets
    await reload(harness, lose_neighbor)
    harness.restart()
    await harness.run()
    assert get_end(harness) == ("RolledBack", "NetworkDegraded")
    assert "core-2" not in str(harness.status)
    assert (REDACTED in harness.status["message"]) == is_readable
