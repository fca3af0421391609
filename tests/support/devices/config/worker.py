"""The network worker with simulated switches and the in-memory API server, on virtual time. The test plays the manager."""

import asyncio
import contextlib
import json
import shutil
from collections.abc import Callable
from functools import cache, partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from lxml import etree

from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.cisco.device_config import DeviceConfig
from gitops_ctl.api.cisco.device_operation import DeviceOperation
from gitops_ctl.api.cisco.iosxe_config import CONFIG_SECRET_TYPE, IOSXEConfig
from gitops_ctl.api.cisco.iosxr_config import IOSXRConfig
from gitops_ctl.api.cisco.rollout import IOSXESoftwareRollout
from gitops_ctl.api.cisco.telemetry import IOSXETelemetry
from gitops_ctl.api.cisco.upgrade import IOSXESoftwareUpgrade
from gitops_ctl.api.names import ACTIVITY_SECRET, ANNOTATION_REQUESTED_AT, WORKER_KEY_SECRET
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.app.device_worker import NetworkPlane
from gitops_ctl.core.errors import ReplyLost, Unavailable
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.devices.access.accounts.guard import AccountGuard
from gitops_ctl.devices.access.command_client import CommandReply
from gitops_ctl.devices.access.credentials import Login, SshEndpoint
from gitops_ctl.devices.access.images.spool import ImageSpool
from gitops_ctl.devices.access.journal.store import ClaimJournal
from gitops_ctl.devices.access.netconf.client import NetconfLimits, NetconfSession
from gitops_ctl.devices.access.netconf.device_sessions import DeviceSessions
from gitops_ctl.devices.access.netconf.reply import BASE, parse_reply
from gitops_ctl.devices.access.rate_limiter import ConnectionSpacer
from gitops_ctl.devices.config.history.hand_changes import list_changed_by_hand
from gitops_ctl.devices.config.history.queries import answer_query
from gitops_ctl.devices.config.history.repository import DIRECTORY_NAME, HistoryRepository
from gitops_ctl.devices.config.worker.dependencies import HistoryDependencies
from gitops_ctl.devices.model.health import DEFAULT_OBSERVATION_AGE_S
from gitops_ctl.devices.model.identity import WorkerShare, mutation_lease_name
from gitops_ctl.devices.worker.device_context import NetworkWorkerDependencies
from gitops_ctl.devices.worker.identity import WorkerIdentity
from gitops_ctl.devices.worker.network.worker import NetworkWorker
from gitops_ctl.devices.worker.secret_reader import SecretReader
from gitops_ctl.kube.telemetry.device_worker_metrics import DeviceMetrics
from gitops_ctl.lab.simulators.iosxe.command_line import answer_command
from gitops_ctl.lab.simulators.iosxe.server import start_session
from gitops_ctl.lab.simulators.iosxe.switch import CONFIRMED_COMMIT, SimulatedSwitch
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.doubles.apiserver.request import Request
from tests.doubles.peer_crds import install
from tests.support.devices.access.workers import HOST_KEY, JOURNAL_ID
from tests.support.devices.nodes.harness import DEVICES, LEASES, SECRETS
from tests.support.devices.nodes.objects import NAMESPACE
from tests.support.kube.verbs import WRITE_VERBS
from tests.support.logs import captured_logs
from tests.support.simulation.loop import LoopClock, run_virtually

CONFIGS = f"/apis/config.cisco.vk/v1alpha1/namespaces/{NAMESPACE}/iosxeconfigs"
TELEMETRIES = f"/apis/config.cisco.vk/v1alpha1/namespaces/{NAMESPACE}/iosxetelemetries"
EVENTS = f"/apis/events.k8s.io/v1/namespaces/{NAMESPACE}/events"
DEVICE = "access-1"
LEASE = f"{LEASES}/{mutation_lease_name(NAMESPACE, DEVICE)}"
COMMIT = "c0ffee" + "0" * 34
WRITES = frozenset({"edit-config", "commit", "save-config", "config-ios-cli-rpc"})


def build_vlans(*ids, name="users"):
    return {"vlan": {"vlans": [{"id": number, "name": f"{name}-{number}"} for number in ids]}}


def build_endpoint(name):
    return SshEndpoint(name, "192.0.2.10", 830, (), Login("operator"))


class DirectConnection:
    """Replaces SSH under a NetconfSession. The switch responds in the caller's task."""

    chunked = False

    def __init__(self, switch, endpoint, reach):
        self.endpoint, self._reach = endpoint, reach
        self.is_open = True
        self._sent = b""
        self._notifications = asyncio.Queue()
        self._session = start_session(switch, self, self._disconnect, endpoint.login.username)
        self.id = self._session._id

    def send(self, message):
        if message.startswith(b"<notification"):
            self._notifications.put_nowait(message)
        else:
            self._sent = message

    async def receive_notification(self):
        if not (message := await self._notifications.get()):
            raise Unavailable("the session has ended")
        return etree.fromstring(message)

    def receive(self):
        return b""

    def greet(self):
        if not self._session._exchange_hellos():
            raise Unavailable("no hello")
        return frozenset(entry.text for entry in etree.fromstring(self._sent).iter("{*}capability"))

    def call(self, operation, *, timeout_s, secrets=None, on_reply=lambda _reply: None):
        if not self.is_open:
            raise Unavailable("the session has ended")
        name = etree.QName(operation).localname
        rpc = etree.Element(f"{BASE}rpc", {"message-id": "1"})
        rpc.append(operation)
        self._reach(f"before {name}")
        self._sent = b""
        self.is_open = self.is_open and self._session._respond(rpc)
        self._reach(f"after {name}")
        if not self._sent:
            raise ReplyLost("no reply")
        on_reply(self._sent.decode())
        known = (*self.endpoint.login.secrets, *(secrets or ()))
        return parse_reply(self._sent.decode(), secrets=known, verbatim=secrets is not None)

    async def run(self, call, *, limit_s, timeout_error):
        await asyncio.sleep(0)
        return call()

    def _disconnect(self):
        self.is_open = False
        self._notifications.put_nowait(b"")


@contextlib.contextmanager
def open_session(device, endpoint, reach=lambda _point: None, on_connection=lambda _connection: None):
    """Yield a NetconfSession with a simulated device, without SSH."""
    connection: Any = DirectConnection(device, endpoint, reach)
    on_connection(connection)
    try:
        session = NetconfSession(connection, connection, NetconfLimits())
        session.capabilities = connection.greet()
        session.receive_notification = connection.receive_notification
        yield session
    finally:
        device.end_session(connection.id)


class ConfigRig:
    """One namespace with one switch, which is a router for the driver XR.

    Attributes:
        points: every request of the worker to the switch, and every write to the cluster, as `before X` and `after X`.
        on_point: is called with each point; it may call `kill`.
        delays: how long the switch takes for the next request of a name.
        calls: the resource of every request to the cluster.
        written: the body of every write to the cluster.
        workers: how many network workers the next `start` runs. They share a volume, as on a server.
    """

    workers = 1
    freshness_s = DEFAULT_OBSERVATION_AGE_S

    def __init__(self, directory: Path, capabilities, release="17.18", platform="", driver="XE", history_sessions=None):
        self.driver = driver
        self.kind = {"XR": "IOSXRConfig", "EXAMPLE": "DeviceConfig"}.get(driver.upper(), "IOSXEConfig")
        self.configs = CONFIGS.replace("iosxeconfig", self.kind.lower())
        self.directory = directory
        self.history, self._history_sessions = HistoryRepository(directory / DIRECTORY_NAME), history_sessions
        self.push = lambda _key: asyncio.sleep(0)
        self.clock = LoopClock()
        self._spacer = ConnectionSpacer(self.clock)
        self.api = ApiServer(now=self.clock.wall, lag=0)
        install(self.api, _build_crds(self.kind))
        self.admin: Any = direct_client(self.api, component="admin", clock=self.clock)
        device = {"serial": "FOC-1", "capabilities": capabilities, "clock": self.clock}
        self.switch: Any = (
            SimulatedRouter(DEVICE, **device)
            if self.kind == "IOSXRConfig"
            else SimulatedSwitch(DEVICE, **device, release=release, platform=platform)
        )
        self.saves_by_hand = True
        """A change by hand is saved at once, unless the switch had unsaved changes before."""
        if isinstance(self.switch, SimulatedSwitch):
            self.switch.edit = partial(self._edit_by_hand, self.switch.edit)
        self.other_switches: dict[str, SimulatedSwitch] = {}
        self.open_session = open_session
        self.delays: dict[str, float] = {}
        self.points: list[str] = []
        self.connections: list[DirectConnection] = []
        self.command_endpoints: list[Any] = []
        self.calls: list[str] = []
        self.written: list[bytes] = []
        self.logs: list[Any] = []
        self.on_point: Callable[[str], None] = lambda _point: None
        self.samples: Any = None
        self.is_away = False
        self.counts_logins = False
        self.is_killed = False
        self.metrics = DeviceMetrics()
        self._task: Any = None
        self._other_tasks = []
        self._running = 0

    def _edit_by_hand(self, edit, *arguments, **options):
        with self.switch.access() as datastores:
            was_saved = datastores.startup == datastores.show_ios()
        edit(*arguments, **options)
        if was_saved and self.saves_by_hand:
            self.switch.save()

    async def create_device(self):
        await self.admin.create("/api/v1/namespaces", _build("v1", "Namespace", NAMESPACE))
        for name in (ACTIVITY_SECRET, WORKER_KEY_SECRET) if self.workers > 1 else ():
            await self.admin.create(SECRETS, _build("v1", "Secret", name))
        await self._register("FOC-1", DEVICE, "192.0.2.10", "login")

    async def add_switch(self, name, **options):
        number = len(self.other_switches) + 2
        switch = self.other_switches[name] = SimulatedSwitch(name, serial=f"FOC-{number}", clock=self.clock, **options)
        await self._register(f"FOC-{number}", name, f"192.0.2.{number}", f"{name}-login")
        return switch

    async def _register(self, serial, name, address, secret):
        login = {"username": "operator", "password": "login-password", "known_hosts": f"{address} {HOST_KEY}\n"}
        await self.admin.create(SECRETS, _build("v1", "Secret", secret, stringData=login))
        spec = {"driver": self.driver, "address": address, "physicalIdentity": serial}
        spec["credentialSecretRef"] = {"name": secret}
        await self.admin.create(DEVICES, _build("cisco.vk/v1alpha1", "CiscoDevice", name, spec=spec))
        lease = _build("coordination.k8s.io/v1", "Lease", mutation_lease_name(NAMESPACE, name), spec={})
        await self.admin.create(LEASES, lease)
        # Whoever creates the Lease has also written conditions.
        bound = {"type": "NodeIdentityReady", "status": "True", "reason": "UIDBound", "message": ""}
        status = {"conditions": [{**bound, "lastTransitionTime": "2026-01-01T00:00:00Z"}]}
        await self.admin.patch_merge(f"{DEVICES}/{name}", {"status": status}, subresource="status")

    # The worker

    def start(self, *, read_only=False):
        self.is_killed = False
        self._running = self.workers
        shares = [WorkerShare(number + 1, self.workers) for number in range(self.workers)]
        self._task, *self._other_tasks = (asyncio.create_task(self._work(read_only, share)) for share in shares)

    async def stop_other_workers(self):
        """End all workers but the first. Nothing more of them reaches the cluster."""
        self._running = 1
        await cancel_tasks(*self._other_tasks)

    def kill(self):
        """End the worker at this point, as a SIGKILL would: nothing more reaches the switch or the cluster."""
        self.is_killed = True
        self._task.cancel()
        raise asyncio.CancelledError

    async def stop(self):
        self.is_killed = True
        self._task.cancel()
        await self.stop_other_workers()
        with contextlib.suppress(asyncio.CancelledError):
            await self._task

    def lose_history(self):
        """Call it while the worker is stopped."""
        shutil.rmtree(self.history.path, ignore_errors=True)
        self.history = HistoryRepository(self.history.path)

    async def restart(self, *, after_s=0.0):
        await self.stop()
        await self.clock.sleep(after_s)
        self.start()

    async def _work(self, read_only, share):
        def reach_cluster(call, side):
            if share.number > self._running:
                raise asyncio.CancelledError
            self._reach_cluster(call, side)

        client = direct_client(self.api, component="worker", clock=self.clock, point=reach_cluster)
        own = self.directory if share.number == 1 else self.directory / f"worker-{share.number}"
        accounts = AccountGuard(client, NAMESPACE, serves_all=share.total == 1, share=share)
        with contextlib.closing(ClaimJournal.open(own, new_id=JOURNAL_ID)) as journal:
            unused: Any = None
            this: Any = self
            equipment = NetworkWorkerDependencies(
                **{"client": client, "namespace": NAMESPACE, "lease_namespace": NAMESPACE, "journal": journal},
                identity=WorkerIdentity("worker", "worker-1", "pod-uid"),
                template_digest="sha256:" + "0" * 64,
                secrets=SecretReader(client, namespace=NAMESPACE),
                count_result=self.metrics.count,
                share=share,
                accounts=accounts if self.counts_logins else None,
                netconf=DeviceSessions(this, self.clock),
                gnoi=unused,
                sources=unused,
                spool=ImageSpool(own / "spool"),
                new_id=lambda: JOURNAL_ID,
                read_only=read_only,
                freshness_s=self.freshness_s,
            )
            controller = self.controller = NetworkWorker(equipment, executor=None)
            async with client:
                history = None
                if (limit := self._history_sessions) is not None:
                    push = lambda key: self.push(key)  # noqa: E731, PLW0108  a test may replace it
                    history = HistoryDependencies(
                        append=self.history.append,
                        pack=self.history.pack,
                        list_outdated=self.history.list_outdated,
                        rename=self.history.rename,
                        import_pack=self.history.import_branches,
                        answer=partial(answer_query, self.history),
                        list_changed_by_hand=partial(list_changed_by_hand, self.history),
                        push=push,
                        netconf=this,
                        max_subscriptions=limit,
                    )
                plane = self.plane = NetworkPlane(
                    controller, self.metrics, volume=self.directory, history=history, commands=this
                )
                plane.add_telemetry(lambda target, request: self.samples(target, request), self.metrics)  # noqa: PLW0108  a test sets it later
                await plane.run()

    @contextlib.asynccontextmanager
    async def session(self, endpoint):
        """Take the place of `NetconfClient.session`."""
        switch = self.other_switches.get(endpoint.name, self.switch)
        if switch.connection_interval_s:
            await self.clock.sleep(self._spacer.reserve(switch.name))
        self._reach("before connect")
        if self.is_away or not switch.is_reachable() or not switch.admit_connection():
            raise Unavailable("no connection")
        with self.open_session(switch, endpoint, self._reach, self.connections.append) as session:
            session.call = partial(self._call_late, session.call)
            yield session

    async def run_command(self, endpoint, command, **_limits):
        """Take the place of `CommandClient.run_command`."""
        self.command_endpoints.append(endpoint)
        self._reach("before command")
        if self.is_away:
            raise Unavailable("no connection")
        text = answer_command(self.switch, command)
        await self.clock.sleep(self.delays.pop("command", 0))
        self._reach("after command")
        return CommandReply(text)

    async def _call_late(self, call, operation, **options):
        if delay_s := self.delays.pop(etree.QName(operation).localname, 0):
            assert delay_s < options["timeout_s"]
            await self.clock.sleep(delay_s)
        return await call(operation, **options)

    def _reach_cluster(self, call, side):
        if self.is_killed:
            raise asyncio.CancelledError
        if side == "before":
            self.calls.append(call.path.partition(f"/{NAMESPACE}/")[2].partition("/")[0])
        if call.verb in WRITE_VERBS:
            self.written.append(call.body)
            written = (
                "iosxeconfigs",
                "iosxrconfigs",
                "deviceconfigs",
                "leases",
                "events",
                "ciscodevices",
                "deviceoperations",
                "iosxetelemetries",
                "secrets",
            )
            resource = next(name for name in written if name in call.path)
            self._reach(f"{side} {resource}")

    def _reach(self, point):
        if self.is_killed:
            raise asyncio.CancelledError
        self.points.append(point)
        self.on_point(point)

    # Git and the manager

    async def declare(self, inline, *, name=DEVICE, grant=True, **spec):
        """Create or replace an IOSXEConfig, and grant its generation. It is confirmed at once, unless `checks` is given."""
        spec = {"deviceRef": {"name": DEVICE}, "source": {"inline": inline}, "driftPolicy": "revert", **spec}
        spec = {name: value for name, value in {"checks": {"mode": "report"}, **spec}.items() if value is not None}
        spec |= {"driver": self.driver.upper()} if self.kind == "DeviceConfig" else {}
        obj = _build("config.cisco.vk/v1alpha1", self.kind, name, spec=spec)
        await self.admin.apply(f"{self.configs}/{name}", obj, manager="git", force=True)
        if grant:
            await self.grant(name=name, **(grant if isinstance(grant, dict) else {}))

    async def grant(self, *, name=DEVICE, **members):
        generation = (await self.admin.get(f"{self.configs}/{name}"))["metadata"]["generation"]
        grant = {"generation": generation, "state": "Granted", "reason": "Admitted", "commit": COMMIT}
        grant |= {"signer": "author", "consents": [], "allowUnconfirmedWrites": False, **members}
        await self.admin.patch_merge(f"{self.configs}/{name}", {"status": {"grant": grant}}, subresource="status")

    def patch_now(self, body):
        """Patch the status between two steps of the worker."""
        headers = {"content-type": "application/merge-patch+json"}
        response = self.api.handle(
            Request("PATCH", f"{self.configs}/{DEVICE}/status", {}, headers, json.dumps(body).encode())
        )
        assert response.code == 200, response.body

    def delete_now(self):
        """Delete the IOSXEConfig between two steps of the worker."""
        assert self.api.handle(Request("DELETE", f"{self.configs}/{DEVICE}", {}, {}, b"")).code == 200

    async def request(self, name=DEVICE):
        """Ask for a check, and wait until it is answered."""
        value = str(self.clock.boot_s())
        await self.admin.patch_merge(
            f"{self.configs}/{name}", {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: value}}}
        )
        await self.wait_for(lambda status: status.get("lastHandledReconcileAt") == value, name=name, within_s=5)

    async def store_secret(self, name="passwords", kind=CONFIG_SECRET_TYPE, **data):
        await self.admin.delete(f"{SECRETS}/{name}")
        await self.admin.create(SECRETS, _build("v1", "Secret", name, type=kind, stringData=data))

    # Observations

    async def read_status(self, name=DEVICE) -> Any:
        return (await self.admin.get(f"{self.configs}/{name}")).get("status", {})

    async def wait_for(self, holds, *, name=DEVICE, within_s=30.0) -> Any:
        end_s = self.clock.boot_s() + within_s
        while True:
            await self.clock.sleep(1.0)
            obj = await self.admin.get(f"{self.configs}/{name}")
            status = obj.get("status", {})
            if status.get("observedGeneration") == obj["metadata"]["generation"] and holds(status):
                return status
            assert self.clock.boot_s() < end_s, (status, self.logs[-3:])

    async def wait_for_reason(self, reason, **options) -> Any:
        """Wait until the condition Ready has this reason for the current generation; return the status."""
        return await self.wait_for(lambda status: find_condition(status).reason == reason, **options)

    async def read_holder(self):
        return (await self.admin.get(LEASE))["spec"].get("holderIdentity")

    async def list_event_reasons(self):
        events = (await self.admin.list_all(EVENTS)).items
        return [event["reason"] for event in sorted(events, key=lambda event: event["metadata"]["name"])]

    def read_vlans(self, source="running"):
        entries = self.switch.read(source=source).iterfind("{*}vlan/{*}vlan-list")
        return {int(entry.findtext("{*}id")): entry.findtext("{*}name") for entry in entries}

    def read_xml(self, source="running"):
        return etree.tostring(self.switch.read(source=source)).decode()

    def set_vlan(self, number, name, **options):
        """Change the switch by hand."""
        entry = f"<id>{number}</id><name>{name}</name>"
        self.switch.edit(
            f'<vlan><vlan-list xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-vlan">{entry}</vlan-list></vlan>', **options
        )

    def count_writes(self):
        return sum(request in WRITES for request in self.switch.requests)

    def collect_output(self):
        """Return all that the worker wrote to the cluster, to its log and to its metrics."""
        return f"{self.written} {self.logs} {self.metrics.render()!r}"


def find_condition(status, kind="Ready"):
    result = [condition for condition in status.get("conditions", ()) if condition["type"] == kind]
    return SimpleNamespace(**result[0]) if result else SimpleNamespace(status=None, reason=None)


def run_with_worker(directory, scenario, *, capabilities=CONFIRMED_COMMIT, read_only=False, **switch):
    """Run `scenario(rig)` with a running worker and return its result. A bug in any reconcile fails the test."""

    async def run():
        rig = ConfigRig(directory, capabilities, **switch)
        with captured_logs(may_be_empty=True) as rig.logs:
            async with rig.admin:
                await rig.create_device()
                rig.start(read_only=read_only)
                try:
                    result = await scenario(rig)
                finally:
                    await rig.stop()
        assert not [entry for entry in rig.logs if entry["log_level"] in ("error", "exception")]
        return result

    return run_virtually(run())


def _build(api_version, kind, name, **members):
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, **members}


@cache
def _build_crds(config_kind):
    kinds = (CiscoDevice, IOSXESoftwareRollout, IOSXESoftwareUpgrade, IOSXEConfig, DeviceOperation, IOSXETelemetry)
    crds = [json.loads(json.dumps(build_crd(kind))) for kind in (*kinds, IOSXRConfig, DeviceConfig)]
    for crd in crds[len(kinds) :]:
        if crd["spec"]["names"]["kind"] != config_kind:  # only listed, and a schema takes time to install
            crd["spec"]["versions"][0]["schema"] = {"openAPIV3Schema": {"type": "object"}}
    return crds
