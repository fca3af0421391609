"""Make the preview of `commit` for the merge of a pull request. This runs in the check's child process."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

import msgspec
import pygit2

from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE
from gitops_ctl.app.checks.live_state import LiveState
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.edited_lines import EditedLines, list_hunk_lines
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, load_changed_specs
from gitops_ctl.devices.config.explain.device_diff import compare_fleets
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.config.explain.text import fold_diffs
from gitops_ctl.devices.config.explain.waves import PacedFleet, read_device_place
from gitops_ctl.devices.config.outages.files import NetworkFiles
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.nac.model import Override
from gitops_ctl.documents.nac.overrides import list_files
from gitops_ctl.git.source.checks.device_comparison import PullChange, PullDeviceComparison
from gitops_ctl.git.source.checks.previews import MAX_PICTURE_LINKS, NetworkImpact, limit_lines
from gitops_ctl.jobs.change import DueAnnotation
from gitops_ctl.workflows.changes.cluster_view import ClusterView
from gitops_ctl.workflows.changes.consequences import NetworkPreviewer
from gitops_ctl.workflows.changes.deleted_values import list_missing_answers
from gitops_ctl.workflows.changes.forecast import list_early_consents
from gitops_ctl.workflows.changes.groups import list_broken_groups
from gitops_ctl.workflows.changes.network_report import NetworkReport
from gitops_ctl.workflows.changes.preview import build_preview, list_unsafe_edits, list_wanted
from gitops_ctl.workflows.changes.shared_data import list_unauthorized_data
from gitops_ctl.workflows.projects.override_warnings import report_overrides


def preview_devices(change: PullChange, overrides: Sequence[Override]) -> PullDeviceComparison:
    """Return what the merge does on the devices. `overrides` are the values of its data that lose to others."""
    changed = _load_changed(change)
    files = list_files(overrides)
    edited = _find_edited_lines(change.store, [file for file in changed.files if file.path in files])
    problems = report_overrides(overrides, edited)

    if change.has_errors:  # a forecast needs valid documents
        diffs = compare_fleets(changed.before, changed.after, with_trees=False)
        notes = ["The risks, consents and waves are shown once the merge has no error or conflict."] if diffs else []
        return PullDeviceComparison(fold_diffs(diffs), notes, problems)

    previewer = NetworkPreviewer(
        files=NetworkFiles(change.store, change.cache),
        changed=changed,
        commit=change.history.tip,
        history=change.history.accepted or "",
        namespace=change.namespace,
        emergency=change.emergency,
    )
    wanted = list_wanted(changed, change.namespace)
    # The manager reads the cabling along with any device that is wanted.
    cabled = set(previewer.list_namespaces({})) - {key.namespace for key in wanted}
    names = [(key.namespace, key.name, device) for key, device in wanted.items()]
    names += [(namespace, "", "") for namespace in sorted(cabled)]
    if change.only_asks:
        return PullDeviceComparison(wanted=names)

    view = ClusterView(error="the manager could not read them")
    unknown = list(_describe_new_secrets(changed))
    if change.live_state:
        state = msgspec.json.decode(change.live_state, type=LiveState)
        view = _build_view(state, wanted)
        unknown += _describe_gaps(view)

    preview = build_preview(previewer, view)
    return PullDeviceComparison(
        groups=fold_diffs(preview.diffs),
        notes=[line for line in (*preview.caveats, *unknown, *preview.schedule) if line],
        problems=[
            *problems,
            *preview.problems,
            *list_unsafe_edits(changed),
            *list_missing_answers(change.store, changed, change.history.tip),
            *list_broken_groups(change.store, changed),
            *list_unauthorized_data(change.store, change.history, changed),
        ],
        wanted=names,
        network=_summarize_network(preview.network) if preview.network else None,
        due=[*_list_outage_consents(previewer.files, preview.network), *list_early_consents(preview.diffs)],
    )


def _list_outage_consents(files: NetworkFiles, report: NetworkReport | None) -> Iterator[DueAnnotation]:
    if report is None:
        return
    for version, text in report.consents.items():
        yield DueAnnotation(
            ObjectId.from_object(files.read_object(version)), ANNOTATION_ALLOW_OUTAGE, text, version.path
        )


def _summarize_network(report: NetworkReport) -> NetworkImpact | None:
    lines = report.describe()
    if not lines:  # only the order of the writes, which is among the notes
        return None
    links = report.list_links()
    shown = tuple(links[:MAX_PICTURE_LINKS])
    drawn = {name for link in shown for name in (link.device, link.peer)}
    return NetworkImpact(
        lines=tuple(limit_lines(lines)),
        consent=tuple(limit_lines(list(report.describe_consent()))),
        is_held=report.is_held,
        adds_hold=bool(report.added),
        links=shown,
        link_count=len(links),
        levels={item.device: str(item.level) for item in reversed(report.consequences) if item.device in drawn},
    )


def _load_changed(change: PullChange) -> ChangedSpecs:
    changed = load_changed_specs(change.store, change.before, change.after, cache=change.cache)
    head = change.head
    # A document that cannot be read removes nothing: its object is held.
    before = (spec for spec in changed.before if spec.id not in head.held and spec.file not in head.unreadable)
    return replace(changed, before=_select_applied(before, change.base), after=_select_applied(changed.after, head))


def _find_edited_lines(store: ObjectStore, changes: Sequence[PathChange]) -> EditedLines:
    """Return the edited lines of changed files, without a checkout or the Git program."""
    lines = {}
    for change in changes:
        if change.old and change.new and change.old.is_file and change.new.is_file:
            old = store.blob(change.old.id)
            new = store.blob(change.new.id)
            lines[change.path] = list_hunk_lines(pygit2.Patch.create_from(old, new, context_lines=0).text or "")
    return EditedLines({change.path for change in changes if change.old is None}, lines)


def _select_applied(specs: Iterable[DeclaredSpec], documents: DocumentSet) -> tuple[DeclaredSpec, ...]:
    """Leave out the files that are ignored, or that are only the input of a render."""
    files = {document.file for document in (*documents.documents, *documents.duplicates)}
    return tuple(spec for spec in specs if spec.file in files)


def _build_view(state: LiveState, wanted: Mapping[NamespacedName, str]) -> ClusterView:
    devices = _decode(state.devices)
    fleet = PacedFleet(*state.pace, dict(map(read_device_place, devices.values()))) if state.pace else None
    keys = {key: NamespacedName(key.namespace, name) for key, name in wanted.items()}
    return ClusterView(
        configs=_decode(state.configs),
        devices={key: devices[device] for key, device in keys.items() if device in devices},
        syncs=_decode(state.syncs),
        fleet=fleet,
        samples={**state.samples},
        statuses={**state.statuses},
    )


def _decode(encoded: Iterable[msgspec.Raw]) -> dict[NamespacedName, JsonObject]:
    return {NamespacedName.from_object(obj): obj for obj in map(msgspec.json.decode, encoded)}


def _describe_gaps(view: ClusterView) -> Iterator[str]:
    if names := [key.name for key in view.configs if key not in view.devices]:
        yield (
            f"Not known: the CiscoDevice of {format_list(names)}. If it comes from another repository, the check "
            "cannot see it, and the device may be written after all."
        )


def _describe_new_secrets(changed: ChangedSpecs) -> Iterator[str]:
    known = {reference for spec in changed.before for reference in spec.secrets.values()}
    if added := {reference for spec in changed.after for reference in spec.secrets.values()} - known:
        yield f"Not known: whether a value is stored for {format_list(sorted(added))}. A write waits for it."
