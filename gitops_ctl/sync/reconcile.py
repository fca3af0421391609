"""The work of one pass: load, look, plan, apply, prune, judge (gitops.md, section 1).  Facts in, an `Outcome` out.

`is_quiet` is the short way: equal inputs, nothing reported by an informer, nothing due.
"""

import math
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field

from gitops_ctl.api.sync import Sync
from gitops_ctl.api.watched import request_of
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.ids import GroupVersionKind, ObjectId
from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.kube.mapper import Discovery
from gitops_ctl.sync.apply import Target
from gitops_ctl.sync.cluster import NOTE_S, LiveCluster
from gitops_ctl.sync.converge import REPAIRS, Pass, converge, kinds_of
from gitops_ctl.sync.declared import identity_of, outdated, with_needs
from gitops_ctl.sync.drift import cooled, due_s
from gitops_ctl.sync.driftreport import describe, name_opponents
from gitops_ctl.sync.earlier import Earlier
from gitops_ctl.sync.listing import made_from_of
from gitops_ctl.sync.model import UNSEEN, Apply, Desired, DesiredState, Entry, Held, OwnerId, Seen, Unseen
from gitops_ctl.sync.passevents import tell_pass
from gitops_ctl.sync.plan import Drift, Facts, Plan, decide, plan
from gitops_ctl.sync.prune import said_anew
from gitops_ctl.sync.pruning import PruneContext, prune
from gitops_ctl.sync.recovery import load_record, write_again_if_gone
from gitops_ctl.sync.removal import Pruned
from gitops_ctl.sync.remove import Remover
from gitops_ctl.sync.summarise import Drifted, Outcome
from gitops_ctl.sync.unit import Memory, Tried
from gitops_ctl.sync.waiting import Waiting, judge_health
from gitops_ctl.sync.world import World
from gitops_ctl.trust.provenance import AcceptedRevision

MANY = 100
"""A pass with more applies than this says that it is at work before it is done."""

Progress = Callable[[Sync, JsonObject, Outcome], Awaitable[None]]


@dataclass(frozen=True, slots=True)
class Found:
    """What a pass begins with."""

    sync: Sync
    tree: JsonObject
    revision: AcceptedRevision
    memory: Memory
    forced: bool
    progress: Progress

    @property
    def made_from(self) -> tuple[object, ...]:
        return made_from_of(self.sync, self.revision)


def account_of(sync: Sync) -> str:
    """The user name of the ServiceAccount that a Sync acts as."""
    return f"system:serviceaccount:{sync.metadata.namespace}:{sync.spec.service_account_name}"


def is_quiet(world: World, sync: Sync, revision: AcceptedRevision, memory: Memory) -> bool:
    """Whether a pass would find nothing to do: the inputs are those of the last one, and nothing is due.

    Changes that informers reported are looked at one by one; most are of fields that are not ours.
    """
    if memory.done != made_from_of(sync, revision) or memory.record is None or memory.state is None:
        return False
    # A kind that was lost asks for a reading by name, also when a pass was at its end meanwhile (fault H18).
    if world.clock.boot_s() >= memory.due_s or memory.read_at_s == -math.inf:
        return False
    if not memory.dirty:
        return True
    if memory.waits or sync.spec.kube_config_secret_ref is not None:
        return False
    facts = Facts(memory.state, memory.entries, _eyes(world.clusters.local, memory), lambda _owner, _item: True)
    if all(_is_calm(item, facts, memory) for item in memory.dirty):
        memory.dirty.clear()
        return True
    return False


def _is_calm(item: ObjectId, facts: Facts, memory: Memory) -> bool:
    desired = facts.state.objects.get(item)
    if desired is None:
        return item not in memory.entries
    return item not in memory.held and item not in memory.heats and decide(desired, facts) is None


def _eyes(cluster: LiveCluster, memory: Memory) -> Callable[[Desired], Seen]:
    return lambda desired: look(cluster, memory, desired.id, desired.gvk)


def look(cluster: LiveCluster, memory: Memory, item: ObjectId, kind: GroupVersionKind) -> Seen:
    """What is known of an object: from an informer, else from the last reading by name."""
    seen = cluster.see(item, kind)
    if isinstance(seen, Unseen) and not cluster.is_watched(kind):
        return memory.read.get(item, UNSEEN)
    return seen


def look_at_doomed(cluster: LiveCluster, memory: Memory, entry: Entry, *, discovery: Discovery) -> Seen:
    """What a prune may rest on: nothing about kinds whose group discovery cannot show, whatever a cache says (H19).

    Without their scope the identity that a document means is not known either.
    """
    if any(group == entry.id.group for group, _ in discovery.unavailable):
        return UNSEEN
    return look(cluster, memory, entry.id, entry.gvk)


@dataclass(slots=True)
class _Work:
    """One pass in its steps; lives for one call of `work`."""

    world: World
    found: Found
    cluster: LiveCluster
    discovery: Discovery
    state: DesiredState
    earlier: Earlier
    others: dict[ObjectId, set[OwnerId]] = field(default_factory=dict)
    fights: dict[ObjectId, str] = field(default_factory=dict)
    postponed: list[Drift] = field(default_factory=list)
    again_s: float = 0.0

    @property
    def memory(self) -> Memory:
        return self.found.memory

    @property
    def now_s(self) -> float:
        return self.world.clock.boot_s()

    @property
    def interval_s(self) -> float:
        return to_seconds(self.found.sync.spec.interval)

    def sooner(self, seconds: float | None) -> None:
        if seconds is not None:
            self.again_s = min(self.again_s, max(0.0, seconds))

    def see(self, item: ObjectId, kind: GroupVersionKind) -> Seen:
        return look(self.cluster, self.memory, item, kind)

    def see_doomed(self, entry: Entry) -> Seen:
        return look_at_doomed(self.cluster, self.memory, entry, discovery=self.discovery)

    def lists(self, owner: OwnerId, item: ObjectId) -> bool:
        return owner.cluster != self.world.cluster_uid or owner in self.others.get(item, set())

    @property
    def remover(self) -> Remover:
        return Remover(self.cluster, account_of(self.found.sync), self.world.require)

    async def before(self, item: ObjectId) -> Desired | None:
        """What was last applied of an object: by this process, else by the one before it."""
        entry = self.memory.entries.get(item)
        known = self.memory.before.get(item)
        return known or (await self.earlier.declared(item, digest=entry.declared) if entry is not None else None)

    def new_pass(self) -> Pass:
        found, memory = self.found, self.memory
        revision = found.revision

        def go_on() -> bool:
            newest = self.world.listing.revision_of(found.sync)
            return newest is not None and newest.commit == revision.commit and not self.world.stopping()

        target = Target(
            client=self.cluster.client,
            mapper=self.cluster.mapper,
            clock=self.world.clock,
            account=account_of(found.sync),
            before=self.before,
            lists=self.lists,
            go_on=go_on,
            view=lambda desired, tree: self.cluster.view(desired.id, desired.gvk, tree),
        )
        return Pass(
            memory=memory,
            state=self.state,
            cluster=self.cluster,
            target=target,
            interval_s=self.interval_s,
            see=self.see,
            go_on=go_on,
            require=self.world.require,
            conditions=self.world.conditions,
            dry_run=found.sync.spec.dry_run,
            entries=dict(memory.entries),
        )


async def work(world: World, found: Found) -> tuple[Outcome, float]:
    """Do one pass.  Returns what it learned, and when to look again.

    Raises:
        GitopsError: a step cannot go on; what was done until then is in the inventory.
    """
    dirty, found.memory.dirty = found.memory.dirty, set()
    try:
        job = await _begin(world, found)
        own = await world.listing.awaited_document_of(found.sync, discovery=job.discovery)
        if member := outdated(found.sync, own):
            return await _follow_document(job, member), job.again_s
        planned = await _plan(job)
        run = job.new_pass()
        run.held.update({item.id: item for item in planned.held})
        await _apply(job, run, planned)
        pruned = await _prune(job, run)
        health = await judge_health(run, found.sync, made_from=found.made_from)
        drift = await _drift(job, planned, run)
    except BaseException:
        found.memory.dirty |= dirty
        raise
    outcome = _outcome(job, run, pruned, (health, drift))
    tell_pass(run, pruned=pruned, tree=found.tree, revision=found.revision, emit=world.emit)
    _remember(job, run, pruned, health)
    return outcome, job.again_s


async def _follow_document(job: _Work, member: str) -> Outcome:
    """Apply nothing but the Sync's own document with what that waits for, where it is in its folder; the changed Sync begins the next pass."""
    item, commit, run = identity_of(job.found.sync), job.found.revision.commit, job.new_pass()
    job.memory.done = ()
    job.sooner(10.0)
    planned = await _plan(job)
    due = with_needs(item, state=job.state)
    run.held.update({one.id: one for one in planned.held if one.id in due})
    await converge(run, [action for action in planned.applies if action.id in due])
    text = f"its document at {commit} has another {member}: nothing else is applied until that document is"
    requested = request_of(job.found.tree) if job.found.forced else ""
    if held := run.held.get(item):
        return Outcome(commit, (ErrorCode.OBJECTS_HELD, f"{text}; {held.why}: {held.message}"), requested=requested)
    return Outcome(commit, progress=text, requested=requested)


async def _begin(world: World, found: Found) -> _Work:
    """Load what Git asks for, what the inventory holds and what the cluster shows."""
    memory, sync = found.memory, found.sync
    cluster = await world.clusters.of(sync)
    discovery = await cluster.mapper.all()
    state = await world.listing.state_of(sync, revision=found.revision, discovery=discovery)
    if memory.record is None:
        await load_record(world, sync, memory=memory, tree=found.tree)
    await cluster.need(memory.key, kinds_of(state, memory.entries.values()))
    if state.unserved and (newer := await cluster.mapper.all()) is not discovery:
        # Only now the scope of a kind may be known, and with it the identity that a document means.
        state = await world.listing.state_of(sync, revision=found.revision, discovery=newer)
    memory.state = state
    job = _Work(world, found, cluster, await cluster.mapper.all(), state, _earlier(world, found, discovery))
    job.again_s = job.interval_s
    await _read_by_name(job)
    memory.minds_others = _has_unlisted(job) or (await world.listing.has_neighbours(sync) and _has_strangers(job))
    if memory.minds_others:
        job.others = await world.listing.listed_by_others(sync, discovery=job.discovery)
    return job


def _earlier(world: World, found: Found, discovery: Discovery) -> Earlier:
    async def load(commit: str) -> Mapping[ObjectId, Desired]:
        return await world.listing.asked_at(commit, sync=found.sync, revision=found.revision, discovery=discovery)

    status = found.sync.status
    return Earlier(load, commits=(status.last_attempted_revision or "", status.last_applied_revision or ""))


async def _read_by_name(job: _Work) -> None:
    """Secrets, kinds that nobody may watch and the stored record are read at each interval, or when a person asks."""
    memory = job.memory
    if memory.read_at_s is None:
        memory.read_at_s = job.now_s
    if not job.found.forced and job.now_s - memory.read_at_s < job.interval_s:
        job.sooner(memory.read_at_s + job.interval_s - job.now_s)
        return
    await write_again_if_gone(job.world, memory, tree=job.found.tree)
    unwatched = [entry for entry in memory.entries.values() if not job.cluster.is_watched(entry.gvk)]
    memory.read_at_s = job.now_s
    if unwatched:
        memory.read.update(await job.remover.read(unwatched))


def _has_unlisted(job: _Work) -> bool:
    """Whether something may be pruned, unless another Sync asks for it."""
    entries = job.memory.entries
    return len(entries) > len(job.state.objects) or not job.state.lists.issuperset(entries)


def _has_strangers(job: _Work) -> bool:
    """Whether a declared object is, or may be, another Sync's."""
    entries = job.memory.entries
    for item, desired in job.state.objects.items():
        seen = job.see(item, desired.gvk)
        if isinstance(seen, Unseen):
            if item not in entries:
                return True
        elif seen is not None and seen.owner and seen.owner != desired.owner.mark(item):
            return True
    return False


async def _plan(job: _Work) -> Plan:
    """Decide, and take out what is not to be tried now: refused with the same content, or repaired too often."""
    facts = Facts(
        job.state,
        job.memory.entries,
        lambda desired: job.see(desired.id, desired.gvk),
        job.lists,
        correct=job.found.sync.spec.drift == "Correct",
    )
    planned = plan(facts)
    memory = job.memory
    memory.heats = cooled(memory.heats, now_s=job.now_s)
    for item in [item for item in memory.held if item not in job.state.objects]:
        memory.release(item)
    held, applies = list(planned.held), []
    for action in planned.applies:
        tried = Tried.of(action.desired, job.see(action.id, action.desired.gvk))
        waiting = None if job.found.forced else memory.is_waiting(action.id, tried=tried, now_s=job.now_s)
        if waiting is not None:
            held.append(waiting)
        elif not _is_postponed(job, action):
            applies.append(action)
    await name_opponents(job.remover, memory)
    job.fights = {item: heat.manager for item, heat in memory.heats.items() if heat.fighting}
    return Plan(tuple(applies), planned.drift, tuple(held))


def _is_postponed(job: _Work, action: Apply) -> bool:
    wait_s = due_s(job.memory.heats.get(action.id), now_s=job.now_s) if action.why in REPAIRS else 0.0
    if wait_s > 0:
        job.postponed.append(Drift(action.desired, missing=False))
        job.sooner(wait_s)
    return wait_s > 0


async def _apply(job: _Work, run: Pass, planned: Plan) -> None:
    found = job.found
    if len(planned.applies) > MANY:
        text = f"applying {found.revision.commit}"
        await found.progress(found.sync, found.tree, Outcome(revision=found.revision.commit, progress=text))
    await converge(run, planned.applies)
    await _note_moves(run)
    for item in run.held.values():
        retry = job.memory.retries.get(item.id)
        if retry is not None:
            job.sooner(retry.due_s - job.now_s)
        elif item.code in (ErrorCode.DEPENDENCY_NOT_READY, ErrorCode.OWNED_ELSEWHERE):
            job.sooner(30.0)


async def _note_moves(run: Pass) -> None:
    moved = said_anew(run.state, run.entries)
    if moved:
        run.entries.update(moved)
        await run.save()


async def _prune(job: _Work, run: Pass) -> Pruned:
    context = PruneContext(job.found.sync, job.world.listing, job.discovery, job.remover, job.see_doomed, job.others)
    return await prune(job.world, context, run)


async def _drift(job: _Work, planned: Plan, run: Pass) -> list[Drifted]:
    """Drift that this pass leaves: reported only, postponed in a fight, or held."""
    if job.found.sync.spec.drift == "Report":
        open_ = list(planned.drift)
    else:
        held = [item for item in planned.drift if item.desired.id in run.held]
        open_ = [*held, *job.postponed]
    described = [await describe(run.target, item, memory=job.memory, see=job.see) for item in open_]
    return [item for item in described if item is not None]


def _outcome(job: _Work, run: Pass, pruned: Pruned, judged: tuple[Waiting, list[Drifted]]) -> Outcome:
    health, drift = judged
    memory = job.memory
    held = tuple(run.held.values())
    reported = job.found.sync.spec.drift == "Report" or bool(job.fights)
    outcome = Outcome(
        revision=job.found.revision.commit,
        complete=not run.interrupted,
        objects=len(job.state.objects) - sum(1 for item in held if item.id in job.state.objects),
        held=held,
        retrying=any(_may_go_by_itself(item, run) for item in held),
        drift=drift,
        reported=reported,
        fights=job.fights,
        recreated=sorted(run.recreated),
        checked=health.checked,
        waiting=health.waiting,
        failed=health.failed,
        shards=memory.shards,
        entries=len(memory.entries),
        troubles=tuple(f"{kind}: {text}" for kind, text in sorted(job.cluster.troubles(job.memory.key).items())),
        requested=request_of(job.found.tree) if job.found.forced else "",
        awaits_deletion=job.found.sync.spec.wait,
    )
    return pruned.add_to(outcome)


def _may_go_by_itself(item: Held, run: Pass) -> bool:
    soon = {found.id for found in run.applied if found.retry}
    return item.why == ErrorCode.DEPENDENCY_NOT_READY.reason or item.id in soon


def _remember(job: _Work, run: Pass, pruned: Pruned, health: Waiting) -> None:
    """What the next pass needs to know to be short."""
    memory = job.memory
    job.sooner(health.again_s)
    job.sooner(pruned.pending_s)
    if run.interrupted:
        job.sooner(0.0)
    if run.applied or pruned.report is not None:
        # Until then our own writes may have hidden a change that came together with them.
        job.sooner(NOTE_S)
    memory.waits = bool(health.waiting) or bool(pruned.terminating)
    memory.due_s = job.now_s + job.again_s
    memory.done = () if run.interrupted or pruned.unknown else job.found.made_from
