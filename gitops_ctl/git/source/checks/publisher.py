"""Publish check results on open pull requests: one comment and one commit status each.

* The 50 most recently updated pull requests are checked, again when one of the `CheckInputs` changes.
* A result that is out of date becomes `pending` before any new check starts.
* The comment is created once and updated at most once a minute, unless the head is new or it contradicts the status.
  Proposals get only the status, unless they have a preview or the cluster could not be read.
* A pull request that lacks its resolved files gets them pushed, if the GitSource asks for that (see `completer`).
* A failure that the head causes is reported as a diagnostic. Other failures are retried with backoff.
* A missing permission is reported once per repository and does not stop other work.
"""

from collections.abc import Awaitable, Callable, Iterable
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import timedelta
from functools import partial
from typing import Final, Protocol

import structlog

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import Forbidden, GitopsError, NotFound, TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.remote.transport import FetchLimits, FetchRequest, GitTransport, Ref
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.git.forge import credentials
from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.errors import TokenRejected
from gitops_ctl.git.forge.github_app import GithubAppTokens
from gitops_ctl.git.forge.marker import MarkerState, read_marker
from gitops_ctl.git.forge.merge_queue import list_queue_statuses
from gitops_ctl.git.forge.model import ForgeBranch, ForgeRepository, PullRequest, StatusState
from gitops_ctl.git.forge.project import require_in_project
from gitops_ctl.git.forge.registry import AdapterFactory
from gitops_ctl.git.source.checks.completer import CheckedPull, PullCompleter
from gitops_ctl.git.source.checks.completion import Completion, Obstacle
from gitops_ctl.git.source.checks.fetch_head import HeadRequest, fetch_head
from gitops_ctl.git.source.checks.merge_methods import ReadMethods
from gitops_ctl.git.source.checks.messages import CONTEXT, MARKER, WORST_FIRST, build_check_status, format_comment
from gitops_ctl.git.source.checks.model import PullCheckRequest, PullReport, build_error_report, keep_offered_methods
from gitops_ctl.git.source.checks.names import qualify_context, qualify_marker
from gitops_ctl.git.source.checks.published import CheckInputs, PublishedState, TrackedPull
from gitops_ctl.git.source.forge_reviews import convert_reviews, mark_earlier_reviews
from gitops_ctl.git.source.resolved_files import FindStaleFiles
from gitops_ctl.git.source.restore import parse_first_seen, parse_inspected_evidence
from gitops_ctl.git.source.status import format_error
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions
from gitops_ctl.trust.verify.reviews import Review

MAX_PULLS: Final = 50
CHECKS_PER_RECONCILE: Final = 4
"""Limits the work per reconcile, so that many pull requests cannot delay the tip's status."""

OWN_BRANCH_PREFIX: Final = "gitops-ctl/"
_MAX_RETRY_S: Final = 3600.0
_MAX_REREAD_S: Final = 300.0
_POLL_S_PER_PULL: Final = 5.0
_QUIET: Final = timedelta(minutes=2)
_CHECKING: Final[tuple[StatusState, str]] = ("pending", "checking with the current base and reviews")
_UNVERIFIED: Final[tuple[StatusState, str]] = ("pending", "waiting until the tip of the base branch is accepted")
_COMPLETED: Final[tuple[StatusState, str]] = ("pending", "the resolved files were pushed on top of this commit")
_FORGE_OBSTACLES: Final = (Obstacle.UNPROTECTED, Obstacle.PUSH_FAILED)
"""These can end without a new commit or review."""
_HEAD_ERROR_CODES: Final = frozenset(
    {ErrorCode.FETCH_TOO_LARGE, ErrorCode.MALFORMED_OBJECT, ErrorCode.OBJECT_TOO_LARGE, ErrorCode.TREE_LIMIT}
)

log = structlog.get_logger(__name__)


class PullChecker(Protocol):
    """Checks a pull request's head commit and returns a report. `CheckSandbox` does so in a child process."""

    async def check(self, request: PullCheckRequest) -> PullReport: ...


@dataclass(frozen=True, slots=True)
class ChecksIntervals:
    """The intervals between polls, tip statuses, comment edits, retries of a denied call, and repeated checks.

    `retry_s` is the wait before the first retry of a check that could not run.
    """

    poll_s: float = 60.0
    status_s: float = 10.0
    comment_s: float = 60.0
    denied_s: float = 3600.0
    recheck_s: float = 3600.0
    retry_s: float = 3.0


@dataclass(frozen=True, slots=True)
class ChecksDependencies:
    """The injected clients and callbacks of the checks reconciler."""

    client: KubeClient
    git: GitTransport
    clones: CloneCache
    revisions: AcceptedRevisions
    events: EventRecorder
    clock: Clock
    require_leader: Callable[[], None]
    adapter: AdapterFactory
    checker: PullChecker
    intervals: ChecksIntervals = field(default_factory=ChecksIntervals)
    allow_file: bool = False
    apps: GithubAppTokens | None = None
    read_methods: ReadMethods | None = None
    find_stale_files: FindStaleFiles | None = None
    completer: PullCompleter | None = None


@dataclass(frozen=True, slots=True)
class ForgeWriter:
    """Makes the write calls to one GitSource's forge, as the leader, and reports a missing permission in an Event."""

    deps: ChecksDependencies
    obj: JsonObject
    published: PublishedState

    @property
    def context(self) -> str:
        """The name of the source's check."""
        return qualify_context(CONTEXT, self.obj)

    async def send(self, what: str, call: Callable[[], Awaitable[object]]) -> bool:
        """Make a write call to the forge. Return True if it succeeded, or False if the token lacks the permission.

        A missing permission is reported in an Event, once until such a call succeeds again.

        Args:
            what: `comments` or `statuses`.
            call: the call to make.

        Raises:
            GitopsError: the call failed for another reason, or this manager is not the leader.
        """
        self.deps.require_leader()
        try:
            await call()
        except Forbidden as error:
            if what not in self.published.denied:
                self.published.denied.add(what)
                note = f"the token may not post {what} to the forge: {format_error(error)}"
                log.warning(
                    "forge denied the request", what=what, source=str(NamespacedName.from_object(self.obj)), error=note
                )
                self.deps.events.emit(self.obj, type="Warning", reason=error.reason, action="Tell", note=note)
            return False
        self.published.denied.discard(what)
        return True


async def withdraw_results(
    writer: ForgeWriter, adapter: ForgeAdapter, numbers: Iterable[int], *, status: tuple[StatusState, str] = _UNVERIFIED
) -> None:
    """Stop tracking these pull requests. Each that is open and has the state `success` gets `status` instead."""
    state, text = status
    for number in list(numbers):
        pull = writer.published.pulls[number]
        with suppress(NotFound, Forbidden):  # it was deleted
            if pull.status_sent and pull.status_sent[0] == "success" and (await adapter.get(number)).state == "open":
                send = partial(adapter.set_status, pull.inputs.head, context=writer.context, state=state, text=text)
                await writer.send("statuses", send)
        del writer.published.pulls[number]


class PullRequestPublisher:
    """Makes one pass over a GitSource's open pull requests: checks new heads, and posts statuses and comments."""

    def __init__(
        self,
        writer: ForgeWriter,
        *,
        source: GitSource,
        adapter: ForgeAdapter,
        project: ForgeRepository,
        revision: AcceptedRevision,
    ) -> None:
        """Prepare one pass. `revision` is the accepted base, and `project` is the source's project on the forge."""
        self._writer = writer
        self._deps = writer.deps
        self._published = writer.published
        self._source = source
        self._adapter = adapter
        self._project = project
        self._revision = revision
        self._branch = source.spec.ref.branch or ""
        self._request: FetchRequest | None = None

    async def run(self) -> float:
        """Check new pull request heads, post what changed, and return the seconds until the next poll.

        That is 0 if more heads are waiting than one pass may check.

        Raises:
            GitopsError: the forge is unreachable.
        """
        intervals = self._deps.intervals
        pulls = await self._track_open_pulls()
        if not pulls:
            return intervals.poll_s

        await self._update_methods()
        tip = await self._read_tip()
        is_judged = tip in (self._revision.commit, self._rejected_tip)
        due = []
        for pr, pull in pulls:
            await self._update_inputs(pr, pull, tip=tip, is_judged=is_judged)
            if is_judged and self._now_s() >= pull.check_due_s:
                due.append((pr, pull))
                if len(due) > CHECKS_PER_RECONCILE:  # an earlier process may have left a result
                    pull.status = pull.status or _CHECKING
            await self._publish(pr, pull)

        for pr, pull in due[:CHECKS_PER_RECONCILE]:
            await self._check(pr, pull)
            if await self._read_tip() != tip:
                return 0.0
            await self._publish(pr, pull)

        await self._publish_queue()
        if len(due) > CHECKS_PER_RECONCILE:
            return 0.0
        return self._compute_poll_s(is_judged=is_judged)

    async def _track_open_pulls(self) -> list[tuple[PullRequest, TrackedPull]]:
        published = self._published
        pulls = await self._adapter.list_open(self._branch, limit=MAX_PULLS)
        for pr in pulls:
            require_in_project(pr, self._project)

        if len(pulls) == MAX_PULLS:
            dropped = published.pulls.keys() - {pr.number for pr in pulls}
            text = f"only the {MAX_PULLS} most recently updated pull requests are checked"
            await withdraw_results(self._writer, self._adapter, dropped, status=("pending", text))
        published.pulls = {pr.number: published.pulls.get(pr.number) or TrackedPull() for pr in pulls}
        return [(pr, published.pulls[pr.number]) for pr in pulls]

    async def _update_methods(self) -> None:
        published = self._published
        if self._deps.read_methods and self._now_s() >= published.methods_due_s:
            # A failed read must not turn a check green.
            published.methods = frozenset(await self._deps.read_methods(self._source)) or published.methods
            published.methods_due_s = self._now_s() + self._deps.intervals.poll_s

    async def _read_tip(self) -> str:
        """Ask the forge for the tip of the base branch, because the GitSource may not have fetched it yet."""
        branch = await self._adapter.get_branch(self._branch)
        return branch.sha if branch else "unknown"

    async def _publish_queue(self) -> None:
        results = {number: pull.status for number, pull in self._published.pulls.items() if pull.status}
        queued = await list_queue_statuses(self._adapter, ForgeBranch(self._branch, self._revision.commit), results)
        for commit, (state, text) in queued.items():
            send = partial(self._adapter.set_status, commit, context=self._writer.context, state=state, text=text)
            await self._writer.send("statuses", send)

    def _compute_poll_s(self, *, is_judged: bool) -> float:
        """Poll sooner while a review can change a result. Each pull request costs a request, so many slow it down."""
        intervals = self._deps.intervals
        pulls = self._published.pulls.values()
        delays = [intervals.poll_s, *self._list_comment_delays(pulls)]
        delays += [max(intervals.retry_s, pull.check_due_s - self._now_s()) for pull in pulls if pull.failures]
        if not is_judged or any(pull.counts_reviews for pull in pulls):
            delays.append(max(intervals.status_s, len(pulls) * _POLL_S_PER_PULL))
        return min(delays)

    def _compute_reviews_wait_s(self, pr: PullRequest) -> float:
        """Return for how long the reviews of a pull request are not read again, unless it shows activity."""
        intervals = self._deps.intervals
        wait_s = max(intervals.status_s, len(self._published.pulls) * _POLL_S_PER_PULL)
        # Soon after an update, GitLab shows no sign of a revoked approval.
        is_quiet = self._deps.clock.wall() - pr.updated > _QUIET
        return wait_s if is_quiet else min(wait_s, intervals.poll_s)

    def _now_s(self) -> float:
        return self._deps.clock.boot_s()

    def _list_comment_delays(self, pulls: Iterable[TrackedPull]) -> Iterable[float]:
        """Return the seconds until each pending comment may be posted."""
        now_s = self._now_s()
        return (
            max(0.0, pull.comment_due_s - now_s) for pull in pulls if pull.comment and pull.comment != pull.comment_sent
        )

    @property
    def _recover_command(self) -> str:
        rejected = self._source.status.rejected
        return rejected.recover_command if rejected else ""

    @property
    def _rejected_tip(self) -> str:
        status = self._source.status
        return status.observed.revision if status.rejected and status.observed else ""

    async def _update_inputs(self, pr: PullRequest, pull: TrackedPull, *, tip: str, is_judged: bool) -> None:
        """Make a check due if one of its inputs has changed, and take back the result of the last one."""
        is_new_head = pull.inputs.head != pr.head.sha
        reviews = pull.inputs.reviews
        if is_new_head or pr.updated != pull.updated or self._now_s() >= pull.reviews_due_s:
            reviews = await self._read_reviews(pr)
            pull.updated = pr.updated
            pull.reviews_due_s = self._now_s() + self._compute_reviews_wait_s(pr)

        if is_new_head:
            pull.status = pull.status_sent = None
        inputs = CheckInputs(
            pr.head.sha, self._revision.commit, tip, self._recover_command, reviews, self._published.methods
        )
        if inputs != pull.inputs or not is_judged:
            pull.inputs = inputs
            pull.failures = 0
            pull.check_due_s = 0.0
            pull.comment = pull.comment_sent
            if not is_judged:
                pull.status = _UNVERIFIED
            elif pull.status and pull.status[0] == "success":
                pull.status = _CHECKING

    async def _read_reviews(self, pr: PullRequest) -> tuple[Review, ...]:
        """Return the reviews of a pull request. Those that the forge refuses to show count as not given."""
        try:
            return convert_reviews(await self._adapter.list_reviews(pr))
        except TokenRejected, TransientError:
            raise
        except GitopsError as error:
            source = str(self._revision.source)
            log.warning("reviews not read", source=source, number=pr.number, error=format_error(error))
            return ()

    async def _check(self, pr: PullRequest, pull: TrackedPull) -> None:
        try:
            report = await self._run_check(pr, pull.inputs)
        except GitopsError as error:
            if error.code not in _HEAD_ERROR_CODES:
                self._postpone(pr, pull, format_error(error))
                return
            report = build_error_report(error)
        if report.unready:
            self._postpone(pr, pull, report.unready)
            return

        # After a push, the report is about the new head. That gets its status once the forge lists it.
        completion = report.completion or Completion()
        head = completion.commit or pr.head.sha
        pull.status = build_check_status(report) if head == pr.head.sha else _COMPLETED
        pull.counts_reviews = report.by_forge
        if report.failed_read:
            self._schedule_retry(pull, cap_s=_MAX_REREAD_S)
        elif completion.obstacle in _FORGE_OBSTACLES:
            self._schedule_retry(pull, cap_s=_MAX_RETRY_S)
        else:
            pull.failures = 0
            # Keys expire, and the state of the devices changes. An emergency cannot wait long for either.
            intervals = self._deps.intervals
            pull.check_due_s = self._now_s() + (intervals.poll_s if report.is_emergency else intervals.recheck_s)
        if not is_own_proposal(pr) or report.failed_read or report.device_changes or pull.comment:
            text = format_comment(report, head=head, base_branch=pr.base.branch, recover_command=self._recover_command)
            pull.set_comment(text, pull.status[0])

    def _postpone(self, pr: PullRequest, pull: TrackedPull, message: str) -> None:
        pull.status = ("pending", "the check could not run, and is tried again; the manager's log has the cause")
        # A forge can list a head a moment before Git serves it, so the first retry is soon.
        self._schedule_retry(pull, cap_s=_MAX_RETRY_S if pull.failures else self._deps.intervals.retry_s)
        log.info("pull request not checked", source=str(self._revision.source), number=pr.number, error=message)

    def _schedule_retry(self, pull: TrackedPull, *, cap_s: float) -> None:
        pull.failures += 1
        wait_s = compute_backoff_s(pull.failures, first_s=self._deps.intervals.poll_s, cap_s=cap_s)
        pull.check_due_s = self._now_s() + wait_s

    async def _publish(self, pr: PullRequest, pull: TrackedPull) -> None:
        """Post a pull request's status and comment if they changed.

        A rejected token or a transient error is raised. Any other error is logged, and posting is retried much later.
        """
        try:
            await self._post_status(pr, pull)
            await self._post_comment(pr, pull)
        except TokenRejected, TransientError:
            raise
        except GitopsError as error:
            later_s = self._now_s() + self._deps.intervals.denied_s
            pull.status_due_s = pull.comment_due_s = later_s
            log.warning("pull request not updated", source=str(self._revision.source), error=format_error(error))

    async def _post_status(self, pr: PullRequest, pull: TrackedPull) -> None:
        # A status belongs to a commit, which several pull requests can have as their head.
        twins = [other for other in self._published.pulls.values() if other.inputs.head == pr.head.sha]
        statuses = [other.status or _CHECKING for other in twins]
        status = min(statuses, key=lambda item: WORST_FIRST.index(item[0]))
        if pull.status is None or status == pull.status_sent or self._now_s() < pull.status_due_s:
            return
        state, text = status
        pull.status_sent = None  # the forge may store a status whose reply is lost

        async def send() -> None:
            await self._adapter.set_status(pr.head.sha, context=self._writer.context, state=state, text=text)

        if await self._writer.send("statuses", send):
            for twin in twins:
                twin.status_sent = status
        else:
            pull.status_due_s = self._now_s() + self._deps.intervals.denied_s

    async def _post_comment(self, pr: PullRequest, pull: TrackedPull) -> None:
        if not pull.comment or pull.comment == pull.comment_sent or self._now_s() < pull.comment_due_s:
            return

        async def send() -> None:
            await self._adapter.put_comment(pr, marker=qualify_marker(MARKER, self._writer.obj), text=pull.comment)

        pull.commented = None
        posted = await self._writer.send("comments", send)
        if posted:
            pull.commented = (pr.head.sha, (pull.status or _CHECKING)[0])
            pull.comment_sent = pull.comment
        pull.comment_due_s = self._now_s() + (
            self._deps.intervals.comment_s if posted else self._deps.intervals.denied_s
        )

    async def _run_check(self, pr: PullRequest, inputs: CheckInputs) -> PullReport:
        trust = self._source.spec.trust
        forge = self._source.spec.forge
        assert trust is not None
        assert forge is not None
        if self._request is None:
            self._request = await self._build_fetch_request()
        head = HeadRequest(
            request=self._request,
            clone=self._revision.store_path,
            base=self._revision.commit,
            root=trust.root.commit,
            provider=forge.provider,
            number=pr.number,
            head=pr.head.sha,
        )
        reviews = await mark_earlier_reviews(self._adapter, pr, inputs.reviews)
        async with fetch_head(head, git=self._deps.git, clones=self._deps.clones) as repository:
            request = self._build_check_request(pr, reviews, repository=str(repository))
            report = await self._deps.checker.check(request)
            if self._deps.completer is not None:
                checked = CheckedPull(
                    source=self._source,
                    adapter=self._adapter,
                    pr=pr,
                    request=request,
                    remote=self._request,
                    check=self._writer.context,
                    methods=inputs.methods,
                    default_branch=self._project.default_branch,
                )
                report = await self._deps.completer.complete(checked, report)
        return keep_offered_methods(report, inputs.methods)

    def _build_check_request(
        self, pr: PullRequest, reviews: tuple[Review, ...], *, repository: str
    ) -> PullCheckRequest:
        spec = self._source.spec
        metadata = self._source.metadata
        assert spec.trust is not None
        # The status may have no room for all the evidence with which the base was accepted.
        accepted = self._revision.provenance.request
        evidence = {**parse_inspected_evidence(self._source.status), **(accepted.reviews if accepted else {})}
        return PullCheckRequest(
            repository=repository,
            base=self._revision.commit,
            head=pr.head.sha,
            url=self._revision.url,
            ref=self._revision.ref,
            root=spec.trust.root.commit,
            root_digest=spec.trust.root.policy_digest,
            policy_path=spec.trust.policy_path,
            source=(metadata.namespace, metadata.name),
            first_seen=tuple((seen.tip, seen.at) for seen in parse_first_seen(self._source.status).tips),
            now=self._deps.clock.wall(),
            entries=spec.limits.entries,
            depth=spec.limits.depth,
            is_fork=pr.is_fork,
            opened_by=pr.author.label,
            reviews=tuple(evidence.values()),
            number=pr.number,
            pull_reviews=reviews,
            rejected_tip=self._rejected_tip,
            completes=bool(spec.proposer and spec.proposer.complete_pull_requests) and not is_own_proposal(pr),
        )

    async def _build_fetch_request(self) -> FetchRequest:
        spec = self._source.spec
        client = self._deps.client
        return FetchRequest(
            url=parse_url(spec.url, allow_file=self._deps.allow_file),
            repository=self._revision.store_path,
            ref=Ref("branch", spec.ref.branch or ""),
            credentials=await credentials.read_credentials(client, source=self._source, apps=self._deps.apps),
            ca=await credentials.read_ca_bundle(client, source=self._source),
            known_hosts=await credentials.read_known_hosts(client, source=self._source),
            limits=FetchLimits(
                objects=spec.limits.objects, bytes=spec.limits.bytes, timeout_s=to_seconds(spec.timeout)
            ),
        )


def is_own_proposal(pr: PullRequest) -> bool:
    """Return True for a proposal: a gitops-ctl branch in this repository, with a marker in the body."""
    ours = pr.head.branch.startswith(OWN_BRANCH_PREFIX) and read_marker(pr.body) is not MarkerState.ABSENT
    return ours and not pr.is_fork
