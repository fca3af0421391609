"""A simulated target cluster that runs Helm Jobs, and the scenarios of `handover: helmJob`.

A Job here applies its values unconditionally. The check in the Job's own command is left out, so the invariants hold
without it.
"""

from datetime import datetime, timedelta
from typing import Any

from gitops_ctl.clusters.operations.worker.observe.target_cluster import JOBS
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.conditions import get_condition
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.store import Change
from tests.support.clusters.operations.helm import ACCOUNT, build_helm, read_values
from tests.support.clusters.operations.simulation.environment import API, CLUSTER, REST_S, TalosClusterSimulation
from tests.support.clusters.operations.simulation.real_worker import Scripted
from tests.support.clusters.operations.simulation.scenarios import Play, Scenario, succeeded
from tests.support.clusters.operations.target_cluster_fakes import SYSTEM

_COLLECTION = ("batch", "jobs")


class HelmCluster(Scripted):
    """Runs each Job `delay_s` after its creation.

    Attributes:
        runs: the mode and the value `debug.verbose` of each Job that was created.
        failures: how many of the next Jobs fail after they have changed cilium-config only.
    """

    def __init__(self, api: ApiServer, before: str) -> None:
        super().__init__(api, before)
        self.runs: list[tuple[bool, str]] = []
        self.failures = 0
        self.delay_s = 12.0
        self._due: dict[str, datetime] = {}
        account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": ACCOUNT}}
        self._fakes.put(f"{SYSTEM}/serviceaccounts/{ACCOUNT}", account)
        self.target.store.listeners.append(self._check_job)

    @property
    def jobs(self) -> dict[str, Any]:
        return {key[1]: obj for key, obj in self.target.store.all(_COLLECTION)}

    @property
    def is_replacing(self) -> bool:
        config = self._fakes.send(self.target, "GET", f"{SYSTEM}/configmaps/cilium-config")
        return bool(config["data"]["kube-proxy-replacement"] == "true")

    def tick(self) -> None:
        super().tick()
        for name in [name for name, due in self._due.items() if due <= self.now]:
            del self._due[name]
            self._run(name, read_values(self.jobs[name]))

    def _run(self, name: str, values: Any) -> None:
        value = str(values["kubeProxyReplacement"]).lower()
        if value == "false" and not self.proxy:
            self.broken.append("Cilium stopped serving Services without kube-proxy")
        if is_failed := self.failures > 0:
            self.failures -= 1
            patch = {"data": {"kube-proxy-replacement": value}}
            self._fakes.send(self.target, "PATCH", f"{SYSTEM}/configmaps/cilium-config", patch)
        else:
            names = {"k8sServiceHost": "KUBERNETES_SERVICE_HOST", "k8sServicePort": "KUBERNETES_SERVICE_PORT"}
            env = [{"name": variable, "value": values[key]} for key, variable in names.items() if key in values]
            self._fakes.cilium(value, checksum=digest(values), env=env)
            self.agents_run = "replaced" if value == "true" else "enabled"
        condition = {"type": "Failed" if is_failed else "Complete", "status": "True"}
        self._fakes.send(self.target, "PATCH", f"{JOBS}/{name}/status", {"status": {"conditions": [condition]}})

    def _check_job(self, change: Change) -> None:
        name = change.last["metadata"]["name"]
        if change.collection == ("apps", "daemonsets") and change.new is None and self._due:
            self.broken.append("kube-proxy was removed while a Helm Job was running")
        if change.collection != _COLLECTION:
            return
        if change.new is None and name in self._due:
            self.broken.append(f"the running Job {name} was deleted")
        if change.old is not None:
            return
        if self._due:
            self.broken.append(f"{name} was created while {list(self._due)} was running")
        values = read_values(change.new)
        if values["kubeProxyReplacement"] != self.is_replacing and not self._is_claimed(values["kubeProxyReplacement"]):
            self.broken.append(f"{name} changes the mode without the claim of a migration")
        self._due[name] = self.now + timedelta(seconds=self.delay_s)
        self.runs.append((values["kubeProxyReplacement"], values.get("debug", {}).get("verbose", "")))

    def _is_claimed(self, replaces: bool) -> bool:
        """Return True if the holder of the lock has an open claim for a Helm Job in that mode."""
        [(_, cluster)] = self._api.store.all(("ichor.maesh.dev", "talosclusters"))
        holder = cluster["status"].get("lock", {}).get("holder")
        operations = {key[1]: obj for key, obj in self._api.store.all(("ichor.maesh.dev", "talosoperations"))}
        status = operations.get(holder, {}).get("status", {})
        claims, receipts = ({item["id"] for item in status.get(name, ())} for name in ("claims", "receipts"))
        step = "replaced/2-await-cni/" if replaces else "enabled/5-await-cni/"
        return any(claim.startswith(step) for claim in claims - receipts)


def verbose(level: str) -> dict[str, Any]:
    """Return a `spec.cni.helm` whose values differ by level."""
    return build_helm(values={"debug": {"verbose": level}, "socketLB": {"hostNamespaceOnly": True}})


def get_helm_status(harness: TalosClusterSimulation) -> Any:
    return harness.get("talosclusters")[CLUSTER]["status"]["cni"].get("helm", {})


def get_ready(harness: TalosClusterSimulation) -> tuple[str, str]:
    ready: Any = get_condition(harness.get("talosclusters")[CLUSTER]["status"], "Ready") or {}
    return ready.get("status", ""), ready.get("reason", "")


async def expect_applied(
    harness: TalosClusterSimulation, runs: list[tuple[bool, str]], *, quiet_s: float = 0.0
) -> None:
    """Wait until the last of these runs is recorded as applied. No other Job may have been created."""

    def is_applied() -> bool:
        status = get_helm_status(harness)
        is_recorded = status.get("reason") == "Applied" and [status["job"]] == list(harness.live.jobs)
        return len(harness.live.runs) >= len(runs) and is_recorded

    await harness.until(is_applied, quiet_s=quiet_s)
    assert harness.live.runs == runs
    status = get_helm_status(harness)
    assert status["appliedValuesHash"].startswith(f"sha256:{status['job'].rpartition('-')[2]}")


async def opt_in(harness: TalosClusterSimulation) -> tuple[bool, str]:
    """Opt in without changing the mode, and return the run that takes Cilium over."""
    target, run = harness.git.target, (harness.live.is_replacing, "flow")
    locator = {"spec": {"cni": {"values": None}}}  # the first store has it under another field manager
    harness.ask("PATCH", f"{API}/talosclusters/{CLUSTER}", locator, media="application/merge-patch+json")
    harness.commit(target=harness.live.agents_run, annotated=False, helm=verbose("flow"))
    await expect_applied(harness, [run])
    harness.git.target = target
    return run


async def migrate(harness: TalosClusterSimulation) -> None:
    """The migration runs one Job, which is adopted afterwards. No pull request is needed for the values."""
    await opt_in(harness)
    await consent_and_finish(harness)


async def consent_and_finish(harness: TalosClusterSimulation) -> None:
    [first] = harness.live.runs
    harness.commit(annotated=True)
    await succeeded(harness)
    await expect_applied(harness, [first, (not first[0], "flow")], quiet_s=REST_S)
    assert not [name for name in harness.get("proposals") if name.endswith("-values")]
    assert get_ready(harness) == ("True", "Observed")


async def change_spec_only(harness: TalosClusterSimulation) -> None:
    """The live object gets the other mode and new values, but no migration starts. Then the old values return."""
    first = await opt_in(harness)
    harness.commit(helm=verbose("policy"))
    await expect_applied(harness, [first, (first[0], "policy")])
    harness.commit(helm=verbose("flow"))
    await expect_applied(harness, [first, (first[0], "policy"), first], quiet_s=REST_S)
    assert harness.get("talosclusters")[CLUSTER]["spec"]["cni"]["kubeProxy"] != harness.live.agents_run
    assert (harness.get("talosoperations"), harness.live.is_replacing) == ({}, first[0])


async def migrate_during_job(harness: TalosClusterSimulation) -> None:
    """A migration starts while a slow Job with the old mode is pending, and the values change again meanwhile."""
    first = await opt_in(harness)
    harness.live.delay_s = 120.0
    harness.commit(target="enabled", helm=verbose("policy"))
    await harness.until(lambda: len(harness.live.runs) == 2)
    harness.live.delay_s = 12.0
    harness.commit(target="replaced", annotated=True)
    await harness.until(lambda: harness.phase == "SwitchingMachines")
    harness.commit(helm=verbose("kvstore"))
    await succeeded(harness)
    await expect_applied(harness, [first, (False, "policy"), (True, "policy"), (True, "kvstore")], quiet_s=REST_S)


async def fail_and_resume(harness: TalosClusterSimulation) -> None:
    """The Job fails after it has changed cilium-config. Nothing goes on until a user resumes."""
    first = await opt_in(harness)
    harness.live.failures = 1
    harness.commit(annotated=True)
    await harness.until(lambda: harness.phase == "Paused", quiet_s=20.0)
    paused: Any = get_condition(harness.operation["status"], "Paused")
    assert (paused["reason"], harness.live.proxy, len(harness.live.runs)) == ("HelmJobFailed", True, 2)
    harness.commit(steering={"resume": 1})
    await succeeded(harness)
    await expect_applied(harness, [first, (True, "flow"), (True, "flow")], quiet_s=REST_S)


async def cancel_during_job(harness: TalosClusterSimulation) -> None:
    """A cancel ends the migration before any machine changes. Its Job finishes, and nothing reverts it."""
    first = await opt_in(harness)
    harness.live.delay_s = 120.0
    harness.commit(annotated=True)
    await harness.until(lambda: len(harness.live.runs) == 2)
    harness.commit(steering={"cancel": True})
    await expect_applied(harness, [first, (True, "flow")], quiet_s=REST_S)
    assert (harness.phase, harness.live.proxy) == ("Cancelled", True)
    assert not any(machine.applies for machine in harness.live.machines.values())


def build_scenario(name: str, target: str, play: Play) -> Scenario:
    return Scenario(name, target, play, real_worker=True, cluster=HelmCluster)


SCENARIOS = (
    build_scenario("Helm Job, to replaced", "replaced", migrate),
    build_scenario("Helm Job, to enabled", "enabled", migrate),
    build_scenario("Helm Job, spec says replaced", "replaced", change_spec_only),
    build_scenario("Helm Job, spec says enabled", "enabled", change_spec_only),
    build_scenario("Helm Job, migration during a Job", "replaced", migrate_during_job),
    build_scenario("Helm Job, failed and resumed", "replaced", fail_and_resume),
    build_scenario("Helm Job, cancelled", "replaced", cancel_during_job),
)
