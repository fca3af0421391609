"""Which pause holds the writes to a device."""

from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from gitops_ctl.api.write_holds import Pause
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.model import ConfigState, DeviceState
from gitops_ctl.devices.config.windows import WindowReader
from tests.support.api.write_holds import a_paused_sync

OLD = NamespacedName("net", "access-1")
NEW = NamespacedName("net", "floor-1")


@pytest.mark.parametrize(("others", "reason"), [({}, "WritesPaused"), ({OLD: DeviceState()}, "")])
async def test_a_pause_of_the_former_name_holds_until_another_device_has_that_name(others, reason):
    sync = a_paused_sync(Pause(by="oncall", namespace="net", names=frozenset({OLD.name})))
    client = SimpleNamespace(clock=SystemClock(), find=AsyncMock(return_value=sync))
    marked = SimpleNamespace(owner=SimpleNamespace(namespace="net", sync="site"))
    devices = {NEW: DeviceState(former_name=OLD.name), **others}
    inventory = SimpleNamespace(list_devices=lambda: devices, get_ownership=lambda _device: marked)
    state = ConfigState(key=NEW, generation=1, created="", device=NEW, drift_policy="revert", keys=frozenset())
    config = SimpleNamespace(state=state, marked=marked)

    windows, _ = await WindowReader(client).read([config], inventory=inventory, outdated={NEW})

    assert windows[NEW].hold_reason == reason
