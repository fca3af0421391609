"""The operational data of a device, in the shape of the published Cisco-IOS-XE models as far as somebody reads them.

`make conformance` validates these trees against the models. Behavior that a model does not define has its source beside it:

- cisco-virtual-kubelet: captures in `internal/drivers/iosxe/softwarelifecycle/testdata` of cisco-open/cisco-virtual-kubelet.
- nautobot-upgrades: `jobs/iosxe_upgrade.py` of bforejt/nautobot-upgrades, which records what its authors saw on devices.
"""

from collections.abc import Callable, Collection
from datetime import UTC, datetime
from typing import Any

from lxml import etree

CISCO = "http://cisco.com/ns/yang/Cisco-IOS-XE-"
_STATES = {
    "committed": "provisioned-committed",
    "active": "provisioned-uncommitted",
    # The resting state of an added image (cisco-virtual-kubelet, retirement-iosxe-171803.json).
    "added": "in-progress",
    # Not captured; the model describes this state as "marked for activation".
    "pending": "in-progress",
    # The version that ran before an upgrade (cisco-virtual-kubelet, swim/install.json).
    "inactive": "present",
}
_PACKAGE_STATES = {
    "committed": "committed",
    "active": "act-uncommitted",
    "added": "added",
    "pending": "act-uncommitted",
    "inactive": "new",
}
_FLASH_DIRECTORY = "/mnt/sd3/user"


def operational_data(
    device: dict[str, Any], *, now: float = 0.0, wanted: Collection[str] | None = None
) -> list[etree._Element]:
    """One tree for each model, in no order that anybody may rely on; `now` is what the clock of the device is made from.

    `wanted` are names of the roots that are asked for; all are without it.
    """
    builders: dict[str, Callable[[], etree._Element]] = {
        "interfaces": lambda: _interfaces(device),
        "cdp-neighbor-details": lambda: _cdp(device),
        "lldp-entries": lambda: _lldp(device),
        "install-oper-data": lambda: _install(device),
        "cisco-platform-software": lambda: _filesystems(device),
        "device-hardware-data": lambda: _hardware(device, now),
        "app-hosting-oper-data": lambda: _apps(device),
    }
    return [build() for name, build in builders.items() if wanted is None or name in wanted]


def configuration(device: dict[str, Any], text: str) -> list[etree._Element]:
    """The trees of a datastore: those in this text, and the applications."""
    trees = list(etree.fromstring(f"<config>{text}</config>"))
    return trees + ([_app_configuration(device)] if any(app["configured"] for app in device["apps"]) else [])


class _Tree:
    """Builds elements of one namespace."""

    def __init__(self, model: str, name: str) -> None:
        self._namespace = CISCO + model
        self.root = etree.fromstring(f'<{name} xmlns="{self._namespace}"/>')

    def below(self, parent: etree._Element, name: str, text: object = None) -> etree._Element:
        element = etree.SubElement(parent, f"{{{self._namespace}}}{name}")
        if text is not None:
            element.text = str(text)
        return element

    def leaves(self, parent: etree._Element, **members: object) -> None:
        for name, value in members.items():
            self.below(parent, name.replace("_", "-"), value)


def _interfaces(device: dict[str, Any]) -> etree._Element:
    tree = _Tree("interfaces-oper", "interfaces")
    for seen in device["interfaces"]:
        entry = tree.below(tree.root, "interface")
        state = "if-oper-state-ready" if seen["oper"] == "up" else "if-oper-state-no-pass"
        tree.leaves(entry, name=seen["name"], interface_type="iana-iftype-ethernet-csmacd", oper_status=state)
        tree.leaves(entry, speed=seen["speed"])
        tree.leaves(tree.below(entry, "statistics"), rx_kbps=seen["inKbps"], tx_kbps=seen["outKbps"])
    return tree.root


def _cdp(device: dict[str, Any]) -> etree._Element:
    tree = _Tree("cdp-oper", "cdp-neighbor-details")
    for number, seen in enumerate(device["cdp"], start=1):
        entry = tree.below(tree.root, "cdp-neighbor-detail")
        tree.leaves(entry, device_id=number, device_name=seen["id"], local_intf_name=seen["interface"])
    return tree.root


def _lldp(device: dict[str, Any]) -> etree._Element:
    tree = _Tree("lldp-oper", "lldp-entries")
    for seen in device["lldp"]:
        details = tree.below(tree.root, "lldp-intf-details")
        tree.leaves(details, if_name=seen["interface"])
        neighbor = tree.below(details, "lldp-neighbor-details")
        tree.leaves(neighbor, identifier=1, chassis_id="0200.0000.0001", port_id="1", system_name=seen["id"])
    return tree.root


def _list_members(device: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the further members of a stack that have joined it."""
    return [member for member in device.get("members", ()) if member["joinsAt"] is None]


def _install(device: dict[str, Any]) -> etree._Element:
    tree = _Tree("install-oper", "install-oper-data")
    locations = [(1, slot, _packages(device, slot)) for slot, _ in enumerate(device["supervisors"])]
    # Each member of a stack has a location of its own (nautobot-upgrades).
    locations += [(member["number"], 0, _list_member_packages(device, member)) for member in _list_members(device)]
    for chassis, slot, packages in locations:
        place = tree.below(tree.root, "install-location-information")
        tree.leaves(place, fru="fru-rp", slot=slot, bay=0, chassis=chassis)
        for name, state, file in packages:
            _add_version(tree, place, name, state=state, file=file)
        oper = tree.below(place, "oper-state")
        timer = tree.below(oper, "auto-abort-timer")
        tree.leaves(timer, state=f"install-timer-state-{'active' if device['autoAbort'] else 'inactive'}")
        busy = device["operation"] or device["committing"]
        tree.leaves(oper, sys_activity="install-install-in-progress" if busy else "install-no-activity")
        tree.leaves(oper, boot_mode=f"install-boot-mode-{device['mode']}")
    for number, seen in enumerate(device.get("history", [])):
        entry = tree.below(tree.root, "install-oper-hist")
        tree.leaves(entry, start_time=_moment(device, seen["begun"]))
        tree.leaves(entry, op_uuid=f"00000000-0000-4000-9000-{number:012d}", op_id=1)
        tree.leaves(entry, op_status=f"install-op-{seen['status']}", op_done="op-complete")
        tree.leaves(entry, end_time=_moment(device, seen["ended"]))
        tree.leaves(tree.below(entry, "add-param"), dest_filename=seen["file"])
    return tree.root


def _add_version(tree: _Tree, place: etree._Element, name: str, *, state: str, file: str) -> None:
    version, _, extension = name.rpartition(".")
    entry = tree.below(place, "install-version-info")
    tree.leaves(entry, version=version, version_extension=extension, current=f"install-version-state-{_STATES[state]}")
    tree.leaves(entry, src_filename=file)
    # The image is listed beside the packages unpacked from it (cisco-virtual-kubelet, swim/install.json).
    for kind, package in (("img", file.rpartition(":")[2]), ("pkg", f"cat9k-rpbase.{version}.SPA.pkg")):
        if package:
            info = tree.below(entry, "install-package-state-info")
            tree.leaves(info, package_type=f"install-pkg-{kind}", pkg_dir=_FLASH_DIRECTORY, pkg_name=package)
            tree.leaves(info, package_state=f"install-state-{_PACKAGE_STATES[state]}")


def _moment(device: dict[str, Any], at: float) -> str:
    """As the clock of the device tells it."""
    told = datetime.fromtimestamp(at + device.get("gnoi", {}).get("clockOffsetS", 0.0), UTC)
    return told.isoformat(timespec="milliseconds")


def _packages(device: dict[str, Any], number: int) -> list[tuple[str, str, str]]:
    """Version, state and file of what one supervisor has; where each is installed on its own, the standby has its own list."""
    gnoi = device.get("gnoi", {})
    if number == 0 or gnoi.get("layout") != "individual":
        return [(each["version"], _version_state(device, each), each["file"]) for each in device["packages"]]
    running, coming = (device["supervisors"][number][name] for name in ("running", "next"))
    kept = "committed" if running == device["committed"] else "active"
    left = {each["version"] for each in device["packages"] if each["state"] == "inactive"}
    states = {version: "inactive" if version in left else "added" for version in gnoi["standbyVersions"]}
    states |= {coming: "pending"} | {running: kept}
    return [(version, state, f"stby-flash:cat9k_iosxe.{version}.SPA.bin") for version, state in states.items()]


def _list_member_packages(device: dict[str, Any], member: dict[str, Any]) -> list[tuple[str, str, str]]:
    if member["staysOn"]:
        return [(member["staysOn"], "committed", "")]
    return _packages(device, 0)


def _version_state(device: dict[str, Any], package: dict[str, Any]) -> str:
    version = package["version"]
    if version == device["running"]:
        return "committed" if version == device["committed"] else "active"
    if version == device["pending"]:
        return "pending"
    return "added" if package["state"] == "added" else "inactive"


def _filesystems(device: dict[str, Any]) -> etree._Element:
    tree = _Tree("platform-software-oper", "cisco-platform-software")
    for slot, supervisor in enumerate(device["supervisors"]):
        place = tree.below(tree.root, "q-filesystem")
        # Chassis -1, where install-oper says 1; the flash of a further member is named like flash-2: (nautobot-upgrades).
        tree.leaves(place, fru="fru-rp", slot=slot, bay=0, chassis=-1)
        partitions = [("flash:", supervisor), ("crashinfo:", supervisor)]
        partitions += [(f"flash-{member['number']}:", member) for member in _list_members(device) if slot == 0]
        for name, owner in partitions:
            # Kilobytes (cisco-virtual-kubelet, swim/flash.json).
            total, free = owner["flashTotal"] // 1024, owner["flashFree"] // 1024
            partition = tree.below(place, "partitions")
            tree.leaves(partition, name=name, total_size=total, used_size=total - free)
            tree.leaves(partition, is_primary=str(name == "flash:").lower(), is_writable="true")
    return tree.root


def _hardware(device: dict[str, Any], now: float) -> etree._Element:
    tree = _Tree("device-hardware-oper", "device-hardware-data")
    hardware = tree.below(tree.root, "device-hardware")
    unsaved = str(device["runningConfig"] != device["startupConfig"]).lower()
    tree.leaves(tree.below(hardware, "device-system-data"), current_time=_moment(device, now), unsaved_config=unsaved)
    # One chassis for each member of a stack or StackWise Virtual pair (nautobot-upgrades).
    members = [("chassis", member["serial"]) for member in (device, *_list_members(device))]
    for index, (kind, serial) in enumerate((*members, ("flash", "FLASH-0001"))):
        item = tree.below(hardware, "device-inventory")
        tree.leaves(item, hw_type=f"hw-type-{kind}", hw_dev_index=index)
        tree.leaves(item, part_number=device["platform"], serial_number=serial)
    return tree.root


def _apps(device: dict[str, Any]) -> etree._Element:
    tree = _Tree("app-hosting-oper", "app-hosting-oper-data")
    for app in device["apps"]:
        if app["state"]:
            entry = tree.below(tree.root, "app")
            tree.leaves(entry, name=app["name"])
            tree.leaves(tree.below(entry, "details"), state=app["state"])
    return tree.root


def _app_configuration(device: dict[str, Any]) -> etree._Element:
    tree = _Tree("app-hosting-cfg", "app-hosting-cfg-data")
    apps = tree.below(tree.root, "apps")
    for app in device["apps"]:
        if app["configured"]:
            tree.leaves(tree.below(apps, "app"), application_name=app["name"])
    return tree.root
