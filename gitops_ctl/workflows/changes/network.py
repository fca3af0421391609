"""Put a commit of a checkout or a pull request before the judge of outages, and select what a preview says of it."""

import posixpath
import stat
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache, cached_property
from pathlib import Path

from gitops_ctl.core.repository.history import is_ancestor
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import walk_tree
from gitops_ctl.devices.config.declared_cables import list_declared_cables
from gitops_ctl.devices.config.outages.consent import has_window_consent
from gitops_ctl.devices.config.outages.data_commits import SuspectCommit, list_suspects
from gitops_ctl.devices.config.outages.files import FileSummary, NetworkFiles
from gitops_ctl.devices.config.outages.judge import NetworkJudgement, NetworkQuestion, judge_network
from gitops_ctl.devices.config.outages.kept import predict_kept_holds
from gitops_ctl.devices.config.outages.status import SwitchStatus
from gitops_ctl.devices.config.outages.versions import ConfigVersion, ConfigWrite
from gitops_ctl.devices.config.plan.order import MutualWrites, WriteWait
from gitops_ctl.devices.consequences.analysis import find_consequences
from gitops_ctl.devices.consequences.cabling import DeviceSample, NetworkCabling, build_network_cabling
from gitops_ctl.devices.consequences.filters.edits import ListEdit, find_list_edits
from gitops_ctl.devices.consequences.model import Consequence
from gitops_ctl.documents.check.cache import CheckCache, compute_program_key
from gitops_ctl.documents.files.selection import is_document_name


@dataclass(frozen=True, slots=True)
class NetworkAnswer:
    """What a preview says of one namespace.

    Attributes:
        versions: the configurations of the devices that it names.
        guarded: the outages that need a consent.
        held: those of them that have none, and that the change adds or waits for.
        inherited: the names of those that the controller holds already.
        inherited_suspects, added_suspects: the commits behind those, and behind the other held ones.
        kept_commits: those that the change waits behind, and whose outage no sample shows at present.
        consents: for each configuration that has to consent, the annotation that releases the other ones.
        list_edits: what the change does to the access lists that are applied.
        waits: by device, the other writes that it waits for. `obstacles` says why some of those cannot go now.
    """

    namespace: str
    consequences: Sequence[Consequence] = ()
    versions: Sequence[ConfigVersion] = ()
    guarded: Sequence[Consequence] = ()
    held: Sequence[Consequence] = ()
    consents: Mapping[ConfigVersion, str] = field(default_factory=dict)
    inherited: Collection[str] = ()
    inherited_suspects: Sequence[SuspectCommit] = ()
    added_suspects: Sequence[SuspectCommit] = ()
    kept_commits: Sequence[str] = ()
    held_devices: Collection[str] = ()
    waits: Mapping[str, WriteWait] = field(default_factory=dict)
    obstacles: Mapping[str, str] = field(default_factory=dict)
    mutual: Sequence[MutualWrites] = ()
    list_edits: Sequence[ListEdit] = ()


@dataclass(frozen=True, kw_only=True)
class DraftJudgement:
    """The judgement of a commit that the controller does not have yet, beside that of the commit which it has.

    Attributes:
        devices: those that the commit changes.
        unenforced: what the commit would do if it were also written to those that are only compared.
        history: the commit on which a consent would be given.
        released: the other configurations, whose earlier write is held or waits for a person until this commit.
        kept: the devices that stay held while a sample is missing, with the commits that hold them.
    """

    namespace: str
    versions: Sequence[ConfigVersion]
    devices: frozenset[str]
    draft: NetworkJudgement
    accepted: NetworkJudgement
    unenforced: Sequence[Consequence]
    list_edits: Sequence[ListEdit]
    history: str
    released: Sequence[ConfigVersion] = ()
    kept: Mapping[str, Sequence[str]] = field(default_factory=dict)

    @property
    def held_devices(self) -> frozenset[str]:
        return self.devices & {*self.kept, *(device for hold in self.draft.holds for device in hold.devices)}

    @property
    def waits(self) -> dict[str, WriteWait]:
        devices = (self.devices | {version.device for version in self.released}).difference(self.kept)
        return {device: wait for device, wait in self.draft.order.waits.items() if device in devices}

    def build_answer(self, waves: Sequence[Collection[str]]) -> NetworkAnswer:
        """Return what the commit is to blame for or waits for. `waves` is the order of its devices, if that is known."""
        draft = self.draft
        inherited = {outage.name for outage in self.accepted.held}
        awaited = {item for hold in draft.holds if not self.devices.isdisjoint(hold.devices) for item in hold.outages}
        held = [item for item in draft.held if item in awaited or item.name not in inherited]

        # What earlier commits do to other devices is not this commit's to tell.
        known = set(map(_identify, self.accepted.consequences))
        found = [item for item in self._list_consequences(waves) if _identify(item) not in known or self._causes(item)]
        shown = {_identify(item): item for item in (*self.unenforced, *held, *found)}

        mutual = [item for item in draft.order.mutual if not self.devices.isdisjoint(item.devices)]
        named = {cause.device for item in shown.values() for cause in item.causes}
        named.update(device for item in mutual for device in item.devices)
        return NetworkAnswer(
            self.namespace,
            consequences=list(shown.values()),
            versions=[version for version in self.versions if version.device in named],
            guarded=[item for item in draft.guarded if _identify(item) in shown],
            held=held,
            consents=draft.format_consents(lambda _version: self.history, without=inherited),
            inherited=inherited,
            inherited_suspects=self._list_inherited_suspects({item.name for item in held}),
            added_suspects=list_suspects(draft, [item for item in held if item.name not in inherited]),
            kept_commits=[commit for device in sorted(self.devices) for commit in self.kept.get(device, ())],
            held_devices=self.held_devices,
            waits=self.waits,
            obstacles=draft.obstacles,
            mutual=mutual,
            list_edits=self.list_edits,
        )

    def _list_consequences(self, waves: Sequence[Collection[str]]) -> Sequence[Consequence]:
        due = self.draft.due
        if due is None or len(waves) <= 1:
            return self.draft.consequences
        # The writes of earlier commits are taken to come first.
        first = {*waves[0], *(due.after.keys() - self.devices)}
        return find_consequences(due.before, due.after, due.cabling, [first, *waves[1:]], due.declared)

    def _causes(self, item: Consequence) -> bool:
        return any(cause.device in self.devices for cause in item.causes)

    def _list_inherited_suspects(self, names: Collection[str]) -> list[SuspectCommit]:
        return list_suspects(self.accepted, [item for item in self.accepted.held if item.name in names])


def _list_stopped(judgement: NetworkJudgement) -> set[str]:
    """Return the devices that are held, or that rely on a write which needs a person."""
    relying = {device for device, wait in judgement.order.waits.items() if wait.is_blocked}
    return relying.union(*(hold.devices for hold in judgement.holds))


def _identify(item: Consequence) -> Consequence:
    """Return a consequence without the positions of its causes, which other edits of the data can move."""
    return item._replace(causes=tuple(cause._replace(pointer="") for cause in item.causes))


def is_in_history(store: ObjectStore, commit: str, history: str) -> bool:
    """Return False for a commit that a checkout lacks, because it is behind."""
    return bool(commit and history) and store.contains(commit) and is_ancestor(store, commit, history)


class NetworkJudge:
    """Asks the judge about one namespace of a commit. The cache of a `checkout` spares parsing all devices' files.

    A repository may have one name for several clusters. The file nearest to the versions in `near` then counts.
    """

    def __init__(  # noqa: PLR0913 - each is an input of the judge
        self,
        files: NetworkFiles,
        commit: str,
        *,
        namespace: str,
        default_namespace: str,
        near: Sequence[ConfigVersion],
        samples: Mapping[str, DeviceSample],
        checkout: Path | None,
    ) -> None:
        self._files = files
        self._commit = commit
        self._namespace = namespace
        self._samples = samples
        self._summaries = summarize_commit(files, commit, checkout=checkout)
        self._versions = _select_versions(self._summaries, namespace, default_namespace, near)

    @cached_property
    def _cabling(self) -> NetworkCabling:
        summaries = self._summaries.values()
        identities = {serial: name for summary in summaries for serial, name in summary.identities.items()}
        graphs = (summary.graph for summary in summaries if summary.graph)
        declared = (cable for graph in graphs for cable in list_declared_cables(graph, identities))
        return build_network_cabling(self._samples, declared)

    def judge_commit(self, statuses: Mapping[str, SwitchStatus], *, root: str) -> NetworkAnswer:
        """Return all that is held of a real commit. `root` stands in for the commits that its history lacks."""
        judgement = self._ask(self._commit, self._versions, statuses, history=self._commit, fallback=root)
        named = {cause.device for item in judgement.held for cause in item.causes}
        return NetworkAnswer(
            self._namespace,
            consequences=judgement.held,
            versions=[version for version in self._versions if version.device in named],
            guarded=judgement.guarded,
            held=judgement.held,
            consents=judgement.format_consents(lambda _version: self._commit),
        )

    def judge_draft(
        self, edits: Sequence[ConfigWrite], statuses: Mapping[str, SwitchStatus], *, history: str, accepted: str
    ) -> DraftJudgement:
        """Judge a commit that makes `edits` on top of `history`, of which the controller has `accepted`."""
        # A device of which nothing is known is taken to have the parent's data.
        statuses = {edit.new.name: SwitchStatus(history) for edit in edits} | {
            name: status for name, status in statuses.items() if status.base
        }
        draft = self._ask(self._commit, self._versions, statuses, history=history, fallback=history)

        tree = self._files.store.links(self._commit).tree
        behind = {write.new for write in (*draft.writes, *draft.kept, *edits)}

        @cache
        def judge_earlier(commit: str) -> NetworkJudgement:
            earlier = {new: self._files.find_version(commit, new, tree=tree) for new in behind}
            versions = [earlier.get(version) or version for version in self._versions]
            known = {version.name: statuses[version.name] for version in behind if earlier[version]}
            return self._ask(commit, versions, known, history=commit, fallback=commit)

        # The parent counts here, because a held commit and its consent can be pushed together.
        edited = {edit.new.name for edit in edits}
        kept = predict_kept_holds(statuses, draft)
        stopped = _list_stopped(draft) | kept.keys()
        free = [new for _, new in draft.writes if new.name not in edited and new.device not in stopped]
        was_stopped = _list_stopped(judge_earlier(history)) if free else set()
        return DraftJudgement(
            namespace=self._namespace,
            versions=self._versions,
            devices=frozenset(edit.new.device for edit in edits),
            draft=draft,
            accepted=judge_earlier(accepted),
            unenforced=self._list_unenforced(edits),
            list_edits=self._find_list_edits(edits),
            history=history,
            released=[version for version in free if version.device in was_stopped],
            kept=kept,
        )

    def _ask(
        self,
        commit: str,
        versions: Sequence[ConfigVersion],
        statuses: Mapping[str, SwitchStatus],
        *,
        history: str,
        fallback: str,
    ) -> NetworkJudgement:
        store = self._files.store
        void_consents = {name: status.void_consent for name, status in statuses.items()}
        question = NetworkQuestion(
            commit=commit,
            versions=versions,
            statuses=statuses,
            choose_base=lambda base: base if is_in_history(store, base, history) else fallback or base,
            is_signed=lambda version, consent: consent != void_consents.get(version.name),
            ignores_window=lambda version: has_window_consent(self._files.read_object(version)),
            read_cabling=lambda: self._cabling,
            with_risks=True,
        )
        return judge_network(self._files, question)

    def _find_list_edits(self, edits: Sequence[ConfigWrite]) -> list[ListEdit]:
        devices = {edit.new.device for edit in edits if self._files.may_worsen(edit)}
        versions = (version for version in self._versions if version.device in devices)
        return find_list_edits(*self._files.read_states(versions, edits, self._commit))

    def _list_unenforced(self, edits: Sequence[ConfigWrite]) -> list[Consequence]:
        """Return the consequences of all edits, if one of them is harmful and is not written."""
        if not any(edit.may_worsen and not edit.is_enforced for edit in map(self._files.compare, edits)):
            return []
        before, after = self._files.read_states(self._versions, edits, self._commit)
        return find_consequences(before, after, self._cabling)


@dataclass(slots=True)
class _StoredSummaries:
    program: str = ""
    summaries: dict[str, FileSummary] = field(default_factory=dict)


def summarize_commit(files: NetworkFiles, commit: str, *, checkout: Path | None) -> dict[tuple[str, str], FileSummary]:
    """Return the summary of each manifest in a commit, by its path and blob."""
    entries = walk_tree(files.store, files.store.links(commit).tree)
    listed = [(entry.path, entry.id) for entry in entries if stat.S_ISREG(entry.mode) and is_document_name(entry.path)]

    check_cache = CheckCache(checkout.resolve(), scope="\0network") if checkout else None
    program = compute_program_key() if check_cache else ""
    stored = check_cache.load_as(_StoredSummaries) if check_cache else None
    if stored is not None and stored.program == program:
        files.summaries.update(stored.summaries)
    else:
        stored = _StoredSummaries()

    # The few files of a change are read anyway, so only many unknown ones are worth a new cache.
    unknown = [(path, blob) for path, blob in listed if blob not in stored.summaries]
    files.preload(unknown)
    summaries = {(path, blob): files.summarize(path, blob) for path, blob in listed}
    if check_cache and len(unknown) * 100 > len(listed):
        check_cache.save(_StoredSummaries(program, {blob: summary for (_, blob), summary in summaries.items()}))
    return summaries


def list_versions(
    summaries: Mapping[tuple[str, str], FileSummary], default_namespace: str
) -> Iterator[tuple[str, ConfigVersion]]:
    """Yield each device configuration in the summaries of a commit, with its namespace."""
    for (path, blob), summary in summaries.items():
        for config in summary.configs:
            yield config.namespace or default_namespace, ConfigVersion(path, blob, config.name, config.device)


def _select_versions(
    summaries: Mapping[tuple[str, str], FileSummary],
    namespace: str,
    default_namespace: str,
    known: Sequence[ConfigVersion],
) -> list[ConfigVersion]:
    """Return the configurations of one namespace: the `known` ones, and for each other name the file nearest to them."""
    near = known[0].path
    chosen: dict[str, ConfigVersion] = {}
    for own, version in list_versions(summaries, default_namespace):
        other = chosen.get(version.name)
        if own == namespace and (other is None or _count_shared(version.path, near) > _count_shared(other.path, near)):
            chosen[version.name] = version
    return list((chosen | {version.name: version for version in known}).values())


def _count_shared(path: str, other: str) -> int:
    return len(posixpath.commonpath([path, other]))
