"""Tells from a CiscoDevice's document whether `device replace` has given up the live device's chassis. No I/O."""

from typing import Final

from gitops_ctl.api.names import ANNOTATION_RECREATE
from gitops_ctl.core.json_value import JsonObject, get_object, get_str

_CHASSIS_FIELDS: Final = ("physicalIdentity", "credentialSecretRef")
"""An erased switch keeps its serial number, and gets only a new login with its new host key."""


def is_replacement(declared: JsonObject, live: JsonObject) -> bool:
    """Return True if the document consents to recreating the live device, and names another chassis or login.

    The consent alone is not enough: it stays in Git after an erased switch has been replaced in place.
    """
    if get_str(declared, "metadata", "annotations", ANNOTATION_RECREATE) != get_str(live, "metadata", "uid"):
        return False
    wanted = get_object(declared, "spec")
    return any(name in wanted and wanted[name] != get_object(live, "spec").get(name) for name in _CHASSIS_FIELDS)
