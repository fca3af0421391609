"""What the verdicts need of the managed devices. It is loaded with them."""

from collections.abc import Callable, Iterator
from datetime import datetime
from operator import methodcaller
from typing import Final

import msgspec

from gitops_ctl.api.names import VERDICT_FIELD
from gitops_ctl.app.verdicts.caches import CachedKind
from gitops_ctl.app.wiring.shared import SharedDependencies
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.devices.config.controller import MAX_QUIET_WAIT_S, ConfigController
from gitops_ctl.devices.config.explain.progress import DerivedReason
from gitops_ctl.devices.model.identity import choose_worker
from gitops_ctl.devices.nodes.controller import ManagedTopologyController
from gitops_ctl.devices.nodes.deployments.plan import PLANE_LABEL, SHARE_LABEL, Plane
from gitops_ctl.jobs.state import get_key
from gitops_ctl.kube.resources import ROLLOUT, UPGRADE
from gitops_ctl.kube.runtime.informer import Informer
from gitops_ctl.kube.runtime.status import omit_verdict

WORKER_PATIENCE_S: Final = 120.0
"""A worker may be unavailable for this long, as it is while its Pod is replaced."""


class FleetCaches:
    """The devices, rollouts, upgrades and network workers. The caller runs the informers of `own`."""

    def __init__(
        self,
        shared: SharedDependencies,
        devices: ManagedTopologyController,
        configs: ConfigController,
        trim: Callable[[JsonObject], JsonObject],
    ) -> None:
        self._grants = configs
        self._busy_since_s: float | None = None
        self.workers = devices.caches.deployments
        self.devices = CachedKind(devices.caches.devices, methodcaller("unpack"))

        def pack(obj: JsonObject) -> bytes:
            return msgspec.json.encode(trim(obj))

        # The rollout controller caches only what it needs to queue them.
        self.own = [
            CachedKind(
                Informer(shared.client, resource, trim=pack, namespace=shared.namespace, timing=shared.timing),
                msgspec.json.decode,
            )
            for resource in (ROLLOUT, UPGRADE)
        ]

    def is_busy(self, now_s: float) -> bool:
        """Return True while grants are due that will carry verdicts. Grants that are stuck hold none back for long."""
        if not self._grants.is_busy:
            self._busy_since_s = None
            return False
        if self._busy_since_s is None:
            self._busy_since_s = now_s
        return now_s - self._busy_since_s < MAX_QUIET_WAIT_S

    def note_worker(self, config: JsonObject, now: datetime) -> JsonObject:
        """Return a device configuration whose verdict says only whether its worker is down, for `judge_device`."""
        if not self.workers.usable:
            return config  # after a restart, the stored word stands
        status = omit_verdict(get_object(config, "status"))
        if any((now - since).total_seconds() >= WORKER_PATIENCE_S for since in self.list_outages(config)):
            status = {**status, VERDICT_FIELD: {"reason": DerivedReason.WORKER_DOWN.value}}
        return {**config, "status": status}

    def list_outages(self, config: JsonObject) -> Iterator[datetime]:
        """Yield since when the network worker of a configuration's device is unavailable, if it is."""
        device = get_str(config, "spec", "deviceRef", "name")
        for key, worker in self.workers.cache.items():
            if key.namespace == get_key(config)[0] and (since := find_outage(worker)) and _serves(worker, device):
                yield since


def find_outage(worker: JsonObject | None) -> datetime | None:
    """Return since when the Deployment of a network worker has no ready Pod; None if it has one, or is another."""
    if worker is None or get_str(worker, "metadata", "labels", PLANE_LABEL) != Plane.NETWORK:
        return None
    available = get_condition(get_object(worker, "status"), "Available") or EMPTY
    return get_time(available, "lastTransitionTime") if get_str(available, "status") == "False" else None


def _serves(worker: JsonObject, device: str) -> bool:
    share = get_str(worker, "spec", "selector", "matchLabels", SHARE_LABEL, default="1-of-1")
    number, _, total = share.partition("-of-")
    return total.isdecimal() and number == str(choose_worker(device, total=max(int(total), 1)))
