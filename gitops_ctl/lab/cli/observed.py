"""Reads each device's release, platform and transaction mode from the real cluster, so that the lab can simulate them.

Git may not record these. No device is contacted.
"""

import asyncio
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

from gitops_ctl.cli.connection import ClusterTarget, connect, is_cluster_named
from gitops_ctl.cli.output import echo
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.drivers.model import TransactionMode
from gitops_ctl.kube.resources import IOSXE_CONFIG

_TIMEOUT_S: Final = 30.0


@dataclass(frozen=True, slots=True)
class ObservedDevice:
    """The release, platform and transaction mode of a device. Each is empty if it is not known."""

    release: str = ""
    platform: str = ""
    mode: str = ""


async def fetch_observed(namespace: str) -> dict[str, ObservedDevice]:
    """Return by device name the release, platform and transaction mode that the IOSXEConfigs' status records.

    They are read from the real cluster of the current checkout. If none answers, print a note and return an empty dict.
    """
    target = ClusterTarget(None, None, namespace)
    if is_cluster_named(target):
        with suppress(GitopsError, TimeoutError):
            async with asyncio.timeout(_TIMEOUT_S), connect(target) as client:
                return dict((await client.collect(IOSXE_CONFIG.path(namespace), keep=_read_status, page_size=25)).items)
    echo(
        "note: no real system says which switches can roll back or which release they run, so the lab may be wrong "
        "about that; `gitops-ctl up` starts a stopped one",
        err=True,
    )
    return {}


def _read_status(config: JsonObject) -> tuple[str, ObservedDevice]:
    status = get_object(config, "status")
    mode = get_str(status, "transactionMode")
    device = ObservedDevice(
        get_str(status, "deviceRelease"),
        get_str(status, "devicePlatform"),
        mode if mode in set(TransactionMode) else "",
    )
    return get_str(config, "spec", "deviceRef", "name"), device
