"""Decide when the start and the end of lasting trouble are announced.

An *incident* is the trouble of one group that began at about the same time, such as the switches of a site. It gives
one notification once it has lasted, and one when all its members have stayed well.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from typing import Final, NamedTuple

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.duration import format_duration
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.jobs.notices import NotifiedProblem, Topic
from gitops_ctl.notify.model import Notification, NotificationSubject
from gitops_ctl.notify.trouble.model import SERVER, Trouble, TroubleReason


class TroubleTiming(NamedTuple):
    """How long trouble must last to be announced, and how long it must stay away to have ended."""

    start_s: int
    end_s: int


TIMINGS: Final[Mapping[TroubleReason, TroubleTiming]] = {
    # A device is checked every five minutes, so it has answered twice by then.
    TroubleReason.DEVICES_UNREACHABLE: TroubleTiming(120, 360),
    TroubleReason.LOGIN_REFUSED: TroubleTiming(60, 120),
    TroubleReason.FETCH_FAILING: TroubleTiming(120, 120),
    TroubleReason.NOT_READY: TroubleTiming(120, 120),
    TroubleReason.DISK_FILLING: TroubleTiming(0, 120),
    TroubleReason.DATABASE_DOWN: TroubleTiming(60, 60),
    TroubleReason.START_FAILED: TroubleTiming(0, 0),
    TroubleReason.PROCESS_REPLACED: TroubleTiming(0, 0),
    # A server that was off first makes up for its backup.
    TroubleReason.BACKUP_OLD: TroubleTiming(300, 0),
    TroubleReason.EXPIRING: TroubleTiming(0, 0),
}
JOIN_S: Final = 300
"""An incident takes a new member for this long after the last one, plus the interval of the member's checks."""
FLAPPING_S: Final = 3600
"""An announced member that fails again within this time of its recovery must then stay well as long."""
_RETRY_S: Final = 60
"""A status may show another reason for this long during a retry. That is not flapping."""
_PRESENT: Final = 0

_GroupKey = tuple[TroubleReason, str, str]


@dataclass(slots=True)
class Incident:
    """The stored state of one incident. Times are Unix seconds, so that they outlast the process.

    Attributes:
        subject: its first member.
        members: by name, since when each is well, or 0 while it is not.
        flapping: the members that have failed again.
        ended_at: when its end was announced. It is kept for a while, to recognize flapping.
    """

    reason: TroubleReason
    group: str
    subject: NotificationSubject
    began_at: int
    joined_at: int
    members: dict[str, int] = field(default_factory=dict)
    flapping: frozenset[str] = frozenset()
    is_announced: bool = False
    revision: str = ""
    ended_at: int = 0

    def is_open_for(self, name: str, now_s: int) -> bool:
        """Return True if `name` is a member that has not stayed well yet."""
        if self.ended_at or name not in self.members:
            return False
        needed_s = FLAPPING_S if name in self.flapping else TIMINGS[self.reason].end_s
        return self.members[name] == _PRESENT or _get_age_s(self.members[name], now_s) < needed_s


def plan_incidents(
    stored: Sequence[Incident], troubles: Sequence[Trouble], *, now: datetime, unknown: Collection[NamespacedName] = ()
) -> tuple[list[Incident], list[Notification]]:
    """Return a detector's incidents after it has found `troubles`, and the notifications that are due.

    `unknown` are the subjects that it could not check. Their trouble does not end.
    """
    now_s = int(now.timestamp())
    groups: dict[_GroupKey, list[Incident]] = {}
    for incident in stored:
        groups.setdefault(_get_key(incident), []).append(replace(incident, members=dict(incident.members)))

    present: dict[_GroupKey, dict[str, Trouble]] = {}
    for trouble in troubles:
        present.setdefault(_get_key(trouble), {})[trouble.subject.key.name] = trouble
        _add_member(groups.setdefault(_get_key(trouble), []), trouble, now_s)

    incidents = [incident for group in groups.values() for incident in group]
    due: list[Notification] = []
    for incident in incidents:
        if not incident.ended_at:
            due += _advance(incident, present.get(_get_key(incident), {}), unknown, now_s)
    return [incident for incident in incidents if _is_kept(incident, now_s)], due


def _get_key(item: Incident | Trouble) -> _GroupKey:
    return item.reason, item.subject.key.namespace, item.group


def _get_age_s(then_s: int, now_s: int) -> int:
    """Return the distance of two times. A clock that was set back must not silence an incident."""
    return abs(now_s - then_s)


def _is_kept(incident: Incident, now_s: int) -> bool:
    return not incident.ended_at or (incident.is_announced and _get_age_s(incident.ended_at, now_s) < FLAPPING_S)


def _add_member(group: list[Incident], trouble: Trouble, now_s: int) -> None:
    """Put trouble into the incident that has its subject, or else into a recent one, or else into a new one."""
    name = trouble.subject.key.name
    incident = next((item for item in group if item.is_open_for(name, now_s)), None)
    if incident is not None and incident.members[name] == _PRESENT:
        return

    # A switch that has been dead for weeks must not hide the outage of its site.
    if incident is None:
        window_s = JOIN_S + trouble.interval_s
        recent = (item for item in group if not item.ended_at and _get_age_s(item.joined_at, now_s) <= window_s)
        incident = next(recent, None)
        if incident is None:
            incident = Incident(trouble.reason, trouble.group, trouble.subject, now_s, now_s)
            group.append(incident)
        incident.joined_at = now_s

    well_since_s = max((item.members.get(name, 0) for item in group if item.is_announced), default=0)
    if TIMINGS[trouble.reason].end_s and _RETRY_S < _get_age_s(well_since_s, now_s) < FLAPPING_S:
        incident.flapping |= {name}
    incident.members[name] = _PRESENT


def _advance(
    incident: Incident, present: Mapping[str, Trouble], unknown: Collection[NamespacedName], now_s: int
) -> list[Notification]:
    """Note the members that are well now, and return the notification of the start or the end if one is due."""
    failing: list[Trouble] = []
    for name in sorted(name for name, well_since_s in incident.members.items() if well_since_s == _PRESENT):
        if name in present:
            failing.append(present[name])
        elif NamespacedName(incident.subject.key.namespace, name) not in unknown:
            incident.members[name] = now_s

    if not any(incident.is_open_for(name, now_s) for name in incident.members):
        incident.ended_at = now_s
        return [_describe_end(incident)] if incident.is_announced else []

    if not failing or not _is_due(incident, failing[0], now_s):
        return []
    notification = _describe_start(incident, failing, at_s=now_s if incident.is_announced else incident.began_at)
    incident.is_announced = True
    incident.revision = failing[0].revision
    return [notification]


def _is_due(incident: Incident, trouble: Trouble, now_s: int) -> bool:
    if incident.is_announced:
        return trouble.revision != incident.revision

    # While further members are noticed, wait a little longer, so that the message names them.
    start_s = TIMINGS[incident.reason].start_s
    age_s = _get_age_s(incident.began_at, now_s)
    is_growing = _get_age_s(incident.joined_at, now_s) < start_s / 2
    return age_s >= (3 * start_s if is_growing else start_s)


def _describe_start(incident: Incident, failing: Sequence[Trouble], *, at_s: int) -> Notification:
    first = failing[0]
    message = f"{first.message}; fix: {first.fix}"
    if len(incident.members) > 1 or incident.reason is TroubleReason.DEVICES_UNREACHABLE:
        names = _format_members(incident, [trouble.subject.key.name for trouble in failing])
        message = f"{names}: {message}"
    return _build_notification(incident, message, at_s=at_s, is_ended=False)


def _describe_end(incident: Incident) -> Notification:
    at_s = max(incident.members.values())
    lasted = format_duration(_get_age_s(incident.began_at, at_s))
    message = f"ended after {lasted} for {_format_members(incident, sorted(incident.members))}"
    return _build_notification(incident, message, at_s=at_s, is_ended=True)


def _format_members(incident: Incident, names: Sequence[str]) -> str:
    if incident.subject == SERVER:
        return incident.group or "the server"
    return f"{incident.group} ({format_list(names)})" if incident.group else format_list(names)


def _build_notification(incident: Incident, message: str, *, at_s: int, is_ended: bool) -> Notification:
    instance = f"{incident.subject.kind} {incident.group} {incident.began_at}"
    problem = NotifiedProblem(
        Topic.TROUBLE, incident.reason.value, message, instance, is_shared=True, is_ended=is_ended
    )
    return Notification(incident.subject, problem, datetime.fromtimestamp(at_s, UTC))
