"""Backup and restore of a site with a network controller."""

from collections.abc import AsyncIterator
from contextlib import AsyncExitStack

import pytest
from msgspec.structs import replace

from gitops_ctl.api.names import (
    ANNOTATION_RESTORED_AT,
)
from gitops_ctl.kube.resources import (
    NETWORK_CONTROLLER_CONFIG,
)
from gitops_ctl.lab.demo.controllers.environment import start_controllers
from gitops_ctl.lab.demo.controllers.scenario import ControllersScenario
from gitops_ctl.network_controllers.worker.plan.journal import decode_journal
from tests.support.cluster.backup_site import BackupSite

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(600)]


@pytest.fixture
async def site(tmp_path) -> AsyncIterator[BackupSite]:
    async with AsyncExitStack() as stack:
        yield BackupSite(tmp_path, stack)


@pytest.mark.soak
async def test_a_controller_gets_no_request_twice(site):
    demo = await start_controllers(site.env)
    scenario, simulator, site.cluster = ControllersScenario(demo), demo.simulator, demo.cluster
    path = NETWORK_CONTROLLER_CONFIG.path("controllers", "catalyst")
    for step in (scenario.connect, scenario.report, scenario.apply):
        await step()
    file, journal = await site.back_up("site.age"), (await demo.get_config())["status"]["journal"]

    await site.destroy()
    changes = len(simulator.mutations)
    await site.start_server(controllers="controllers")
    await site.restore(file, "--yes")
    config = await site.cluster.client.get(path)
    # A restore passes through report mode, and a report records that no write waits for an upgrade.
    expected = replace(decode_journal(journal), held_revision="")
    assert (config["spec"]["mode"], decode_journal(config["status"]["journal"])) == ("apply", expected)
    assert config["metadata"]["annotations"][ANNOTATION_RESTORED_AT] == ""
    assert len(simulator.mutations) == changes
