"""Resolves the variables and files of a Pod from its Secrets and ConfigMaps, as a kubelet does. No I/O.

No message contains a value.
"""

import posixpath
import re
from collections.abc import Iterator, Mapping
from typing import Final, NamedTuple, TypeAlias

from gitops_ctl.core.json_value import JsonObject, get_bool, get_object, get_objects, get_str
from gitops_ctl.devices.apps.model import CONFIG_ERROR, AppProblem, PodInputs
from gitops_ctl.devices.apps.pod_status import get_container

SECRET: Final = "Secret"  # noqa: S105  a kind
CONFIG_MAP: Final = "ConfigMap"
_FIELD: Final = re.compile(
    r"(metadata)\.(name|namespace|uid)|(spec)\.(nodeName|serviceAccountName)|(metadata)\.(labels|annotations)\['(.+)'\]"
)
_KINDS: Final = {
    **dict.fromkeys(("secretKeyRef", "secretRef", "secret"), SECRET),
    **dict.fromkeys(("configMapKeyRef", "configMapRef", "configMap"), CONFIG_MAP),
}


class InputSource(NamedTuple):
    """A Secret or a ConfigMap in the Pod's namespace."""

    kind: str
    name: str


SourceData: TypeAlias = Mapping[InputSource, Mapping[str, bytes] | None]
"""The keys and values of each source; None if it does not exist."""


class InputReference(NamedTuple):
    """A Pod's reference to a Secret or ConfigMap. `fields` are those of the reference, such as `key` and `optional`."""

    source: InputSource
    fields: JsonObject


class _InputMissing(Exception):
    """A source or a key that is not optional does not exist."""


def find_reference(holder: JsonObject) -> InputReference | None:
    """Return the Secret or ConfigMap reference in a `valueFrom`, an `envFrom` entry or a volume, or None."""
    for member, kind in _KINDS.items():
        if fields := get_object(holder, member):
            return InputReference(InputSource(kind, get_str(fields, "name") or get_str(fields, "secretName")), fields)
    return None


def parse_field_path(value_from: JsonObject) -> tuple[str, ...]:
    """Return the path in the Pod that the `fieldRef` of a `valueFrom` selects, as a tuple of keys.

    It is empty unless the field is the name, namespace, UID, a label, an annotation, the node or the service account.
    Only these are known before the application starts.
    """
    match = _FIELD.fullmatch(get_str(value_from, "fieldRef", "fieldPath"))
    return tuple(filter(None, match.groups())) if match else ()


def iter_mounts(pod: JsonObject) -> Iterator[tuple[int, JsonObject, InputReference]]:
    """Yield each Secret or ConfigMap mount of the Pod's first container: its index, the mount, and the reference."""
    volumes = {get_str(volume, "name"): find_reference(volume) for volume in get_objects(pod, "spec", "volumes")}
    for index, mount in enumerate(get_objects(get_container(pod), "volumeMounts")):
        if reference := volumes.get(get_str(mount, "name")):
            yield index, mount, reference


def list_variable_sources(pod: JsonObject) -> set[InputSource]:
    """Return the Secrets and ConfigMaps that `env` and `envFrom` of the Pod's first container refer to."""
    container = get_container(pod)
    holders = (*get_objects(container, "envFrom"), *(get_object(v, "valueFrom") for v in get_objects(container, "env")))
    return {reference.source for reference in map(find_reference, holders) if reference}


def list_sources(pod: JsonObject) -> list[InputSource]:
    """Return the Secrets and ConfigMaps that the Pod's variables and mounts use, sorted."""
    return sorted(list_variable_sources(pod) | {reference.source for _, _, reference in iter_mounts(pod)})


def resolve_inputs(pod: JsonObject, data: SourceData) -> PodInputs | AppProblem:
    """Return the Pod's environment variables and mounted files, given the `data` of its Secrets and ConfigMaps.

    Returns an AppProblem for the first object or key that is missing and not optional.
    """
    try:
        return PodInputs(variables=dict(_iter_variables(pod, data)), files=dict(_iter_files(pod, data)))
    except _InputMissing as error:
        return AppProblem(CONFIG_ERROR, f"{error}: create it, or mark the reference as optional")


def _iter_variables(pod: JsonObject, data: SourceData) -> Iterator[tuple[str, str]]:
    """Yield the name and value of each variable of `envFrom`, then of `env`. A later one overrides an earlier one."""
    container = get_container(pod)
    for entry in get_objects(container, "envFrom"):
        if reference := find_reference(entry):
            for key, value in sorted(_select(reference, data).items()):
                yield get_str(entry, "prefix") + key, value.decode(errors="replace")
    for item in get_objects(container, "env"):
        name = get_str(item, "name")
        value_from = get_object(item, "valueFrom")
        if reference := find_reference(value_from):
            for value in _select(reference, data, get_str(reference.fields, "key")).values():
                yield name, value.decode(errors="replace")
        else:
            yield name, get_str(pod, *path) if (path := parse_field_path(value_from)) else get_str(item, "value")


def _iter_files(pod: JsonObject, data: SourceData) -> Iterator[tuple[str, bytes]]:
    for _, mount, reference in iter_mounts(pod):
        items = get_objects(reference.fields, "items")
        values = _select(reference, data, *(get_str(item, "key") for item in items))
        keys = {get_str(item, "path"): get_str(item, "key") for item in items} or {key: key for key in sorted(values)}
        root = get_str(mount, "mountPath")
        part = get_str(mount, "subPath").rstrip("/")
        prefix = f"/{part}/" if part else "/"
        chosen = {path: key for path, key in keys.items() if key in values and f"/{path}/".startswith(prefix)}
        if part and not chosen and not get_bool(reference.fields, "optional"):
            raise _InputMissing(f"{' '.join(reference.source)} has no key for the subPath {part}")
        for path, key in chosen.items():
            yield posixpath.normpath(f"{root}/{path.removeprefix(part)}"), values[key]


def _select(reference: InputReference, data: SourceData, *keys: str) -> Mapping[str, bytes]:
    """Return the given keys and their values from a referenced Secret or ConfigMap, or all if no key is given.

    If the object or a key is missing, raise _InputMissing, unless the reference is optional.
    """
    values = data[reference.source]
    subject = " ".join(reference.source)
    if not get_bool(reference.fields, "optional"):
        if values is None:
            raise _InputMissing(f"{subject} does not exist")
        if missing := [key for key in keys if key not in values]:
            raise _InputMissing(f"{subject} has no key {missing[0]}")
    return {key: value for key, value in (values or {}).items() if key in keys or not keys}
