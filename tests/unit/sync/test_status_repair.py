"""A status that another process overwrote is restored without a manual reconcile request."""

from pathlib import Path
from typing import Any
from unittest import mock

import pytest

from gitops_ctl.api.names import API_VERSION, FIELD_MANAGER_STATUS
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.kube.runtime.status import write_status
from gitops_ctl.sync import reconciler
from gitops_ctl.sync.pipeline import run_pipeline
from tests.doubles.apiserver import FakeApiServer
from tests.support.sync.harness import fake_harness
from tests.support.waiting import until

pytestmark = pytest.mark.ci

STALE = "0" * 40


async def test_H13_a_late_status_of_a_replaced_process_is_put_right(tmp_path: Path) -> None:
    async with FakeApiServer() as server, fake_harness(server, tmp_path) as site:
        commit = site.push(site.config_maps(1))
        await site.sync()
        await site.until_ready()
        await site.until_idle()
        path = f"/apis/{API_VERSION}/namespaces/{site.namespace}/syncs/site"
        body = {
            "apiVersion": API_VERSION,
            "kind": "Sync",
            "metadata": {"name": "site", "namespace": site.namespace},
            "status": {**await site.status(), "lastAppliedRevision": STALE},
        }
        await site.admin.apply(path, body, manager=FIELD_MANAGER_STATUS, subresource="status", force=True)

        async def right() -> bool:
            return (await site.status())["lastAppliedRevision"] == commit

        assert (await site.status())["lastAppliedRevision"] in (STALE, commit)
        await until(right, what="the status says what is true")
        await site.until_idle()


async def test_a_status_of_ours_that_the_watch_shows_before_the_answer_costs_no_second_reconcile(
    tmp_path: Path,
) -> None:
    async with FakeApiServer() as server, fake_harness(server, tmp_path) as site:
        site.push(site.config_maps(1))
        await site.sync()
        await site.until_ready()
        await site.until_idle()
        passes = mock.AsyncMock(side_effect=run_pipeline)

        async def answered_late(*arguments: Any, **options: Any) -> Any:
            stored = await write_status(*arguments, **options)
            syncs = passes.call_args.args[0].syncs
            if stored is not None:
                key = NamespacedName.from_object(stored)
                await until(lambda: syncs.get_raw(key)["status"] == stored["status"], what="the cache shows it")
            return stored

        with mock.patch.multiple(reconciler, run_pipeline=passes, write_status=answered_late):
            await site.request()
            await site.until_idle()
        assert passes.call_count == 1
