"""The documents that a commit changes, and a job's answer to "what will it do?"."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import TypeAlias

from gitops_ctl.api.names import CONFIG_GROUP, GROUP
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.kube.resources import Resource

Documents: TypeAlias = Mapping[ObjectId, JsonObject]
"""A document that names no namespace has none in its ID."""


@dataclass(frozen=True, slots=True)
class DeclaredChange:
    """What differs between two revisions.

    Attributes:
        old, new: the documents that differ. An added one is only in `new`, and a removed one only in `old`.
        read_before, read_after: return at least the documents of the given resources in a revision, or else all. That
            may read the whole tree.
        namespace: for documents that name none.
        live: the objects of the changed kinds, as far as the cluster could be read.
        observed: by object, what a command has read from the system behind it. Only that object's job knows the type.
    """

    old: Documents
    new: Documents
    read_before: Callable[..., Documents]
    read_after: Callable[..., Documents]
    namespace: str
    live: LiveObjects
    observed: Mapping[ObjectId, object] = field(default_factory=dict)

    def list_changed(self, resource: Resource) -> Iterator[tuple[ObjectId, JsonObject, JsonObject]]:
        """Yield the ID, the old and the new document of each changed object of a kind. An absent one is empty."""
        for name in self.list_names(resource.gvk.group_kind):
            yield name, self.old.get(name, EMPTY), self.new.get(name, EMPTY)

    def list_names(self, kind: GroupKind) -> list[ObjectId]:
        return sorted(name for name in self.old.keys() | self.new.keys() if name.group_kind == kind)


@dataclass(frozen=True, slots=True)
class ChangedInput:
    """A document that objects may read, before and after a commit. An absent one is empty."""

    name: ObjectId
    old: JsonObject
    new: JsonObject


@dataclass(frozen=True, slots=True)
class DueAnnotation:
    """An annotation that a person must sign for an object, such as a consent. `file` is empty if it is not known."""

    object: ObjectId
    key: str
    value: str
    file: str = ""


@dataclass(frozen=True, slots=True)
class ObjectPlan:
    """What a commit will do to one object. No line has a secret.

    Attributes:
        subject: what the user calls it, such as `Catalyst Center main`.
        effects: one line for each change. A line that starts with `+ `, `- ` or `~ ` is shown as a diff.
        risks: what may do harm, or is not known. They come first, and are never folded away.
        consents: the consents that it gives or still needs, each with its command.
        devices: the devices that it touches.
        is_listing: the effects only name documents and their fields. A pull request folds that away.
        refusal: why the live object cannot take the change. No commit is made, and a pull request fails its check.
        failure: why the change would fail once it is applied. The plan says so too, and a pull request fails its check.
        due: the annotations that it still needs, as far as their values are known.
    """

    subject: str
    effects: tuple[str, ...] = ()
    risks: tuple[str, ...] = ()
    consents: tuple[str, ...] = ()
    devices: tuple[ObjectId, ...] = ()
    is_listing: bool = False
    refusal: Refused | None = None
    failure: Refused | None = None
    due: tuple[DueAnnotation, ...] = ()


def plan_documents(change: DeclaredChange, kind: GroupKind) -> Iterator[ObjectPlan]:
    """Yield one plan for the changed documents of a kind, with the fields that differ but without their values."""
    groups: dict[tuple[str, str], list[str]] = {}
    consents: list[str] = []
    for name in change.list_names(kind):
        old = change.old.get(name, EMPTY)
        new = change.new.get(name, EMPTY)
        label = "/".join(filter(None, (name.namespace, name.name)))
        edit = ("~", f": {format_list(list_changed_fields(old, new))}") if old and new else ("+" if new else "-", "")
        groups.setdefault(edit, []).append(label)
        consents += (f"{label} gets the consent {consent}" for consent in list_new_consents(old, new))

    effects = tuple(f"{sign} {format_list(names)}{fields}" for (sign, fields), names in groups.items())
    removed = groups.get(("-", ""))
    risks = (f"A Sync that prunes deletes {format_list(removed)} from the cluster.",) if removed else ()
    if effects:
        yield ObjectPlan(kind.kind, effects, risks, tuple(consents), is_listing=True)


def list_changed_fields(old: JsonObject, new: JsonObject) -> list[str]:
    """Return the fields that differ between two documents, down to the second level, such as `spec.replicas`."""
    fields = []
    for name in sorted(name for name in old.keys() | new.keys() if old.get(name) != new.get(name)):
        before = get_object(old, name)
        after = get_object(new, name)
        keys = sorted(key for key in before.keys() | after.keys() if before.get(key) != after.get(key))
        fields += [f"{name}.{key}" for key in keys] or [name]
    return fields


def list_new_consents(old: JsonObject, new: JsonObject) -> list[str]:
    """Return the names of the consents that the annotations of `new` give, and those of `old` did not."""
    before = get_object(old, "metadata", "annotations")
    given = (name for name, value in get_object(new, "metadata", "annotations").items() if value != before.get(name))
    prefixes = (f"{GROUP}/allow-", f"{CONFIG_GROUP}/allow-")
    return sorted(name.partition("/allow-")[2] for name in given if name.startswith(prefixes))
