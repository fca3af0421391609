"""Refuses workloads that are meant for a device, but that the node worker cannot run."""

import re
from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.apps import TAINT_KEY
from gitops_ctl.devices.model.placement import REQUIRED
from gitops_ctl.devices.upgrades.validation.rules import EXTERNAL_HINT, is_run_externally
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.shape import ObjectDiagnostic

WORKLOADS: Final[dict[GroupKind, tuple[str, ...]]] = {
    GroupKind("", "Pod"): (),
    GroupKind("batch", "Job"): ("spec", "template"),
    GroupKind("batch", "CronJob"): ("spec", "jobTemplate", "spec", "template"),
    **{
        GroupKind("apps", kind): ("spec", "template")
        for kind in ("Deployment", "ReplicaSet", "StatefulSet", "DaemonSet")
    },
}
"""The path of the Pod template, by kind."""
_ON_DEVICE: Final = re.compile(r"(?:(?:boot|usb)?flash[0-9]?|harddisk):.*\.tar|https://.*@sha256:")
_DEVICE_LABELS: Final = {names.PROVIDER: names.PROVIDER_APPHOSTING, names.PLATFORM: names.PLATFORM_XE}


def validate_workload(document: Document) -> Iterator[ObjectDiagnostic]:
    """Report what a device cannot run in a workload's Pod template. A DaemonSet is always refused.

    Workloads that are not meant for a device, or are marked as run by other software, are skipped.
    """
    path = WORKLOADS[document.id.group_kind]
    pod = get_object(document.tree, *path)
    if not _is_for_device(get_object(pod, "spec")) or is_run_externally(document):
        return
    from gitops_ctl.devices.drivers.rules import PODS, list_problems  # noqa: PLC0415  few repositories need it

    hint = f"change it, or {EXTERNAL_HINT}"
    base = "/".join(("", *path))
    if document.id.kind == "DaemonSet":
        yield ObjectDiagnostic(ErrorCode.RULE, "a device runs no DaemonSet", "/kind", "use a Deployment")
        return
    for pointer, what in list_problems(PODS, lambda driver: driver.list_unsupported(pod)):
        yield ObjectDiagnostic(ErrorCode.RULE, f"a device does not support {what}", base + pointer, hint)
    for pointer, message in list_problems(PODS, lambda driver: driver.check_values(pod)):
        yield ObjectDiagnostic(ErrorCode.RULE, message, base + pointer, hint)


def _is_for_device(spec: JsonObject) -> bool:
    """Return True if a Pod spec targets a device by its image, node selector, affinity or toleration.

    Other virtual kubelets use the taint's key and the label `type` too, so only Cisco's values count.
    """
    containers = get_objects(spec, "containers")
    selector = get_object(spec, "nodeSelector")
    terms = get_objects(spec, "affinity", "nodeAffinity", REQUIRED, "nodeSelectorTerms")
    tolerated = ((item.get("key"), item.get("value")) for item in get_objects(spec, "tolerations"))
    return bool(containers) and (
        any(_ON_DEVICE.match(get_str(item, "image")) for item in containers)
        or any(selector.get(key) == value for key, value in _DEVICE_LABELS.items())
        or (bool(terms) and all(map(_selects_devices, terms)))
        or (TAINT_KEY, names.PROVIDER_APPHOSTING) in tolerated
    )


def _selects_devices(term: JsonObject) -> bool:
    return any(
        (item.get("key"), item.get("operator"), list(get_list(item, "values"))) == (key, "In", [value])
        for item in get_objects(term, "matchExpressions")
        for key, value in _DEVICE_LABELS.items()
    )


def validate_hosting(document: Document) -> Iterator[ObjectDiagnostic]:
    """Warn about a CiscoDevice that hosts the Pods of its own namespace."""
    if document.id.namespace in get_list(document.tree, "spec", "appHosting", "namespaces"):
        message = f"whoever creates Pods in {document.id.namespace} can also mount the credentials of its devices"
        hint = "run the applications in another namespace"
        yield ObjectDiagnostic(ErrorCode.RULE, message, "/spec/appHosting/namespaces", hint, "warning")
