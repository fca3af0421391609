"""Crashes the managed topology controller, or fails its compare-and-swap, at each write (guarantee 7).

In the scenario a device is created and becomes ready; a worker requests maintenance, claims, finishes and releases; and
the device is deleted. Every run must end the same way and keep these invariants: a Node stays tainted until its worker
has reported, a session is acknowledged only on a tainted Node, and an identity never changes.
"""

import asyncio
import contextlib
from collections.abc import Callable
from typing import Any

import pytest

from gitops_ctl.core.errors import Conflict, ReplyLost
from gitops_ctl.devices.model import names
from gitops_ctl.kube.request import ApiRequest
from tests.doubles.apiserver.direct import Side
from tests.support.api.rollouts import an_upgrade
from tests.support.api.upgrades import an_admission
from tests.support.devices.nodes.harness import (
    DEVICES,
    LEASES,
    NODES,
    UPGRADES,
    Crash,
    DeviceHarness,
    with_device_harness,
)
from tests.support.devices.nodes.objects import NAMESPACE
from tests.support.kube.verbs import WRITE_VERBS

pytestmark = [pytest.mark.simulation, pytest.mark.slow]

Fault = Callable[[ApiRequest, Side], None]
TOKEN = "0123456789abcdef"


class DeviceLifecycle:
    """One life of a device, with what must always hold looked at after every change of the cluster."""

    def __init__(self, harness: DeviceHarness) -> None:
        self.harness = harness
        self.identities: set[str] = set()

    async def run(self) -> None:
        await self.harness.policy()
        await self.harness.device()
        await self.harness.ready()
        await self._ask()
        await self.harness.until(self._acknowledged, what="the session is acknowledged")
        await self._work()
        await self.harness.until(self._settled, what="the session is settled and the guard is gone")
        await self.harness.admin.delete(f"{DEVICES}/access-1")
        await self.harness.until(self._gone, what="the device, its Node and its Leases are gone")

    async def _ask(self) -> None:
        """Create a granted upgrade whose worker takes the Lease."""
        admin = self.harness.admin
        upgrade: Any = an_upgrade()
        device = await self.harness.seen()
        annotations = {
            names.DEVICE_UID: device["metadata"]["uid"],
            names.DEVICE_NAMESPACE: NAMESPACE,
            names.DEVICE_NAME: "access-1",
        }
        upgrade["metadata"] = {"name": "leaf-1", "namespace": NAMESPACE, "annotations": annotations}
        status = upgrade.pop("status", None)
        assert status is None or not status
        made: Any = await admin.create(UPGRADES, upgrade)
        admission = {"status": {"managerAdmission": an_admission(state="Granted")}}
        await admin.patch_merge(f"{UPGRADES}/leaf-1", admission, subresource="status")
        self.uid = made["metadata"]["uid"]
        self.lease = await self._lease_name()
        asked = {
            "request-version": "rollout-v1",
            "session-token": TOKEN,
            "requested-at": "2026-02-01T00:00:00Z",
            "operation-namespace": NAMESPACE,
            "operation-name": "leaf-1",
            "operation-uid": self.uid,
            "control-revision": "0",
            "purpose": "SoftwareMutation",
        }
        held: Any = {"holderIdentity": f"software-upgrade/{self.uid}", "leaseDurationSeconds": 3600}
        marks = {f"{names.MAINTENANCE}{member}": value for member, value in asked.items()}
        await admin.patch_merge(f"{LEASES}/{self.lease}", {"metadata": {"annotations": marks}, "spec": held})

    async def _lease_name(self) -> str:
        leases: Any = (await self.harness.admin.list_all(LEASES)).items
        [name] = [each["metadata"]["name"] for each in leases]
        return str(name)

    async def _work(self) -> None:
        """End the upgrade and release the Lease."""
        end = {"phase": "Failed", "completionTime": "2026-02-01T00:30:00Z"}
        await self.harness.admin.patch_merge(f"{UPGRADES}/leaf-1", {"status": end}, subresource="status")
        body = {"spec": {"holderIdentity": None, "leaseDurationSeconds": None}}
        await self.harness.admin.patch_merge(f"{LEASES}/{self.lease}", body)

    async def _acknowledged(self) -> bool:
        session = (await self._checked()).get("status", {}).get("maintenanceSession", {})
        return bool(session.get("phase") == "Acknowledged")

    async def _settled(self) -> bool:
        device = await self._checked()
        node: Any = await self.harness.get(f"{NODES}/access-1")
        is_free = names.DEVICE_MAINTENANCE not in {each["key"] for each in node["spec"].get("taints", ())}
        return is_free and device["status"]["maintenanceSession"]["phase"] == "Settled"

    async def _gone(self) -> bool:
        return (
            not await self.harness.seen()
            and not await self.harness.get(f"{NODES}/access-1")
            and not (await self.harness.admin.list_all(LEASES)).items
        )

    async def _checked(self) -> Any:
        """The device, after a look at what must hold."""
        device, node = await self.harness.seen(), await self.harness.get(f"{NODES}/access-1")
        self.check(device, node)
        return device

    def check(self, device: Any, node: Any) -> None:
        status = device.get("status", {})
        if identity := status.get("nodeIdentity"):
            self.identities.add(str(identity))
            assert len(self.identities) == 1
        taints = {each["key"] for each in node.get("spec", {}).get("taints", ())}
        if status.get("maintenanceSession", {}).get("phase") in ("Acknowledged", "Active"):
            assert names.DEVICE_MAINTENANCE in taints
        if node and names.UNINITIALIZED not in taints:
            conditions = {each["type"] for each in node["status"]["conditions"]}
            assert names.MANAGED_WRITER in conditions
            assert identity
            assert node["metadata"]["annotations"][names.NODE_UID] == node["metadata"]["uid"]


def lived(fault: Fault | None = None) -> tuple[list[str], bool]:
    """One whole life under a fault; after a crash a new manager goes on.  Returns the writes, and whether it died."""
    writes: list[str] = []
    died = False

    async def scenario(harness: DeviceHarness) -> None:
        nonlocal died

        async def keep_managing() -> None:
            nonlocal died
            while True:
                await harness.start()
                if await harness.crashed(timeout_s=1e6):
                    died = True
                    await harness.stop()

        harness.fault = fault or harness.fault
        managing = asyncio.create_task(keep_managing())
        try:
            await DeviceLifecycle(harness).run()
            await harness.clock.sleep(60.0)
        finally:
            managing.cancel()
            await asyncio.gather(managing, return_exceptions=True)
        writes.extend(f"{call.verb} {call.path}" for call in harness.writes)

    with contextlib.suppress(Crash):
        with_device_harness(scenario)
    return writes, died


KINDS: tuple[tuple[type[BaseException], Side], ...] = (
    (Crash, "before"),
    (Crash, "after"),
    (Conflict, "before"),
    (ReplyLost, "after"),
)
MOST = 57
"""Writes of one life without a fault, at most."""
APART = 7
"""Writes between two faults of one life."""


def at_each(first: int, turn: int) -> Fault:
    """Every 7th write from `first` (from 1) ends in one of the four ways, in turn."""
    count = 0
    due: BaseException | None = None

    def fault(call: ApiRequest, side: Side) -> None:
        nonlocal count, due
        if call.verb not in WRITE_VERBS:
            return
        if side == "before":
            count += 1
            is_due = count >= first and (count - first) % APART == 0
            error, when = KINDS[(count // APART + turn) % len(KINDS)]
            due = (error() if error is Crash else error("the network")) if is_due else None
            if due is None or when != "before":
                return
        if due is not None:
            error_now, due = due, None
            raise error_now

    return fault


def test_one_life_takes_few_writes() -> None:
    writes, died = lived()
    assert not died
    assert len(writes) <= MOST, writes


@pytest.mark.parametrize("first", range(1, APART + 1))
def test_guarantee_07_a_fault_at_any_write_is_made_up_for(first: int) -> None:
    _, died = lived(at_each(first, first))
    assert died
