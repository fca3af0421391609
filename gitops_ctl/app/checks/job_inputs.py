"""Give the plans of devices, racks and rollouts what they read besides their own objects. This runs in the check's child."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

import msgspec

from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.jobs.change import DeclaredChange
from gitops_ctl.jobs.state import get_key
from gitops_ctl.kube import resources

_SCHEDULING_DOCUMENTS = (resources.TOPOLOGY_SOURCE, resources.CLUSTER_QUEUE, resources.CONFIG_MAP)


@dataclass(frozen=True, slots=True)
class _JobState:
    """The part of `LiveState` that is decoded here."""

    policy_name: NamespacedName | None = None
    fleet_policy: list[dict[str, Any]] = field(default_factory=list)
    fleet: list[dict[str, Any]] | None = None
    scheduling: dict[str, list[dict[str, Any]]] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class JobInputs:
    """Names the live inputs of a change, and turns them into `DeclaredChange.observed`.

    The planners are imported on first use, because most pull requests need none of them.
    """

    options: SchedulingOptions

    def list_wanted(self, change: DeclaredChange) -> Iterator[tuple[str, str, str]]:
        for name, old, new in change.list_changed(resources.ROLLOUT):
            if new and get_object(old, "spec", "plan") != get_object(new, "spec", "plan"):
                yield resources.DEVICE.gvk.kind, name.namespace or change.namespace, ""

        if change.list_names(resources.DEVICE.gvk.group_kind):
            from gitops_ctl.app.checks.inventory import list_wanted_inventory  # noqa: PLC0415

            yield from list_wanted_inventory(change)

        documents = [name for kind in _SCHEDULING_DOCUMENTS for name in change.list_names(kind.gvk.group_kind)]
        if not documents:
            return
        from gitops_ctl.clusters.scheduling.job import changes_scheduling  # noqa: PLC0415

        if changes_scheduling(change):
            yield from ((name.kind, "", name.name) for name in documents)

    def observe(self, change: DeclaredChange, live_state: str) -> Iterator[tuple[ObjectId, object]]:
        state = msgspec.json.decode(live_state, type=_JobState)
        if state.policy_name:
            from gitops_ctl.devices.upgrades.explain.commit_plan import FLEET, ObservedFleet  # noqa: PLC0415

            yield FLEET, ObservedFleet(state.policy_name, state.fleet_policy, state.fleet)
        if change.list_names(resources.DEVICE.gvk.group_kind):
            from gitops_ctl.app.checks.inventory import LiveInventory, plan_inventory  # noqa: PLC0415

            yield from plan_inventory(change, msgspec.json.decode(live_state, type=LiveInventory))
        if state.scheduling:
            yield self._forecast_scheduling(change, state)

    def _forecast_scheduling(self, change: DeclaredChange, state: _JobState) -> tuple[ObjectId, object]:
        from gitops_ctl.clusters.scheduling.explain.commit_forecast import build_forecast  # noqa: PLC0415
        from gitops_ctl.clusters.scheduling.explain.forecast import LiveCluster  # noqa: PLC0415
        from gitops_ctl.clusters.scheduling.explain.live_cluster import by_name  # noqa: PLC0415
        from gitops_ctl.clusters.scheduling.job import FORECAST  # noqa: PLC0415

        def list_objects(resource: resources.Resource) -> tuple[JsonObject, ...]:
            return tuple(state.scheduling[resource.plural])

        live = LiveCluster(
            nodes=by_name(list_objects(resources.NODE)),
            sources=list_objects(resources.TOPOLOGY_SOURCE),
            features=list_objects(resources.NODE_FEATURE),
            flavors=list_objects(resources.RESOURCE_FLAVOR),
            queues=list_objects(resources.CLUSTER_QUEUE),
            local_queues=list_objects(resources.LOCAL_QUEUE),
            workloads=list_objects(resources.KUEUE_WORKLOAD),
            config_maps={get_key(obj): obj for obj in list_objects(resources.CONFIG_MAP)},
        )
        return FORECAST, build_forecast(live, change, now=change.live.now, options=self.options)
