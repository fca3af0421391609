"""Reconciler and worker under the shipped RBAC and admission policies: each can write only its own fields."""

import secrets
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.clusters.operations.kube_proxy.values_lookup import ValuesLookup
from gitops_ctl.clusters.operations.messages import ValuesStatus
from gitops_ctl.clusters.operations.model import Cluster, ClusterOperation
from gitops_ctl.clusters.operations.observed import ClusterObservation
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.repository.clones.cache import CloneCache
from tests.support.cluster.chart_install import Installation, installed_chart
from tests.support.cluster.control_plane import AuditLog, ControlPlaneHandle, UserFactory
from tests.support.cluster.plain_api import PlainApi, install_crds
from tests.support.cluster.rbac import denied, is_of_a_switch, needs_of, rights_of, unused
from tests.support.clusters.operations.harness import TalosClusterHarness, make_plane
from tests.support.clusters.operations.simulation.environment import FakeProposals
from tests.support.waiting import block_until, until
from tools.render_install import chart_objects

pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(300)]

RBAC = "/apis/rbac.authorization.k8s.io/v1/namespaces"


@pytest.fixture(scope="module")
def admin(control_plane: ControlPlaneHandle) -> Iterator[PlainApi]:
    api = PlainApi(control_plane)
    install_crds(api)
    yield api
    api.close()


@pytest.fixture
def chart(admin: PlainApi) -> Iterator[Installation]:
    """Install RBAC and policies in one namespace and wait until they take effect."""
    namespace = f"switch-{secrets.token_hex(4)}"
    assert admin.post("/api/v1/namespaces", {"metadata": {"name": namespace}}).status == 201
    values = {
        "tenants": [{"namespace": namespace, "serviceAccounts": ["applier"]}],
        "workers": [{"namespace": namespace, "clusters": [{"name": "north", "talosconfig": "north"}]}],
    }
    binding = {
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": "RoleBinding",
        "metadata": {"name": "applier"},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"},
        "subjects": [{"kind": "ServiceAccount", "name": "applier", "namespace": namespace}],
    }
    assert admin.post(f"{RBAC}/{namespace}/rolebindings", binding).status == 201
    with installed_chart(admin, namespace, values) as installation:
        operations = f"/apis/ichor.maesh.dev/v1alpha1/namespaces/{namespace}/talosoperations?dryRun=All"
        spec = {"clusterRef": {"name": "north"}, "kind": "cni", "target": "replaced", "sourceCommit": "c" * 40}
        obj = {
            "apiVersion": "ichor.maesh.dev/v1alpha1",
            "kind": "TalosOperation",
            "metadata": {"name": "x"},
            "spec": spec,
        }
        block_until(lambda: admin.post(operations, obj).status == 403, timeout_s=20)
        yield installation
    admin.delete(f"/api/v1/namespaces/{namespace}")


@pytest.fixture
async def plane(chart: Installation, kube_user: UserFactory) -> AsyncIterator[TalosClusterHarness]:
    namespace = chart.namespace
    groups = ("system:serviceaccounts", f"system:serviceaccounts:{namespace}")

    async def account(name: str) -> Any:
        return await kube_user(f"system:serviceaccount:{namespace}:{name}", groups)

    made = await make_plane(
        await account("gitops-ctl-manager"),
        namespace,
        "replaced",
        worker=await account("gitops-ctl-worker"),
        applier=await account("applier"),
    )
    yield made
    await made.kill()


@dataclass
class RequestingProposals(FakeProposals):
    """Also runs the real values lookup, for both places where a cluster can keep its values."""

    real: ValuesLookup

    async def locate_values(
        self, cluster: Cluster, operation: ClusterOperation, observed: ClusterObservation
    ) -> ValuesStatus:
        in_git = replace(cluster, handover="git", locator={"sourceRef": {"name": "values"}})
        for each in (in_git, replace(cluster, handover="disabled")):
            await self.real.locate_values(each, operation, observed)
        await self.real.read_mode(in_git)
        return await super().locate_values(cluster, operation, observed)


async def test_a_whole_migration_needs_every_right_of_a_migration_and_no_other_and_breaks_no_policy(
    plane: TalosClusterHarness, chart: Installation, audit_log: AuditLog, tmp_path: Path
) -> None:
    plane.desk = RequestingProposals(ValuesLookup(plane.client, revisions=plane.revisions, clones=CloneCache(tmp_path)))
    await plane.start()
    await plane.commit()
    await plane.reached("AwaitingCNIChange")
    await until(lambda: plane.listed("proposals", "gitops-ctl.dev"), what="the values are proposed")
    assert plane.live is not None
    plane.live.now = SystemClock().wall()
    plane.live.change_cni("true")
    done = await plane.reached("Succeeded")
    assert {row["state"] for row in done["status"]["machines"]} == {"Done"}
    assert plane.live.broken == []
    entries = audit_log.entries(user=chart.manager)
    assert denied(entries) == []
    assert unused(filter(is_of_a_switch, rights_of(chart_objects())), needs_of(entries)) == []


async def test_the_reconciler_may_not_write_what_is_the_workers(plane: TalosClusterHarness) -> None:
    await plane.start()
    await plane.commit()
    operation = await plane.reached("AwaitingCNIChange")
    claim = {"id": "replaced/5-switch-machines/cp-1#99", "worker": "nobody", "at": "2026-03-01T08:00:00Z"}
    name = operation["metadata"]["name"]
    with pytest.raises(GitopsError, match="claims"):
        await plane.client.patch_merge(
            plane.path("talosoperations", name), {"status": {"claims": [claim]}}, subresource="status"
        )
