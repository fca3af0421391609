"""Identifiers of kinds and objects.

An object is identified by group, kind, namespace and name, not by version. Identifiers are tuples because they are used
as keys everywhere, and tuples are hashed and compared in C.
"""

import re
from collections.abc import Iterable
from functools import lru_cache
from typing import Final, NamedTuple, Self

from gitops_ctl.core.json_value import JsonObject, get_str


class GroupKind(NamedTuple):
    """A kind without its version; the core group is the empty string."""

    group: str
    kind: str

    def __str__(self) -> str:
        return f"{self.kind}.{self.group}" if self.group else self.kind

    @classmethod
    def parse(cls, text: str) -> Self:
        """Parse `<Kind>.<group>`, or `<Kind>` for the core group."""
        kind, _, group = text.partition(".")
        return cls(group=group, kind=kind)


_group_kind: Final = lru_cache(maxsize=1024)(GroupKind)
"""A cached `GroupKind` constructor. A reconcile calls it for 10,000 objects, and a hit takes a third of the time."""


class GroupVersionKind(NamedTuple):
    """A kind at a specific version."""

    group: str
    version: str
    kind: str

    @property
    def api_version(self) -> str:
        return f"{self.group}/{self.version}" if self.group else self.version

    @property
    def group_kind(self) -> GroupKind:
        return _group_kind(self.group, self.kind)

    def __str__(self) -> str:
        return f"{self.api_version}/{self.kind}"

    @classmethod
    def from_object(cls, obj: JsonObject) -> Self:
        """Build from an object's `apiVersion` and `kind`. Missing fields become empty strings."""
        group, _, version = get_str(obj, "apiVersion").rpartition("/")
        return cls(group=group, version=version, kind=get_str(obj, "kind"))


class ObjectId(NamedTuple):
    """The version-independent identity of an object. `namespace` is empty if it is cluster-scoped."""

    group: str
    kind: str
    namespace: str
    name: str

    @property
    def group_kind(self) -> GroupKind:
        return _group_kind(self.group, self.kind)

    def __str__(self) -> str:
        scope = f"{self.namespace}/" if self.namespace else ""
        return f"{self.group_kind}/{scope}{self.name}"

    @classmethod
    def from_object(cls, obj: JsonObject, *, namespace: str | None = None) -> Self:
        """Build from an object. If given, `namespace` overrides the object's own."""
        gvk = GroupVersionKind.from_object(obj)
        effective_namespace = get_str(obj, "metadata", "namespace") if namespace is None else namespace
        return cls(gvk.group, gvk.kind, effective_namespace, get_str(obj, "metadata", "name"))

    @classmethod
    def parse(cls, text: str) -> Self:
        """Parse `<Kind>.<group>/<namespace>/<name>`. Cluster-scoped objects omit the namespace.

        Raises:
            ValueError: the number of parts is wrong, or a part is empty.
        """
        parts = text.split("/")
        if len(parts) not in (2, 3) or not all(parts):
            raise ValueError(f"{text!r} is not <Kind>.<group>/<namespace>/<name>")
        kind = GroupKind.parse(parts[0])
        return cls(kind.group, kind.kind, parts[1] if len(parts) == 3 else "", parts[-1])


class NamespacedName(NamedTuple):
    """The namespace and name of an object, used as its key in caches and work queues."""

    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name}"

    @classmethod
    def from_object(cls, obj: JsonObject) -> Self:
        return cls(get_str(obj, "metadata", "namespace"), get_str(obj, "metadata", "name"))


def get_namespace(obj: JsonObject) -> str:
    """Return an object's `metadata.namespace`, or an empty string."""
    return get_str(obj, "metadata", "namespace")


def get_resource_version(obj: JsonObject) -> str:
    """Return an object's `metadata.resourceVersion`, or an empty string."""
    return get_str(obj, "metadata", "resourceVersion")


def is_terminating(obj: JsonObject) -> bool:
    """Whether an object is deleted and only waits for its finalizers or its grace period."""
    return bool(get_str(obj, "metadata", "deletionTimestamp"))


def split_numbers(text: str) -> tuple[str | int, ...]:
    """Return a key that sorts sw2 before sw10, and 17.9 before 17.12."""
    parts = re.split(r"([0-9]{1,18})", text)
    return tuple(int(part) if position % 2 else part for position, part in enumerate(parts))


def sort_names(names: Iterable[str]) -> list[str]:
    """Sort names for people, so that sw2 comes before sw10."""
    return sorted(names, key=split_numbers)
