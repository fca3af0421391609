"""Per-kind transforms that normalize a document before it is compared or applied. Shared by Sync and `diff`."""

import base64
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Final

from gitops_ctl.api.names import RBAC_GROUP
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object

Transform = Callable[[JsonObject], JsonObject]


def register_transform(kind: GroupKind, transform: Transform) -> None:
    """Register the pure function that normalizes documents of a kind before they are compared or applied.

    Raises:
        ValueError: the kind already has one.
    """
    if kind in _TRANSFORMS:
        raise ValueError(f"{kind} has a transform")
    _TRANSFORMS[kind] = transform


def apply_transform(obj: JsonObject, *, kind: GroupKind) -> JsonObject:
    """Return a document normalized by the transform that is registered for its kind, or unchanged if there is none."""
    transform = _TRANSFORMS.get(kind)
    return transform(obj) if transform is not None else obj


def _encode_string_data(obj: JsonObject) -> JsonObject:
    """Convert `stringData` to `data`. The server stores it there, and only fields applied there are owned."""
    strings = get_object(obj, "stringData")
    if not strings:
        return obj
    encoded = {key: base64.b64encode(str(value).encode()).decode() for key, value in strings.items()}
    rest = {key: value for key, value in obj.items() if key != "stringData"}
    return {**rest, "data": {**get_object(obj, "data"), **encoded}}


def _drop_aggregated_rules(obj: JsonObject) -> JsonObject:
    """Drop the rules of an aggregated ClusterRole, which the control plane overwrites anyway."""
    if "aggregationRule" not in obj or "rules" not in obj:
        return obj
    return {name: value for name, value in obj.items() if name != "rules"}


def _drop_placeholder(obj: JsonObject, *, path: Sequence[str], values: tuple[str, ...]) -> JsonObject:
    """Drop the field at `path`, in every item of any list along it, if it has one of these values."""
    name = path[0]
    child = obj.get(path[0])
    if len(path) == 1:
        return {key: value for key, value in obj.items() if key != name} if child in values else obj

    def descend(value: JsonValue) -> JsonValue:
        return _drop_placeholder(value, path=path[1:], values=values) if isinstance(value, Mapping) else value

    changed = [descend(item) for item in child] if isinstance(child, list) else descend(child)
    return obj if changed == child else {**obj, name: changed}


_NO_CERTIFICATE: Final = ("", "Cg==", "XG4=", "\n", "\\n")
"""An empty string, or a literal or escaped line break, either plain or in base64."""

_PLACEHOLDERS: Final = (
    ("admissionregistration.k8s.io", "MutatingWebhookConfiguration", "webhooks.clientConfig.caBundle", _NO_CERTIFICATE),
    ("admissionregistration.k8s.io", "ValidatingWebhookConfiguration", "webhooks.clientConfig.caBundle", _NO_CERTIFICATE),
    ("apiextensions.k8s.io", "CustomResourceDefinition", "spec.conversion.webhook.clientConfig.caBundle", _NO_CERTIFICATE),
    ("apiregistration.k8s.io", "APIService", "spec.caBundle", _NO_CERTIFICATE),
    ("", "PersistentVolumeClaim", "spec.volumeName", ("",)),
    ("", "Pod", "spec.nodeName", ("",)),
)  # fmt: skip
"""Fields that a controller fills in. Applying the placeholder would take the field back and clear it."""

_TRANSFORMS: Final[dict[GroupKind, Transform]] = {
    GroupKind("", "Secret"): _encode_string_data,
    GroupKind(RBAC_GROUP, "ClusterRole"): _drop_aggregated_rules,
    **{
        GroupKind(group, kind): partial(_drop_placeholder, path=path.split("."), values=values)
        for group, kind, path, values in _PLACEHOLDERS
    },
}
"""The built-in transforms by kind. Domains add theirs with `register_transform`."""
