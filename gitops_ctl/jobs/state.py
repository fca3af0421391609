"""The live objects that a job judges, and its answers to "has it been delivered?" and "what is wrong now?"."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property

from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.core.next_step import NextStep
from gitops_ctl.kube.resources import DEVICE_CONFIGS, Resource

Key = tuple[str, str]
"""The namespace and the name of an object."""


def get_key(obj: JsonObject) -> Key:
    """Return the (namespace, name) of an object, or of its summary."""
    named = get_object(obj, "metadata") or obj
    return get_str(named, "namespace"), get_str(named, "name")


@dataclass(frozen=True)
class LiveObjects:
    """Objects of the cluster at one time.

    Attributes:
        objects: by kind name, then by (namespace, name). A kind that was not read has no entry.
        forbidden: the kinds that the reader may not list.
    """

    now: datetime
    objects: Mapping[str, Mapping[Key, JsonObject]] = field(default_factory=dict)
    forbidden: tuple[Resource, ...] = ()

    def get_objects(self, resource: Resource) -> Mapping[Key, JsonObject]:
        return self.objects.get(resource.gvk.kind, {})

    def get_object(self, resource: Resource, namespace: str, name: str) -> JsonObject:
        """Return one object; empty if it does not exist or was not read."""
        return self.get_objects(resource).get((namespace, name), EMPTY)

    @cached_property
    def configs_by_device(self) -> Mapping[Key, list[JsonObject]]:
        """The device configurations of all kinds, by the key of their CiscoDevice."""
        index: dict[Key, list[JsonObject]] = {}
        for resource in DEVICE_CONFIGS.values():
            for (namespace, _), config in self.get_objects(resource).items():
                index.setdefault((namespace, get_str(config, "spec", "deviceRef", "name")), []).append(config)
        return index


@dataclass(frozen=True, slots=True)
class Finding:
    """One reason why an object is not ready or needs attention.

    Attributes:
        steps: what a person can do, the best first. Empty if it goes on unattended, or waits for another object.
        is_failure: something went wrong, as opposed to a decision that is due.
        commit: the commit that was rejected, or that failed.
        offers_consents: False if the due consents are for a colleague's change, so that no message invites them.
    """

    reason: str
    message: str
    steps: tuple[NextStep, ...] = ()
    is_failure: bool = False
    since: str = ""
    commit: str = ""
    offers_consents: bool = True


class CommitStage(enum.StrEnum):
    """How far a commit got on one device or object, worst first."""

    FAILED = "Failed"
    ROLLED_BACK = "RolledBack"
    UNVERIFIED = "Unverified"
    """It was written, and the device does not show all of it."""
    HALTED = "Halted"
    """It was not written, because it failed on another device."""
    BLOCKED = "Blocked"
    """A person has to act first, for example to give a consent or to restore access."""
    WRITING = "Writing"
    WAITING = "Waiting"
    PAUSED = "Paused"
    COMPARED = "Compared"
    """The drift policy is `report`: the device was read, and not written to."""
    NOT_ASSESSED = "NotAssessed"
    """The Sync applied it, and nobody can tell what came of that."""
    SUPERSEDED = "Superseded"
    APPLIED = "Applied"
    UNCHANGED = "Unchanged"

    @property
    def is_final(self) -> bool:
        """True if nothing more happens without a person."""
        return self not in (CommitStage.WRITING, CommitStage.WAITING)

    @property
    def is_failure(self) -> bool:
        return self in (
            CommitStage.FAILED,
            CommitStage.ROLLED_BACK,
            CommitStage.UNVERIFIED,
            CommitStage.HALTED,
            CommitStage.BLOCKED,
        )


@dataclass(frozen=True, slots=True)
class Progress:
    """How far the current spec of an object got, with the cause and what a person can do."""

    stage: CommitStage
    reason: str = ""
    message: str = ""
    steps: tuple[NextStep, ...] = ()
