"""The TalosCluster reconciler on an in-memory store: incomplete caches, Events, and writing only as leader."""

from collections.abc import AsyncIterator
from typing import Any

import pytest

from gitops_ctl.api.names import GROUP, ICHOR_GROUP
from gitops_ctl.clusters.operations.model import ClusterAuthorization, ConsentCommit, Mode
from gitops_ctl.clusters.operations.reconciler import (
    CACHE_RETRY_S,
    TalosClusterCaches,
    TalosClusterDependencies,
    TalosClusterReconciler,
)
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.conditions import get_ready_condition
from gitops_ctl.core.errors import TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.leader_election import LeadershipLost
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.support.clusters.operations.simulation.environment import (
    API,
    CLUSTER,
    NAMESPACE,
    FakeProposals,
    Git,
    first_store,
)

KEY = NamespacedName(NAMESPACE, CLUSTER)


class GitAnswers:
    """A fake authorization source. If `error` is set, it is raised instead."""

    def __init__(self) -> None:
        self.answer = ClusterAuthorization(
            revision="c" * 40,
            mode=Mode.REPLACED,
            consent="replaced",
            introduced=ConsentCommit("a" * 40, "network-author"),
            source="network",
            file="clusters/north.yaml",
        )
        self.error: Exception | None = None

    async def read(self, _tree: Any) -> ClusterAuthorization:
        if self.error is not None:
            raise self.error
        return self.answer


class ReconcilerHarness:
    """One reconciler and its store."""

    def __init__(self, client: KubeClient, api: ApiServer) -> None:
        self.client, self.api, self.git = client, api, GitAnswers()
        self.usable, self.leads = True, True
        self.proposal: JsonObject | None = None
        self.told: list[tuple[str, str, str]] = []
        self.about: list[str] = []
        caches = TalosClusterCaches(
            patches=lambda _key: (),
            usable=lambda: self.usable,
            machines=lambda _key: tuple(self.all("talosmachines")),
            operations=lambda _key: tuple(self.all("talosoperations")),
            proposal=lambda _key: self.proposal,
        )
        self.controller = TalosClusterReconciler(
            TalosClusterDependencies(
                client=client,
                caches=caches,
                authorization=self.git,
                proposals=FakeProposals(),
                clock=SystemClock(),
                emit=self._emit,
                require_leader=self._require,
            )
        )

    def _emit(self, obj: JsonObject, kind: str, reason: str, note: str) -> None:
        self.told.append((kind, reason, note))
        self.about.append(get_str(obj, "metadata", "uid"))

    def _require(self) -> None:
        if not self.leads:
            raise LeadershipLost("the Lease is held by another process")

    def all(self, plural: str, *, group: str = ICHOR_GROUP) -> list[Any]:
        return [obj for _, obj in self.api.store.all((group, plural))]

    async def ask(self) -> None:
        """Set the mode and the consent, as the Sync would."""
        await self.client.apply(
            f"{API}/talosclusters/{CLUSTER}", Git("replaced").document(), manager="gitops-ctl", force=True
        )

    async def status(self, plural: str, name: str, manager: str, **status: Any) -> None:
        kind = {"talosmachines": "TalosMachine", "talosoperations": "TalosOperation"}[plural]
        metadata = {"name": name, "namespace": NAMESPACE}
        body = {"apiVersion": "ichor.maesh.dev/v1alpha1", "kind": kind, "metadata": metadata, "status": status}
        await self.client.apply(f"{API}/{plural}/{name}", body, manager=manager, subresource="status")


@pytest.fixture
async def harness() -> AsyncIterator[ReconcilerHarness]:
    api = ApiServer(seed=6)
    api.restore(first_store("replaced"))
    async with direct_client(api, component="tests", clock=SystemClock()) as client:
        yield ReconcilerHarness(client, api)


def versions(harness: ReconcilerHarness) -> list[str]:
    result = [obj for plural in ("talosclusters", "talosmachines", "talosoperations") for obj in harness.all(plural)]
    return [obj["metadata"]["resourceVersion"] for obj in result]


async def test_nothing_is_concluded_while_machines_or_operations_cannot_be_seen(harness: ReconcilerHarness) -> None:
    await harness.ask()
    harness.usable = False
    before = versions(harness)
    assert await harness.controller.reconcile(KEY) == CACHE_RETRY_S
    assert versions(harness) == before


@pytest.mark.ci
async def test_a_reconcile_ends_at_the_question_to_the_worker_and_says_when_to_look_again(
    harness: ReconcilerHarness,
) -> None:
    await harness.ask()
    delay = await harness.controller.reconcile(KEY)
    assert delay is not None
    assert 590 < delay <= 600
    [operation] = harness.all("talosoperations")
    assert operation["status"]["phase"] == "Preflight"
    assert [item["action"] for item in operation["status"]["requests"]] == ["observe"]
    assert [reason for _, reason, _ in harness.told] == ["SwitchRequested", "Preflight"]
    assert "network-author consented to replaced in aaaaaaaaaaaa" in harness.told[0][2]
    assert harness.about[0] == operation["metadata"]["uid"], "each request is told of its own operation"


async def test_guarantee_08_a_second_reconcile_with_nothing_new_writes_nothing(harness: ReconcilerHarness) -> None:
    await harness.ask()
    await harness.controller.reconcile(KEY)
    before, reported = versions(harness), list(harness.told)
    await harness.controller.reconcile(KEY)
    assert versions(harness) == before
    assert harness.told == reported


@pytest.mark.ci
async def test_no_pull_request_is_asked_for_while_no_revision_is_in_force(harness: ReconcilerHarness) -> None:
    await harness.ask()
    await harness.controller.reconcile(KEY)
    (operation,) = harness.all("talosoperations")
    clock = {"name": "await-cni", "startedAt": "2026-01-01T00:00:00Z", "deadline": "2126-01-01T00:00:00Z"}
    waiting = {**operation["status"], "phase": "AwaitingCNIChange", "step": "replaced/2-await-cni", "clocks": [clock]}
    await harness.status("talosoperations", get_str(operation, "metadata", "name"), "gitops-ctl-cni", **waiting)
    in_force, harness.git.answer = harness.git.answer, ClusterAuthorization(unavailable_reason="SourceNotAccepted")
    await harness.controller.reconcile(KEY)
    assert harness.all("proposals", group=GROUP) == []
    harness.git.answer = in_force
    await harness.controller.reconcile(KEY)
    assert len(harness.all("proposals", group=GROUP)) == 1


async def test_the_pull_request_is_followed_also_after_the_end(harness: ReconcilerHarness) -> None:
    await harness.ask()
    await harness.controller.reconcile(KEY)
    (operation,) = harness.all("talosoperations")
    name, uid = get_str(operation, "metadata", "name"), get_str(operation, "metadata", "uid")
    for phase, state in (("Open", operation["status"]["phase"]), ("Merged", "Succeeded")):
        harness.proposal = {"status": {"phase": phase, "url": "https://forge.example.net/1", "number": 1}}
        await harness.status("talosoperations", name, "gitops-ctl-cni", **{**operation["status"], "phase": state})
        await harness.controller.reconcile(KEY)
        result = next(item for item in harness.all("talosoperations") if get_str(item, "metadata", "uid") == uid)
        assert result["status"]["phase"] == state
        assert result["status"]["pullRequest"] == {"url": "https://forge.example.net/1", "number": 1, "state": phase}
    before = versions(harness)
    await harness.controller.reconcile(KEY)
    assert versions(harness) == before, "nothing is written twice"


async def test_H13_a_process_that_lost_the_lease_writes_nothing(harness: ReconcilerHarness) -> None:
    await harness.ask()
    harness.leads = False
    before = versions(harness)
    with pytest.raises(LeadershipLost):
        await harness.controller.reconcile(KEY)
    assert versions(harness) == before


async def test_what_git_says_and_cannot_be_had_stops_the_reconcile_before_any_write(harness: ReconcilerHarness) -> None:
    await harness.ask()
    harness.git.error = TransientError("the server is away")
    before = versions(harness)
    with pytest.raises(TransientError):
        await harness.controller.reconcile(KEY)
    assert versions(harness) == before


async def test_a_cluster_that_is_gone_is_forgotten(harness: ReconcilerHarness) -> None:
    assert await harness.controller.reconcile(NamespacedName(NAMESPACE, "gone")) is None


@pytest.mark.ci
async def test_a_machine_whose_base_is_ahead_reports_the_pending_migration_and_no_reboot(
    harness: ReconcilerHarness,
) -> None:
    secret = {"spec": {"configSecretRef": {"name": "cp-1-config"}}}
    await harness.client.patch_merge(f"{API}/talosmachines/cp-1", secret)
    seen = {
        "at": "2026-03-01T08:00:00Z",
        "type": "controlplane",
        "kubeProxy": "enabled",
        "pending": [{"path": "KubeProxyConfig", "class": "kube-proxy"}],
    }
    await harness.status("talosmachines", "cp-1", "gitops-ctl-cni-worker", observed=seen)
    await harness.controller.reconcile(KEY)
    [machine] = [obj for obj in harness.all("talosmachines") if obj["metadata"]["name"] == "cp-1"]
    assert machine["status"]["rebootPaths"] == ["KubeProxyConfig"]
    await harness.ask()
    await harness.controller.reconcile(KEY)
    [machine] = [obj for obj in harness.all("talosmachines") if obj["metadata"]["name"] == "cp-1"]
    assert "rebootPaths" not in machine["status"]
    [ready] = machine["status"]["conditions"]
    assert ready["reason"] == "KubeProxySwitchPending"
    assert machine["status"]["observed"]["kubeProxy"] == "enabled"


async def test_a_value_that_is_not_from_git_is_reported_once(harness: ReconcilerHarness) -> None:
    await harness.ask()
    harness.git.answer = ClusterAuthorization(revision="c" * 40, mode=Mode.ENABLED)
    await harness.controller.reconcile(KEY)
    await harness.controller.reconcile(KEY)
    assert [(kind, reason) for kind, reason, _ in harness.told] == [("Warning", "NotFromGit")]
    [cluster] = harness.all("talosclusters")
    assert get_ready_condition(cluster)["reason"] == "NotFromGit"
