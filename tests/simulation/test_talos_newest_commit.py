"""A revert, a repair or a hold arrives in each phase of a patch that reboots, with the real reconciler and worker."""

import pytest

from gitops_ctl.clusters.operations.summary import summarize_operation
from gitops_ctl.clusters.operations.worker import cluster
from gitops_ctl.core.timestamps import from_rfc3339
from tests.support.clusters.operations.simulation.environment import API, CLUSTER
from tests.support.clusters.operations.simulation.maintenance import (
    POISON,
    cluster_ready,
    counts,
    ended,
    hold,
    kill_after_every_write,
    patches,
    paused,
    scenario_of,
)
from tests.support.clusters.operations.simulation.real_worker import scripted_target
from tests.support.clusters.operations.simulation.scenarios import end_of
from tests.support.clusters.talos.read_once import read_once

__all__ = ["read_once"]
pytestmark = [pytest.mark.simulation, pytest.mark.slow, pytest.mark.timeout(600)]

BAD = patches(f"machine: {{env: {{https_proxy: {POISON.decode()}}}}}", roles=("worker",))
REPAIR = patches("machine: {env: {https_proxy: 'http://proxy.example.net:3128'}}", roles=("worker",))


@pytest.fixture(autouse=True)
def _scripted_target(monkeypatch):
    monkeypatch.setattr(cluster, "TargetCluster", scripted_target)


def is_requested(action):
    return lambda status, _worker: any(item["action"] == action for item in status.get("requests", ()))


def is_in_state(state):
    return lambda status, _worker: any(row["state"] == state for row in status.get("machines", ()))


def is_claimed(action):
    def check(status, _worker):
        claims = {item["id"] for item in status.get("claims", ())}
        return any(item["action"] == action and item["id"] in claims for item in status.get("requests", ()))

    return check


def is_drain_held(status, _worker):
    return any("drain" in machine for machine in status.get("observed", {}).get("machines", ()))


def is_paused(status, _worker):
    return status.get("phase") == "Paused"


# The write of the operation's status at which the commit is accepted, and whether the reboot has begun by then.
PHASES = {
    "preflight": (is_requested("observe"), False),
    "dry run": (is_requested("prepare"), False),
    "stage requested": (is_requested("stage-config"), False),
    "stage claimed": (is_claimed("stage-config"), False),
    "staged": (is_in_state("Staged"), False),
    "drain requested": (is_requested("drain-node"), False),
    "budget holds the drain": (is_drain_held, False),
    "budget paused the drain": (is_paused, False),
    "drained": (is_in_state("Drained"), False),
    "reboot requested": (is_requested("reboot"), False),
    "shutting down": (lambda _status, worker: worker.reboots, True),
    "down": (lambda _status, worker: worker.unreachable, True),
    "kubelet fails": (lambda _status, worker: worker.boots, True),
    "health paused": (is_paused, True),
}
LEVELS = {
    ("budget holds the drain", "revert"): pytest.mark.quick,
    ("reboot requested", "revert"): pytest.mark.quick,
    ("shutting down", "repair"): pytest.mark.ci,
}


async def commit_at(harness, is_due, *, unseen_s=0, **changes):
    """Commit at the first write after which `is_due` holds. Return the time, and the Pods that still run.

    For `unseen_s`, the commit is accepted without the manager acting on it.
    """
    found = []

    def check(change):
        is_operation = change.last.get("kind") == "TalosOperation"
        if not found and is_operation and is_due(change.last.get("status", {}), harness.live.machines["node-1"]):
            found.append((harness.clock.boot_s(), harness.live.list_pods()))
            accept = harness.accept_unseen if unseen_s else harness.commit_that_is_held
            accept(**changes)

    harness.api.store.listeners.append(check)
    await harness.until(lambda: bool(found) and harness.clock.boot_s() >= found[0][0] + unseen_s)
    harness.commit()
    return found[0]


def get_reasons(harness):
    conditions = (item for obj in harness.get("talosoperations").values() for item in obj["status"]["conditions"])
    return sorted(item["reason"] for item in conditions if item["type"] == "Succeeded")


@pytest.mark.parametrize(
    ("phase", "commit"),
    [
        pytest.param(phase, commit, marks=LEVELS.get((phase, commit), ()))
        for phase in PHASES
        for commit in ("revert", "repair")
    ],
)
def test_no_machine_starts_to_boot_a_patch_that_a_commit_took_back_and_no_node_stays_cordoned(phase, commit):
    is_due, has_rebooted = PHASES[phase]

    async def play(harness):
        live = harness.live
        worker = live.machines["node-1"]
        live.add_pod("database", node="node-1")
        live.protected = {"database"} if phase.startswith("budget") else set()
        harness.commit(more=BAD)
        accepted_s, pods = await commit_at(harness, is_due, more=REPAIR if commit == "repair" else {})
        live.protected = set()

        await ended(harness, "Cancelled", "Succeeded")
        if commit == "revert":  # a machine that has booted the patch boots once more, without it
            assert (worker.reboots, POISON in worker.active) == (2 * has_rebooted, False)
            assert (live.list_pods(), get_reasons(harness)) == (pods, ["Succeeded", "TargetChanged"])
        else:
            assert (worker.reboots, POISON in worker.active) == (has_rebooted + 1, False)
        assert (worker.persistent, live.list_cordoned()) == (worker.active, [])
        assert cluster_ready(harness) == ("True", "Observed")
        assert harness.clock.boot_s() - accepted_s < 300, "nothing waits for the deadline of the bad patch"

    end_of(scenario_of(play))


@pytest.mark.parametrize(
    "is_due",
    [
        pytest.param(is_requested("drain-node"), id="drain requested", marks=pytest.mark.ci),
        pytest.param(is_requested("reboot"), id="reboot requested"),
        pytest.param(is_claimed("reboot"), id="reboot claimed", marks=pytest.mark.quick),
    ],
)
def test_a_revert_that_the_manager_has_not_recorded_yet_stops_evictions_and_the_reboot(is_due):
    async def play(harness):
        worker = harness.live.machines["node-1"]
        harness.live.add_pod("database", node="node-1")
        harness.commit(more=BAD)
        _, pods = await commit_at(harness, is_due, unseen_s=60, more={})
        await ended(harness, "Cancelled", "Succeeded")
        assert (worker.reboots, worker.persistent, POISON in worker.active) == (0, worker.active, False)
        assert (harness.live.list_pods(), harness.live.list_cordoned()) == (pods, [])

    end_of(scenario_of(play))


@pytest.mark.parametrize("is_due", [is_requested("drain-node"), is_claimed("reboot")], ids=["drain", "reboot"])
def test_a_commit_that_keeps_the_patch_only_delays_the_reboot(is_due):
    async def play(harness):
        harness.commit(more=REPAIR)
        await commit_at(harness, is_due, unseen_s=60)
        await ended(harness, "Succeeded")
        assert (harness.live.machines["node-1"].reboots, cluster_ready(harness)) == (1, ("True", "Observed"))

    end_of(scenario_of(play))


def delete(harness, plural, name):
    harness.ask("DELETE", f"{API}/{plural}/{name}")


def get_status(harness):
    return harness.get("talosclusters")[CLUSTER]["status"]


async def break_the_lock(harness):
    """The machine is away for long enough to pause the operation, and returns without a reboot."""
    worker = harness.live.machines["node-1"]
    worker.unreachable = True
    assert (await paused(harness), harness.live.list_cordoned()) == ("MachineUnreachable", ["node-1"])
    worker.unreachable = False
    harness.commit(steering={"breakLock": True})


async def delete_the_machine(harness):
    delete(harness, "talosmachines", "node-1")


async def delete_the_operation(harness):
    delete(harness, "talosoperations", harness.operation["metadata"]["name"])


@pytest.mark.parametrize(
    "leave", [pytest.param(break_the_lock, marks=pytest.mark.ci), delete_the_machine, delete_the_operation]
)
def test_an_operation_that_cannot_clean_up_leaves_nothing_staged_or_cordoned(leave):
    async def play(harness):
        worker = harness.live.machines["node-1"]
        harness.live.add_pod("database", node="node-1")
        harness.live.protected = {"database"}
        harness.commit(more=BAD)
        await commit_at(harness, is_drain_held)
        assert (POISON in worker.persistent, harness.live.list_cordoned()) == (True, ["node-1"])
        if leave is break_the_lock:
            harness.live.protected = set()

        await leave(harness)
        await harness.until(lambda: "prepared" not in get_status(harness), deadline_s=90)
        assert (worker.reboots, worker.persistent, harness.live.list_cordoned()) == (0, worker.active, [])

    end_of(scenario_of(play))


async def lose_staged_machine(harness):
    harness.commit(more=BAD)
    await commit_at(harness, is_in_state("Drained"), more={})
    harness.live.machines["node-1"].unreachable = True
    hold(harness, "node-1")
    await ended(harness, "Cancelled", "Succeeded")
    await harness.until(lambda: cluster_ready(harness) == ("False", "CleanupPending"), deadline_s=60)
    assert "node-1" in get_status(harness)["conditions"][0]["message"]
    assert harness.live.list_cordoned() == []


@pytest.mark.parametrize("is_ours", [pytest.param(True, marks=pytest.mark.ci), False])
def test_a_held_machine_is_named_until_it_answers_and_loses_only_our_staged_patch(is_ours):
    async def play(harness):
        worker = harness.live.machines["node-1"]
        await lose_staged_machine(harness)
        expected = worker.active if is_ours else worker.active + b"# staged by hand\n"
        if not is_ours:
            worker.persistent = expected

        worker.unreachable = False
        await harness.until(lambda: cluster_ready(harness) == ("True", "Observed"), deadline_s=90)
        assert (worker.reboots, worker.persistent) == (0, expected)

    end_of(scenario_of(play))


def test_a_machine_is_forgotten_when_its_document_and_its_node_are_deleted():
    async def play(harness):
        await lose_staged_machine(harness)
        delete(harness, "talosmachines", "node-1")
        start_s = harness.clock.boot_s()
        await harness.until(lambda: harness.clock.boot_s() > start_s + 90)
        assert cluster_ready(harness) == ("False", "CleanupPending")

        harness.live.target.store.remove(("", "nodes"), ("", "node-1"))
        await harness.until(lambda: cluster_ready(harness) == ("True", "Observed"), deadline_s=90)

    end_of(scenario_of(play))


@pytest.mark.quick
def test_a_revert_between_two_evictions_spares_the_remaining_pods():
    async def play(harness):
        live = harness.live
        for name in "abcdefgh":
            live.add_pod(name, node="node-1")
        steps = []

        def revert():
            steps.append(harness.operation["status"]["step"])
            harness.commit_that_is_held(more={})

        live.at_eviction = revert
        harness.commit(more=BAD)
        await ended(harness, "Cancelled")
        assert steps.count("config/5-clean-up") <= 1, "only an eviction that was already on its way"
        assert ("h" in live.list_pods(), live.list_cordoned()) == (True, [])

    end_of(scenario_of(play))


def test_a_cancel_cleans_up_with_a_kill_after_every_write():
    async def play(harness):
        worker = harness.live.machines["node-1"]
        harness.live.add_pod("database", node="node-1")
        harness.live.protected = {"database"}
        harness.commit(more=BAD)
        await commit_at(harness, is_drain_held, steering={"cancel": True})
        kill_after_every_write(harness)
        await ended(harness, "Cancelled")
        assert (counts(harness)[-1], get_reasons(harness)) == ((2, 0), ["Cancelled"])
        assert (worker.persistent, harness.live.list_cordoned()) == (worker.active, [])

    end_of(scenario_of(play))


def test_a_staged_machine_that_does_not_answer_keeps_the_revert_open_but_not_its_cordon():
    async def play(harness):
        worker = harness.live.machines["node-1"]
        harness.commit(more=BAD)
        await commit_at(harness, is_in_state("Drained"), more={})
        worker.unreachable = True
        assert (await paused(harness), harness.live.list_cordoned()) == ("MachineUnreachable", [])
        worker.unreachable = False
        harness.commit(steering={"resume": 1})
        await ended(harness, "Cancelled", "Succeeded")
        assert (worker.reboots, worker.persistent) == (0, worker.active)

    end_of(scenario_of(play))


def test_a_newer_patch_for_other_machines_waits_until_the_rebooted_one_has_stayed_healthy():
    async def play(harness):
        first = harness.live.machines["cp-1"]
        worker = harness.live.machines["node-1"]
        harness.commit(more=REPAIR)
        newer = patches("machine: {env: {no_proxy: example.net}}", roles=("controlplane",), minReadySeconds=200)
        # Without the worker's patch, the new rollout would take it back, and reboot the worker again.
        newer["machineConfig"]["patches"] += [{**REPAIR["machineConfig"]["patches"][0], "name": "earlier"}]
        accepted_s, _ = await commit_at(harness, PHASES["shutting down"][0], more=newer)
        await harness.until(lambda: first.applies == 1)
        assert (worker.boots, worker.rebooting_s, harness.live.list_cordoned()) == (1, None, [])
        assert harness.clock.boot_s() - accepted_s > 200

    end_of(scenario_of(play))


@pytest.mark.parametrize("phase", ["budget holds the drain", "down"])
def test_a_machine_that_is_put_on_hold_during_its_turn_is_neither_staged_nor_cordoned(phase):
    is_due, has_rebooted = PHASES[phase]

    async def play(harness):
        worker = harness.live.machines["node-1"]
        worker.stays_down = True
        harness.live.add_pod("database", node="node-1")
        harness.live.protected = set() if has_rebooted else {"database"}
        harness.commit(more=REPAIR)
        await commit_at(harness, is_due)
        hold(harness, "node-1")
        await ended(harness, "Succeeded", deadline_s=120)
        await harness.until(lambda: worker.rebooting_s is None)
        assert (worker.reboots, worker.persistent, harness.live.list_cordoned()) == (has_rebooted, worker.active, [])

    end_of(scenario_of(play))


@pytest.mark.ci
def test_a_wait_names_its_node_pod_budget_and_deadline():
    def get_wait(harness):
        text, _, deadline = summarize_operation(harness.operation)["message"].rpartition(" (until ")
        return text, (from_rfc3339(deadline.rstrip(")")) - harness.clock.wall()).total_seconds() / 60

    async def play(harness):
        harness.live.add_pod("database", node="node-1")
        harness.live.protected = {"database"}
        harness.commit(more=BAD)
        await commit_at(harness, is_drain_held)
        text, minutes = get_wait(harness)
        assert all(name in text for name in ("node-1", "default/database", "keep-database"))
        assert 4 < minutes <= 5

        harness.live.protected = set()
        await commit_at(harness, PHASES["kubelet fails"][0])
        text, minutes = get_wait(harness)
        assert all(name in text for name in ("node-1", "kubelet"))
        assert 19 < minutes <= 20

    end_of(scenario_of(play))
