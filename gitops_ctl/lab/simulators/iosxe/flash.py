"""The files on the flash of a simulated switch, `install add` for one of them, and their removal.

The key `files` of the device maps a name below flash: to {"content", "size", "header", "modified"}. An add follows what
cisco-open/cisco-virtual-kubelet and nautobot-upgrades report: the reply comes at once, a busy device drops the request
without an error, the version is listed as soon as the add starts, and the history repeats the request's UUID.
An add copies the image to every stack member. The key `removed` lists the files and versions that were removed.
"""

import base64
from typing import Any

from gitops_ctl.lab.simulators.gnoi.package import PackageError, PackageReceiver

MOUNT = "/mnt/sd3/user"
_KEPT_BYTES = 2**24
_PACKAGES_BYTES = 508_000_000
"""The packages of a Catalyst 9200, for a version whose size is not known from its image."""
_BOOT_FILE = b"# The packages that the simulated switch boots.\n"


class FlashUpload:
    """A file on its way to flash. Only the first 16 MiB are kept, so that an image of real size needs little memory."""

    def __init__(self) -> None:
        self._receiver = PackageReceiver()
        self._content = bytearray()

    def feed(self, chunk: bytes) -> None:
        self._receiver.feed(chunk)
        self._content += chunk[: _KEPT_BYTES - len(self._content)]

    def store(self, device: dict[str, Any], name: str, *, now: float) -> None:
        """Put the file on the flash of the active supervisor, in place of one with that name."""
        try:
            header = self._receiver.validate(device["platform"])
        except PackageError:
            header = {}
        files = device.setdefault("files", {})
        size = self._receiver.size
        device["supervisors"][0]["flashFree"] -= size - get_size(files.get(name, {}))
        content = base64.b64encode(self._content).decode()
        files[name] = {"content": content, "size": size, "header": header, "modified": now}


def put_file(device: dict[str, Any], name: str, content: bytes, *, now: float) -> None:
    """Copy a small file to the flash of the active supervisor."""
    upload = FlashUpload()
    upload.feed(content)
    upload.store(device, name, now=now)


def get_name(path: str) -> str:
    """Return the name below flash: of a path such as `flash:image.bin`, or "" for another file system."""
    system, _, name = path.partition(":")
    return name.removeprefix("/") if system in ("flash", "bootflash") else ""


def get_size(file: dict[str, Any]) -> int:
    """Return the size of an entry of `files`."""
    return int(file.get("size", 0))


def read_file(device: dict[str, Any], path: str) -> bytes | None:
    """Return the content of a file such as `flash:image.bin`, or None."""
    if file := _get_file(device, path):
        return base64.b64decode(file["content"])
    return _BOOT_FILE if get_name(path) == "packages.conf" else None


def find_upload_problem(device: dict[str, Any], path: str, size: int) -> str:
    """Return why the switch takes no file of `size` bytes at `path`, or ""."""
    if not get_name(path):
        return f"{path}: No such file or directory"
    if size > device["supervisors"][0]["flashFree"] + get_size(_get_file(device, path)):
        return f"{path}: No space left on device"
    return ""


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
    path = add["path"]
    version = add["version"]
    device["operation"] = None
    # A version that ran earlier is only present, and is added again for a downgrade.
    file = _get_file(device, path)
    size = get_size(file)
    if version:
        for package in device["packages"]:
            package.setdefault("size", size)  # the releases of one platform are of about the same size
    for package in [item for item in device["packages"] if (item["version"], item["state"]) == (version, "inactive")]:
        device["packages"].remove(package)
        _free(_list_receivers(device), package["size"])
    is_new = bool(version) and all(package["version"] != version for package in device["packages"])
    record = {"file": path, "begun": add["startedAt"], "ended": add["until"], "uuid": add["uuid"]}
    device.setdefault("history", []).append(record | {"status": "succ" if is_new else "fail"})
    if not is_new:
        return
    device["packages"].append(
        {"version": version, "state": "added", "file": path, "addedAt": add["until"], "size": size}
    )
    if device.get("gnoi", {}).get("layout") == "individual":
        device["gnoi"]["standbyVersions"].append(version)
    if file.get("header", {}).get("fail_activation"):
        device["gnoi"]["failing"].append(version)
    for index, receiver in enumerate(_list_receivers(device)):
        has_image = not index or file.get("isDistributed")
        receiver["flashFree"] -= size if has_image else 2 * size
    file["isDistributed"] = True


def get_package_name(version: str) -> str:
    """Return the name of the one package that stands for all of a version's."""
    return f"cat9k-rpbase.{'.'.join(version.split('.')[:3])}.SPA.pkg"


def get_packages_size(package: dict[str, Any]) -> int:
    """Return the size of an entry of `packages` on each supervisor and stack member."""
    return int(package.get("size", _PACKAGES_BYTES))


def remove_version(device: dict[str, Any], version: str) -> bool:
    """Remove the packages and the image of a version that is neither running nor committed. Return True on success."""
    found = [item for item in _list_unused(device) if item["version"] == version]
    for package in found:
        _remove_packages(device, package)
        remove_file(device, package["file"], is_everywhere=True)
    return bool(found)


def remove_inactive(device: dict[str, Any]) -> bool:
    """Remove each unused version, and every image, whoever copied it (nautobot-upgrades). Return True."""
    for package in _list_unused(device):
        _remove_packages(device, package)
    for name in [name for name in device.get("files", {}) if name.endswith(".bin")]:
        remove_file(device, f"flash:{name}", is_everywhere=True)
    return True


def remove_file(device: dict[str, Any], path: str, *, is_everywhere: bool) -> bool:
    """Remove a file or an unused package from the active supervisor, or from all. Return True if it existed."""
    name = get_name(path)
    if package := next((item for item in _list_unused(device) if get_package_name(item["version"]) == name), None):
        _remove_packages(device, package)
        return True

    file = device.get("files", {}).pop(name, None)
    if file is None:
        return False
    receivers = _list_receivers(device)
    _free(receivers if is_everywhere and file.get("isDistributed") else receivers[:1], get_size(file))
    device.setdefault("removed", []).append(path)
    return True


def _list_unused(device: dict[str, Any]) -> list[dict[str, Any]]:
    used = (device["running"], device["committed"], device["pending"])
    return [package for package in device["packages"] if package["version"] not in used]


def _remove_packages(device: dict[str, Any], package: dict[str, Any]) -> None:
    device["packages"].remove(package)
    _free(_list_receivers(device), get_packages_size(package))
    device.setdefault("removed", []).append(package["version"])


def _list_receivers(device: dict[str, Any]) -> list[dict[str, Any]]:
    return [*device["supervisors"], *device.get("members", ())]


def _free(receivers: list[dict[str, Any]], size: int) -> None:
    for receiver in receivers:
        receiver["flashFree"] = min(receiver["flashFree"] + size, receiver["flashTotal"])


def _get_file(device: dict[str, Any], path: str) -> dict[str, Any]:
    file: dict[str, Any] = device.get("files", {}).get(get_name(path), {})
    return file


def _read_version(device: dict[str, Any], path: str) -> str:
    return str(_get_file(device, path).get("header", {}).get("version", ""))
