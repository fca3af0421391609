"""Asks for new samples after a write that touches a link."""

from collections.abc import Sequence

from gitops_ctl.core.json_value import EMPTY
from gitops_ctl.devices.config.worker.device_access import DeviceAccess
from gitops_ctl.devices.worker.sample_requests import NEW_LINK_DELAYS_S, list_far_ends
from gitops_ctl.devices.yang.plan.model import Change

_DISCOVERY_KEYS = frozenset({"cdp", "lldp"})


def request_samples(device: DeviceAccess, changes: Sequence[Change]) -> None:
    """Have the device sampled if these changes can add or remove a cable, or are on a port that has one."""
    context = device.context
    impact = device.driver.assess_impact(changes)
    now_s = device.deps.worker.clock.boot_s()

    # A setting such as `shutdown` or `channel-group` can bring a link up that no sample shows yet.
    is_physical = not impact.logical_settings.issuperset(impact.settings)
    if is_physical or any(change.key in _DISCOVERY_KEYS for change in changes):
        context.samples.add(now_s, ports=impact.interfaces, delays_s=NEW_LINK_DELAYS_S)
        return

    health = context.device.health if context.device else None
    if impact.interfaces and list_far_ends((health.network if health else None) or EMPTY, impact.interfaces):
        context.samples.add(now_s, ports=impact.interfaces)
