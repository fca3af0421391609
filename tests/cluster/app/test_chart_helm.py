"""The life of a release with the real Helm 3 and Helm 4.

Each test has its own API server: the chart's objects have fixed names, and the last policy of a server must really go.
"""

import asyncio
import os
import re
import shutil
import subprocess
from contextlib import closing

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_STORAGE_UNSET, POLICY_PATH
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.job import SupervisorJob
from gitops_ctl.server.programs.conda import HELM_PACKAGES, install_package
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.supervisor import start_supervisor, stop_supervisor
from gitops_ctl.workflows.crds import list_needed_crds
from tests.support.api.documents import a_sync
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.cluster.controllers import ADMIN, PLATFORM, config_map, make_keys, policy_text
from tests.support.cluster.foreign_crds import build_foreign_crd
from tests.support.cluster.plain_api import CRDS_PATH, PlainApi
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.runner.cli import run_cli
from tests.support.waiting import block_until
from tools.render_install import CHART

pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(600)]

SYSTEM = "gitops-ctl-system"
MANAGER = f"/apis/apps/v1/namespaces/{SYSTEM}/deployments/gitops-ctl-manager"
LISTS = f"/api/v1/namespaces/{SYSTEM}/configmaps/gitops-ctl-admission"
BOOTSTRAPPED = "system:serviceaccount:team-a:gitops-ctl-sync"
DEVICES = ("--set", "managedTopology.enabled=true")
EARLIER_LISTS = """
apiVersion: v1
kind: ConfigMap
metadata: {name: gitops-ctl-admission}
data:
  manager: system:serviceaccount:gitops-ctl-system:gitops-ctl-manager
  writers: system:serviceaccount:gitops-ctl-system:gitops-ctl-manager
  syncAccounts: system:serviceaccount:default:first
"""
"""As earlier charts rendered it for one tenant: in the key that bootstrap writes too."""


class Site:
    """One API server, one Helm, and a copy of the chart and the CRDs that a test may change."""

    def __init__(self, plane, helm, directory):
        self.plane, self.api, self.directory, self._helm = plane, PlainApi(plane), directory, helm
        self.namespace = SYSTEM
        self.chart = directory / "chart"
        shutil.copytree(CHART, self.chart)

    def run(self, *argv, code=0):
        homes = {f"HELM_{kind}_HOME": str(self.directory / "helm") for kind in ("CACHE", "CONFIG", "DATA")}
        environment = {**os.environ, **homes, "KUBECONFIG": str(self.plane.kubeconfig)}
        done = subprocess.run(argv, env=environment, cwd=self.directory, capture_output=True, text=True, check=False)
        assert done.returncode == code, done.stderr
        return done.stderr

    def helm(self, verb, *arguments, code=0):
        return self.run(self._helm, verb, "gitops-ctl", *arguments, "--namespace", self.namespace, code=code)

    def install(self, *arguments, code=0):
        return self.helm("upgrade", self.chart, "--install", "--create-namespace", *arguments, code=code)

    def update_crds(self):
        done = asyncio.run(run_cli("crds", kubeconfig=self.plane.kubeconfig))
        assert done.code == 0, done.err

    def list_crds(self):
        return {crd["metadata"]["name"]: crd for crd in self.api.get(CRDS_PATH).body["items"]}

    def bootstrap(self, *options):
        keys = make_keys(self.directory, (PLATFORM, ADMIN))
        repo, policy = RepoBuilder(self.directory / "repo"), policy_text(keys, people=(PLATFORM, ADMIN))
        files = {POLICY_PATH: policy, "site/base.yaml": config_map("base")}
        root = repo.commit(files, author=f"{ADMIN} <{ADMIN}@example.net>", signer=keys[ADMIN])
        expected = ("--expect-commit", root, "--expect-digest", digest_bytes(policy.encode()), "--yes")
        arguments = ("bootstrap", repo.url, "--allow-file-url", "-n", "team-a", "--path", "site", *expected, *options)
        done = asyncio.run(run_cli(*arguments, kubeconfig=self.plane.kubeconfig))
        assert done.code == 0, done.err

    def has_quarantine(self):
        (container,) = self.api.get(MANAGER).body["spec"]["template"]["spec"]["containers"]
        return "--worker-quarantine" in container["args"]

    def may_consent(self, user):
        """Return True if admission lets this user write what only the account of a Sync may write."""
        sync = a_sync(namespace="team-a")
        sync["metadata"]["annotations"] = {"gitops-ctl.dev/allow-prune": "sha256:" + "0a" * 32}
        with closing(self.api.acting_as(user, "system:masters")) as client:
            return client.post("/apis/gitops-ctl.dev/v1alpha1/namespaces/team-a/syncs?dryRun=All", sync).status == 201


@pytest.fixture(params=HELM_PACKAGES, ids="helm{}".format)
def helm(request):
    return asyncio.run(install_package(HELM_PACKAGES[request.param], progress=stderr_progress())) / "bin/helm"


@pytest.fixture
def site(helm, control_plane, tmp_path):
    directory = SystemDirectory(tmp_path / "system")
    job = SupervisorJob(
        directory.path, control_plane.binaries, ControlPlaneOptions(durable=False, controllers=False), owner=os.getpid()
    )
    state = asyncio.run(start_supervisor(job, clock=SystemClock()))
    site = Site(ControlPlaneHandle(directory, state, control_plane.binaries), helm, tmp_path)
    yield site
    site.api.close()
    asyncio.run(stop_supervisor(directory))
    shutil.rmtree(directory.path)


def tenant(account):
    return "--set", f"tenants[0].namespace=default,tenants[0].serviceAccounts[0]={account}"


def user(account):
    return f"system:serviceaccount:default:{account}"


def test_install_bootstrap_upgrade_rollback_uninstall_and_install_again(site):
    workers = '[{"namespace": "default", "clusters": [{"name": "north", "talosconfig": "north"}]}]'
    site.install("--set", "replicas=2", "--set-json", f"workers={workers}")
    site.bootstrap()
    assert site.api.get(MANAGER).body["spec"]["replicas"] == 2

    assert site.list_crds().keys() == list_needed_crds(["topology", "talos"])
    crd = site.chart / "definitions/gitops-ctl.dev_syncs.yaml"
    crd.write_text(crd.read_text().replace("description: ", "description: Changed. ", 1))
    site.install("--reuse-values", *tenant("first"))
    assert "Changed. " in str(site.api.get(f"{CRDS_PATH}/syncs.gitops-ctl.dev").body["spec"])
    block_until(lambda: site.may_consent(user("first")) and not site.may_consent("person"), timeout_s=20)
    assert site.may_consent(BOOTSTRAPPED)

    site.helm("rollback", "1")
    block_until(lambda: not site.may_consent(user("first")), timeout_s=20)
    assert site.may_consent(BOOTSTRAPPED)

    site.update_crds()
    site.helm("uninstall")
    block_until(lambda: site.may_consent("person"), timeout_s=20)
    site.install(*tenant("second"), *DEVICES)
    block_until(lambda: site.may_consent(user("second")) and not site.may_consent("person"), timeout_s=20)
    assert site.may_consent(BOOTSTRAPPED)
    assert site.api.get(LISTS).body["data"]["workers"] == ""
    assert site.has_quarantine()
    site.install(*DEVICES)
    assert site.has_quarantine()


def test_an_earlier_release_upgrades_with_its_values_and_keeps_every_account(site):
    (site.chart / "templates/admission-lists.yaml").write_text(EARLIER_LISTS)
    values = site.chart / "values.yaml"
    values.write_text(re.sub("(?m)^ *(runAsUser|selfManaged):.*", "", values.read_text()))
    values.write_text(values.read_text().replace("quarantine: true", "quarantine: auto"))
    (site.chart / "templates/crds.yaml").unlink()
    (site.chart / "definitions").rename(site.chart / "crds")
    values.write_text(re.sub(r"(?m)^crds:\n(  .*\n)+", "", values.read_text()))
    site.install(*tenant("first"), *DEVICES)
    site.bootstrap()

    shutil.rmtree(site.chart)
    shutil.copytree(CHART, site.chart)
    site.update_crds()
    site.install("--reuse-values")
    assert site.has_quarantine()
    site.install("--reuse-values", "--set", "tenants[0].namespace=default,tenants[0].serviceAccounts={first,second}")
    block_until(lambda: site.may_consent(user("second")) and not site.may_consent("person"), timeout_s=20)
    assert site.may_consent(BOOTSTRAPPED)
    assert site.may_consent(user("first"))
    assert site.api.get(MANAGER).body["spec"]["template"]["spec"]["securityContext"]["runAsUser"] == 65532


def test_the_chart_stops_at_a_needed_foreign_crd_and_leaves_the_objects_of_the_others_alone(site):
    for kind, name in (
        ("TopologySource", "topologysources.worker.gpustack.ai"),
        ("CiscoDevice", "ciscodevices.cisco.vk"),
    ):
        assert site.api.post(CRDS_PATH, build_foreign_crd(kind, name)).status == 201
    before = {name: crd["spec"] for name, crd in site.list_crds().items()}

    assert "crds.topology=false" in site.install(code=1)
    assert "ciscodevices.cisco.vk" in site.install("--set", "crds.topology=false", *DEVICES, code=1)
    assert site.list_crds().keys() == before.keys()
    assert site.api.get(f"/api/v1/namespaces/{SYSTEM}").status == 404

    site.install("--set", "crds.topology=false")
    site.update_crds()
    crds = site.list_crds()
    assert crds.keys() == before.keys() | list_needed_crds([])
    assert {name: crds[name]["spec"] for name in before} == before

    # Of our own CiscoDevice, only the manager and its workers may write the status.
    site.api.post("/api/v1/namespaces", {"metadata": {"name": "team-a"}})
    block_until(lambda: not site.may_consent("person"), timeout_s=20)
    devices = "/apis/cisco.vk/v1alpha1/namespaces/team-a/ciscodevices"
    device = {"apiVersion": "cisco.vk/v1alpha1", "kind": "CiscoDevice", "metadata": {"name": "theirs"}, "spec": {}}
    created = site.api.post(devices, device).body
    written = site.plane.request("PUT", f"{devices}/theirs/status", {**created, "status": {"phase": "Ready"}})
    assert written.status == 200, written.body


def test_on_openshift_the_platform_assigns_the_user(helm):
    argv = (helm, "template", CHART, "--api-versions=security.openshift.io/v1", "--show-only=templates/deployment.yaml")
    deployment = yaml.safe_load(subprocess.run(argv, capture_output=True, check=True).stdout)
    assert set(deployment["spec"]["template"]["spec"]["securityContext"]) == {"runAsNonRoot", "seccompProfile"}


def test_in_another_namespace_commands_find_the_manager_and_the_uninstall_names_what_it_leaves(site):
    kubectl = site.plane.kubectl
    site.namespace = "platform-gitops"
    site.run(kubectl, "create", "namespace", "gpustack-system")
    site.run(kubectl, "create", "namespace", "campus")
    site.install("--set", "devices={network,campus}")
    site.install("--reuse-values")
    site.bootstrap("--grant")

    # Only the missing namespace belongs to the release.
    for name, is_created in (("network", True), ("campus", False), ("gpustack-system", False)):
        assert ("annotations" in site.api.get(f"/api/v1/namespaces/{name}").body["metadata"]) is is_created
    assert site.api.get(f"/api/v1/namespaces/{SYSTEM}").status == 404
    block_until(lambda: site.may_consent(BOOTSTRAPPED) and not site.may_consent("person"), timeout_s=20)
    bindings = site.api.get("/apis/rbac.authorization.k8s.io/v1/namespaces/team-a/rolebindings").body["items"]
    subjects = [subject for binding in bindings for subject in binding["subjects"]]
    assert {item["namespace"] for item in subjects if item["name"] == "gitops-ctl-manager"} == {site.namespace}

    create = (kubectl, "-n", "team-a", "create", "secret", "generic", "--from-literal=password=planted")
    site.run(*create, "written", "--field-manager=gitops-ctl-bootstrap")
    site.run(*create, "shared")
    site.run(*create, "unrelated")
    reference = '{"spec": {"credentialsSecretRef": {"name": "shared"}}}'
    site.run(kubectl, "-n", "team-a", "patch", "gitsource", "main", "--type=merge", "-p", reference)
    script = asyncio.run(run_cli("credentials", kubeconfig=site.plane.kubeconfig)).out
    assert [word in script for word in ("shared", "unrelated", "planted")] == [True, False, False]

    site.helm("uninstall")
    site.run("sh", "-ec", f'kubectl() {{ "{kubectl}" "$@"; }}\n{script}')
    left = {secret["metadata"]["name"] for secret in site.api.get("/api/v1/secrets").body["items"]}
    assert left == {"shared", "unrelated"}


@pytest.mark.parametrize("is_earlier", [False, True])
def test_an_upgrade_leaves_packed_storage_to_onboard_only_if_the_installation_did(site, is_earlier):
    template = site.chart / "templates/managed-topology.yaml"
    current = template.read_text()
    if is_earlier:
        template.write_text(current.replace(ANNOTATION_STORAGE_UNSET, "example.net/other"))
    site.install("--set", "devices=network")

    template.write_text(current)
    site.install("--reuse-values")
    role = site.api.get("/apis/rbac.authorization.k8s.io/v1/namespaces/network/roles/gitops-ctl-device-workers").body
    assert (ANNOTATION_STORAGE_UNSET in role["metadata"]["annotations"]) is not is_earlier
