"""Report what the jobs find wrong now. Each object belongs to exactly one check. No device is contacted."""

from collections.abc import AsyncIterator
from typing import Final

from gitops_ctl.api.names import CHECKING_RESOLVED_FILES
from gitops_ctl.api.summary import summarize
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.reasons import find_action
from gitops_ctl.jobs.judgement import Verdict
from gitops_ctl.jobs.state import Finding
from gitops_ctl.jobs.verdict import judge_objects, list_unread
from gitops_ctl.notify.model import NotificationSubject
from gitops_ctl.notify.trouble.objects import describe_access_trouble, has_access_trouble
from gitops_ctl.workflows.doctor.check import CheckedInstallation, CheckOutcome, DoctorFinding, format_subject
from gitops_ctl.workflows.doctor.trouble import build_finding

_CHECKS_BY_KIND: Final = {"GitSource": "sources", "Sync": "syncs"}


async def check_devices(installation: CheckedInstallation) -> AsyncIterator[DoctorFinding]:
    """Yield a finding for each object whose worker cannot reach its device or controller, or log in to it."""
    for finding in await list_findings(installation, "devices"):
        yield finding


async def check_jobs(installation: CheckedInstallation) -> AsyncIterator[DoctorFinding]:
    """Yield the findings that no other check has, and one for each kind that the user may not list."""
    for finding in await list_findings(installation, "jobs"):
        yield finding
    for plural in list_unread(await installation.fetch_live_objects()):
        yield DoctorFinding("", f"you may not list {plural}", "run this as an administrator", CheckOutcome.UNCHECKED)


async def list_findings(installation: CheckedInstallation, check: str) -> list[DoctorFinding]:
    """Return a problem for each failure, and a warning for what waits, of the objects that belong to a check."""
    findings: list[DoctorFinding] = []
    for _, obj, verdict in judge_objects(await installation.fetch_live_objects()):
        summary = summarize(obj)
        is_unreachable = verdict.ready != "True" and has_access_trouble(summary)
        if check != _CHECKS_BY_KIND.get(get_str(obj, "kind"), "devices" if is_unreachable else "jobs"):
            continue
        if check == "devices":
            findings.append(build_finding(describe_access_trouble(NotificationSubject.from_object(obj), summary)))
        else:
            findings += (_convert(obj, verdict, finding) for finding in verdict.findings)
    return findings


def _convert(obj: JsonObject, verdict: Verdict, finding: Finding) -> DoctorFinding:
    subject = format_subject(obj)
    kind = get_str(obj, "kind")
    message = ": ".join(filter(None, (finding.reason, finding.message)))

    # Nothing is delivered past a source or a Sync that is not ready, whatever it waits for.
    is_routine = finding.reason in (ErrorCode.SUSPENDED.reason, CHECKING_RESOLVED_FILES)
    is_in_the_way = kind in _CHECKS_BY_KIND and verdict.ready != "True" and not is_routine
    if is_in_the_way and verdict.ready == "False" and finding.reason == verdict.reason:
        return DoctorFinding(subject, message, find_action(finding.reason, kind=kind) or "read `gitops-ctl status`")
    if finding.is_failure and finding.steps:
        return DoctorFinding(subject, message, finding.steps[0].describe())
    if is_in_the_way and not finding.steps:
        return DoctorFinding(subject, message, "wait, and check again", CheckOutcome.UNCHECKED)

    # These share a fix, so that a fleet with reported drift takes a few lines.
    fix = "`gitops-ctl status` has the next step" if finding.steps else "wait, and check again"
    return DoctorFinding(subject, message, fix, CheckOutcome.WARNING)
