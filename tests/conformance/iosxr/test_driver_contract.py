"""The contract of `ConfigDriver`, with the real worker, against netconfd with the models of IOS-XR."""

import asyncio
from contextlib import contextmanager

import pytest
from lxml import etree

from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.netconf.editor import _build_request
from gitops_ctl.devices.access.netconf.reply import BASE, NetconfRefused
from gitops_ctl.devices.access.netconf.session import PinnedSession
from gitops_ctl.lab.simulators.iosxe.switch import WRITABLE_RUNNING
from tests.unit.devices.drivers import test_config_contract as contract
from tools.conformance.netconfd import LIMITS

globals().update({name: test for name, test in vars(contract).items() if name.startswith("test_")})


class BlockingConnection(PinnedSession):
    """SSH in the caller's task, so that no virtual time passes during a request."""

    def __init__(self, router, reach):
        super().__init__(router.server.endpoint, LIMITS)
        self._router, self._reach = router, reach

    def call(self, operation, **options):
        name = etree.QName(operation).localname
        self._reach(f"before {name}")
        self._router.requests.append(name)
        reply = super().call(operation, **options)
        self._reach(f"after {name}")
        return reply

    async def run(self, call, **_limits):
        await asyncio.sleep(0)
        return call()


class NetconfdRouter:
    """Takes the place of the rig's simulated device."""

    connection_interval_s = 0

    def __init__(self, server):
        self.server, self.requests = server, []

    def admit_connection(self):
        return True

    def is_reachable(self):
        return True

    def has_pending_commit(self):
        try:
            for name in ("lock", "unlock"):
                self.server._call(_build_request(name, target="running"))
        except NetconfRefused:
            return True
        return False

    @contextmanager
    def open_session(self, _device, _endpoint, reach, _on_connection):
        connection = BlockingConnection(self, reach)
        session = NetconfSession(connection, connection, LIMITS)
        session.capabilities = connection.open()
        try:
            yield session
        finally:
            # Also for a killed worker: the reply shows that the server has noticed the end.
            connection._reach = lambda _point: None
            connection.close_gracefully()
            connection.disconnect()


class DriverOnNetconfd(contract.DriverUnderTest):
    has_own_candidates = False

    def __init__(self, request, directory):
        super().__init__("XR", directory)
        self._request = request

    def run(self, scenario, capabilities=None):
        name = "netconfd_running" if capabilities == WRITABLE_RUNNING else "netconfd"
        self._router = NetconfdRouter(self._request.getfixturevalue(name))
        return super().run(scenario)

    def prepare(self, harness):
        harness.switch, harness.open_session = self._router, self._router.open_session
        super().prepare(harness)

    def edit(self, harness, target, data):
        payload = self.driver.build_redacted(self.render(data))
        if target == "running":
            self._router.server.edit(payload)
        else:
            request = _build_request("edit-config", target=target)
            etree.SubElement(request, f"{BASE}config").extend(payload)
            self._router.server._call(request)


@pytest.fixture
def tested_driver(request, tmp_path):
    return DriverOnNetconfd(request, tmp_path)
