"""Roll patches out with the real reconciler and worker, on virtual time.

After every write, at most one machine is in progress, and every apply has a claim of its own.
"""

import asyncio
from types import SimpleNamespace

import pytest

from gitops_ctl.api.write_holds import SyncHolds
from gitops_ctl.clusters.operations import authorization
from gitops_ctl.clusters.operations.worker import cluster
from gitops_ctl.kube.resources import SYNC as SYNC_RESOURCE
from tests.support.clusters.operations.simulation.environment import API, NAMESPACE, SYNC
from tests.support.clusters.operations.simulation.maintenance import (
    POISON,
    TYPO,
    VOTERS,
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

LIVE = "machine: {sysctls: {vm.swappiness: '10'}}"
AT_BOOT = "machine: {env: {https_proxy: 'http://proxy.example.net:3128'}}"
UNTOUCHED = [(0, 0)] * 4


@pytest.fixture(autouse=True)
def _scripted_target(monkeypatch):
    monkeypatch.setattr(cluster, "TargetCluster", scripted_target)


def test_guarantee_07_a_kill_after_every_step_of_a_rollout_repeats_no_apply_and_no_reboot():
    async def play(harness):
        kill_after_every_write(harness)
        harness.live.add_pod("shop", node="cp-2")
        more = patches(LIVE, roles=("worker",))
        more["machineConfig"]["patches"].append({"name": "one", "patch": AT_BOOT, "machines": ["cp-2"]})
        harness.commit(more=more)
        await ended(harness, "Succeeded")
        assert counts(harness) == [(0, 0), (1, 1), (0, 0), (1, 0)]
        assert len(harness.live.effects) == 6, "each of the three effects lost its first claim to a kill"
        assert harness.deaths > 30
        assert harness.live.machines["cp-2"].at_reboot == (["cp-2"], [])
        assert harness.live.list_cordoned() == []

    end_of(scenario_of(play))


def test_a_reboot_request_that_never_arrived_is_made_once_more():
    async def play(harness):
        worker = harness.live.machines["node-1"]
        harness.commit(more=patches(AT_BOOT, roles=("worker",)))
        await harness.until(lambda: worker.applies == 1)
        worker.lose = "before"
        await ended(harness, "Succeeded")
        assert (len(harness.live.effects), counts(harness)[-1]) == (3, (1, 1))

    end_of(scenario_of(play))


def test_a_machine_that_does_not_come_back_halts_the_rollout_until_it_is_resumed():
    async def play(harness):
        second = harness.live.machines["cp-2"]
        second.stays_down = True
        harness.commit(more=patches(AT_BOOT, roles=("controlplane",)))
        assert await paused(harness) == "GateFailed"
        assert counts(harness) == [(1, 1), (1, 1), (0, 0), (0, 0)]
        assert cluster_ready(harness) == ("False", "MaintenanceRunning")
        second.unreachable = False
        harness.commit(steering={"resume": 1})
        await ended(harness, "Succeeded")
        assert counts(harness) == [(1, 1), (1, 1), (1, 1), (0, 0)]

    end_of(scenario_of(play))


@pytest.mark.soak
def test_a_patch_that_breaks_a_machine_later_is_replaced_by_a_commit_that_corrects_it():
    async def play(harness):
        first = harness.live.machines["cp-1"]
        harness.commit(more=patches(LIVE, minReadySeconds=60))
        await harness.until(lambda: first.applies == 1, quiet_s=25.0)
        first.pods["kube-apiserver"] = False
        assert await paused(harness) == "GateFailed"
        assert counts(harness) == [(1, 0), (0, 0), (0, 0), (0, 0)]
        first.at_apply = lambda: first.pods.update({"kube-apiserver": True})
        harness.commit(more=patches(LIVE.replace("10", "20")))
        await ended(harness, "Cancelled", "Succeeded")
        assert counts(harness) == [(2, 0), (1, 0), (1, 0), (1, 0)]

    end_of(scenario_of(play))


@pytest.mark.soak
def test_an_unhealthy_machine_gets_its_repair_before_the_healthy_ones_change():
    async def play(harness):
        worker = harness.live.machines["node-1"]
        worker.active = worker.persistent = worker.active.replace(b"/dev/sda", POISON)
        harness.commit(more=patches("machine: {install: {disk: /dev/sdb}}"))
        await ended(harness, "Succeeded")
        assert "/node-1#" in harness.live.effects[0]

    end_of(scenario_of(play))


def set_voters(*names):
    return lambda harness: [setattr(machine, "voters", names) for machine in harness.live.machines.values()]


def set_member(name, **members):
    return lambda harness: vars(harness.live.machines[name]).update(members)


def hold_sick_member(harness):
    hold(harness, "cp-3")
    harness.live.machines["cp-3"].etcd_healthy = False


@pytest.mark.ci
@pytest.mark.parametrize(
    ("arrange", "more", "reason"),
    [
        (set_voters("cp-1", "cp-2"), patches(AT_BOOT), "EtcdQuorumAtRisk"),
        pytest.param(set_voters(*VOTERS, "undeclared"), patches(AT_BOOT), "EtcdQuorumAtRisk", marks=pytest.mark.soak),
        (hold_sick_member, patches(AT_BOOT), "EtcdQuorumAtRisk"),
        pytest.param(
            set_member("cp-2", pods={}), patches(AT_BOOT, roles=("worker",)), "GateFailed", marks=pytest.mark.soak
        ),
        (set_member("cp-1"), patches(AT_BOOT, reboot="never"), "RebootRequired"),
        (set_member("cp-1"), patches(f"machine: {{{TYPO.decode()}: {{a: b}}}}"), "MachineConfigRefused"),
        (set_member("cp-1"), patches("machine: {install: [a]}"), "MachinePatchRefused"),
    ],
)
def test_nothing_is_changed_if_the_cluster_or_the_patch_is_not_fit(arrange, more, reason):
    async def play(harness):
        arrange(harness)
        harness.commit(more=more)
        assert await paused(harness) == reason
        assert counts(harness) == UNTOUCHED

    end_of(scenario_of(play))


@pytest.mark.quick
def test_the_worker_refuses_a_reboot_if_a_member_of_etcd_failed_after_the_request():
    async def play(harness):
        first, third = harness.live.machines["cp-1"], harness.live.machines["cp-3"]

        def fail_at_the_request(change):
            requests = change.last.get("status", {}).get("requests", ())
            third.etcd_healthy &= not any(request["action"] == "reboot" for request in requests)

        harness.api.store.listeners.append(fail_at_the_request)
        harness.commit(more=patches(AT_BOOT))
        assert await paused(harness) == "EtcdQuorumAtRisk"
        assert (first.applies, first.reboots) == (1, 0)

    end_of(scenario_of(play))


@pytest.mark.soak
def test_cancel_lets_a_reboot_end_and_rerun_finishes_the_rest():
    async def play(harness):
        harness.commit(more=patches(AT_BOOT))
        await harness.until(lambda: harness.live.machines["cp-1"].reboots == 1)
        harness.commit(steering={"cancel": True})
        await ended(harness, "Cancelled")
        assert counts(harness) == [(1, 1), (0, 0), (0, 0), (0, 0)]
        assert cluster_ready(harness) == ("False", "MaintenanceIncomplete")
        harness.commit(steering={}, more=patches(AT_BOOT, rerun=1))
        await ended(harness, "Cancelled", "Succeeded")
        assert counts(harness) == [(1, 1)] * 4

    end_of(scenario_of(play))


def test_a_rollout_waits_for_a_migration_and_cannot_undo_it():
    async def play(harness):
        harness.commit(target="replaced", annotated=True)
        await harness.until(lambda: harness.phase == "AwaitingCNIChange")
        harness.commit(more=patches("{apiVersion: v1alpha1, kind: KubeProxyConfig, $patch: delete}"))
        await harness.until(lambda: len(harness.get("talosoperations")) == 2, quiet_s=20.0)
        assert {obj["status"]["phase"] for obj in harness.get("talosoperations").values()} == {
            "AwaitingCNIChange",
            "Pending",
        }
        harness.live.change_cni("true")
        await harness.until(lambda: harness.phase == "Paused")
        assert await paused(harness) == "MachinePatchRefused"
        assert (harness.live.proxy, counts(harness)) == (False, [(1, 0), (1, 0), (1, 0), (0, 0)])

    end_of(scenario_of(play, mode="enabled"))


@pytest.mark.quick
def test_patches_that_were_not_signed_with_the_verb_install_start_nothing():
    async def play(harness):
        harness.commit(more=patches(LIVE), helm_verb="edit")
        await harness.until(lambda: cluster_ready(harness) == ("False", "MaintenanceNotAuthorized"), quiet_s=20.0)
        assert not harness.get("talosoperations")

    end_of(scenario_of(play))


@pytest.mark.quick
def test_a_reboot_waits_for_the_disruption_budget_and_only_pods_with_a_successor_are_evicted():
    async def play(harness):
        live, worker = harness.live, harness.live.machines["node-1"]
        for name, owner in (("database", "StatefulSet"), ("shop", "ReplicaSet"), ("agent", "DaemonSet"), ("bare", "")):
            live.add_pod(name, node="node-1", owner=owner)
        live.add_pod("elsewhere", node="cp-1")
        live.protected = {"database"}
        harness.commit(more=patches(AT_BOOT, roles=("worker",)))
        assert await paused(harness) == "DrainFailed"
        assert (worker.reboots, live.list_cordoned()) == (0, [])
        assert harness.operation["status"]["receipts"][-1]["reason"] == "DrainFailed"
        live.protected = set()
        harness.commit(steering={"resume": 1})
        await ended(harness, "Succeeded")
        assert worker.at_reboot == (["node-1"], ["agent", "bare", "elsewhere"])
        assert (worker.reboots, live.list_cordoned()) == (1, [])

    end_of(scenario_of(play))


def test_a_cordon_that_a_person_set_stays_and_drain_false_evicts_nothing():
    async def play(harness):
        live, worker = harness.live, harness.live.machines["node-1"]
        live.add_pod("shop", node="node-1")
        harness.commit(more=patches(AT_BOOT, roles=("worker",), drain=False))
        await ended(harness, "Succeeded")
        assert worker.at_reboot == ([], ["shop"])
        live.cordon("node-1")
        harness.commit(more=patches(AT_BOOT.replace("3128", "8080"), roles=("worker",)))
        await ended(harness, "Succeeded", "Succeeded")
        assert (worker.reboots, live.list_pods(), live.list_cordoned()) == (2, [], ["node-1"])

    end_of(scenario_of(play))


@pytest.mark.parametrize("cordons_again", [False, True])
def test_a_node_that_a_person_opened_after_its_drain_is_drained_again_and_keeps_their_cordon(cordons_again):
    async def play(harness):
        live, done = harness.live, []

        def open_at_the_request(change):
            requests = change.last.get("status", {}).get("requests", ())
            if not done and any(request["action"] == "reboot" for request in requests):
                done.append(live.cordon("node-1", to=None))
                live.add_pod("shop", node="node-1")
                if cordons_again:
                    live.cordon("node-1")

        harness.api.store.listeners.append(open_at_the_request)
        harness.commit(more=patches(AT_BOOT, roles=("worker",)))
        await ended(harness, "Succeeded")
        assert (live.machines["node-1"].at_reboot, live.list_cordoned()) == (
            (["node-1"], []),
            ["node-1"] * cordons_again,
        )

    end_of(scenario_of(play))


@pytest.mark.ci
def test_the_worker_obeys_a_suspended_sync_that_the_manager_has_not_seen(monkeypatch):
    monkeypatch.setattr(authorization, "SyncHolds", SimpleNamespace(from_sync=lambda _sync: SyncHolds()))

    async def play(harness):
        worker, path = harness.live.machines["node-1"], SYNC_RESOURCE.path(NAMESPACE, SYNC)
        harness.ask("PATCH", path, {"spec": {"suspend": True}}, media="application/merge-patch+json")
        harness.commit(more=patches(LIVE, roles=("worker",)))

        def is_requested():
            return any(item["action"] != "observe" for item in harness.operation.get("status", {}).get("requests", ()))

        await harness.until(lambda: harness.operation and is_requested(), quiet_s=20.0)
        await asyncio.sleep(60)
        assert worker.applies == 0
        harness.ask("PATCH", path, {"spec": {"suspend": False}}, media="application/merge-patch+json")
        await ended(harness, "Succeeded")
        assert worker.applies == 1

    end_of(scenario_of(play))


def config_patch(text, **spec):
    return {"targets": {"clusterRef": {"name": "north"}, "roles": ["worker"]}, "patch": text, **spec}


def test_config_patches_are_rolled_out_together_once_the_sync_has_applied_all_of_them():
    async def play(harness):
        worker = harness.live.machines["node-1"]
        first, second = config_patch(LIVE, rollOut=True), config_patch(LIVE.replace("10", "20"), rollOut=True)
        harness.commit(patches={"a": first})
        await ended(harness, "Succeeded")
        assert counts(harness) == [(0, 0), (0, 0), (0, 0), (1, 0)]

        harness.commit_that_is_held(patches={"b": second, "a": first, "c": config_patch("debug: true", rollOut=True)})
        harness.ask("POST", f"{API}/talosconfigpatches", harness.git.patch_documents()[0])
        await harness.until(lambda: cluster_ready(harness) == ("False", "MaintenanceNotAuthorized"), quiet_s=20.0)
        assert worker.applies == 1
        harness.apply_patches()
        await ended(harness, "Succeeded", "Succeeded")
        assert (worker.applies, b'vm.swappiness: "20"' in worker.active) == (2, True)

        harness.commit(patches={"a": first})  # the removal is rolled out too, which brings the 10 back
        await harness.until(lambda: len(harness.get("talosconfigpatches")) == 1, quiet_s=60.0)
        assert (worker.applies, cluster_ready(harness)) == (3, ("True", "Observed"))
        assert b'vm.swappiness: "10"' in worker.active

    end_of(scenario_of(play))


@pytest.mark.parametrize(
    ("spec", "verb", "ready"),
    [({}, "install", ("True", "Observed")), ({"rollOut": True}, "edit", ("False", "MaintenanceNotAuthorized"))],
)
def test_a_config_patch_needs_roll_out_and_a_signer(spec, verb, ready):
    async def play(harness):
        harness.commit(patches={"a": config_patch(LIVE, **spec)}, helm_verb=verb)
        await harness.until(lambda: cluster_ready(harness) == ready, quiet_s=60.0)
        assert not harness.get("talosoperations")

    end_of(scenario_of(play))
