"""The Proposal controller: one pass per Proposal at a time, and one per source, since two of them share a repository.

What must be known before a push is written to the status first; the rest is written once at the end.  A finalizer keeps the object until
its pull request is closed, for ten minutes at most: a forge that is gone never holds a namespace.
"""

import asyncio
import math
from collections.abc import AsyncIterator, Callable, Iterable, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Final
from weakref import WeakValueDictionary

import pygit2
import structlog

from gitops_ctl.api.gitops import GitSource, Proposal, parse_git_source, parse_proposal
from gitops_ctl.api.names import (
    ANNOTATION_REOPEN_AT,
    ANNOTATION_WHY,
    FIELD_MANAGER,
    FIELD_MANAGER_STATUS,
    FINALIZER,
)
from gitops_ctl.core.clock import Clock, from_rfc3339
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import (
    BlockedError,
    Conflict,
    GitopsError,
    InternalError,
    NotFound,
    TransientError,
    Unavailable,
)
from gitops_ctl.core.ids import GroupVersionKind, NamespacedName, ObjectId
from gitops_ctl.core.jsonvalue import JsonObject, int_at, list_at, object_at, text_at
from gitops_ctl.forge import access
from gitops_ctl.forge.adapter import ForgeAdapter
from gitops_ctl.forge.asked import Asked, Outcome
from gitops_ctl.forge.branchname import branch_name
from gitops_ctl.forge.carrier import Carrier
from gitops_ctl.forge.content import edits_of
from gitops_ctl.forge.errors import AnswerRefused, TokenRejected
from gitops_ctl.forge.model import Action, Decision, Ended, Refresh, Remembered
from gitops_ctl.forge.ports import Ports, authorship_of, desk_of
from gitops_ctl.forge.summarise import NEEDS_A_PERSON, Found, durable, remembered_of, status_of
from gitops_ctl.forge.text import Told, by_hand
from gitops_ctl.git.url import parse_url
from gitops_ctl.kube.expectations import DEADLINE_S, has_reached
from gitops_ctl.kube.lease import LeadershipLost
from gitops_ctl.kube.statuswriter import swap_status

OPEN_POLL_S: Final = 60.0
"""An open pull request is looked at again at least this often; a new base tip wakes it earlier."""

REST_POLL_S: Final = 300.0
DELETION_S: Final = 600.0
MOVE_S: Final = 600.0
"""How long a Proposal that names another repository waits for the forge of the former one."""

LONGEST_WHY: Final = 32_000

log = structlog.get_logger(__name__)

Lookup = Callable[[NamespacedName], JsonObject | None]


@dataclass(slots=True)
class _Memory:
    """Of one Proposal between passes.

    Attributes:
        stored: the object as our last write left it; read until the cache shows that write, or long enough for that.
        written_s: when that write was answered, on the boot clock.
        token: of the last pass.
        rejected: the token that the forge refused; nothing is tried with it again.
        leaving_s: when the pull request in the former repository first could not be closed, on the boot clock.
    """

    stored: JsonObject = field(default_factory=dict)
    written_s: float = -math.inf
    token: str = ""
    rejected: str = ""
    leaving_s: float = math.inf

    def wrote(self, stored: JsonObject, clock: Clock) -> None:
        """Keep what a write left."""
        self.stored, self.written_s = stored, clock.boot_s()

    def newest(self, shown: JsonObject, *, now_s: float) -> JsonObject:
        """The object as the cache shows it, or as our own last write left it while the cache may be behind that.

        A cache that does not show a write for so long never will: its server was restored from before it.
        """
        if now_s - self.written_s >= DEADLINE_S:
            return shown
        if text_at(self.stored, "metadata", "uid") != text_at(shown, "metadata", "uid"):
            return shown
        versions = (text_at(tree, "metadata", "resourceVersion") for tree in (shown, self.stored))
        return shown if has_reached(next(versions), wanted=next(versions)) else self.stored


class ProposalController:
    """Reconciles Proposals."""

    def __init__(
        self,
        ports: Ports,
        *,
        lookup: Lookup,
        source: Lookup,
        all_proposals: Callable[[], Iterable[JsonObject]],
        allow_file: bool = False,
    ) -> None:
        """`lookup` and `source` read the informers' caches; `allow_file` is the local flag."""
        self._ports = ports
        self._lookup = lookup
        self._source = source
        self._all = all_proposals
        self._allow_file = allow_file
        self._memories: dict[NamespacedName, _Memory] = {}
        self._turns: WeakValueDictionary[NamespacedName, asyncio.Lock] = WeakValueDictionary()

    async def reconcile(self, key: NamespacedName) -> float | None:
        """One pass; gives the seconds until the next look.

        Raises:
            GitopsError: what ended it, after it was written to the status.
        """
        tree = self._lookup(key)
        if tree is None:
            self._memories.pop(key, None)
            return None
        memory = self._memories.setdefault(key, _Memory())
        tree = memory.newest(tree, now_s=self._ports.clock.boot_s())
        proposal = parse_proposal(tree)
        deleted = bool(text_at(tree, "metadata", "deletionTimestamp"))
        if deleted and FINALIZER not in list_at(tree, "metadata", "finalizers"):
            return None
        ended = self._ended(proposal, tree, deleted=deleted)
        if not deleted and self._is_over(proposal, tree) and not self._is_taken_over(proposal, tree, ended):
            return None
        turn = self._turn(NamespacedName(key.namespace, proposal.spec.source_ref.name))
        async with turn:
            if self._is_taken_over(proposal, tree, ended):
                return await self._rest(tree, proposal, memory)
            return await self._pass(tree, proposal=proposal, memory=memory, ended=ended)

    def _turn(self, source: NamespacedName) -> asyncio.Lock:
        found = self._turns.get(source)
        if found is None:
            found = self._turns[source] = asyncio.Lock()
        return found

    async def _pass(self, tree: JsonObject, *, proposal: Proposal, memory: _Memory, ended: Ended) -> float | None:
        if ended != "deleted":
            tree = await self._with_finalizer(tree, memory)
        found = await self._attempt(tree, proposal=proposal, memory=memory, ended=ended)
        if ended == "deleted":
            return await self._let_go(memory.stored or tree, found.error)
        await self._write(memory.stored or tree, found, memory=memory)
        if found.error is not None:
            raise found.error
        return self._next_look_s(proposal, found)

    async def _attempt(self, tree: JsonObject, *, proposal: Proposal, memory: _Memory, ended: Ended) -> Found:
        """What the pass found; errors of the world are a part of it."""
        before = remembered_of(proposal.status)
        memory.stored = tree
        carrier: Carrier | None = None
        hand = ""
        try:
            hand = by_hand(edits_of(proposal.spec.changes))
            source = self._source_of(proposal, proposal.spec.source_ref.name)
            asked = self._asked(proposal, tree, ended=ended, source=source)
            before = await self._moved_to(source, proposal, asked=asked, memory=memory)
            async with self._carrier(source, proposal, asked=asked, before=before, memory=memory) as carrier:
                outcome = await carrier.run()
            return Found(carrier.remembered, outcome, by_hand=hand, place=await self._place(source, carrier, outcome))
        except (LeadershipLost, InternalError):
            raise
        except TokenRejected as error:
            memory.rejected = memory.token
            problem: GitopsError = error
        except GitopsError as error:
            problem = error
        except (OSError, pygit2.GitError) as error:
            text = (
                f"the manager's own disk cannot be worked on: {error.strerror if isinstance(error, OSError) else error}"
            )
            problem = Unavailable(text, code=ErrorCode.UNAVAILABLE)
        remembered = carrier.remembered if carrier is not None else before
        log.info("proposal not carried out", proposal=str(NamespacedName.of(tree)), code=problem.code.label)
        return Found(remembered, error=problem, by_hand=hand if _is_for_a_person(problem) else "")

    @asynccontextmanager
    async def _carrier(
        self, source: GitSource, proposal: Proposal, *, asked: Asked, before: Remembered, memory: _Memory
    ) -> AsyncIterator[Carrier]:
        forge = await self._forge(source, memory)
        async with await desk_of(self._ports, source, allow_file=self._allow_file) as desk:
            carrier = Carrier(
                asked,
                desk=desk,
                forge=forge,
                by=await authorship_of(self._ports, source, proposal),
                remembered=before,
                record=lambda remembered: self._record(remembered, memory),
                clock=self._ports.clock,
            )
            try:
                yield carrier
            except AnswerRefused as error:
                # No edit of the Proposal cures it, and the next answer may be whole: polling and finalizer must outlast it.
                raise Unavailable(error.message, code=error.code, subject=error.subject, hint=error.hint) from error

    async def _moved_to(self, source: GitSource, proposal: Proposal, *, asked: Asked, memory: _Memory) -> Remembered:
        """What is remembered about the repository of `source`; a pull request in the one before it is closed first."""
        before = remembered_of(proposal.status)
        here = replace(before, source=source.metadata.name, repository=repository_key(source.spec.url))
        is_moved = before.repository not in ("", here.repository)
        why = await self._close_former(proposal, asked=asked, before=before, memory=memory) if is_moved else ""
        memory.leaving_s = math.inf
        if not is_moved:
            return here
        if why:
            note = (
                f"{before.url or before.repository} is not watched any more ({why}); close what is open there by hand"
            )
            self._ports.events.emit(memory.stored, type="Warning", reason="LeftBehind", action="Propose", note=note)
        return replace(here, phase="" if here.phase == "Open" else here.phase, number=0, url="", repository_id="")

    async def _close_former(self, proposal: Proposal, *, asked: Asked, before: Remembered, memory: _Memory) -> str:
        """Withdraw the change through the source that proposed it; why that is given up, empty when it is done."""
        if not (before.pushing or (before.head and before.phase in ("Pending", "Open"))):
            return ""
        ended = replace(asked, told=replace(asked.told, edits=()), ended="withdrawn", reopen="")
        try:
            former = self._source_of(proposal, before.source)
            if repository_key(former.spec.url) != before.repository:
                return "its source has another address now"
            async with self._carrier(former, proposal, asked=ended, before=before, memory=memory) as carrier:
                await carrier.run()
        except (LeadershipLost, InternalError):
            raise
        except GitopsError as error:
            now_s = self._ports.clock.boot_s()
            memory.leaving_s = min(memory.leaving_s, now_s)
            if isinstance(error, TransientError | Conflict) and now_s - memory.leaving_s < MOVE_S:
                raise
            return error.message
        return ""

    # -- what is asked -----------------------------------------------------------------------------------------------

    def _ended(self, proposal: Proposal, tree: JsonObject, *, deleted: bool) -> Ended:
        if deleted:
            return "deleted"
        if not proposal.spec.changes:
            return "withdrawn"
        if self._newer(proposal, tree):
            return "superseded"
        expires = proposal.spec.expires
        if expires and from_rfc3339(expires) <= self._ports.clock.wall():
            return "expired"
        return ""

    def _newer(self, proposal: Proposal, tree: JsonObject) -> tuple[JsonObject, ...]:
        """Younger Proposals of the same purpose for the same repository, however its address is spelt (fault P06)."""
        mine, spec = _age(tree), proposal.spec
        repository = self._repository(proposal.metadata.namespace, spec.source_ref.name)
        return tuple(
            other
            for other in self._all()
            if text_at(other, "metadata", "namespace") == proposal.metadata.namespace
            and text_at(other, "spec", "reason") == spec.reason
            and list_at(other, "spec", "changes")
            and not text_at(other, "metadata", "deletionTimestamp")
            and _age(other) > mine
            and self._repository(proposal.metadata.namespace, text_at(other, "spec", "sourceRef", "name")) == repository
        )

    def _repository(self, namespace: str, name: str) -> str:
        """What a source's repository is called, whichever source names it; the source's own name while it is not known."""
        tree = self._source(NamespacedName(namespace, name))
        url = text_at(tree, "spec", "url") if tree is not None else ""
        return repository_key(url) if url else name

    def _is_over(self, proposal: Proposal, tree: JsonObject) -> bool:
        """Whether a whole pass has ended what is asked now.  Nobody takes a superseded one back, so it must not begin again by itself."""
        status = object_at(tree, "status")
        is_current = int_at(status, "observedGeneration") == int_at(tree, "metadata", "generation")
        if not is_current or text_at(_ready(status), "status") != "True" or _unanswered(proposal, tree):
            return False
        # A merged one that still has changes is watched, lest somebody reverts it; another repository is noted in its status.
        if proposal.status.phase == "Merged" and not proposal.spec.changes:
            here = self._repository(proposal.metadata.namespace, proposal.spec.source_ref.name)
            return proposal.status.repository == here
        return proposal.status.phase == "Superseded"

    def _is_taken_over(self, proposal: Proposal, tree: JsonObject, ended: Ended) -> bool:
        """Whether a younger one goes on with the same branch: then this one touches nothing."""
        if ended not in ("superseded", "deleted", "withdrawn"):
            return False
        mine = branch_name(_subject(proposal), purpose=proposal.spec.reason)
        names = (
            branch_name(_subject(parse_proposal(other)), purpose=proposal.spec.reason)
            for other in self._newer(proposal, tree)
        )
        return mine in names

    async def _rest(self, tree: JsonObject, proposal: Proposal, memory: _Memory) -> float | None:
        if text_at(tree, "metadata", "deletionTimestamp"):
            return await self._let_go(tree, None)
        before = remembered_of(proposal.status)
        decision = Decision(Action.NOTHING, "Superseded", "Superseded", "a newer Proposal goes on with the branch")
        if before.phase == "Merged":
            decision = Decision(
                Action.NOTHING, "Merged", "Merged", "the base branch had the change; it is not watched any more"
            )
        remembered = replace(before, phase=decision.phase)
        await self._write(tree, Found(remembered, Outcome(decision)), memory=memory)
        return None

    def _asked(self, proposal: Proposal, tree: JsonObject, *, ended: Ended, source: GitSource) -> Asked:
        spec, proposer = proposal.spec, source.spec.proposer
        told = Told(
            subject=_subject(proposal),
            purpose=spec.reason,
            why=text_at(tree, "metadata", "annotations", ANNOTATION_WHY)[:LONGEST_WHY],
            edits=edits_of(spec.changes),
            notes=(),
            branch="",
            base="",
            expires=from_rfc3339(spec.expires) if spec.expires else None,
        )
        return Asked(
            told=told,
            operation=spec.subject.uid or proposal.metadata.uid,
            ended=ended,
            reopen=_unanswered(proposal, tree),
            refresh=Refresh(proposer.refresh) if proposer else Refresh.ON_CONFLICT,
        )

    # -- with what ---------------------------------------------------------------------------------------------------

    def _source_of(self, proposal: Proposal, name: str) -> GitSource:
        key = NamespacedName(proposal.metadata.namespace, name)
        tree = self._source(key)
        if tree is None:
            raise NotFound("the GitSource does not exist", code=ErrorCode.SOURCE_NOT_FOUND, subject=f"GitSource/{key}")
        source = parse_git_source(tree)
        if source.spec.suspend:
            raise BlockedError("the source is suspended", code=ErrorCode.SUSPENDED, subject=f"GitSource/{key}")
        if not source.spec.ref.branch:
            what = "the source follows a tag: there is no branch that a change could go into"
            raise BlockedError(what, code=ErrorCode.PROPOSER_MISSING, subject=f"GitSource/{key}")
        return source

    async def _forge(self, source: GitSource, memory: _Memory) -> ForgeAdapter | None:
        forge = source.spec.forge
        if forge is None or forge.provider == "plain":
            return None
        token = await access.read_forge_token(self._ports.client, source=source)
        place = f"GitSource/{source.metadata.namespace}/{source.metadata.name}"
        if not token:
            what = "spec.forge names no Secret with a token"
            raise BlockedError(what, code=ErrorCode.CREDENTIALS_MISSING, subject=place)
        if token == memory.rejected:
            raise TokenRejected("the forge has refused this token; nothing is tried until it changes", subject=place)
        memory.token, memory.rejected = token, ""
        ca = await access.read_authorities(self._ports.client, source=source)
        return self._ports.adapter(source, token, ca)

    async def _place(self, source: GitSource, carrier: Carrier, outcome: Outcome) -> str:
        """For plain Git: where the branch is, and how a person opens the change."""
        if outcome.decision.phase != "Open" or carrier.remembered.number:
            return ""
        url, branch = parse_url(source.spec.url, allow_file=True).display, carrier.remembered.branch
        text = f"branch pushed, open a change by hand: {branch} of {url} at {carrier.remembered.head}"
        return f"{text}\n{outcome.diff}" if outcome.diff else text

    # -- status ------------------------------------------------------------------------------------------------------

    async def _record(self, remembered: Remembered, memory: _Memory) -> None:
        """Store what must be known before a push; conditions stay."""
        self._ports.require_leader()
        tree = memory.stored
        status = {**object_at(tree, "status"), **durable(remembered)}
        stored = await swap_status(self._ports.client, self._ports.resource, tree, status, manager=FIELD_MANAGER_STATUS)
        if stored is not None:
            memory.wrote(stored, self._ports.clock)

    async def _write(self, tree: JsonObject, found: Found, *, memory: _Memory) -> None:
        self._ports.require_leader()
        previous = object_at(tree, "status")
        status = status_of(
            found,
            previous=previous,
            generation=int_at(tree, "metadata", "generation"),
            now=self._ports.clock.wall(),
        )
        stored = await swap_status(self._ports.client, self._ports.resource, tree, status, manager=FIELD_MANAGER_STATUS)
        memory.stored = tree
        if stored is not None:
            memory.wrote(stored, self._ports.clock)
            self._tell(tree, previous=previous, status=status)

    def _tell(self, tree: JsonObject, *, previous: JsonObject, status: JsonObject) -> None:
        """One Event for each change of the reason."""
        before, after = _ready(previous), _ready(status)
        if text_at(before, "reason") == text_at(after, "reason"):
            return
        reason, note = text_at(after, "reason"), text_at(after, "message")
        bad = text_at(after, "status") != "True" or reason in NEEDS_A_PERSON
        self._ports.events.emit(tree, type="Warning" if bad else "Normal", reason=reason, action="Propose", note=note)

    async def _with_finalizer(self, tree: JsonObject, memory: _Memory) -> JsonObject:
        finalizers = list(list_at(tree, "metadata", "finalizers"))
        if FINALIZER in finalizers:
            return tree
        stored = await self._set_finalizers(tree, [*finalizers, FINALIZER])
        if stored is None:
            memory.stored = tree
        else:
            memory.wrote(stored, self._ports.clock)
        return memory.stored

    async def _let_go(self, tree: JsonObject, error: GitopsError | None) -> float | None:
        """Let the object go; a forge that may answer soon is waited for, up to a bound."""
        since = from_rfc3339(text_at(tree, "metadata", "deletionTimestamp"))
        waited_s = (self._ports.clock.wall() - since).total_seconds()
        if isinstance(error, TransientError | Conflict) and waited_s < DELETION_S:
            raise error
        left = [item for item in list_at(tree, "metadata", "finalizers") if item != FINALIZER]
        await self._set_finalizers(tree, left)
        return None

    async def _set_finalizers(self, tree: JsonObject, finalizers: Sequence[object]) -> JsonObject | None:
        self._ports.require_leader()
        metadata = {
            "resourceVersion": text_at(tree, "metadata", "resourceVersion"),
            "finalizers": [str(item) for item in finalizers],
        }
        place = self._ports.resource.path(text_at(tree, "metadata", "namespace"), text_at(tree, "metadata", "name"))
        try:
            return await self._ports.client.patch_merge(place, {"metadata": metadata}, manager=FIELD_MANAGER)
        except NotFound:
            return None

    def _next_look_s(self, proposal: Proposal, found: Found) -> float:
        poll = OPEN_POLL_S if found.remembered.phase == "Open" else REST_POLL_S
        if not proposal.spec.expires:
            return poll
        left = (from_rfc3339(proposal.spec.expires) - self._ports.clock.wall()).total_seconds()
        return min(poll, max(left, 0.0)) if left > 0 else poll


def repository_key(url: str) -> str:
    """The same text for every spelling of a repository's address: https or ssh, with or without `.git` and closing slash."""
    place = parse_url(url, allow_file=True)
    return f"{place.host}{place.path.removesuffix('/').removesuffix('.git')}"


def _subject(proposal: Proposal) -> ObjectId:
    subject = proposal.spec.subject
    group = GroupVersionKind.of({"apiVersion": subject.api_version}).group
    return ObjectId(group, subject.kind, subject.namespace or "", subject.name)


def _unanswered(proposal: Proposal, tree: JsonObject) -> str:
    """A person's request to propose it again; empty when there is none, or it was answered."""
    requested = text_at(tree, "metadata", "annotations", ANNOTATION_REOPEN_AT)[:256]
    return requested if requested != (proposal.status.last_handled_reopen_at or "") else ""


def _age(tree: JsonObject) -> tuple[datetime, str]:
    return from_rfc3339(text_at(tree, "metadata", "creationTimestamp")), text_at(tree, "metadata", "name")


def _ready(status: JsonObject) -> JsonObject:
    found = (item for item in list_at(status, "conditions") if isinstance(item, dict) and item.get("type") == "Ready")
    return next(found, {})


def _is_for_a_person(error: GitopsError) -> bool:
    """Whether a person who makes the change by hand is helped by being told how."""
    return not isinstance(error, TransientError | Conflict)
