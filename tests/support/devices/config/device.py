"""A device under test, simulated or real, and a small change for it.

The tests in `device_contract` and `transaction_contract` take a fixture `make_device(mode)` that returns one.
"""

import asyncio
from contextlib import asynccontextmanager
from dataclasses import replace

from lxml import etree

from gitops_ctl.devices.access.netconf.client import NetconfClient, NetconfLimits, NetconfRefused
from gitops_ctl.devices.config.worker.transaction.events import TransactionEvents
from gitops_ctl.devices.config.worker.transaction.model import (
    PreparedChange,
    TransactionOptions,
    decode_attempt,
    encode_attempt,
)
from gitops_ctl.devices.config.worker.transaction.run import recover_transaction, run_transaction
from gitops_ctl.devices.config.worker.transaction.state import TransactionContext
from gitops_ctl.devices.drivers.iosxe.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.drivers.iosxe.session import IosXeSession
from gitops_ctl.devices.drivers.model import TransactionMode
from gitops_ctl.lab.simulators.iosxe import switch as simulator
from tests.support.clocks import JumpingClock, ShiftedClock
from tests.support.waiting import until

CISCO = "http://cisco.com/ns/yang/Cisco-IOS-XE-"
SECRET = "amber<&>lantern"
LIMITS = NetconfLimits(tcp_s=30, hello_s=60, rpc_s=120, close_s=10)
CAPABILITIES = {
    TransactionMode.CONFIRMED_COMMIT: simulator.CONFIRMED_COMMIT,
    TransactionMode.SESSION_BOUND_COMMIT: simulator.SESSION_BOUND_COMMIT,
    TransactionMode.CANDIDATE_WITHOUT_TIMER: simulator.CANDIDATE_WITHOUT_TIMER,
    TransactionMode.WRITABLE_RUNNING: simulator.WRITABLE_RUNNING,
    TransactionMode.READ_ONLY: (),
}


def native(content=""):
    prefixes = 'xmlns:nc="urn:ietf:params:xml:ns:netconf:base:1.0" xmlns:yang="urn:ietf:params:xml:ns:yang:1"'
    return etree.fromstring(f'<native xmlns="{CISCO}native" {prefixes}>{content}</native>')


def vlan(number, name="", operation=""):
    attribute = f' nc:operation="{operation}"' if operation else ""
    leaf = f"<name>{name.replace('&', '&amp;').replace('<', '&lt;')}</name>" if name else ""
    return f'<vlan-list xmlns="{CISCO}vlan"{attribute}><id>{number}</id>{leaf}</vlan-list>'


def vlans(*entries):
    return native(f"<vlan>{''.join(entries)}</vlan>")


def list_vlans(obj):
    entries = () if obj is None else obj.iterfind("{*}vlan/{*}vlan-list")
    return {int(entry.findtext("{*}id")): entry.findtext("{*}name") for entry in entries}


OLD = {10: "unowned", 20: "retired"}
NEW = {10: "unowned", 30: SECRET}


def build_change(**fields):
    change = PreparedChange(
        edit=vlans(vlan(20, operation="remove"), vlan(30, SECRET)),
        is_applied=lambda obj: list_vlans(obj).keys() & {20, 30} == {30},
        build_reverse=lambda before, now: (
            None if list_vlans(before) == list_vlans(now) else vlans(vlan(20, "retired"), vlan(30, operation="remove"))
        ),
    )
    return replace(change, **fields)


class StoredSteps(TransactionEvents):
    def __init__(self, record, secrets=()):
        self._record = record
        self._secrets = secrets

    async def store_step(self, attempt):
        await self._record(attempt)

    def list_secrets(self):
        return self._secrets


class DeviceUnderTest:
    """`server` has `read` and `edit`, which bypass the client under test."""

    def __init__(self, server, endpoint, clock, options):
        self.server = server
        self.endpoint = endpoint
        self.clock = clock
        self.options = options
        self.client = NetconfClient(limits=LIMITS)
        self.records = []
        self.stored = None
        """The record as a worker would keep it in the status."""

    @asynccontextmanager
    async def connect(self):
        async with NetconfClient(limits=LIMITS).session(self.endpoint) as session:
            yield IosXeSession(session)

    def list_vlans(self):
        return list_vlans(self.server.read(vlans()))

    def reset(self):
        self.server.edit(vlans(vlan(10, "unowned"), vlan(20, "retired")))
        # Apart, because netconfd ignores an operation below a node that the same edit creates.
        self.server.edit(vlans(vlan(30, operation="remove")))
        self.records.clear()

    async def record(self, attempt):
        self.records.append(attempt)
        self.stored = encode_attempt(attempt)

    def build_context(self, *, record=None, secrets=(SECRET,), **fields):
        context = TransactionContext(
            driver=CONFIG_DRIVER,
            client=self.client,
            endpoint=self.endpoint,
            filter=vlans(),
            events=StoredSteps(record or self.record, secrets),
            clock=self.clock,
            digest_key=b"key",
            options=self.options,
        )
        return replace(context, **fields)

    async def apply(self, change=None, **fields):
        async def prepare(_observation):
            return change or build_change()

        return self._store(await run_transaction(self.build_context(**fields), prepare))

    async def recover(self, is_applied=None, **fields):
        context = self.build_context(**fields)
        return self._store(await recover_transaction(context, decode_attempt(self.stored), is_applied))

    def _store(self, outcome):
        self.stored = outcome.attempt and encode_attempt(outcome.attempt)
        return outcome


class SimulatedDevice(DeviceUnderTest):
    def __init__(self, server, mode):
        clock = JumpingClock()
        switch = simulator.SimulatedSwitch("access-1", capabilities=CAPABILITIES[mode], clock=clock)
        options = TransactionOptions(allow_without_timer=not mode.has_rollback_timer)
        super().__init__(switch, server.add(switch), clock, options)

    async def wait_until_idle(self):
        assert await asyncio.to_thread(self.server.wait_until_idle)

    async def advance(self, timestamp):
        await self.wait_until_idle()
        await self.clock.sleep((timestamp - self.clock.wall()).total_seconds())


class RealDevice(DeviceUnderTest):
    """A server whose timer runs in real time, so it is short."""

    def __init__(self, server, mode):
        options = TransactionOptions(confirm_timeout_s=8, margin_s=1, allow_without_timer=not mode.has_rollback_timer)
        super().__init__(server, server.endpoint, ShiftedClock(), options)

    async def wait_until_idle(self):
        """Wait until the sessions that were cut have lost their locks."""
        state = etree.fromstring(
            '<netconf-state xmlns="urn:ietf:params:xml:ns:yang:ietf-netconf-monitoring"><datastores/></netconf-state>'
        )
        async with self.connect() as editor:

            async def is_unlocked():
                return (await editor.session.get(state)).data[0].find(".//{*}global-lock") is None

            await until(is_unlocked)

    async def advance(self, timestamp):
        """Wait until no confirmed commit is pending, which a granted lock shows, and skip the rest of the time."""
        async with self.connect() as editor:

            async def is_settled():
                try:
                    await editor.lock("running")
                except NetconfRefused:
                    # netconfd runs its timer only after a second without requests.
                    await asyncio.sleep(1.2)
                    return False
                await editor.unlock()
                return True

            await until(is_settled)
        self.clock.wall_s += max((timestamp - self.clock.wall()).total_seconds(), 0)
