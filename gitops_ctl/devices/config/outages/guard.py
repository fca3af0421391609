"""Asks the judge for the manager: which writes wait for a consent to an outage, and which for other writes."""

import asyncio
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field, replace
from typing import Final, NamedTuple, TypeAlias

import structlog
from msgspec import structs

from gitops_ctl.api.cisco.network_checks import ExpectedRoute
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName, sort_names
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.devices.config.declared_cables import list_declared_cables
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.model import OUTAGE, AbsentConfig, ConfigState, DeclaredConfig, OutageHold, WriteWindow
from gitops_ctl.devices.config.outages.begun import (
    Members,
    hold_until_planned,
    hold_until_written,
    list_finishing,
    list_written,
    name_written,
)
from gitops_ctl.devices.config.outages.consent import CONSENT_COMMAND, get_consent
from gitops_ctl.devices.config.outages.data_commits import DataCommits, FindDataCommits
from gitops_ctl.devices.config.outages.expected_routes import list_expected_routes
from gitops_ctl.devices.config.outages.files import FileCache, NetworkFiles
from gitops_ctl.devices.config.outages.judge import NetworkJudgement, NetworkQuestion, judge_network
from gitops_ctl.devices.config.outages.kept import JudgedNetwork, KeptHolds
from gitops_ctl.devices.config.outages.status import SwitchStatus, add_window, read_status
from gitops_ctl.devices.config.outages.text import describe_commit, describe_obstacle, describe_outages
from gitops_ctl.devices.config.outages.versions import ConfigVersion, ConfigWrite
from gitops_ctl.devices.config.plan.order import MutualWrites, WriteWait, plan_order
from gitops_ctl.devices.config.plan.stages import FleetStages
from gitops_ctl.devices.config.plan.state import FleetState
from gitops_ctl.devices.consequences.cabling import DeviceSample, NetworkCabling, build_network_cabling
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions

OpenStore: TypeAlias = Callable[[AcceptedRevision], AbstractContextManager[ObjectStore]]

_NO_SAMPLE: Final = DeviceSample()

log = structlog.get_logger(__name__)


class _BehindConfig(NamedTuple):
    """A configuration whose device may not have the spec in Git. `commit` introduced that spec.

    `writing` is the commit of an earlier spec that is being written to the device.
    """

    version: ConfigVersion
    status: SwitchStatus
    commit: str
    is_enforced: bool
    has_window_consent: bool
    void_reason: str
    writing: str = ""


@dataclass(frozen=True, slots=True)
class _Inputs:
    """All that decides about the configurations of one GitSource in one namespace. `commit` has their facts."""

    commit: str
    versions: frozenset[ConfigVersion]
    consenting: frozenset[ConfigVersion]
    behind: frozenset[_BehindConfig]
    samples: Mapping[str, DeviceSample]
    graph: str

    def is_rest_of(self, earlier: _Inputs) -> bool:
        """Return True if all that differs from earlier inputs is that some of their writes are done."""
        is_same_network = replace(self, behind=earlier.behind) == earlier
        done = earlier.behind - self.behind
        return is_same_network and self.behind <= earlier.behind and all(item.is_enforced for item in done)

    def build_cabling(self) -> NetworkCabling:
        identities = {sample.aliases.serial: name for name, sample in self.samples.items()}
        return build_network_cabling(self.samples, list_declared_cables(self.graph, identities))


class _Answer(NamedTuple):
    holds: Mapping[str, OutageHold]
    mutual: Sequence[MutualWrites]
    routes: Mapping[str, tuple[ExpectedRoute, ...]]
    harmful: Mapping[str, frozenset[str]]


@dataclass(slots=True)
class _Memory:
    """The last inputs of one network with their answer by the name of the configuration, and what was read for it."""

    inputs: _Inputs | None = None
    holds: Mapping[str, OutageHold] = field(default_factory=dict)
    mutual: Sequence[MutualWrites] = ()
    routes: Mapping[str, tuple[ExpectedRoute, ...]] = field(default_factory=dict)
    harmful: Mapping[str, frozenset[str]] = field(default_factory=dict)
    circles: dict[frozenset[tuple[ConfigVersion, str]], list[Sequence[str]]] = field(default_factory=dict)
    cache: FileCache = field(default_factory=FileCache)
    data_commits: DataCommits = field(default_factory=DataCommits)


class OutageGuard:
    """Has the writes that are due judged before any of them is granted.

    It reads what Git declares, and not the live specs. So it knows all of a commit while the Sync still applies it.
    """

    def __init__(
        self,
        revisions: AcceptedRevisions,
        open_store: OpenStore,
        documents: DocumentCache,
        find_data_commits: FindDataCommits,
    ) -> None:
        self._find_data_commits = find_data_commits
        self._revisions = revisions
        self._open_store = open_store
        self._documents = documents
        self._memories: dict[tuple[NamespacedName, str], _Memory] = {}
        self._routes: dict[NamespacedName, tuple[ExpectedRoute, ...]] = {}
        self._kept: dict[tuple[NamespacedName, str], KeptHolds] = defaultdict(KeptHolds)

    def get_expected_routes(self) -> Mapping[NamespacedName, tuple[ExpectedRoute, ...]]:
        """Return what the network check expects of each write that the last `read_holds` has judged."""
        return self._routes

    async def read_holds(self, fleet: FleetState, graph: str) -> dict[NamespacedName, OutageHold]:
        """Return the configurations that wait. `graph` has the links that the fleet policy declares.

        Raises:
            GitopsError: a repository cannot be read. No write may be granted then.
        """
        # Devices are judged together if one GitSource declares them in one namespace.
        networks: dict[tuple[NamespacedName, str], list[tuple[ConfigState, DeclaredConfig]]] = defaultdict(list)
        for config in fleet.configs:
            if (declared := fleet.declarations.get(config.key)) and declared.source and declared.blob:
                networks[declared.source, config.key.namespace].append((config, declared))
        self._memories = {key: self._memories.get(key) or _Memory() for key in networks}

        holds: dict[NamespacedName, OutageHold] = {}
        self._routes = {}
        for (source, namespace), members in networks.items():
            # Nothing is held unless a guarded device lacks its spec. That spares an idle fleet all further work.
            behind = [member for member in members if _may_lack_spec(*member)]
            revision = self._revisions.get(source)
            if revision is None:
                continue
            if not any(declared.holds_outages for _, declared in behind):
                if not fleet.absent:
                    self._kept.pop((source, namespace), None)
                continue

            inputs = _collect_inputs(fleet, revision, namespace, members, behind=behind, graph=graph)
            memory = self._memories[source, namespace]
            await self._answer(memory, inputs, revision)
            if await memory.data_commits.search(self._find_data_commits, revision):
                memory.inputs = None  # the holds name other commits now
                await self._answer(memory, inputs, revision)
            samples = {item.device: inputs.samples.get(item.device, _NO_SAMPLE) for item in inputs.versions}
            judged = JudgedNetwork(memory.holds, memory.harmful, samples)
            kept = self._kept[source, namespace]
            outages = kept.keep(judged, members, behind=behind)
            unsampled = kept.wait_for_samples(judged, behind, fleet.now)
            held = {**dict(hold_until_planned(memory.mutual, behind)), **unsampled, **outages}
            if outages:
                held |= dict(name_written(outages, members))
                held |= dict(hold_until_written(outages, behind))
                finishing = list_finishing(outages, members, await self._find_circles(memory, members, revision))
                held = {name: hold for name, hold in held.items() if name not in finishing}
            holds |= {NamespacedName(namespace, name): hold for name, hold in held.items()}
            self._routes |= {NamespacedName(namespace, name): own for name, own in memory.routes.items()}
        return holds

    async def _answer(self, memory: _Memory, inputs: _Inputs, revision: AcceptedRevision) -> None:
        """Put the answer into `memory`. Writes that were all found free stay so while they are carried out."""
        earlier = memory.inputs
        if inputs != earlier and (earlier is None or memory.holds or not inputs.is_rest_of(earlier)):
            answer = await asyncio.to_thread(self._judge, memory, inputs, revision)
            memory.holds, memory.mutual, memory.routes, memory.harmful = answer
            memory.inputs = inputs
            memory.circles = {}

    async def _find_circles(self, memory: _Memory, members: Members, revision: AcceptedRevision) -> list[Sequence[str]]:
        """Return the devices that relied on each other before the first writes of the commits that are held now."""
        written = frozenset(
            (get_version(*member), member[1].commit or "") for member in list_written(memory.holds, members)
        )
        if written and written not in memory.circles:
            memory.circles[written] = await asyncio.to_thread(self._judge_order, memory, dict(written), revision)
        return memory.circles.get(written, [])

    def _judge_order(
        self, memory: _Memory, written: Mapping[ConfigVersion, str], revision: AcceptedRevision
    ) -> list[Sequence[str]]:
        assert memory.inputs is not None
        with self._open_store(revision) as store:
            question = _build_question(memory.inputs, revision, store)
            earlier = {item.name: SwitchStatus(store.links(commit).parents[0]) for item, commit in written.items()}
            question = replace(question, statuses={**question.statuses, **earlier}, with_risks=False)
            due = judge_network(NetworkFiles(store, self._documents, memory.cache), question).due
            return [circle.devices for circle in plan_order(due, held=()).mutual] if due else []

    def _judge(self, memory: _Memory, inputs: _Inputs, revision: AcceptedRevision) -> _Answer:
        behind = {item.version: item for item in inputs.behind}
        with self._open_store(revision) as store:
            files = NetworkFiles(store, self._documents, memory.cache)
            question = _build_question(inputs, revision, store)
            judgement = judge_network(files, question)
            holds = dict(_list_overtaking(files, inputs))
            holds |= dict(_list_holds(judgement, question, behind, store, memory.data_commits))
            routes = list_expected_routes(judgement)

        for version in judgement.unjudged:
            log.warning("write not judged for outages: its earlier spec is not in Git", file=version.path)
        memory.cache.keep({*inputs.versions, *(old for old, _ in (*judgement.writes, *judgement.kept))})
        return _Answer(holds, judgement.order.mutual, routes, judgement.consented)


def _collect_inputs(
    fleet: FleetState, revision: AcceptedRevision, namespace: str, members: Members, *, behind: Members, graph: str
) -> _Inputs:
    # A switch is part of the network also while its object is missing.
    absent = [
        item for key, item in fleet.absent.items() if (item.source, key.namespace) == (revision.source, namespace)
    ]
    stages = FleetStages(fleet)
    devices = ((key.name, device) for key, device in fleet.devices.items() if key.namespace == namespace)
    return _Inputs(
        commit=revision.commit,
        versions=frozenset((*(get_version(*member) for member in members), *(item.version for item in absent))),
        consenting=frozenset(get_version(config, own) for config, own in members if own.has_outage_consent),
        behind=frozenset(
            (*(_describe_behind(fleet, stages, *member) for member in behind), *map(_describe_absent, absent))
        ),
        samples={name: device.sample.drop_stale(fleet.now) for name, device in devices},
        graph=graph,
    )


def _build_question(inputs: _Inputs, revision: AcceptedRevision, store: ObjectStore) -> NetworkQuestion:
    ignoring = {item.version for item in inputs.behind if item.has_window_consent}
    return NetworkQuestion(
        commit=revision.commit,
        versions=sorted(inputs.versions),
        statuses={item.version.name: item.status for item in inputs.behind},
        is_signed=lambda version, _consent: version in inputs.consenting,
        # The clone ends at the trust root, which can be moved.
        choose_base=lambda base: base if store.contains(base) else revision.provenance.root or base,
        ignores_window=ignoring.__contains__,
        read_cabling=inputs.build_cabling,
        with_risks=True,
    )


def _list_overtaking(files: NetworkFiles, inputs: _Inputs) -> Iterator[tuple[str, OutageHold]]:
    """Yield the configurations of a commit that takes back a part of a write under way. They wait for its result."""
    writing: dict[str, list[str]] = defaultdict(list)
    for item in inputs.behind:
        sent = (
            files.find_version(item.writing, item.version, tree=files.find_tree(inputs.commit))
            if item.writing
            else None
        )
        if sent is not None and files.may_worsen(ConfigWrite(sent, item.version)):
            writing[item.commit].append(item.version.device)

    for item in inputs.behind:
        if devices := writing.get(item.commit):
            message = f"waiting for the end of the write of an earlier commit to {format_list(sort_names(devices))}"
            yield item.version.name, OutageHold(message, reason=GrantReason.OTHER_WRITE_FIRST)


def _may_lack_spec(config: ConfigState, declared: DeclaredConfig) -> bool:
    """Return False if the device has had the spec in Git, as one that only needs a repair has."""
    has_spec = not declared.is_outdated and (config.is_settled or config.is_in_sync)
    return not has_spec and bool(config.base_commit)


def get_version(config: ConfigState, declared: DeclaredConfig) -> ConfigVersion:
    """Return the version of a configuration that Git declares."""
    return ConfigVersion(declared.file, declared.blob, config.key.name, declared.device)


def _describe_behind(
    fleet: FleetState, stages: FleetStages, config: ConfigState, declared: DeclaredConfig
) -> _BehindConfig:
    device = fleet.get_device(config)
    status = read_status(config)
    window = fleet.windows.get(config.key, WriteWindow())
    if declared.emergency:
        status = structs.replace(status, needs_no_consent=declared.emergency.is_return)
        window = declared.emergency.select_window(window)
    status = add_window(status, window)
    if stages.is_waiting(config):
        status = structs.replace(status, delay="it waits for an earlier stage")
    if device.is_upgrading:
        status = structs.replace(status, delay="a software rollout holds it")
    sent = config.grant.commit if config.grant and config.grant.state == "Granted" and config.is_changing else None
    return _BehindConfig(
        version=get_version(config, declared),
        status=status,
        commit=declared.commit or "",
        is_enforced=declared.drift_policy == "revert",
        has_window_consent=declared.has_window_consent,
        void_reason=declared.void_consents.get(OUTAGE, ""),
        writing=sent if sent and sent != declared.commit else "",
    )


def _describe_absent(absent: AbsentConfig) -> _BehindConfig:
    status = SwitchStatus(absent.base, delay="its Sync has yet to create its object again")
    return _BehindConfig(absent.version, status, commit="", is_enforced=False, has_window_consent=False, void_reason="")


def _list_holds(
    judgement: NetworkJudgement,
    question: NetworkQuestion,
    behind: Mapping[ConfigVersion, _BehindConfig],
    store: ObjectStore,
    data_commits: DataCommits,
) -> Iterator[tuple[str, OutageHold]]:
    """Yield each configuration that waits, by its name."""
    due: dict[str, list[ConfigVersion]] = defaultdict(list)
    for _, new in judgement.writes:
        due[new.device].append(new)

    def choose_parent(version: ConfigVersion) -> str:
        # The commit of the spec keeps the text the same over other commits. But a void consent needs another text.
        is_given = behind[version].commit[:12] in get_consent(judgement.files.read_object(version))
        return question.commit if is_given else behind[version].commit

    consents = judgement.format_consents(choose_parent)
    void_reason = next((behind[new].void_reason for _, new in judgement.harmful if behind[new].void_reason), "")
    for hold in judgement.holds:
        commits = tuple(judgement.list_commits(hold.outages))
        outage = describe_outages(hold.outages)
        named = data_commits.list_commits(judgement, hold.outages)
        names = format_list([describe_commit(store, commit) for commit in named], limit=2)
        for version in (version for device in hold.devices for version in due[device]):
            is_later = judgement.is_behind(version.device, commits)
            message = _describe_later(outage, names) if is_later else _describe_hold(outage, names, void_reason)
            consent = consents.get(version, "")
            yield version.name, OutageHold(message, commits, consent, is_behind=is_later, data_commits=named)

    for device, wait in judgement.order.waits.items():
        for version in due[device]:
            message = _describe_wait(wait, judgement.obstacles)
            yield version.name, OutageHold(message, reason=wait.reason, first=tuple(wait.first))


def _describe_hold(outage: str, names: str, void_reason: str) -> str:
    origin = f"commit {names}: " if names else ""
    void = f" (the consent in Git does not count: {void_reason})" if void_reason else ""
    return (
        f"{origin}the change {outage}; commit a fix or a revert, or run `{CONSENT_COMMAND}` and sign the change{void}"
    )


def _describe_later(outage: str, names: str) -> str:
    """Return the message for a change that only waits behind others. The authors of both commits read it."""
    return (
        f"a later change waits behind the commit {names}, which {outage}; "
        "revert that commit, or have its author consent to the outage"
    )


def _describe_wait(wait: WriteWait, obstacles: Mapping[str, str]) -> str:
    text = f"waiting for the write of {format_list(wait.first)}, after which this device is written automatically"
    obstacle = f"; {describe_obstacle(wait, obstacles)}" if wait.obstructed else ""
    return f"{text}{obstacle}. Writing this device first {describe_outages([wait.outage])}"
