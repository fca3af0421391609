"""Predict from the last status what the write of a commit will wait for: a blocker, a consent, a halt or a window."""

from collections.abc import Iterator, Mapping
from datetime import datetime
from typing import Final

from gitops_ctl.api.base import digest_spec
from gitops_ctl.api.cisco.config_kinds import CONFIG_SPECS
from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.names import (
    ANNOTATION_ALLOW_HALTED_CHANGE,
    ANNOTATION_ALLOW_MANAGEMENT_CHANGE,
    ANNOTATION_ALLOW_MASS_REMOVAL,
    ANNOTATION_ALLOW_OUTSIDE_WINDOW,
)
from gitops_ctl.api.view import view_as
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, load_configs, load_syncs
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.config.explain.forecast import PlannedWrite
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.reasons import ConfigReason, TransactionReason
from gitops_ctl.documents.rules.windows import evaluate_windows
from gitops_ctl.workflows.changes.cluster_view import ClusterView

CONSENT_ANNOTATIONS: Final = {
    "ManagementChange": ANNOTATION_ALLOW_MANAGEMENT_CHANGE,
    "MassRemoval": ANNOTATION_ALLOW_MASS_REMOVAL,
}
_DEVICE_REASONS: Final = frozenset(
    {
        ConfigReason.ATTEMPT_UNREADABLE,
        ConfigReason.CREDENTIALS_UNUSABLE,
        ConfigReason.DRIVER_NOT_ENABLED,
        ConfigReason.PHYSICAL_IDENTITY_INVALID,
        ConfigReason.VOLUME_UNUSABLE,
        ConfigReason.WORKER_READ_ONLY,
        GrantReason.DEVICE_DIFFERS,
        GrantReason.DEVICE_NOT_MANAGED,
        TransactionReason.NOT_WRITABLE,
        TransactionReason.UNREACHABLE,
        ErrorCode.DEVICE_CREDENTIAL_REFUSED.reason,
    }
)
"""Causes that no change of the configuration ends."""


def list_status_waits(write: PlannedWrite, *, keeps_spec: bool) -> Iterator[str]:
    """Yield the reasons in the last status that will probably hold this write too.

    `keeps_spec` says that the commit changes only a consent or the CiscoDevice. A new spec ends a halt.
    """
    live = LiveConfig(write.config)
    grant = live.last_grant
    yield from (reason for reason in (live.last_ready.reason, grant.reason) if reason in _DEVICE_REASONS)
    if get_object(write.device, "status", "topologyLock"):
        yield GrantReason.UPGRADE_IN_PROGRESS

    consent = write.new.settings.get(ANNOTATION_ALLOW_HALTED_CHANGE)
    if keeps_spec and grant.state == "Halted" and (grant.halt is None or consent != grant.halt.digest):
        yield GrantReason.COMMIT_FAILED
    if grant.reason == GrantReason.RESTORED and not (keeps_spec and consent == live.last_plan.digest):
        yield GrantReason.RESTORED

    # The write that is waiting goes along with this one, unless the commit takes it back.
    if write.diff.pending and (write.diff.data_changes or not write.diff.changes):
        yield from _list_plan_waits(write, live)


def _list_plan_waits(write: PlannedWrite, live: LiveConfig) -> Iterator[str]:
    plan = live.last_plan
    is_opted_in = view_as(CiscoDevice, write.device).spec.allow_unconfirmed_writes
    for blocker in plan.blockers or ():
        if not (is_opted_in and blocker.reason == ConfigReason.OPT_IN_MISSING):
            yield blocker.reason

    # A consent names one plan, and a further change makes another.
    for needed in plan.consents_needed:
        if write.diff.changes or write.new.settings.get(CONSENT_ANNOTATIONS[needed]) != plan.digest:
            yield GrantReason.CONSENT_REQUIRED


def load_changed_syncs(store: ObjectStore, changed: ChangedSpecs) -> dict[NamespacedName, JsonObject]:
    """Return the Syncs in the files that a commit changes. The namespace is empty if the document names none."""
    return {
        NamespacedName(document.id.namespace, document.id.name): document.tree
        for file in changed.files
        for document in load_syncs(store, file.path, file.new)
    }


def find_drafted(documents: Mapping[NamespacedName, JsonObject], key: NamespacedName) -> JsonObject | None:
    """Return the document with this key, or the one of this name that names no namespace."""
    return documents.get(key) or documents.get(NamespacedName("", key.name))


def find_closed_windows(
    view: ClusterView, drafted: Mapping[NamespacedName, JsonObject], now: datetime
) -> dict[NamespacedName, str]:
    """Say for each configuration whose Sync allows no write now when its window opens.

    The Syncs in `drafted` replace the live ones, because a Sync applies its own document at any time.
    """
    closed = {}
    for key, live in view.syncs.items():
        windows = get_objects(find_drafted(drafted, key) or live, "spec", "windows")
        closed[key] = evaluate_windows(windows, now=now).closed
    return {config: closed[sync] for config, sync in view.owners.items() if closed.get(sync)}


def ignores_window(store: ObjectStore, changed: ChangedSpecs, spec: DeclaredSpec, live: JsonObject) -> bool:
    """Return True if a configuration has a consent to write exactly this spec outside the window."""
    if not (consent := spec.settings.get(ANNOTATION_ALLOW_OUTSIDE_WINDOW)):
        return False
    files = (file for file in changed.files if file.path == spec.file)
    trees = (item.tree for file in files for item in load_configs(store, file.path, file.new) if item.id == spec.id)
    return consent == digest_spec(CONFIG_SPECS[spec.id.kind], next(trees, live))
