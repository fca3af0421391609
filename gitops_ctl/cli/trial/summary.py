"""Writes the last line of `try`, which says why it exits as it does."""

from collections import Counter
from collections.abc import Iterable
from pathlib import Path

from msgspec.structs import replace

from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.consequences.filters.text import encode_list_edit
from gitops_ctl.devices.consequences.model import Level
from gitops_ctl.workflows.trial.changes import SwitchChange
from gitops_ctl.workflows.trial.verdict import LOCKOUT, BackupSite, TrialVerdict
from gitops_ctl.workflows.twins.cabling.records import ProblemKind
from gitops_ctl.workflows.twins.cabling.report import list_uncabled


def summarize_verdict(verdict: TrialVerdict) -> str:
    """Return one line for the verdict on a change. It starts with `No outage` only if nothing is in doubt."""
    sentences = [_describe_hold(verdict)] if verdict.is_held else []
    if verdict.site.lost:
        sentences.append(describe_lost(verdict.site))
    if verdict.cut_off:
        sentences.append(_describe_cut_off(verdict.cut_off))
    if sentences:
        return " ".join((*sentences, "Nothing was changed."))

    doubts = ", ".join(f"{what}: {count}" for what, count in _count_doubts(verdict).items() if count)
    if all(change.is_empty for change in verdict.changes or ()):
        return f"No change was found{f' ({doubts})' if doubts else ''}. Secrets are not compared."
    if doubts:
        return f"The controller would not hold this, but check it yourself ({doubts}). Nothing was changed."
    return "No outage was found. Nothing was changed."


def describe_lost(site: BackupSite) -> str:
    """Name the backups and sheets that were skipped as too large or damaged."""
    return f"The answer is incomplete, since {format_list([file.name for file in site.lost])} could not be read."


def _describe_cut_off(files: Iterable[Path]) -> str:
    names = format_list([file.name for file in files])
    return f"The answer is incomplete, since the last line, `end`, is missing in {names}. Save the whole text again."


def _describe_hold(verdict: TrialVerdict) -> str:
    if victims := _name(item.device for item in verdict.held if item.level is Level.OUTAGE):
        return f"This would cause an outage on {victims}."

    obstacles = [(name, item.reason) for name, own in verdict.obstacles.items() for item in own]
    reasons = {
        "may cause an outage on": _name(item.device for item in verdict.held),
        "may lock people out of": _name(name for name, reason in obstacles if reason == LOCKOUT),
        "removes much of the configuration of": _name(name for name, reason in obstacles if reason != LOCKOUT),
    }
    text = ", and ".join(f"{words} {names}" for words, names in reasons.items() if names)
    return f"This {text}, so the controller would hold it."


def _name(devices: Iterable[str]) -> str:
    names = list(dict.fromkeys(devices))
    return format_list(names) if names else ""


def _count_doubts(verdict: TrialVerdict) -> dict[str, int]:
    """Count all that keeps an answer without a hold from being certain."""
    site = verdict.site
    counts = {
        **Counter(str(item.level) for item in verdict.consequences),
        "changed lines that are not judged": sum(len(change.unjudged) for change in verdict.changes or ()),
        "access lists that are not judged": sum(
            bool(encode_list_edit(edit)["notJudged"]) for edit in verdict.list_edits
        ),
        "switches without a second text": len(site.uncompared),
    }
    if not verdict.is_harmful or not any(map(_edits_links, verdict.changes or ())):  # then the cables do not matter
        return counts

    changed = {change.name for change in verdict.changes or ()}
    failed = [item for item in site.cabling.problems if item.reason is not ProblemKind.NOT_CONNECTED]
    return counts | {
        "switches without a cable": len(changed.intersection(list_uncabled(site.ports, site.cabling))),
        "doubtful lines about cables": len(failed),
        "changed ports that are taken to have no link": _count_changed_spares(verdict),
    }


def _edits_links(change: SwitchChange) -> bool:
    """Return True if a change does more to a trunk or a routed port than to allow further VLANs."""
    if change.before is None:
        return False
    new = dict(change.switch.list_ports())
    for name, old in change.before.summary.switch.list_ports():
        kept = new.get(name)
        is_extended = kept is not None and kept == replace(old, allowed=old.allowed | kept.allowed)
        if old.mode in ("trunk", "routed") and not old.is_shut and not is_extended:
            return True
    return False


def _count_changed_spares(verdict: TrialVerdict) -> int:
    """A sheet may only have forgotten their cables."""
    count = 0
    for change in verdict.changes or ():
        if change.before and (spares := verdict.site.cabling.unlinked.get(change.name)):
            old = dict(change.before.summary.switch.list_ports())
            new = dict(change.switch.list_ports())
            count += sum(name in old and not old[name].is_shut and old[name] != new.get(name) for name in spares)
    return count
