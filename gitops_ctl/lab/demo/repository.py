"""The Git repository of a demo: files of the example repository, and the GitSource and Sync that apply it."""

import shutil
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.api.names import MANAGER_ACCOUNT, POLICY_PATH, SYSTEM_NAMESPACE
from gitops_ctl.api.schemas.manifests import find_manifest
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.json_value import JsonObject, get_objects, get_str
from gitops_ctl.devices.model.names import DEFAULT_POLICY_NAME
from gitops_ctl.documents.loader import load
from gitops_ctl.lab.demo.environment import DemoCluster, DemoEnvironment
from gitops_ctl.lab.git.checkout import DemoCheckout
from gitops_ctl.lab.git.server import GitLogin, GitServer
from gitops_ctl.server.certificates import CertificateAuthority
from gitops_ctl.workflows.bootstrap.install import TENANT_MANAGER, Tenant, build_tenant_objects
from gitops_ctl.workflows.bootstrap.rbac import ServiceAccountRef, build_grant

DEVICE_NAMESPACE: Final = "campus"
PLATFORM: Final = "platform-author"
NETWORK: Final = "network-author"
APPROVER: Final = "change-approver"
_ACCOUNT: Final = "applier"
_LOGIN: Final = GitLogin("controller", "only-for-the-demo")


@dataclass(frozen=True, slots=True)
class Team:
    """The settings of the GitSource, Sync and RBAC objects that apply a demo's repository.

    Attributes:
        namespace, name: namespace and name of the GitSource and the Sync.
        directory: the path that the Sync applies.
        rbac_rules: rules for the Sync's ServiceAccount by namespace; the key "" holds cluster-wide rules.
        watch_rules: rules that let the manager watch additional kinds for drift.
        interval: polling interval of the GitSource.
        further_members: by role, the people who get it in addition to those of the example's trust policy.
        allows_web_edits: the trust policy gets `merges.allowForgeCommits`.
        policy_edits: texts of the example's trust policy, each with its replacement.
    """

    namespace: str
    name: str
    directory: str
    rbac_rules: Mapping[str, Sequence[JsonObject]]
    watch_rules: Sequence[JsonObject] = ()
    interval: str = "5s"
    further_members: Mapping[str, Sequence[str]] = field(default_factory=dict)
    allows_web_edits: bool = False
    policy_edits: Mapping[str, str] = field(default_factory=dict)


def build_apply_rule(group: str, *plurals: str, also: Sequence[str] = (), names: Sequence[str] = ()) -> JsonObject:
    """Build the RBAC rule to apply and prune resources. `also` adds verbs, and `names` limits it to those objects."""
    verbs = ["get", "create", "patch", "delete", *also]
    return {"apiGroups": [group], "resources": [*plurals], "resourceNames": [*names], "verbs": verbs}


FLEET_POLICY_RULE: Final = build_apply_rule("", "configmaps", also=("topology",), names=(DEFAULT_POLICY_NAME,))


def build_watch_rule(group: str, *plurals: str) -> JsonObject:
    """Build the RBAC rule that lets the manager watch resources."""
    return {"apiGroups": [group], "resources": [*plurals], "verbs": ["list", "watch"]}


class DemoRepository:
    """A demo's Git checkout. Its first commit is the example trust policy, with a new key for each person."""

    def __init__(
        self, team: Team, git: DemoCheckout, *, url: str, reader: GitLogin, proposer_key: str = "", forge_key: str = ""
    ) -> None:
        """Start the checkout, and commit the trust policy as its root.

        `reader` is the controller's login. `proposer_key` and `forge_key` are the public keys that sign its pull
        requests, and the forge's merges.
        """
        self.team = team
        self.git = git
        self.url = url
        git.start(url)
        policy = _render_policy(git, team, proposer_key=proposer_key, forge_key=forge_key)
        self.write(POLICY_PATH, policy)
        self.tenant = Tenant(
            namespace=team.namespace,
            source=team.name,
            sync=team.name,
            url=url,
            branch="main",
            path=team.directory,
            service_account=_ACCOUNT,
            root=git.commit("Add the trust policy", author="policy-admin-a"),
            policy_digest=digest_bytes(policy.encode()),
            credentials={"username": reader.user, "password": reader.password},
            ca=git.ca_file.read_text(encoding="ascii"),
            interval=team.interval,
        )

    def copy(self, *directories: str) -> None:
        """Copy directories of the example repository into the checkout."""
        for directory in directories:
            shutil.copytree(
                find_manifest("examples-repo") / directory, self.git.checkout / directory, dirs_exist_ok=True
            )

    def write(self, file: str, text: str) -> None:
        """Write a file in the checkout."""
        path = self.git.checkout / file
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")

    def replace(self, file: str, changes: Mapping[str, str]) -> None:
        """Replace each key of `changes` with its value in a file of the checkout."""
        text = (self.git.checkout / file).read_text(encoding="utf-8")
        for old, new in changes.items():
            text = text.replace(old, new)
        self.write(file, text)

    async def publish(self, message: str, cluster: DemoCluster, *, author: str = PLATFORM) -> None:
        """Commit and push as `author`, then create the GitSource, the Sync and their RBAC in `cluster`."""
        self.git.commit(message, author=author)
        self.git.push()
        await cluster.apply(self._build_objects(), manager=TENANT_MANAGER)

    def _build_objects(self) -> Iterator[JsonObject]:
        """Yield the Sync's namespaces and RBAC objects, and then the GitSource, the Sync and what they need.

        RBAC comes first, because a Sync that is denied backs off before it retries.
        """
        team = self.team
        account = ServiceAccountRef(team.namespace, _ACCOUNT)
        for namespace, rules in team.rbac_rules.items():
            if namespace not in ("", SYSTEM_NAMESPACE):
                yield {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}
            yield from build_grant(account.role, rules, to=account, namespace=namespace)
        if team.watch_rules:
            yield from build_grant(
                account.watch_role, team.watch_rules, to=ServiceAccountRef(SYSTEM_NAMESPACE, MANAGER_ACCOUNT)
            )
        yield from build_tenant_objects(self.tenant)


def create_plain_repository(env: DemoEnvironment, team: Team, *, name: str) -> DemoRepository:
    """Start a Git server that has no pull requests, and return a new demo repository `name` on it."""
    ca = CertificateAuthority(env.home / "certs", "git-ca", clock=env.clock)
    server = GitServer.start(env.home / "repositories", certificate=ca.issue_server("git"), login=_LOGIN)
    env.stack.callback(server.stop)
    git = DemoCheckout(env.home, ca.certificate_path, _LOGIN)
    return DemoRepository(team, git, url=server.create(name), reader=_LOGIN)


def read_example(file: str) -> str:
    """Return the text of a file in the example repository."""
    return (find_manifest("examples-repo") / file).read_text(encoding="utf-8")


def load_example_documents(file: str) -> list[JsonObject]:
    """Return the documents of a file in the example repository."""
    return [document.tree for document in load(read_example(file).encode(), file=file).documents]


def _render_policy(git: DemoCheckout, team: Team, *, proposer_key: str, forge_key: str) -> str:
    text = read_example(POLICY_PATH)
    (policy,) = load_example_documents(POLICY_PATH)
    signers = [(item, git.person(get_str(item, "name")).public_key) for item in get_objects(policy, "people")]
    signers += [(item, proposer_key) for item in get_objects(policy, "proposers") if proposer_key]
    for signer, public_key in signers:
        for key in get_objects(signer, "keys"):
            text = text.replace(get_str(key, "ssh"), public_key)
    if forge_key:
        text = text.replace(get_str(get_objects(policy, "merges", "forgeKeys")[0], "ssh"), forge_key)
    if team.allows_web_edits:
        text = text.replace(
            "\nmerges:\n", "\nmerges:\n  allowForgeCommits: true  # an edit in the forge's web editor\n"
        )
    for old, new in team.policy_edits.items():
        text = text.replace(old, new)
    for role, newcomers in team.further_members.items():
        text = text.replace(f"\n  {role}: [", f"\n  {role}: [{', '.join(newcomers)}, ")
    return text
