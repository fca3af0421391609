"""Talos operations: what a commit starts on a cluster, whether that has finished, and what stops it."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH, ANNOTATION_HOLD
from gitops_ctl.clusters.operations.decode import parse_observation
from gitops_ctl.clusters.operations.kube_proxy.git_mode import NOT_READ
from gitops_ctl.clusters.operations.kube_proxy.helm.reasons import IN_PROGRESS
from gitops_ctl.clusters.operations.maintenance.config_patches import get_target_cluster, parse_config_patch
from gitops_ctl.clusters.operations.maintenance.preview import plan_machines, plan_patches
from gitops_ctl.clusters.operations.maintenance.spec import ConfigRollout
from gitops_ctl.clusters.operations.messages import NO_MACHINE_READ, describe_duplicate_files, describe_left_out
from gitops_ctl.clusters.operations.model import MachinePhase, Mode
from gitops_ctl.clusters.operations.summary import (
    PROBE_STEP,
    get_mode,
    is_unfinished,
    select_operations,
    summarize_operation,
)
from gitops_ctl.core.conditions import format_list, get_ready_condition
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import (
    EMPTY,
    JsonObject,
    get_bool,
    get_object,
    get_objects,
    get_str,
)
from gitops_ctl.core.next_step import NextStep, build_checkout_step
from gitops_ctl.jobs.change import ChangedInput, DeclaredChange, DueAnnotation, ObjectPlan, plan_documents
from gitops_ctl.jobs.description import (
    NOT_OBSERVED,
    SIGN,
    KindDescription,
    build_row,
    describe_unproven,
    describe_unread,
)
from gitops_ctl.jobs.state import CommitStage, Finding, LiveObjects, Progress, get_key
from gitops_ctl.kube import resources

_UNSEEN: Final = ("", NOT_OBSERVED, NO_MACHINE_READ, NOT_READ)
"""The reasons of a cluster of which too little is known, and which may stay so."""


class ClusterDescription(KindDescription):
    """Describes a TalosCluster, with its machines and patches."""

    def plan_change(self, change: DeclaredChange) -> Iterator[ObjectPlan]:
        for name, old, new in change.list_changed(self.resource):
            if new and (risks := tuple(_list_risks(old, new))):
                due = (DueAnnotation(name, ANNOTATION_CONFIRM_SWITCH, get_mode(new)),) if _is_held(old, new) else ()
                yield ObjectPlan(f"Cluster {name.name}", risks=risks, due=due)
        for name, old, new in change.list_changed(resources.TALOS_CONFIG_PATCH):
            if get_bool(new, "spec", "rollOut") and new.get("spec") != old.get("spec"):
                risk = f"The patch {name.name} is rolled out to its machines, which may be drained and rebooted."
                yield ObjectPlan(f"Cluster {_get_cluster_name(new)}", risks=(risk,))
            elif get_target_cluster(old) and not get_target_cluster(new):
                risk = (
                    f"A rollout takes the patch {name.name} back from its machines, which may be drained and rebooted."
                )
                yield ObjectPlan(f"Cluster {_get_cluster_name(old)}", risks=(risk,))
        yield from plan_machines(change)
        yield from plan_patches(change)
        for resource in (self.resource, resources.TALOS_MACHINE, resources.TALOS_CONFIG_PATCH):
            yield from plan_documents(change, resource.gvk.group_kind)

    def assess_delivery(self, obj: JsonObject, live: LiveObjects) -> Progress:
        progress = super().assess_delivery(obj, live)
        ready = get_ready_condition(obj)
        if progress.stage is CommitStage.APPLIED and get_str(ready, "reason") == "SwitchRunning":
            # The cluster is Ready during a migration, and all other operations wait for that.
            return Progress(CommitStage.WAITING, get_str(ready, "reason"), get_str(ready, "message"))
        if progress.stage is CommitStage.APPLIED:
            notes = (get_str(ready, "message"), _describe_left_out(obj, live))
            return replace(progress, message="; ".join(filter(None, notes)))
        return progress

    def reads(self, obj: JsonObject, changed: ChangedInput, _live: LiveObjects) -> bool:
        return any(
            (changed.name.namespace, _get_cluster_name(item)) == get_key(obj) for item in (changed.old, changed.new)
        )

    def assess_input(self, obj: JsonObject, changed: ChangedInput, live: LiveObjects) -> Progress:
        if changed.name.kind == resources.TALOS_MACHINE.gvk.kind:
            return _assess_machine(obj, changed)
        is_wanted = get_target_cluster(changed.new) == get_key(obj)[1]
        if not is_wanted and get_target_cluster(changed.old) != get_key(obj)[1]:
            return Progress(CommitStage.APPLIED)  # only a patch that is rolled out starts an operation

        records = get_objects(obj, "status", "maintenance")
        uid = next((get_str(item, "operationUID") for item in records if item.get("kind") == ConfigRollout.kind), "")
        if not uid:
            return describe_unread(changed) if is_wanted else Progress(CommitStage.APPLIED)
        for operation in live.get_objects(resources.TALOS_OPERATION).values():
            if get_str(operation, "metadata", "uid") == uid:
                rollout = ConfigRollout.from_json(get_object(operation, "spec", ConfigRollout.field))
                has_patch = parse_config_patch(changed.new if is_wanted else changed.old) in rollout.patches
                return Progress(CommitStage.APPLIED) if has_patch == is_wanted else describe_unread(changed)
        return describe_unproven(changed, "the TalosOperation of the last rollout is deleted, or cannot be read")

    def summarize(self, obj: JsonObject, live: LiveObjects) -> JsonObject:
        row = build_row(self.resource, obj)
        operation = _find_running(obj, live)
        actual = _get_machine_mode(obj)
        if _has_failed(operation):
            failed = summarize_operation(operation)
            return {**row, **{name: failed[name] for name in ("ready", "reason", "message", "since")}}
        if get_str(row, "reason") == "MaintenanceRunning" and (
            wait := get_str(summarize_operation(operation), "message")
        ):
            return {**row, "message": f"{get_str(row, 'message')}: {wait}"}
        if get_str(row, "ready") == "True" and get_str(row, "reason") in IN_PROGRESS:
            return {**row, "ready": "Unknown"}
        if get_str(row, "ready") == "True" and actual != get_mode(obj):
            message = f"Git asks for kubeProxy: {get_mode(obj)}, and the machines have {actual}"
            return {**row, "ready": "Unknown", "reason": "Pending", "message": message}
        return row

    def list_findings(self, obj: JsonObject, live: LiveObjects) -> Iterator[Finding]:
        operation = _find_running(obj, live)
        if _has_failed(operation):
            return OperationDescription(resources.TALOS_OPERATION).list_findings(operation, live)
        return super().list_findings(obj, live)

    def is_under_way(self, row: JsonObject) -> bool:
        return get_str(row, "ready") == "Unknown" and get_str(row, "reason") not in _UNSEEN


class OperationDescription(KindDescription):
    """Describes a TalosOperation. Only the manager creates one, so no commit changes it."""

    def summarize(self, obj: JsonObject, live: LiveObjects) -> JsonObject:
        row = summarize_operation(obj)
        cluster = live.get_object(resources.TALOS_CLUSTER, get_key(obj)[0], get_str(row, "cluster"))
        if not is_unfinished(obj) and get_str(get_ready_condition(cluster), "status") == "False":
            # Its own message says what was true when it ended.
            return {**row, "message": f"it has ended, and the cluster {get_str(row, 'cluster')} is not ready now"}
        return row

    def list_findings(self, obj: JsonObject, live: LiveObjects) -> Iterator[Finding]:
        for finding in super().list_findings(obj, live):
            if finding.is_failure and get_str(obj, "status", "step").endswith(PROBE_STEP):
                yield replace(finding, steps=(_build_way_back_step(obj), *finding.steps))
            else:
                yield finding

    def is_shown(self, obj: JsonObject, live: LiveObjects) -> bool:
        return get_key(obj) in map(get_key, select_operations(live.get_objects(self.resource).values()))

    def is_under_way(self, row: JsonObject) -> bool:
        return get_str(row, "ready") == "Unknown"


def _assess_machine(cluster: JsonObject, changed: ChangedInput) -> Progress:
    """Return whether a machine that is new, or no longer on hold, has the patches of the cluster's last rollout."""
    is_held = get_str(changed.new, "metadata", "annotations", ANNOTATION_HOLD) == "true"
    if not changed.new or is_held:
        return Progress(CommitStage.APPLIED)
    for record in get_objects(cluster, "status", "maintenance"):
        if "machines" in record and changed.name.name not in get_strings(record, "machines"):
            return Progress(CommitStage.WAITING, message=f"{changed.name.name} does not have the patches yet")
    return Progress(CommitStage.APPLIED)


def _describe_left_out(cluster: JsonObject, live: LiveObjects) -> str:
    """Name what the cluster's newest operation has left: machines on hold, Nodes without a TalosMachine, and faults."""
    namespace, name = get_key(cluster)
    own = [
        operation
        for key, operation in live.get_objects(resources.TALOS_OPERATION).items()
        if (key[0], _get_cluster_name(operation)) == (namespace, name)
    ]
    newest = max(own, key=lambda operation: get_str(operation, "metadata", "creationTimestamp"), default=EMPTY)
    rows = get_objects(newest, "status", "machines")
    held = [get_str(row, "name") for row in rows if get_str(row, "state") == MachinePhase.ON_HOLD.value]
    observed = parse_observation(get_object(newest, "status", "observed"))
    skipped = f"its last operation skipped what was on hold: {format_list(held)}" if held else ""
    undeclared = describe_left_out((), observed.survey if observed is not None else None)
    duplicates = describe_duplicate_files(observed) if observed is not None else ""
    return f"{skipped}{undeclared}{duplicates}".removeprefix("; ")


def _build_way_back_step(operation: JsonObject) -> NextStep:
    cluster = get_str(operation, "spec", "clusterRef", "name")
    words = ("cni", "kube-proxy", Mode.ENABLED.value, "--cluster", cluster)
    return build_checkout_step(f"To bring kube-proxy back, write the consent, {SIGN}:", *words)


def _has_failed(operation: JsonObject) -> bool:
    return bool(operation) and get_str(summarize_operation(operation), "ready") == "False"


def _find_running(cluster: JsonObject, live: LiveObjects) -> JsonObject:
    holder = get_str(cluster, "status", "lock", "holder")
    return live.get_object(resources.TALOS_OPERATION, get_key(cluster)[0], holder)


def _get_machine_mode(cluster: JsonObject) -> str:
    """Return the kube-proxy mode of the machines. Before the first migration, the declared one is assumed."""
    status = get_object(cluster, "status")
    if recorded := get_str(status, "cni", "kubeProxy"):
        return recorded

    # A used consent without a lock or a recorded mode: the first migration was cancelled before it changed anything.
    target = get_str(status, "cni", "consumedConsent", "target")
    if target and not get_object(status, "lock"):
        return Mode(target).other
    return get_mode(cluster)


def _get_cluster_name(document: JsonObject) -> str:
    spec = get_object(document, "spec")
    return get_str(spec, "clusterRef", "name") or get_str(spec, "targets", "clusterRef", "name")


def _list_risks(old: JsonObject, new: JsonObject) -> Iterator[str]:
    """Yield what a changed TalosCluster starts, or does to the running operation."""
    mode = get_mode(new)
    consent = _get_consent(new)
    if consent == mode and (consent, mode) != (_get_consent(old), get_mode(old)):
        yield (
            f"It has the consent to migrate to `kubeProxy: {mode}`. "
            "A migration reconfigures each machine, and breaks open connections."
        )
    elif _is_held(old, new):
        yield f"`kubeProxy: {mode}` is held until it has a consent; `gitops-ctl cni kube-proxy {mode}` writes one."

    before = get_object(old, "spec")
    spec = get_object(new, "spec")
    if (controls := get_object(spec, "cni", "operation")) and controls != get_object(before, "cni", "operation"):
        yield f"Its operation gets {', '.join(f'{name}: {value}' for name, value in controls.items())}."
    if (helm := get_object(spec, "cni", "helm")) and helm != get_object(before, "cni", "helm"):
        yield "A Helm Job deploys Cilium again, which may restart its agent on every machine."
    if (version := get_str(spec, "kubernetes", "version")) and spec["kubernetes"] != before.get("kubernetes"):
        yield f"Kubernetes is upgraded to {version} on every machine."
    if (rollout := get_object(spec, "machineConfig")) and rollout != before.get("machineConfig"):
        names = format_list([get_str(patch, "name") for patch in get_objects(rollout, "patches")])
        reboot = get_str(rollout, "reboot", default="ifNeeded")
        yield f"The patches {names or 'in Git'} are rolled out to the machines, with `reboot: {reboot}`."
    elif before.get("machineConfig") and not rollout:
        yield "A rollout takes the patches of spec.machineConfig back from the machines, with `reboot: ifNeeded`."


def _is_held(old: JsonObject, new: JsonObject) -> bool:
    """Return True if an edit changes the mode of a cluster without the consent to that."""
    return bool(old) and get_mode(new) not in (get_mode(old), _get_consent(new))


def _get_consent(cluster: JsonObject) -> str:
    return get_str(cluster, "metadata", "annotations", ANNOTATION_CONFIRM_SWITCH)
