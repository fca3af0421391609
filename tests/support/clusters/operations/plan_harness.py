"""Run the migration planner on in-memory objects, with numeric time and a model worker that acts on demand."""

import itertools
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from typing import Any

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH, ANNOTATION_HOLD, ICHOR_API_VERSION
from gitops_ctl.clusters.operations.decode import parse_cluster, parse_machine, parse_operation
from gitops_ctl.clusters.operations.kube_proxy.git_mode import NO_GIT_MODE, GitMode
from gitops_ctl.clusters.operations.model import (
    ClusterAuthorization,
    ClusterOperation,
    ConsentCommit,
    Mode,
    OperationControls,
)
from gitops_ctl.clusters.operations.plan.operation import ClusterDecision, ClusterPlanInputs, plan
from gitops_ctl.clusters.operations.status import build_cluster_status, build_operation, build_operation_status
from gitops_ctl.core.conditions import get_condition
from tests.support.clusters.operations.live_cluster import Live, LiveMachine, Tree, worked

BEGIN = datetime(2026, 3, 1, 8, 0, tzinfo=UTC)
PLANES = ("cp-1", "cp-2", "cp-3")
WORKERS = ("node-1", "node-2")


@dataclass
class PlanHarness:
    """One cluster, its operations and its desired state in Git."""

    target: str
    live: Live
    cluster: Tree
    machines: dict[str, Tree]
    authority: ClusterAuthorization
    operations: dict[str, Tree] = field(default_factory=dict)
    now: datetime = BEGIN
    git: GitMode = NO_GIT_MODE
    last: ClusterDecision = field(default_factory=ClusterDecision)
    seen: list[tuple[str, str]] = field(default_factory=list)
    _uids: Any = field(default_factory=lambda: itertools.count(1))

    # -- time and people ---------------------------------------------------------------------------------------------

    def later(self, *, hours: float = 0, minutes: float = 0, seconds: float = 0) -> None:
        self.now += timedelta(hours=hours, minutes=minutes, seconds=seconds)
        self.live.now = self.now

    def steer(self, **values: Any) -> None:
        """A signed commit that sets fields of spec.cni.operation."""
        names = {"break_lock": "breakLock"}
        self.cluster["spec"]["cni"]["operation"] = {names.get(name, name): value for name, value in values.items()}
        self.authority = replace(self.authority, controls=OperationControls(**values))

    def hold(self, name: str, *, on: bool = True) -> None:
        annotations = self.machines[name]["metadata"].setdefault("annotations", {})
        annotations[ANNOTATION_HOLD] = "true" if on else "false"

    # -- the executor ------------------------------------------------------------------------------------------------

    def inputs(self) -> ClusterPlanInputs:
        machines = sorted(
            map(parse_machine, self.machines.values()), key=lambda item: (item.role != "controlplane", item.name)
        )
        result = tuple(one for obj in self.operations.values() if (one := parse_operation(obj)) is not None)
        return ClusterPlanInputs(
            parse_cluster(self.cluster), tuple(machines), result, self.authority, self.now, git=self.git
        )

    def round(self) -> bool:
        """One decision, carried out; whether it changed anything."""
        harness = self.inputs()
        self.last = decision = plan(harness)
        if decision.create is not None:
            made = dict(build_operation(harness.cluster, introduced=decision.create, commit=self.authority.revision))
            number = next(self._uids)
            made["metadata"] = {
                **made["metadata"],
                "uid": f"uid-{number}",
                "creationTimestamp": f"2026-03-01T08:00:{number:02}Z",
            }  # type: ignore[dict-item]
            assert made["metadata"]["name"] not in self.operations  # type: ignore[index,call-overload]
            self.operations[made["metadata"]["name"]] = made  # type: ignore[index,call-overload]
            return True
        if decision.record is not None:
            worker = {name: self.cluster["status"]["cni"][name] for name in () if name in self.cluster["status"]["cni"]}
            obj = dict(build_cluster_status(decision.record))
            foreign = self.cluster["status"].get("lock", {})
            self.cluster["status"] = {**obj, "cni": {**worker, **obj.get("cni", {})}}  # type: ignore[dict-item]
            if foreign.get("kind", "cni") != "cni":
                self.cluster["status"]["lock"] = foreign
            return True
        changed = [self._store(operation, state) for operation, state in decision.states]
        return any(changed)

    def _store(self, operation: ClusterOperation, state: Any) -> bool:
        obj = self.operations[operation.key.name]
        before = obj.get("status", {})
        after = {**before, **build_operation_status(state, obj=obj, now=self.now)}
        for gone in ("step", "baseline", "operation", "pullRequest"):
            if gone in before and gone not in build_operation_status(state, obj=obj, now=self.now):
                after.pop(gone)
        obj["status"] = after
        self.seen.append((state.step, state.phase.value))
        return _timeless(before) != _timeless(after)

    def rest(self) -> None:
        """The executor alone, until it has nothing to do."""
        for _ in range(50):
            if not self.round():
                return
        raise AssertionError("the executor does not come to rest")

    # -- both --------------------------------------------------------------------------------------------------------

    def work(self, **more: Any) -> bool:
        """One look of the worker at every operation."""
        changed = False
        for obj in self.operations.values():
            new = worked(obj, self.cluster, self.live, **more)
            if new is not None:
                obj["status"] = new
                changed = True
        return changed

    def run(self, *, seconds: float = 10, times: int = 60) -> None:
        """Executor and worker in turns, with a little time between them, until both have nothing to do."""
        for _ in range(times):
            self.rest()
            self.later(seconds=seconds)
            if not self.work():
                return
        raise AssertionError(f"no rest: {self.operation.get('status')}")

    def start_machines(self) -> PlanHarness:
        """The CNI is changed, and the first machine is asked for."""
        self.live.change_cni("true")
        self.rest()
        while "apply-mode" not in self.actions:
            self.later(seconds=10)
            self.work()
            self.rest()
        return self

    # -- what is there -----------------------------------------------------------------------------------------------

    @property
    def operation(self) -> Tree:
        """The newest operation."""
        return next(reversed(self.operations.values()), {})

    @property
    def status(self) -> Tree:
        return self.operation.get("status", {})  # type: ignore[no-any-return]

    @property
    def phase(self) -> str:
        return str(self.status.get("phase", ""))

    @property
    def step(self) -> str:
        return str(self.status.get("step", ""))

    def condition(self, name: str) -> Tree:
        return dict(get_condition(self.status, name) or {})

    @property
    def paused(self) -> tuple[str, str]:
        """Reason and message of the pause."""
        result = self.condition("Paused")
        assert result["status"] == "True", self.status
        return str(result["reason"]), str(result["message"])

    @property
    def rows(self) -> dict[str, str]:
        return {row["name"]: row["state"] for row in self.status.get("machines", [])}

    @property
    def actions(self) -> list[str]:
        return [item["action"] for item in self.status.get("requests", [])]

    @property
    def mode(self) -> str | None:
        return self.cluster["status"].get("cni", {}).get("kubeProxy")  # type: ignore[no-any-return]

    @property
    def lock(self) -> Tree | None:
        return self.cluster["status"].get("lock")  # type: ignore[no-any-return]


def make_harness(
    target: str = "replaced", *, planes: Any = PLANES, workers: Any = WORKERS, contract: str = "v1.13"
) -> PlanHarness:
    """A cluster in the other mode, with field and consent for the target in the accepted revision."""
    mode = Mode(target)
    before = mode.other
    roles = dict.fromkeys(planes, "controlplane") | dict.fromkeys(workers, "worker")
    machines = {name: LiveMachine(name, role, before.proxy_state, contract) for name, role in roles.items()}
    live = Live(BEGIN, machines)
    live.written = live.template_written = BEGIN - timedelta(days=30)
    live.started = BEGIN - timedelta(days=29)
    if before is Mode.REPLACED:
        live.value, live.agents_run, live.proxy, live.proxy_pods = "true", "replaced", False, 0
    cluster: Tree = {
        "apiVersion": ICHOR_API_VERSION,
        "kind": "TalosCluster",
        "metadata": {
            "name": "north",
            "namespace": "lab",
            "uid": "cluster-uid",
            "annotations": {ANNOTATION_CONFIRM_SWITCH: target},
        },
        "spec": {"talosconfigSecretRef": {"name": "talos"}, "cni": {"kubeProxy": target, "operation": {}}},
        "status": {"cni": {"inheritedConsent": ""} | ({"kubeProxy": before.value} if before is Mode.REPLACED else {})},
    }
    trees = {name: build_machine(name, role) for name, role in roles.items()}
    authority = ClusterAuthorization(
        revision="c" * 40,
        mode=mode,
        consent=target,
        introduced=ConsentCommit("a" * 40, "network-author"),
        source="network",
        file="clusters/north.yaml",
    )
    return PlanHarness(target, live, cluster, trees, authority)


def build_machine(name: str, role: str) -> Tree:
    return {
        "apiVersion": ICHOR_API_VERSION,
        "kind": "TalosMachine",
        "metadata": {"name": name, "namespace": "lab", "uid": f"machine-{name}"},
        "spec": {"clusterRef": {"name": "north"}, "address": "192.0.2.1", "role": role},
    }


def _timeless(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: _timeless(member) for name, member in value.items() if name != "lastTransitionTime"}
    return [_timeless(item) for item in value] if isinstance(value, list) else value
