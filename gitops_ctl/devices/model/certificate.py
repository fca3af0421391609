"""Validates a CiscoDevice's `certificateProvisioning` block, for `gitops-ctl check` and the device worker."""

import re
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.model.worker_revision import get_device_secrets, get_provisioning

_CERTIFICATE_ID: Final = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]*")


def find_provisioning_problem(spec: JsonObject) -> str:
    """Return why the `certificateProvisioning` block of a CiscoDevice spec cannot be used, or an empty string."""
    if get_device_secrets(spec).tls:
        return "certificateProvisioning brings the CA of gNOI in its own Secret; remove spec.gnoi.tls"
    if not _CERTIFICATE_ID.fullmatch(get_str(get_provisioning(spec), "certificateID")):
        return "certificateID becomes the name of a trustpoint: use letters, digits, dots, dashes and underscores"
    return ""
