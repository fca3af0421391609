"""Immutable values of notifications."""

from dataclasses import dataclass
from datetime import datetime
from typing import Self

from gitops_ctl.core.canonical import digest
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.jobs.judgement import JudgedObject
from gitops_ctl.jobs.notices import NotifiedProblem


@dataclass(frozen=True, slots=True)
class NotificationSubject:
    """The object that has a problem."""

    api_version: str
    kind: str
    key: NamespacedName
    uid: str

    @classmethod
    def from_object(cls, obj: JsonObject) -> Self:
        key = NamespacedName.from_object(obj)
        return cls(get_str(obj, "apiVersion"), get_str(obj, "kind"), key, get_str(obj, "metadata", "uid"))

    @classmethod
    def from_judged(cls, judged: JudgedObject) -> Self:
        gvk = judged.resource.gvk
        return cls(gvk.api_version, gvk.kind, judged.key, judged.summary.uid)


@dataclass(frozen=True, slots=True)
class Notification:
    """A notification to deliver: a problem, the object that has it, and when it was noticed."""

    subject: NotificationSubject
    problem: NotifiedProblem
    time: datetime

    @property
    def fingerprint(self) -> str:
        """A digest of the problem and its object, or its namespace if it is shared. It is the same in every manager."""
        owner = self.subject.key.namespace if self.problem.is_shared else self.subject.uid
        return shorten_digest([owner, *self.problem.identity])

    @property
    def id(self) -> str:
        """A digest of the fingerprint and the time, which is the same for each attempt to deliver this notification."""
        ending = ["ended"] if self.problem.is_ended else []
        return shorten_digest([self.fingerprint, self.time.isoformat(), *ending])


def shorten_digest(parts: list[str]) -> str:
    """Return 32 hex digits that identify `parts`."""
    return digest(parts)[-32:]
