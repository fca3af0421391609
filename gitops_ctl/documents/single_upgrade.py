"""Converts an IOSXESoftwareUpgrade in Git to the IOSXESoftwareRollout for its one device.

The loader converts it, so permissions, consents and Syncs see only a rollout, and no other path leads to a reload.
Verdicts on old commits depend on the conversion, so the result for a valid document must never change.

It drops only the two deprecated fields. Approvals and controls keep their pointers, so commands and pull requests can
edit either form. Unknown fields stay too, for the rollout's schema to report.
"""

import re
from collections.abc import Iterator, Mapping
from typing import Final

from gitops_ctl.api import patterns
from gitops_ctl.api.cisco.placeholders import UNSPECIFIED
from gitops_ctl.api.names import OPS_GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, GroupVersionKind
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.shape import ObjectDiagnostic

UPGRADE: Final = GroupKind(OPS_GROUP, "IOSXESoftwareUpgrade")
ROLLOUT: Final = GroupKind(OPS_GROUP, "IOSXESoftwareRollout")

_CONVERTED: Final = ("deviceRef", "imageSource")
_DEPRECATED: Final = ("resumePolicy", "maxRetries")
_PLAN_FIELDS: Final = (
    "requestedBy",
    "requestedAt",
    "targetVersion",
    "strategy",
    "rollbackOnFailure",
    "maintenanceWindow",
    "installTimeoutSeconds",
    "rebootTimeoutSeconds",
    "workloads",
    "health",
)
_UNSUPPORTED_SOURCES: Final = ("configMapRef", "preinstalled", "catalystCenter")
_ROLLOUT_SOURCE_FIELDS: Final = {"name": "default", "priority": 0, "deviceSelector": None}
"""The fields that only a rollout's source has, with the values that the conversion gives them."""
_SOURCE_POINTERS: Final = (
    ("/spec/plan/targets/device", "/spec/deviceRef/name"),
    ("/spec/plan/canaries/0/devices/0", "/spec/deviceRef/name"),
    ("/spec/plan/targets/deviceRef", "/spec/deviceRef"),
    ("/spec/plan/targets", "/spec/deviceRef"),
    ("/spec/plan/image/sources/0", "/spec/imageSource"),
    ("/spec/plan/image", "/spec/imageSource"),
    ("/spec/plan", "/spec"),
)


def is_upgrade(obj: JsonObject) -> bool:
    """Return True if the document is an IOSXESoftwareUpgrade."""
    return obj.get("kind") == UPGRADE.kind and GroupVersionKind.from_object(obj).group == UPGRADE.group


def convert_upgrade(obj: JsonObject) -> JsonObject:
    """Return the rollout for an IOSXESoftwareUpgrade, and any other document unchanged."""
    if not is_upgrade(obj):
        return obj
    spec = get_object(obj, "spec")
    rest = {name: value for name, value in spec.items() if name not in (*_PLAN_FIELDS, *_CONVERTED, *_DEPRECATED)}
    plan: dict[str, JsonValue] = {
        **{name: spec[name] for name in _PLAN_FIELDS if name in spec},
        # The plan's schema has no field of this name, so it is reported like any other unknown one.
        **({"plan": rest.pop("plan")} if "plan" in rest else {}),
        "targets": _build_targets(get_object(spec, "deviceRef")),
        "image": _build_image(get_object(spec, "imageSource")),
        "canaries": [{"name": UNSPECIFIED, "devices": [get_object(spec, "deviceRef").get("name", "")]}],
        "pauseAfterCanary": False,
    }
    return {**obj, "kind": "IOSXESoftwareRollout", "spec": {**rest, "plan": plan}}


def _build_targets(reference: Mapping[str, JsonValue]) -> JsonObject:
    unknown = {name: value for name, value in reference.items() if name != "name"}
    return {"selector": {}, "device": reference.get("name", ""), **({"deviceRef": unknown} if unknown else {})}


def _build_image(source: Mapping[str, JsonValue]) -> JsonObject:
    location = {name: value for name, value in source.items() if name != "sha256"}
    digest = {"sha256": source["sha256"]} if "sha256" in source else _find_file_digest(source)
    return {**digest, "imageFamily": UNSPECIFIED, "sources": [{"name": "default", "priority": 0, **location}]}


def _find_file_digest(source: Mapping[str, JsonValue]) -> JsonObject:
    """Return `{"sha256": digest}` from the digest of an image file on the device, or {} if it is missing or malformed.

    `check_converted` reports that.
    """
    digest = get_str(source, "localPathSHA256") if "localPath" in source else get_str(source, "deviceFile", "sha256")
    return {"sha256": digest} if re.fullmatch(patterns.SHA256_HEX, digest) else {}


def check_converted(rollout: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Check the device and image source of a rollout that was converted from an IOSXESoftwareUpgrade.

    The errors name the upgrade's fields, because the rollout's schema would name fields that the author did not write.
    """
    plan = get_object(rollout, "spec", "plan")
    at = "/spec/plan/image/sources/0"
    (source,) = get_objects(plan, "image", "sources")
    if get_object(plan, "targets").get("device") == "":
        yield ObjectDiagnostic(
            ErrorCode.SCHEMA, "deviceRef.name is required", "/spec/plan/targets", "name a CiscoDevice"
        )
    for name in get_object(plan, "targets", "deviceRef"):
        pointer = format_pointer(("spec", "plan", "targets", "deviceRef", name))
        hint = "remove it: the device is in the document's namespace, and only its name is needed"
        yield ObjectDiagnostic(ErrorCode.SCHEMA, f"unknown field {name}", pointer, hint)
    for name, implied in _ROLLOUT_SOURCE_FIELDS.items():
        if source.get(name) != implied:
            yield ObjectDiagnostic(ErrorCode.SCHEMA, f"unknown field {name}", f"{at}/{name}", "remove it")
    yield from _check_location(source, at, has_digest="sha256" in get_object(plan, "image"))


def _check_location(source: JsonObject, at: str, *, has_digest: bool) -> Iterator[ObjectDiagnostic]:
    hint = "give an https or sftp url and its sha256, or the localPath of a file on the device"
    if unsupported := [name for name in _UNSUPPORTED_SOURCES if name in source]:
        message = f"imageSource.{unsupported[0]} is not supported"
        yield ObjectDiagnostic(ErrorCode.RULE, message, f"{at}/{unsupported[0]}", hint)
    elif forms := [name for name in ("localPath", "deviceFile") if name in source]:
        if "url" in source or len(forms) > 1:
            message = "imageSource takes only one of url, localPath and deviceFile"
            yield ObjectDiagnostic(ErrorCode.SCHEMA, message, f"{at}/{forms[-1]}")
        elif not has_digest:
            field = "localPathSHA256" if "localPath" in source else "deviceFile/sha256"
            message = "a file on the device needs its SHA-256, as 64 lowercase hex digits"
            hint = f"run `sha256sum` on the image that you copied to the device, and set {field.replace('/', '.')}"
            yield ObjectDiagnostic(ErrorCode.SCHEMA, message, f"{at}/{field}", hint)
    elif not get_str(source, "url").startswith(("https://", "sftp://")):
        yield ObjectDiagnostic(ErrorCode.RULE, "imageSource needs an https or sftp url", f"{at}/url", hint)
    elif get_str(source, "url").startswith("sftp://") != ("urlSecretRef" in source):
        message = "an sftp url needs urlSecretRef, and an https url must not have it"
        yield ObjectDiagnostic(ErrorCode.SCHEMA, message, f"{at}/urlSecretRef")
    elif not has_digest:
        yield ObjectDiagnostic(ErrorCode.SCHEMA, "a url needs its sha256", "/spec/plan/image/sha256")


def to_source_pointer(pointer: str) -> str:
    """Map a JSON pointer into a converted rollout to the same field of the IOSXESoftwareUpgrade it came from."""
    for converted, written in _SOURCE_POINTERS:
        if pointer == converted or pointer.startswith(f"{converted}/"):
            return written + pointer.removeprefix(converted)
    return pointer
