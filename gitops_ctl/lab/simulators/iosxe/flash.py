"""The files on the flash of a simulated switch, and `install add` for one of them.

The key `files` of the device maps a name below flash: to {"content", "modified"}. An add follows what
cisco-open/cisco-virtual-kubelet and nautobot-upgrades report: the reply comes at once, a busy device drops the request
without an error, the version is listed as soon as the add starts, and the history repeats the request's UUID.
"""

import base64
from typing import Any

from gitops_ctl.lab.simulators.gnoi.package import PackageError, PackageReceiver

MOUNT = "/mnt/sd3/user"


def put_file(device: dict[str, Any], name: str, content: bytes, *, now: float) -> None:
    """Copy a small file to the flash of the active supervisor."""
    device.setdefault("files", {})[name] = {"content": base64.b64encode(content).decode(), "modified": now}
    device["supervisors"][0]["flashFree"] -= len(content)


def read_file(device: dict[str, Any], path: str) -> bytes | None:
    """Return the content of a file such as `flash:image.bin`, or None."""
    system, _, name = path.partition(":")
    file = device.get("files", {}).get(name.removeprefix("/")) if system in ("flash", "bootflash") else None
    return None if file is None else base64.b64decode(file["content"])


def start_add(device: dict[str, Any], path: str, *, uuid: str, now: float) -> None:
    """Start `install add` for the image at `path` on flash. It is due after the switch's `addSeconds`.

    If another operation is running, the request is dropped without an error.
    """
    if device["operation"] is None:
        until = now + device.get("addSeconds", 0)
        operation = {"kind": "add", "by": "netconf", "startedAt": now, "until": until}
        device["operation"] = operation | {"path": path, "uuid": uuid, "version": _read_version(device, path)}


def finish_add(device: dict[str, Any], now: float) -> None:
    """Finish the running `install add` if it is due, and record it in the install history.

    A valid image of a new version becomes an installed package, and takes up flash on every supervisor and stack
    member. Otherwise the add is recorded as failed.
    """
    add = device["operation"]
    if add is None or add.get("until", now + 1) > now:
        return
    path, version, device["operation"] = add["path"], add["version"], None
    is_new = bool(version) and all(package["version"] != version for package in device["packages"])
    record = {"file": path, "begun": add["startedAt"], "ended": add["until"], "uuid": add["uuid"]}
    device.setdefault("history", []).append(record | {"status": "succ" if is_new else "fail"})
    if not is_new:
        return
    device["packages"].append({"version": version, "state": "added", "file": path, "addedAt": add["until"]})
    if device.get("gnoi", {}).get("layout") == "individual":
        device["gnoi"]["standbyVersions"].append(version)
    size = len(read_file(device, path) or b"")
    for index, receiver in enumerate((*device["supervisors"], *device.get("members", ()))):
        receiver["flashFree"] -= 2 * size if index else size


def _read_version(device: dict[str, Any], path: str) -> str:
    receiver = PackageReceiver()
    receiver.feed(read_file(device, path) or b"")
    try:
        return str(receiver.validate(device["platform"])["version"])
    except PackageError:
        return ""
