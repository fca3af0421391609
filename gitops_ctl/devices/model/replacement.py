"""Tells from a CiscoDevice's document whether `device replace` has given up the live device's chassis. No I/O."""

from gitops_ctl.api.names import ANNOTATION_RECREATE, ANNOTATION_RELEASE_FROM
from gitops_ctl.core.json_value import JsonObject, get_object, get_str


def is_replacement(declared: JsonObject, live: JsonObject) -> bool:
    """Return True if the document consents to recreating the live device, and names another chassis or an erased one.

    An erased switch keeps its serial number and its object, so the consent stays valid in Git. It therefore counts only
    for the rollout that the document names, and not when the login is changed during a later one.
    """
    annotations = get_object(declared, "metadata", "annotations")
    if get_str(annotations, ANNOTATION_RECREATE) != get_str(live, "metadata", "uid"):
        return False

    serial = get_str(declared, "spec", "physicalIdentity")
    if serial and serial != get_str(live, "spec", "physicalIdentity"):
        return True

    holder = get_str(live, "status", "topologyLock", "campaignUID")
    return bool(holder) and get_str(annotations, ANNOTATION_RELEASE_FROM) == holder
