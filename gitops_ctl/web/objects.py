"""List a Sync's objects for the web UI: its Inventory, joined with holds and drift from its status, and health."""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.gitops.inventory import Inventory
from gitops_ctl.api.gitops.kinds import parse_sync
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.core.errors import BlockedError, Forbidden, TerminalError
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.tasks import map_bounded
from gitops_ctl.documents.cel.health_sandbox import HealthSandbox
from gitops_ctl.kube import resources
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.sync.health.cel import HealthChecks, compile_checks
from gitops_ctl.sync.health.kstatus import compute_health
from gitops_ctl.sync.inventory.store import shard_name
from gitops_ctl.sync.model import HealthStatus, ObjectHealth

_CONCURRENT_READS: Final = 8
_METADATA_ONLY: Final = (resources.SECRET.gvk.group_kind, resources.CONFIG_MAP.gvk.group_kind)
"""Their health needs no data, so the values of a Secret are not even requested."""


@dataclass(frozen=True, slots=True)
class ObjectRow:
    """One object of a Sync. `id` is None for what only the status names, such as an unreadable file."""

    name: str
    id: ObjectId | None = None
    file: str = ""
    held: JsonObject | None = None
    drift: JsonObject | None = None
    health: str = HealthStatus.UNKNOWN.value
    health_message: str = ""


async def fetch_declaring_files(client: KubeClient, namespace: str, sync: str) -> dict[ObjectId, str]:
    """Return, for each object in the Inventory of a Sync, the path of the Git file that declares it.

    Raises:
        Forbidden: the user may not get Inventories.
    """
    files: dict[ObjectId, str] = {}
    number = 0
    while shard := await client.find(resources.INVENTORY.path(namespace, shard_name(sync, number=number))):
        for entry in view_as(Inventory, shard).spec.entries:
            files[ObjectId(entry.group, entry.kind, entry.namespace, entry.name)] = entry.file or ""
        number += 1
    return files


def list_object_rows(sync: JsonObject, files: Mapping[ObjectId, str]) -> list[ObjectRow]:
    """Return a row for each object in `files`, and each that the Sync's status reports as held or drifted.

    Held objects come first, then drifted and unhealthy ones. The rows' health is not filled in.
    """
    status = view_as(Sync, sync).status
    rows = {str(identity): ObjectRow(str(identity), identity, file) for identity, file in files.items()}
    for held in status.held:
        row = rows.get(held.object, ObjectRow(held.object))
        rows[held.object] = replace(row, held=get_json(held), file=held.file or row.file)
    for drift in status.drift:
        rows[drift.object] = replace(rows.get(drift.object, ObjectRow(drift.object)), drift=get_json(drift))
    unhealthy = next((item.message for item in status.conditions if item.type == "Healthy"), "")
    return sorted(
        rows.values(), key=lambda row: (not row.held, not row.drift, f"{row.name}:" not in unhealthy, row.name)
    )


class HealthReader:
    """Evaluates health as the manager does, on objects that are read with the user's permissions."""

    def __init__(self, client: KubeClient) -> None:
        self._client = client
        self._mapper = RestMapper(client)
        self._sandbox = HealthSandbox()

    def close(self) -> None:
        self._sandbox.close()

    async def add_health(self, obj: JsonObject, rows: Sequence[ObjectRow]) -> list[ObjectRow]:
        """Return the rows of the Sync `obj` with their live health, which costs one API read each.

        If the Sync targets another cluster or has invalid health checks, the rows only get a message that says so.
        """
        sync = parse_sync(obj)
        if sync.spec.kube_config_secret_ref is not None:
            return [replace(row, health_message="it is in another cluster") for row in rows]
        try:
            namespace = sync.spec.target_namespace or sync.metadata.namespace
            checks = compile_checks(sync.spec.health_checks, namespace=namespace)
        except TerminalError as error:
            return [replace(row, health_message=error.message) for row in rows]

        async def evaluate(row: ObjectRow) -> ObjectRow:
            if row.id is None:
                return row
            health = await self._fetch_health(row.id, checks)
            status = health.get_status(self._client.clock.wall().timestamp())
            message = "" if status is HealthStatus.CURRENT else health.message
            return replace(row, health=status.value, health_message=message)

        evaluated = {row.name: row for row in await map_bounded(evaluate, rows, width=_CONCURRENT_READS)}
        return [evaluated[row.name] for row in rows]

    async def _fetch_health(self, identity: ObjectId, checks: HealthChecks) -> ObjectHealth:
        check = checks.find(identity)
        try:
            path = (await self._mapper.get_preferred(identity.group_kind)).path(identity.namespace, identity.name)
            live = await self._client.find(path, metadata_only=check is None and identity.group_kind in _METADATA_ONLY)
        except Forbidden:
            return ObjectHealth(HealthStatus.UNKNOWN, "you may not read it")
        except (BlockedError, TerminalError) as error:
            return ObjectHealth(HealthStatus.UNKNOWN, error.message)
        if live is None:
            return ObjectHealth(HealthStatus.NOT_FOUND)
        if check is not None:
            return await asyncio.to_thread(check.evaluate, live, sandbox=self._sandbox)
        return compute_health(live)
