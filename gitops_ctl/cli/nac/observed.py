"""Reads the differences that the workers last found between configurations and their devices."""

import asyncio
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Final

from gitops_ctl.api.cisco.config_kinds import parse_config
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.object_names import validate_namespace
from gitops_ctl.api.view import view_as
from gitops_ctl.cli.connection import ClusterTarget, connect, run_async
from gitops_ctl.cli.nac.locations import locate_value
from gitops_ctl.cli.output import echo
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import Forbidden, GitopsError, NotFound
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff
from gitops_ctl.devices.config.explain.observation import add_comparison, read_observation
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import DEVICE_CONFIGS, IOSXE_CONFIG

_PREVIEW_TIMEOUT_S: Final = 30.0
_PAGE_SIZE: Final = 25
"""An object can have a megabyte."""


async def fetch_observations(target: ClusterTarget, directory: Path) -> list[DeviceDiff]:
    """Return a diff for each device configuration in the cluster, with the drift that its status records.

    The diff is empty if there is no drift. No device is contacted. The checkout at `directory` supplies the file and
    line of each value.
    """
    now = SystemClock().wall()

    def read(obj: JsonObject) -> DeviceDiff:
        return read_observation(parse_config(obj), partial(locate_value, obj, directory=directory), now=now)

    async with connect(target) as client:
        return await collect_configs(client, target.namespace, read)


async def collect_configs[T](client: KubeClient, namespace: str, keep: Callable[[JsonObject], T]) -> list[T]:
    """List the device configurations of all kinds in a namespace, and return the result of `keep` for each.

    Only IOSXEConfig must be readable. Another kind is skipped if it is forbidden or not installed.
    """
    found: list[T] = []
    for kind, resource in DEVICE_CONFIGS.items():
        try:
            found += (await client.collect(resource.path(namespace), keep=keep, page_size=_PAGE_SIZE)).items
        except (Forbidden, NotFound) as error:
            if resource is IOSXE_CONFIG:
                raise
            if isinstance(error, Forbidden):
                echo(f"warning: you may not list {kind}s, so they are left out", err=True)
    return found


def preview_enforcing(diffs: Sequence[DeviceDiff], target: ClusterTarget) -> list[DeviceDiff]:
    """Add the device's present drift, read from the cluster, to each diff that turns on enforcing.

    If the cluster cannot be read, the diffs are returned unchanged.
    """
    if not any(diff.enforced for diff in diffs):
        return list(diffs)
    try:
        objects = run_async(asyncio.wait_for(_fetch_enforced(diffs, target), _PREVIEW_TIMEOUT_S))
    except GitopsError, TimeoutError:
        return list(diffs)
    now = SystemClock().wall()
    return [
        add_comparison(diff, objects.get((diff.namespace or target.namespace, diff.name)), now=now) for diff in diffs
    ]


async def _fetch_enforced(diffs: Sequence[DeviceDiff], target: ClusterTarget) -> dict[tuple[str, str], JsonObject]:
    wanted = {(diff.namespace or target.namespace, diff.name) for diff in diffs if diff.enforced}
    found: dict[tuple[str, str], JsonObject] = {}

    def keep(obj: JsonObject) -> None:
        metadata = view_as(IOSXEConfig, obj).metadata
        if (key := (metadata.namespace, metadata.name)) in wanted:
            found[key] = obj

    async with connect(target) as client:
        for namespace in sorted({namespace for namespace, _ in wanted} - {""}):
            await collect_configs(client, validate_namespace(namespace), keep)
    return found
