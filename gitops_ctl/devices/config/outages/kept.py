"""Keeps an outage held while a sample that it was judged from is missing. No I/O.

The judge sees no outage behind a switch that is silent, or whose sample was lost. That must not release a held commit.
"""

from collections import defaultdict
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Final, NamedTuple

from gitops_ctl.api.cisco.iosxe_config_status import MAX_PENDING_OUTAGES, PendingOutage
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import sort_names
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.model import ConfigState, DeclaredConfig, OutageHold
from gitops_ctl.devices.config.outages.begun import Holds, Members
from gitops_ctl.devices.config.outages.consent import CONSENT_COMMAND, list_consented, repeat_consent
from gitops_ctl.devices.config.outages.judge import NetworkJudgement
from gitops_ctl.devices.config.outages.status import SwitchStatus
from gitops_ctl.devices.consequences.cabling import DeviceSample
from gitops_ctl.devices.model.routes import ObservedRouting

_SAMPLE_WAIT: Final = timedelta(minutes=30)
"""Longer than the worker takes to read every switch. One that has no sample by then may never have had one."""

_PORTS: Final = "ports"
_ROUTES: Final = "routes"
_Evidence = set[tuple[str, str]]
"""Each is a device and what is known of it: its `_PORTS`, its `_ROUTES`, or the name of a port that has a neighbor."""


class JudgedNetwork(NamedTuple):
    """The judge's answer for one network, and what it has read.

    Attributes:
        harmful: by configuration whose write may make something worse, the outages that its valid consent names.
        samples: of each device that Git declares, also of one that has none.
    """

    holds: Holds
    harmful: Mapping[str, Collection[str]]
    samples: Mapping[str, DeviceSample]


@dataclass(slots=True)
class _HeldCommits:
    """The last holds of some commits by configuration, and all that was known at any time since they began."""

    holds: dict[str, OutageHold] = field(default_factory=dict)
    evidence: _Evidence = field(default_factory=set)

    def list_lost(self, known: _Evidence, judged: JudgedNetwork) -> set[str]:
        """Return the declared devices of which less is `known` now."""
        return {device for device, _ in self.evidence - known if device in judged.samples}


class KeptHolds:
    """Remembers the outage holds of one network. A new manager takes them from the grants."""

    def __init__(self) -> None:
        self._held: dict[tuple[str, ...], _HeldCommits] = {}
        self._has_read_grants = False
        self._unsampled_since: datetime | None = None

    def wait_for_samples(self, judged: JudgedNetwork, behind: Members, now: datetime) -> Holds:
        """Return the new objects that wait for samples. Their hold may have been lost together with those."""
        renamed = {own.key.name: own.device.name for own, _ in behind if own.former_name and not own.written_commits}
        resumed = renamed | {config.key.name: declared.device for config, declared in behind if config.resumes}
        causes = {device for name, device in resumed.items() if name in judged.harmful}
        unsampled = {device for device, sample in judged.samples.items() if not (sample.is_read or sample.neighbors)}
        # Until its own sample, the neighbors of a renamed switch do not know it as theirs.
        if not causes or not (unsampled - causes or unsampled & causes & set(renamed.values())):
            self._unsampled_since = None
            return {}

        self._unsampled_since = self._unsampled_since or now
        if now - self._unsampled_since >= _SAMPLE_WAIT:
            return {}
        message = f"waiting for the network worker to read the neighbors of {format_list(sort_names(unsampled))}"
        return dict.fromkeys(resumed, OutageHold(message, reason=GrantReason.PLAN_PENDING))

    def keep(self, judged: JudgedNetwork, members: Members, *, behind: Members) -> Holds:
        """Return the judge's holds, and the earlier ones that it has dropped while evidence is missing."""
        # A new object gets the grant of its record, whenever it is created.
        unread = [(config, own) for config, own in behind if not self._has_read_grants or _is_from_record(config)]
        self._read_grants(judged, unread)
        if not (self._held or judged.holds):
            return {}

        evidence = _list_evidence(judged.samples)
        declarations = {config.key.name: declared for config, declared in behind}
        present = {config.key.name for config, _ in members}
        kept: dict[str, OutageHold] = {}
        for commits, held in list(self._held.items()):
            lost = held.list_lost(evidence, judged)
            if lost and _is_unanswered(held.holds, judged, present):
                names = held.holds.keys() & declarations.keys()
                kept |= {name: _build_hold(held.holds[name], declarations[name], lost) for name in names}
            else:
                del self._held[commits]

        current = {name: hold for name, hold in judged.holds.items() if hold.commits}
        for name, hold in current.items():
            self._held.setdefault(hold.commits, _HeldCommits()).holds[name] = hold
        pending: dict[str, list[PendingOutage]] = defaultdict(list)
        for held in self._held.values():
            held.evidence |= evidence
            lacks = bool(held.list_lost(evidence, judged)) or None
            for name, hold in held.holds.items():
                pending[name].append(
                    PendingOutage(commits=hold.named_commits, consent=hold.consent, lacks_sample=lacks)
                )

        holds = {**judged.holds, **kept, **current}
        return {name: hold._replace(pending=tuple(pending[name][:MAX_PENDING_OUTAGES])) for name, hold in holds.items()}

    def _read_grants(self, judged: JudgedNetwork, members: Members) -> None:
        """Take the stored holds that the judge no longer finds. The ports of any device may have been their cause."""
        self._has_read_grants = True
        ports = {(device, _PORTS) for device in judged.samples} if members else set()
        for config, _ in members:
            found = judged.holds.get(config.key.name)
            is_behind = bool(config.grant and config.grant.waits_behind)
            for stored in config.stored_outages:
                if stored.lacks_sample or not (found and found.commits):
                    held = self._held.setdefault(stored.commits, _HeldCommits(evidence=set(ports)))
                    held.holds[config.key.name] = OutageHold("", stored.commits, stored.consent, is_behind=is_behind)


def predict_kept_holds(statuses: Mapping[str, SwitchStatus], draft: NetworkJudgement) -> dict[str, tuple[str, ...]]:
    """Return the devices that stay held after a draft although no sample shows their outage, with the commits."""
    stored = [(new, commits, due) for _, new in draft.writes for commits, due in statuses[new.name].kept_outages]
    consented = draft.consented
    unanswered = {commits for new, commits, due in stored if _lacks_consent(new.name, due, consented)}
    judged = {device for hold in draft.holds for device in hold.devices}
    return {new.device: commits for new, commits, _ in stored if commits in unanswered and new.device not in judged}


def _lacks_consent(name: str, due: str, harmful: Mapping[str, Collection[str]]) -> bool:
    return bool(due) and name in harmful and not list_consented(due) <= set(harmful[name])


def _is_from_record(config: ConfigState) -> bool:
    return config.resumes is not None and config.grant is not None and config.grant.commit is None


def _list_evidence(samples: Mapping[str, DeviceSample]) -> _Evidence:
    evidence: _Evidence = set()
    for device, sample in samples.items():
        if sample.is_read:
            evidence.add((device, _PORTS))
        if sample.routing != ObservedRouting():
            evidence.add((device, _ROUTES))
        # A neighbor misses a silent switch before the sample of that switch says so.
        evidence.update((device, item.port) for item in sample.neighbors if not item.announcement.is_host)
    return evidence


def _is_unanswered(holds: Holds, judged: JudgedNetwork, present: Collection[str]) -> bool:
    """Return True if a write that has caused these holds is neither reverted nor consented to."""
    if any(_lacks_consent(name, hold.consent, judged.harmful) for name, hold in holds.items()):
        return True
    # Nothing is known of a configuration while its object is missing.
    return any(hold.consent and name not in present for name, hold in holds.items())


def _build_hold(earlier: OutageHold, declared: DeclaredConfig, lost: Collection[str]) -> OutageHold:
    commits = format_list([commit[:12] for commit in earlier.data_commits or earlier.commits], limit=2)
    message = (
        f"commit {commits} would cause an outage, and is checked again once the ports and neighbors of "
        f"{format_list(sort_names(lost))} can be read. To end the hold now, revert the commit, "
        f"or run `{CONSENT_COMMAND}` and sign the change"
    )
    consent = earlier.consent and repeat_consent(earlier.consent, declared.spec_digest, parent=declared.commit or "")
    return earlier._replace(message=message, consent=consent)
