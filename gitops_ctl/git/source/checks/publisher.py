"""Publish check results on open pull requests: one comment and one commit status each.

* The 50 most recently updated pull requests are checked, again only if the head, policy or recovery command changes.
* The comment is created once and updated at most once a minute. Proposals get only the status.
* A failure that the head causes is reported as a diagnostic. Other failures are retried with backoff.
* A missing permission is reported once per repository and does not stop other work.
"""

import re
from collections.abc import Awaitable, Callable, Iterable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Any, Final, Protocol

import structlog

from gitops_ctl.api import patterns
from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import Forbidden, GitopsError, NotFound, TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.remote.transport import FetchLimits, FetchRequest, GitTransport, Ref
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.git.forge import credentials
from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.errors import TokenRejected
from gitops_ctl.git.forge.github_app import GithubAppTokens
from gitops_ctl.git.forge.marker import MarkerState, read_marker
from gitops_ctl.git.forge.model import ForgeRepository, PullRequest, StatusState
from gitops_ctl.git.forge.project import require_in_project
from gitops_ctl.git.forge.registry import AdapterFactory
from gitops_ctl.git.source.checks.fetch_head import HeadRequest, fetch_head
from gitops_ctl.git.source.checks.messages import CONTEXT, MARKER, build_check_status, format_comment
from gitops_ctl.git.source.checks.model import PullCheckRequest, PullReport, build_error_report
from gitops_ctl.git.source.checks.previews import MAX_ENFORCED
from gitops_ctl.git.source.restore import parse_first_seen, parse_inspected_evidence
from gitops_ctl.git.source.status import format_error
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import DEVICE_CONFIGS
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.trust.attribution.declared import parse_owner
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions

MAX_PULLS: Final = 50
CHECKS_PER_RECONCILE: Final = 4
"""Limits the work per reconcile, so that many pull requests cannot delay the tip's status."""

OWN_BRANCH_PREFIX: Final = "gitops-ctl/"
_MAX_RETRY_S: Final = 3600.0
_HEAD_ERROR_CODES: Final = frozenset(
    {ErrorCode.FETCH_TOO_LARGE, ErrorCode.MALFORMED_OBJECT, ErrorCode.OBJECT_TOO_LARGE, ErrorCode.TREE_LIMIT}
)

log = structlog.get_logger(__name__)


class PullChecker(Protocol):
    """Checks a pull request's head commit and returns a report. `CheckSandbox` does so in a child process."""

    async def check(self, request: PullCheckRequest) -> PullReport: ...


@dataclass(frozen=True, slots=True)
class ChecksIntervals:
    """The intervals between polls, tip statuses, comment edits, and retries of a denied call."""

    poll_s: float = 60.0
    status_s: float = 10.0
    comment_s: float = 60.0
    denied_s: float = 3600.0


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


@dataclass(slots=True)
class TrackedPull:
    """The state of one open pull request. `status` is None until its head is checked."""

    head: str = ""
    policy_digest: str = ""
    recover_command: str = ""
    status: tuple[StatusState, str] | None = None
    status_sent: bool = False
    status_due_s: float = 0.0
    comment: str = ""
    comment_sent: str = ""
    comment_due_s: float = 0.0
    failures: int = 0
    retry_due_s: float = 0.0


@dataclass(slots=True)
class PublishedState:
    """The in-memory record of what was posted for one source. After a restart, the forge is queried.

    Attributes:
        denied: the kinds of call whose denial was reported, and `project` if that is unavailable.
    """

    due_s: float = 0.0
    pulls: dict[int, TrackedPull] = field(default_factory=dict)
    denied: set[str] = field(default_factory=set)


@dataclass(frozen=True, slots=True)
class ForgeWriter:
    """Makes the write calls to one GitSource's forge, as the leader, and reports a missing permission in an Event."""

    deps: ChecksDependencies
    obj: JsonObject
    published: PublishedState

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
        self._deps, self._published = writer.deps, writer.published
        self._source = source
        self._adapter = adapter
        self._project = project
        self._revision = revision
        self._request: FetchRequest | None = None

    async def run(self) -> float:
        """Check new pull request heads, post what changed, and return the seconds until the next poll.

        That is 0 if more heads are waiting than one pass may check.

        Raises:
            GitopsError: the forge is unreachable.
        """
        published, intervals = self._published, self._deps.intervals
        pulls = await self._adapter.list_open(self._source.spec.ref.branch or "", limit=MAX_PULLS)
        for pr in pulls:
            require_in_project(pr, self._project)
        published.pulls = {pr.number: published.pulls.get(pr.number) or TrackedPull() for pr in pulls}
        checks = CHECKS_PER_RECONCILE
        for pr in pulls:
            pull = published.pulls[pr.number]
            if self._is_check_due(pr, pull):
                if not checks:
                    return 0.0
                checks -= 1
                await self._check(pr, pull)
            await self._publish(pr, pull)
        return min((intervals.poll_s, *self._list_comment_delays(published.pulls.values())))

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

    def _is_check_due(self, pr: PullRequest, pull: TrackedPull) -> bool:
        """Return True if the head needs a check now. A new head, policy or recovery command resets its result."""
        accepted = self._source.status.accepted
        # The status is written before the revision is published, so they can differ briefly.
        is_current = accepted is not None and accepted.revision == self._revision.commit
        digest = accepted.policy_digest if accepted is not None and is_current else pull.policy_digest
        if (pull.head, pull.policy_digest, pull.recover_command) != (pr.head.sha, digest, self._recover_command):
            pull.recover_command = self._recover_command
            pull.head, pull.policy_digest, pull.status, pull.status_sent = pr.head.sha, digest, None, False
            pull.failures, pull.retry_due_s = 0, 0.0
        return pull.status is None and self._now_s() >= pull.retry_due_s

    async def _check(self, pr: PullRequest, pull: TrackedPull) -> None:
        try:
            report = await self._run_check(pr)
        except GitopsError as error:
            if error.code not in _HEAD_ERROR_CODES:
                self._postpone(pr, pull, format_error(error))
                return
            report = build_error_report(error)
        if report.unready:
            self._postpone(pr, pull, report.unready)
            return
        pull.status, pull.failures = build_check_status(report), 0
        if not is_own_proposal(pr):
            pull.comment = format_comment(
                report, head=pr.head.sha, base_branch=pr.base.branch, recover_command=pull.recover_command
            )

    def _postpone(self, pr: PullRequest, pull: TrackedPull, message: str) -> None:
        pull.failures += 1
        wait_s = compute_backoff_s(pull.failures, first_s=self._deps.intervals.poll_s, cap_s=_MAX_RETRY_S)
        pull.retry_due_s = self._now_s() + wait_s
        log.info("pull request not checked", source=str(self._revision.source), number=pr.number, error=message)

    async def _publish(self, pr: PullRequest, pull: TrackedPull) -> None:
        """Post a pull request's status and comment if they changed.

        A rejected token or a transient error is raised. Any other error is logged, and posting is retried much later.
        """
        try:
            await self._post_status(pr, pull)
            await self._post_comment(pr, pull)
        except (TokenRejected, TransientError):
            raise
        except GitopsError as error:
            later_s = self._now_s() + self._deps.intervals.denied_s
            pull.status_due_s = pull.comment_due_s = later_s
            log.warning("pull request not updated", source=str(self._revision.source), error=format_error(error))

    async def _post_status(self, pr: PullRequest, pull: TrackedPull) -> None:
        if pull.status is None or pull.status_sent or self._now_s() < pull.status_due_s:
            return
        state, text = pull.status

        async def send() -> None:
            await self._adapter.set_status(pr.head.sha, context=CONTEXT, state=state, text=text)

        pull.status_sent = await self._writer.send("statuses", send)
        if not pull.status_sent:
            pull.status_due_s = self._now_s() + self._deps.intervals.denied_s

    async def _post_comment(self, pr: PullRequest, pull: TrackedPull) -> None:
        if not pull.comment or pull.comment == pull.comment_sent or self._now_s() < pull.comment_due_s:
            return

        async def send() -> None:
            await self._adapter.put_comment(pr, marker=MARKER, text=pull.comment)

        posted = await self._writer.send("comments", send)
        if posted:
            pull.comment_sent = pull.comment
        pull.comment_due_s = self._now_s() + (
            self._deps.intervals.comment_s if posted else self._deps.intervals.denied_s
        )

    async def _run_check(self, pr: PullRequest) -> PullReport:
        trust, forge = self._source.spec.trust, self._source.spec.forge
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
        async with fetch_head(head, git=self._deps.git, clones=self._deps.clones) as repository:
            request = self._build_check_request(pr, repository=str(repository))
            return await check_with_live_configs(self._deps.checker.check, request, self._deps.client)

    def _build_check_request(self, pr: PullRequest, *, repository: str) -> PullCheckRequest:
        spec, metadata = self._source.spec, self._source.metadata
        assert spec.trust is not None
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
            reviews=tuple(parse_inspected_evidence(self._source.status).values()),
        )

    async def _build_fetch_request(self) -> FetchRequest:
        spec, client = self._source.spec, self._deps.client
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


async def check_with_live_configs(
    check: Callable[[PullCheckRequest], Awaitable[PullReport]], request: PullCheckRequest, client: KubeClient
) -> PullReport:
    """Check a pull request. If it starts to enforce device configs, check it again with their objects in the cluster.

    If the cluster cannot be read, return the first report, which says what is unknown.
    """
    report = await check(request)
    try:
        live = [
            (
                namespace,
                name,
                await _find_config(client, namespace or request.source[0], name, source=request.source),
            )
            for namespace, name in report.enforced[:MAX_ENFORCED]
        ]
    except GitopsError:
        return report
    return await check(replace(request, live_configs=tuple(live))) if live else report


async def _find_config(
    client: KubeClient, namespace: str, name: str, *, source: tuple[str, str]
) -> dict[str, Any] | None:
    """Return the cluster's device config of this name if a Sync of the GitSource `source` owns it, or None.

    The name is untrusted. The result lacks `managedFields`, `status.attempt` and `status.ownership`.
    """
    if not all(re.fullmatch(patterns.NAME, text) for text in (namespace, name)):
        return None
    # The manager may list these objects, but not get one.
    obj = None
    for resource in DEVICE_CONFIGS.values():
        with suppress(NotFound):
            listed = await client.collect(resource.path(namespace), keep=dict, field_selector=f"metadata.name={name}")
            if obj := next((item for item in listed.items if get_str(item, "metadata", "name") == name), None):
                break
    if obj is None or (owner := parse_owner(obj)) is None or (owner.namespace, owner.source) != source:
        return None
    # `attempt` has the token that confirms a pending commit.
    status = {key: value for key, value in get_object(obj, "status").items() if key not in ("attempt", "ownership")}
    metadata = {key: value for key, value in get_object(obj, "metadata").items() if key != "managedFields"}
    return {**obj, "metadata": metadata, "status": status}
