"""Cache the object IDs in the inventories of other Syncs, so that checking all of them costs one request."""

import asyncio
import math
from typing import Final

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.ids import NamespacedName, ObjectId, get_resource_version
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import INVENTORY
from gitops_ctl.sync.inventory.store import load_recorded_ids
from gitops_ctl.sync.model import OwnerId

MAX_AGE_S: Final = 2.0
"""A listing serves the reconcile that requested it. One that has applied objects in the meantime lists again."""


class RecordedIdCache:
    """Validates its entries with a list of the Inventories' versions. A watch could lag behind another replica."""

    def __init__(self, client: KubeClient) -> None:
        self._client = client
        self._versions: dict[NamespacedName, list[str]] = {}
        self._sent_s = self._received_s = -math.inf
        self._entries: dict[NamespacedName, tuple[tuple[object, ...], frozenset[ObjectId]]] = {}
        self._listing, self._loading = asyncio.Lock(), asyncio.Lock()

    async def refresh(self) -> None:
        """Take note of every write up to now. Concurrent callers share a request.

        Raises:
            GitopsError: the Inventories cannot be listed.
        """
        clock = self._client.clock
        requested_s = clock.boot_s()
        async with self._listing:
            if self._sent_s > requested_s:
                return
            sent_s = clock.boot_s()
            listed = await self._client.collect(
                INVENTORY.path(),
                keep=lambda obj: (NamespacedName.from_object(obj), get_resource_version(obj)),
                metadata_only=True,
            )
            self._versions = {}
            for (namespace, name), version in listed.items:
                self._versions.setdefault(NamespacedName(namespace, name.rpartition("-")[0]), []).append(version)
            self._sent_s, self._received_s = sent_s, clock.boot_s()

    async def load(self, sync: Sync, *, owner: OwnerId) -> frozenset[ObjectId]:
        """Return the objects that a Sync has applied or holds.

        Raises:
            GitopsError: its inventory cannot be read.
        """
        if self._client.clock.boot_s() - self._received_s > MAX_AGE_S:
            await self.refresh()
        key = NamespacedName(sync.metadata.namespace, sync.metadata.name)
        inputs = (sync.metadata.uid, owner, self._versions.get(key), [item.object for item in sync.status.held])
        if (known := self._entries.get(key)) is not None and known[0] == inputs:
            return known[1]
        async with self._loading:
            if (known := self._entries.get(key)) is None or known[0] != inputs:
                known = self._entries[key] = (inputs, await load_recorded_ids(self._client, sync, owner=owner))
        return known[1]

    def forget(self, key: NamespacedName) -> None:
        self._entries.pop(key, None)
