"""The one judge of outages: what each switch has, which writes are due, which are held, and which wait for others.

The manager, `consent waiting`, `plan` and the pull request differ in the commit that they pass. `try` passes backups in
the place of Git objects.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cache, cached_property, partial

from gitops_ctl.devices.config.outages.consent import (
    WriteTerms,
    format_consent,
    get_consent,
    group_by_culprit,
    join_terms,
    read_terms,
    select_guarded,
)
from gitops_ctl.devices.config.outages.stages import LaterOutages, list_later_outages
from gitops_ctl.devices.config.outages.status import SwitchStatus
from gitops_ctl.devices.config.outages.versions import CommitEdit, ConfigVersion, ConfigWrite, SwitchVersions
from gitops_ctl.devices.config.plan.order import WriteOrder, plan_order
from gitops_ctl.devices.config.plan.outages import CommitHold, DueWrites, plan_holds
from gitops_ctl.devices.consequences.analysis import find_consequences
from gitops_ctl.devices.consequences.cabling import NetworkCabling
from gitops_ctl.devices.consequences.model import Consequence


@dataclass(frozen=True, slots=True, kw_only=True)
class NetworkQuestion:
    """The configurations of one namespace in one commit, and how far the controller got with them.

    Attributes:
        statuses: by the name of the configuration. One without a status is taken to have its version.
        choose_base: returns a device's base commit, or what stands in for one that the repository lacks.
        is_signed: tells whether the consent to outages with this text counts for a configuration.
        ignores_window: tells whether a configuration has the consent to be written outside its window.
        read_cabling: is called only if a write may make something worse.
        with_risks: the caller will ask for all consequences, so that one analysis serves both.
    """

    commit: str
    versions: Sequence[ConfigVersion]
    statuses: Mapping[str, SwitchStatus]
    choose_base: Callable[[str], str]
    is_signed: Callable[[ConfigVersion, str], bool]
    ignores_window: Callable[[ConfigVersion], bool]
    read_cabling: Callable[[], NetworkCabling]
    with_risks: bool = False


@dataclass(frozen=True, kw_only=True)
class NetworkJudgement:
    """What the controller does with the writes of one namespace.

    Attributes:
        writes: those that are due.
        kept: the same for the devices that are only compared. They keep the old version.
        unjudged: the configurations of which Git lacks the version that the device has.
        due: the switches before and after the writes; None if no write can make anything worse.
        harmful: the writes that may make something worse.
        obstacles: by device, why it cannot be written for now.
        consequences: all of them, if the question asked for risks.
    """

    files: SwitchVersions
    writes: Sequence[ConfigWrite] = ()
    kept: Sequence[ConfigWrite] = ()
    unjudged: Sequence[ConfigVersion] = ()
    due: DueWrites | None = None
    harmful: Sequence[ConfigWrite] = ()
    holds: Sequence[CommitHold] = ()
    order: WriteOrder = field(default_factory=WriteOrder)
    obstacles: Mapping[str, str] = field(default_factory=dict)
    consequences: Sequence[Consequence] = ()

    @cached_property
    def held(self) -> list[Consequence]:
        """The outages that lack a consent."""
        return list(dict.fromkeys(outage for hold in self.holds for outage in hold.outages))

    @cached_property
    def guarded(self) -> list[Consequence]:
        """The outages that need a consent, whether they have one or not."""
        if self.due is None:
            return []
        outages = select_guarded(self.due.find_outages(self.due.after), self.due.terms)
        return list(dict.fromkeys((*outages, *self.held)))

    @property
    def consented(self) -> dict[str, frozenset[str]]:
        """By configuration whose write may make something worse, the outages that its valid consent names."""
        terms = self.due.terms if self.due else {}
        return {new.name: terms[new.device].consented for _, new in self.harmful}

    def list_commits(self, outages: Sequence[Consequence]) -> list[str]:
        """Return the commits that would cause some outages. Those of one device come newest first."""
        if self.due is None:
            return []
        culprits = group_by_culprit(outages, self.due.terms)
        return list(dict.fromkeys(commit for device in culprits for commit in self.due.list_harmful_commits(device)))

    def is_behind(self, device: str, commits: Collection[str]) -> bool:
        """Return True if the newest change of a held device came after the commits that hold it."""
        newest = next(iter(self.due.list_commits(device)), "") if self.due else ""
        return bool(commits) and newest not in commits

    def format_consents(
        self, choose_parent: Callable[[ConfigVersion], str], *, without: Collection[str] = ()
    ) -> dict[ConfigVersion, str]:
        """Return for each configuration that has to consent the annotation with which nothing is held.

        Args:
            choose_parent: returns the commit on which the consent of a configuration is given.
            without: the names of outages that are to stay held.
        """
        if self.due is None:
            return {}
        caused = group_by_culprit((item for item in self.guarded if item.name not in without), self.due.terms)
        waiting = group_by_culprit((item for item in self.held if item.name not in without), self.due.terms)
        return {
            new: format_consent(caused[new.device], self.files.read_object(new), parent=choose_parent(new))
            for _, new in self.harmful
            if new.device in waiting
        }


def judge_network(files: SwitchVersions, question: NetworkQuestion) -> NetworkJudgement:
    """Return what each switch has, which writes are due, which of them are held, and which wait for others."""
    history = _SpecHistory(files, question)

    # Only an enforced configuration is written. No write may rely on what Git says of the others.
    writes: list[ConfigWrite] = []
    kept: list[ConfigWrite] = []
    unjudged = []
    for version in question.versions:
        old = history.find_present(version)
        if old is None:
            unjudged.append(version)
            continue
        write = ConfigWrite(old, version)
        edit = files.compare(write)
        if edit.changes_spec and edit.is_enforced:
            writes.append(write)
        elif edit.changes_spec:
            kept.append(write)

    harmful = [write for write in writes if files.may_worsen(write)]
    if not harmful:
        return NetworkJudgement(files=files, writes=writes, kept=kept, unjudged=unjudged)

    obstacles = {new.device: text for _, new in writes if (text := _describe_obstacle(question, new))}
    due = _build_due_writes(files, question, history, writes=writes, kept=kept, obstructed=obstacles.keys())
    consequences = []
    if question.with_risks:
        consequences = find_consequences(due.before, due.after, due.cabling, declared=due.declared)
        due.known_outages[frozenset(due.after)] = [item for item in consequences if item.needs_consent]

    # Each commit is also judged against what the earlier ones will write.
    if later := list(list_later_outages(files, due, _list_versions_after(question, kept), writes, question.commit)):
        due = _add_later_outages(due, later)
        consequences += (outage for item in later for outage in item.outages if question.with_risks)

    holds = plan_holds(due)
    return NetworkJudgement(
        files=files,
        writes=writes,
        kept=kept,
        unjudged=unjudged,
        due=due,
        harmful=harmful,
        holds=holds,
        order=plan_order(due, held={device for hold in holds for device in hold.devices}),
        obstacles=obstacles,
        consequences=consequences,
    )


def _add_later_outages(due: DueWrites, later: Sequence[LaterOutages]) -> DueWrites:
    """Return the due writes with further outages. If they have no others, the commits before those are not to blame."""
    outages = due.find_outages(due.after)
    known = {
        **due.known_outages,
        frozenset(due.after): [*outages, *(found for item in later for found in item.outages)],
    }
    if outages:
        return replace(due, known_outages=known)

    def list_harmful_commits(device: str) -> list[str]:
        return [commit for commit in due.list_harmful_commits(device) if commit in later[-1].commits]

    return replace(due, known_outages=known, list_harmful_commits=list_harmful_commits)


def _describe_obstacle(question: NetworkQuestion, version: ConfigVersion) -> str:
    status = question.statuses[version.name]
    is_closed = bool(status.closed_window) and not question.ignores_window(version)
    return status.obstacle or status.delay or (status.closed_window if is_closed else "")


class _SpecHistory:
    """Finds the earlier versions of the configurations in a question."""

    def __init__(self, files: SwitchVersions, question: NetworkQuestion) -> None:
        self._files = files
        self._question = question
        self._tree = files.find_tree(question.commit)
        self._choose_base = cache(question.choose_base)

    def find_present(self, version: ConfigVersion) -> ConfigVersion | None:
        """Return the version that the device has, or None if Git lacks it."""
        status = self._question.statuses.get(version.name)
        if status is None or not status.base or self._files.has_version(status.base, version):
            return version
        return self._files.find_version(self._choose_base(status.base), version, tree=self._tree)

    def has_failed(self, version: ConfigVersion) -> bool:
        """Return True if this very spec has failed or is halted. Another one gets a new try."""
        commit = self._question.statuses[version.name].failed_commit
        failed = self._files.find_version(commit, version, tree=self._tree) if commit else None
        return failed is not None and not self._files.compare(ConfigWrite(failed, version)).changes_spec

    def list_edits(self, version: ConfigVersion) -> Iterator[CommitEdit]:
        """Yield the commits that changed the spec of a configuration since its device had it, newest first."""
        base = self._choose_base(self._question.statuses[version.name].base)
        return self._files.list_edits(version, base=base, commit=self._question.commit)

    def list_accepted(self, version: ConfigVersion) -> set[str]:
        """Return the outages that switches have consented to which already got the change that `version` waits for.

        Half of a change can move the cause of an outage to a switch whose file needed no consent. For example, once a
        VLAN is gone from its desks' switch, the deletion of their gateway is to blame. Only a consent that was given for
        this spec counts: with its commit, or later.
        """
        if self._question.statuses[version.name].void_consent is not None:
            return set()  # the controller has counted them, and still asks for a consent
        edits = list(self.list_edits(version))
        harmful = [edit.commit for edit in edits if edit.may_worsen]
        if not harmful:
            return set()

        accepted: set[str] = set()
        for old, new in self._files.list_same_change(self._written, commits=harmful, newest=edits[0].commit):
            config = self._files.read_object(new)
            is_signed = self._question.is_signed(new, get_consent(config))
            accepted |= read_terms(self._files.read_object(old), config, is_signed=is_signed).consented
        return accepted

    @cached_property
    def _written(self) -> list[ConfigVersion]:
        """The versions whose spec is on their device."""
        present = ((self.find_present(version), version) for version in self._question.versions)
        return [new for old, new in present if old and not self._files.compare(ConfigWrite(old, new)).changes_spec]


def _list_versions_after(question: NetworkQuestion, kept: Sequence[ConfigWrite]) -> list[ConfigVersion]:
    """Return each configuration as it is after the due writes. Those that are only compared keep their old version."""
    unwritten = {new: old for old, new in kept}
    return [unwritten.get(item, item) for item in sorted(question.versions)]


def _build_due_writes(
    files: SwitchVersions,
    question: NetworkQuestion,
    history: _SpecHistory,
    *,
    writes: Sequence[ConfigWrite],
    kept: Sequence[ConfigWrite],
    obstructed: Collection[str],
) -> DueWrites:
    by_device: dict[str, list[ConfigVersion]] = defaultdict(list)
    for _, new in writes:
        by_device[new.device].append(new)

    @cache
    def list_edits(device: str) -> list[CommitEdit]:
        return [edit for version in by_device[device] for edit in history.list_edits(version)]

    compared = {new.device for _, new in kept}
    before, after = files.read_states(_list_versions_after(question, kept), writes, question.commit)
    only_compared = (item for item in question.versions if item.device in compared)
    return DueWrites(
        before=before,
        after=after,
        compared=files.read_states(only_compared, kept, question.commit)[1],
        stalled={new.device for _, new in writes if history.has_failed(new)},
        obstructed=obstructed,
        delayed=set(obstructed) - {new.device for _, new in writes if question.statuses[new.name].obstacle},
        groups={write.new.device: group for write in writes if (group := files.compare(write).group)},
        terms=join_terms(_list_terms(files, question, writes)),
        cabling=question.read_cabling(),
        list_commits=lambda device: [edit.commit for edit in list_edits(device)],
        list_harmful_commits=lambda device: [edit.commit for edit in list_edits(device) if edit.may_worsen],
        list_accepted=cache(lambda device: set.intersection(*map(history.list_accepted, by_device[device]))),
    )


def _list_terms(
    files: SwitchVersions, question: NetworkQuestion, writes: Sequence[ConfigWrite]
) -> Iterator[tuple[str, WriteTerms]]:
    for old, new in filter(files.may_worsen, writes):
        config = files.read_object(new)
        is_signed = question.is_signed(new, get_consent(config))
        terms = read_terms(files.read_object(old), config, is_signed=is_signed)
        if question.statuses[new.name].needs_no_consent:
            terms = terms._replace(is_guarded=False)
        is_return = partial(files.is_return, ConfigWrite(old, new), question.statuses[new.name].written)
        yield new.device, terms._replace(is_return=is_return)
