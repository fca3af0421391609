"""Keeps the manager from running while a cisco-virtual-kubelet manager is the leader."""

from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.kube.client import KubeClient

_PATH: Final = "/apis/coordination.k8s.io/v1/leases"


def find_foreign_leader(leases: list[JsonObject], *, now: datetime) -> str:
    """Describe the active cisco-virtual-kubelet leader, or return "". An unreadable Lease counts as held."""
    for lease in leases:
        spec = get_object(lease, "spec")
        holder = get_str(spec, "holderIdentity")
        renewed = get_time(spec, "renewTime")
        limit = timedelta(seconds=get_int(spec, "leaseDurationSeconds"))
        if holder and (renewed is None or now < renewed + limit):
            location = f"{get_str(lease, 'metadata', 'namespace')}/{get_str(lease, 'metadata', 'name')}"
            until = f"until {(renewed + limit).isoformat()}" if renewed is not None else "with no renewal time"
            return f"Lease {location} is held by {holder} {until}"
    return ""


async def require_no_foreign_leader(client: KubeClient) -> None:
    """Check the leader Leases in all namespaces.

    Raises:
        BlockedError: a cisco-virtual-kubelet manager is the leader, so nothing may be written.
    """
    leases: list[JsonObject] = []
    async for page in client.list_pages(_PATH, field_selector=f"metadata.name={names.FOREIGN_LEADER_LEASE}"):
        leases += page.items
    if message := find_foreign_leader(leases, now=client.clock.wall()):
        raise BlockedError(message, code=ErrorCode.REFERENCE_LEADS, subject=f"Lease/{names.FOREIGN_LEADER_LEASE}")
