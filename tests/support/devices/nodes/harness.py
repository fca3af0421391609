"""Run the managed topology controller on the in-memory API server and virtual time, with fake workers.

The controller can be stopped, or killed at any write, and restarted.
"""

import asyncio
import contextlib
import json
from collections.abc import AsyncIterator, Callable, Coroutine
from functools import cache
from typing import Any

from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.cisco.rollout import IOSXESoftwareRollout
from gitops_ctl.api.cisco.upgrade import IOSXESoftwareUpgrade
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.nodes.controller import ManagedTopologyController
from gitops_ctl.devices.nodes.dependencies import VerifyAdmission
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.upgrades.ledger.bootstrap import bind_policy
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.request import JSON, ApiRequest
from gitops_ctl.kube.runtime.controller import RetryIntervals
from tests.doubles.apiserver.api import ApiServer, Snapshot
from tests.doubles.apiserver.direct import Side, direct_client
from tests.doubles.apiserver.request import Request
from tests.doubles.peer_crds import install
from tests.support.devices.nodes.admission_check import proven
from tests.support.devices.nodes.fake_workers import FakeDeviceWorkers
from tests.support.devices.nodes.objects import NAMESPACE, POLICY, device, policy_objects
from tests.support.kube.verbs import WRITE_VERBS
from tests.support.simulation.loop import LoopClock, run_virtually

Tree = dict[str, Any]
SYSTEM = "gitops-ctl-system"
POLICY_NAME, LEDGER_NAME = "gitops-ctl-topology-policy", POLICY["ledgerName"]
DEVICES = f"/apis/cisco.vk/v1alpha1/namespaces/{NAMESPACE}/ciscodevices"
CONFIG_MAPS = f"/api/v1/namespaces/{SYSTEM}/configmaps"
UPGRADES = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{NAMESPACE}/iosxesoftwareupgrades"
LEASES = f"/apis/coordination.k8s.io/v1/namespaces/{NAMESPACE}/leases"
DEPLOYMENTS = f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments"
SECRETS = f"/api/v1/namespaces/{NAMESPACE}/secrets"
NODES = "/api/v1/nodes"
OPTIONS = ManagedTopologyOptions(namespace=SYSTEM, worker_image="gitops-ctl:test")


class Crash(BaseException):
    """Simulates the death of the manager."""


class DeviceHarness:
    """One cluster.

    Attributes:
        told: the controller's Events, as (type, reason, object name, note).
        fault: what happens at each write of the manager.
        unreadable: end of the paths that the manager cannot read now; empty for none.
    """

    def __init__(self) -> None:
        self.clock = LoopClock()
        self.api = ApiServer(now=self.clock.wall, lag=0)
        self.api.restore(_prepared())
        self.told: list[tuple[str, str, str, str]] = []
        self.writes: list[ApiRequest] = []
        self.sent_secrets: list[str] = []
        """Paths of Secrets whose values the server sent to the manager."""
        self.fault: Callable[[ApiRequest, Side], None] = lambda _call, _side: None
        self.unreadable = ""
        self.prove: VerifyAdmission = proven
        self.controller: ManagedTopologyController | None = None
        self._running: asyncio.Task[None] | None = None
        self._client: KubeClient | None = None

    @contextlib.asynccontextmanager
    async def living(self) -> AsyncIterator[DeviceHarness]:
        """With workers at work; whatever runs at the end is stopped."""
        self.admin = direct_client(self.api, component="admin", clock=self.clock)
        async with self.admin, direct_client(self.api, component="worker", clock=self.clock) as client:
            self.workers = FakeDeviceWorkers(client, namespace=NAMESPACE)
            working = asyncio.create_task(self.workers.run())
            try:
                yield self
            finally:
                await self.stop()
                working.cancel()
                await asyncio.gather(working, return_exceptions=True)

    # -- the controller -------------------------------------------------------------------------------------------

    async def start(self, options: ManagedTopologyOptions = OPTIONS) -> ManagedTopologyController:
        """A manager leads."""
        client = direct_client(self.api, component="manager", clock=self.clock, point=self._point)
        await client.__aenter__()
        self._client = client

        async def bound(namespace: str, name: str) -> FleetPolicy:
            return (await bind_policy(client, namespace=namespace, name=name)).record.policy

        self.controller = ManagedTopologyController(
            client,
            bind=bound,
            options=options,
            emit=self._tell,
            pace=RetryIntervals(blocked_s=5.0, bug_s=5.0),
            prove=self.prove,
        )
        self._running = asyncio.create_task(self.controller.run())
        return self.controller

    async def stop(self) -> None:
        """It ends in order."""
        if self.controller is not None and self._running is not None and self._client is not None:
            self.controller.stop()
            with contextlib.suppress(BaseExceptionGroup, Crash):
                await self._running
            await self._client.__aexit__(None, None, None)
        self.controller = self._running = None

    async def crashed(self, *, timeout_s: float = 600.0) -> bool:
        """Wait until the process died; False when it did not in that time."""
        assert self._running is not None
        done, _ = await asyncio.wait({self._running}, timeout=timeout_s)
        return bool(done)

    def _point(self, call: ApiRequest, side: Side) -> None:
        if call.verb not in WRITE_VERBS:
            if self.unreadable and call.path.endswith(self.unreadable):
                raise Unavailable("away")
            if "/secrets/" in call.path and call.accept == JSON:
                self.sent_secrets.append(call.path)
            return
        if side == "after":
            self.writes.append(call)
        self.fault(call, side)

    def _tell(self, obj: Any, kind: str, reason: str, note: str) -> None:
        self.told.append((kind, reason, obj["metadata"]["name"], note))

    # -- the cluster ----------------------------------------------------------------------------------------------

    async def policy(self, **members: Any) -> None:
        """The fleet policy and its empty ledger, or other fields of the policy."""
        policy, ledger = policy_objects(SYSTEM, name=POLICY_NAME, **members)
        await self.admin.apply(f"{CONFIG_MAPS}/{POLICY_NAME}", policy, manager="admin", force=True)
        if not await self.get(f"{CONFIG_MAPS}/{LEDGER_NAME}"):
            await self.admin.create(CONFIG_MAPS, ledger)

    async def device(self, name: str = "access-1", *, annotations: Tree | None = None, **spec: Any) -> None:
        """A device of the fleet, with its Secret."""
        if not await self.get(f"{SECRETS}/login"):
            secret: Tree = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login", "namespace": NAMESPACE}}
            await self.admin.create(SECRETS, {**secret, "stringData": {"username": "operator"}})
        obj = device(name)
        metadata = {"name": name, "namespace": NAMESPACE, "labels": obj["metadata"]["labels"]}
        desired = {
            **{member: obj[member] for member in ("apiVersion", "kind")},
            "metadata": {**metadata, "annotations": annotations or {}},
            "spec": {**obj["spec"], **spec},
        }
        await self.admin.apply(f"{DEVICES}/{name}", desired, manager="admin", force=True)

    async def get(self, path: str) -> Tree:
        """An object; empty when it is not there."""
        return dict(await self.admin.find(path) or {})

    async def seen(self, name: str = "access-1") -> Tree:
        """A device."""
        return await self.get(f"{DEVICES}/{name}")

    async def condition(self, kind: str, *, device: str = "access-1") -> str:
        """Status and reason of a condition."""
        status: Any = (await self.seen(device)).get("status", {})
        result = [each for each in status.get("conditions", ()) if each["type"] == kind]
        return f"{result[0]['status']}/{result[0]['reason']}" if result else ""

    async def is_ready(self, device: str = "access-1") -> bool:
        """Whether everything of a device is good, evidence included."""
        status: Any = (await self.seen(device)).get("status", {})
        good = {each["type"] for each in status.get("conditions", ()) if each["status"] == "True"}
        health = status.get("healthObservation", {}).get("conditionObservations", ())
        reported = {each["type"] for each in health if each["status"] == "True"}
        required = set(names.REQUIRED_CONDITIONS)
        return required <= good and required <= reported and names.MAINTENANCE_READY in good

    async def until(
        self, holds: Callable[[], Coroutine[Any, Any, bool]], *, what: str, timeout_s: float = 300.0
    ) -> None:
        """Wait until it holds, on virtual time."""
        end_s = self.clock.boot_s() + timeout_s
        while not await holds():
            assert self.clock.boot_s() < end_s, f"not in {timeout_s:g} s: {what}"
            await self.clock.sleep(1.0)

    async def ready(self, device: str = "access-1") -> None:
        """Wait until a device is good."""
        await self.until(lambda: self.is_ready(device), what=f"{device} is ready")


@cache
def _prepared() -> Snapshot:
    """A server with the definitions and the namespaces; made once."""
    api = ApiServer(lag=0)
    install(
        api,
        [json.loads(json.dumps(build_crd(kind))) for kind in (CiscoDevice, IOSXESoftwareRollout, IOSXESoftwareUpgrade)],
    )
    for name in (SYSTEM, NAMESPACE):
        body = json.dumps({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}).encode()
        made = api.handle(Request("POST", "/api/v1/namespaces", {}, {"content-type": "application/json"}, body))
        assert made.code == 201, made.body
    return api.snapshot()


def with_device_harness(scenario: Callable[[DeviceHarness], Coroutine[Any, Any, None]]) -> None:
    """Run a scenario in a new cluster, on virtual time."""

    async def run() -> None:
        async with DeviceHarness().living() as harness:
            await scenario(harness)

    run_virtually(run())
