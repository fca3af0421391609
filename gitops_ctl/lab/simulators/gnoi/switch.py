"""The software lifecycle of a simulated switch, as operations on its device file.

The key `gnoi` holds the state of installs and reloads, whichever protocol asks for them; see `SETTINGS`. During a reboot `downUntil` is in the
future, and neither gNOI nor NETCONF responds.
"""

from copy import deepcopy
from typing import Any, TypedDict, Unpack

from gitops_ctl.lab.simulators.iosxe import state

SETTINGS: dict[str, Any] = {
    "layout": "single",  # single, whole (one install for both supervisors), individual (one each)
    "standby": "ready",  # ready, unavailable, absent
    "copies": True,  # with individual installs, a supervisor can copy a package from the other
    "standbyVersions": [],  # installed on the standby, with individual installs
    "failing": [],  # versions that do not boot
    "bootsInstead": {},  # the version that boots in place of an activated one
    "losesUplinkOn": "",  # a version on which the first interface stays down
    "bootFails": "message",  # whether a failed boot is reported afterwards: message, silent
    "rebootS": 0.2,
    "ignoreNoReboot": False,
    "effectAfterS": 0.0,  # delay before an accepted activation becomes visible and takes effect
    "listedAfterS": 0.0,  # delay before an added package appears in the inventory
    "later": [],  # delayed actions: {"at", "what": activate or store, "arguments"}
    "quirks": False,  # mimic a public target: UNKNOWN for bad order and after INSTALL_IN_PROGRESS, no System
    "clockOffsetS": 0.0,
    "inactiveS": 0.0,  # delay before RebootStatus reports an accepted reboot
    # Some releases send their result only after the client's half-close (internal/drivers/iosxe/gnoi/os.go of
    # cisco-open/cisco-virtual-kubelet), although os/os.proto of openconfig/gnoi does not require it.
    "waitsForHalfClose": True,
    "readyAfterS": 0.01,
    "progressBytes": 5_000_000,
    "reboot": None,  # {"until", "into"}
    "standbyReboot": None,
    "pendingReboot": None,  # a delayed System.Reboot: {"at", "reason", "acceptedAt"}
    "identity": "",  # a file with the certificate and key to present instead; clients then need no certificate
    "certificates": {},  # installed over gNOI, in PEM by ID
    "bundle": [],  # the CAs that came with them
    "violations": [],  # mutating calls that were repeated
    "counted": [],  # mutating calls since the last `forget` command
}

FLASH_PER_IMAGE_BYTE = 2
"""An install keeps the image and the packages unpacked from it (testdata/swim/install.json of cisco-open/cisco-virtual-kubelet)."""


class GnoiSettings(TypedDict, total=False):
    """The keys of `SETTINGS` that describe a switch. The others record what has happened to it."""

    layout: str
    standby: str
    copies: bool
    standbyVersions: list[str]
    failing: list[str]
    bootsInstead: dict[str, str]
    losesUplinkOn: str
    bootFails: str
    rebootS: float
    ignoreNoReboot: bool
    effectAfterS: float
    listedAfterS: float
    quirks: bool
    clockOffsetS: float
    inactiveS: float
    waitsForHalfClose: bool
    readyAfterS: float
    progressBytes: int
    identity: str


class RefusedError(Exception):
    """The switch refuses a request. It carries the type and the detail of the InstallError or ActivateError to send."""

    def __init__(self, kind: str, detail: str = "") -> None:
        super().__init__(detail)
        self.kind = kind
        self.detail = detail


def add_gnoi_state(device: dict[str, Any], **settings: Unpack[GnoiSettings]) -> dict[str, Any]:
    """Return a copy of a simulated switch's state with the key `gnoi` filled in.

    `settings` override the values that it already has, which override the defaults in `SETTINGS`.
    """
    return {"downUntil": 0, **device, "gnoi": {**deepcopy(SETTINGS), **device.get("gnoi", {}), **settings}}


def record(device: dict[str, Any], method: str, arguments: dict[str, Any], *, now: float) -> None:
    """Record a call that changes the switch in its state `device`, so that tests can count such calls.

    One with the same method and arguments as an earlier one is also recorded as a violation.
    """
    device["mutations"].append({"method": method, "arguments": arguments, "at": now})
    if "gnoi" not in device:
        device.update(add_gnoi_state(device))
    gnoi = device["gnoi"]
    call = [method, arguments]
    if call in gnoi["counted"]:
        gnoi["violations"].append({"method": method, "arguments": arguments, "at": now})
    gnoi["counted"].append(call)


def list_installed(device: dict[str, Any], *, standby: bool = False) -> list[str]:
    """Return the software versions that are installed on the active supervisor, or on the standby."""
    if standby:
        return list(device["gnoi"]["standbyVersions"])
    return [package["version"] for package in device["packages"]]


def match_version(versions: list[str], desired: str) -> str:
    """Return the first of `versions` that equals `desired` or starts with it and a dot, or else ""."""
    return next((item for item in versions if desired and (item == desired or item.startswith(f"{desired}."))), "")


def require_installable(device: dict[str, Any], version: str, *, standby: bool, size: int) -> str:
    """Decide how a gNOI install of `version` goes on, and return `ready`, `sync` or a version.

    `ready` means that the package must be sent, and `sync` that it is copied from the other supervisor. A version means
    that it is installed already.

    Raises:
        RefusedError: another operation is running, the standby cannot take it, or flash lacks space for `size`.
    """
    gnoi = device["gnoi"]
    if device["operation"] is not None:
        raise RefusedError("INSTALL_IN_PROGRESS", f"{device['operation']['kind']} is in progress")
    if standby and gnoi["layout"] != "individual":
        raise RefusedError("NOT_SUPPORTED_ON_BACKUP", "one install serves the whole system")
    if standby and gnoi["standby"] != "ready":
        raise RefusedError("UNSPECIFIED", "no standby supervisor is ready")
    if result := match_version(list_installed(device, standby=standby), version):
        return result
    if (
        gnoi["layout"] == "individual"
        and gnoi["copies"]
        and match_version(list_installed(device, standby=not standby), version)
    ):
        return "sync"
    if size and any(item["flashFree"] < FLASH_PER_IMAGE_BYTE * size for item in _list_receivers(device, standby)):
        raise RefusedError("TOO_LARGE", "there is not enough space in flash")
    return "ready"


def _list_receivers(device: dict[str, Any], standby: bool) -> list[dict[str, Any]]:
    """Return the supervisors and stack members whose flash one software install writes to."""
    supervisors = device["supervisors"]
    if device["gnoi"]["layout"] != "whole":
        supervisors = supervisors[1:2] if standby else supervisors[:1]
    return [*supervisors, *device.get("members", ())]


def store(device: dict[str, Any], version: str, *, standby: bool, size: int, failing: bool, now: float) -> None:
    """Add an installed software package to the switch's state, after the delay `listedAfterS` if one is set.

    It takes up flash in proportion to `size`. With `failing`, this version will fail to boot.
    """
    gnoi = device["gnoi"]
    if gnoi["listedAfterS"]:
        arguments = {"version": version, "standby": standby, "size": size, "failing": failing}
        gnoi["later"].append({"at": now + gnoi["listedAfterS"], "what": "store", "arguments": arguments})
        return
    _store(device, version, standby=standby, size=size, failing=failing, now=now)


def _store(device: dict[str, Any], version: str, *, standby: bool, size: int, failing: bool, now: float) -> None:
    gnoi = device["gnoi"]
    if failing:
        gnoi["failing"].append(version)
    file = f"cat9k_iosxe.{version}.SPA.bin"
    if standby:
        gnoi["standbyVersions"].append(version)
    elif version not in list_installed(device):
        package = {"version": version, "state": "added", "file": f"flash:{file}", "addedAt": now, "size": size}
        device["packages"].append(package)
    device.setdefault("history", []).append({"file": file, "begun": now, "ended": now, "status": "succ"})
    for receiver in _list_receivers(device, standby):
        receiver["flashFree"] -= FLASH_PER_IMAGE_BYTE * size


def require_activatable(device: dict[str, Any], version: str, *, standby: bool) -> None:
    """Raise RefusedError unless `version` is installed or running, or if the standby takes no activation of its own."""
    gnoi = device["gnoi"]
    if standby and gnoi["layout"] != "individual":
        raise RefusedError("NOT_SUPPORTED_ON_BACKUP", "one activation serves the whole system")
    if not version or version not in (*list_installed(device, standby=standby), device["running"]):
        raise RefusedError("NON_EXISTENT_VERSION", f"{version or 'no version'} is not installed")


def activate(device: dict[str, Any], version: str, *, standby: bool, no_reboot: bool, now: float) -> None:
    """Set the next boot version and reboot unless `no_reboot`, after the delay `effectAfterS` if one is set.

    Activating the running version on the active supervisor does nothing. `ignoreNoReboot` forces the reboot.
    """
    gnoi = device["gnoi"]
    if gnoi["effectAfterS"]:
        arguments = {"version": version, "standby": standby, "no_reboot": no_reboot}
        gnoi["later"].append({"at": now + gnoi["effectAfterS"], "what": "activate", "arguments": arguments})
        return
    _activate(device, version, standby=standby, no_reboot=no_reboot, now=now)


def _activate(device: dict[str, Any], version: str, *, standby: bool, no_reboot: bool, now: float) -> None:
    gnoi = device["gnoi"]
    due = {"until": now + gnoi["rebootS"], "into": version}
    if standby:
        device["supervisors"][1]["next"] = version
        if not no_reboot or gnoi["ignoreNoReboot"]:
            gnoi["standbyReboot"] = due
        return
    if version == device["running"]:
        return
    device["supervisors"][0]["next"] = device["pending"] = version
    if not no_reboot or gnoi["ignoreNoReboot"]:
        gnoi["reboot"] = due
        device["downUntil"] = due["until"]


def reboot(device: dict[str, Any], *, now: float) -> None:
    """Start a reboot of the simulated switch into its pending version, or else the running one."""
    gnoi = device["gnoi"]
    into = device["pending"] or device["running"]
    gnoi["reboot"] = {"until": now + gnoi["rebootS"], "into": into}
    device["downUntil"] = gnoi["reboot"]["until"]
    gnoi["pendingReboot"] = None


def advance_time(device: dict[str, Any], now: float) -> None:
    """Bring a simulated switch's state up to `now`: run delayed installs and activations, and start or end reboots."""
    gnoi = device["gnoi"]
    for item in [item for item in gnoi["later"] if item["at"] <= now]:
        gnoi["later"].remove(item)
        (_activate if item["what"] == "activate" else _store)(device, **item["arguments"], now=item["at"])
    pending = gnoi["pendingReboot"]
    due = gnoi["reboot"]
    standby = gnoi["standbyReboot"]
    if pending is not None and pending["at"] <= now and due is None:
        reboot(device, now=now)
    if standby is not None and standby["until"] <= now:
        device["supervisors"][1]["running"] = device["supervisors"][1]["next"] = standby["into"]
        gnoi["standbyReboot"] = None
    if due is not None and due["until"] <= now:
        _come_up(device, due["into"], now=now)
        gnoi["reboot"] = None
        device["downUntil"] = 0


def get_next_due(device: dict[str, Any]) -> float:
    """Return the time of the next scheduled change in a simulated switch's state, or infinity if there is none."""
    gnoi = device["gnoi"]
    times = [item["until"] for item in (gnoi["reboot"], gnoi["standbyReboot"], device["committing"]) if item]
    times += [item["at"] for item in gnoi["later"]]
    times += [gnoi["pendingReboot"]["at"]] if gnoi["pendingReboot"] else []
    times += [device["autoAbort"]["deadline"]] if device["autoAbort"] else []
    return min(times, default=float("inf"))


def _come_up(device: dict[str, Any], into: str, *, now: float) -> None:
    gnoi = device["gnoi"]
    before = device["running"]
    standby = [supervisor["running"] for supervisor in device["supervisors"][1:]]
    if into in gnoi["bootsInstead"]:
        into = gnoi["bootsInstead"][into]
        device["packages"].append({"version": into, "state": "added", "file": "", "addedAt": 0})
    if into in gnoi["failing"]:
        state.boot(device, before, now=now)
        device["failMessage"] = f"{into} did not boot" if gnoi["bootFails"] == "message" else ""
    elif into == before:
        device["bootTime"] = now
        device["pending"] = ""
        return
    else:
        state.activate(device, into, now=now)
        device["failMessage"] = ""
    if gnoi["losesUplinkOn"]:
        device["interfaces"][0]["oper"] = "down" if device["running"] == gnoi["losesUplinkOn"] else "up"
    if gnoi["layout"] == "individual":
        for supervisor, version in zip(device["supervisors"][1:], standby, strict=True):
            supervisor["running"] = supervisor["next"] = version
