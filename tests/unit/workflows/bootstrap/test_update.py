"""A repeated bootstrap against the in-memory API server."""

from collections.abc import AsyncIterator
from dataclasses import replace
from typing import Any

import pytest

from gitops_ctl.cli.kinds import GIT_SOURCE, SYNC
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import Refused
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.request import ApiRequest
from gitops_ctl.workflows.bootstrap.install import (
    TENANT_MANAGER,
    PlannedChange,
    Tenant,
    apply_change,
    get_sync_accounts,
    plan_change,
)
from gitops_ctl.workflows.bootstrap.update import build_desired_objects, fetch_existing
from tests.doubles.apiserver import ApiServer, Request
from tests.doubles.apiserver.direct import direct_client
from tests.support.sync.harness import definitions

pytestmark = pytest.mark.ci

ADMISSION = "/api/v1/namespaces/gitops-ctl-system/configmaps/gitops-ctl-admission"
SOURCE, ITS_SYNC = GIT_SOURCE.path("lab", "main"), SYNC.path("lab", "main")
BARE = Tenant("lab", "main", "main", "https://git.example.net/a", "main", "", "sync", "a" * 40, "sha256:" + "1" * 64)
FIRST = replace(BARE, path="site", service_account="applier", credentials={"bearerToken": "hidden"})
AGAIN = replace(BARE, root="b" * 40)


@pytest.fixture
def api() -> ApiServer:
    return ApiServer(lag=0)


@pytest.fixture
async def client(api: ApiServer) -> AsyncIterator[KubeClient]:
    """A cluster that already has the first tenant."""
    async with direct_client(api, component="tests", clock=SystemClock()) as made:
        for obj in definitions():
            if obj["spec"]["names"]["kind"] in (GIT_SOURCE.name, SYNC.name):
                await made.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", obj)
        await made.create("/api/v1/namespaces", {"metadata": {"name": "gitops-ctl-system"}})
        await carry_out(made, await due(made, FIRST))
        yield made


async def due(client: KubeClient, tenant: Tenant, *given: str) -> list[PlannedChange]:
    mapper, objects = (
        RestMapper(client),
        build_desired_objects(tenant, await fetch_existing(client, tenant), given=set(given)),
    )
    result = [await plan_change(client, mapper, desired=obj, manager=TENANT_MANAGER) for obj in objects]
    return [item for item in result if item.is_pending]


async def carry_out(client: KubeClient, items: list[PlannedChange]) -> None:
    mapper = RestMapper(client)
    for item in items:
        await apply_change(client, mapper, item=item, manager=TENANT_MANAGER)


def places(items: list[PlannedChange]) -> dict[str, list[str]]:
    return {item.id.kind: [change.pointer for change in item.changes] for item in items}


async def test_a_new_root_changes_nothing_but_the_root(client: KubeClient) -> None:
    await client.patch_merge(ITS_SYNC, {"spec": {"prune": {"enabled": False}}}, manager="somebody")
    before: Any = await client.patch_merge(SOURCE, {"spec": {"interval": "5m"}}, manager="somebody")
    items = await due(client, AGAIN)
    assert places(items) == {"GitSource": ["/spec/trust/root/commit"]}
    await carry_out(client, items)
    before["spec"]["trust"]["root"]["commit"] = AGAIN.root
    assert (await client.get(SOURCE))["spec"] == before["spec"]


async def test_what_the_command_line_names_is_changed(client: KubeClient) -> None:
    items = await due(client, replace(BARE, branch="next"), "path", "branch")
    assert places(items) == {"GitSource": ["/spec/ref/branch"], "Sync": ["/spec/path"]}


async def test_credentials_do_not_follow_a_source_to_another_address(client: KubeClient) -> None:
    items = await due(client, replace(BARE, url="https://other.example.net/a"))
    assert places(items) == {"GitSource": ["/spec/credentialsSecretRef", "/spec/url"]}


@pytest.mark.parametrize("spec", [{"ref": {"branch": "stable"}}, {"trust": {"policyPath": "policy.yaml"}}])
async def test_a_root_that_was_read_by_a_default_which_the_source_does_not_have_is_rejected(
    client: KubeClient, spec: Any
) -> None:
    await client.patch_merge(SOURCE, {"spec": spec})
    with pytest.raises(Refused, match="but the GitSource uses"):
        await due(client, AGAIN)


async def test_a_source_that_does_without_its_sync_gets_one_only_for_a_named_path(client: KubeClient) -> None:
    await client.delete(ITS_SYNC)
    assert list(places(await due(client, AGAIN))) == ["GitSource"]
    assert list(places(await due(client, FIRST, "path"))) == ["Sync"]


async def test_bootstraps_that_overlap_keep_the_accounts_of_all(client: KubeClient) -> None:
    tenants = [replace(FIRST, namespace=name) for name in ("one", "two")]
    for items in [await due(client, tenant) for tenant in tenants]:
        await carry_out(client, items)
    assert get_sync_accounts(await client.get(ADMISSION)) == tuple(item.account for item in (FIRST, *tenants))


async def test_an_account_that_comes_between_reading_and_writing_stays(client: KubeClient, api: ApiServer) -> None:
    others = [b'{"data": {"syncAccounts": "other"}}']

    def meddle(call: ApiRequest, side: str) -> None:
        if others and (call.method, call.path, side) == ("PATCH", ADMISSION, "before"):
            api.handle(Request("PATCH", ADMISSION, {}, {"content-type": "application/merge-patch+json"}, others.pop()))

    tenant = replace(FIRST, namespace="one")
    async with direct_client(api, component="tests", clock=SystemClock(), point=meddle) as late:
        await carry_out(late, await due(client, tenant))
    assert get_sync_accounts(await client.get(ADMISSION)) == ("other", tenant.account)
