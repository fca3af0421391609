"""Report what the jobs find wrong now. No device is contacted."""

from collections.abc import AsyncIterator

from gitops_ctl.api.summary import summarize
from gitops_ctl.jobs.state import Finding
from gitops_ctl.kube.resources import GIT_SOURCE, SYNC
from gitops_ctl.notify.trouble.objects import has_access_trouble
from gitops_ctl.workflows.doctor.check import CheckedInstallation, CheckOutcome, DoctorFinding, format_subject
from gitops_ctl.workflows.status.objects import fetch_live_objects, list_shown


async def check_jobs(installation: CheckedInstallation) -> AsyncIterator[DoctorFinding]:
    """Yield a problem for each failure, and a warning for what waits. Other checks have sources, Syncs and logins."""
    live = await fetch_live_objects(installation.client, installation.namespace)
    for description, obj in list_shown(live):
        if description.resource not in (GIT_SOURCE, SYNC) and not has_access_trouble(summarize(obj)):
            for finding in description.list_findings(obj, live):
                yield _convert(format_subject(obj), finding)

    for resource in live.forbidden:
        message = f"you may not list {resource.plural}"
        yield DoctorFinding("", message, "run this as an administrator", CheckOutcome.UNCHECKED)


def _convert(subject: str, finding: Finding) -> DoctorFinding:
    message = ": ".join(filter(None, (finding.reason, finding.message)))
    if finding.is_failure and finding.steps:
        return DoctorFinding(subject, message, finding.steps[0].describe())

    # These share a fix, so that a fleet with reported drift takes a few lines.
    fix = "`gitops-ctl status` has the next step" if finding.steps else "wait, and check again"
    return DoctorFinding(subject, message, fix, CheckOutcome.WARNING)
