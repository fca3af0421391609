"""Validates rollout and device documents, for `gitops-ctl check` and for Syncs.

An invalid document holds its object but does not reject the commit. Checks that need the policy, the devices or a
status are made by the planner, by `holds.py` or by the API server.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from gitops_ctl.api import patterns
from gitops_ctl.api.names import ANNOTATION_ALLOW_CERTIFICATE, ANNOTATION_RECREATE, CISCO_GROUP, OPS_GROUP
from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.drivers.registry import find_driver, list_driver_paths
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.certificate import find_provisioning_problem
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.identity import canonical_identity
from gitops_ctl.devices.model.projection import find_label_conflicts, identity_labels
from gitops_ctl.devices.model.reload_window import parse_reload_window
from gitops_ctl.devices.model.strict_json import MalformedError
from gitops_ctl.devices.model.worker_revision import get_device_secrets
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.rules.set_rules import SetRule
from gitops_ctl.documents.shape import ObjectDiagnostic
from gitops_ctl.kube.quantity import parse_quantity

ROLLOUT: Final = GroupKind(OPS_GROUP, "IOSXESoftwareRollout")
DEVICE: Final = GroupKind(CISCO_GROUP, "CiscoDevice")

STRICTEST_FRESHNESS_S: Final = 3600
"""The maximum `healthFreshnessSeconds` of a fleet policy."""

KUBELET: Final = "gitops-ctl.dev/kubelet"
"""Annotation of a device or workload that another program runs, so that the limits of our workers do not apply."""
EXTERNAL: Final = "external"
EXTERNAL_HINT: Final = f"annotate the document with {KUBELET}: {EXTERNAL} if cisco-virtual-kubelet runs it"

_PLAN: Final = "/spec/plan"
_MAX_PODS: Final = 110
_RESOURCES: Final = ("cpu", "memory", "ephemeral-storage")


def validate_rollout(document: Document) -> Iterator[ObjectDiagnostic]:
    """Yield errors and warnings about the version, canaries, image sources and settings of a rollout's plan."""
    # Import the planner only when there is a rollout to check.
    from gitops_ctl.devices.upgrades.plan.sources import find_digest_problem  # noqa: PLC0415
    from gitops_ctl.devices.upgrades.plan.spec import parse_plan  # noqa: PLC0415
    from gitops_ctl.devices.upgrades.plan.warnings import WarningReason, plan_warnings  # noqa: PLC0415

    plan = get_object(document.tree, "spec", "plan")
    if ANNOTATION_RECREATE in get_object(document.tree, "metadata", "annotations"):
        # A new object would start again, without the record of the switches that this one has changed.
        pointer = format_pointer(("metadata", "annotations", ANNOTATION_RECREATE))
        message = f"{ANNOTATION_RECREATE} has no effect on a rollout"
        yield ObjectDiagnostic(ErrorCode.RULE, message, pointer, "declare a new plan under another name", "warning")
    yield from check_supported(plan)
    yield from _check_canaries(plan)
    yield from _check_endpoints(plan)
    yield from _check_source_priorities(plan)
    try:
        parsed = parse_plan(plan)
    except MalformedError:
        return  # schema validation reports it
    for index, source in enumerate(parsed.sources):
        if problem := find_digest_problem(parsed, source):
            yield ObjectDiagnostic(ErrorCode.RULE, problem, f"{_PLAN}/image/sources/{index}")
    if (window := parse_reload_window(parsed.activation_window)) and (problem := window.find_problem()):
        yield ObjectDiagnostic(ErrorCode.RULE, problem, f"{_PLAN}/activationWindow")
    for warning in plan_warnings(parsed, policy_freshness_s=STRICTEST_FRESHNESS_S):
        field = "strategy" if warning.reason is WarningReason.MAY_RELOAD else "health"
        yield ObjectDiagnostic(ErrorCode.RULE, str(warning), f"{_PLAN}/{field}", severity="warning")


def check_supported(plan: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Report an unsupported target release in a rollout's plan, and each Catalyst Center image source."""
    from gitops_ctl.devices.drivers.rules import RELEASES, list_problems  # noqa: PLC0415

    version = get_str(plan, "targetVersion")
    for problem in list_problems(RELEASES, lambda rules: filter(None, [rules.find_release_problem(version)])):
        yield ObjectDiagnostic(ErrorCode.RULE, problem, f"{_PLAN}/targetVersion", "choose a supported release")
    for index, source in enumerate(get_objects(plan, "image", "sources")):
        if "catalystCenter" in source:
            message = f"source {get_str(source, 'name')}: Catalyst Center sources are not supported"
            pointer = f"{_PLAN}/image/sources/{index}/catalystCenter"
            yield ObjectDiagnostic(ErrorCode.SOURCE_KIND_UNSUPPORTED, message, pointer)


def _check_canaries(plan: JsonObject) -> Iterator[ObjectDiagnostic]:
    cohort_by_device: dict[str, str] = {}
    for index, cohort in enumerate(get_objects(plan, "canaries")):
        name = get_str(cohort, "name")
        for device in map(str, get_list(cohort, "devices")):
            other = cohort_by_device.setdefault(device, name)
            if other != name:
                message = f"device {device} is a canary of both {other} and {name}, but can have only one cohort"
                yield ObjectDiagnostic(ErrorCode.RULE, message, f"{_PLAN}/canaries/{index}/devices")
    limit = get_int(plan, "targets", "maxTargets", default=100)
    if len(cohort_by_device) > limit:
        message = f"there are {len(cohort_by_device)} canaries, but maxTargets is {limit} and canaries count as targets"
        yield ObjectDiagnostic(ErrorCode.RULE, message, f"{_PLAN}/targets/maxTargets")


def _check_endpoints(plan: JsonObject) -> Iterator[ObjectDiagnostic]:
    from gitops_ctl.devices.upgrades.plan.sources import parse_endpoint  # noqa: PLC0415

    for index, source in enumerate(get_objects(plan, "image", "sources")):
        url = source.get("url")
        if isinstance(url, str) and parse_endpoint(url) is None:
            message = f"source {get_str(source, 'name')}: the url has no host or an invalid port"
            yield ObjectDiagnostic(ErrorCode.RULE, message, f"{_PLAN}/image/sources/{index}/url")


def _check_source_priorities(plan: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Warn about two image sources with the same selector and priority. The planner rejects a device matching both."""
    seen: dict[bytes, str] = {}
    for index, source in enumerate(get_objects(plan, "image", "sources")):
        selector = get_object(source, "deviceSelector")
        name = get_str(source, "name")
        other = seen.setdefault(canonical_json([source.get("priority"), selector]), name)
        if other != name and any(selector.values()):
            message = (
                f"sources {other} and {name} have the same selector and priority, so matching devices cannot be planned"
            )
            yield ObjectDiagnostic(
                ErrorCode.RULE, message, f"{_PLAN}/image/sources/{index}/priority", "change one priority", "warning"
            )


def validate_device(document: Document) -> Iterator[ObjectDiagnostic]:
    """Yield errors and warnings about a CiscoDevice's identity, labels, limits, certificate and connection settings."""
    obj = document.tree
    identity = get_str(obj, "spec", "physicalIdentity")
    if identity and _try_canonical(identity) is None:
        message = (
            f"{identity!r} is not a valid physical identity, and it cannot be changed later: use letters, digits and "
            "inner . _ : / -"
        )
        yield ObjectDiagnostic(ErrorCode.PHYSICAL_IDENTITY_INVALID, message, "/spec/physicalIdentity")
    device = decode_device(obj)
    for conflict in find_label_conflicts(device, identity_labels(device.node_name)):
        yield ObjectDiagnostic(ErrorCode.RULE, f"{conflict}: the device's labels would not be projected", "/spec")
    pods = get_int(obj, "spec", "maxPods", default=16)
    if not 1 <= pods <= _MAX_PODS and device.labels.get(names.MANAGED) == "true":
        message = f"maxPods is {pods}, but a managed device needs 1 to {_MAX_PODS}"
        yield ObjectDiagnostic(ErrorCode.RULE, message, "/spec/maxPods")
    yield from _check_worker(get_object(obj, "spec", "worker"))
    if not is_run_externally(document):
        yield from _check_provisioning(obj)
    if device.labels.get(names.MANAGED) == "true":
        yield from _check_connection(get_object(obj, "spec"))


def is_run_externally(document: Document) -> bool:
    """Return True if a device or workload is annotated as run by another kubelet, such as cisco-virtual-kubelet."""
    return get_str(document.tree, "metadata", "annotations", KUBELET) == EXTERNAL


def _check_provisioning(obj: JsonObject) -> Iterator[ObjectDiagnostic]:
    spec = get_object(obj, "spec")
    name = "certificateProvisioning"
    places = [(*steps, name) for steps in (("spec", "gnoi"), ("spec", "xe", "gnoi")) if name in get_object(obj, *steps)]
    if not places:
        if ANNOTATION_ALLOW_CERTIFICATE in get_object(obj, "metadata", "annotations"):
            pointer = format_pointer(("metadata", "annotations", ANNOTATION_ALLOW_CERTIFICATE))
            message = f"{ANNOTATION_ALLOW_CERTIFICATE} needs spec.xe.gnoi.{name}"
            yield ObjectDiagnostic(ErrorCode.RULE, message, pointer, "add the block, or remove the annotation")
    elif len(places) > 1:
        message = f"{name} is given twice"
        yield ObjectDiagnostic(ErrorCode.RULE, message, format_pointer(places[0]), "keep only spec.xe.gnoi")
    elif problem := find_provisioning_problem(spec):
        yield ObjectDiagnostic(ErrorCode.RULE, problem, format_pointer(places[0]))


def check_certificate_consent(value: str, owner: ObjectId) -> str:
    """Return what is wrong with the annotation that permits a certificate install, or an empty string."""
    if owner.group_kind != DEVICE:
        return "is only valid on a CiscoDevice"
    return (
        "" if re.fullmatch(patterns.DIGEST, value) else "must be the digest of the material: sha256: and 64 hex digits"
    )


def _check_connection(spec: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Warn about settings that keep a worker from connecting. The device still serves as inventory."""
    secrets = get_device_secrets(spec)
    gnoi = get_object(spec, "gnoi")
    driver = get_str(spec, "driver")
    if driver and find_driver(driver) is None:
        message = f"workers do not support the driver {driver}"
        hint = f"use {' or '.join(list_driver_paths())}"
        yield ObjectDiagnostic(ErrorCode.RULE, message, "/spec/driver", hint, "warning")
        return
    if not secrets.credential:
        hint = "set spec.credentialSecretRef.name"
        yield ObjectDiagnostic(
            ErrorCode.RULE, "workers cannot log in: the device has no credential Secret", "/spec", hint, "warning"
        )
    if gnoi and get_str(gnoi, "transportSecurity") != "plaintext" and not (secrets.tls or secrets.provisioning):
        hint = "set spec.gnoi.tls.secretRef.name to a Secret with ca.crt"
        yield ObjectDiagnostic(
            ErrorCode.RULE, "gNOI over TLS cannot connect without a CA certificate", "/spec/gnoi", hint, "warning"
        )


def _check_worker(worker: JsonObject) -> Iterator[ObjectDiagnostic]:
    at = ("spec", "worker")
    limits, requests = (get_object(worker, "resources", part) for part in ("limits", "requests"))
    for part, values in (("limits", limits), ("requests", requests)):
        for name, value in values.items():
            pointer = format_pointer((*at, "resources", part, name))
            amount = parse_quantity(value)
            if name not in _RESOURCES:
                yield ObjectDiagnostic(ErrorCode.RULE, f"{name}: only {', '.join(_RESOURCES)} are supported", pointer)
            elif amount is None or amount < 0:
                yield ObjectDiagnostic(ErrorCode.RULE, f"{name}: {value!r} is not a non-negative quantity", pointer)
            elif part == "requests" and (limit := parse_quantity(limits.get(name))) is not None and amount > limit:
                yield ObjectDiagnostic(
                    ErrorCode.RULE, f"{name}: the request {value} is above its limit {limits[name]}", pointer
                )
    size = worker.get("tmpSizeLimit")
    if size is not None and not (parse_quantity(size) or 0) > 0:
        message = f"tmpSizeLimit: {size!r} is not a positive quantity"
        yield ObjectDiagnostic(ErrorCode.RULE, message, format_pointer((*at, "tmpSizeLimit")))


def _try_canonical(text: str) -> str | None:
    try:
        return canonical_identity(text)
    except Refused:
        return None


def _check_duplicate_chassis(documents: Sequence[Document], namespace: str) -> Iterator[Diagnostic]:
    """Warn about CiscoDevices that declare the same physical identity.

    It is only a warning, because that is valid if one of them is retired, which Git does not show.
    """
    first: dict[str, Document] = {}
    for document in documents:
        if document.id.group_kind != DEVICE:
            continue
        identity = _try_canonical(get_str(document.tree, "spec", "physicalIdentity"))
        other = first.setdefault(identity, document) if identity else document
        if other is not document:
            message = (
                f"{other.id} also has the physical identity {identity}: the one that is added later is rejected, "
                "unless the other is retired"
            )
            diagnostic = ObjectDiagnostic(
                ErrorCode.PHYSICAL_IDENTITY_INVALID, message, "/spec/physicalIdentity", severity="warning"
            )
            yield document.to_diagnostic(diagnostic)


def _no_dependencies(_documents: Sequence[Document]) -> frozenset[ObjectId]:
    return frozenset()


CHASSIS_RULE: Final = SetRule(DEVICE, _no_dependencies, _check_duplicate_chassis)
