"""Several network workers in a namespace, and a change of their number, in the running controller."""

from collections import Counter
from dataclasses import replace
from typing import Any

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.identity import choose_worker
from gitops_ctl.devices.nodes.deployments.count import GROWTH_QUIET_S, plan_worker_count
from gitops_ctl.devices.nodes.deployments.plan import SHARE_LABEL
from gitops_ctl.kube.resources import PERSISTENT_VOLUME_CLAIM
from tests.support.api.rollouts import a_rollout, an_upgrade
from tests.support.api.upgrades import a_receipt
from tests.support.devices.access.workers import ROLLOUTS
from tests.support.devices.nodes.harness import (
    DEPLOYMENTS,
    DEVICES,
    NODES,
    OPTIONS,
    UPGRADES,
    Crash,
    DeviceHarness,
    with_device_harness,
)
from tests.support.devices.nodes.objects import NAMESPACE, NETWORK_ACCOUNT
from tests.unit.devices.nodes.test_accounts import AUDITED, begin, hold_lease, list_notes, list_replaced
from tests.unit.devices.nodes.test_controller_workers import claimed_leaf

TWO = replace(OPTIONS, network_workers={NAMESPACE: 2})
THREE = replace(AUDITED, network_workers={NAMESPACE: 3})


def list_shares(harness: DeviceHarness, kind: tuple[str, str] = ("", "pods")) -> list[str]:
    """Return the share of each Pod or Deployment of the network plane."""
    templates = (obj["spec"].get("template", obj) for _, obj in harness.api.store.all(kind))
    own = (obj for obj in templates if obj["spec"]["serviceAccountName"] == NETWORK_ACCOUNT)
    return sorted(obj["metadata"]["labels"].get(SHARE_LABEL, "1-of-1") for obj in own)


async def restart(harness: DeviceHarness, options: Any) -> None:
    harness.workers.most_shares = 3
    await harness.stop()
    await harness.start(options)


def test_shares_are_even_stable_and_lose_devices_only_to_a_further_worker() -> None:
    devices = [f"access-{number}" for number in range(1, 601)]
    two, three = ([choose_worker(name, total=total) for name in devices] for total in (2, 3))
    assert three[:10] == [3, 2, 2, 2, 1, 2, 3, 3, 2, 1]  # workers of different releases must agree
    assert all(170 < count < 230 for count in Counter(three).values())
    assert all(after in (before, 3) for before, after in zip(two, three, strict=True))


@pytest.mark.slow
def test_each_device_is_bound_to_its_own_worker_and_the_journals_outlive_the_workers() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        before, devices = await begin(harness), [f"access-{number}" for number in range(1, 7)]
        for name in devices:
            await harness.device(name)
        await restart(harness, THREE)
        assert await list_replaced(harness, before) == {NETWORK_ACCOUNT}
        workers = [NETWORK_ACCOUNT, f"{NETWORK_ACCOUNT}-share-2", f"{NETWORK_ACCOUNT}-share-3"]
        for name in devices:
            await harness.ready(name)
            bound = (await harness.get(f"{NODES}/{name}"))["metadata"]["annotations"][names.NETWORK_WORKER_POD_NAME]
            assert bound == f"{workers[choose_worker(name, total=3) - 1]}-x"
        for number, name in enumerate(workers, start=1):
            pod = (await harness.get(f"{DEPLOYMENTS}/{name}"))["spec"]["template"]["spec"]
            assert f"--share={number}/3" in pod["containers"][0]["args"]
            assert {"name": "journal", "persistentVolumeClaim": {"claimName": f"{name}-journal"}} in pod["volumes"]
        assert list_notes(harness, ErrorCode.WORKER_QUARANTINED) == ""
        for name in devices:
            await harness.admin.delete(f"{DEVICES}/{name}")
        await harness.clock.sleep(60.0)
        claims: Any = (await harness.admin.list_all(PERSISTENT_VOLUME_CLAIM.path(NAMESPACE))).items
        assert (list_shares(harness), len(claims)) == ([], 3)

    with_device_harness(scenario)


@pytest.mark.parametrize(
    ("devices", "is_growing", "target", "acceptable"),
    [
        (0, False, 1, [1]),
        (150, False, 1, [1]),
        (200, False, 1, [1, 2]),
        (201, False, 2, [2]),
        (201, True, 2, [1, 2]),
        (401, False, 3, [3]),
        (5000, False, 3, [3]),
    ],
)
def test_the_number_follows_the_devices_up_to_the_limit(devices, is_growing, target, acceptable) -> None:
    options = replace(THREE, devices_per_worker=200)
    count = plan_worker_count(options, NAMESPACE, devices=devices, is_growing=is_growing)
    assert (count.target, list(count.acceptable)) == (target, acceptable)
    assert plan_worker_count(THREE, NAMESPACE, devices=devices, is_growing=is_growing) == (3, range(3, 4))


@pytest.mark.slow
def test_a_fleet_that_has_grown_gets_another_worker_once_no_more_devices_come_and_keeps_it_near_the_threshold() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await begin(harness)
        await restart(harness, replace(THREE, devices_per_worker=3))
        for number in range(1, 5):
            await harness.device(f"access-{number}")
        await harness.clock.sleep(GROWTH_QUIET_S - 60)
        assert list_shares(harness) == ["1-of-1"]

        await harness.clock.sleep(150.0)
        assert list_shares(harness) == ["1-of-2", "2-of-2"]

        for name, shares in (("access-4", ["1-of-2", "2-of-2"]), ("access-3", ["1-of-1"])):
            await harness.admin.delete(f"{DEVICES}/{name}")
            await harness.clock.sleep(90.0)
            assert list_shares(harness) == shares

    with_device_harness(scenario)


async def start_write(harness: DeviceHarness) -> None:
    await hold_lease(harness, "device-write/1")


async def plan_rollout(harness: DeviceHarness) -> None:
    await harness.admin.create(ROLLOUTS, a_rollout(name="next", namespace=NAMESPACE))


async def prepare_device(harness: DeviceHarness) -> None:
    await harness.admin.create(UPGRADES, an_upgrade(name="prepared", namespace=NAMESPACE))
    status: Any = {"phase": "Prepared", "preparedReceipt": a_receipt()}
    await harness.admin.patch_merge(f"{UPGRADES}/prepared", {"status": status}, subresource="status")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("operation", "named"),
    [
        (start_write, "device-write/1"),
        (claimed_leaf, "/leaf-1"),
        (plan_rollout, "/next"),
        (prepare_device, "/prepared"),
    ],
)
def test_the_old_workers_stay_while_a_device_may_change(operation: Any, named: str) -> None:
    async def scenario(harness: DeviceHarness) -> None:
        before = await begin(harness)
        await operation(harness)
        await restart(harness, TWO)
        assert await list_replaced(harness, before) == set()
        assert list_shares(harness) == list_shares(harness, ("apps", "deployments")) == ["1-of-1"]
        assert named in list_notes(harness, ErrorCode.ROTATION_PENDING)

    with_device_harness(scenario)


@pytest.mark.slow
def test_the_old_workers_stay_until_a_commit_can_no_longer_be_taken_back() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await begin(harness)
        await harness.stop()
        harness.workers.most_shares = 2
        caches = (await harness.start(TWO)).caches
        caches.find_undoable_commit = lambda _namespace: "c0ffee"
        await harness.clock.sleep(90.0)
        assert list_shares(harness) == ["1-of-1"]
        assert "c0ffee" in list_notes(harness, ErrorCode.ROTATION_PENDING)

        caches.find_undoable_commit = lambda _namespace: ""
        await harness.clock.sleep(90.0)
        assert list_shares(harness) == ["1-of-2", "2-of-2"]

    with_device_harness(scenario)


@pytest.mark.slow
def test_workers_of_two_numbers_never_run_together_although_the_manager_dies_after_each_write() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        def die(call: Any, side: str) -> None:
            shares = [*list_shares(harness), *list_shares(harness, ("apps", "deployments"))]
            totals.add(frozenset(share[-1] for share in shares))
            if side == "after" and (NETWORK_ACCOUNT in call.path or "/leases/" in call.path):
                raise Crash

        totals = set[frozenset[str]]()
        harness.workers.most_shares = 3
        await begin(harness, THREE)
        for options, expected in ((TWO, ["1-of-2", "2-of-2"]), (OPTIONS, ["1-of-1"])):
            harness.fault = die
            await restart(harness, options)
            while await harness.crashed(timeout_s=90.0):
                await restart(harness, options)
            await harness.ready()
            assert list_shares(harness) == expected
        assert totals == {frozenset(), *map(frozenset, "123")}

    with_device_harness(scenario)
