"""The Nexus Dashboard adapter on the engine: sessions, inventory, and adoption only where it is enabled."""

from typing import Any

import pytest

from gitops_ctl.kube.resources import DEVICE
from gitops_ctl.lab.simulators.controllers.nexus_dashboard.server import VERSION
from gitops_ctl.lab.simulators.controllers.server import Fault
from gitops_ctl.network_controllers.adapters.nexus_dashboard import REGISTRATION
from tests.support.network_controllers.engine import AdapterCase, EngineHarness, StartEngine, start_engine, summarize
from tests.support.network_controllers.nexus_dashboard import make_simulator

__all__ = ["start_engine"]
pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.exclusive("device nodes")]

ADOPTION = {"enabled": True, "defaults": {"username": "reader", "credentialSecretRef": {"name": "switches"}}}


CASE = AdapterCase(REGISTRATION, make_simulator)


def get_capability(status: Any, name: str) -> Any:
    return next((item for item in status["capabilities"] if item["name"] == name), {})


async def list_devices(engine: EngineHarness) -> list[str]:
    devices: Any = (await engine.admin.list_all(DEVICE.path(engine.namespace))).items
    return [device["metadata"]["name"] for device in devices]


async def test_the_inventory_is_counted_and_nothing_is_adopted_by_default(start_engine: StartEngine) -> None:
    engine = await start_engine(CASE)
    status = await engine.check_health()
    assert get_capability(status, "inventory")["message"] == "fabrics: 2, switches: 4, NX-OS: 3"
    assert not get_capability(status, "device-adoption").get("supported")
    assert (status["controllerVersion"], await list_devices(engine)) == (VERSION, [])


async def test_switches_are_adopted_after_a_complete_inventory_and_retained(start_engine: StartEngine) -> None:
    engine = await start_engine(CASE, deviceAdoption=ADOPTION)
    engine.simulator.inject(Fault.BROKEN_PAGE, lambda request: "/west/" in request.path, times=None)
    assert not get_capability(await engine.check_health(), "inventory")["supported"]
    assert await list_devices(engine) == []
    engine.simulator.clear_faults()
    assert get_capability(await engine.check_health(), "device-adoption")["message"].startswith("created: 3,")
    engine.simulator.fabrics["east"].clear()
    await engine.check_health()
    assert await list_devices(engine) == ["nd-east1", "nd-east2", "nd-east3"]
    await engine.admin.delete(DEVICE.path(engine.namespace))


async def test_the_login_domain_comes_from_the_credentials(start_engine: StartEngine) -> None:
    engine = await start_engine(CASE)
    simulator = engine.simulator
    simulator.domain = "radius"
    engine.mount(engine.paths.credentials, {"username": "admin", "password": simulator.password, "domain": "radius"})
    assert summarize(await engine.check_health()) == ("Ready", "Connected")


async def test_a_release_without_the_manage_api_is_named(start_engine: StartEngine) -> None:
    engine = await start_engine(CASE)
    engine.simulator.has_manage_api = False
    assert summarize(await engine.check_health()) == ("Degraded", "ManageAPIUnavailable")


async def test_a_release_before_4_2_1_takes_the_login_at_its_older_path(start_engine: StartEngine) -> None:
    engine = await start_engine(CASE)
    engine.simulator.login_path = "/login"
    assert summarize(await engine.check_health()) == ("Ready", "Connected")
