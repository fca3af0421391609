"""Takes and releases a device's mutation Lease, which lets only one operation at a time change the device.

The node worker and the network worker both use it. `devices/model/lease.py` explains the Lease.
"""

from collections.abc import Mapping
from typing import Self

from gitops_ctl.api.names import FIELD_MANAGER_DEVICE_WORKER
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_str
from gitops_ctl.core.timestamps import format_micro_time
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.identity import device_key, mutation_lease_name
from gitops_ctl.devices.model.lease import get_holder, get_requester, is_expired, is_mutation_lease
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import LEASE, UPGRADE
from gitops_ctl.kube.retry import with_preconditions


class MutationLease:
    """The Kubernetes Lease that lets one holder at a time change a device, as it was last read or written.

    A write raises Conflict if there is a newer version.

    Attributes:
        obj: empty while the manager has not created the Lease.
    """

    def __init__(self, client: KubeClient, obj: JsonObject) -> None:
        self._client = client
        self.obj = obj

    @classmethod
    async def fetch(cls, client: KubeClient, device: NamespacedName, *, namespace: str) -> Self:
        """Read a device's mutation Lease from `namespace`, by its standard name or else by the device's label.

        If there is none, `obj` of the result is empty.
        """
        if canonical := await client.find(LEASE.path(namespace, mutation_lease_name(*device))):
            return cls(client, canonical)
        key = device_key(*device)
        page = await client.list_all(LEASE.path(namespace), label_selector=f"{names.LEASE_DEVICE}={key}")
        own = (obj for obj in page.items if is_mutation_lease(obj) and get_str(obj, "metadata", "name").startswith(key))
        return cls(client, next(own, EMPTY))

    @property
    def holder(self) -> str:
        return get_holder(self.obj)

    @property
    def is_expired(self) -> bool:
        return is_expired(self.obj, now=self._client.clock.wall())

    async def is_orphaned(self) -> bool:
        """Return True if the Lease's holder is gone.

        An upgrade is gone once its object is deleted, even if the Lease has not expired. Any other holder is gone once
        the Lease has expired.
        """
        ref = get_requester(self.obj)
        if ref is None or not ref.uid or self.holder != f"{names.HOLDER_UPGRADE}{ref.uid}":
            return self.is_expired
        upgrade = await self._client.find(UPGRADE.path(ref.namespace, ref.name))
        return upgrade is None or get_str(upgrade, "metadata", "uid") != ref.uid

    async def is_available(self, holder: str) -> bool:
        """Return True if the Lease exists, and is free, orphaned or already held by `holder`."""
        return bool(self.obj) and (self.holder in ("", holder) or await self.is_orphaned())

    async def hold(self, holder: str, *, duration_s: int, request: Mapping[str, str] | None, step: str = "") -> None:
        """Take or renew the Lease for `holder`. The caller must have found it available.

        `request` replaces the annotations that ask the manager for a maintenance session, unless it is None. A
        non-empty `step` replaces the annotation that records the step of a configuration write.
        """
        now = format_micro_time(self._client.clock.wall())
        acquired = {} if holder == self.holder else {"acquireTime": now}
        spec: JsonObject = {"holderIdentity": holder, "leaseDurationSeconds": duration_s, "renewTime": now, **acquired}
        await self._patch(spec, request, step)

    async def release(self, holder: str) -> None:
        """Clear the holder and the annotations of its maintenance request, if the Lease is held by `holder`."""
        if self.holder == holder:
            await self._patch({"holderIdentity": None, "acquireTime": None, "renewTime": None}, {})

    async def _patch(self, spec: JsonObject, request: Mapping[str, str] | None, step: str = "") -> None:
        annotations = (
            {} if request is None else {names.MAINTENANCE + key: request.get(key) for key in names.MAINTENANCE_FIELDS}
        )
        if step:
            annotations[names.LEASE_WRITE_STEP] = step
        body = with_preconditions(self.obj, {"metadata": {"annotations": annotations}, "spec": spec})
        path = LEASE.path(*NamespacedName.from_object(self.obj))
        self.obj = await self._client.patch_merge(path, body, manager=FIELD_MANAGER_DEVICE_WORKER)
