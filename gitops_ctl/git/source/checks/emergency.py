"""Say in the report of a pull request whether its merge would be an emergency revert."""

from dataclasses import replace

from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.git.source.checks.model import PullReport
from gitops_ctl.git.source.checks.trial_merge import TrialMerge
from gitops_ctl.trust.emergency.declaration import Emergency
from gitops_ctl.trust.verdict import CommitRefused


def list_emergency_warnings(trial: TrialMerge) -> list[Diagnostic]:
    """Return a warning if the trailer has no effect. An approval would still land the commit, without the exemptions."""
    refusal = trial.emergency
    if not isinstance(refusal, CommitRefused):
        return []
    return [Diagnostic(refusal.code, refusal.message, "", hint=refusal.hint, severity="warning")]


def add_emergency(report: PullReport, trial: TrialMerge) -> PullReport:
    """Return the report of an emergency revert without the approvals, which it does not need. Others stay as they are."""
    emergency = trial.emergency
    if not isinstance(emergency, Emergency):
        return report
    note = (
        f"This is an emergency revert of {emergency.reverts[:12]} by {emergency.person}. A merge commit needs no "
        "approval. Everyone is notified, and a colleague must ratify it."
    )
    return replace(report, needs=(), forecast=None, is_emergency=True, device_notes=(note, *report.device_notes))
