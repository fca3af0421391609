"""Signed commits release a switch and take it back, and a rollout then upgrades it. The manager is killed on the way."""

import os
import signal

import pytest
import yaml

from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.json_value import get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.handoff import RECORD, REQUEST
from gitops_ctl.devices.model.identity import mutation_lease_name
from gitops_ctl.devices.upgrades.proposals.desired import APPROVAL
from gitops_ctl.kube.resources import DEVICE, LEASE, NODE
from gitops_ctl.lab.demo.repository import NETWORK, PLATFORM
from gitops_ctl.lab.demo.rollout.environment import build_rollout_manager, build_rollout_workers
from gitops_ctl.lab.demo.rollout.repository import NAMESPACE, TEAM, render_rollout
from gitops_ctl.server.manager import make_sole_manager
from tests.e2e.test_worker_identities import MANAGER, RELOADING
from tests.support.devices.upgrades.demo_site import PAIR, running_site

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(600)]

SWITCH = PAIR[0]


async def commit_request(site, uid):
    """Commit the request for a Node's UID, or with "" its removal."""
    checkout = site.harness.git.checkout
    for file in (checkout / TEAM.directory / "inventory").glob("*.yaml"):
        documents = list(yaml.safe_load_all(file.read_text()))
        for metadata in (item["metadata"] for item in documents if item["metadata"]["name"] == SWITCH):
            others = {key: value for key, value in metadata.get("annotations", {}).items() if key != REQUEST}
            metadata["annotations"] = {**others, REQUEST: uid} if uid else others
            site.harness.repository.write(str(file.relative_to(checkout)), yaml.safe_dump_all(documents))
    await site.harness.commit(f"Release {SWITCH}" if uid else f"Take {SWITCH} back", author=PLATFORM)


async def read_status(site):
    return (await site.harness.client.get(DEVICE.path(NAMESPACE, SWITCH)))["status"]


async def wait_for_status(site, claim, holds):
    async def is_so():
        return holds(await read_status(site))

    await site.harness.wait_until(claim, is_so)


async def kill_manager_in(site, phase):
    await wait_for_status(site, f"the handoff is {phase}", lambda status: get_str(status, RECORD, "phase") == phase)
    os.kill(site.pids["manager"], signal.SIGKILL)


async def hold_lease(site, holder):
    path = LEASE.path(NAMESPACE, mutation_lease_name(NAMESPACE, SWITCH))
    await site.harness.client.patch_merge(path, {"spec": {"holderIdentity": holder}}, account=MANAGER)


async def test_a_switch_is_released_taken_back_and_upgraded_with_one_node(tmp_path):
    async with running_site(tmp_path, RELOADING, [SWITCH]) as site:
        harness = site.harness
        # A manager with one identity need not wait for the Lease of the one that was killed.
        await site.keepers["manager"].stop()
        await site.run(make_sole_manager(build_rollout_manager(harness.cluster)))
        uid = (await read_status(site))["nodeIdentity"]["nodeUID"]
        await hold_lease(site, "device-write/1")
        await commit_request(site, uid)
        await kill_manager_in(site, "Preparing")
        await hold_lease(site, None)
        await kill_manager_in(site, "SharedWriterPending")
        assert not {"nodeIdentity", "topologyProjection", "healthObservation"} & (await read_status(site)).keys()

        ready = {"type": "Ready", "status": "True", "lastHeartbeatTime": "2099-01-01T00:00:00Z"}
        await harness.client.patch_merge(
            NODE.path("", SWITCH), {"status": {"conditions": [ready]}}, subresource="status"
        )
        await kill_manager_in(site, "Complete")
        assert site.sent(SWITCH) == []

        await commit_request(site, "")
        await wait_for_status(site, "the Node is bound again", lambda status: "nodeIdentity" in status)
        # The workers left with their only device.
        async for worker in build_rollout_workers(site.stage, harness.cluster, harness.switches):
            await site.keepers[worker.name].stop()
            await site.run(worker)
        await wait_for_status(site, "the chassis is confirmed", lambda status: is_true(status, names.TOPOLOGY_READY))

        image = harness.switches.images[RELOADING.image.name]
        harness.repository.write(RELOADING.file, render_rollout(RELOADING, image))
        await harness.commit("Ask for the next version", author=NETWORK)
        await harness.wait_for_pull_request(site.purpose(APPROVAL))
        await site.approve()
        await site.assert_each_is_upgraded_once()

        status = await read_status(site)
        node = await harness.client.get(NODE.path("", SWITCH))
        assert (status["nodeIdentity"]["nodeUID"], node["metadata"]["uid"], RECORD in status) == (uid, uid, False)
