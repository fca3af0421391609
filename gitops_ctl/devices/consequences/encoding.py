"""Gives a consequence the JSON form that `plan` and `try` print."""

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.consequences.model import Cause, Consequence
from gitops_ctl.devices.consequences.text import FindPlace, describe_cause, describe_effect
from gitops_ctl.devices.consequences.vlans import format_vlan_set


def encode_consequence(
    item: Consequence, find_place: FindPlace, *, namespace: str = "", consent: str | None = None
) -> JsonObject:
    """Return a consequence with its causes. Only a commit has a `namespace`, and the state of a `consent`."""
    causes = [_encode_cause(cause, item, find_place) for cause in item.causes]
    return {
        "level": str(item.level),
        "effect": str(item.effect),
        "namespace": namespace,
        "device": item.device,
        "ports": list(item.ports),
        "vlan": item.vlan,
        "vlans": format_vlan_set(item.vlans) if item.vlans else "",
        "message": describe_effect([item]),
        "cause": causes[0] if causes else None,
        "otherCauses": causes[1:],
        "consent": consent,
    }


def _encode_cause(cause: Cause, item: Consequence, find_place: FindPlace) -> JsonObject:
    return {
        "reason": str(cause.fault),
        "device": cause.device,
        "interface": cause.interface,
        "message": describe_cause(cause, item.vlans),
        "place": find_place(cause),
    }
