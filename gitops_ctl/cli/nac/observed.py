"""Reads the differences that the workers last found between IOSXEConfigs and their devices."""

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.model import parse
from gitops_ctl.api.names import CONFIG_API_VERSION
from gitops_ctl.cli.connection import Target, connected
from gitops_ctl.iosxe.explain.device_diff import DeviceDiff
from gitops_ctl.iosxe.explain.observation import read_observation


async def fetch_observations(target: Target) -> list[DeviceDiff]:
    """Return one entry per IOSXEConfig, also for those without a difference. No device is contacted."""
    scope = f"/namespaces/{target.namespace}" if target.namespace else ""
    async with connected(target) as client:
        listed = await client.collect(
            f"/apis/{CONFIG_API_VERSION}{scope}/iosxeconfigs",
            keep=lambda tree: read_observation(parse(IOSXEConfig, tree)),
            page_size=25,  # an object can have a megabyte
        )
    return list(listed.items)
