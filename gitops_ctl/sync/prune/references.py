"""Find the objects that a manifest refers to. No I/O.

References are recognized at any depth by the field names of the Kubernetes API conventions. That covers Pod templates
and custom resources that follow the conventions.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Final

from gitops_ctl.api.names import ANNOTATION_DEPENDS_ON, RBAC_GROUP
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_str
from gitops_ctl.sync.desired.order import CLAIM, CRD, NAMESPACE, SERVICE_ACCOUNT, VOLUME

CONFIG_MAP: Final = GroupKind("", "ConfigMap")
SECRET: Final = GroupKind("", "Secret")
SERVICE: Final = GroupKind("", "Service")

_CLUSTER_SCOPED: Final[Mapping[str, GroupKind]] = {
    "volumename": VOLUME,
    "storageclassname": GroupKind("storage.k8s.io", "StorageClass"),
    "priorityclassname": GroupKind("scheduling.k8s.io", "PriorityClass"),
    "runtimeclassname": GroupKind("node.k8s.io", "RuntimeClass"),
    "ingressclassname": GroupKind("networking.k8s.io", "IngressClass"),
}
_BY_FIELD: Final[Mapping[str, GroupKind]] = {
    **_CLUSTER_SCOPED,
    **dict.fromkeys(("secret", "imagepullsecrets", "certificaterefs"), SECRET),
    **dict.fromkeys(("serviceaccount", "serviceaccountname", "serviceaccountref"), SERVICE_ACCOUNT),
    **dict.fromkeys(("service", "servicename", "backendrefs"), SERVICE),
    "configmap": CONFIG_MAP,
    "claimname": CLAIM,
}
_SECRET_SUFFIXES: Final = ("secretref", "secretkeyref", "secretname")
_CONFIG_MAP_SUFFIXES: Final = ("configmapref", "configmapkeyref", "configmapname")
_NOT_REFERENCES: Final = frozenset({"labels", "annotations", "matchLabels", "selector", "managedFields", "status"})

REFERABLE: Final = frozenset(_BY_FIELD.values())
"""Kinds that another object can need in order to run."""

WITHOUT_REFERENCES: Final = frozenset({CONFIG_MAP, SECRET, CRD, NAMESPACE})
"""Kinds whose content is data, whatever its keys are called."""


def find_references(item: ObjectId, obj: JsonObject, *, strict: bool = False) -> frozenset[ObjectId]:
    """Return the objects that the manifest `obj` of `item` refers to and needs, such as its ConfigMaps and Secrets.

    With `strict`, also return those that an author may remove deliberately: optional references, the role of a binding,
    and the targets of the depends-on annotation.
    """
    references = set() if item.group_kind in WITHOUT_REFERENCES else set(_walk(obj, item.namespace, strict=strict))
    if strict:
        if kind := get_str(obj, "roleRef", "kind"):
            namespace = item.namespace if kind == "Role" else ""
            references.add(ObjectId(RBAC_GROUP, kind, namespace, get_str(obj, "roleRef", "name")))
        for text in get_str(obj, "metadata", "annotations", ANNOTATION_DEPENDS_ON).split(","):
            with suppress(ValueError):
                named = ObjectId.parse(text.strip())
                references |= {named, named._replace(namespace=named.namespace or item.namespace)}
    return frozenset(references)


def _walk(obj: JsonObject, namespace: str, *, strict: bool) -> Iterator[ObjectId]:
    pending: list[tuple[str, JsonValue]] = list(obj.items())
    while pending:
        key, value = pending.pop()
        if key in _NOT_REFERENCES:
            continue
        if isinstance(value, (list, tuple)):
            pending.extend((key, element) for element in value)
            continue
        kind = _get_referenced_kind(key.lower())
        if kind is not None and (target := _read_target(kind, value, namespace)) is not None:
            if strict or not (isinstance(value, Mapping) and value.get("optional") is True):
                yield target
        elif isinstance(value, Mapping):
            pending.extend(value.items())


def _get_referenced_kind(name: str) -> GroupKind | None:
    if name.endswith(_SECRET_SUFFIXES):
        return SECRET
    return CONFIG_MAP if name.endswith(_CONFIG_MAP_SUFFIXES) else _BY_FIELD.get(name)


def _read_target(kind: GroupKind, value: JsonValue, namespace: str) -> ObjectId | None:
    name = value if isinstance(value, str) else ""
    if isinstance(value, Mapping) and get_str(value, "kind", default=kind.kind) == kind.kind:
        name = get_str(value, "name") or get_str(value, "secretName")
        namespace = get_str(value, "namespace") or namespace
    return (
        ObjectId(kind.group, kind.kind, "" if kind in _CLUSTER_SCOPED.values() else namespace, name) if name else None
    )
