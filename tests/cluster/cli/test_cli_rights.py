"""`gitops-ctl rights` against a running manager: its output is sufficient and minimal."""

import asyncio
import re
import subprocess
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
import yaml

from gitops_ctl.app.checks.rights_checker import RightsChecker
from gitops_ctl.git.source.checks.model import PullReport
from tests.support.cluster.controllers import config_map, people, running_controllers  # noqa: F401
from tests.support.runner.cli import run_cli
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow]

RBAC = "rbac.authorization.k8s.io"
SERVICE = "{apiVersion: v1, kind: Service, metadata: {name: chat}, spec: {clusterIP: None}}\n"


class Administrator:
    """Runs `rights` for a tenant whose ServiceAccount starts without permissions."""

    def __init__(self, harness, plane):
        self._harness, self._plane = harness, plane
        self.account = f"system:serviceaccount:{harness.namespace}:applier"

    async def rights(self, *arguments):
        return await run_cli("rights", *arguments, "-n", self._harness.namespace, kubeconfig=self._plane.kubeconfig)

    async def grant(self, *options):
        """`rights site | kubectl apply --server-side --force-conflicts -f -`."""
        done = await self.rights("site", *options)
        assert done.code == 0, done.err
        apply = ("apply", "--server-side", "--force-conflicts", "-f", "-")
        argv = (self._plane.kubectl, f"--kubeconfig={self._plane.kubeconfig}", *apply)
        applied = await asyncio.to_thread(
            subprocess.run, argv, input=done.out, text=True, capture_output=True, check=False
        )
        assert (applied.returncode, applied.stderr) == (0, "")
        return done

    def may(self, verb, resource, *, user="", **attributes):
        spec = {"user": user or self.account, "resourceAttributes": {"verb": verb, "resource": resource, **attributes}}
        review = self._plane.request("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", {"spec": spec})
        return review.body["status"]["allowed"]


@pytest.fixture
async def admin(harness, control_plane):
    await harness.admin.delete(f"/apis/{RBAC}/v1/clusterrolebindings/{harness.namespace}")
    made = Administrator(harness, control_plane)
    await until(lambda: not made.may("get", "secrets"), what="the account has no rights")
    yield made
    await harness.admin.delete(f"/apis/{RBAC}/v1/clusterrolebindings/gitops-ctl:{harness.namespace}:applier:watch")


def document(kind, name, namespace="", *, version="v1", **members):
    metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
    return yaml.safe_dump({"apiVersion": version, "kind": kind, "metadata": metadata, **members})


async def push_held(harness, files):
    commit = harness.push(files)
    await harness.until_reason("ObjectsHeld", sync="site")
    return commit


async def test_rights_are_those_that_the_account_was_seen_to_use_and_those_that_it_lacks(harness, admin, audit_log):
    lease = document("Lease", "a", version="coordination.k8s.io/v1")
    commit = await push_held(harness, {"site/a.yaml": config_map("a"), "site/lease.yaml": lease})
    done = await admin.grant()
    assert done.err == ""
    await harness.until_applied(commit)
    role, *_ = yaml.safe_load_all(done.out)
    granted = {resource: set(rule["verbs"]) for rule in role["rules"] for resource in rule["resources"]}
    used = {}
    for entry in audit_log.entries(user=admin.account, namespace=harness.namespace):
        used.setdefault(entry["objectRef"]["resource"], set()).add(entry["verb"])
    assert granted.keys() == used.keys() == {"configmaps", "leases"}
    assert all(used[kind] <= granted[kind] for kind in used)
    manager = "system:serviceaccount:gitops-ctl-system:gitops-ctl-manager"
    assert admin.may("watch", "leases", group="coordination.k8s.io", user=manager)


async def test_one_run_lets_in_a_new_namespace_with_its_objects_and_nothing_beside_it(harness, admin):
    new = f"{harness.namespace}-new"
    files = {"site/new.yaml": document("Namespace", new), "site/secret.yaml": document("Secret", "snmp", new)}
    commit = await push_held(harness, files)
    await admin.grant()
    await harness.until_applied(commit)
    assert not admin.may("get", "secrets", namespace="kube-system")
    assert not admin.may("get", "secrets", namespace=harness.namespace)
    assert not admin.may("delete", "namespaces", name="kube-system")


async def test_an_object_that_went_with_its_namespace_and_its_role_is_pruned(harness, admin):
    gone = f"{harness.namespace}-gone"
    await harness.admin.create("/api/v1/namespaces", yaml.safe_load(document("Namespace", gone)))
    commit = await push_held(harness, {"site/secret.yaml": document("Secret", "snmp", gone)})
    await admin.grant()
    await harness.until_applied(commit)
    await harness.admin.delete(f"/api/v1/namespaces/{gone}")

    async def is_gone():
        return await harness.admin.find(f"/api/v1/namespaces/{gone}") is None

    await until(is_gone, what="the namespace is deleted", timeout_s=90)
    await harness.until_applied(harness.push(delete=["site/secret.yaml"]))
    await harness.until_reason("Succeeded", sync="site")
    assert (await harness.sync_status())["inventory"]["entries"] == 1


async def test_a_namespace_that_nobody_declares_is_named_and_not_created(harness, admin):
    await push_held(harness, {"site/secret.yaml": document("Secret", "snmp", "misspelt")})
    done = await admin.grant()
    assert ("misspelt" in done.out, "misspelt" in done.err) == (False, True)


async def test_each_run_takes_away_what_an_earlier_one_gave_and_is_not_needed_now(harness, admin):
    commit = await push_held(harness, {"site/secret.yaml": document("Secret", harness.namespace, "default")})
    await admin.grant("--cluster-wide")
    await harness.until_applied(commit)
    assert admin.may("get", "secrets", namespace="kube-system")
    await admin.grant()
    await until(lambda: not admin.may("get", "secrets", namespace="kube-system"), what="the wide rights are gone")
    await harness.until_applied(harness.push(delete=["site/secret.yaml"]))

    async def is_revoked():
        await admin.grant()
        return not admin.may("get", "secrets", namespace="default")

    await until(is_revoked, what="the Role in the namespace that is no longer used is empty")
    assert admin.may("patch", "configmaps", namespace=harness.namespace)


async def test_rights_are_for_all_syncs_of_the_account(harness, control_plane):
    commit = harness.push({"more/lease.yaml": document("Lease", "a", version="coordination.k8s.io/v1")})
    await harness.sync("more", path="more", targetNamespace=harness.namespace)
    await harness.until_applied(commit, "more")
    role, *_ = yaml.safe_load_all((await Administrator(harness, control_plane).rights("more")).out)
    assert [rule["resources"] for rule in role["rules"]] == [["configmaps"], ["leases"]]


async def test_rights_of_a_sync_that_is_not_there_are_one_clear_error(admin):
    done = await admin.rights("missing")
    assert (done.code, done.out) == (1, "")
    assert "missing" in done.err


async def test_rights_let_a_role_be_applied_only_with_escalate(harness, admin):
    rules = [{"apiGroups": [""], "resources": ["pods"], "verbs": ["list"]}]
    reference = {"apiGroup": RBAC, "kind": "Role", "name": "reader"}
    files = {
        "site/role.yaml": document("Role", "reader", version=f"{RBAC}/v1", rules=rules),
        "site/binding.yaml": document("RoleBinding", "reader", version=f"{RBAC}/v1", roleRef=reference),
    }
    commit = await push_held(harness, files)
    plain = await admin.rights("gsync/site")
    assert ("escalate" in plain.out, "--escalate" in plain.err) == (False, True)
    await admin.grant("--escalate")
    await harness.until_applied(commit)


async def test_the_revert_of_an_object_that_was_forbidden_ends_ready(harness, admin):
    commit = await push_held(harness, {"site/a.yaml": config_map("a")})
    await admin.grant()
    await harness.until_applied(commit)

    # The manager watches Services, and does not watch Secrets.
    await push_held(harness, {"site/new.yaml": f"{SERVICE}---\n{document('Secret', 'snmp')}"})
    await harness.until_applied(harness.push({"site/new.yaml": config_map("b")}))
    assert (await harness.condition(sync="site"))["status"] == "True"


async def test_a_pull_request_names_the_missing_right_with_a_command_that_adds_it(harness, admin):
    await push_held(harness, {"site/a.yaml": config_map("a")})
    await admin.grant()
    names = [("", "Service", "", "chat"), ("", "ConfigMap", "", "b"), ("gitops-ctl.dev", "GitSource", "", "other")]
    applied = [*((name, "site/new.yaml") for name in names), (("", "Secret", "", "unread"), "elsewhere/secret.yaml")]
    checker = RightsChecker(
        AsyncMock(**{"check.return_value": PullReport(applied=tuple(applied))}), harness.admin, "gitops-ctl-system"
    )
    request = SimpleNamespace(source=(harness.namespace, harness.source_path.rpartition("/")[2]))

    missing, refused = (await checker.check(request)).risks
    assert "GitSource" in refused
    command = re.search(r"`gitops-ctl (.*)`", missing)[1].split()
    assert command[-2:] == ["--grant", f"Service/{harness.namespace}/chat"]
    assert (await admin.rights(*command[1:])).code == 0
    assert (await admin.rights("site", "--grant", f"GitSource.gitops-ctl.dev/{harness.namespace}/other")).code == 1

    await until(lambda: admin.may("create", "services", namespace=harness.namespace), what="the right is added")
    assert (await checker.check(request)).risks == (refused,)
    await harness.until_applied(harness.push({"site/new.yaml": f"{SERVICE}---\n{config_map('b')}"}))
