"""Warn when no manager is running, because every status may then be out of date."""

from collections.abc import Sequence
from datetime import datetime
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.names import MANAGER_LEASE, MOVED_HOLDER, RESTORE_HOLDER, SYSTEM_NAMESPACE
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject, get_int, get_str
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_LEASE_PATH: Final = f"/apis/coordination.k8s.io/v1/namespaces/{SYSTEM_NAMESPACE}/leases/{MANAGER_LEASE}"
_ALL_LEASES_PATH: Final = "/apis/coordination.k8s.io/v1/leases"
_CLOCK_SKEW_S: Final = 5.0
_REMEDY: Final = "start a local system with `gitops-ctl up`, or find the cause with `gitops-ctl doctor`"


async def fetch_manager_hint(client: KubeClient, summaries: Sequence[JsonObject]) -> str:
    """Return a warning if the manager's Lease shows that no manager is running, or an empty string.

    If the Lease is missing or unreadable, a note is returned when one of `summaries` has no status.
    """
    try:
        lease = await client.find(_LEASE_PATH) or await _find_lease_elsewhere(client)
    except GitopsError:  # a tenant may not read it, and a hint must not fail the command
        lease = None
    return build_manager_hint(lease, summaries, now=client.clock.wall())


async def _find_lease_elsewhere(client: KubeClient) -> JsonObject | None:
    """Helm can install the manager into any namespace. An earlier installation may have left an older Lease."""
    found = await client.collect(
        _ALL_LEASES_PATH, keep=lambda obj: obj, field_selector=f"metadata.name={MANAGER_LEASE}"
    )
    return max(found.items, key=lambda lease: get_str(lease, "spec", "renewTime"), default=None)


def build_manager_hint(lease: JsonObject | None, summaries: Sequence[JsonObject], *, now: datetime) -> str:
    """Return a warning if the Lease shows that no manager is running, or an empty string.

    If `lease` is None, because it is missing or unreadable, a note is returned when one of `summaries` has no status.
    """
    if lease is None:
        if any(get_str(item, "ready") == "Unknown" and not get_str(item, "reason") for item in summaries):
            return f"note: some rows have no status yet. If this persists, no manager is running; {_REMEDY}"
        return ""
    absence = describe_manager_absence(lease, now=now)
    return f"warning: {absence}, so this status may be out of date; {_REMEDY}" if absence else ""


def describe_manager_absence(lease: JsonObject, *, now: datetime) -> str:
    """Return why no manager is running according to its Lease, or an empty string if one is."""
    if not (holder := get_str(lease, "spec", "holderIdentity")):
        return "no manager is running"
    if holder == MOVED_HOLDER:
        return "`gitops-ctl backup --move` has stopped the manager for good"
    if holder.startswith(RESTORE_HOLDER):
        return "the manager is stopped until `gitops-ctl restore` has run to its end"
    try:
        renewed = from_rfc3339(get_str(lease, "spec", "renewTime"))
    except ValueError:
        return ""
    if (now - renewed).total_seconds() <= get_int(lease, "spec", "leaseDurationSeconds") + _CLOCK_SKEW_S:
        return ""
    return f"the manager was last running at {to_rfc3339(renewed)}"
