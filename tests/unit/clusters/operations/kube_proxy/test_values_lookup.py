"""Locating the Cilium values in real commits, and the resulting proposals."""

from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from msgspec import structs

from gitops_ctl.api.names import API_VERSION
from gitops_ctl.clusters.operations.decode import parse_cluster, parse_operation
from gitops_ctl.clusters.operations.kube_proxy.git_mode import WAY_BACK
from gitops_ctl.clusters.operations.kube_proxy.values_lookup import ValuesLookup
from gitops_ctl.clusters.operations.model import Cluster, ClusterOperation
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.clones.cache import CloneCache, get_source_tenant
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions, Provenance
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.support.clusters.operations.plan_harness import PlanHarness, make_harness
from tests.support.clusters.operations.simulation.environment import API, NAMESPACE, first_store
from tests.support.core.repository.repositories import RepoBuilder

pytestmark = pytest.mark.ci

VALUES = "kubeProxyReplacement: false  # agreed with the net team\nipam: {mode: kubernetes}\n"
CLUSTER_FILE = """apiVersion: v1
kind: ConfigMap
metadata: {name: other, namespace: lab}
---
apiVersion: ichor.maesh.dev/v1alpha1
kind: TalosCluster
metadata:
  name: north
  namespace: lab
  annotations:
    ichor.maesh.dev/confirm-kube-proxy-switch: replaced
"""


class Repository:
    """A repository, its GitSource, and the lookup that reads both."""

    def __init__(self, client: KubeClient, directory: Path) -> None:
        self.client = client
        self.repo = RepoBuilder(directory / "repo")
        self.revisions = AcceptedRevisions()
        self.clones = CloneCache(directory / "clones")
        self.desk = ValuesLookup(client, revisions=self.revisions, clones=self.clones)

    def push(self, files: dict[str, str]) -> str:
        commit = self.repo.commit(files)
        self.revisions.publish(
            AcceptedRevision(
                source=NamespacedName(NAMESPACE, "network"),
                uid="u",
                url=self.repo.url,
                ref="refs/heads/main",
                commit=commit,
                tree="",
                store_path=self.repo.git_dir,
                provenance=Provenance(),
                generation=1,
                trusted=True,
                effects_allowed=True,
            )
        )
        return commit

    async def source(self, **spec: Any) -> None:
        body = {
            "apiVersion": API_VERSION,
            "kind": "GitSource",
            "metadata": {"name": "network", "namespace": NAMESPACE},
            "spec": {"url": "https://git.example.net/network", "ref": {"branch": "main"}, "interval": "1m", **spec},
        }
        await self.client.create(f"/apis/{API_VERSION}/namespaces/{NAMESPACE}/gitsources", body)

    async def seen(self, commit: str) -> None:
        """Write the status that a poll of the source would leave."""
        status = {"observed": {"revision": commit, "at": "2026-03-01T08:00:00Z"}}
        path = f"/apis/{API_VERSION}/namespaces/{NAMESPACE}/gitsources/network"
        await self.client.patch_merge(path, {"status": status}, subresource="status")

    def copied(self) -> None:
        """The clone that the GitSource controller fetches into."""
        place = self.clones.get_path(
            parse_url("https://git.example.net/network"), tenant=get_source_tenant(NAMESPACE, secret="")
        )
        self.repo.git("init", "--quiet", "--bare", str(place))
        self.repo.git("push", "--quiet", str(place), "main")


@pytest.fixture
async def repository(tmp_path: Path) -> AsyncIterator[Repository]:
    api = ApiServer(seed=5)
    api.restore(first_store("replaced"))
    async with direct_client(api, component="tests", clock=SystemClock()) as client:
        yield Repository(client, tmp_path)


def waiting(**cni: Any) -> tuple[PlanHarness, Cluster, ClusterOperation]:
    harness = make_harness("replaced")
    values = {"sourceRef": {"name": "network"}, "path": "net/cni.yaml", "shape": "A"}
    harness.cluster["spec"]["cni"] |= {"handover": "git", "values": values, **cni}
    harness.run()
    operation = parse_operation(harness.operation)
    assert operation is not None
    assert operation.state.phase == "AwaitingCNIChange"
    return harness, parse_cluster(harness.cluster), operation


def observed(operation: ClusterOperation) -> Any:
    assert operation.observed is not None
    return operation.observed


@pytest.mark.quick
async def test_values_that_are_found_become_a_proposal_with_exactly_their_edits(repository: Repository) -> None:
    await repository.source()
    repository.push({"net/cni.yaml": VALUES})
    harness, cluster, operation = waiting()
    place = await repository.desk.locate_values(cluster, operation, observed(operation))
    assert place.location.endswith("git.example.net/network, net/cni.yaml")
    assert place.problem == ""
    obj: Any = await repository.desk.desired_proposal(cluster, operation, harness.authority)
    changes = {
        change["pointer"]: (change["op"], change.get("from"), change.get("to")) for change in obj["spec"]["changes"]
    }
    assert changes["/kubeProxyReplacement"] == ("replace", False, True)
    assert changes["/k8sServiceHost"] == ("add", None, "localhost")
    assert changes["/k8sServicePort"] == ("add", None, 7445)
    assert obj["spec"]["sourceRef"] == {"name": "network"}
    assert obj["spec"]["expires"] == "2026-03-02T08:00:20Z"


def with_cilium(operation: ClusterOperation, **seen: Any) -> ClusterOperation:
    before = observed(operation)
    return replace(operation, observed=structs.replace(before, cilium=structs.replace(before.cilium, **seen)))


async def test_the_proposal_does_not_move_agents_from_their_live_host_to_kube_prism(repository: Repository) -> None:
    await repository.source()
    repository.push({"net/cni.yaml": VALUES})
    harness, cluster, operation = waiting()
    operation = with_cilium(operation, service_host="192.0.2.10")
    obj: Any = await repository.desk.desired_proposal(cluster, operation, harness.authority)
    assert [change["pointer"] for change in obj["spec"]["changes"]] == ["/kubeProxyReplacement"]
    unread = replace(operation, observed=structs.replace(observed(operation), cilium=None))
    assert await repository.desk.desired_proposal(cluster, unread, harness.authority) is None


async def test_the_proposal_protects_what_only_the_cluster_has_and_says_why(repository: Repository) -> None:
    await repository.source()
    health = "kubeProxyReplacementHealthzBindAddr"
    repository.push({"net/cni.yaml": f"{VALUES}{health}: 0.0.0.0:10256\n", "talconfig.yaml": "clusterName: north\n"})
    harness, cluster, _ = waiting()
    harness.live.survey = {"controlPlanesKnown": True, "signs": [{"name": "istio", "evidence": "mesh/istiod"}]}
    harness.run()
    [operation] = harness.inputs().operations

    desired: Any = await repository.desk.desired_proposal(cluster, operation, harness.authority)
    stored: Any = await repository.client.create(f"/apis/{API_VERSION}/namespaces/{NAMESPACE}/proposals", desired)
    changes = {change["pointer"]: change["to"] for change in stored["spec"]["changes"]}
    assert changes["/socketLB"] == {"hostNamespaceOnly": True}
    assert changes[f"/{health}"] == ""
    [why] = stored["metadata"]["annotations"].values()
    assert "mesh/istiod" in why
    assert "talconfig.yaml" in why


async def test_values_that_are_right_already_ask_for_nothing(repository: Repository) -> None:
    await repository.source()
    repository.push({"net/cni.yaml": "kubeProxyReplacement: true\nk8sServiceHost: localhost\nk8sServicePort: 7445\n"})
    harness, cluster, operation = waiting()
    assert await repository.desk.desired_proposal(cluster, operation, harness.authority) is None


async def test_a_newer_revision_is_observed_again(repository: Repository) -> None:
    await repository.source()
    repository.push({"net/cni.yaml": VALUES})
    harness, cluster, operation = waiting()
    first: Any = await repository.desk.desired_proposal(cluster, operation, harness.authority)
    repository.push({"net/cni.yaml": VALUES.replace("false", '"false"')})
    second: Any = await repository.desk.desired_proposal(cluster, operation, harness.authority)
    assert (first["spec"]["changes"][0]["from"], second["spec"]["changes"][0]["from"]) == (False, "false")
    assert first["metadata"]["name"] == second["metadata"]["name"]


async def test_values_that_cannot_be_edited_say_why_and_what_to_set(repository: Repository) -> None:
    await repository.source()
    repository.push({"net/readme.md": "nothing here"})
    harness, cluster, operation = waiting(values={"sourceRef": {"name": "network"}})
    place = await repository.desk.locate_values(cluster, operation, observed(operation))
    assert place.location == "the Application's or release's Helm values in Git"
    assert "NoCandidate" in place.problem
    assert "kubeProxyReplacement: true" in place.problem
    assert await repository.desk.desired_proposal(cluster, operation, harness.authority) is None


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "branch", "why"),
    [("network", "main", ""), ("other", "main", "OtherRepository"), ("network", "x", "OtherBranch")],
)
async def test_address_and_branch_of_the_source_say_whether_a_value_file_is_the_deployed_one(
    repository: Repository, name: str, branch: str, why: str
) -> None:
    await repository.source()
    application = f"""apiVersion: argoproj.io/v1alpha1
kind: Application
spec:
  sources:
    - {{repoURL: "https://git.example.net/{name}", targetRevision: {branch}, ref: vals}}
    - {{chart: cilium, helm: {{valueFiles: [$vals/net/cni.yaml]}}}}
"""
    repository.push({"net/cni.yaml": VALUES, "app.yaml": application})
    _, cluster, operation = waiting(values={"sourceRef": {"name": "network"}})
    assert (await repository.desk.locate_values(cluster, operation, observed(operation))).problem.partition(":")[
        0
    ] == why


async def test_without_a_locator_or_its_source_the_message_says_so(repository: Repository) -> None:
    _, cluster, operation = waiting(values={})
    place = await repository.desk.locate_values(cluster, operation, observed(operation))
    assert "spec.cni.values does not specify their location" in place.problem
    _, cluster, operation = waiting()
    assert (
        "GitSource network does not exist"
        in (await repository.desk.locate_values(cluster, operation, observed(operation))).problem
    )


async def test_a_source_whose_revision_is_not_accepted_gives_no_values(repository: Repository) -> None:
    root = {"commit": "a" * 40, "policyDigest": f"sha256:{'0' * 64}"}
    await repository.source(trust={"root": root})
    _, cluster, operation = waiting()
    assert (
        "no accepted revision" in (await repository.desk.locate_values(cluster, operation, observed(operation))).problem
    )


@pytest.mark.quick
async def test_a_source_without_trust_feeds_the_proposal_from_the_tip_that_was_observed(repository: Repository) -> None:
    await repository.source()
    commit = repository.repo.commit({"net/cni.yaml": VALUES})
    harness, cluster, operation = waiting()
    asked = (cluster, operation, observed(operation))
    assert "network cannot be read" in (await repository.desk.locate_values(*asked)).problem, (
        "nobody has looked at it yet"
    )
    await repository.seen(commit)
    assert "network cannot be read" in (await repository.desk.locate_values(*asked)).problem, "the copy is not there"
    assert await repository.desk.desired_proposal(cluster, operation, harness.authority) is None
    repository.copied()
    assert (await repository.desk.locate_values(*asked)).problem == ""
    obj: Any = await repository.desk.desired_proposal(cluster, operation, harness.authority)
    assert {change["pointer"] for change in obj["spec"]["changes"]} >= {"/kubeProxyReplacement", "/k8sServiceHost"}
    await repository.seen("f" * 40)
    assert "network cannot be read" in (await repository.desk.locate_values(*asked)).problem, "the copy is behind"


@pytest.mark.quick
async def test_before_the_hand_over_the_patch_that_holds_the_cni_is_named(repository: Repository) -> None:
    for name, text in (("cni", "cluster: {inlineManifests: [{name: cilium, contents: x}]}"), ("other", "machine: {}")):
        body = {
            "apiVersion": "ichor.maesh.dev/v1alpha1",
            "kind": "TalosConfigPatch",
            "metadata": {"name": name, "namespace": NAMESPACE},
            "spec": {"patch": text, "targets": {"clusterRef": {"name": "north"}}},
        }
        await repository.client.create(f"{API}/talosconfigpatches", body)
    harness, cluster, operation = waiting(handover="disabled")
    place = await repository.desk.locate_values(cluster, operation, observed(operation))
    assert place.location == "the inline-manifest entry of TalosConfigPatch cni"
    assert await repository.desk.desired_proposal(cluster, operation, harness.authority) is None


@pytest.mark.quick
async def test_the_clean_up_finds_the_document_in_its_file(repository: Repository) -> None:
    repository.push({"clusters/north.yaml": CLUSTER_FILE})
    harness = make_harness("replaced")
    harness.live.change_cni("true")
    harness.run()
    cluster, operation = parse_cluster(harness.cluster), parse_operation(harness.operation)
    assert operation is not None
    obj: Any = await repository.desk.desired_proposal(cluster, operation, harness.authority)
    [change] = obj["spec"]["changes"]
    assert (change["file"], change["document"], change["op"]) == ("clusters/north.yaml", 1, "remove")
    gone = CLUSTER_FILE.replace("  annotations:\n    ichor.maesh.dev/confirm-kube-proxy-switch: replaced\n", "")
    repository.push({"clusters/north.yaml": gone})
    assert await repository.desk.desired_proposal(cluster, operation, harness.authority) is None
    elsewhere = replace(harness.authority, source="unknown")
    assert await repository.desk.desired_proposal(cluster, operation, elsewhere) is None


@pytest.mark.quick
async def test_a_source_that_cannot_be_read_is_not_taken_for_values_that_cannot(repository: Repository) -> None:
    _, cluster, _ = waiting()
    assert (await repository.desk.read_mode(cluster)).is_pending
    await repository.source()
    await repository.seen(repository.repo.commit({"net/cni.yaml": VALUES}))
    assert (await repository.desk.read_mode(cluster)).is_pending
    repository.copied()
    assert (await repository.desk.read_mode(cluster)).mode == "enabled"


async def test_a_commit_that_is_not_accepted_can_only_turn_the_replacement_off(repository: Repository) -> None:
    await repository.source()
    _, cluster, _ = waiting()
    on = VALUES.replace("false", "true")
    await repository.seen(repository.push({"net/cni.yaml": on}))
    assert (await repository.desk.read_mode(cluster)).mode == "replaced"
    await repository.seen(repository.repo.commit({"net/cni.yaml": VALUES}))
    assert (await repository.desk.read_mode(cluster)).mode == "enabled"

    repository.push({"net/cni.yaml": f"{VALUES}# accepted\n"})
    await repository.seen(repository.repo.commit({"net/cni.yaml": on}))
    assert (await repository.desk.read_mode(cluster)).mode == "enabled"


async def test_values_that_were_tried_by_hand_stay_in_the_proposal(repository: Repository) -> None:
    await repository.source()
    repository.push({"net/cni.yaml": VALUES})
    harness, cluster, operation = waiting()
    operation = with_cilium(operation, value="true", service_host="localhost", service_port="7445")
    obj: Any = await repository.desk.desired_proposal(cluster, operation, harness.authority)
    pointers = {change["pointer"] for change in obj["spec"]["changes"]}
    assert pointers >= {"/kubeProxyReplacement", "/k8sServiceHost", "/k8sServicePort", "/rollOutCiliumPods"}
    [why] = obj["metadata"]["annotations"].values()
    assert WAY_BACK in why
