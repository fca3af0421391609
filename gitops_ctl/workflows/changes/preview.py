"""Build the preview of a change. `commit` prints it for the author, and the pull request shows it to the reviewer."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import islice
from typing import Final

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.names import ANNOTATION_ALLOW_HALTED_CHANGE
from gitops_ctl.api.view import view_as
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName, sort_names
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff
from gitops_ctl.devices.config.unsaved import describe_first_unsaved, describe_unsaved
from gitops_ctl.devices.consequences.model import Fault, Level
from gitops_ctl.devices.consequences.vlans import VlanSet, build_vlan_set
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.workflows.changes.cluster_view import ClusterView
from gitops_ctl.workflows.changes.consents import format_command
from gitops_ctl.workflows.changes.consequences import NetworkPreviewer
from gitops_ctl.workflows.changes.emergency import EmergencyPreview
from gitops_ctl.workflows.changes.forecast import (
    add_released_writes,
    build_diffs,
    forecast_waves,
    list_early_consents,
    list_enforced,
    list_opt_ins,
    list_replaced,
)
from gitops_ctl.workflows.changes.network_report import NetworkReport
from gitops_ctl.workflows.changes.wave_text import describe_waves

_SHOWN_CONSENTS: Final = 20


@dataclass(frozen=True, slots=True)
class ChangePreview:
    """What a change will do on the devices.

    Attributes:
        caveats: lines that say what is not written, or not known.
        schedule: lines with the devices that wait, the waves of the others, and the commands for consents.
        network: who loses the network; None if nothing gets worse.
        released: the configurations that it does not change, and whose hold it ends, each with the name of its device.
        problems: errors that only the forecast finds. `schedule` has them too.
    """

    diffs: list[DeviceDiff]
    caveats: list[str]
    schedule: list[str]
    network: NetworkReport | None = None
    released: Mapping[NamespacedName, str] = field(default_factory=dict)
    problems: Sequence[Diagnostic] = ()


def list_wanted(changed: ChangedSpecs, namespace: str) -> dict[NamespacedName, str]:
    """Return the configurations whose live state the preview needs, each with the name of its CiscoDevice."""
    # A resolved IOSXEConfig has the name of its CiscoDevice.
    opt_ins = {key: key.name for key in list_opt_ins(changed, namespace)}
    return opt_ins | {key: spec.device for key, spec in list_enforced(changed, namespace).items()}


def build_preview(change: NetworkPreviewer, view: ClusterView) -> ChangePreview:
    """Return the preview of a change. The files in its `updates` count as validated."""
    store = change.files.store
    changed = change.changed
    namespace = change.namespace
    replaced = list_replaced(changed, namespace)  # their live configuration is that of the old chassis
    view = replace(view, configs={key: config for key, config in view.configs.items() if key not in replaced})

    emergency = EmergencyPreview(change.files, change.emergency, change.edits, view) if change.emergency else None
    if emergency:
        view = replace(view, emergency_writes=emergency.writes)

    judged = change.judge(view)
    released = {NamespacedName(draft.namespace, item.name): item.device for draft in judged for item in draft.released}

    diffs = build_diffs(store, changed, view, namespace, change.updates)
    diffs = add_released_writes(diffs, changed, list_opt_ins(changed, namespace), view, released)

    waves = forecast_waves(change.files, changed, list_enforced(changed, namespace), diffs, view, judged)
    network = change.build_report(judged, diffs, waves.waves if waves else (), view)

    # The report has said which writes an outage holds.
    held = {NamespacedName(draft.namespace, device) for draft in judged for device in draft.held_devices}
    schedule = list(describe_waves(waves, held)) if waves else []
    problems = [*waves.problems] if waves else []
    if emergency and waves:
        problems += emergency.list_holds(waves)
    schedule += (f"Error: {problem.message}; {problem.hint}." for problem in problems)
    schedule += network.describe_order() if network else ()
    schedule += _describe_ended_halts(changed, namespace, view)
    schedule += _describe_consents(diffs)
    diffs = _shorten_vlan_notes(diffs, changed, network) if network else diffs
    caveats = list(_list_caveats(changed, diffs, view, namespace))
    return ChangePreview(diffs, caveats, schedule, network, released, problems)


def _shorten_vlan_notes(diffs: list[DeviceDiff], changed: ChangedSpecs, network: NetworkReport) -> list[DeviceDiff]:
    """Leave only the ports in the note on a deleted VLAN, if the outage that the preview starts with is about it."""
    lost: dict[str, VlanSet] = defaultdict(int)
    for item in network.consequences:
        if item.level is Level.OUTAGE and any(cause.fault == Fault.VLAN_DELETED for cause in item.causes):
            lost[item.device] |= item.vlans

    before = {spec.id: spec for spec in changed.before}
    shorter = {}
    for spec in changed.after:
        if spec.device not in lost or spec.id not in before:
            continue
        for stopped in spec.profile.dialect.list_stopped_vlans(before[spec.id].configuration, spec.configuration):
            if build_vlan_set(stopped.vlans) == lost[spec.device]:
                shorter[spec.device, stopped.note] = f"the outage is on {stopped.ports}"
    return [replace(diff, notes=tuple(shorter.get((diff.device, note), note) for note in diff.notes)) for diff in diffs]


def _describe_ended_halts(changed: ChangedSpecs, namespace: str, view: ClusterView) -> Iterator[str]:
    """Name the other halted devices. A halt ends for all once its change succeeds on a device that has the consent."""
    enforced = list_enforced(changed, namespace)
    halted = set()
    for key, spec in enforced.items():
        grant = view_as(IOSXEConfig, view.configs.get(key)).status.grant
        halt = grant.halt if grant else None
        if halt is None or spec.id not in changed.kept:
            continue
        if spec.settings.get(ANNOTATION_ALLOW_HALTED_CHANGE) != halt.digest:
            continue
        for name, status in view.statuses.get(key.namespace, {}).items():
            other = NamespacedName(key.namespace, name)
            if status.failed_commit == halt.commit and other not in enforced and str(other) != halt.config:
                halted.add(name)
    if halted:
        yield f"If this write succeeds, the halt ends, and {format_list(sort_names(halted))} will be written too."


def list_unsafe_edits(changed: ChangedSpecs) -> Iterator[Diagnostic]:
    """Yield an error for each edit that a driver knows to do harm, such as one that suspends a port channel's member."""
    before = {spec.id: spec.configuration for spec in changed.before}
    for spec in changed.after:
        if spec.id not in before:
            continue
        for error in spec.profile.dialect.check_edit(before[spec.id], spec.configuration):
            yield Diagnostic(error.code, f"on {spec.device}, {error.message}", spec.file, hint=error.hint)


def _list_caveats(
    changed: ChangedSpecs, diffs: Sequence[DeviceDiff], view: ClusterView, namespace: str
) -> Iterator[str]:
    policies = {(spec.namespace, spec.name): spec.settings["driftPolicy"] for spec in changed.after}
    edited = [(diff.name, policies.get((diff.namespace, diff.name))) for diff in diffs if diff.changes]
    if unwritten := [name for name, policy in edited if policy in ("report", "pause")]:
        yield f"Not enforced, so nothing is written to {format_list(unwritten)}. To write it, add --enforce."
    if unsaved := list(_list_unsaved(diffs, view, namespace)):
        yield describe_first_unsaved(unsaved)
    if view.error and "revert" in policies.values():
        yield (
            "Not known: whether the devices can roll back, need a consent or an opt-in, "
            f"or have entries that the data lacks ({view.error})."
        )


def _list_unsaved(diffs: Sequence[DeviceDiff], view: ClusterView, namespace: str) -> Iterator[str]:
    """Yield the devices that the change starts to enforce, and whose unsaved changes will hold each save."""
    for diff in diffs:
        live = view.configs.get(NamespacedName(diff.namespace or namespace, diff.name))
        if diff.enforced and describe_unsaved(view_as(IOSXEConfig, live).status):
            yield diff.device


def _describe_consents(diffs: Sequence[DeviceDiff]) -> Iterator[str]:
    commands = list(map(format_command, islice(list_early_consents(diffs), _SHOWN_CONSENTS + 1)))
    if not commands:
        return
    yield "To consent beforehand, run this on the branch once it has the change, and commit again:"
    yield from (f"  {command}" for command in commands[:_SHOWN_CONSENTS])
    if len(commands) > _SHOWN_CONSENTS:
        yield "  and more; the pull request lists the next ones once it has these"
    if len(commands) > 1:
        yield "Or wait until the controller has the change. `gitops-ctl consent waiting` then writes all these consents."
