"""Identity fields that Git omits are sent and preserved once stored, and a wrong one holds its object."""

from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.names import CISCO_GROUP, OPS_GROUP
from gitops_ctl.cli.checkout_options import open_renderer
from gitops_ctl.sync.explain.model import DiffAction, DiffItem
from gitops_ctl.workflows.checkout.diff import DiffOptions, compare_checkout
from tests.doubles.apiserver import FakeApiServer
from tests.support.api.rollouts import an_approval
from tests.support.devices.upgrades.git import APPROVER, AUTHOR, bare_plan, introduced, live, path_of, rollout
from tests.support.sync.harness import SyncHarness, fake_harness
from tests.support.waiting import until

pytestmark = pytest.mark.simulation


@pytest.fixture
async def site(tmp_path: Path) -> AsyncIterator[SyncHarness]:
    async with FakeApiServer() as server, fake_harness(server, tmp_path, domains=(CISCO_GROUP, OPS_GROUP)) as made:
        await made.sync()
        introduced(made, "/spec/plan", AUTHOR, verb="plan")
        yield made


@pytest.mark.ci
async def test_the_name_and_the_time_of_the_introducer_are_sent(site: SyncHarness):
    site.push({"spring.yaml": rollout(site)})
    await site.until_ready()
    obj = await live(site)
    assert (obj["spec"]["plan"]["requestedBy"], obj["spec"]["plan"]["requestedAt"]) == (
        AUTHOR,
        "2026-11-30T08:00:00Z",
    )
    assert obj["metadata"]["annotations"]["gitops-ctl.dev/introduced-by"] == "plan=network-author"


@pytest.mark.slow
async def test_a_written_name_of_somebody_else_holds_the_object_and_no_other(site: SyncHarness):
    site.push({"spring.yaml": rollout(site, plan=bare_plan(requestedBy=APPROVER)), **site.config_maps(1)})
    (held,) = await site.until_held("IdentityMismatch")
    assert f"'{APPROVER}'" in held["message"]
    assert f"'{AUTHOR}'" in held["message"]
    assert await live(site) is None
    assert await site.get("configmaps", "n0000") is not None


async def test_an_approval_in_the_document_of_an_absent_object_is_history(site: SyncHarness):
    introduced(site, "/spec/approval", APPROVER, verb="approve")
    site.push({"spring.yaml": rollout(site, approval=an_approval(approvedBy=APPROVER))})
    (held,) = await site.until_held("HistoricRollout")
    assert "/spec/approval" in held["message"]
    assert await live(site) is None


@pytest.mark.ci
async def test_what_the_cluster_has_stored_stays_and_nothing_is_written_twice(site: SyncHarness):
    site.push({"spring.yaml": rollout(site)})
    await site.until_ready()
    before = (await live(site))["metadata"]["resourceVersion"]
    await site.request()
    await site.until_idle()
    assert (await live(site))["metadata"]["resourceVersion"] == before


async def test_a_name_that_was_filled_in_is_no_drift(site: SyncHarness):
    site.push({"spring.yaml": rollout(site, control={"revision": 0, "pause": False})})
    await site.sync(drift="Report")
    await site.until_ready()
    await site.admin.patch_merge(path_of(site), {"metadata": {"labels": {"a": "b"}}}, manager="somebody")
    await site.admin.patch_merge(path_of(site), {"spec": {"control": None}}, manager="somebody")

    async def reported() -> Any:
        return (await site.status()).get("drift")

    (drift,) = await until(reported, what="the drift is reported")
    assert drift["pointers"] == ["/spec/control"]


async def what_diff_says(site: SyncHarness) -> DiffItem:
    site.repo.git("checkout", "-q", "--force", "main")
    result = await compare_checkout(
        site.admin, DiffOptions(site.namespace, "site", site.repo.path, "", as_sync=False, open_renderer=open_renderer)
    )
    (item,) = [item for item in result.items if item.object.name == "spring"]
    return item


@pytest.mark.slow
async def test_diff_shows_no_difference_in_names_that_a_sync_fills_in(site: SyncHarness):
    site.push({"spring.yaml": rollout(site, control={"revision": 0})})
    await site.until_ready()
    assert (await what_diff_says(site)).action is DiffAction.SAME
    site.repo.commit({"spring.yaml": rollout(site, control={"revision": 1, "pause": True})})
    changed = await what_diff_says(site)
    reported = {change.pointer: change.desired for change in changed.changes}
    assert (reported["/spec/control/revision"], reported["/spec/control/pause"]) == (1, True)


async def test_diff_calls_an_approval_of_an_absent_object_history_as_a_sync_does(site: SyncHarness):
    site.push({"spring.yaml": rollout(site, approval=an_approval())})
    item = await what_diff_says(site)
    assert (item.action, item.reason) == (DiffAction.HELD, "HistoricRollout")
