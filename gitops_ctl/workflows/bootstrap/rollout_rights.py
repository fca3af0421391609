"""The rights that the account of a Sync needs to apply software rollouts.

They let the Sync pass on what Git says. Who may plan or approve an upgrade is still decided by the trust policy.
"""

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Forbidden, Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.model.names import service_account_username
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.resources import ROLLOUT
from gitops_ctl.kube.reviews import is_allowed
from gitops_ctl.workflows.bootstrap.install import TENANT_MANAGER
from gitops_ctl.workflows.bootstrap.manifests import force_apply
from gitops_ctl.workflows.bootstrap.rbac import ROLLOUT_VERBS, ServiceAccountRef, build_grant, build_kind_rules


def build_rollout_rights(account: ServiceAccountRef) -> tuple[JsonObject, JsonObject]:
    """Return the Role and the RoleBinding for the rollouts of the account's namespace.

    The Role is separate from that of `gitops-ctl rights`, which revokes what Git does not use at the moment.
    """
    return build_grant(f"{account.role}:rollouts", build_kind_rules([ROLLOUT]), to=account, namespace=account.namespace)


async def list_missing_rollout_rights(client: KubeClient, account: ServiceAccountRef) -> list[str] | None:
    """Return the verbs on rollouts that the account lacks in its namespace, or None if the caller may not ask."""
    user = service_account_username(account.namespace, account.name)
    rollouts = {"group": ROLLOUT.gvk.group, "resource": ROLLOUT.plural, "namespace": account.namespace}
    missing = []
    try:
        for verb in ROLLOUT_VERBS:
            if not await is_allowed(client, user=user, action={**rollouts, "verb": verb}):
                missing.append(verb)
    except Forbidden:
        return None
    return missing


async def add_rollout_rights(client: KubeClient, account: ServiceAccountRef, *, sync: str) -> None:
    """Let the account of the Sync named `sync` apply the rollouts of its namespace. It keeps its other rights.

    Raises:
        Refused: FORBIDDEN, the caller is no administrator. The hint has the command for one.
    """
    mapper = RestMapper(client)
    try:
        for obj in build_rollout_rights(account):
            await force_apply(client, mapper, obj=obj, manager=TENANT_MANAGER)
    except Forbidden as error:
        raise Refused(
            "only an admin may allow upgrades in this installation",
            code=ErrorCode.FORBIDDEN,
            hint=f"ask an admin to run `gitops-ctl rights {sync} -n {account.namespace} --grant-upgrades` once",
        ) from error
