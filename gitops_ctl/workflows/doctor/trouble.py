"""Checks for lasting trouble, with the detectors that notifications use. No device is contacted."""

from collections.abc import AsyncIterator, Awaitable

from gitops_ctl.api.summary import summarize
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Forbidden, GitopsError
from gitops_ctl.core.ids import get_namespace
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.git.forge.http import ForgeHttpClient
from gitops_ctl.kube import resources
from gitops_ctl.kube.reviews import may_manager
from gitops_ctl.notify.model import NotificationSubject
from gitops_ctl.notify.trouble import credentials
from gitops_ctl.notify.trouble.expiry import find_gnoi_trouble, find_own_login_trouble
from gitops_ctl.notify.trouble.model import Trouble
from gitops_ctl.notify.trouble.objects import find_key_trouble
from gitops_ctl.workflows.doctor.check import CheckedInstallation, CheckOutcome, DoctorFinding, format_subject


def build_finding(trouble: Trouble) -> DoctorFinding:
    """Return trouble as a problem or a warning of `doctor`."""
    outcome = CheckOutcome.PROBLEM if trouble.is_error else CheckOutcome.WARNING
    return DoctorFinding(trouble.label, trouble.message, trouble.fix, outcome)


async def check_expiry(installation: CheckedInstallation) -> AsyncIterator[DoctorFinding]:
    """Yield a finding for each login, key, token and certificate that expires within 30 days."""
    client = installation.client
    now = client.clock.wall()

    # What a viewer may read comes first, because the check ends at the first refused request.
    for trouble in find_own_login_trouble(client.config, now=now):
        yield build_finding(trouble)
    sources = await installation.list_objects(resources.GIT_SOURCE)
    for source in sources:
        for trouble in find_key_trouble(NotificationSubject.from_object(source), summarize(source)):
            yield build_finding(trouble)
    for device in await installation.list_objects(resources.DEVICE):
        for trouble in find_gnoi_trouble(device, now=now):
            yield build_finding(trouble)

    async for finding in _check_stored_credentials(installation, sources):
        yield finding


async def _check_stored_credentials(
    installation: CheckedInstallation, sources: list[JsonObject]
) -> AsyncIterator[DoctorFinding]:
    client = installation.client
    if installation.deployment is None:
        for trouble in await credentials.check_people(client):
            yield build_finding(trouble)
    for resource, check in (
        (resources.GIT_SOURCE, credentials.check_source_ca),
        (resources.SYNC, credentials.check_sync),
        (resources.TALOS_CLUSTER, credentials.check_talos_cluster),
    ):
        for obj in await installation.list_objects(resource):
            for finding in await _collect(obj, check(client, obj)):
                yield finding
    for source in sources:
        for finding in await _collect(source, _check_tokens(installation, source)):
            yield finding


async def _check_tokens(installation: CheckedInstallation, source: JsonObject) -> list[Trouble]:
    client = installation.client
    names = {get_str(source, *path, "credentialsSecretRef", "name") for path in (("spec",), ("spec", "forge"))}

    # Otherwise whoever edits a GitSource could have an administrator send any Secret to a host of their choice.
    for name in sorted(filter(None, names)):
        action = {"namespace": get_namespace(source), "verb": "get", "resource": "secrets", "name": name}
        if not await may_manager(client, action, system_namespace=installation.system_namespace):
            raise BlockedError(f"the manager may not read the Secret {name}", code=ErrorCode.CREDENTIALS_MISSING)

    async with ForgeHttpClient(clock=client.clock) as http:
        return await credentials.check_source_tokens(client, source, http=http)


async def _collect(obj: JsonObject, check: Awaitable[list[Trouble]]) -> list[DoctorFinding]:
    try:
        return [build_finding(trouble) for trouble in await check]
    except Forbidden:
        raise
    except GitopsError as error:
        message = f"it is not known when its credentials expire: {error.message}"
        return [DoctorFinding(format_subject(obj), message, "correct that, and check again", CheckOutcome.UNCHECKED)]
