"""The way back arrives in each step of both directions. It ends in the wanted mode, and one side always works."""

import asyncio
import json

import pytest

from gitops_ctl.clusters.operations.model import Mode
from gitops_ctl.clusters.operations.plan.sequence import STEPS
from gitops_ctl.clusters.operations.worker import cluster
from gitops_ctl.core.conditions import get_condition
from tests.support.clusters.operations.simulation import helm_jobs
from tests.support.clusters.operations.simulation.maintenance import hold, patches
from tests.support.clusters.operations.simulation.patch_history import judge_cluster
from tests.support.clusters.operations.simulation.real_worker import scripted_target
from tests.support.clusters.operations.simulation.scenarios import Scenario, end_of
from tests.support.clusters.talos.read_once import read_once

__all__ = ["read_once"]

pytestmark = [pytest.mark.simulation, pytest.mark.slow, pytest.mark.timeout(600)]

EVERY_STEP = [step.name for steps in STEPS.values() for step in steps]
VALUES = {"replaced": "true", "enabled": "false"}
MERGE_S = 20


@pytest.fixture(autouse=True)
def _scripted_target(monkeypatch):
    monkeypatch.setattr(cluster, "TargetCluster", scripted_target)


class Site:
    """Merges each pull request for Cilium's values, deploys each merge `deploy_s` later, and watches Services."""

    def __init__(self, harness, *, deploy_s):
        self._harness = harness
        self._deploy_s = deploy_s
        self._opened_s = {}
        self.undeployed = []
        harness.git.values = Mode(harness.git.target).other.value

    def tick(self):
        harness = self._harness
        now_s = harness.clock.boot_s()
        operation = self.get_migration(harness.git.target)
        is_open = f"{operation.get('metadata', {}).get('name')}-values" in harness.get("proposals")
        if is_open and harness.git.values != harness.git.target:
            opened_s = self._opened_s.setdefault(harness.git.target, now_s)
            if now_s - opened_s >= MERGE_S:
                self.merge()
        if self.undeployed and self.undeployed[0][0] <= now_s:
            harness.live.change_cni(VALUES[self.undeployed.pop(0)[1]])
        assert harness.live.proxy or harness.live.agents_run == "replaced", "nothing serves Services"

    def merge(self):
        """Give Cilium's values in Git the mode of the cluster."""
        git = self._harness.git
        git.values = git.target
        self.undeployed.append((self._harness.clock.boot_s() + self._deploy_s, git.target))

    def get_migration(self, target):
        found = [item for item in self._harness.get("talosoperations").values() if item["spec"]["target"] == target]
        return found[0] if found else {}

    def get_status(self, target):
        return self.get_migration(target).get("status", {})

    async def until(self, reached, **options):
        await self._harness.until(lambda: self.tick() or reached(), **options)


def is_claimed(status):
    return len(status.get("claims", ())) > len(status.get("receipts", ()))


def build_scenario(step, *, moment="entered", real_worker=False):
    """Return the scenario in which the user goes back at a `moment` of `step`."""
    first = step.partition("/")[0]
    wanted = Mode(first).other.value

    async def play(harness):
        site = Site(harness, deploy_s=200 if moment in ("merged", "reverted") else 10)
        is_due = {
            "entered": lambda status: True,
            "claimed": is_claimed,
            "restoring": lambda status: is_claimed(status) and "restore-kube-proxy" in str(status["requests"]),
            "paused": lambda status: status["phase"] == "Paused",
        }.get(moment)
        arrived = []

        def go_back():
            if not arrived:
                arrived.append(harness.clock.boot_s())
                harness.commit(target=wanted, consent="b" * 40)

        def on_write(change):
            status = (change.new or {}).get("status", {})
            if is_due is not None and status.get("step") == step and is_due(status) and not arrived:
                loop.call_soon(go_back)

        loop = asyncio.get_running_loop()
        harness.api.store.listeners.append(on_write)
        if real_worker and first == "enabled":
            harness.live.start_agents()
        if moment == "paused":
            harness.live.service = "NotAnswered"
        harness.commit()
        if moment in ("merged", "reverted"):
            await site.until(lambda: bool(site.undeployed))
            go_back()
        if moment == "reverted":
            site.merge()
        await site.until(lambda: bool(site.get_status(wanted).get("step")))
        assert harness.clock.boot_s() - arrived[0] < 15
        if site.get_status(wanted)["phase"] != "Succeeded":
            verdict = judge_cluster(harness)
            assert (verdict.ready, verdict.is_acceptable) == ("Unknown", True), verdict

        await site.until(lambda: site.get_status(wanted)["phase"] == "Succeeded" and not site.undeployed, quiet_s=30)
        assert site.get_status(first)["phase"] == "Cancelled"
        assert (harness.live.agents_run, harness.git.values) == (wanted, wanted)
        assert harness.live.proxy is (wanted == "enabled")
        assert {harness.live.machines[name].proxy for name in ("cp-1", "cp-2")} == {Mode(wanted).proxy_state}
        assert "lock" not in harness.get("talosclusters")["north"]["status"]
        assert judge_cluster(harness).ready == "True"

    return Scenario(f"back from {step}, {moment}", first, play, real_worker=real_worker)


@pytest.mark.parametrize("real_worker", [False, True], ids=["model", "real worker"])
@pytest.mark.parametrize("step", EVERY_STEP)
def test_the_way_back_arrives_in_each_step(step, real_worker):
    end = end_of(build_scenario(step, real_worker=real_worker))
    assert end["cluster"]["cni"]["kubeProxy"] == Mode(step.partition("/")[0]).other


@pytest.mark.parametrize(
    ("step", "moment"),
    [
        ("replaced/5-switch-machines", "claimed"),
        ("replaced/6-remove-kube-proxy", "claimed"),
        ("enabled/3-switch-machines", "claimed"),
        ("enabled/3-switch-machines", "restoring"),
    ],
)
def test_the_way_back_arrives_while_the_worker_makes_a_change(step, moment):
    end = end_of(build_scenario(step, moment=moment, real_worker=True))
    assert sorted(item["phase"] for item in end["operations"].values()) == ["Cancelled", "Succeeded"]


@pytest.mark.parametrize("step", ["replaced/2-await-cni", "enabled/5-await-cni"])
def test_values_that_are_merged_and_not_yet_deployed_are_taken_back_first(step):
    end = end_of(build_scenario(step, moment="merged"))
    assert end["kube-proxy"] is step.startswith("replaced")


@pytest.mark.quick
def test_kube_proxy_stays_while_values_that_were_reverted_by_hand_may_still_be_deployed():
    assert not end_of(build_scenario("enabled/5-await-cni", moment="reverted"))["kube-proxy"]


@pytest.mark.parametrize("first", ["replaced", "enabled"])
def test_the_way_back_arrives_while_a_helm_job_changes_cilium(first):
    async def play(harness):
        live = harness.live
        wanted = Mode(first).other.value
        await helm_jobs.opt_in(harness)
        live.delay_s = 120.0
        harness.commit(annotated=True)
        await harness.until(lambda: len(live.runs) == 2)
        harness.commit(target=wanted, consent="b" * 40)
        await harness.until(lambda: harness.phase == "Succeeded", quiet_s=30)
        assert [replaces for replaces, _ in live.runs[1:]] == [first == "replaced", wanted == "replaced"]
        assert (live.agents_run, live.proxy) == (wanted, wanted == "enabled")

    end_of(helm_jobs.build_scenario("back during a Helm Job", first, play))


def test_the_way_back_ends_the_pause_of_a_failed_probe():
    assert end_of(build_scenario("replaced/7-probe-service", moment="paused"))["kube-proxy"]


def test_the_way_back_overtakes_a_rollout_that_waited_for_the_migration():
    async def play(harness):
        site = Site(harness, deploy_s=10)
        harness.live.service = "NotAnswered"
        harness.commit()
        await site.until(lambda: harness.phase == "Paused")
        harness.commit(more=patches("machine: {sysctls: {a: b}}"))
        await site.until(lambda: len(harness.get("talosoperations")) == 2, quiet_s=5)
        harness.commit(target="enabled", consent="b" * 40)
        await site.until(lambda: harness.live.proxy, deadline_s=300)
        (rollout,) = (obj for obj in harness.get("talosoperations").values() if obj["spec"]["kind"] == "config")
        assert rollout["status"]["phase"] == "Pending"

    end_of(Scenario("a rollout waits", "replaced", play))


def test_the_verdict_fails_with_the_first_probe_after_the_removal_and_names_the_way_back():
    async def play(harness):
        site = Site(harness, deploy_s=10)
        harness.live.service = "NotAnswered"
        harness.commit()
        await site.until(lambda: not harness.live.proxy)
        removed_s = harness.clock.boot_s()
        for is_reached in (lambda: judge_cluster(harness).ready == "False", lambda: harness.phase == "Paused"):
            await site.until(is_reached)
            assert harness.clock.boot_s() - removed_s <= 60
            verdict = judge_cluster(harness)
            assert (verdict.reason, verdict.is_acceptable) == ("ServiceNotReachable", False)
            assert "cni kube-proxy enabled --cluster north" in verdict.to_json()["message"]

        ((reason, note),) = (event[1:] for event in harness.events if event[0] == "Warning")
        assert (reason, "gitops-ctl cni kube-proxy enabled" in note) == ("ServiceNotReachable", True)

    end_of(Scenario("outage", "replaced", play))


def test_the_way_back_proposes_to_close_a_host_port_only_once_the_user_accepts_that():
    async def play(harness):
        harness.live.add_host_port("ingress", 443)
        harness.live.add_host_port("exporter", 9100, hostNetwork=True)
        harness.commit()
        await harness.until(lambda: harness.phase == "Paused")
        verdict = judge_cluster(harness)
        assert (verdict.reason, "kube-system/ingress (443)" in verdict.message) == ("FeatureNeedsReplacement", True)
        assert (harness.live.proxy, bool(harness.get("proposals"))) == (True, False)

        harness.git.ignored_features.append("hostPort")
        harness.commit(steering={"resume": 1})
        await harness.until(lambda: bool(harness.get("proposals")))
        (proposal,) = harness.get("proposals").values()
        for text in (json.dumps(proposal), json.dumps(harness.operation["status"]["conditions"])):
            assert "these Pods have one: kube-system/ingress (443)" in text
            assert "exporter" not in text

    end_of(Scenario("hostPorts", "enabled", play, real_worker=True))


def test_no_helm_job_closes_a_host_port_until_the_user_accepts_that():
    async def play(harness):
        harness.live.add_host_port("ingress", 443)
        await helm_jobs.opt_in(harness)
        harness.commit(annotated=True)
        await harness.until(lambda: harness.phase in ("Paused", "Succeeded"))
        verdict = judge_cluster(harness)
        assert (verdict.reason, "kube-system/ingress (443)" in verdict.message) == ("FeatureNeedsReplacement", True)
        assert (harness.live.is_replacing, harness.live.proxy) == (True, True)

        harness.git.ignored_features.append("hostPort")
        harness.commit(steering={"resume": 1})
        await harness.until(lambda: harness.phase == "Succeeded")
        assert not harness.live.is_replacing

    end_of(helm_jobs.build_scenario("hostPorts and a Helm Job", "enabled", play))


def test_mended_values_bring_the_pull_request_without_another_event():
    async def play(harness):
        harness.git.values_problem = "NoPlace: the HelmRelease has no values"
        harness.commit()
        await harness.until(lambda: harness.phase == "AwaitingCNIChange", quiet_s=30)
        assert not harness.get("proposals")

        harness.git.values_problem = ""
        await harness.until(lambda: bool(harness.get("proposals")), deadline_s=15)

    end_of(Scenario("mended values", "replaced", play))


@pytest.mark.parametrize("target", ["replaced", "enabled"])
def test_a_dead_worker_on_hold_does_not_block_a_migration_and_is_named(target):
    async def play(harness):
        site = Site(harness, deploy_s=10)
        hold(harness, "node-1")
        harness.live.machines["node-1"].unreachable = True
        harness.commit()
        await site.until(lambda: harness.phase in ("Succeeded", "Paused"))
        assert "on hold: node-1" in get_condition(harness.operation["status"], "Succeeded")["message"]

    end_of(Scenario("held", target, play, real_worker=True))
