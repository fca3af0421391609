"""Ask the manager's planner what the writes of a draft will wait for. No I/O.

The draft is put into a `FleetState` as the Sync and the worker would leave it, and `plan_grants` decides. Only the worker
can read a device, so its plan is a forecast from Git and the last status. The state has only the configurations that
the draft touches, so the writes of other commits are not counted.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final

from gitops_ctl.api.cisco.iosxe_config import CONSENT_ANNOTATION_BY_TYPE
from gitops_ctl.api.cisco.iosxe_config_status import (
    MAX_BLOCKERS,
    ChangeCounts,
    Grant,
    GrantedConsent,
    Outcome,
    PlanBlocker,
    PublishedPlan,
)
from gitops_ctl.api.cisco.network_checks import ChangeGroup
from gitops_ctl.api.cisco.stage_status import StageStatus
from gitops_ctl.api.names import (
    ANNOTATION_ALLOW_HALTED_CHANGE,
    ANNOTATION_ALLOW_OUTSIDE_WINDOW,
    ANNOTATION_LEAVE_DELETED,
)
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, get_bool, get_object, get_str
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.devices.config.cached import add_status
from gitops_ctl.devices.config.emergency import add_exemptions
from gitops_ctl.devices.config.explain.forecast import PlannedWrite
from gitops_ctl.devices.config.explain.waves import PendingChange
from gitops_ctl.devices.config.grant_reasons import STAGE_REASONS, GrantReason
from gitops_ctl.devices.config.model import (
    ConfigState,
    DeclaredConfig,
    DeviceState,
    EmergencyWrite,
    OutageHold,
    WriteWindow,
)
from gitops_ctl.devices.config.objects import view_config
from gitops_ctl.devices.config.plan.fleet import plan_grants
from gitops_ctl.devices.config.plan.messages import find_blocker
from gitops_ctl.devices.config.plan.state import FleetState
from gitops_ctl.devices.config.wait_reasons import WAITS, Ender, is_about_device, is_ended_by, needs_attention
from gitops_ctl.documents.rules.stages import Stage
from gitops_ctl.workflows.changes.groups import list_group_members

_DRAFT: Final = "0" * 40
"""Stands for the commit, which is not made yet."""
_LONG_AGO: Final = "1970-01-01T00:00:00Z"
_NEW_PLAN: Final = "sha256:" + "0" * 64
"""Stands for the digest of a plan that the worker has not made yet."""


@dataclass(frozen=True, slots=True, kw_only=True)
class DraftWrite:
    """An enforced configuration that a draft touches.

    Attributes:
        change: None if its device needs no write.
        window: what its live Syncs and the draft's say, apart from a consent to ignore the window.
        keeps_spec: the draft changes only a consent or the CiscoDevice, so the object keeps its generation.
        edits_device: the draft changes its CiscoDevice, or another configuration of that device.
        stage: None unless its Sync has stages.
        is_return: it has a stage, and its write only brings back the data from before the last one.
        emergency: what it passes as an emergency revert.
    """

    key: NamespacedName
    write: PlannedWrite
    change: PendingChange | None
    window: WriteWindow
    has_window_consent: bool
    keeps_spec: bool
    edits_device: bool
    stage: Stage | None = None
    is_return: bool = False
    emergency: EmergencyWrite | None = None

    @property
    def device(self) -> NamespacedName:
        return NamespacedName(self.key.namespace, self.write.new.device)


def plan_waits(
    writes: Sequence[DraftWrite],
    outages: Mapping[NamespacedName, str],
    *,
    unenforced: Collection[NamespacedName],
    now: datetime,
) -> dict[NamespacedName, str]:
    """Return by device the reason for which its write will wait. Those that wait only for their turn are left out.

    `outages` has the reason for each device that the judge of outages holds. `unenforced` are the other configurations
    that the draft changes.
    """
    _, waits = plan_draft(writes, outages, unenforced=unenforced, now=now)
    return {item.device: waits[item.device] for item in writes if item.change and item.device in waits}


def plan_draft(
    writes: Sequence[DraftWrite],
    outages: Mapping[NamespacedName, str],
    *,
    unenforced: Collection[NamespacedName],
    now: datetime,
) -> tuple[FleetState, dict[NamespacedName, str]]:
    """Return the planner's inputs with the draft in them, and by device the reason of each wait that follows."""
    touched = {*(item.key for item in writes), *unenforced}
    drafted = [_apply_draft(item, touched, now) for item in writes]
    holds = {
        item.key: OutageHold("", reason=outages[item.device], first=_list_first(item))
        for item in writes
        if item.device in outages
    }
    fleet = FleetState(
        configs=[config for config, _ in drafted],
        declarations={config.key: declaration for config, declaration in drafted},
        devices={item.device: _read_device(item.write) for item in writes if item.write.device},
        windows={item.key: item.window for item in writes},
        outages=dict(_list_carried_holds(writes, now)) | holds,
        stages={item.key: item.stage for item in writes if item.stage},
        returning={item.key for item in writes if item.is_return},
        policy=None,
        now=now,
    )

    # The manager asks the judge again once the plans are known. A write that relies on one that waits is then held too.
    while True:
        waits = dict(_list_waits(fleet))
        behind = {}
        for item in writes:
            reasons = [waits[device] for device in item.change.after if device in waits] if item.change else []
            if reasons and item.key not in fleet.outages:
                is_blocked = any(map(needs_attention, reasons))
                reason = GrantReason.OTHER_WRITE_BLOCKED if is_blocked else GrantReason.OTHER_WRITE_FIRST
                behind[item.key] = OutageHold("", reason=reason, first=_list_first(item))
        if not behind:
            return fleet, waits
        fleet = replace(fleet, outages={**fleet.outages, **behind})


def _list_first(item: DraftWrite) -> tuple[str, ...]:
    return tuple(device.name for device in item.change.after) if item.change else ()


def find_carried_wait(item: DraftWrite, now: datetime) -> StageStatus | None:
    """Return the stage in the last grant, if the write would carry the change that waits there."""
    grant = view_config(item.write.config).status.grant
    stage = grant.stage if grant else None
    if stage is None or not stage.waits_for or not (item.stage and item.change) or item.has_window_consent:
        return None
    is_over = stage.not_before is not None and from_rfc3339(stage.not_before) <= now
    return None if is_over or (item.is_return and stage.commit) else stage


def _list_carried_holds(writes: Sequence[DraftWrite], now: datetime) -> Iterator[tuple[NamespacedName, OutageHold]]:
    """Yield the waits for devices of earlier stages that the draft does not touch, and the planner so cannot see."""
    touched = {item.device.name for item in writes}
    for item in writes:
        if (wait := find_carried_wait(item, now)) and wait.waits_for not in touched:
            reason = get_str(item.write.config, "status", "grant", "reason")
            yield item.key, OutageHold("", reason=reason if reason in STAGE_REASONS else GrantReason.STAGE_PENDING)


def _list_waits(fleet: FleetState) -> Iterator[tuple[NamespacedName, str]]:
    changed = plan_grants(fleet)
    for config in fleet.configs:
        grant = changed.get(config.key, config.grant)
        assert grant is not None
        reason = grant.wait_reason or grant.reason
        is_queued = is_ended_by(reason, Ender.QUEUE) and config.key not in fleet.outages
        if config.outcome is not None and reason in (GrantReason.DEVICE_BLOCKED, GrantReason.RETRY_ALLOWED):
            yield config.device, config.outcome.reason
        elif reason == GrantReason.DEVICE_BLOCKED and (blocker := find_blocker(config, fleet.get_device(config))):
            yield config.device, blocker.reason
        elif reason in WAITS and not is_queued:
            yield config.device, reason


def _read_device(write: PlannedWrite) -> DeviceState:
    reason = get_str(write.config, "status", "grant", "reason")
    return DeviceState(
        # This program need not have the manager's release.
        other_release=reason if reason == GrantReason.WORKER_RELEASE_DIFFERS else "",
        is_upgrading=bool(get_object(write.device, "status", "topologyLock")),
        allows_unconfirmed_writes=get_bool(write.device, "spec", "allowUnconfirmedWrites"),
    )


def _apply_draft(
    item: DraftWrite, touched: Collection[NamespacedName], now: datetime
) -> tuple[ConfigState, DeclaredConfig]:
    """Return the state of a configuration once its worker has read the draft, and what Git then declares for it."""
    spec = item.write.new

    # The draft replaces the live spec, so only the status is read.
    view = view_config(item.write.config)
    drafted = ConfigState(
        key=item.key,
        kind=spec.id.kind,
        driver=spec.driver,
        generation=view.metadata.generation,
        created=view.metadata.creation_timestamp or "",
        device=item.device,
        drift_policy="revert",
        keys=frozenset(spec.configuration),
        group=_select_group(item, touched),
    )
    live = add_status(drafted, view)
    grant = live.current_grant
    live_commit = grant.commit if grant else None

    # Outside its window, a Sync does not apply a new spec, unless it has stages or that is an emergency revert.
    is_closed = bool(item.window.closed) and not item.window.hold_reason and not item.has_window_consent
    is_postponed = is_closed and item.stage is None and item.emergency is None
    is_outdated = is_postponed and live_commit is not None and not item.keeps_spec
    generation = live.generation if item.keeps_spec or is_outdated else live.generation + 1

    config = replace(
        live,
        generation=generation,
        plan=_forecast_plan(item, live, generation),
        outcome=live.outcome if item.keeps_spec and live.has_failed else None,
        is_writing=live.is_lost,  # any other write ends before this one
    )
    if not live.is_lost and (reason := _find_lasting_reason(item, live.grant)):
        blocked = Outcome(generation=generation, result="Blocked", reason=reason, at=_LONG_AGO)
        config = replace(config, plan=None, outcome=blocked)

    consents = ((kind, spec.settings.get(annotation)) for kind, annotation in CONSENT_ANNOTATION_BY_TYPE.items())
    digest = config.plan.digest if config.plan else ""
    declaration = DeclaredConfig(
        problem="the Sync has not applied it" if is_outdated else "",
        is_outdated=is_outdated,
        file=spec.file or spec.name,
        commit=(item.keeps_spec and live_commit) or _DRAFT,
        device=spec.device,
        drift_policy="revert",
        keys=config.keys,
        consents=tuple(GrantedConsent(type=kind, digest=digest) for kind, given in consents if given == digest != ""),
        allowed_halt=spec.settings.get(ANNOTATION_ALLOW_HALTED_CHANGE, ""),
        has_window_consent=item.has_window_consent,
        # The preview does not know when an earlier consent was given, and so takes it as used if there was a write.
        window_consent_at=to_rfc3339(now) if _is_new_consent(item.write) else _LONG_AGO,
        ignores_window=item.has_window_consent and not (item.keeps_spec and live.is_settled),
    )
    return config, add_exemptions(declaration, config, item.emergency)


def _is_new_consent(write: PlannedWrite) -> bool:
    given = write.old.settings.get(ANNOTATION_ALLOW_OUTSIDE_WINDOW) if write.old else None
    return write.new.settings.get(ANNOTATION_ALLOW_OUTSIDE_WINDOW) != given


def _select_group(item: DraftWrite, touched: Collection[NamespacedName]) -> ChangeGroup | None:
    """Return the group of a configuration without the members that were not read, which are taken to be ready."""
    names = list_group_members(item.write.new)
    members = tuple(name for name in names if NamespacedName(item.key.namespace, name) in touched)
    return ChangeGroup.model_construct(name=item.write.new.settings["checks.group"], members=members) if names else None


def _forecast_plan(item: DraftWrite, live: ConfigState, generation: int) -> PublishedPlan:
    """Return the plan that the worker will probably publish."""
    diff = item.write.diff
    reasons = [obstacle.reason for obstacle in item.write.obstacles]

    # The write that is waiting goes along with this one, unless the commit takes it back.
    if live.plan is not None and diff.pending and (diff.data_changes or not diff.changes):
        reasons += (blocker.reason for blocker in live.plan.blockers or ())
        reasons += live.plan.consents_needed

    blockers = [reason for reason in dict.fromkeys(reasons) if reason not in CONSENT_ANNOTATION_BY_TYPE]
    return PublishedPlan(
        generation=generation,
        digest=live.plan.digest if live.plan and item.keeps_spec else _NEW_PLAN,
        counts=ChangeCounts(update=1 if item.change else 0),
        consents_needed=tuple(kind for kind in CONSENT_ANNOTATION_BY_TYPE if kind in reasons),
        blockers=tuple(PlanBlocker(reason=reason) for reason in blockers[:MAX_BLOCKERS]),
    )


def _find_lasting_reason(item: DraftWrite, last_grant: Grant | None) -> str:
    """Return the reason in the last status that the draft does not end, and that the planner cannot find again here."""
    write = item.write
    old = write.old or write.new
    grant = last_grant.reason if last_grant else ""

    # These depend on the fleet policy, or on objects that were not read.
    keeps_keys = old.configuration.keys() <= write.new.configuration.keys()
    is_lasting = (grant == GrantReason.CONFLICT and keeps_keys) or grant in (
        GrantReason.DEVICE_NOT_MANAGED,
        GrantReason.DEVICE_DIFFERS,
    )
    if is_lasting and not item.edits_device:
        return grant

    leaves = old.settings.get(ANNOTATION_LEAVE_DELETED) != write.new.settings.get(ANNOTATION_LEAVE_DELETED)
    has_answer = leaves or old.removals != write.new.removals
    if grant == GrantReason.DELETED_VALUES_UNANSWERED and not has_answer:
        return grant

    # The worker also repeats the reason of its grant.
    ready = get_str(get_condition(get_object(write.config, "status"), "Ready") or EMPTY, "reason")
    return ready if is_about_device(ready) and ready not in set(GrantReason) else ""
