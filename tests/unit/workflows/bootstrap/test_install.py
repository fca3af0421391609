"""The options of `bootstrap` and the objects that it builds for a tenant."""

import base64
from pathlib import Path

import pytest
import yaml

from gitops_ctl.api.gitops.kinds import parse_git_source, parse_sync
from gitops_ctl.cli.commands.bootstrap import BootstrapOptions, _BootstrapFlags, _parse_options
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.cli.tenant_options import GitAccess
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.sync.drift.diff import FieldDifference
from gitops_ctl.workflows.bootstrap.install import (
    PlannedChange,
    Tenant,
    build_git_source,
    build_sync,
    build_tenant_objects,
)
from gitops_ctl.workflows.bootstrap.manifests import load_product_objects

pytestmark = pytest.mark.ci

TENANT = Tenant(
    namespace="team-network",
    source="lab",
    sync="lab",
    url="https://git.example.net/lab.git",
    branch="main",
    path="clusters/lab",
    service_account="applier",
    root="a" * 40,
    policy_digest="sha256:" + "1" * 64,
    credentials={"username": "controller", "password": "hidden"},
    ca="-----BEGIN CERTIFICATE-----",
    known_hosts="git.example.net ssh-ed25519 AAAA",
)
OPTIONS: dict[str, object] = {
    "url": "https://git.example.net/lab.git",
    "branch": "main",
    "path": "/clusters/lab/",
    "policy_path": ".gitops-ctl/trust.yaml",
    "namespace": "team-network",
    "name": "lab",
    "service_account": "applier",
    "username": None,
    "password_file": None,
    "bearer_token_file": None,
    "ssh_key_file": None,
    "known_hosts_file": None,
    "ca_file": None,
    "allow_file_url": False,
    "expect_commit": "",
    "expect_digest": "",
    "yes": False,
    "no_install": False,
    "image": "",
    "kubeconfig": None,
    "context": None,
}


def names(tenant: Tenant) -> list[str]:
    return [f"{get_str(obj, 'kind')}/{get_str(obj, 'metadata', 'name')}" for obj in build_tenant_objects(tenant)]


def one(kind: str, tenant: Tenant = TENANT) -> JsonObject:
    (result,) = [obj for obj in build_tenant_objects(tenant) if get_str(obj, "kind") == kind]
    return result


def test_what_others_need_comes_first() -> None:
    assert names(TENANT) == [
        "Namespace/team-network",
        "ServiceAccount/applier",
        "Secret/lab-git",
        "ConfigMap/lab-ca",
        "ConfigMap/lab-known-hosts",
        "Role/gitops-ctl-lab",
        "RoleBinding/gitops-ctl-lab",
        "ConfigMap/gitops-ctl-admission",
        "GitSource/lab",
        "Sync/lab",
    ]


def test_the_role_lets_the_manager_act_as_one_account_and_read_what_is_named() -> None:
    assert one("Role")["rules"] == [
        {"apiGroups": [""], "resources": ["serviceaccounts"], "resourceNames": ["applier"], "verbs": ["impersonate"]},
        {"apiGroups": [""], "resources": ["secrets"], "resourceNames": ["lab-git"], "verbs": ["get"]},
        {
            "apiGroups": [""],
            "resources": ["configmaps"],
            "resourceNames": ["lab-ca", "lab-known-hosts"],
            "verbs": ["get"],
        },
    ]


def test_nothing_of_it_gives_the_account_of_the_sync_a_right() -> None:
    assert one("RoleBinding")["subjects"] == [
        {"kind": "ServiceAccount", "name": "gitops-ctl-manager", "namespace": "gitops-ctl-system"}
    ]
    assert not [name for name in names(TENANT) if name.startswith("Cluster")]


def test_the_secret_holds_the_credentials_and_no_representation_shows_them() -> None:
    data = get_object(one("Secret"), "data")
    assert base64.b64decode(str(data["password"])) == b"hidden"
    assert "hidden" not in repr(TENANT)


def test_source_and_sync_are_what_our_kinds_allow() -> None:
    source = parse_git_source(build_git_source(TENANT))
    assert source.spec.trust is not None
    assert source.spec.trust.root.commit == "a" * 40
    assert source.spec.credentials_secret_ref is not None
    assert source.spec.credentials_secret_ref.name == "lab-git"
    assert parse_sync(build_sync(TENANT)).spec.service_account_name == "applier"


def test_what_is_only_added_is_missing_and_what_has_another_value_is_replaced() -> None:
    desired = build_git_source(TENANT)
    added = PlannedChange(desired, desired, (FieldDifference("/data/a", None, "1"),))
    other = PlannedChange(desired, desired, (FieldDifference("/spec/trust/root/commit", "a", "b"),))
    assert (added.is_pending, added.replaces_value) == (True, False)
    assert (other.is_pending, other.replaces_value) == (True, True)
    assert not PlannedChange(desired, desired).is_pending
    assert PlannedChange(desired).format_lines() == ["create  GitSource.gitops-ctl.dev/team-network/lab"]
    assert other.format_lines() == [
        "change  GitSource.gitops-ctl.dev/team-network/lab",
        "          /spec/trust/root/commit: 'a' -> 'b'",
    ]


def test_the_product_begins_with_its_crds() -> None:
    kinds = [get_str(obj, "kind") for obj in load_product_objects()]
    assert kinds.count("Deployment") == 1
    assert kinds.index("CustomResourceDefinition") < kinds.index("Deployment")


def parse(**changes: object) -> BootstrapOptions:
    command = group_options("access", GitAccess)(group_options("options", _BootstrapFlags)(_parse_options))
    return command(
        **{"grant": False, "wait": False, "timeout": 1.0, "local": False, "no_topology": False, **OPTIONS, **changes}
    )


def test_a_password_ends_where_its_line_ends(tmp_path: Path) -> None:
    (tmp_path / "password").write_text(" spaces count \n")
    wish = parse(username="controller", password_file=tmp_path / "password")
    assert wish.tenant.credentials == {"username": "controller", "password": " spaces count "}
    assert wish.remote.credentials is not None
    assert "spaces count" not in repr(wish)
    assert wish.tenant.path == "clusters/lab"


@pytest.mark.parametrize(
    ("options", "said"),
    [
        ({"yes": True}, "--yes requires --expect-commit and --expect-digest"),
        ({"yes": True, "expect_commit": "a"}, "--yes requires --expect-commit and --expect-digest"),
        ({"url": "file:///srv/lab.git"}, "file:// URLs are for local use only"),
        ({"name": "My_Repo"}, "'My_Repo' is not a valid object name"),
        ({"service_account": "a/b"}, "'a/b' is not a valid object name"),
        ({"namespace": "a.b"}, "'a.b' is not a valid namespace name"),
        ({"namespace": ""}, "a namespace is required"),
        ({"image": "gitops-ctl:1", "no_install": True}, "--image and --no-install are mutually exclusive"),
        ({"image": "https://registry.example.net/gitops-ctl"}, "--image is not a valid image reference"),
        ({"path": "../site"}, "is not a valid directory path"),
        ({"username": "a"}, "--username and --password-file must be used together"),
        ({"password_file": Path("/dev/null")}, "--username and --password-file must be used together"),
        (
            {"bearer_token_file": Path("/dev/null"), "ssh_key_file": Path("/dev/null")},
            "--bearer-token-file and --ssh-key-file are mutually exclusive",
        ),
    ],
)
def test_options_that_do_not_fit_together_are_rejected(options: dict[str, object], said: str) -> None:
    with pytest.raises(Refused, match=said):
        parse(**options)


def test_a_file_that_is_no_utf_8_is_a_mistake_of_usage(tmp_path: Path) -> None:
    (tmp_path / "password").write_text("hidden", encoding="utf-16")
    with pytest.raises(Refused, match="the file is not valid UTF-8"):
        parse(username="controller", password_file=tmp_path / "password")


def test_the_sync_is_printed_as_it_would_be_committed() -> None:
    assert yaml.safe_dump(build_sync(TENANT), sort_keys=False) == (
        "apiVersion: gitops-ctl.dev/v1alpha1\n"
        "kind: Sync\n"
        "metadata:\n"
        "  name: lab\n"
        "  namespace: team-network\n"
        "spec:\n"
        "  sourceRef:\n"
        "    name: lab\n"
        "  path: clusters/lab\n"
        "  serviceAccountName: applier\n"
        "  prune:\n"
        "    enabled: true\n"
    )
