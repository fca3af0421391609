"""Reads the differences that the workers last found between IOSXEConfigs and their devices."""

from functools import partial
from pathlib import Path

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.names import CONFIG_API_VERSION
from gitops_ctl.cli.connection import ClusterTarget, connect
from gitops_ctl.cli.iosxe.locations import locate_value
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.iosxe.explain.device_diff import DeviceDiff
from gitops_ctl.iosxe.explain.observation import read_observation


async def fetch_observations(target: ClusterTarget, directory: Path) -> list[DeviceDiff]:
    """Return one entry per IOSXEConfig, also for those without a difference. No device is contacted."""
    now = SystemClock().wall()
    scope = f"/namespaces/{target.namespace}" if target.namespace else ""
    async with connect(target) as client:
        listing = await client.collect(
            f"/apis/{CONFIG_API_VERSION}{scope}/iosxeconfigs",
            keep=lambda obj: read_observation(
                parse(IOSXEConfig, obj), partial(locate_value, obj, directory=directory), now=now
            ),
            page_size=25,  # an object can have a megabyte
        )
    return list(listing.items)
