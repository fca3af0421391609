"""Reads the facts that `onboard` keeps in a CiscoDevice. No I/O."""

import re

from gitops_ctl.api.names import ANNOTATION_FACTS
from gitops_ctl.core.json_value import get_str
from gitops_ctl.devices.consequences.facts import NO_FACTS, HiddenFacts, parse_facts
from gitops_ctl.documents.loader import Document


def is_onboarded(device: Document) -> bool:
    """Return True if `onboard` wrote a CiscoDevice, judged by the name of its Secret.

    One that a person wrote may serve only for upgrades, and then needs no data.
    """
    return re.search(r"-login(-\d+)?$", get_str(device.tree, "spec", "credentialSecretRef", "name")) is not None


def read_declared_facts(device: Document) -> HiddenFacts | None:
    """Return the facts of a CiscoDevice; None if they are missing. Data that was never imported has left nothing out."""
    text = get_str(device.tree, "metadata", "annotations", ANNOTATION_FACTS)
    return parse_facts(text) if text or is_onboarded(device) else NO_FACTS
