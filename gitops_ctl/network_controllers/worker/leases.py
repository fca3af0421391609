"""One Lease for each controller, scope and section, held while a config writes to that section.

A Lease counts as expired when this process has seen it unchanged for its whole duration, so clock skew has no effect.
"""

import hashlib
import math
import re
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.fields import ObjectMeta
from gitops_ctl.api.names import CISCO_GROUP
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import Conflict, GitopsError, NotFound
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_object, get_str
from gitops_ctl.core.timestamps import format_micro_time
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import LEASE
from gitops_ctl.kube.runtime.leader_election import LeaseStep, ObservedLease, observe_lease, plan_lease_step

_MARGIN_S: Final = 5.0


class LeaseLost(Exception):
    """The Lease is no longer held, or would expire during the next request."""


def build_lease_name(controller: ObjectMeta, scope: str, section: str) -> str:
    """Return the name of a section's Lease."""
    suffix = hashlib.sha256("\0".join((controller.uid, scope, section)).encode()).hexdigest()[:10]
    return f"nc-{_shorten(controller.name, 18)}-{_shorten(section, 20)}-{suffix}"


def _shorten(text: str, length: int) -> str:
    return re.sub("[^a-z0-9]+", "-", text.lower()).strip("-")[:length].rstrip("-") or "x"


@dataclass(frozen=True, slots=True)
class SectionLease:
    """Identifies the Lease of one section and its holder.

    `holder` names the config and the process, so a restarted worker is another holder.
    """

    scope: str
    section: str
    holder: str


class SectionLeaser:
    """Acquires, renews and releases the section Leases of one controller.

    Attributes:
        duration_s: long enough that a request which starts before a renewal is due ends before the Lease does.
    """

    def __init__(self, client: KubeClient, controller: ObjectMeta, *, request_timeout_s: float, clock: Clock) -> None:
        self.duration_s = max(30, math.ceil(2 * request_timeout_s) + 10)
        self._client = client
        self._controller = controller
        self._needed_s = request_timeout_s + _MARGIN_S
        self._clock = clock
        self._seen: dict[str, ObservedLease] = {}
        self._renewed_s: dict[SectionLease, float] = {}

    async def acquire(self, lease: SectionLease) -> bool:
        """Take the Lease if it is free, expired or already ours. Return False if another holder has it."""
        stored = await self.observe(lease)
        if stored is not None:
            seen = self._seen[self._build_path(lease)]
            now_s = self._clock.boot_s()
            if plan_lease_step(identity=lease.holder, observed=seen, now_s=now_s) is LeaseStep.WAIT:
                return False
        return await self._write(lease, stored)

    async def observe(self, lease: SectionLease) -> JsonObject | None:
        """Return the stored Lease, or None, and track how long it has been unchanged, which decides its expiry."""
        path = self._build_path(lease)
        stored = await self._client.find(path)
        if stored is not None:
            self._seen[path] = observe_lease(self._seen.get(path), lease=stored, now_s=self._clock.boot_s())
        return stored

    async def require(self, lease: SectionLease) -> None:
        """Confirm with the API server that the Lease is ours for the next request, and renew it if that is due.

        Raises:
            LeaseLost: it is not. Acquire it and observe again before any write.
        """
        stored = await self._client.find(self._build_path(lease)) if lease in self._renewed_s else None
        is_held = stored is not None and get_str(stored, "spec", "holderIdentity") == lease.holder
        if is_held and self._get_age_s(lease) >= self.duration_s / 3:
            is_held = await self._write(lease, stored)
        if not is_held or self.duration_s - self._get_age_s(lease) < self._needed_s:
            self._renewed_s.pop(lease, None)
            raise LeaseLost(f"the Lease of section {lease.section} was lost")

    async def release(self, lease: SectionLease) -> None:
        """Free the Lease if it is ours. If that fails, it expires."""
        self._renewed_s.pop(lease, None)
        path = self._build_path(lease)
        with suppress(GitopsError):
            stored = await self._client.find(path)
            if stored is not None and get_str(stored, "spec", "holderIdentity") == lease.holder:
                await self._client.replace(
                    path, {**stored, "spec": {**get_object(stored, "spec"), "holderIdentity": ""}}
                )

    def _get_age_s(self, lease: SectionLease) -> float:
        return self._clock.boot_s() - self._renewed_s[lease]

    def _build_path(self, lease: SectionLease) -> str:
        return LEASE.path(self._controller.namespace, build_lease_name(self._controller, lease.scope, lease.section))

    async def _write(self, lease: SectionLease, stored: JsonObject | None) -> bool:
        started_s = self._clock.boot_s()
        now = format_micro_time(self._clock.wall())
        spec: dict[str, JsonValue] = dict(get_object(stored or {}, "spec"))
        if spec.get("holderIdentity") != lease.holder:
            spec |= {"acquireTime": now, "leaseTransitions": get_int(spec, "leaseTransitions") + bool(stored)}
        spec |= {"holderIdentity": lease.holder, "leaseDurationSeconds": self.duration_s, "renewTime": now}
        try:
            if stored is None:
                await self._client.create(LEASE.path(self._controller.namespace), self._build_lease(lease, spec))
            else:
                await self._client.replace(self._build_path(lease), {**stored, "spec": spec})
        except Conflict, NotFound:
            return False
        self._renewed_s[lease] = started_s
        return True

    def _build_lease(self, lease: SectionLease, spec: JsonObject) -> JsonObject:
        controller = self._controller
        owner = {"apiVersion": f"{CISCO_GROUP}/v1alpha1", "kind": "NetworkController", "name": controller.name}
        metadata: JsonObject = {
            "name": build_lease_name(controller, lease.scope, lease.section),
            "labels": {
                f"{CISCO_GROUP}/network-controller-uid": controller.uid,
                f"{CISCO_GROUP}/section": lease.section.rstrip("_"),
            },
            "annotations": {f"{CISCO_GROUP}/scope": lease.scope},
            "ownerReferences": [{**owner, "uid": controller.uid}],
        }
        return {"apiVersion": LEASE.gvk.api_version, "kind": LEASE.gvk.kind, "metadata": metadata, "spec": spec}
