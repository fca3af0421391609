"""The documents that a commit changes, and a job's answer to "what will it do?"."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import TypeAlias

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.kube.resources import Resource

Documents: TypeAlias = Mapping[ObjectId, JsonObject]
"""A document that names no namespace has none in its ID."""


@dataclass(frozen=True, slots=True)
class DeclaredChange:
    """What differs between two revisions.

    Attributes:
        old, new: the documents that differ. An added one is only in `new`, and a removed one only in `old`.
        read_before, read_after: return all documents of a revision. That may read the whole tree.
        namespace: for documents that name none.
        live: the objects of the changed kinds, as far as the cluster could be read.
        observed: by object, what a command has read from the system behind it. Only that object's job knows the type.
    """

    old: Documents
    new: Documents
    read_before: Callable[[], Documents]
    read_after: Callable[[], Documents]
    namespace: str
    live: LiveObjects
    observed: Mapping[ObjectId, object] = field(default_factory=dict)

    def list_changed(self, resource: Resource) -> Iterator[tuple[ObjectId, JsonObject, JsonObject]]:
        """Yield the ID, the old and the new document of each changed object of a kind. An absent one is empty."""
        for name in sorted(self.old.keys() | self.new.keys()):
            if name.group_kind == resource.gvk.group_kind:
                yield name, self.old.get(name, EMPTY), self.new.get(name, EMPTY)


@dataclass(frozen=True, slots=True)
class ObjectPlan:
    """What a commit will do to one object. No line has a secret.

    Attributes:
        subject: what the user calls it, such as `Catalyst Center main`.
        effects: one line for each change. A line that starts with `+ `, `- ` or `~ ` is shown as a diff.
        risks: what may do harm, or is not known. They come first, and are never folded away.
        consents: the consents that it gives or still needs, each with its command.
        devices: the devices that it touches.
    """

    subject: str
    effects: tuple[str, ...] = ()
    risks: tuple[str, ...] = ()
    consents: tuple[str, ...] = ()
    devices: tuple[ObjectId, ...] = ()
