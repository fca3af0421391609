"""Checks a device's chassis identity.

It is declared once, recorded once, reported by the Node, and claimed by no other device.
"""

from collections.abc import Iterable
from typing import NamedTuple, Self

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.name_formats import is_subdomain
from gitops_ctl.devices.model.handoff import get_handoff_phase
from gitops_ctl.devices.model.identity import canonical_identity, observed_identity
from gitops_ctl.devices.nodes.reasons import DeviceProblem, DeviceReason

MAX_NODE_NAME_LENGTH = 63


class IdentityClaim(NamedTuple):
    """A device's claim to a chassis and a Node. Of two competing claims, the one that sorts first wins.

    Attributes:
        is_unbound: False once a Node is bound, so that a bound device keeps its identity.
        created: the object's creationTimestamp.
        is_retired: it was retired or released, and claims nothing.
    """

    is_unbound: bool
    created: str
    namespace: str
    name: str
    uid: str
    identity: str
    node_name: str
    is_retired: bool

    @classmethod
    def from_device(cls, device: JsonObject) -> Self:
        """Build a device's claim. If the declared identity is invalid, only a recorded one is claimed."""
        metadata = get_object(device, "metadata")
        status = get_object(device, "status")
        try:
            identity = canonical_identity(get_str(device, "spec", "physicalIdentity"))
        except Refused:
            identity = get_str(status, "nodeIdentity", "physicalIdentity")
        return cls(
            is_unbound="nodeIdentity" not in status,
            created=get_str(metadata, "creationTimestamp"),
            namespace=get_str(metadata, "namespace"),
            name=get_str(metadata, "name"),
            uid=get_str(metadata, "uid"),
            identity=identity,
            node_name=get_node_name(device),
            is_retired="retired" in status or get_handoff_phase(device).is_released,
        )

    def __str__(self) -> str:
        return f"CiscoDevice {self.namespace}/{self.name}"


def get_node_name(device: JsonObject) -> str:
    """Return the name of the device's Node."""
    return get_str(device, "spec", "nodeName") or get_str(device, "metadata", "name")


def check_declaration(device: JsonObject) -> DeviceProblem | None:
    """Return the problem with a device's declared physical identity or Node name, or None.

    Both must be valid, and the identity must equal the recorded one, if there is one.
    """
    declared = get_str(device, "spec", "physicalIdentity")
    recorded = get_str(device, "status", "nodeIdentity", "physicalIdentity")
    try:
        canonical = canonical_identity(declared)
    except Refused as error:
        return DeviceProblem(DeviceReason.IDENTITY_INVALID, f"spec.physicalIdentity: {error.message}")
    if recorded and canonical != recorded:
        return DeviceProblem(
            DeviceReason.IDENTITY_CHANGED,
            f"spec.physicalIdentity is {canonical}, but {recorded} is recorded for this device: restore it",
        )
    node_name = get_node_name(device)
    if len(node_name) > MAX_NODE_NAME_LENGTH or not is_subdomain(node_name):
        return DeviceProblem(
            DeviceReason.NODE_NAME_INVALID,
            f"{node_name!r} is not a valid Node name: set spec.nodeName to at most {MAX_NODE_NAME_LENGTH} characters",
        )
    return None


def check_competing_claims(claim: IdentityClaim, others: Iterable[IdentityClaim]) -> DeviceProblem | None:
    """Return a problem if another device claims the same chassis or Node name and takes precedence, or None.

    A bound device precedes an unbound one, and then the older one wins. Retired devices claim nothing.
    """
    for other in sorted(others):
        if other.uid == claim.uid or other.is_retired or other > claim:
            continue
        if claim.identity and other.identity == claim.identity:
            return DeviceProblem(
                DeviceReason.IDENTITY_DUPLICATE,
                f"{other} already has the physical identity {claim.identity}, so {claim} is rejected: correct "
                "spec.physicalIdentity, or remove one of the two",
            )
        if other.node_name == claim.node_name:
            return DeviceProblem(
                DeviceReason.NODE_OCCUPIED,
                f"{other} already uses the Node name {claim.node_name}, so {claim} is rejected: set spec.nodeName",
            )
    return None


def check_chassis(device: JsonObject, node: JsonObject) -> str:
    """Return a message unless the Node reports the recorded chassis."""
    recorded = get_str(device, "status", "nodeIdentity", "physicalIdentity")
    if not recorded:
        return "no identity is recorded yet"
    info = get_object(node, "status", "nodeInfo")
    machine_id = get_str(info, "machineID")
    system_uuid = get_str(info, "systemUUID")
    if not machine_id and not system_uuid:
        return "the worker has not reported the chassis yet"
    try:
        observed = observed_identity(machine_id, system_uuid)
    except Refused as error:
        return error.message
    return "" if observed == recorded else f"the Node reports chassis {observed}, but {recorded} is declared"
