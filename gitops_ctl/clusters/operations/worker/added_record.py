"""Keep `status.added` of a TalosCluster, from which a later rollout learns what it may remove or restore.

A setting is recorded before the configuration with it is sent, and forgotten only after a machine was seen without it.
So a worker that dies in between loses nothing.
"""

from collections.abc import Sequence
from typing import Final

from gitops_ctl.api.names import FIELD_MANAGER_CNI_WORKER
from gitops_ctl.clusters.operations.maintenance.added import (
    AddedSettings,
    Overwritten,
    encode_added,
    parse_added,
    parse_overwritten,
)
from gitops_ctl.clusters.operations.worker.edits import PatchedConfig, list_outdated_ids
from gitops_ctl.clusters.operations.worker.observe.machine import MachineSnapshot, MachineWatch
from gitops_ctl.clusters.operations.worker.operation_store import read_cluster
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import TALOS_CLUSTER, TALOS_MACHINE
from gitops_ctl.kube.retry import retry_on_conflict, with_preconditions

_MANAGER: Final = f"{FIELD_MANAGER_CNI_WORKER}-added"
"""A separate field manager, because the worker applies its other fields at other times."""


class AddedRecord:
    """Writes `status.added` of a TalosCluster, without a cache."""

    def __init__(self, own: KubeClient, cluster: NamespacedName) -> None:
        self._own = own
        self._cluster = cluster

    async def add(self, machine: str, patched: PatchedConfig) -> None:
        """Record the settings that a machine is about to get. Those that it loses stay, since the change may fail."""

        async def attempt() -> None:
            cluster = await read_cluster(self._own, self._cluster)
            added = parse_added(cluster)
            added[machine] = {**added.get(machine, {}), **patched.added}
            overwritten = parse_overwritten(cluster)
            by_id = {value.id: value for value in (*overwritten.get(machine, ()), *patched.overwritten)}
            await self._write(cluster, added, {**overwritten, machine: list(by_id.values())})

        await retry_on_conflict(self._own, attempt)

    async def forget_absent(self, cached: JsonObject, watches: Sequence[MachineWatch]) -> None:
        """Forget the settings that machines no longer have. If a person adds one of them again, it is theirs.

        A deleted TalosMachine is forgotten too, because the next one of its name may be a new installation.

        Raises:
            GitopsError: the cluster cannot be read, or has changed meanwhile.
        """
        known = _list_ids(cached)
        outdated = [watch for watch in watches if _list_absent(known.get(watch.spec.name, set()), watch.latest)]
        unwatched = known.keys() - {watch.spec.name for watch in watches}
        if not (outdated or unwatched) or get_object(cached, "status", "lock"):
            return

        # The machines are read after the cluster, whose version the write requires. So no rollout came in between.
        cluster = await read_cluster(self._own, self._cluster)
        if get_object(cluster, "status", "lock"):
            return
        added = parse_added(cluster)
        overwritten = parse_overwritten(cluster)
        recorded = _list_ids(cluster)
        for watch in outdated:
            machine = watch.spec.name
            absent = _list_absent(recorded.get(machine, set()), await watch.observe())
            added[machine] = {id: name for id, name in added.get(machine, {}).items() if id not in absent}
            overwritten[machine] = [value for value in overwritten.get(machine, ()) if value.id not in absent]
        for name in unwatched:
            if await self._own.find(TALOS_MACHINE.path(self._cluster.namespace, name)) is None:
                added.pop(name, None)
                overwritten.pop(name, None)
        await self._write(cluster, added, overwritten)

    async def _write(self, cluster: JsonObject, added: dict[str, AddedSettings], overwritten: Overwritten) -> None:
        encoded = encode_added(added, overwritten)
        if encoded != encode_added(parse_added(cluster), parse_overwritten(cluster)):
            patch = with_preconditions(cluster, {"status": {"added": encoded or None}})
            path = TALOS_CLUSTER.path(*self._cluster)
            await self._own.patch_merge(path, patch, manager=_MANAGER, subresource="status")


def _list_ids(cluster: JsonObject) -> dict[str, set[str]]:
    """Return the IDs of all recorded settings, by machine."""
    ids = {machine: set(settings) for machine, settings in parse_added(cluster).items()}
    for machine, values in parse_overwritten(cluster).items():
        ids[machine].update(value.id for value in values)
    return ids


def _list_absent(ids: set[str], snapshot: MachineSnapshot | None) -> frozenset[str]:
    """Return the IDs of the records that are known not to hold for a machine, now and after its next boot."""
    configuration = snapshot.configuration if snapshot is not None else None
    if not ids or configuration is None or not configuration.is_settled:
        return frozenset()
    return list_outdated_ids(configuration.active, frozenset(ids))
