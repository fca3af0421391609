"""Decides which of a device's upgrades may run.

Started upgrades come first, then the oldest, then by name. A prepared upgrade stays at the head until it is consumed or
invalidated; only its own activation may pass it.
"""

from datetime import UTC, datetime

from gitops_ctl.core.json_value import get_str
from gitops_ctl.devices.model.upgrade import Upgrade, find_retained
from gitops_ctl.devices.upgrades.worker.model import UpgradeObservation
from gitops_ctl.devices.upgrades.worker.store import UpgradeStore

_LAST = datetime.max.replace(tzinfo=UTC)


async def is_first_in_queue(store: UpgradeStore, observed: UpgradeObservation) -> bool:
    """Return True if the upgrade may run. The queue only holds back one that is about to claim."""
    upgrade = observed.upgrade
    if upgrade.is_terminal or upgrade.claims or not observed.gate.may_claim:
        return True
    return find_queue_head(await store.list_upgrades(upgrade.namespace), upgrade) == upgrade.uid


def find_queue_head(upgrades: tuple[Upgrade, ...], upgrade: Upgrade) -> str:
    """Return the UID of the upgrade that may run on the device, from this upgrade's point of view."""
    device = (upgrade.device_name, upgrade.binding.device_uid)
    same_device = [other for other in upgrades if (other.device_name, other.binding.device_uid) == device]
    for other in find_retained(same_device):
        if other.uid not in (upgrade.uid, upgrade.binding.prepared_upgrade_uid):
            return other.uid
    return min((upgrade, *filter(_is_waiting, same_device)), key=_rank).uid


def _is_waiting(upgrade: Upgrade) -> bool:
    """Return False for upgrades that remain in the cluster but will never run.

    These are the tombstones of a failed or fenced rollout, and an upgrade whose admission was interrupted: it needs the
    device's lock to be admitted, and the upgrade behind it holds that lock.
    """
    if upgrade.admission is None and not upgrade.claims:
        return False
    return not (upgrade.is_outcome_resolved or upgrade.is_released or upgrade.is_abandoned)


def _rank(upgrade: Upgrade) -> tuple[bool, datetime, str]:
    has_started = bool(upgrade.claims) or bool(get_str(upgrade.status, "startTime"))
    return not has_started, upgrade.created or _LAST, upgrade.name
