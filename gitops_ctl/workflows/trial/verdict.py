"""Asks the judge of outages about the switches of a folder, and about their change."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.config.explain.forecast import WriteObstacle
from gitops_ctl.devices.config.outages.judge import judge_network
from gitops_ctl.devices.consequences.cabling import NetworkCabling, build_network_cabling, select_in_band
from gitops_ctl.devices.consequences.disagreements import (
    Disagreement,
    list_link_disagreements,
    list_routed_disagreements,
)
from gitops_ctl.devices.consequences.filters.edits import ListEdit, find_list_edits
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level, sort_consequences
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.removals.judge import build_doubt
from gitops_ctl.workflows.trial.changes import SwitchChange, compare_switches, find_obstacles, pair_switches
from gitops_ctl.workflows.trial.reading import BackupSwitch, SwitchFolder
from gitops_ctl.workflows.trial.skipped import is_lost_backup
from gitops_ctl.workflows.trial.versions import BackupVersions
from gitops_ctl.workflows.twins.cabling.directory import TwinDirectory
from gitops_ctl.workflows.twins.cabling.matching import plan_cabling
from gitops_ctl.workflows.twins.cabling.records import ProblemKind, TwinCabling, TwinPorts
from gitops_ctl.workflows.twins.cabling.samples import build_samples
from gitops_ctl.workflows.twins.cabling.sources import read_cable_sources
from gitops_ctl.workflows.twins.cabling.table import is_spreadsheet

LOCKOUT: Final = "ManagementChange"
_LOGIN_SECTIONS: Final = ("line", "aaa", "usernames", "system", "access_lists", "interfaces")
"""The keys of the data that can lock people out, the likeliest first."""


@dataclass(frozen=True, slots=True)
class BackupSite:
    """The switches of a folder with their cables.

    Attributes:
        skipped: for each file without effect, why it has none.
        lost: those of them that are backups or sheets, and are too large or damaged.
        uncompared: the switches of which a second folder has no text.
        cut_off_new: the texts of new switches in a second folder that lack their end.
        notes: what else the answer rests on.
    """

    switches: Mapping[str, BackupSwitch]
    ports: Sequence[TwinPorts]
    cabling: TwinCabling
    skipped: Mapping[Path, str]
    lost: Sequence[Path] = ()
    uncompared: Sequence[str] = ()
    cut_off_new: Sequence[Path] = ()
    notes: Sequence[str] = ()

    def build_cabling(self) -> NetworkCabling:
        return build_network_cabling(build_samples(self.ports, self.cabling))


@dataclass(frozen=True, slots=True)
class TrialVerdict:
    """What a change makes worse. Without a change, `changes` is None, and `mistakes` has those between devices.

    Attributes:
        held: the consequences for which the controller would wait for a consent.
        obstacles: by switch, its other reasons to wait for one, such as a lockout.
        is_harmful: the change may make something worse, so that the answer depends on the cables.
        cut_off: the texts that lack their end, if the change can disturb traffic.
    """

    site: BackupSite
    changes: Sequence[SwitchChange] | None
    consequences: Sequence[Consequence] = ()
    list_edits: Sequence[ListEdit] = ()
    mistakes: Sequence[Disagreement] = ()
    held: Sequence[Consequence] = ()
    obstacles: Mapping[str, Sequence[WriteObstacle]] = field(default_factory=dict)
    is_harmful: bool = False
    cut_off: Sequence[Path] = ()

    @property
    def is_incomplete(self) -> bool:
        return bool(self.site.lost or self.cut_off)

    @property
    def is_held(self) -> bool:
        return bool(self.held or self.obstacles)

    @property
    def has_outage(self) -> bool:
        return any(item.level is Level.OUTAGE for item in self.consequences)


def read_site(folder: SwitchFolder) -> BackupSite:
    """Return the switches of a folder with their cables. Raises Refused if a sheet of cables cannot be used."""
    return _read_cabling(folder, [switch.summary.ports for switch in folder.switches.values()])


def _read_cabling(folder: SwitchFolder, ports: Sequence[TwinPorts]) -> BackupSite:
    directory = TwinDirectory(ports)
    sources = read_cable_sources(folder.files, directory)
    cabling = plan_cabling(directory, sources)
    # Only running twins need CDP or LLDP to know of a cable.
    problems = [item for item in cabling.problems if item.reason is not ProblemKind.NOT_REPORTED]

    backups = (file for file in sources.skipped if not is_spreadsheet(file) and is_lost_backup(file))
    lost = sorted({*folder.unread, *backups, *(sources.damaged & sources.skipped.keys())})
    skipped = {**sources.skipped, **folder.unread}
    return BackupSite(folder.switches, ports, replace(cabling, problems=problems), skipped, lost)


def check_site(site: BackupSite) -> TrialVerdict:
    """Return the mistakes between the switches as they are."""
    switches = {name: switch.summary.switch for name, switch in site.switches.items()}
    network = Network(switches, select_in_band(site.build_cabling(), switches))
    mistakes = [*list_link_disagreements(network.links), *list_routed_disagreements(switches)]
    # The members of a port channel repeat its mistake.
    return TrialVerdict(site, None, mistakes=list({item.message: item for item in mistakes}.values()))


def judge_changes(site: BackupSite, changes: Sequence[SwitchChange]) -> TrialVerdict:
    """Return what the changes make worse, if they reach all their switches at once."""
    before = {name: switch.summary.switch for name, switch in site.switches.items()}
    before |= {change.name: change.before.summary.switch for change in changes if change.before}
    after = {change.name: change.switch for change in changes}
    versions = BackupVersions(before, after)
    judgement = judge_network(versions, versions.build_question(site.build_cabling()))

    obstacles = find_obstacles(changes)
    unread = [_doubt_unread_removals(change) for change in changes if change.unread_removals]
    found = [*judgement.consequences, *unread]
    lockouts = [_find_lockout(change, obstacles.get(change.name, ()), found) for change in changes]
    # Each subnet of a VLAN may give the same consequence.
    consequences = sort_consequences(dict.fromkeys([*found, *filter(None, lockouts)]))
    list_edits = find_list_edits(before, after)
    has_unseen_part = any(change.unjudged or change.is_partly_seen for change in changes)
    can_disturb = judgement.harmful or consequences or list_edits or has_unseen_part
    return TrialVerdict(
        site,
        changes,
        consequences,
        list_edits,
        held=[*judgement.held, *unread],
        obstacles=obstacles,
        is_harmful=bool(judgement.harmful),
        cut_off=[*_list_cut_off(site.switches.values()), *site.cut_off_new] if can_disturb else (),
    )


def _list_cut_off(switches: Iterable[BackupSwitch]) -> list[Path]:
    return [switch.backup.file for switch in switches if switch.is_cut_off]


def _doubt_unread_removals(change: SwitchChange) -> Consequence:
    lines = (" / ".join(line.path) for line in change.unread_removals)
    causes = tuple(Cause(Fault.OTHER, change.name, detail=f"removes `{line}`") for line in lines)
    return build_doubt(change.name, causes, words="a line that was not read", name="unread")


def _find_lockout(
    change: SwitchChange, obstacles: Sequence[WriteObstacle], found: Sequence[Consequence]
) -> Consequence | None:
    """Return what `plan` notes about people's logins, unless a consequence already names those."""
    named = {item.device for item in found if item.effect in (Effect.LOGIN_LOST, Effect.LOGINS_NARROWED)}
    lockout = next((item for item in obstacles if item.reason == LOCKOUT), None)
    if lockout is None or change.name in named or change.before is None:
        return None
    before = change.before.configuration
    section = next((key for key in _LOGIN_SECTIONS if before.get(key) != change.after.get(key)), "")
    causes = (Cause(Fault.OTHER, change.name, pointer=f"/{section}", detail="changes how people log in"),)
    return Consequence(Level.UNKNOWN, Effect.NOT_MODELLED, change.name, causes=causes, detail=lockout.cause)


def judge_folder(first: SwitchFolder, second: SwitchFolder) -> TrialVerdict:
    """Return what gets worse if the switches of one folder get the texts of another."""
    site = read_site(first)
    paired = pair_switches(first, second)
    changes = list(compare_switches(first.switches, paired))

    new_ports = {name: replace(switch.summary.ports, name=name) for name, switch in paired.items()}
    old_ports = {ports.name: ports for ports in site.ports}
    later = _read_cabling(second, list((old_ports | new_ports).values()))
    site = replace(site, skipped={**site.skipped, **later.skipped}, lost=sorted({*site.lost, *later.lost}))
    site = _add_cables(replace(site, ports=list((new_ports | old_ports).values())), later.cabling)

    if missing := [name for name in first.switches if name not in paired]:
        note = f"{second.path} has no text of {format_list(missing)}, so nothing changes there"
        site = replace(site, uncompared=missing, notes=[*site.notes, note])
    added = (switch for name, switch in paired.items() if name not in first.switches)
    verdict = judge_changes(replace(site, cut_off_new=_list_cut_off(added)), changes)

    # If a backup is cut off, the second text may change anything in the missing part.
    edited = (old for name, old in first.switches.items() if name in paired and not old.has_same_text(paired[name]))
    return replace(verdict, cut_off=verdict.cut_off or _list_cut_off(edited))


def _add_cables(site: BackupSite, later: TwinCabling) -> BackupSite:
    """Return a site that also has the cables which a second folder puts on free ports.

    The model compares configurations on one cabling. So a cable that is moved or pulled is only named.
    """
    own = site.cabling
    taken = {end for cable in own.cables for end in (cable[:2], cable[2:])}
    taken |= {(name, item.port) for name, others in own.outside.items() for item in others}

    cables = [cable for cable in later.cables if taken.isdisjoint((cable[:2], cable[2:]))]
    outside = {name: list(others) for name, others in own.outside.items()}
    for name, others in later.outside.items():
        outside.setdefault(name, []).extend(item for item in others if (name, item.port) not in taken)
    taken |= {end for cable in cables for end in (cable[:2], cable[2:])}
    taken |= {(name, item.port) for name, others in outside.items() for item in others}

    unlinked = {
        name: [port for port in ports if (name, port) not in taken]
        for name, ports in {**later.unlinked, **own.unlinked}.items()
    }
    problems = {item.message: item for item in (*later.problems, *own.problems)}
    cabling = replace(
        own,
        cables=(*own.cables, *cables),
        outside=outside,
        unlinked=unlinked,
        learned={**later.learned, **own.learned},
        problems=sorted(problems.values()),
    )

    # A folder with only some texts has no cables, or only those of its switches.
    known = {name for cable in later.cables for name in cable[::2]}
    gone = [cable for cable in own.cables if cable not in later.cables and known.issuperset(cable[::2])]
    notes = [
        f"the second folder lacks the cable from {' '.join(cable[:2])} to {' '.join(cable[2:])}; "
        "to judge its removal, shut one of those ports"
        for cable in gone
    ]
    return replace(site, cabling=cabling, notes=notes)
