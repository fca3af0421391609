"""Checks that this worker's journal has every claim that the cluster knows of. No I/O.

The cluster keeps two records: the journal in the device's worker report, and the claims in its upgrades. A journal that
does not match them has lost history, even if it is new and intact.
"""

from collections.abc import Iterable
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.access.journal.records import ClaimKey, build_claim_key, list_claim_times
from gitops_ctl.devices.access.journal.store import ClaimHistoryLost, ClaimJournal, ReportedJournal
from gitops_ctl.devices.access.operational.model import InstallState
from gitops_ctl.devices.model.device import JOURNAL_READY, Device
from gitops_ctl.devices.model.identity import reservation_id
from gitops_ctl.devices.model.upgrade import ACTIVATIONS, Upgrade
from gitops_ctl.devices.worker.network.rollout_requests import PreflightRequest

UNKNOWN_JOURNAL_ID: Final = "00000000-0000-0000-0000-000000000000"
"""The id reported for a reserved device whose journal is unknown. No real journal has it."""


def get_reported_journal(device: Device) -> ReportedJournal | None:
    """Return the ID and sequence number of the worker's journal as the device's status reports them, or None."""
    journal = device.worker_report.journal if device.worker_report is not None else None
    return ReportedJournal(journal.id, journal.sequence) if journal is not None and journal.id else None


def list_unknown_claims(journal: ClaimJournal, upgrades: Iterable[Upgrade]) -> tuple[str, ...]:
    """Return, as `upgrade: stage`, the claims of unresolved upgrades that the journal lacks."""
    known = journal.claims
    return tuple(
        f"{upgrade.name}: {stage}"
        for upgrade in upgrades
        if not upgrade.is_outcome_resolved and upgrade.recovery is None
        for stage in list_claim_times(upgrade)
        if build_claim_key(upgrade, stage) not in known
    )


def has_sent_reload(journal: ClaimJournal, request: PreflightRequest, device: Device) -> bool:
    """Return True if the rollout of a preflight may have activated its image on a device. The cluster may not know."""
    if request.prepares:
        return False  # its activation needs a receipt, which a device that runs the image cannot get again
    reservation = reservation_id(request.rollout_uid, device.uid)
    return any(journal.find_sent(ClaimKey(device.uid, request.plan_hash, reservation, stage)) for stage in ACTIVATIONS)


def may_be_activating(install: InstallState, *, version: str) -> bool:
    """Return True if a device lists `version` but runs another, so that it may have accepted its activation.

    A device shows nothing between its response to OS.Activate and the first effect. A cluster restored from before the
    device was admitted has neither an upgrade nor a lock for it, so without the journal the image is the only trace of
    the rollout.
    """
    listed_versions = {item.name for item in install.list_matching(version)}
    return bool(listed_versions) and install.running not in listed_versions


def find_history_problem(journal: ClaimJournal, device: Device | None, upgrade: Upgrade) -> str:
    """Return why the journal cannot be trusted for this upgrade, or an empty string if it can.

    While it cannot, nothing may be claimed, and no claim counts as unsent.
    """
    if device is None:
        return "the device does not exist"
    reported = get_reported_journal(device)
    if reported is None:
        return "no journal has been reported for the device yet"
    try:
        journal.require_history(device.uid, reported, name=device.name)
    except ClaimHistoryLost as error:
        return error.message
    report = device.worker_report.journal if device.worker_report is not None else None
    if report is not None and report.state != JOURNAL_READY:
        return f"the device's journal state is {report.state}"
    unknown = list_unknown_claims(journal, (upgrade,))
    return f"journal {journal.id} lacks claims that the cluster has: {format_list(unknown)}" if unknown else ""
