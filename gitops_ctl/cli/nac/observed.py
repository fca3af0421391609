"""Reads the differences that the workers last found between IOSXEConfigs and their devices."""

import asyncio
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import Final

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.cli.connection import ClusterTarget, connect, run_async, validate_namespace
from gitops_ctl.cli.iosxe.locations import locate_value
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff
from gitops_ctl.devices.config.explain.observation import add_comparison, read_observation
from gitops_ctl.kube.resources import IOSXE_CONFIG

_PREVIEW_TIMEOUT_S: Final = 30.0
_PAGE_SIZE: Final = 25
"""An object can have a megabyte."""


async def fetch_observations(target: ClusterTarget, directory: Path) -> list[DeviceDiff]:
    """Return one entry per IOSXEConfig, also for those without a difference. No device is contacted."""
    now = SystemClock().wall()

    def read(obj: JsonObject) -> DeviceDiff:
        return read_observation(parse(IOSXEConfig, obj), partial(locate_value, obj, directory=directory), now=now)

    async with connect(target) as client:
        return list((await client.collect(IOSXE_CONFIG.path(target.namespace), keep=read, page_size=_PAGE_SIZE)).items)


def preview_enforcing(diffs: Sequence[DeviceDiff], target: ClusterTarget) -> list[DeviceDiff]:
    """Add the last comparison to the diffs that turn on enforcing. Without a cluster, they say that it is not known."""
    if not any(diff.enforced for diff in diffs):
        return list(diffs)
    try:
        objects = run_async(asyncio.wait_for(_fetch_enforced(diffs, target), _PREVIEW_TIMEOUT_S))
    except (GitopsError, TimeoutError):
        return list(diffs)
    now = SystemClock().wall()
    return [
        add_comparison(diff, objects.get((diff.namespace or target.namespace, diff.name)), now=now) for diff in diffs
    ]


async def _fetch_enforced(diffs: Sequence[DeviceDiff], target: ClusterTarget) -> dict[tuple[str, str], JsonObject]:
    wanted = {(diff.namespace or target.namespace, diff.name) for diff in diffs if diff.enforced}
    found: dict[tuple[str, str], JsonObject] = {}

    def keep(obj: JsonObject) -> None:
        if (key := (get_str(obj, "metadata", "namespace"), get_str(obj, "metadata", "name"))) in wanted:
            found[key] = obj

    async with connect(target) as client:
        for namespace in sorted({namespace for namespace, _ in wanted} - {""}):
            await client.collect(IOSXE_CONFIG.path(validate_namespace(namespace)), keep=keep, page_size=_PAGE_SIZE)
    return found
