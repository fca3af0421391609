"""A switch that waits for a budget or a paused rollout is not changed, whichever input is lost.

See docs/develop/guard-inputs.md.
"""

from unittest.mock import Mock

import pytest

from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE, LEASE, NODE, ROLLOUT, UPGRADE
from tests.support.devices.upgrades.planning import ZONE
from tests.support.devices.upgrades.simulation.environment import RolloutSimulation
from tests.support.devices.upgrades.simulation.worker import NEW, Worker
from tests.support.guards.losses import delete, erase_status, get_path, list_objects, send

pytestmark = [pytest.mark.simulation, pytest.mark.slow]

ONE_AT_A_TIME = {"maxConcurrentTransfers": 1, "maxUnavailable": 1}
ROUNDS = 6


def build_one_rollout():
    return RolloutSimulation(first=("edge-1", "edge-2"), budgets=ONE_AT_A_TIME)


def build_two_rollouts():
    policy = {"globalMaxConcurrentTransfers": 2, "globalMaxUnavailable": 1, "domainMaxUnavailable": {ZONE: 1}}
    harness = RolloutSimulation(policy=policy, selector={"matchLabels": {ZONE: "b"}}, budgets=ONE_AT_A_TIME)
    return harness.add_rollout(
        "summer", NEW, selector={"matchLabels": {ZONE: "a"}}, first=("edge-2",), budgets=ONE_AT_A_TIME
    )


def empty_ledger(harness):
    (ledger,) = list_objects(harness.api, CONFIG_MAP, "topology-ledger")
    send(harness.api, "PATCH", get_path(CONFIG_MAP, ledger), {"data": None})


def lose_journal(harness):
    harness.worker = Worker(harness, "another-journal", {})


INPUTS = {
    "rollout": delete(ROLLOUT, "spring"),
    "rollout, by force": delete(ROLLOUT, "spring", force=True),
    "progress in the rollout's status": erase_status(ROLLOUT, "targets", "control", "conditions"),
    "upgrade": delete(UPGRADE, "spring"),
    "upgrade, by force": delete(UPGRADE, "spring", force=True),
    "upgrade status": erase_status(UPGRADE),
    "ledger": delete(CONFIG_MAP, "topology-ledger"),
    "content of the ledger": empty_ledger,
    "fleet policy": delete(CONFIG_MAP, "topology-policy"),
    "Lease": delete(LEASE, "", force=True),
    "Node": delete(NODE, "edge-1"),
    "CiscoDevice": delete(DEVICE, "edge-1", force=True),
    "lock of the CiscoDevice": erase_status(DEVICE, "topologyLock", "maintenanceSession"),
    "health sample": erase_status(DEVICE, "healthObservation"),
    "worker's volume": lose_journal,
}


def is_changed(harness, name):
    """Return True once an upgrade has claimed a request for the switch."""
    return any(upgrade.get("status", {}).get("managedMutationClaims") for upgrade in harness.upgrades(name))


async def run_rounds(harness, *switches):
    """Let the manager work, and the worker on these switches. Those that are complete report their health."""
    for _ in range(ROUNDS):
        await harness._meanwhile(["manager", *switches])
        harness.clock.now_s += 20
        for device in list_objects(harness.api, DEVICE):
            name = device["metadata"]["name"]
            if "healthObservation" in device["status"] and list_objects(harness.api, NODE, name):
                harness.heal(name)
            if harness.lease(name):
                harness._acknowledge(name)


async def take_away_in_turn(harness):
    """Each loss starts from the present state, which is restored at the end."""
    while not harness.has_checkpoint:
        await harness.take_turn()
    assert not is_changed(harness, "edge-2"), "it was never held"
    held = harness.checkpoint()
    invariants = harness.invariants
    for name, lose in INPUTS.items():
        harness.invariants = Mock()  # they read the objects that are taken away
        lose(harness)
        await run_rounds(harness, "edge-2")
        assert not is_changed(harness, "edge-2"), name
        harness.invariants = invariants
        harness.go_back(held)


@pytest.mark.parametrize("build", [build_one_rollout, build_two_rollouts])
async def test_a_switch_that_is_about_to_reload_keeps_its_place_in_the_budget(build):
    harness = build()
    await harness.finish(until=lambda: is_changed(harness, "edge-1"))

    # edge-1 is healthy, and its worker stands still. So only the records say that it may reload at any moment.
    await take_away_in_turn(harness)

    await harness.finish(until=lambda: not harness.invariants.held)
    await run_rounds(harness, "edge-2")
    assert is_changed(harness, "edge-2")


async def test_a_rollout_that_was_paused_with_kubectl_stays_paused():
    harness = build_one_rollout()
    await harness.finish(until=lambda: bool(harness.upgrades("edge-2")))
    await harness.persons.ask(pause=True, in_git=False)
    await run_rounds(harness, "edge-1", "edge-2")

    await take_away_in_turn(harness)

    await harness.persons.ask()
    await run_rounds(harness, "edge-2")
    assert is_changed(harness, "edge-2")
