"""A manager process notifies and exports per-object metrics, while one endpoint is dead and another never responds.

The next manager delivers what was left.
"""

import aiohttp
import pytest
from prometheus_client.parser import text_string_to_metric_families

from gitops_ctl.core.system.ports import pick_ports
from tests.support.cluster.controllers import SOURCE, config_map, people  # noqa: F401
from tests.support.cluster.manager_process import Managed, managed_tenant, manager_plane  # noqa: F401
from tests.support.notify.endpoints import KEY, TOKEN, run_receiver, write_settings
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(420)]


async def scrape(port: int) -> str:
    async with aiohttp.ClientSession() as session, session.get(f"http://127.0.0.1:{port}/metrics") as response:
        return await response.text()


def read(text: str, metric: str, **labels: str) -> list[float]:
    samples = (sample for family in text_string_to_metric_families(text) for sample in family.samples)
    return [
        item.value for item in samples if item.name == f"gitops_ctl_{metric}" and labels.items() <= item.labels.items()
    ]


async def test_a_dead_and_a_slow_endpoint_lose_no_reconcile_and_are_reported(managed: Managed, tmp_path) -> None:
    tenant, (port,) = managed.tenant, pick_ports(1)
    async with run_receiver() as receiver:
        endpoints = [receiver.webhook(name, namespaces=[tenant.namespace]) for name in ("dead", "slow", "good")]
        path = write_settings(tmp_path / "endpoints.yaml", *endpoints)
        process = await managed.start(options=[f"--notifications-file={path}", f"--metrics-address=127.0.0.1:{port}"])
        await tenant.until_applied(tenant.root)

        await tenant.set_config_map("base", "changed by hand")
        await until(lambda: receiver.count("slow") and receiver.count("good"), what="the repair is sent")
        assert await tenant.config_map("base") == "1"
        for number in range(5):
            commit = await managed.push({"site/new.yaml": config_map("new", str(number))})
            await tenant.until_applied(commit)
            assert await tenant.config_map("new") == str(number)
        refused = await managed.push({"site/new.yaml": config_map("new", "unsigned")}, signed=False)
        await until(lambda: len(receiver.list_verified("good")) == 2, what="the refusal is sent")
        await tenant.request()

        async def list_failures() -> list[str]:
            page = await managed.admin.list_all(f"/apis/events.k8s.io/v1/namespaces/{tenant.namespace}/events")
            notes = [str(event["note"]) for event in page.items if event["reason"] == "NotificationFailed"]
            return notes if all(any(f"endpoint {name}" in note for note in notes) for name in ("dead", "slow")) else []

        notes = await until(list_failures, what="both failures are Events", timeout_s=90)
        text = await scrape(port)
        assert await process.terminate() == 0

        # The next manager sends what still waits, although the drift was only an Event.
        write_settings(path, {**endpoints[0], "webhook": receiver.webhook("back")["webhook"]}, endpoints[2])
        await managed.start("second", options=[f"--notifications-file={path}"])
        await until(lambda: receiver.count("back"), what="the endpoint that was dead gets its notifications")
        assert receiver.list_verified("back") == receiver.list_verified("good")[::-1]  # failures come first

    drift, refusal = receiver.list_verified("good")
    assert (drift["topic"], drift["reason"], drift["object"]["name"]) == ("Drift", "DriftRepaired", "site")
    assert (refusal["topic"], refusal["object"]["name"]) == ("CommitRefused", SOURCE)
    assert refused in refusal["message"]
    for name, up, queued in (("dead", 0, 2), ("slow", 0, 2), ("good", 1, 0)):
        assert read(text, "notification_endpoint_up", receiver=name) == [up]
        assert read(text, "notifications_queued", receiver=name) == [queued]
    ours = {"resource_namespace": tenant.namespace}
    assert read(text, "resource_ready", kind="GitSource", name=SOURCE, **ours) == [0]
    assert read(text, "resource_ready", kind="Sync", name="site", **ours) == [1]
    assert read(text, "resource_attention", topic="CommitRefused", name=SOURCE, **ours) == [1]
    assert len(read(text, "resource_ready_age_seconds", **ours)) == 2
    assert len(read(text, "resource_revision_age_seconds", **ours)) == 1
    log = process.log.read_text()
    assert "GC3063" in log
    assert not any(secret in "".join([log, text, *notes]) for secret in (TOKEN, KEY))
