"""The device controller of one replica of a sharded manager."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.app.controllers import build_controllers
from gitops_ctl.app.sharding.held import HeldShards
from gitops_ctl.app.sharding.leases import format_group_identity
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.model import names
from gitops_ctl.devices.nodes.deployments.plan import ACCOUNT_EPOCH
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.runtime.leader_election import LeaseTiming
from tests.doubles.apiserver.direct import direct_client
from tests.support.devices.nodes.harness import DEPLOYMENTS, NODES, DeviceHarness, with_device_harness
from tests.support.devices.nodes.objects import NAMESPACE, NETWORK_ACCOUNT
from tests.unit.devices.nodes.test_accounts import AUDITED, SUBJECT, bind
from tests.unit.devices.nodes.test_controller_workers import ACCOUNTS

SHARD = HeldShards(2).get_shard(NamespacedName(NAMESPACE, "access-1"))


class Replica:
    """Holds no shard and not the fleet Lease at first."""

    def __init__(self, client: Any, directory: Path) -> None:
        self.held, self.epoch = HeldShards(2), "first"
        events = EventRecorder(client, instance="tests")
        self.domains: Any = build_controllers(
            client, cache=directory, events=events, require_leader=lambda: None, devices=AUDITED, held=self.held
        ).domains
        self.devices = self.domains.devices.load()
        self.devices.topology.verify_admission = self._get_epoch

    async def _get_epoch(self, *_: object) -> str:
        return self.epoch

    def acquire(self, shard: int) -> None:
        self.devices.start_shard(shard)
        self.held.active.add(shard)


@asynccontextmanager
async def run_replica(harness: DeviceHarness, directory: Path, calls: list[Any]) -> AsyncIterator[Replica]:
    await harness.policy()
    await harness.device()
    point = lambda call, side: calls.append(call) if side == "before" else None  # noqa: E731
    async with direct_client(harness.api, component="manager", clock=harness.clock, point=point) as client:
        replica = Replica(client, directory)
        running = asyncio.create_task(replica.devices.run())
        await harness.clock.sleep(30.0)
        yield replica
        replica.devices.stop()
        await running


def test_replicas_that_split_the_devices_keep_out_those_that_do_not() -> None:
    assert format_group_identity(3, LeaseTiming(), has_devices=True) != format_group_identity(3, LeaseTiming())


@pytest.mark.slow
def test_a_device_is_reconciled_only_in_its_shard_and_from_lists_after_the_acquisition(tmp_path: Path) -> None:
    async def scenario(harness: DeviceHarness) -> None:
        calls: list[Any] = []
        async with run_replica(harness, tmp_path, calls) as replica:
            replica.acquire(1 - SHARD)
            await harness.clock.sleep(30.0)
            assert "finalizers" not in (await harness.seen())["metadata"]
            calls.clear()
            replica.acquire(SHARD)
            await harness.clock.sleep(30.0)
            first_write = next(index for index, call in enumerate(calls) if call.verb == "patch")
            listed = {call.path.rpartition("/")[2] for call in calls[:first_write] if call.verb == "list"}
            assert {"ciscodevices", "nodes", "leases", "iosxesoftwareupgrades", "pods", "secrets"} <= listed
            assert await harness.get(f"{NODES}/access-1")
            assert not (await harness.admin.list_all(DEPLOYMENTS)).items

    with_device_harness(scenario)


@pytest.mark.slow
def test_the_fleet_lease_starts_the_workers_in_the_epoch_of_that_moment(tmp_path: Path) -> None:
    async def scenario(harness: DeviceHarness) -> None:
        async with run_replica(harness, tmp_path, []) as replica:
            replica.acquire(SHARD)
            replica.epoch, fleet = "second", replica.domains.fleet
            running = asyncio.create_task(fleet.run())
            await harness.ready()
            account = await harness.get(f"{ACCOUNTS}/{NETWORK_ACCOUNT}")
            assert account["metadata"]["annotations"][ACCOUNT_EPOCH] == "second"
            fleet.stop()
            await running

    with_device_harness(scenario)


@pytest.mark.slow
def test_a_replica_without_the_fleet_lease_reports_a_quarantine_and_deletes_nothing(tmp_path: Path) -> None:
    async def scenario(harness: DeviceHarness) -> None:
        calls: list[Any] = []
        async with run_replica(harness, tmp_path, calls) as replica:
            replica.acquire(SHARD)
            await bind(harness, SUBJECT)
            await harness.clock.sleep(60.0)
            assert await harness.condition(names.GNOI_READY) == "False/WorkerQuarantined"
            assert [call.path for call in calls if call.verb == "delete"] == []

    with_device_harness(scenario)
