"""The request and report of a pull request check, which cross a process boundary as JSON.

The child has processed untrusted input, so its report is treated as size-limited data only.
"""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Final

import msgspec

from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.errors import GitopsError, InternalError
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.git.forge.model import StatusState
from gitops_ctl.git.source.checks.completion import Completion
from gitops_ctl.git.source.checks.previews import NO_OFFER, ConsentOffer, DeviceChanges, NetworkImpact, PullPlan
from gitops_ctl.trust.verify.reviews import Review, ReviewEvidence

MAX_DIAGNOSTICS: Final = 50
MAX_TOUCHED: Final = 50
MAX_REJECTED: Final = 20
MAX_PATHS: Final = 5
_MAX_MESSAGE: Final = 500
_MAX_LOCATION: Final = 300


@dataclass(frozen=True, slots=True)
class PullCheckRequest:
    """The inputs of a pull request check.

    Attributes:
        repository: a bare repository with both commits. The check also writes to it.
        base: the accepted commit, which provides the policy, schemas and rules.
        head: the pull request's head commit.
        url, ref: the GitSource's URL and ref, for messages.
        root, root_digest: the pinned root.
        source: the GitSource's namespace and name.
        first_seen: (tip, time) pairs of the accepted history, oldest first.
        is_fork: the head is in another repository.
        opened_by: the account that opened the pull request, as `login#id`.
        reviews: the stored evidence, which tells who introduced a value of the base.
        number, pull_reviews: the pull request's number, and its reviews as they stand.
        rejected_tip: the tip of the base branch, if that has rejected commits.
        programs, remotes: the manager's renderers by name, and its directory of remote inputs.
        budget: the descriptor of a socket to the manager's memory budget for renders.
        live_state: the cluster's objects that an earlier run has asked for, as JSON; empty if unread.
        completes: the manager pushes the resolved files that the pull request lacks.
        asks_first: if the changed files want the live state of devices, the check only names those.
        resolve_cache: that of the source's last check for stale files, so that only changed devices are resolved.
    """

    repository: str
    base: str
    head: str
    url: str
    ref: str
    root: str
    root_digest: str
    policy_path: str
    source: tuple[str, str]
    first_seen: tuple[tuple[str, datetime], ...]
    now: datetime
    entries: int
    depth: int
    is_fork: bool
    opened_by: str = ""
    reviews: tuple[ReviewEvidence, ...] = ()
    number: int = 1
    pull_reviews: tuple[Review, ...] = ()
    rejected_tip: str = ""
    programs: Mapping[str, str] = field(default_factory=dict)
    remotes: str = ""
    budget: int | None = None
    live_state: str = ""
    completes: bool = False
    asks_first: bool = False
    resolve_cache: str = ""


@dataclass(frozen=True, slots=True)
class PullDiagnostic:
    """An error or warning in the report of a pull request check, as text. `object` is the affected object."""

    severity: str
    code: str
    message: str
    place: str = ""
    hint: str = ""
    object: str = ""


@dataclass(frozen=True, slots=True)
class ApprovalRequirement:
    """A permission (a trust policy verb) that merging a pull request requires, and who can give it.

    Attributes:
        rule: the deciding rule in the accepted policy; empty if none grants the verb.
        persons: the people who have a role of the rule.
        threshold: how many of them are required.
        distinct: the author of what the verb authorizes does not count.
        paths: the first few paths; `more` counts the rest.
        judged: the people whose signed commits in the head the rule already accepts.
    """

    verb: str
    rule: str
    persons: tuple[str, ...]
    threshold: int
    distinct: bool
    paths: tuple[str, ...]
    more: int = 0
    judged: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class RejectedPullCommit:
    """A commit in the head that would be rejected as it is."""

    commit: str
    reason: str
    message: str
    hint: str


@dataclass(frozen=True, slots=True)
class ReviewForecast:
    """The approvals that a pull request needs if its reviewers, not its commit signatures, are to authorize it.

    Attributes:
        is_squash: it would be squashed, and not merged as commits that the forge signed.
        reviews, roles: how many approvals are required, and by members of which roles if the policy names any.
        authors: the people who wrote it.
    """

    is_squash: bool
    reviews: int
    roles: tuple[str, ...]
    authors: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class MergeVerdict:
    """The verifier's answer to one way of merging a pull request.

    Attributes:
        method: `merge`, `squash`, `rebase` or `fast-forward`.
        state: `pending` if the head can still be accepted as it is, as after an approval.
    """

    method: str
    state: StatusState
    reason: str = ""
    message: str = ""
    hint: str = ""


@dataclass(frozen=True, slots=True)
class TouchedObject:
    """An object that a pull request affects. `action` is `added`, `changed`, `removed`, or `run` for a hook."""

    action: str
    object: str


@dataclass(frozen=True, slots=True)
class FailedRead:
    """Why a check lacks the live state that it needs. `commands` give the manager a missing right."""

    message: str
    commands: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Takeover:
    """An object that the Sync `sync` will take from another, with the ServiceAccount `account`."""

    sync: str
    account: str
    object: tuple[str, str, str, str]


@dataclass(frozen=True, slots=True)
class PullReport:
    """The result of checking one head.

    Attributes:
        findings: the first diagnostics, errors first. `errors` and `warnings` count all of them.
        conflicts: the paths that conflict. If there are any, the head itself was checked.
        commits: the number of commits to merge, of which `proposed` are signed by a proposer.
        refused: the first of `refused_count` rejected commits.
        trusted: the head is in the same repository and is signed entirely by people in the policy.
        by_forge: the policy accepts merges that a forge signs.
        touched, devices, plans, device_changes: empty unless `trusted`. The counts are totals.
        unready: why the check could not run, for a reason unrelated to the head.
        recovered_by: the person who signed the recovery that the head starts with, if it does.
        adopted: the number of commits that the forge signed and that the reviewers of a merge would adopt.
        forecast: set if the policy lets reviewers adopt the whole pull request.
        merges: the verdict on each merge method. There is none if the merge conflicts.
        device_notes, wanted, network: `notes`, `wanted` and `network` of the `PullDeviceComparison`.
        base, requires_review: the accepted commit, and whether its policy has review on.
        unchecked_methods: the merge methods that the forge offers, and that have no verdict.
        policy_effects: what a change of the trust policy stops; empty unless `trusted`.
        risks: the risks and consents of all plans.
        consents: what a person must sign on the head; empty unless `trusted`.
        applied: the id and the file of each added or changed object for which its Sync may lack a right.
        takeovers: the objects that pass to another Sync; empty unless `trusted`.
        wanted_objects: the kind, namespace and name of each object that the plans read. No name asks for all.
        only_stops: the pull request does nothing but pause or cancel.
        is_emergency: the merge would be an emergency revert.
        failed_read: set by the manager if the report was made without the live state that it asks for.
        completion: what the manager does, or has done, about missing resolved files.
        only_asks: nothing was checked, and only `wanted` is set.
    """

    findings: tuple[PullDiagnostic, ...] = ()
    errors: int = 0
    warnings: int = 0
    conflicts: tuple[str, ...] = ()
    needs: tuple[ApprovalRequirement, ...] = ()
    commits: int = 0
    proposed: int = 0
    refused: tuple[RejectedPullCommit, ...] = ()
    refused_count: int = 0
    trusted: bool = False
    by_forge: bool = False
    touched: tuple[TouchedObject, ...] = ()
    touched_count: int = 0
    devices: tuple[str, ...] = ()
    device_count: int = 0
    plans: tuple[PullPlan, ...] = ()
    plan_count: int = 0
    unready: str = ""
    device_changes: tuple[DeviceChanges, ...] = ()
    device_change_count: int = 0
    recovered_by: str = ""
    adopted: int = 0
    forecast: ReviewForecast | None = None
    merges: tuple[MergeVerdict, ...] = ()
    device_notes: tuple[str, ...] = ()
    wanted: tuple[tuple[str, str, str], ...] = ()
    base: str = ""
    requires_review: bool = False
    unchecked_methods: tuple[str, ...] = ()
    knows_methods: bool = True
    policy_effects: tuple[str, ...] = ()
    risks: tuple[str, ...] = ()
    network: NetworkImpact | None = None
    consents: ConsentOffer = NO_OFFER
    applied: tuple[tuple[tuple[str, str, str, str], str], ...] = ()
    takeovers: tuple[Takeover, ...] = ()
    wanted_objects: tuple[tuple[str, str, str], ...] = ()
    only_stops: bool = False
    is_emergency: bool = False
    failed_read: FailedRead | None = None
    completion: Completion | None = None
    only_asks: bool = False


def keep_offered_methods(report: PullReport, offered: Collection[str]) -> PullReport:
    """Return the report for exactly the merge methods that the forge offers. An empty `offered` means unknown.

    Forges offer every method by default. Without review, those that the policy does not provide for are only named, so
    that an upgrade does not block every pull request.
    """
    if not offered or not report.merges:
        return replace(report, knows_methods=bool(offered))

    kept = tuple(verdict for verdict in report.merges if verdict.method in offered)
    others = tuple(sorted(set(offered) - {verdict.method for verdict in kept}))
    if kept and not (report.requires_review and report.by_forge):
        return replace(report, merges=kept, unchecked_methods=others)

    message = "turn this merge method off in the project's settings"
    return replace(report, merges=(*kept, *(MergeVerdict(method, "failure", message=message) for method in others)))


def summarize_diagnostics(diagnostics: Iterable[Diagnostic]) -> tuple[tuple[PullDiagnostic, ...], int, int]:
    """Return up to 50 diagnostics for a report, errors first, and the total numbers of errors and of warnings."""
    ordered = sorted(diagnostics, key=lambda diagnostic: not diagnostic.is_error)
    errors = sum(diagnostic.is_error for diagnostic in ordered)
    shown = tuple(_convert_diagnostic(diagnostic) for diagnostic in ordered[:MAX_DIAGNOSTICS])
    return shown, errors, len(ordered) - errors


def _convert_diagnostic(diagnostic: Diagnostic) -> PullDiagnostic:
    return PullDiagnostic(
        severity=diagnostic.severity,
        code=f"{diagnostic.code.label} {diagnostic.code.slug}",
        message=truncate(diagnostic.message, limit=_MAX_MESSAGE),
        place=truncate(f"{diagnostic.place} {diagnostic.pointer}".strip(), limit=_MAX_LOCATION),
        hint=truncate(diagnostic.advice, limit=_MAX_LOCATION),
        object="" if diagnostic.object is None else truncate(str(diagnostic.object), limit=_MAX_LOCATION),
    )


def build_error_report(error: GitopsError) -> PullReport:
    """Return a pull request report whose only finding is `error`, for a check that could not finish."""
    diagnostic = PullDiagnostic(
        severity="error",
        code=f"{error.code.label} {error.code.slug}",
        message=truncate(error.message, limit=_MAX_MESSAGE),
        place=truncate(error.subject, limit=_MAX_LOCATION),
        hint=truncate(error.hint or error.code.fix, limit=_MAX_LOCATION),
    )
    return PullReport(findings=(diagnostic,), errors=1)


def encode_request(request: PullCheckRequest) -> bytes:
    """Encode a pull request check's request as JSON, for the child process."""
    return msgspec.json.encode(request)


def decode_request(data: bytes) -> PullCheckRequest:
    """Decode a pull request check's request from JSON, in the child process."""
    return msgspec.json.decode(data, type=PullCheckRequest)


def encode_report(report: PullReport) -> bytes:
    """Encode a pull request check's report as JSON, for the parent process."""
    return msgspec.json.encode(report)


def decode_report(data: bytes) -> PullReport:
    """Strictly decode a report.

    Raises:
        InternalError: the data is not a valid report.
    """
    try:
        return msgspec.json.decode(data, type=PullReport)
    except msgspec.DecodeError as error:
        raise InternalError("the pull request check process returned an invalid report") from error
