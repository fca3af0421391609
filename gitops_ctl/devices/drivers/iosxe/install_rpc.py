"""The requests of Cisco-IOS-XE-install-rpc: add, activate, commit, abort and remove. Each is sent once.

An accepted request proves nothing: the device replies before it starts, and a busy one drops the request. Its install
history later lists the result under `operation_id`.
"""

from typing import Final

from lxml import etree

from gitops_ctl.core.errors import ReplyLost, Unavailable
from gitops_ctl.devices.access.netconf.client import NetconfRefused, NetconfSession, UnusableResponse
from gitops_ctl.devices.access.outcome import CallAccepted, CallOutcome, CallRejected, CallUnknown
from gitops_ctl.devices.drivers.iosxe.operational.parser import MODELS

INSTALL_RPC: Final = f"{MODELS}install-rpc"
_TIMEOUT_S: Final = 120.0
_VERSION_PARTS: Final = 5
"""The install manager knows a version as 17.15.04.0.6839. A sixth part is its `version-extension`."""


async def send_add(session: NetconfSession, path: str, *, operation_id: str) -> CallOutcome:
    """Send `install add file` for an image at `path` on the device."""
    # With one-shot, the device would also reload and commit.
    return await _send_once(session, "install", {"uuid": operation_id, "one-shot": "false", "path": path})


async def send_activate(session: NetconfSession, version: str, *, operation_id: str) -> CallOutcome:
    """Send `install activate`, which reloads the device into `version` and starts the auto-abort timer.

    The request has the form that bforejt/nautobot-upgrades found to work on 17.15. There, a release without its build
    number hung the request, and one without `issu` failed an ISSU check. The timer keeps the device's default.
    """
    return await _send_once(
        session, "activate", {"uuid": operation_id, "issu": "false", "version": _get_build(version)}
    )


async def send_commit(session: NetconfSession, *, operation_id: str, timeout_s: float = _TIMEOUT_S) -> CallOutcome:
    """Send `install commit`, which makes the running version permanent."""
    return await _send_once(session, "install-commit", {"uuid": operation_id}, timeout_s=timeout_s)


async def send_abort(session: NetconfSession, *, operation_id: str) -> CallOutcome:
    """Send `install abort`, which reloads a device that runs an uncommitted version into the committed one."""
    return await _send_once(session, "abort", {"uuid": operation_id})


async def send_remove_version(session: NetconfSession, version: str, *, operation_id: str) -> CallOutcome:
    """Send `install remove version`. Unlike `install remove inactive`, it spares the files of other versions."""
    return await _send_once(session, "remove", {"uuid": operation_id, "version": _get_build(version)})


async def send_remove_file(session: NetconfSession, path: str, *, supervisors: int, operation_id: str) -> CallOutcome:
    """Remove an image or package from the flash of every supervisor and stack member.

    `delete` takes effect at once, but its model allows only the active supervisor's file systems.
    """
    if supervisors > 1:
        return await _send_once(session, "remove", {"uuid": operation_id, "path": path})
    return await _send_once(session, "delete", {"filename-drop-node-name": path}, namespace=f"{MODELS}rpc")


def _get_build(version: str) -> str:
    return ".".join(version.split(".")[:_VERSION_PARTS])


async def _send_once(
    session: NetconfSession,
    name: str,
    leaves: dict[str, str],
    *,
    timeout_s: float = _TIMEOUT_S,
    namespace: str = INSTALL_RPC,
) -> CallOutcome:
    operation = etree.fromstring(f'<{name} xmlns="{namespace}"/>')
    for leaf, text in leaves.items():
        etree.SubElement(operation, f"{{{namespace}}}{leaf}").text = text

    try:
        await session.call(operation, timeout_s=timeout_s)
    except Unavailable:
        raise
    except NetconfRefused as error:
        return CallRejected(error.errors[0].tag or "rpc-error", error.message)
    except (ReplyLost, UnusableResponse) as error:
        return CallUnknown(error.message)
    return CallAccepted()
