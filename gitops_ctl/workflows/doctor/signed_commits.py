"""Checks that a forge's rule for signed commits does not block the manager's own pull requests."""

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.core.http import HttpClient
from gitops_ctl.git.forge.credentials import read_signing_key
from gitops_ctl.git.forge.settings.problems import SettingProblem
from gitops_ctl.git.forge.signing_account import SigningAccount
from gitops_ctl.git.source.checks.publisher import is_own_proposal
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.signatures.signing import load_signer
from gitops_ctl.workflows.forge.access import ForgeAccess
from gitops_ctl.workflows.forge.proposer import SIGNED_COMMITS, Proposer


async def find_signature_problem(
    client: KubeClient, source: GitSource, access: ForgeAccess, http: HttpClient, policy: TrustPolicy | None = None
) -> SettingProblem | None:
    """Return the problem, if a rule blocks the proposer. One that cannot be read is named only for an open pull request."""
    branch = source.spec.ref.branch or ""
    if source.spec.proposer is None:
        return None
    forge = access.build_adapter(http, client.clock)
    rule = await forge.read_signature_rule(branch)
    if rule is False:
        return None

    proposals = [pr for pr in await forge.list_open(branch) if is_own_proposal(pr)]
    unverified = [pr for pr in proposals if (await forge.get_merge_state(pr)).unverified]
    if not unverified and not rule:
        return None

    rest = access.build_rest_client(http)
    account = await SigningAccount.find(rest, access.address)
    secret = await read_signing_key(client, source=source)
    key = load_signer(secret.data, subject=secret.subject)
    is_registered = bool(account and await account.has_key(rest, key))
    reference = source.spec.proposer.signing_key_secret_ref
    email = source.spec.proposer.email
    person = account.find_person(policy) if account else ""
    proposer = Proposer(reference.name, secret.data, key, email, True, account, is_registered, person)
    fix = proposer.describe_fix(access.address)

    if unverified:
        fact = f"the forge does not verify the controller's signature in {unverified[0].url}"
        message = (
            f"{branch} requires them, and {fact}" if rule else f"{fact}; if {branch} requires them, it cannot be merged"
        )
        return SettingProblem(SIGNED_COMMITS, message, fix, is_blocking=bool(rule))
    if account and is_registered and account.email == email:
        return None
    message = f"{branch} requires them, and the token has no account with the controller's signing key and address"
    return SettingProblem(SIGNED_COMMITS, message, fix)
