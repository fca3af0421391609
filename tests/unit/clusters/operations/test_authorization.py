"""Reading a cluster's declaration and authorization from the accepted revision."""

from collections.abc import AsyncIterator
from dataclasses import replace
from typing import Any

import pytest

from gitops_ctl.api.names import ANNOTATION_OWNER_ID, API_VERSION
from gitops_ctl.clusters.operations.authorization import CONSENT, AuthorizationReader, parse_owner
from gitops_ctl.clusters.operations.model import ConsentCommit, OperationControls
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.trust.attribution.declared import DeclarationReader
from gitops_ctl.trust.provenance import AcceptedRevisions, Provenance
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.support.api.write_holds import HOLDS, RELEASED
from tests.support.clusters.operations.simulation.environment import (
    API,
    CLUSTER,
    NAMESPACE,
    SOURCE,
    SYNC,
    Git,
    first_store,
)

pytestmark = pytest.mark.ci

KEY = NamespacedName(NAMESPACE, SOURCE)


class AuthorizationHarness:
    """A reader over an in-memory store, and the content of Git."""

    def __init__(self, client: KubeClient) -> None:
        self.client = client
        self.git = Git("replaced")
        self.revisions = AcceptedRevisions()
        self.reads = 0
        self.paths = {"clusters"}
        self.reader = AuthorizationReader(client, revisions=self.revisions, read=self._read)

    def _read(self, _revision: Any, path: str) -> Any:
        self.reads += 1
        assert path in self.paths
        return self.git.documents() if path == "clusters" else DocumentSet("", path, (), ())

    async def live(self, **changes: Any) -> Any:
        obj = self.git.document()
        mark = f"uid/{NAMESPACE}/{SOURCE}/{SYNC}:ichor.maesh.dev/TalosCluster:{NAMESPACE}/{CLUSTER}"
        obj["metadata"]["annotations"][ANNOTATION_OWNER_ID] = changes.pop("mark", mark)
        obj["spec"]["cni"].update(changes)
        return await self.client.apply(f"{API}/talosclusters/{CLUSTER}", obj, manager="gitops-ctl", force=True)

    def publish(self, **changes: Any) -> None:
        self.revisions.publish(replace(self.git.revision(), **changes))


@pytest.fixture
async def harness() -> AsyncIterator[AuthorizationHarness]:
    api = ApiServer(seed=5)
    api.restore(first_store("replaced"))
    async with direct_client(api, component="tests", clock=SystemClock()) as client:
        yield AuthorizationHarness(client)


async def test_field_consent_and_introducer_come_from_git(harness: AuthorizationHarness) -> None:
    harness.publish()
    result = await harness.reader.read(await harness.live())
    assert (result.revision, result.mode, result.consent) == (harness.git.commit, "replaced", "replaced")
    assert result.introduced == ConsentCommit("a" * 40, "network-author")
    assert (result.source, result.file, result.held) == (SOURCE, "clusters/north.json", "")


async def test_the_documents_of_a_revision_are_read_once(harness: AuthorizationHarness) -> None:
    harness.publish()
    obj = await harness.live()
    for _ in range(3):
        await harness.reader.read(obj)
    assert harness.reads == 1
    harness.git.commit_next()
    harness.publish()
    await harness.reader.read(obj)
    assert harness.reads == 2


async def test_another_directory_of_the_same_commit_is_read_again(harness: AuthorizationHarness) -> None:
    harness.publish()
    obj = await harness.live()
    assert (await harness.reader.read(obj)).introduced is not None
    harness.paths.add("others")
    path = f"/apis/{API_VERSION}/namespaces/{NAMESPACE}/syncs/{SYNC}"
    await harness.client.patch_merge(path, {"spec": {"path": "others"}})
    result = await harness.reader.read(obj)
    assert (result.revision, result.introduced) == ("", None)
    assert "does not declare it" in result.unavailable_reason


@pytest.mark.quick
async def test_a_consent_by_a_user_without_the_verb_introduces_nothing(harness: AuthorizationHarness) -> None:
    harness.publish(provenance=Provenance())
    assert (await harness.reader.read(await harness.live())).introduced is None


@pytest.mark.quick
async def test_a_void_consent_introduces_nothing_and_says_why(harness: AuthorizationHarness) -> None:
    [document] = harness.git.documents().documents
    harness.publish(provenance=Provenance(void={(document.place, CONSENT): "the key of network-author is revoked"}))
    result = await harness.reader.read(await harness.live())
    assert result.introduced is None
    assert result.void_reason == "the key of network-author is revoked"


@pytest.mark.quick
@pytest.mark.parametrize(
    ("changes", "why"),
    [({"effects_allowed": False}, "the accepted commit itself is now rejected"), ({"trusted": False}, "has no trust")],
)
async def test_a_revision_without_effects_authorises_nothing(
    harness: AuthorizationHarness, changes: Any, why: str
) -> None:
    harness.publish(**changes)
    result = await harness.reader.read(await harness.live())
    assert result.revision == ""
    assert why in result.unavailable_reason


@pytest.mark.parametrize("allowed", [True, False])
async def test_a_refused_commit_is_distinguished_from_an_absent_one(
    harness: AuthorizationHarness, allowed: bool
) -> None:
    reader, obj = (
        DeclarationReader(harness.client, revisions=harness.revisions, read=harness._read),
        await harness.live(),
    )
    unknown = await reader.read(obj)
    assert (unknown.is_known, unknown.revision) == (False, None)
    harness.publish(effects_allowed=allowed)
    result = await reader.read(obj)
    assert (result.is_known, result.revision is None, result.document is None) == (True, False, not allowed)


async def test_a_source_that_is_not_observed_yet_has_no_reason(harness: AuthorizationHarness) -> None:
    result = await harness.reader.read(await harness.live())
    assert (result.revision, result.unavailable_reason) == ("", "")


async def test_a_mark_that_names_another_object_counts_for_nothing(harness: AuthorizationHarness) -> None:
    harness.publish()
    mark = f"uid/{NAMESPACE}/{SOURCE}/{SYNC}:ichor.maesh.dev/TalosCluster:{NAMESPACE}/south"
    obj = await harness.live(mark=mark)
    assert parse_owner(obj) is None
    assert (await harness.reader.read(obj)).unavailable_reason == "no Sync applied this TalosCluster"


async def test_a_mark_of_a_sync_that_does_not_have_the_object_counts_for_nothing(harness: AuthorizationHarness) -> None:
    """A user who may edit the object copies an owner annotation that points to a repository with the consent."""
    other = {
        "apiVersion": API_VERSION,
        "kind": "Sync",
        "metadata": {"name": "mine", "namespace": NAMESPACE},
        "spec": {"sourceRef": {"name": SOURCE}, "serviceAccountName": "applier", "path": "clusters"},
    }
    await harness.client.create(f"/apis/{API_VERSION}/namespaces/{NAMESPACE}/syncs", other)
    harness.publish()
    mark = f"uid/{NAMESPACE}/{SOURCE}/mine:ichor.maesh.dev/TalosCluster:{NAMESPACE}/{CLUSTER}"
    result = await harness.reader.read(await harness.live(mark=mark))
    assert result.revision == ""
    assert "does not manage it" in result.unavailable_reason


async def test_a_mark_with_another_source_than_the_sync_follows_counts_for_nothing(
    harness: AuthorizationHarness,
) -> None:
    harness.publish()
    mark = f"uid/{NAMESPACE}/branch/{SYNC}:ichor.maesh.dev/TalosCluster:{NAMESPACE}/{CLUSTER}"
    assert (await harness.reader.read(await harness.live(mark=mark))).revision == ""


async def test_a_sync_that_applies_to_another_cluster_stands_behind_nothing_here(harness: AuthorizationHarness) -> None:
    """Its consents apply to the remote object, even if a user copied that object with its annotation."""
    harness.publish()
    path = f"/apis/{API_VERSION}/namespaces/{NAMESPACE}/syncs/{SYNC}"
    await harness.client.patch_merge(path, {"spec": {"kubeConfigSecretRef": {"name": "elsewhere"}}})
    result = await harness.reader.read(await harness.live())
    assert (result.revision, result.introduced) == ("", None)
    assert "another cluster" in result.unavailable_reason


async def test_a_cluster_that_the_revision_does_not_declare_is_reported(harness: AuthorizationHarness) -> None:
    harness.publish()
    obj = await harness.live()
    stored = {**obj, "metadata": {**obj["metadata"], "namespace": "elsewhere"}}
    assert (await harness.reader.read(stored)).revision == ""


@pytest.mark.quick
async def test_a_control_counts_only_where_git_and_cluster_say_the_same_and_a_user_may(
    harness: AuthorizationHarness,
) -> None:
    harness.git.steering = {"resume": 2, "cancel": True}
    harness.publish()
    both = await harness.reader.read(await harness.live())
    assert both.controls == OperationControls(2, cancel=True)
    other = await harness.reader.read(await harness.live(operation={"resume": 7, "cancel": True, "breakLock": True}))
    assert other.controls == OperationControls(0, cancel=True)
    harness.publish(provenance=Provenance())
    assert (await harness.reader.read(await harness.live())).controls == OperationControls()


@pytest.mark.quick
async def test_a_cancel_of_a_commit_that_is_held_counts_and_one_that_only_the_cluster_has_does_not(
    harness: AuthorizationHarness,
) -> None:
    harness.git.steering = {"resume": 2, "cancel": True, "breakLock": True}
    harness.publish()
    assert (await harness.reader.read(await harness.live(operation={}))).controls == OperationControls(cancel=True)
    harness.publish(provenance=Provenance())
    assert (await harness.reader.read(await harness.live(operation={}))).controls == OperationControls()
    harness.git.commit_next(steering={})
    harness.publish()
    assert (await harness.reader.read(await harness.live(operation={"cancel": True}))).controls == OperationControls()


async def test_an_object_that_the_sync_holds_is_reported_with_its_reason(harness: AuthorizationHarness) -> None:
    harness.publish()
    held = {
        "object": f"TalosCluster.ichor.maesh.dev/{NAMESPACE}/{CLUSTER}",
        "reason": "ConsentMissing",
        "message": "not yet",
        "since": "2026-03-01T08:00:00Z",
    }
    path = f"/apis/{API_VERSION}/namespaces/{NAMESPACE}/syncs/{SYNC}"
    await harness.client.patch_merge(path, {"status": {"held": [held]}}, subresource="status")
    assert (await harness.reader.read(await harness.live())).held == "ConsentMissing: not yet"


@pytest.mark.quick
@pytest.mark.parametrize("reason", HOLDS)
async def test_a_pause_or_a_suspended_sync_allows_no_effect(harness, reason):
    harness.publish()
    obj = await harness.live()
    for patch, revision in ((HOLDS[reason], ""), (RELEASED, harness.git.commit)):
        await harness.client.patch_merge(f"/apis/{API_VERSION}/namespaces/{NAMESPACE}/syncs/{SYNC}", patch)
        assert (await harness.reader.read(obj)).revision == revision
