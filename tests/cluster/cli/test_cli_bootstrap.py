"""`gitops-ctl bootstrap` against a dedicated API server, since it installs the admission policies.

Covers the prompts, the output and the writes. Fetching is tested in tests/peers.
"""

import asyncio
import base64
import shutil
import textwrap
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest
import yaml

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.job import SupervisorJob
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.supervisor import start_supervisor, stop_supervisor
from tests.support.cluster.control_plane import AuditLog, ControlPlaneHandle
from tests.support.cluster.controllers import ADMIN, PLATFORM, config_map, make_keys, policy_text
from tests.support.core.repository.keys import SshKey
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.runner.cli import CommandResult, run_cli

pytestmark = [pytest.mark.cluster, pytest.mark.slow]

TOKEN = "not-for-anybodys-eyes-42"
API = "/apis/gitops-ctl.dev/v1alpha1"
DEPLOYMENT = "/apis/apps/v1/namespaces/gitops-ctl-system/deployments/gitops-ctl-manager"


@pytest.fixture(scope="module")
def own_plane(
    control_plane: ControlPlaneHandle, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[ControlPlaneHandle]:
    """An API server for this module."""
    directory = SystemDirectory(tmp_path_factory.mktemp("bootstrap") / "system")
    job = SupervisorJob(
        directory.path, control_plane.binaries, ControlPlaneOptions(audit=True, durable=False, controllers=False)
    )
    state = asyncio.run(start_supervisor(job, clock=SystemClock()))
    yield ControlPlaneHandle(directory, state, control_plane.binaries)
    asyncio.run(stop_supervisor(directory))
    shutil.rmtree(directory.path)


@dataclass
class CliUser:
    """A user with a repository and a kubeconfig."""

    plane: ControlPlaneHandle
    repo: RepoBuilder
    keys: dict[str, SshKey]
    namespace: str
    directory: Path
    root: str = ""
    options: list[str] = field(default_factory=list)

    @property
    def digest(self) -> str:
        return digest_bytes((self.repo.path / POLICY_PATH).read_bytes())

    async def bootstrap(self, *more: str, typed: str | None = None) -> CommandResult:
        arguments = ["bootstrap", self.repo.url, "--allow-file-url", "-n", self.namespace, "--path", "site"]
        return await run_cli(*arguments, *self.options, *more, kubeconfig=self.plane.kubeconfig, typed=typed)

    async def confirmed(self, *more: str) -> CommandResult:
        """Run non-interactively, installing gitops-ctl only if it is missing."""
        if self.exists(DEPLOYMENT):
            more = (*more, "--no-install")
        done = await self.bootstrap("--expect-commit", self.root, "--expect-digest", self.digest, "--yes", *more)
        assert done.code == 0, done.err
        return done

    def get(self, path: str) -> Any:
        response = self.plane.request("GET", path)
        assert response.status == 200, response.body
        return response.body

    def exists(self, path: str) -> bool:
        return self.plane.request("GET", path).status == 200

    def token_file(self) -> str:
        path = self.directory / "token"
        path.write_text(f"{TOKEN}\n")
        return str(path)


@pytest.fixture
def harness(own_plane: ControlPlaneHandle, tmp_path: Path, request: pytest.FixtureRequest) -> CliUser:
    keys = make_keys(tmp_path, (PLATFORM, ADMIN))
    harness = CliUser(
        own_plane, RepoBuilder(tmp_path / "repo"), keys, request.node.name[:50].strip("_").replace("_", "-"), tmp_path
    )
    harness.namespace = harness.namespace.lower()
    files = {POLICY_PATH: policy_text(keys, people=(PLATFORM, ADMIN)), "site/base.yaml": config_map("base")}
    harness.root = harness.repo.commit(
        files, author=f"{ADMIN} <{ADMIN}@example.net>", signer=keys[ADMIN], message="Begin"
    )
    return harness


def writes(log: AuditLog) -> list[str]:
    """Return the writes that the command made."""
    return [
        f"{entry['verb']} {entry['objectRef']['resource']}/{entry['objectRef'].get('name', '')}"
        for entry in log.writes(user_agent="cli")
        if "dryRun=All" not in entry["requestURI"]
    ]


async def test_the_first_install_shows_root_digest_and_people_asks_once_and_installs(harness: CliUser) -> None:
    done = await harness.bootstrap(typed="y\n")
    assert done.code == 0, done.err
    lines = done.out.splitlines()
    assert lines[:8] == [
        f"root commit    {harness.root}",
        "  subject      Begin",
        f"  committer    {ADMIN} <{ADMIN}@example.net>",
        f"  signed by    {ADMIN}, key {harness.keys[ADMIN].fingerprint}",
        f"trust policy   {POLICY_PATH}",
        f"  digest       {harness.digest}",
        "people",
        f"  {PLATFORM} ({PLATFORM}-role)",
    ]
    assert done.out.count("[y/N]") == 1
    assert f"cluster        {harness.plane.state.url}" in done.out.partition("[y/N]")[0].splitlines()
    assert "create  CustomResourceDefinition.apiextensions.k8s.io/gitsources.gitops-ctl.dev" in lines
    assert f"create  GitSource.gitops-ctl.dev/{harness.namespace}/main" in lines

    source = harness.get(f"{API}/namespaces/{harness.namespace}/gitsources/main")
    assert source["spec"]["trust"]["root"] == {"commit": harness.root, "policyDigest": harness.digest}
    sync = harness.get(f"{API}/namespaces/{harness.namespace}/syncs/main")
    assert (sync["spec"]["sourceRef"], sync["spec"]["path"]) == ({"name": "main"}, "site")
    assert harness.exists(DEPLOYMENT)
    assert harness.repo.head() == harness.root


async def test_it_prints_the_rights_that_are_missing_and_the_document_for_git_and_grants_nothing(
    harness: CliUser,
) -> None:
    role = "apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\nmetadata: {name: r, namespace: lab}\nrules: []\n"
    secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: s, namespace: lab}\n"
    harness.root = harness.repo.commit(
        {"site/role.yaml": role, "site/base.yaml": secret},
        author=f"{PLATFORM} <{PLATFORM}@example.net>",
        signer=harness.keys[PLATFORM],
    )
    done = await harness.confirmed()
    in_lab, bound, within, bound_within, document = (yaml.safe_load(part) for part in _documents(done.out))
    assert [(item["kind"], item["metadata"]["namespace"]) for item in (in_lab, bound)] == [
        ("Role", "lab"),
        ("RoleBinding", "lab"),
    ]
    assert in_lab["rules"] == [
        {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get", "create", "patch", "delete"]},
        {
            "apiGroups": ["rbac.authorization.k8s.io"],
            "resources": ["roles"],
            "verbs": ["get", "create", "patch", "delete"],
        },
    ]
    assert "bind and escalate" in done.out
    assert "`rights --escalate`" in done.out
    assert [rule["resources"] for rule in within["rules"]] == [["syncs"]]
    assert within["metadata"]["namespace"] == harness.namespace
    assert (document["kind"], document["metadata"]) == ("Sync", {"name": "main", "namespace": harness.namespace})
    assert document["spec"] == {
        "sourceRef": {"name": "main"},
        "path": "site",
        "serviceAccountName": "gitops-ctl-sync",
        "prune": {"enabled": True},
    }
    account = {"kind": "ServiceAccount", "name": "gitops-ctl-sync", "namespace": harness.namespace}
    assert bound["subjects"] == bound_within["subjects"] == [account]
    rbac = "/apis/rbac.authorization.k8s.io/v1"
    bindings = harness.get(f"{rbac}/clusterrolebindings")["items"] + harness.get(f"{rbac}/rolebindings")["items"]
    assert [binding["metadata"]["name"] for binding in bindings if account in binding.get("subjects", [])] == []


def _documents(text: str) -> list[str]:
    """Return the YAML documents in the printed next steps."""
    blocks = [textwrap.dedent(block) for block in text.split("\n\n") if block.startswith("   apiVersion:")]
    return [document for block in blocks for document in block.split("\n---\n")]


async def test_a_repeat_changes_nothing_and_asks_nothing_more(harness: CliUser) -> None:
    await harness.confirmed()
    log = AuditLog(harness.plane.audit)
    done = await harness.bootstrap(typed="y\n")
    assert done.code == 0, done.err
    assert done.out.count("[y/N]") == 1
    assert "create  " not in done.out
    assert "change  " not in done.out
    assert writes(log) == []


async def test_another_root_is_shown_as_a_difference_and_asked_for_again(harness: CliUser) -> None:
    await harness.confirmed()
    before = harness.root
    harness.root = harness.repo.commit(
        {"site/base.yaml": config_map("base", "2")}, author=f"{PLATFORM} <p@example.net>", signer=harness.keys[PLATFORM]
    )
    log = AuditLog(harness.plane.audit)
    refused = await harness.bootstrap("--no-install", typed="y\nn\n")
    assert refused.code == 130
    assert f"          /spec/trust/root/commit: '{before}' -> '{harness.root}'" in refused.out.splitlines()
    assert refused.out.count("[y/N]") == 2
    assert writes(log) == []

    accepted = await harness.bootstrap(typed="y\ny\n")
    assert accepted.code == 0, accepted.err
    path = f"{API}/namespaces/{harness.namespace}/gitsources/main"
    assert harness.get(path)["spec"]["trust"]["root"]["commit"] == harness.root
    assert writes(log) == ["patch gitsources/main"]


async def test_no_for_the_root_ends_before_anything_is_written(harness: CliUser) -> None:
    log = AuditLog(harness.plane.audit)
    done = await harness.bootstrap("--path", "nowhere", typed="n\n")
    assert done.code == 130
    assert "warning: this commit has no directory nowhere" in done.err
    assert log.entries(user_agent="cli") == []


@pytest.mark.parametrize(
    ("options", "said"),
    [
        (["--expect-commit", "0" * 40, "--expect-digest", "sha256:x", "--yes"], "the commit is "),
        (["--expect-digest", "sha256:" + "0" * 64], "the policy digest is sha256:"),
        (["--yes"], "--yes requires --expect-commit and --expect-digest"),
        ([], "stdin is not a terminal"),
        (["--branch", "nowhere"], "nowhere"),
        (["--policy-path", "other.yaml"], "has no trust policy"),
        (["--username", "me"], "--username and --password-file must be used together"),
    ],
    ids=["commit", "digest", "blind-yes", "nobody", "branch", "no-policy", "half-a-login"],
)
async def test_what_is_not_as_expected_ends_it_with_one_error_before_anything_is_written(
    harness: CliUser, options: list[str], said: str
) -> None:
    log = AuditLog(harness.plane.audit)
    done = await harness.bootstrap(*options)
    assert done.code == 1
    assert done.err.startswith("error GC")
    assert said in done.err
    assert log.entries(user_agent="cli") == []


async def test_two_sources_share_a_namespace_and_an_account_each_with_a_role_of_its_own(harness: CliUser) -> None:
    await harness.confirmed("--bearer-token-file", harness.token_file())
    await harness.confirmed("--name", "second")
    path = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{harness.namespace}/roles"
    rules = {role["metadata"]["name"]: role["rules"] for role in harness.get(path)["items"]}
    act = {"apiGroups": [""], "resources": ["serviceaccounts"], "resourceNames": ["gitops-ctl-sync"]}
    read = {"apiGroups": [""], "resources": ["secrets"], "resourceNames": ["main-git"], "verbs": ["get"]}
    assert rules == {
        "gitops-ctl-main": [{**act, "verbs": ["impersonate"]}, read],
        "gitops-ctl-second": [{**act, "verbs": ["impersonate"]}],
    }
    accounts = harness.get("/api/v1/namespaces/gitops-ctl-system/configmaps/gitops-ctl-admission")["data"][
        "syncAccounts"
    ]
    assert f"system:serviceaccount:{harness.namespace}:gitops-ctl-sync" in accounts.splitlines()
    assert accounts.splitlines() == sorted(set(accounts.splitlines()))


async def test_credentials_are_stored_in_the_secret_and_shown_nowhere(harness: CliUser) -> None:
    first = await harness.confirmed("--bearer-token-file", harness.token_file())
    secret = harness.get(f"/api/v1/namespaces/{harness.namespace}/secrets/main-git")
    assert base64.b64decode(secret["data"]["bearerToken"]).decode() == TOKEN
    (harness.directory / "token").write_text("another-token-43")
    second = await harness.confirmed("--bearer-token-file", str(harness.directory / "token"))
    assert "/data/bearerToken: '[redacted]' -> '[redacted]'" in second.out
    for text in (first.out, first.err, second.out, second.err):
        for value in (TOKEN, "another-token-43"):
            assert value not in text
            assert base64.b64encode(value.encode()).decode() not in text


async def test_an_unsigned_root_and_control_characters_in_it_are_shown_for_what_they_are(harness: CliUser) -> None:
    harness.root = harness.repo.commit({"site/a.yaml": config_map("a")}, message="Nice \x1b[2J root")
    done = await harness.bootstrap(typed="n\n")
    assert "\x1b" not in done.out
    assert "  signed by    no key in the policy (" in done.out


async def test_the_manager_gets_the_image_that_is_named_and_keeps_it_when_none_is(harness: CliUser) -> None:
    image = "registry.example.net:5000/gitops-ctl:0.1.0"
    for options in (("--image", image), ()):
        done = await harness.bootstrap(
            "--expect-commit", harness.root, "--expect-digest", harness.digest, "--yes", *options
        )
        assert done.code == 0, done.err
        assert [item["image"] for item in harness.get(DEPLOYMENT)["spec"]["template"]["spec"]["containers"]] == [image]


async def test_grant_covers_declared_namespaces_revokes_nothing_and_wait_reports_a_missing_manager(
    harness: CliUser,
) -> None:
    own, declared = harness.namespace, f"{harness.namespace[:40].strip('-')}-app"

    def document(kind: str, **metadata: str) -> str:
        return yaml.safe_dump({"apiVersion": "v1", "kind": kind, "metadata": metadata})

    def list_granted() -> list[str]:
        role = harness.get(
            f"/apis/rbac.authorization.k8s.io/v1/namespaces/{declared}/roles/gitops-ctl:{own}:gitops-ctl-sync"
        )
        return [name for rule in role["rules"] for name in rule["resources"]]

    harness.root = harness.repo.commit(
        {
            "site/namespace.yaml": document("Namespace", name=declared),
            "site/app.yaml": document("ConfigMap", name="app", namespace=declared),
            "site/stray.yaml": document("ConfigMap", name="app", namespace="not-declared"),
        }
    )
    assert "not-declared neither exists" in (await harness.confirmed("--grant")).err
    assert (list_granted(), harness.exists("/api/v1/namespaces/not-declared")) == (["configmaps"], False)

    harness.root = harness.repo.commit({"site/app.yaml": document("ServiceAccount", name="app", namespace=declared)})
    options = ("--no-install", "--grant", "--name", "second")
    assert (await harness.bootstrap(*options, typed="y\nn\n")).code == 130
    assert (list_granted(), harness.exists(f"{API}/namespaces/{own}/gitsources/second")) == (["configmaps"], False)
    done = await harness.bootstrap(*options, "--wait", "--timeout", "1", typed="y\n" * 3)
    assert (done.code, "no manager is running" in " ".join(done.err.split())) == (1, True)
    assert (list_granted(), harness.exists(f"{API}/namespaces/{own}/syncs/second")) == (
        ["configmaps", "serviceaccounts"],
        True,
    )
