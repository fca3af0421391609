"""Request, push and withdraw a Proposal under the chart's RBAC rules and admission policies."""

from base64 import b64encode
from typing import Any

from gitops_ctl.api.names import API_VERSION, POLICY_PATH, SYSTEM_NAMESPACE
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.documents.edit.editor import YamlEdit
from gitops_ctl.git.forge.proposal_request import DesiredProposal, build_proposal
from tests.support.cluster.controllers import ADMIN, SOURCE, policy_text
from tests.support.cluster.manager_process import Managed
from tests.support.core.repository.keys import SshKey
from tests.support.waiting import until

NAME, SECRET = "settings", "proposer"
_ROLES = "/apis/rbac.authorization.k8s.io/v1/namespaces/{}/roles"
_PARAMETERS = f"/api/v1/namespaces/{SYSTEM_NAMESPACE}/configmaps/gitops-ctl-admission"


async def propose_and_withdraw(managed: Managed) -> None:
    """The manager pushes a signed branch for a value of `site/base.yaml`, and lets the object go when it is deleted."""
    admin, namespace = managed.admin, managed.tenant.namespace
    await _let_the_manager_sign(managed)
    await _let_us_write_records(managed)
    edit = ("site/base.yaml", YamlEdit(0, "/data/value", "replace", "1", "2"))
    subject = {"apiVersion": API_VERSION, "kind": "Sync", "namespace": namespace, "name": "site"}
    desired = DesiredProposal(namespace, NAME, SOURCE, subject, "settings/base", "base waits for 2", (edit,))
    place = f"/apis/{API_VERSION}/namespaces/{namespace}/proposals"

    async def asked() -> bool:
        try:
            await admin.create(place, build_proposal(desired))
        except GitopsError:
            return False  # the policy's parameters are reloaded shortly
        return True

    await until(asked, what="the Proposal is taken")

    async def is_open() -> Any:
        obj: Any = await admin.get(f"{place}/{NAME}")
        return obj if obj.get("status", {}).get("phase") == "Open" else None

    obj = await until(is_open, what="the branch is pushed", timeout_s=60)
    branch = obj["status"]["branch"]
    assert managed.tenant.repo.head(branch) == obj["status"]["headCommit"]
    await admin.delete(f"{place}/{NAME}")

    async def gone() -> bool:
        return await admin.find(f"{place}/{NAME}") is None

    await until(gone, what="the Proposal goes", timeout_s=60)


async def _trust_proposer(managed: Managed, key: SshKey) -> None:
    """Name the key in the trust policy, since the manager proposes nothing that the policy would reject."""
    public = " ".join(key.public.split()[:2])
    proposers = f'proposers:\n  - {{name: gitops-ctl, keys: [{{ssh: "{public}"}}], paths: ["site/**"]}}\n'
    commit = await managed.push({POLICY_PATH: policy_text(managed.tenant.keys) + proposers}, by=ADMIN)

    async def is_accepted() -> bool:
        return (await managed.tenant.sync_status()).get("lastAttemptedRevision") == commit

    await until(is_accepted, what="the policy with the proposer is accepted")


async def _let_the_manager_sign(managed: Managed) -> None:
    admin, namespace = managed.admin, managed.tenant.namespace
    key = SshKey.generate(managed.directory, name=SECRET)
    await _trust_proposer(managed, key)
    secret = {"metadata": {"name": SECRET}, "data": {"identity": b64encode(key.path.read_bytes()).decode()}}
    await admin.create(f"/api/v1/namespaces/{namespace}/secrets", secret)
    roles: Any = (await admin.list_all(_ROLES.format(namespace))).items
    for role in roles:
        if not any(rule["resources"] == ["secrets"] for rule in role["rules"] or ()):
            continue
        rules = [
            {**rule, "resourceNames": [*rule["resourceNames"], SECRET]} if rule["resources"] == ["secrets"] else rule
            for rule in role["rules"]
        ]
        await admin.patch_merge(f"{_ROLES.format(namespace)}/{role['metadata']['name']}", {"rules": rules})
    proposer = {
        "name": "gitops-ctl",
        "email": "gitops-ctl@example.net",
        "signingKeySecretRef": {"name": SECRET},
    }
    await admin.patch_merge(managed.tenant.source_path, {"spec": {"proposer": proposer}})


async def _let_us_write_records(managed: Managed) -> None:
    """Add the user to the restorers, since otherwise only controllers may write a Proposal."""
    review = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
    response: Any = await managed.admin.create("/apis/authentication.k8s.io/v1/selfsubjectreviews", review)
    me = response["status"]["userInfo"]["username"]
    parameters: Any = await managed.admin.get(_PARAMETERS)
    writers = f"{parameters['data']['writers'].rstrip()}\n{me}\n"
    await managed.admin.patch_merge(_PARAMETERS, {"data": {"writers": writers}})
