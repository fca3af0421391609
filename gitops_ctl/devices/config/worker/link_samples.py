"""Asks for new samples after a write that touches a link, or that has failed."""

from collections.abc import Sequence

from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.devices.config.worker.device_access import DeviceAccess
from gitops_ctl.devices.worker.sample_requests import NEW_LINK_DELAYS_S, list_cables, list_far_ends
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

    if impact.interfaces and list_far_ends(_get_sample(device), impact.interfaces):
        context.samples.add(now_s, ports=impact.interfaces)


def request_samples_of_all_links(device: DeviceAccess) -> None:
    """Have the device and its neighbors sampled after a write that was rolled back or interrupted.

    A sample from the time of that write may lack a link that is up again. A cut of that link would then be no outage.
    """
    ports = {port for port, _ in list_cables(_get_sample(device))}
    device.context.samples.add(device.deps.worker.clock.boot_s(), ports=ports, delays_s=NEW_LINK_DELAYS_S)


def _get_sample(device: DeviceAccess) -> JsonObject:
    health = device.context.device.health if device.context.device else None
    return (health.network if health else None) or EMPTY
