"""Which pause holds the writes to a device."""

from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from gitops_ctl.api.write_holds import Pause
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.model import ConfigState, DeclaredConfig, DeviceState
from gitops_ctl.devices.config.windows import WindowReader
from tests.support.api.write_holds import a_paused_sync

OLD = NamespacedName("net", "access-1")
NEW = NamespacedName("net", "floor-1")


async def read_hold_reason(sync, devices):
    client = SimpleNamespace(clock=SystemClock(), find=AsyncMock(return_value=sync))
    marked = SimpleNamespace(owner=SimpleNamespace(namespace="net", sync="site"))
    inventory = SimpleNamespace(list_devices=lambda: devices, get_ownership=lambda _device: marked)
    state = ConfigState(key=NEW, generation=1, created="", device=NEW, drift_policy="revert", keys=frozenset())
    config = SimpleNamespace(state=state, marked=marked)

    limits = await WindowReader(client).read([config], inventory, {NEW: DeclaredConfig(is_outdated=True)})
    return limits.windows[NEW].hold_reason


@pytest.mark.parametrize(("others", "reason"), [({}, "WritesPaused"), ({OLD: DeviceState()}, "")])
async def test_a_pause_of_the_former_name_holds_until_another_device_has_that_name(others, reason):
    sync = a_paused_sync(Pause(by="oncall", namespace="net", names=frozenset({OLD.name})))
    assert await read_hold_reason(sync, {NEW: DeviceState(former_name=OLD.name), **others}) == reason


async def test_a_sync_that_is_gone_opens_no_window():
    assert await read_hold_reason(None, {NEW: DeviceState()}) == "Suspended"


@pytest.mark.parametrize(("policy", "reason"), [("Orphan", "Suspended"), ("Delete", "")])
async def test_a_sync_that_is_about_to_release_its_objects_starts_no_write(policy, reason):
    sync = a_paused_sync(deletionPolicy=policy)
    sync["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    assert await read_hold_reason(sync, {NEW: DeviceState()}) == reason
