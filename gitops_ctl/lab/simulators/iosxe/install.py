"""The install RPCs of a simulated switch: add, activate, commit, abort and remove.

They follow what bforejt/nautobot-upgrades and stratoweave/stratoweave (pull request 554) saw on devices:

- The reply is `<ok/>` even if the operation fails. Only the history shows that, under the request's UUID.
- A busy device drops an activation without an error or a record.
- An activation needs the version with its build number, not a path or a release. It fails without `issu` set to false.
- An abort does nothing for a version that is only added.
"""

from typing import Any, Final

from lxml import etree

from gitops_ctl.lab.simulators.gnoi import switch as software
from gitops_ctl.lab.simulators.iosxe import flash, state
from gitops_ctl.lab.simulators.netconf.errors import RpcFailure

_NAMESPACE: Final = "http://cisco.com/ns/yang/Cisco-IOS-XE-install-rpc"
INSTALL_REQUESTS: Final = tuple(
    f"{{{_NAMESPACE}}}{name}" for name in ("install", "activate", "install-commit", "abort", "remove")
)


def run_install_request(device: dict[str, Any], request: etree._Element, *, now: float, commit_s: float = 0.0) -> None:
    """Apply one of `INSTALL_REQUESTS` to a switch's state. A commit takes `commit_s`. Raises RpcFailure."""
    leaves = {etree.QName(leaf).localname: leaf.text or "" for leaf in request}
    if not leaves.get("uuid") or leaves.get("one-shot") == "true":
        raise RpcFailure("invalid-value", "give a uuid; one-shot is not simulated")

    match etree.QName(request).localname:
        case "install":
            _add(device, leaves, now)
        case "activate":
            _activate(device, leaves, now)
        case "install-commit":
            _commit(device, leaves["uuid"], now, commit_s)
        case "remove":
            _remove(device, leaves, now)
        case _:
            _abort(device, leaves["uuid"], now)


def _add(device: dict[str, Any], leaves: dict[str, str], now: float) -> None:
    if not leaves.get("path"):
        raise RpcFailure("invalid-value", "give a path")
    software.record(device, "Add", {"path": leaves["path"]}, now=now)
    flash.start_add(device, leaves["path"], uuid=leaves["uuid"], now=now)


def _activate(device: dict[str, Any], leaves: dict[str, str], now: float) -> None:
    version = _find_version(device, leaves.get("version", ""))
    software.record(device, "Activate", {"version": version, "standby": False, "noReboot": False}, now=now)
    if _is_busy(device):
        return

    is_valid = bool(version) and leaves.get("issu") == "false" and "auto-abort-timer-val" not in leaves
    succeeds = is_valid and device["running"] == device["committed"] and not device.get("failsActivation")
    _record_result(device, leaves["uuid"], now, succeeded=succeeds)
    if succeeds:
        software.activate(device, version, standby=False, no_reboot=False, now=now)


def _commit(device: dict[str, Any], uuid: str, now: float, commit_s: float) -> None:
    if any(item["at"] >= device["bootTime"] for item in device["commits"]) and "gnoi" in device:
        # Each boot may be committed once; a second commit violates at-most-once.
        device["gnoi"]["violations"].append({"method": "Commit", "arguments": {}, "at": now})
    device["commits"].append({"uuid": uuid, "at": now})
    if device["operation"] is not None:
        raise RpcFailure("in-use", "an install operation is in progress")
    if commit_s:
        device["committing"] = {"until": now + commit_s}
    else:
        state.commit(device)


def _abort(device: dict[str, Any], uuid: str, now: float) -> None:
    software.record(device, "Abort", {}, now=now)
    if _is_busy(device):
        return

    is_uncommitted = device["running"] != device["committed"]
    _record_result(device, uuid, now, succeeded=is_uncommitted)
    if is_uncommitted:
        device["autoAbort"] = None
        software.activate(device, device["committed"], standby=False, no_reboot=False, now=now)


def _remove(device: dict[str, Any], leaves: dict[str, str], now: float) -> None:
    if len(leaves.keys() & {"version", "path", "inactive"}) != 1:
        raise RpcFailure("invalid-value", "give one of version, path and inactive")
    if _is_busy(device):
        return

    if device.get("failsRemoval"):
        succeeded = False
    elif "version" in leaves:
        succeeded = flash.remove_version(device, _find_version(device, leaves["version"]))
    elif "path" in leaves:
        succeeded = flash.remove_file(device, leaves["path"], is_everywhere=True)
    else:
        succeeded = flash.remove_inactive(device)
    _record_result(device, leaves["uuid"], now, succeeded=succeeded)


def _find_version(device: dict[str, Any], build: str) -> str:
    """Return the installed version that the install manager lists under this name, or ""."""
    names = software.list_installed(device)
    return next((name for name in names if state.spell_version(device, name).split(".")[:5] == build.split(".")), "")


def _is_busy(device: dict[str, Any]) -> bool:
    return bool(device["operation"] or device["committing"])


def _record_result(device: dict[str, Any], uuid: str, now: float, *, succeeded: bool) -> None:
    status = "succ" if succeeded else "fail"
    device["history"].append({"file": "", "begun": now, "ended": now, "uuid": uuid, "status": status})
