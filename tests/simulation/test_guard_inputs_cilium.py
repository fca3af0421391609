"""A move to Cilium that waits changes no machine, whichever input is lost. See docs/develop/guard-inputs.md."""

import pytest

from gitops_ctl.clusters.operations.kube_proxy.git_mode import GitMode
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.kube.resources import GIT_SOURCE, INVENTORY, SYNC, TALOS_CLUSTER, TALOS_MACHINE, TALOS_OPERATION
from tests.support.api.write_holds import PAUSED, RELEASED
from tests.support.clusters.operations.simulation.environment import CLUSTER, SOURCE
from tests.support.clusters.operations.simulation.scenarios import Scenario, end_of
from tests.support.guards.losses import create_again, delete, erase_status, get_path, list_objects, send

pytestmark = [pytest.mark.simulation, pytest.mark.slow]

SETTLE_S = 90
"""An unheld migration of these three machines takes less."""


async def wait(harness, seconds=SETTLE_S):
    end_s = harness.clock.boot_s() + seconds
    await harness.until(lambda: harness.clock.boot_s() >= end_s)
    harness.rules.writer = "story"


def hold_by_old_agents(harness):
    harness.live.rolls_out = False


def hold_by_values_in_git(harness):
    harness.git.values = "enabled"


def hold_by_a_failed_machine(harness):
    harness.live.machines["cp-1"].refuses = "ApplyRefused: proxy image cannot be empty"


def hold_by_a_pause_of_writes(harness):
    patch_sync(harness, PAUSED)


def patch_sync(harness, patch):
    (sync,) = list_objects(harness.api, SYNC)
    assert send(harness.api, "PATCH", get_path(SYNC, sync), patch) == 200


def end_every_hold(harness):
    patch_sync(harness, RELEASED)
    harness.live.rolls_out = True
    harness.live.restart_agents()
    harness.git.values = "replaced"
    harness.commit(steering={"resume": 1})


async def replace_machines(harness):
    machines = list_objects(harness.api, TALOS_MACHINE)
    delete(TALOS_MACHINE)(harness)
    await wait(harness)
    for machine in machines:
        create_again(harness.api, TALOS_MACHINE, machine)


async def replace_cluster(harness):
    """Its Sync creates it again, and the garbage collector takes its operation."""
    delete(TALOS_CLUSTER)(harness)
    harness._apply_cluster()
    (inventory,) = list_objects(harness.api, INVENTORY)
    entry = inventory["spec"]["entries"][0] | {"uid": harness.get("talosclusters")[CLUSTER]["metadata"]["uid"]}
    send(harness.api, "PATCH", get_path(INVENTORY, inventory), {"spec": {"entries": [entry]}})


def take_for_a_while(kind):
    async def lose(harness):
        (former,) = list_objects(harness.api, kind)
        delete(kind)(harness)
        await wait(harness)
        key = (former["metadata"]["namespace"], former["metadata"]["name"])
        harness.api.store.put((kind.gvk.group, kind.plural), key, former)

    return lose


async def lose_values(harness):
    """`ValuesLookup` gives this answer without the GitSource, its accepted commit or its clone."""

    async def read_nothing(_cluster):
        return GitMode(detail="no clone", is_pending=True, source=SOURCE)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(harness.executor.proposals, "read_mode", read_nothing)
        await wait(harness)


async def restart_without_memory(harness):
    await harness.stop()
    await harness.start()


def at_once(lose):
    async def lose_at_once(harness):
        lose(harness)

    return lose_at_once


INPUTS = {
    "observation": at_once(erase_status(TALOS_OPERATION, "observed")),
    "values in Git": lose_values,
    "GitSource": take_for_a_while(GIT_SOURCE),
    "Sync": take_for_a_while(SYNC),
    "TalosMachine status": at_once(erase_status(TALOS_MACHINE)),
    "TalosMachine": replace_machines,
    "TalosCluster status": at_once(erase_status(TALOS_CLUSTER)),
    "processes": restart_without_memory,
    "TalosOperation status": at_once(erase_status(TALOS_OPERATION)),
}
HOLDS = [hold_by_old_agents, hold_by_values_in_git, hold_by_a_failed_machine, hold_by_a_pause_of_writes]


async def begin_hold(harness, hold):
    harness.commit()
    await harness.until(lambda: harness.phase == "AwaitingCNIChange")
    hold(harness)
    harness.live.change_cni("true")
    await wait(harness)
    harness.live.machines["cp-1"].refuses = ""  # the pause alone holds it from now on


def is_untouched(harness):
    return harness.live.proxy and not harness.live.effects


@pytest.mark.parametrize("hold", HOLDS)
def test_a_migration_waits_through_the_loss_of_each_input(hold):
    async def play(harness):
        await begin_hold(harness, hold)
        for name, lose in INPUTS.items():
            await lose(harness)
            await wait(harness)
            assert is_untouched(harness), name
        assert get_condition(harness.operation["status"], "Paused")["reason"] == "StatusLost"

        end_every_hold(harness)
        await harness.until(lambda: harness.phase == "Succeeded")
        assert not harness.live.proxy

    end_of(Scenario("lost inputs", "replaced", play))


@pytest.mark.parametrize(
    ("lose", "reason"),
    [(at_once(delete(TALOS_OPERATION)), "LockOrphaned"), (replace_cluster, "ConsentMissing")],
    ids=["TalosOperation", "TalosCluster"],
)
def test_a_paused_migration_whose_object_is_deleted_needs_a_new_consent(lose, reason):
    async def play(harness):
        await begin_hold(harness, hold_by_a_failed_machine)
        await lose(harness)
        await wait(harness)
        assert is_untouched(harness)
        assert get_condition(harness.get("talosclusters")[CLUSTER]["status"], "Ready")["reason"] == reason

        harness.commit(steering={"breakLock": True}, annotated=False)
        await wait(harness)
        harness.commit(steering={}, annotated=True, consent="b" * 40)
        await harness.until(lambda: harness.phase == "Succeeded")
        assert not harness.live.proxy

    end_of(Scenario("deleted object", "replaced", play))
