"""The GitSource controller: poll, fetch, judge, record, hand over; one pass per source at a time.

The order that everything rests on: the accepted revision is written to the status first and handed to the Syncs second
(gitops.md, section 4.5), so that no effect can come from a revision that a restarted manager would not know.
"""

import asyncio
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Final, Protocol

import structlog

from gitops_ctl.api.gitops import GitSource, parse_git_source
from gitops_ctl.api.names import FIELD_MANAGER_STATUS, POLICY_PATH
from gitops_ctl.api.watched import request_of
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import BlockedError, GitopsError, InternalError, NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.jsonvalue import JsonObject, int_at, object_at, text_at
from gitops_ctl.documents.index import DocumentCache
from gitops_ctl.forge import access
from gitops_ctl.git.repository import CloneCache, Collector
from gitops_ctl.git.transport import FetchLimits, FetchRequest, GitTransport, RemoteTip
from gitops_ctl.git.tree import TreeLimits
from gitops_ctl.git.url import parse_url
from gitops_ctl.kube.events import EventRecorder
from gitops_ctl.kube.expectations import has_reached
from gitops_ctl.kube.mapper import Resource
from gitops_ctl.kube.statuswriter import swap_status
from gitops_ctl.kube.transport import KubeClient
from gitops_ctl.source.acceptance import copy_facts, judged_facts, observe, range_request, without_verdict
from gitops_ctl.source.copies import needed_by, ref_of, tenant_of
from gitops_ctl.source.durable import acceptance_of, facts_of, first_seen_of, observed_of, silent_s_of
from gitops_ctl.source.events import tell_changes
from gitops_ctl.source.forge_reviews import ReaderOf
from gitops_ctl.source.judging import Judged, SourceCaches, holds, is_intact, judge
from gitops_ctl.source.memory import SLOW_S, Memory, Outdated, Work, has_slot
from gitops_ctl.source.model import Facts
from gitops_ctl.source.plan import PENDING_RETRY_S, next_poll_s, old_tip, retry_s, reviews_retry_s, stale_after_s
from gitops_ctl.source.reviewing import judge_reviewed
from gitops_ctl.source.summarise import IN_PROGRESS, error_text, status_of
from gitops_ctl.trust.chain import VERIFIER_VERSION, RangeRequest, VerdictCache
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions

PROGRESS_EVERY_S: Final = 10.0
"""A long range writes its counters at most this often (gitops.md, section 12.2)."""

SLOT_WAIT_S: Final = 1.0

_NOT_ACCEPTED: Final = ErrorCode.SOURCE_NOT_ACCEPTED.reason
_NOT_TRUSTED: Final = ErrorCode.SOURCE_NOT_TRUSTED.reason
_NOT_FOUND: Final = ErrorCode.SOURCE_NOT_FOUND.reason

log = structlog.get_logger(__name__)

Lookup = Callable[[NamespacedName], JsonObject | None]


class Git(GitTransport, Collector, Protocol):
    """What a source needs of Git: ask, fetch, and keep the copy small."""


@dataclass(frozen=True, slots=True)
class Ports:
    """Everything that a pass reaches the world through."""

    client: KubeClient
    resource: Resource
    git: Git
    clones: CloneCache
    revisions: AcceptedRevisions
    events: EventRecorder
    clock: Clock
    draw: Callable[[], float]
    require_leader: Callable[[], None]
    reviews: ReaderOf


@dataclass(frozen=True, slots=True)
class _Pass:
    """What a pass found: facts for the status, and what to hand over when they are stored.

    `is_final` when the same inputs would give the same verdict.  Not so when the accepted revision was looked at without asking
    the server, and when reviews were read and did not suffice: they are read again at each poll, because another one may come.
    """

    facts: Facts
    judged: Judged | None = None
    request: FetchRequest | None = None
    is_final: bool = False


class SourceController:
    """Reconciles GitSources.  `poke` asks for a poll now: what webhooks do."""

    def __init__(
        self,
        ports: Ports,
        *,
        lookup: Lookup,
        sources: Callable[[], Iterable[JsonObject]],
        documents: DocumentCache,
        allow_file: bool = False,
    ) -> None:
        """`lookup` and `sources` read the informer's cache; `documents` is shared with the Syncs; `allow_file` is the local flag."""
        self._ports = ports
        self._lookup = lookup
        self._sources = sources
        self._documents = documents
        self._allow_file = allow_file
        self._memories: dict[NamespacedName, Memory] = {}
        self._slow: list[str] = []
        """The namespace of each source at work whose last pass was slow to fail."""

    def notice(self, key: NamespacedName) -> None:
        """Take a change of the object into account at once, without a worker and without any I/O.

        A pass for an older spec stops waiting.  What was accepted for another object or under another `spec.trust` has no
        more effects (gitops.md, sections 4.5 and 23.4; fault X01).
        """
        tree, memory, revisions = self._live(key), self._memories.get(key), self._ports.revisions
        if memory is None:
            return
        is_same = tree is not None and text_at(tree, "metadata", "uid") == memory.uid
        if tree is not None and is_same and object_at(tree, "spec", "trust") == memory.trust:
            if int_at(tree, "metadata", "generation") > memory.generation:
                memory.outdate()
            return
        del self._memories[key]
        memory.outdate()
        if tree is None:
            revisions.withdraw(key, reason=_NOT_FOUND)
        elif not object_at(tree, "spec", "trust"):
            revisions.withdraw(key, reason=_NOT_TRUSTED)
        elif is_same and revisions.get(key) is not None:
            revisions.halt(key)
        else:
            revisions.withdraw(key, reason=_NOT_ACCEPTED)
        if memory.lease is not None:
            memory.lease.close()

    def poke(self, key: NamespacedName) -> None:
        """The next pass of this source polls, whatever its interval says."""
        if (memory := self._memories.get(key)) is not None:
            memory.poked = True

    async def webhook_secret(self, key: NamespacedName) -> bytes | None:
        """The secret that a delivery for this source must be signed with; None when it takes none."""
        tree = self._lookup(key)
        if tree is None:
            return None
        try:
            return await access.read_webhook_secret(self._ports.client, source=parse_git_source(tree))
        except GitopsError as error:
            log.warning("webhook secret not read", source=str(key), code=error.code.label)
            return None

    async def reconcile(self, key: NamespacedName) -> float | None:
        """One pass; gives the seconds until the next one.

        Raises:
            Refused: the object has wrong fields; nothing can be said in its status.
            TransientError, Conflict: the status could not be written; nothing was handed over, and the next pass polls.
        """
        self.notice(key)
        tree = self._live(key)
        if tree is None:
            self._ports.revisions.withdraw(key, reason=_NOT_FOUND)
            return None
        tree = self._newest(key, tree)
        source = parse_git_source(tree)
        generation = int_at(tree, "metadata", "generation")
        memory = self._memory_of(key, tree, source=source)
        if not self._is_due(memory, generation=generation, requested=request_of(tree)):
            return max(0.0, memory.poll_due_s - self._ports.clock.boot_s())
        # A change may be the cure, so it never waits for those that hang.
        is_slow = memory.is_slow and memory.generation == generation
        if is_slow and not has_slot(key.namespace, taken=self._slow):
            return SLOT_WAIT_S
        memory.hinted, memory.poked, memory.generation, memory.is_outdated = memory.poked, False, generation, False
        work = Work(key, tree, source, memory)
        with work.leases:
            if is_slow:
                self._slow.append(key.namespace)
                work.leases.callback(self._slow.remove, key.namespace)
            try:
                return await self._work(work)
            except Outdated:
                return 0.0
            except GitopsError:
                memory.poked = True
                raise

    async def _work(self, work: Work) -> float:
        memory = work.memory
        memory.follow_spec(work.source.spec)
        facts = self._remembered(work.source, memory=memory, requested=request_of(work.tree))
        found, delay_s = await self._attempt(work, facts)
        await self._record(work.tree, source=work.source, facts=found.facts, memory=memory)
        # A status that did not change was not written, so no conflict has told of a newer object.
        self.notice(work.key)
        if self._memories.get(work.key) is not memory:
            raise Outdated
        memory.facts = found.facts
        self._deliver(work, found)
        memory.poll_due_s = self._ports.clock.boot_s() + delay_s
        return delay_s

    def _deliver(self, work: Work, found: _Pass) -> None:
        """Tell the Syncs what the pass means to them; only after the status holds it."""
        key, memory, facts, revisions = work.key, work.memory, found.facts, self._ports.revisions
        held = revisions.get(key)
        if not facts.trusted:
            if revisions.state(key) != _NOT_TRUSTED:
                revisions.withdraw(key, reason=_NOT_TRUSTED)
        elif found.judged is not None and found.request is not None:
            memory.judged = ()
            self._hand_over(work.tree, found, memory=memory)
            if found.is_final and facts.observed is not None:
                tip = RemoteTip(facts.observed.revision, found.judged.tag)
                memory.judged = _inputs(memory, tip, copy=found.request.repository)
                accepted = (facts.accepted.revision,) if facts.accepted and found.judged.tree else ()
                memory.rests_on = (facts.observed.revision, *accepted)
        elif held is None:
            if revisions.state(key) != _NOT_ACCEPTED:
                revisions.withdraw(key, reason=_NOT_ACCEPTED)
        elif held.effects_allowed and not facts.effects_allowed:
            revisions.withdraw(key, reason=_NOT_ACCEPTED)

    def _live(self, key: NamespacedName) -> JsonObject | None:
        tree = self._lookup(key)
        return None if tree is None or text_at(tree, "metadata", "deletionTimestamp") else tree

    def _memory_of(self, key: NamespacedName, tree: JsonObject, *, source: GitSource) -> Memory:
        if key not in self._memories:
            interval_s, now = to_seconds(source.spec.interval), self._ports.clock.wall()
            self._memories[key] = Memory(
                text_at(tree, "metadata", "uid"),
                object_at(tree, "spec", "trust"),
                SourceCaches(VerdictCache(), self._documents),
                facts_of(source.status, trusted=source.spec.trust is not None),
                since_s=self._ports.clock.boot_s() - silent_s_of(source.status, interval_s=interval_s, now=now),
            )
        return self._memories[key]

    def _newest(self, key: NamespacedName, tree: JsonObject) -> JsonObject:
        """The object as the cache shows it, or as our own last write left it when the cache is behind that."""
        memory = self._memories.get(key)
        if memory is None or text_at(memory.stored, "metadata", "uid") != text_at(tree, "metadata", "uid"):
            return tree
        shown, written = (text_at(object, "metadata", "resourceVersion") for object in (tree, memory.stored))
        return tree if has_reached(shown, wanted=written) else memory.stored

    def _remembered(self, source: GitSource, *, memory: Memory, requested: str) -> Facts:
        """What the last pass found, with the durable part as it is stored: another manager may have moved it (H13)."""
        status = source.status
        facts = replace(
            memory.facts,
            suspended=source.spec.suspend,
            first_seen=first_seen_of(status),
            observed=observed_of(status),
            accepted=acceptance_of(status),
            requested_at=requested or memory.facts.requested_at,
            error=None,
        )
        if facts.accepted != memory.facts.accepted:
            memory.judged = ()
        return facts

    def _is_due(self, memory: Memory, *, generation: int, requested: str) -> bool:
        return (
            memory.poked
            or memory.generation != generation
            or requested not in ("", memory.facts.requested_at)
            or self._ports.clock.boot_s() >= memory.poll_due_s
        )

    async def _attempt(self, work: Work, facts: Facts) -> tuple[_Pass, float]:
        """What this pass found and the seconds until the next; no error of the world leaves."""
        source, memory = work.source, work.memory
        interval_s, began_s = to_seconds(source.spec.interval), self._ports.clock.boot_s()
        try:
            found = await (self._from_copy(work, facts) if source.spec.suspend else self._poll(work, facts))
            memory.failures = 0
            delay_s = self._pace(found.facts, memory=memory, interval_s=interval_s)
        except InternalError:
            raise
        except GitopsError as error:
            memory.failures += 1
            if error.code is ErrorCode.REPOSITORY_DAMAGED and work.copy is not None:
                self._ports.clones.discard(work.copy)
            found = await self._without_server(work, facts)
            found = replace(found, facts=replace(found.facts, error=error))
            delay_s = retry_s(error, failures=memory.failures, interval_s=interval_s, draw=self._ports.draw())
            log.info("source not polled", source=str(work.key), code=error.code.label, error=error_text(error))
        memory.is_slow = bool(memory.failures or memory.unread) and self._ports.clock.boot_s() - began_s >= SLOW_S
        silent_s = self._ports.clock.boot_s() - memory.since_s
        stale = not facts.suspended and silent_s > stale_after_s(interval_s)
        seen, now = found.facts.observed, self._ports.clock.wall()
        old = "" if facts.suspended else old_tip(source.spec.max_tip_age, first_seen=seen.at if seen else None, now=now)
        told = replace(found.facts, stale_since_s=silent_s if stale else None, old_tip=old)
        return replace(found, facts=told), delay_s

    def _pace(self, facts: Facts, *, memory: Memory, interval_s: float) -> float:
        delay_s = next_poll_s(interval_s, draw=self._ports.draw())
        if facts.verdict == IN_PROGRESS:
            return 0.0
        if memory.unread:
            asked_s = getattr(memory.unread_error, "retry_after_s", None)
            return reviews_retry_s(memory.unread, draw=self._ports.draw(), retry_after_s=asked_s)
        return min(delay_s, PENDING_RETRY_S) if facts.pending else delay_s

    async def _poll(self, work: Work, facts: Facts) -> _Pass:
        memory, git = work.memory, self._ports.git
        request = await self._fetch_request(work)
        # The cache folder, or a part of it, may be deleted at any time.
        if memory.judged and not await asyncio.to_thread(is_intact, request.repository, *memory.rests_on):
            memory.judged = ()
        # A push was announced: the fetch asks for the ref as well, and a process less is started.
        if not memory.hinted:
            tip = await memory.ask(partial(git.resolve, request))
            if tip.commit is None:
                ref = request.ref.full
                raise NotFound(f"the server has no {ref}", code=ErrorCode.REF_NOT_FOUND, subject=request.url.display)
            facts = observe(facts, commit=tip.commit, now=self._ports.clock.wall())
            if memory.judged == _inputs(memory, tip, copy=request.repository):
                memory.since_s = self._ports.clock.boot_s()
                return _Pass(facts)
        fetched = await memory.ask(partial(git.fetch, request))
        memory.since_s = self._ports.clock.boot_s()
        request = await self._collected(work, request)
        tip = RemoteTip(fetched.tip, fetched.tag)
        facts = observe(facts, commit=fetched.tip, now=self._ports.clock.wall())
        # Without trust the record stays as it is: when the same root comes back, a rewound branch is still one.
        if not facts.trusted or memory.judged == _inputs(memory, tip, copy=request.repository):
            return _Pass(facts)
        return await self._judge(work, request, tip=tip, facts=facts, is_polled=True)

    def _copy_request(self, work: Work) -> FetchRequest:
        """Address, ref and copy of the source; the copy stays until the pass is over, whoever collects meanwhile."""
        url = parse_url(work.source.spec.url, allow_file=self._allow_file)
        work.copy = work.leases.enter_context(self._ports.clones.lease(url, tenant=tenant_of(work.tree))).path
        return FetchRequest(url=url, repository=work.copy, ref=ref_of(work.tree))

    async def _fetch_request(self, work: Work) -> FetchRequest:
        source, spec, client = work.source, work.source.spec, self._ports.client
        return replace(
            self._copy_request(work),
            known=spec.trust.root.commit if spec.trust else None,
            credentials=await access.read_credentials(client, source=source),
            ca=await access.read_authorities(client, source=source),
            known_hosts=await access.read_known_hosts(client, source=source),
            limits=FetchLimits(
                objects=spec.limits.objects, bytes=spec.limits.bytes, timeout_s=to_seconds(spec.timeout)
            ),
            shallow_only=spec.trust is None,
        )

    async def _collected(self, work: Work, request: FetchRequest) -> FetchRequest:
        """The same request on a smaller copy, when the present one has grown (fault G11)."""
        clones = self._ports.clones
        keep = needed_by((work.tree, *self._sources()), tenant=tenant_of(work.tree))
        path = await work.memory.ask(partial(clones.collect, request, keep=keep, collector=self._ports.git))
        work.copy = work.leases.enter_context(clones.snapshot(path)).path
        return replace(request, repository=path)

    async def _without_server(self, work: Work, facts: Facts) -> _Pass:
        """After a pass that failed: whatever is wrong with the copy, the first error is the one that is told."""
        try:
            return await self._from_copy(work, facts)
        except GitopsError as error:
            log.info("local copy not usable", code=error.code.label)
            work.memory.judged = ()
            return _Pass(replace(facts, effects_allowed=False))

    async def _from_copy(self, work: Work, facts: Facts) -> _Pass:
        """While the server is not or cannot be asked: what was accepted is judged in the local copy, unless the Syncs have it.

        Drift repair at the accepted revision needs no server, and a new root needs none to stop the effects of what it does
        not contain.

        Raises:
            BlockedError: the copy does not have the accepted revision.
        """
        accepted, held = facts.accepted, self._ports.revisions.get(work.key)
        if accepted is None or not facts.trusted:
            return _Pass(facts)
        is_handed_over = held is not None and held.effects_allowed and held.commit == accepted.revision
        if held is not None and is_handed_over and await asyncio.to_thread(holds, held.store_path, held.commit):
            # What is pending waits for the next poll, and a suspended source has none.
            return _Pass(without_verdict(facts) if facts.suspended and facts.pending else facts)
        request = self._copy_request(work)
        if not await asyncio.to_thread(holds, request.repository, accepted.revision):
            text = f"{accepted.revision} is not in the local copy, so its Syncs repair nothing"
            raise BlockedError(text, code=ErrorCode.SUSPENDED, hint="resume the source; it can be suspended again")
        tip = RemoteTip(accepted.revision, accepted.tag or None)
        found = await self._judge(work, request, tip=tip, facts=facts, is_polled=False)
        return replace(found, facts=copy_facts(facts, judged=found.facts))

    async def _judge(
        self, work: Work, request: FetchRequest, *, tip: RemoteTip, facts: Facts, is_polled: bool
    ) -> _Pass:
        source, memory = work.source, work.memory
        asked = range_request(source, facts=facts, tip=tip, url=request.url.display, now=self._ports.clock.wall())
        limits = TreeLimits(entries=source.spec.limits.entries, depth=source.spec.limits.depth)
        read = self._ports.reviews(source)

        async def judge_once(wanted: RangeRequest) -> Judged:
            return await asyncio.to_thread(
                judge, request.repository, request=wanted, caches=memory.caches, limits=limits
            )

        found = await judge_reviewed(
            replace(asked, is_polled=is_polled),
            judge=judge_once,
            read=lambda merge: memory.ask(partial(read, merge)),
            known=memory.readings,
        )
        memory.readings = {each.evidence.merge: each for each in found.readings}
        memory.unread = memory.unread + 1 if found.failure is not None else 0
        memory.unread_error = found.failure
        facts = judged_facts(facts, judged=found.judged, request=found.request, readings=found.readings)
        may_be_reviewed = facts.refusal is not None and bool(found.readings)
        return _Pass(facts, found.judged, request, is_final=is_polled and not facts.pending and not may_be_reviewed)

    async def _record(self, tree: JsonObject, *, source: GitSource, facts: Facts, memory: Memory) -> None:
        """Write the status, and say in an Event what changed; a long range is not told with every pass."""
        now_s = self._ports.clock.boot_s()
        before = memory.facts
        moved = (facts.accepted, facts.observed) != (before.accepted, before.observed)
        if facts.verdict == IN_PROGRESS and not moved and now_s - memory.progress_s < PROGRESS_EVERY_S:
            return
        memory.progress_s = now_s
        self._ports.require_leader()
        status = status_of(
            facts,
            previous=object_at(tree, "status"),
            generation=memory.generation,
            interval_s=to_seconds(source.spec.interval),
            now=self._ports.clock.wall(),
        )
        ports = self._ports
        stored = await swap_status(ports.client, ports.resource, tree, status, manager=FIELD_MANAGER_STATUS)
        memory.stored = stored or memory.stored
        tell_changes(ports.events, tree, facts=facts, before=before)

    def _hand_over(self, tree: JsonObject, found: _Pass, *, memory: Memory) -> None:
        """Give the accepted revision to the Syncs; only after the status holds it."""
        judged, request, accepted = found.judged, found.request, found.facts.accepted
        assert judged is not None
        assert request is not None
        source = NamespacedName.of(tree)
        if accepted is None or not judged.tree:
            self._ports.revisions.withdraw(source, reason=_NOT_ACCEPTED)
            return
        before, memory.lease = memory.lease, self._ports.clones.snapshot(request.repository)
        self._ports.revisions.publish(
            AcceptedRevision(
                source=source,
                uid=text_at(tree, "metadata", "uid"),
                url=request.url.display,
                ref=request.ref.full,
                commit=accepted.revision,
                tree=judged.tree,
                store_path=request.repository,
                provenance=judged.provenance,
                generation=int_at(tree, "metadata", "generation"),
                trusted=True,
                effects_allowed=found.facts.effects_allowed,
                signer=found.facts.signer,
                policy_path=text_at(tree, "spec", "trust", "policyPath", default=POLICY_PATH),
            )
        )
        if before is not None:
            before.close()


def _inputs(memory: Memory, tip: RemoteTip, *, copy: Path) -> tuple[object, ...]:
    """Everything that a verdict depends on and that can change without a new process (fault X01).

    The generation of the copy is among it, so that the Syncs move on to a new one and the old one can go.
    """
    return (memory.generation, tip.commit, tip.tag, VERIFIER_VERSION, copy)
