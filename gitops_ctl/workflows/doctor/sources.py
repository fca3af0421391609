"""Checks that the manager can read each repository, and can act as the account of each Sync."""

from collections.abc import AsyncIterator

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import ADMISSION
from gitops_ctl.api.view import view_as
from gitops_ctl.core.json_value import EMPTY
from gitops_ctl.kube import resources
from gitops_ctl.kube.reviews import may_manager
from gitops_ctl.workflows.backup.installation import get_sync_accounts
from gitops_ctl.workflows.doctor.check import CheckedInstallation, CheckOutcome, DoctorFinding, format_subject
from gitops_ctl.workflows.doctor.jobs import list_findings


async def check_sources(installation: CheckedInstallation) -> AsyncIterator[DoctorFinding]:
    """Yield a finding for each GitSource that is not Ready, or a warning if there is no GitSource."""
    sources = await installation.list_objects(resources.GIT_SOURCE)
    if not sources:
        fix = "run `gitops-ctl onboard` for switches, or `gitops-ctl bootstrap` for a repository"
        yield DoctorFinding("", "no repository is followed yet", fix, CheckOutcome.WARNING)
    for finding in await list_findings(installation, "sources"):
        yield finding


async def check_syncs(installation: CheckedInstallation) -> AsyncIterator[DoctorFinding]:
    """Yield a finding for each Sync that is not Ready, or whose ServiceAccount is not set up.

    For a Sync of this cluster, the manager must be allowed to impersonate the account, and the admission policies must
    list it.
    """
    client = installation.client
    admission = await client.find(resources.CONFIG_MAP.path(installation.system_namespace, ADMISSION)) or EMPTY
    listed = get_sync_accounts(admission)
    by_sync = await list_findings(installation, "syncs")
    for sync in await installation.list_objects(resources.SYNC):
        subject = format_subject(sync)
        view = view_as(Sync, sync)
        namespace = view.metadata.namespace
        account = view.spec.service_account_name
        action = {"namespace": namespace, "verb": "impersonate", "resource": "serviceaccounts", "name": account}
        bootstrap = f"run `gitops-ctl bootstrap` for it with `-n {namespace} --service-account {account}`"
        fix = installation.choose_fix(
            cluster=f"list it under `tenants` in the chart, or {bootstrap}", embedded=bootstrap
        )
        is_local = view.spec.kube_config_secret_ref is None
        if is_local and not await may_manager(client, action, system_namespace=installation.system_namespace):
            yield DoctorFinding(subject, f"the manager may not act as its ServiceAccount {account}", fix)
        elif is_local and admission and f"system:serviceaccount:{namespace}:{account}" not in listed:
            yield DoctorFinding(subject, f"the admission policies do not know its ServiceAccount {account}", fix)
        else:
            for finding in by_sync:
                if finding.subject == subject:
                    yield finding
