"""Show what a draft changes on each device, and what its write will wait for."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from gitops_ctl.cli.commit.cluster import ClusterView
from gitops_ctl.cli.commit.draft import Draft
from gitops_ctl.cli.nac.commit_specs import ChangedSpecs
from gitops_ctl.cli.nac.diff_output import print_diffs
from gitops_ctl.cli.output import echo
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.documents.files.selection import is_document_name
from gitops_ctl.documents.loader import load
from gitops_ctl.git.store import ObjectStore
from gitops_ctl.iosxe.explain.device_diff import DeviceDiff, compare_fleets
from gitops_ctl.iosxe.explain.device_spec import DeviceSpec
from gitops_ctl.iosxe.explain.enforcing import add_comparison
from gitops_ctl.iosxe.explain.forecast import PlannedWrite, forecast_obstacles


def list_enforced(changed: ChangedSpecs, namespace: str) -> dict[NamespacedName, DeviceSpec]:
    """Return the changed IOSXEConfigs that will be written. `namespace` is for those that name none."""
    return {
        NamespacedName(spec.namespace or namespace, spec.name): spec
        for spec in changed.after
        if spec.settings["driftPolicy"] == "revert"
    }


def build_diffs(store: ObjectStore, changed: ChangedSpecs, view: ClusterView, namespace: str) -> list[DeviceDiff]:
    """Return the diff of each device, with all that enforcing writes and with its obstacles as notes."""
    enforced, before = list_enforced(changed, namespace), {spec.id: spec for spec in changed.before}
    devices = dict(_load_changed_devices(store, changed, namespace))
    diffs = []
    for diff in compare_fleets(changed.before, changed.after):
        key = NamespacedName(diff.namespace or namespace, diff.name)
        if (spec := enforced.get(key)) is None:
            diffs.append(diff)
            continue
        shown = diff if view.error else add_comparison(diff, view.configs.get(key), now=SystemClock().wall())
        device = devices.get(NamespacedName(key.namespace, spec.device)) or view.devices.get(key, EMPTY)
        write = PlannedWrite(before.get(spec.id), spec, shown, view.configs.get(key, EMPTY), device)
        notes = [obstacle.message for obstacle in forecast_obstacles(write)]
        if not view.error and not device:
            notes.append("nothing will be written (DeviceNotFound): add the device with `gitops-ctl onboard`")
        diffs.append(replace(shown, notes=(*shown.notes, *notes)))
    return diffs


def _load_changed_devices(
    store: ObjectStore, changed: ChangedSpecs, namespace: str
) -> Iterator[tuple[NamespacedName, JsonObject]]:
    """Yield the CiscoDevices that the commit itself brings, such as with an opt-in."""
    for file in changed.files:
        data = store.blob(file.new.id) if file.new and file.new.is_file and is_document_name(file.path) else b""
        for document in load(data, file=file.path).documents if b"CiscoDevice" in data else ():
            if document.id.kind == "CiscoDevice":
                yield NamespacedName(document.id.namespace or namespace, document.id.name), document.tree


def print_review(draft: Draft, changed: ChangedSpecs, diffs: Sequence[DeviceDiff], view: ClusterView) -> None:
    """Print the diffs, the files, and what is not known or will not be written."""
    print_diffs(diffs)
    policies = {(spec.namespace, spec.name): spec.settings["driftPolicy"] for spec in changed.after}
    edited = [(diff.name, policies.get((diff.namespace, diff.name))) for diff in diffs if diff.changes]
    if unwritten := [name for name, policy in edited if policy in ("report", "pause")]:
        echo(f"Not enforced, so nothing is written to {format_list(unwritten)}. To write it, add --enforce.")
    if view.error and "revert" in policies.values():
        echo(f"Not known: whether the devices can roll back, or need a consent or an opt-in ({view.error}).")
    configs = {spec.file for spec in (*changed.before, *changed.after)}
    others = [file.path + ("" if file.new else " (deleted)") for file in changed.files if file.path not in configs]
    counted = [f"{len(configs)} IOSXEConfig {'file' if len(configs) == 1 else 'files'}"] if configs else []
    echo("", "The commit changes:", *(f"  {line}" for line in (*others, *counted)))
    print_left_out(draft)


def print_left_out(draft: Draft) -> None:
    """Name the untracked files that are not committed."""
    if draft.left_out:
        echo(f"Not included, because they are untracked and no data (`git add` them): {format_list(draft.left_out)}")
