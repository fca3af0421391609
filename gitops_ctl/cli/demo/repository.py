"""The repository of a demo: a part of the example repository on a Git server, and the tenant that applies it."""

import shutil
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.manifests import manifest
from gitops_ctl.api.names import POLICY_PATH, SYSTEM_NAMESPACE
from gitops_ctl.cli.demo.stage import Cluster, Stage
from gitops_ctl.cli.installing import TENANT_MANAGER, Tenant, tenant_objects
from gitops_ctl.cli.rbac import Account, grant
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.jsonvalue import JsonObject, objects_at, text_at
from gitops_ctl.documents.loader import load
from gitops_ctl.local.certificates import Authority
from gitops_ctl.local.gitserver import GitServer, Login
from gitops_ctl.local.product import MANAGER_ACCOUNT
from gitops_ctl.local.workshop import Workshop

DEVICE_NAMESPACE: Final = "campus"
PLATFORM: Final = "platform-author"
NETWORK: Final = "network-author"
APPROVER: Final = "change-approver"
_ACCOUNT: Final = "applier"
_LOGIN: Final = Login("controller", "only-for-the-demo")


@dataclass(frozen=True, slots=True)
class Team:
    """Whose repository it is.

    Attributes:
        namespace, name: of source and Sync.
        folder: what the Sync applies.
        rights: of the Sync's account, by namespace; those for cluster-scoped kinds under the empty name.
        watched: rights of the manager, to hear of drift in kinds that are not its own.
        interval: of the source.
    """

    namespace: str
    name: str
    folder: str
    rights: Mapping[str, Sequence[JsonObject]]
    watched: Sequence[JsonObject] = ()
    interval: str = "5s"


def may_apply(group: str, *plurals: str, also: Sequence[str] = (), names: Sequence[str] = ()) -> JsonObject:
    """The rule by which a Sync applies and prunes these resources; `also` are further verbs, `names` limit it."""
    verbs = ["get", "create", "patch", "delete", *also]
    return {"apiGroups": [group], "resources": [*plurals], "resourceNames": [*names], "verbs": verbs}


FLEET_POLICY_RULE: Final = may_apply("", "configmaps", also=("topology",), names=("gitops-ctl-topology-policy",))


def may_watch(group: str, *plurals: str) -> JsonObject:
    """The rule by which the manager watches these resources."""
    return {"apiGroups": [group], "resources": [*plurals], "verbs": ["list", "watch"]}


class Repository:
    """A checkout whose root commit is the example's trust policy, with a fresh key for each person."""

    def __init__(self, team: Team, workshop: Workshop, *, url: str, reader: Login, proposer_key: str = "") -> None:
        """`reader` is the controller's login; `proposer_key` the public half of what signs its pull requests."""
        self.team, self.workshop, self.url = team, workshop, url
        workshop.start(url)
        policy = _policy_with_keys(workshop, proposer_key)
        self.write(POLICY_PATH, policy)
        self.tenant = Tenant(
            namespace=team.namespace,
            source=team.name,
            sync=team.name,
            url=url,
            branch="main",
            path=team.folder,
            service_account=_ACCOUNT,
            root=workshop.commit("Begin: who may change what", author="policy-admin-a"),
            policy_digest=digest_bytes(policy.encode()),
            credentials={"username": reader.user, "password": reader.password},
            ca=workshop.authority.read_text(encoding="ascii"),
            interval=team.interval,
        )

    def copy(self, *folders: str) -> None:
        """Bring folders of the example repository into the checkout."""
        for folder in folders:
            shutil.copytree(manifest("examples-repo") / folder, self.workshop.checkout / folder)

    def write(self, file: str, text: str) -> None:
        """Write a file of the checkout."""
        path = self.workshop.checkout / file
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")

    def replace(self, file: str, changes: Mapping[str, str]) -> None:
        """Change texts in a file of the checkout, from each key to its value."""
        text = (self.workshop.checkout / file).read_text(encoding="utf-8")
        for old, new in changes.items():
            text = text.replace(old, new)
        self.write(file, text)

    async def publish(self, message: str, cluster: Cluster) -> None:
        """A platform author signs and pushes what is there; then what bootstrap does, and the rights that a person grants."""
        self.workshop.commit(message, author=PLATFORM)
        self.workshop.push()
        await cluster.apply(self._objects(), manager=TENANT_MANAGER)

    def _objects(self) -> Iterator[JsonObject]:
        """Rights first: a Sync that is refused waits before it tries again."""
        team = self.team
        account = Account(team.namespace, _ACCOUNT)
        for namespace, rules in team.rights.items():
            if namespace not in ("", SYSTEM_NAMESPACE):
                yield {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}
            yield from grant(account.role, rules, to=account, namespace=namespace)
        if team.watched:
            yield from grant(account.watch_role, team.watched, to=Account(SYSTEM_NAMESPACE, MANAGER_ACCOUNT))
        yield from tenant_objects(self.tenant)


def on_git_server(stage: Stage, team: Team, *, name: str) -> Repository:
    """The repository of that name on a plain Git server, which is started for it."""
    authority = Authority(stage.home / "certs", "git-ca", clock=stage.clock)
    server = GitServer.start(stage.home / "repositories", certificate=authority.server("git"), login=_LOGIN)
    stage.stack.callback(server.stop)
    workshop = Workshop(stage.home, authority.certificate_path, _LOGIN)
    return Repository(team, workshop, url=server.create(name), reader=_LOGIN)


def example_text(file: str) -> str:
    """A file of the example repository."""
    return (manifest("examples-repo") / file).read_text(encoding="utf-8")


def example_documents(file: str) -> list[JsonObject]:
    """The documents in a file of the example repository."""
    return [document.tree for document in load(example_text(file).encode(), file=file).documents]


def _policy_with_keys(workshop: Workshop, proposer_key: str) -> str:
    text, (policy,) = example_text(POLICY_PATH), example_documents(POLICY_PATH)
    signers = [(one, workshop.person(text_at(one, "name")).public_key) for one in objects_at(policy, "people")]
    signers += [(one, proposer_key) for one in objects_at(policy, "proposers") if proposer_key]
    for signer, fresh in signers:
        for key in objects_at(signer, "keys"):
            text = text.replace(text_at(key, "ssh"), fresh)
    return text
