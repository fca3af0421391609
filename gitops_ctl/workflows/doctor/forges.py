"""Checks the settings of each connected forge, with the token that the manager uses."""

from collections.abc import AsyncIterator
from pathlib import Path

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.view import view_as
from gitops_ctl.core.errors import Forbidden, GitopsError, TransientError
from gitops_ctl.git.forge.address import ForgeAddress
from gitops_ctl.git.forge.credentials import read_ca_bundle
from gitops_ctl.git.forge.errors import ForbiddenOrMissing, TokenRejected
from gitops_ctl.git.forge.http import ForgeHttpClient
from gitops_ctl.git.forge.settings.problems import SettingProblem, find_problems
from gitops_ctl.git.source.checks.messages import CONTEXT
from gitops_ctl.kube import resources
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.workflows.doctor.check import CheckedInstallation, CheckOutcome, DoctorFinding, format_subject
from gitops_ctl.workflows.doctor.signed_commits import find_signature_problem
from gitops_ctl.workflows.forge.access import ForgeAccess, find_connected_address, read_stored_token


async def check_forges(installation: CheckedInstallation) -> AsyncIterator[DoctorFinding]:
    """Yield a finding for each setting of a forge that would stop its GitSource."""
    for obj in await installation.list_objects(resources.GIT_SOURCE):
        source = view_as(GitSource, obj)
        subject = format_subject(obj)
        address = find_connected_address(source)
        if address is None or not source.spec.ref.branch:
            continue

        policy = _find_policy(source)
        try:
            problems = await _list_problems(installation, source, address, policy)
        except GitopsError as error:
            yield _describe_error(error, subject)
            continue

        for problem in problems:
            outcome = CheckOutcome.PROBLEM if problem.is_blocking else CheckOutcome.WARNING
            yield DoctorFinding(subject, f"{problem.setting}: {problem.message}", problem.fix, outcome)
        if source.spec.trust and policy is None:
            message = "the forge's key, squash merges and approvals were not compared with the trust policy"
            yield DoctorFinding(subject, message, "run this in a checkout, after `git pull`", CheckOutcome.WARNING)


async def _list_problems(
    installation: CheckedInstallation, source: GitSource, address: ForgeAddress, policy: TrustPolicy | None
) -> list[SettingProblem]:
    client = installation.client
    async with ForgeHttpClient(clock=client.clock) as http:
        token = await read_stored_token(client, source, http=http, system_namespace=installation.system_namespace)
        access = ForgeAccess(address, token, await read_ca_bundle(client, source=source), is_stored=True)
        problems: list[SettingProblem] = []
        if source.spec.trust:
            settings = await access.build_reader(http).read(source.spec.ref.branch or "", check=CONTEXT)
            problems += find_problems(settings, policy, check=CONTEXT)
        if blocked := await find_signature_problem(client, source, access, http, policy):
            problems.append(blocked)
        return problems


def _describe_error(error: GitopsError, subject: str) -> DoctorFinding:
    if isinstance(error, TokenRejected | ForbiddenOrMissing):
        return DoctorFinding(subject, error.message, "renew it with `gitops-ctl forge connect --token-file FILE`")
    if isinstance(error, Forbidden):
        return DoctorFinding(subject, error.message, "run this as an administrator", CheckOutcome.UNCHECKED)
    if isinstance(error, TransientError):
        return DoctorFinding(subject, error.message, "run this where the forge is reachable", CheckOutcome.UNCHECKED)
    return DoctorFinding.from_error(error, subject)


def _find_policy(source: GitSource) -> TrustPolicy | None:
    """Return the policy in force, if the current directory is a checkout that has it. The cluster stores no copy."""
    if source.spec.trust is None or source.status.accepted is None:
        return None
    try:
        with open_checkout(Path()) as checkout:
            return checkout.load_policy(source.status.accepted.revision, source.spec.trust.policy_path)
    except GitopsError:
        return None
