"""The managed topology controller inside the manager: shared policy and metrics."""

import asyncio
from pathlib import Path

import pytest

from gitops_ctl.app.controllers import Controllers, build_controllers
from gitops_ctl.devices.model.identity import mutation_lease_name
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.events import EventRecorder
from tests.doubles.apiserver.direct import direct_client
from tests.support.devices.nodes.admission_check import proven
from tests.support.devices.nodes.harness import (
    DEVICES,
    LEASES,
    OPTIONS,
    POLICY_NAME,
    SYSTEM,
    DeviceHarness,
    with_device_harness,
)
from tests.support.devices.nodes.objects import NAMESPACE

pytestmark = pytest.mark.ci


def rooms_of(client: KubeClient, directory: Path, devices: ManagedTopologyOptions | None) -> Controllers:
    events = EventRecorder(client, instance="tests")
    return build_controllers(client, cache=directory, events=events, require_leader=lambda: None, devices=devices)


def test_a_manager_without_the_switch_has_no_such_room(tmp_path: Path) -> None:
    async def scenario(harness: DeviceHarness) -> None:
        rooms = rooms_of(harness.admin, tmp_path, None)
        assert rooms.domains.fleet is None
        assert [domain.name for domain in rooms.domains.enabled] == ["cluster_operations"]

    with_device_harness(scenario)


def test_a_manager_with_the_switch_makes_nodes_by_the_policy_and_binds_its_ledger(tmp_path: Path) -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await harness.policy()
        await harness.device()
        async with direct_client(harness.api, component="manager", clock=harness.clock) as client:
            rooms = rooms_of(client, tmp_path, OPTIONS)
            fleet = rooms.domains.fleet
            assert fleet is not None
            assert fleet in rooms.enabled
            fleet.when_loaded(lambda loaded: setattr(loaded.devices, "verify_admission", proven))
            running = asyncio.create_task(fleet.run())
            await harness.ready()
            fleet.stop()
            await running
        policy = await harness.get(f"/api/v1/namespaces/{SYSTEM}/configmaps/{POLICY_NAME}")
        assert policy["metadata"]["annotations"]["topology.cisco.vk/ledger-uid"]
        assert fleet.load().devices.reconcile_counts()["Ready"] > 0
        assert set(fleet.load().devices.queues) == {"fleetpolicy", "ciscodevice", "deviceworkers", "daemonset"}

    with_device_harness(scenario)


def test_a_configuration_write_blocks_maintenance_without_an_event() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        harness.workers.beats = False  # a renewal of the evidence would show a short write too
        await harness.policy()
        await harness.device()
        await harness.start()
        await harness.clock.sleep(60.0)
        lease, told = f"{LEASES}/{mutation_lease_name(NAMESPACE, 'access-1')}", len(harness.told)
        for holder, reason in (("device-write/config-uid", "MaintenanceBlocked"), (None, "Idle")):
            await harness.admin.patch_merge(lease, {"spec": {"holderIdentity": holder}})
            await harness.clock.sleep(70.0)
            conditions = (await harness.get(f"{DEVICES}/access-1"))["status"]["conditions"]
            assert [item["reason"] for item in conditions if item["type"] == "MaintenanceReady"] == [reason]
        assert harness.told[told:] == []
        before = await harness.get(f"{DEVICES}/access-1")
        for holder in ("device-write/short", None):
            await harness.admin.patch_merge(lease, {"spec": {"holderIdentity": holder}})
            await harness.clock.sleep(30.0)
            assert (await harness.get(f"{DEVICES}/access-1"))["status"]["conditions"] == before["status"]["conditions"]

    with_device_harness(scenario)
