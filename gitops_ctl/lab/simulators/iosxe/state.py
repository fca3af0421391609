"""The state of one device, in a file that its NETCONF and gNOI servers share.

They run in separate processes, so every access takes a lock file and the state is replaced atomically. Time-based
changes, such as an expired auto-abort timer or a slow commit, are applied on the next access. Times are Unix seconds,
and sizes are bytes.
"""

import fcntl
import re
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, TypedDict, Unpack

import msgspec

from gitops_ctl.core.system.private_file import replace_file
from gitops_ctl.lab.simulators.iosxe.flash import finish_add

AUTO_ABORT_S = 7200
FLASH = 11_353_194_496


class DeviceFile:
    """The JSON state file of one simulated switch, which several processes share under a file lock."""

    def __init__(self, path: Path, *, now: Callable[[], float] = time.time) -> None:
        self.path = path
        self._now = now

    def create(self, device: dict[str, Any]) -> None:
        with self._locked():
            self._save(device)

    def read(self) -> dict[str, Any]:
        """Return the switch's current state, after applying and saving the timed changes that are due."""
        with self.change() as device:
            return device

    @contextmanager
    def change(self) -> Iterator[dict[str, Any]]:
        """Lock the file, and yield the switch's state for modification in place. It is saved unless the block raises.

        The timed changes that are due are applied first.
        """
        with self._locked():
            before = self._load()
            device: dict[str, Any] = msgspec.json.decode(before)
            advance_time(device, self._now())
            yield device
            if msgspec.json.encode(device) != before:
                self._save(device)

    def take_fault(self, side: str, *points: str) -> dict[str, Any] | None:
        """Return the first injected fault for the server `side`, `gnoi` or `netconf`, at one of `points`, or None.

        A fault without a point matches all. It first lets `skip` matches pass, and is removed once it was taken `times`
        times.
        """
        with self.change() as device:
            for fault in device["faults"]:
                if fault["for"] != side or fault.get("on", "") not in ("", *points):
                    continue
                if fault.get("skip", 0) > 0:
                    fault["skip"] -= 1
                    continue
                fault["times"] = fault.get("times", 1) - 1
                if fault["times"] == 0:
                    device["faults"].remove(fault)
                return dict(fault)
        return None

    @contextmanager
    def _locked(self) -> Iterator[None]:
        self.path.parent.mkdir(parents=True, exist_ok=True)
        with open(f"{self.path}.lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            yield

    def _load(self) -> bytes:
        return self.path.read_bytes()

    def _save(self, device: dict[str, Any]) -> None:
        replace_file(self.path, msgspec.json.encode(device))


def new_device(serial: str, *, version: str = "17.18.02.0.4112.1766116039", supervisors: int = 1) -> dict[str, Any]:
    """Return the state of a healthy simulated switch: one committed version, two uplinks and a saved configuration."""
    config = (
        f'<native xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-native"><hostname>{serial.lower()}</hostname></native>'
    )
    return {
        "serial": serial,
        "platform": "C9300-48UXM",
        "mode": "install",
        "supervisors": [_build_supervisor(number, version) for number in range(supervisors)],
        "members": [],  # stack members other than the active one; see `new_member`
        "packages": [{"version": version, "state": "committed", "file": "", "addedAt": 0}],
        "running": version,
        "committed": version,
        "previous": version,
        "pending": "",
        "failMessage": "",
        "bootTime": 0,
        **_build_boot_settings(),
        "idleTimer": "inactive",  # how a stopped auto-abort timer reads: also unknown (nautobot-testsuite)
        "autoAbort": None,
        "autoAbortSeconds": AUTO_ABORT_S,
        "committing": None,
        "operation": None,
        "history": [],  # finished adds: {"file", "begun", "ended", "status"}
        "provisioned": True,
        **_build_uplinks(),
        "lldp": [],
        "apps": [],  # {"name", "configured", "state"}, and "config" and "reserved" if a client created it
        "iox": build_iox(),
        "appRequests": [],
        "unsavedApps": False,
        "candidate": False,  # whether applications are configured through the candidate datastore
        "runningConfig": config,
        "startupConfig": config,
        "commits": [],
        "mutations": [],
        "faults": [],
        "sessions": {},
        "sessionLimit": 16,
    }


class MemberSettings(TypedDict, total=False):
    """The values in which a stack member can differ from the defaults of `new_member`."""

    flashTotal: int
    flashFree: int
    rejoinS: float
    joinsAt: float | None
    staysOn: str


def new_member(serial: str, *, number: int, **settings: Unpack[MemberSettings]) -> dict[str, Any]:
    """Return the state of an additional stack member. By default it runs the same version as the active member."""
    return {
        "serial": serial,
        "number": number,
        "flashTotal": FLASH,
        "flashFree": 6 * 2**30,
        "rejoinS": 0.0,  # it is missing for this long after each boot
        "joinsAt": None,  # set while it is missing
        "staysOn": "",  # if set, it keeps this version whatever the others install
        **settings,
    }


def _build_supervisor(number: int, version: str) -> dict[str, Any]:
    return {
        "slot": f"R{number}",
        "role": "standby" if number else "active",
        "flashTotal": FLASH,
        "flashFree": 6 * 2**30,
        "running": version,
        "next": version,
    }


def _build_boot_settings() -> dict[str, Any]:
    return {
        "rommon": {},  # the variables that differ from the defaults, by member number
        "listsRommon": True,  # a Catalyst 9400 and older releases show them only on the command line
        "register": "",  # of the next boot, such as 01:02; a Catalyst 9300 reports none
    }


def build_iox() -> dict[str, Any]:
    """Return the initial state of app hosting.

    The quotas are those of a Catalyst 9300, in CPU units and megabytes. `probe` is passes, fails or silent.
    """
    quotas = {"cpu": 7400, "memory": 2048, "disk": 120_000}
    return {"enabled": True, **quotas, "installSeconds": 0, "missingPackages": [], "failure": None, "probe": "passes"}


def _build_uplinks() -> dict[str, Any]:
    names = [f"TenGigabitEthernet1/1/{number}" for number in (1, 2)]
    rates = {"oper": "up", "speed": 10**10, "inKbps": 400_000, "outKbps": 900_000}
    return {
        "interfaces": [{"name": name, **rates} for name in names],
        "cdp": [
            {
                "id": f"core-{number}.example.net",
                "interface": name,
                "port": "TenGigabitEthernet1/0/1",
                "state": "discovered",
            }
            for number, name in enumerate(names, start=1)
        ],
    }


def spell_version(device: dict[str, Any], version: str) -> str:
    """Return a version as the install manager lists it. A Catalyst 9400 omits the letter of 17.15.01a."""
    return re.sub(r"[a-z]", "", version) if device["platform"].startswith("C94") else version


def advance_time(device: dict[str, Any], now: float) -> None:
    """Apply to a simulated switch's state the timed changes that are due at `now`.

    Installs of software and applications finish, stack members rejoin, a slow commit completes, or the auto-abort timer
    reverts an uncommitted version.
    """
    finish_add(device, now)
    for app in device.get("apps", ()):
        if app["state"] == "INSTALLING" and app.get("installedAt", now + 1) <= now:
            app["state"] = "DEPLOYED"
    for member in device.get("members", ()):
        if member["joinsAt"] is not None and member["joinsAt"] <= now:
            member["joinsAt"] = None
    committing = device["committing"]
    timer = device["autoAbort"]
    if committing is not None and committing["until"] <= now:
        commit(device)
    elif timer is not None and timer["deadline"] <= now:
        boot(device, timer["revertTo"], now=now)
        device["autoAbort"] = device["committing"] = None
        device["failMessage"] = "the auto-abort timer expired before a commit"


def commit(device: dict[str, Any]) -> None:
    """Mark a simulated switch's running software version as committed, and stop the auto-abort timer."""
    for package in device["packages"]:
        if package["version"] == device["running"]:
            package["state"] = "committed"
        elif package["state"] == "committed":
            package["state"] = "inactive"
    device["committed"] = device["running"]
    device["autoAbort"] = device["committing"] = None


def boot(device: dict[str, Any], version: str, *, now: float) -> None:
    """Change a simulated switch's state to that after booting the software `version`, without committing it."""
    device["previous"] = device["running"]
    device["running"] = version
    device["pending"] = ""
    device["bootTime"] = now
    for member in device.get("members", ()):
        member["joinsAt"] = now + member["rejoinS"] if member["rejoinS"] else None
    for supervisor in device["supervisors"]:
        supervisor["running"] = supervisor["next"] = version
    for package in device["packages"]:
        if package["version"] == version and package["state"] != "committed":
            package["state"] = "active"
        elif package["state"] == "active":
            package["state"] = "inactive"


def activate(device: dict[str, Any], version: str, *, now: float) -> None:
    """Boot a software `version` and, unless it is committed already, start the timer that reverts it.

    If the switch's `autoAbortSeconds` is 0, the version is committed at once.
    """
    committed = device["committed"]
    boot(device, version, now=now)
    if not device["autoAbortSeconds"]:
        commit(device)
    elif version != committed:
        device["autoAbort"] = {"deadline": now + device["autoAbortSeconds"], "revertTo": committed}
