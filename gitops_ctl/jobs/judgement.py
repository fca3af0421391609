"""The verdict on one object, and the form in which the manager stores it for kubectl. No I/O."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.fields import DueConsent
from gitops_ctl.api.names import VERDICT_FIELD
from gitops_ctl.api.summary import ObjectSummary
from gitops_ctl.core.conditions import MESSAGE_LIMIT, truncate
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.next_step import NextStep
from gitops_ctl.jobs.state import Finding
from gitops_ctl.kube.resources import Resource

_NEXT_STEP_LIMIT: Final = 600
_SHOWN_VALUE_LIMIT: Final = 200
"""A longer value of a consent is only in its field, because half of a value is of no use."""


@dataclass(frozen=True, slots=True)
class Verdict:
    """What is said of one object.

    Attributes:
        ready: `True`, `False` or `Unknown`.
        findings: each reason why it is not ready or needs a person. A ready object can have some, such as a pause.
        is_acceptable: it is ready, goes on by itself, or rests. That is no error for `status`.
        is_shown: it has a row in `status`. A finished pull request has none, for example.
        consents: what a person would have to sign for it to go on.
    """

    ready: str
    reason: str
    message: str
    generation: int
    findings: tuple[Finding, ...]
    is_acceptable: bool
    is_shown: bool
    consents: tuple[DueConsent, ...] = ()

    @property
    def steps(self) -> tuple[NextStep, ...]:
        """What a person can do about `reason`, or else about another finding. Empty if nobody has to act."""
        finding = self._find_due()
        return finding.steps if finding else ()

    @property
    def failure(self) -> Finding | None:
        return next((finding for finding in self.findings if finding.is_failure), None)

    def has_finding(self, reason: str) -> bool:
        return any(finding.reason == reason for finding in self.findings)

    def to_json(self) -> JsonObject:
        """Return `status.verdict`. A long cause is cut, so that the next command always fits."""
        cause = self.message
        finding = self._find_due()
        if finding and (not cause or (self.ready == "True" and finding.reason != self.reason)):
            cause = finding.message

        offered = self.consents if all(item.offers_consents for item in self.findings) else ()
        ways_on = (*_describe_steps(self.steps, cause), *_describe_consents(offered))
        advice = "".join(f"; {text}" for text in ways_on)
        message = truncate(cause, limit=MESSAGE_LIMIT - len(advice)) + advice
        stored: JsonObject = {
            "ready": self.ready,
            "reason": self.reason,
            "message": message.removeprefix("; "),
            "observedGeneration": self.generation,
        }
        return {**stored, "consents": encode_consents(self.consents)} if self.consents else stored

    def _find_due(self) -> Finding | None:
        due = [finding for finding in self.findings if finding.steps]
        return next((finding for finding in due if finding.reason == self.reason), due[0] if due else None)


@dataclass(frozen=True, slots=True)
class JudgedObject:
    """An object's latest verdict, which may not be stored yet."""

    resource: Resource
    key: NamespacedName
    summary: ObjectSummary
    verdict: Verdict


def encode_consents(consents: Iterable[DueConsent]) -> list[JsonObject]:
    """Return consents as JSON, without their empty fields."""
    return [consent.to_dict(minimal=True) for consent in consents]


def add_wrong_values(message: str, consents: Iterable[DueConsent]) -> str:
    """Return a message that also says so if Git has one of these consents with another value."""
    wrong = next((consent for consent in consents if consent.given), None)
    if wrong is None:
        return message
    note = f"{wrong.annotation or wrong.field} in Git has another value, which does not count: {wrong.given}"
    return f"{message}; {note}" if message else note


def _describe_steps(steps: tuple[NextStep, ...], cause: str) -> list[str]:
    """Return the first step unless the cause has its command, and the first step that kubectl can take."""
    if not steps:
        return []

    texts = []
    first = steps[0]
    if not first.is_named_in(cause):
        texts.append(truncate(f"next: {first.describe()} {first.url}".rstrip(), limit=_NEXT_STEP_LIMIT))
    if by_hand := next((step.kubectl for step in steps if step.kubectl), ""):
        texts.append(truncate(by_hand, limit=_NEXT_STEP_LIMIT))
    return texts


def _describe_consents(consents: tuple[DueConsent, ...]) -> list[str]:
    if not consents:
        return []

    first = consents[0]
    line = f"{first.annotation or first.field}: {first.value}"
    if len(consents) > 1 or len(line) > _SHOWN_VALUE_LIMIT:
        return [f"to consent by hand, sign what status.{VERDICT_FIELD}.consents lists"]
    what = "annotation" if first.annotation else "field"
    where = truncate(first.file or first.object or "its file", limit=_SHOWN_VALUE_LIMIT)
    return [f"to consent by hand, sign the {what} `{line}` in {where}"]
