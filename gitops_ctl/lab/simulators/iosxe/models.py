"""The operational data of a device, covering the parts of the Cisco-IOS-XE models that gitops-ctl reads.

`make conformance` validates these trees against the models. Behavior that a model does not define cites one of these
sources:

- live-data: replies of Catalyst 9200 to 9800 in `releases/26.1.1/live-data/oper` of
  CiscoDevNet/cisco-ios-xe-openapi-swagger.
- cisco-virtual-kubelet: captures in `internal/drivers/iosxe/softwarelifecycle/testdata` of
  cisco-open/cisco-virtual-kubelet.
- nautobot-upgrades: `jobs/iosxe_upgrade.py` of bforejt/nautobot-upgrades, which records what its authors saw on
  devices.
- nautobot-testsuite: the `_lab` captures in `tests/fixtures` of bforejt/nautobot-testsuite.
"""

from collections import defaultdict
from collections.abc import Callable, Collection
from datetime import UTC, datetime
from functools import partial
from typing import Any

from lxml import etree

from gitops_ctl.lab.simulators.iosxe import flash
from gitops_ctl.lab.simulators.iosxe.protocol_models import PROTOCOLS
from gitops_ctl.lab.simulators.iosxe.state import spell_version
from gitops_ctl.lab.simulators.iosxe.xml_builder import CISCO, XmlBuilder

__all__ = ["CISCO", "build_configuration", "build_operational_data", "list_rommon", "sum_reserved"]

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
_LAST_TIME = 2**37
"""Stands for any later time, which a date could not hold."""
_FLASH_DIRECTORY = "/mnt/sd3/user"


def build_operational_data(
    device: dict[str, Any], *, now: float = 0.0, roots: Collection[str] | None = None
) -> list[etree._Element]:
    """Return a simulated switch's operational data as one XML tree per YANG model, in unspecified order.

    `now` is the time, to which the switch adds its clock offset. `roots` limits the result to these root elements.
    """
    builders: dict[str, Callable[[], etree._Element]] = {
        "interfaces": lambda: _build_interfaces(device),
        "cdp-neighbor-details": lambda: _build_cdp(device),
        "lldp-entries": lambda: _build_lldp(device),
        "matm-oper-data": lambda: _build_mac_table(device),
        "install-oper-data": lambda: _build_install(device),
        "cisco-platform-software": lambda: _build_filesystems(device),
        "device-hardware-data": lambda: _build_hardware(device, now),
    }
    # A device that never had app hosting turned on omits its container (live-data).
    if device.get("iox") or device["apps"]:
        builders["app-hosting-oper-data"] = partial(_build_apps, device)
    # A device omits the container of a protocol that it does not run.
    builders |= {name: partial(build, device[key]) for name, (key, build) in PROTOCOLS.items() if device.get(key)}
    return [build() for name, build in builders.items() if roots is None or name in roots]


def build_configuration(device: dict[str, Any], text: str) -> list[etree._Element]:
    """Return a switch's configuration as XML trees: those in `text`, and one for any hosted applications."""
    trees = list(etree.fromstring(f"<config>{text}</config>"))
    return trees + ([_build_app_configuration(device)] if any(app["configured"] for app in device["apps"]) else [])


def _build_interfaces(device: dict[str, Any]) -> etree._Element:
    xml = XmlBuilder("interfaces-oper", "interfaces")
    for record in device["interfaces"]:
        entry = xml.add_child(xml.root, "interface")
        state = "if-oper-state-ready" if record["oper"] == "up" else "if-oper-state-no-pass"
        xml.add_leaves(entry, name=record["name"], interface_type="iana-iftype-ethernet-csmacd", oper_status=state)
        xml.add_leaves(entry, admin_status="if-state-down" if record["oper"] == "shut" else "if-state-up")
        xml.add_leaves(entry, speed=record["speed"], ipv4=record.get("address", "0.0.0.0"))  # noqa: S104
        if "disabledPorts" in device:  # a Catalyst has this for each port (nautobot-testsuite)
            xml.add_child(entry, "intf-ext-state-support")
            error = "disable" if record["oper"] == "disabled" else "none"
            xml.add_path(entry, "intf-ext-state", error_type=f"port-error-{error}")
        xml.add_leaves(xml.add_child(entry, "statistics"), rx_kbps=record["inKbps"], tx_kbps=record["outKbps"])
    return xml.root


def _build_cdp(device: dict[str, Any]) -> etree._Element:
    xml = XmlBuilder("cdp-oper", "cdp-neighbor-details")
    for number, record in enumerate(device["cdp"], start=1):
        entry = xml.add_child(xml.root, "cdp-neighbor-detail")
        xml.add_leaves(entry, device_id=number, device_name=record["id"], local_intf_name=record["interface"])
        if record.get("port"):
            xml.add_leaves(entry, port_id=record["port"])
        xml.add_leaves(entry, capability=record.get("capability", "Router Switch IGMP "))
        xml.add_leaves(entry, platform_name=record.get("platform", "cisco C9300-48P"))
        for address in record.get("addresses", ()):
            leaves = ("ipv6_address",) if ":" in address else ("mgmt_address", "ip_address")
            xml.add_leaves(entry, **dict.fromkeys(leaves, address))
        if "serial" in record:
            xml.add_leaves(entry, neighbor_identifier=f"PID:C9300-48P,VID:V01,SN:{record['serial']}")
    return xml.root


def _build_lldp(device: dict[str, Any]) -> etree._Element:
    xml = XmlBuilder("lldp-oper", "lldp-entries")
    for record in device["lldp"]:
        details = xml.add_child(xml.root, "lldp-intf-details")
        xml.add_leaves(details, if_name=record["interface"])
        neighbor = xml.add_child(details, "lldp-neighbor-details")
        xml.add_leaves(neighbor, identifier=1, chassis_id="0200.0000.0001", system_name=record["id"])
        xml.add_leaves(neighbor, port_id=record.get("port", "1"))
        for address in record.get("addresses", ()):
            xml.add_leaves(xml.add_child(neighbor, "mgmt-addrs"), mgmt_addr=address)
        xml.add_path(neighbor, "enabled-capabilities", **dict.fromkeys(record.get("roles", ("bridge",))))
    return xml.root


def _build_mac_table(device: dict[str, Any]) -> etree._Element:
    """List the hosts by VLAN, and the switch's own address for CDP in a table that has the number 1 too (live-data)."""
    xml = XmlBuilder("matm-oper", "matm-oper-data")
    tables: dict[tuple[str, int], list[dict[str, Any]]] = defaultdict(list)
    for number, record in enumerate(device.get("macTable", ())):
        mac = "02:00:" + number.to_bytes(4).hex(":")
        tables["mat-vlan", record["vlan"]].append({"mac": mac, "mat_addr_type": record["type"], "port": record["port"]})
    tables["mat-vlan-independent", 1].append({"mac": "01:00:0c:cc:cc:cc", "mat_addr_type": "static", "port": "CPU"})

    for (kind, vlan), entries in tables.items():
        table = xml.add_path(xml.root, "matm-table", table_type=kind, vlan_id_number=vlan)
        for entry in entries:
            xml.add_leaves(xml.add_child(table, "matm-mac-entry"), table_type=kind, vlan_id_number=vlan, **entry)
    return xml.root


def _list_members(device: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the additional stack members that have joined."""
    return [member for member in device.get("members", ()) if member["joinsAt"] is None]


def _build_install(device: dict[str, Any]) -> etree._Element:
    xml = XmlBuilder("install-oper", "install-oper-data")
    locations = [(1, slot, _list_packages(device, slot)) for slot, _ in enumerate(device["supervisors"])]
    # Each stack member has its own location (nautobot-upgrades).
    locations += [(member["number"], 0, _list_member_packages(device, member)) for member in _list_members(device)]
    for chassis, slot, packages in locations:
        location = xml.add_child(xml.root, "install-location-information")
        xml.add_leaves(location, fru="fru-rp", slot=slot, bay=0, chassis=chassis)
        if (chassis, slot) == (1, 0):
            _add_software_files(xml, location, device)
        for name, state, file in packages:
            entry = _add_version(xml, location, spell_version(device, name), state=state, file=file)
            _add_package_states(xml, entry, name, state=state, file=file)
        oper = xml.add_child(location, "oper-state")
        timer = xml.add_child(oper, "auto-abort-timer")
        if running := device["autoAbort"]:
            xml.add_leaves(
                timer, state="install-timer-state-active", end_time=_format_time(device, running["deadline"])
            )
        else:
            xml.add_leaves(timer, state=f"install-timer-state-{device.get('idleTimer', 'inactive')}")
        busy = device["operation"] or device["committing"]
        xml.add_leaves(oper, sys_activity="install-install-in-progress" if busy else "install-no-activity")
        xml.add_leaves(oper, boot_mode=f"install-boot-mode-{device['mode']}")
    for number, record in enumerate(device.get("history", [])):
        entry = xml.add_child(xml.root, "install-oper-hist")
        xml.add_leaves(entry, start_time=_format_time(device, record["begun"]))
        xml.add_leaves(entry, op_uuid=record.get("uuid", f"00000000-0000-4000-9000-{number:012d}"), op_id=1)
        xml.add_leaves(entry, op_status=f"install-op-{record['status']}", op_done="op-complete")
        xml.add_leaves(entry, end_time=_format_time(device, record["ended"]))
        if record["file"]:
            xml.add_leaves(xml.add_child(entry, "add-param"), dest_filename=record["file"])
    return xml.root


def _add_software_files(xml: XmlBuilder, location: etree._Element, device: dict[str, Any]) -> None:
    """List each image and package at the top of flash with its size and version, even if unverified (live-data).

    No capture has an image that was never added, or one that is cut off.
    """
    for name, file in _list_files(device).items():
        header = file.get("header", {})
        if "/" in name or not (header or name.endswith(".bin")):
            continue
        entry = xml.add_path(location, "install-packages", pkg_dir=_FLASH_DIRECTORY, pkg_name=name, ios_dir="flash:")
        version = f"{spell_version(device, header['version'])}..IOSXE" if header else ""
        xml.add_path(entry, "pkg-data", version=version, pkg_size=flash.get_size(file))
        xml.add_leaves(entry, cisco_image_name=header.get("name", name), pkg_action="install-package-action-none")


def _list_files(device: dict[str, Any]) -> dict[str, Any]:
    """Return the files on the active supervisor's flash by name, with the packages of its versions."""
    packages = {
        flash.get_package_name(item["version"]): {
            "size": flash.get_packages_size(item),
            "header": {"version": item["version"]},
            "modified": item["addedAt"],
        }
        for item in device["packages"]
    }
    return {**packages, **device.get("files", {})}


def _add_version(xml: XmlBuilder, location: etree._Element, name: str, *, state: str, file: str) -> etree._Element:
    version, _, extension = name.rpartition(".")
    entry = xml.add_child(location, "install-version-info")
    xml.add_leaves(
        entry, version=version, version_extension=extension, current=f"install-version-state-{_STATES[state]}"
    )
    xml.add_leaves(entry, src_filename=file)
    return entry


def _add_package_states(xml: XmlBuilder, entry: etree._Element, name: str, *, state: str, file: str) -> None:
    # The image is listed beside the packages unpacked from it (cisco-virtual-kubelet, swim/install.json).
    for kind, package in (("img", file.rpartition(":")[2]), ("pkg", flash.get_package_name(name))):
        if package:
            info = xml.add_child(entry, "install-package-state-info")
            xml.add_leaves(info, package_type=f"install-pkg-{kind}", pkg_dir=_FLASH_DIRECTORY, pkg_name=package)
            xml.add_leaves(info, package_state=f"install-state-{_PACKAGE_STATES[state]}")


def _format_time(device: dict[str, Any], at: float) -> str:
    """Format a time as the device's clock would show it."""
    device_time = datetime.fromtimestamp(min(at, _LAST_TIME) + device.get("gnoi", {}).get("clockOffsetS", 0.0), UTC)
    return device_time.isoformat(timespec="milliseconds")


def _list_packages(device: dict[str, Any], number: int) -> list[tuple[str, str, str]]:
    """Return (version, state, file) for each software package on the supervisor `number`, where 0 is the active one.

    The standby has its own list only if the supervisors are installed individually.
    """
    gnoi = device.get("gnoi", {})
    if number == 0 or gnoi.get("layout") != "individual":
        listed = [(item["version"], _get_version_state(device, item), item["file"]) for item in device["packages"]]
        add = device["operation"] or {}
        is_adding = add.get("version") and all(version != add["version"] for version, _, _ in listed)
        return [*listed, (add["version"], "added", add["path"])] if is_adding else listed
    running, coming = (device["supervisors"][number][name] for name in ("running", "next"))
    kept = "committed" if running == device["committed"] else "active"
    left = {item["version"] for item in device["packages"] if item["state"] == "inactive"}
    states = {version: "inactive" if version in left else "added" for version in gnoi["standbyVersions"]}
    states |= {coming: "pending"} | {running: kept}
    return [(version, state, f"stby-flash:cat9k_iosxe.{version}.SPA.bin") for version, state in states.items()]


def _list_member_packages(device: dict[str, Any], member: dict[str, Any]) -> list[tuple[str, str, str]]:
    if member["staysOn"]:
        return [(member["staysOn"], "committed", "")]
    return _list_packages(device, 0)


def _get_version_state(device: dict[str, Any], package: dict[str, Any]) -> str:
    version = package["version"]
    if version == device["running"]:
        return "committed" if version == device["committed"] else "active"
    if version == device["pending"]:
        return "pending"
    return "added" if package["state"] == "added" else "inactive"


def _build_filesystems(device: dict[str, Any]) -> etree._Element:
    xml = XmlBuilder("platform-software-oper", "cisco-platform-software")
    for slot, supervisor in enumerate(device["supervisors"]):
        location = xml.add_child(xml.root, "q-filesystem")
        # Chassis -1, where install-oper says 1; the flash of a further member is named like flash-2: (nautobot-upgrades).
        xml.add_leaves(location, fru="fru-rp", slot=slot, bay=0, chassis=-1)
        partitions = [("flash:", supervisor), ("crashinfo:", supervisor)]
        partitions += [(f"flash-{member['number']}:", member) for member in _list_members(device) if slot == 0]
        for name, owner in partitions:
            # Kilobytes (cisco-virtual-kubelet, swim/flash.json).
            total = owner["flashTotal"] // 1024
            free = owner["flashFree"] // 1024
            partition = xml.add_child(location, "partitions")
            xml.add_leaves(partition, name=name, total_size=total, used_size=total - free)
            xml.add_leaves(partition, is_primary=str(name == "flash:").lower(), is_writable="true")
            if name == "flash:":
                _add_files(xml, partition, device, _list_files(device) if slot == 0 else {})
    return xml.root


def _add_files(xml: XmlBuilder, partition: etree._Element, device: dict[str, Any], files: dict[str, Any]) -> None:
    """Add `files` and `packages.conf` to the XML of a flash partition.

    Paths start with the mount point (cisco-virtual-kubelet, swim/flash.json).
    """
    # Sizes were in KB until the model's revision of July 2022.
    unit = 1024 if device["running"].startswith("17.08.") else 1
    for name, file in {"packages.conf": {"modified": 0}, **files}.items():
        entry = xml.add_child(partition, "partition-content")
        size = flash.get_size(file) // unit
        xml.add_leaves(entry, full_path=f"{flash.MOUNT}/{name}", size=size, type="file")
        xml.add_leaves(entry, modified_time=_format_time(device, file["modified"]))


def _build_hardware(device: dict[str, Any], now: float) -> etree._Element:
    xml = XmlBuilder("device-hardware-oper", "device-hardware-data")
    hardware = xml.add_child(xml.root, "device-hardware")
    unsaved = str(device["runningConfig"] != device["startupConfig"] or device.get("unsavedApps", False)).lower()
    system = xml.add_path(hardware, "device-system-data", current_time=_format_time(device, now))
    xml.add_leaves(system, boot_time=_format_time(device, device["bootTime"]), unsaved_config=unsaved)
    # Unlike the install manager, this spells the release 17.18.2 (live-data).
    release = ".".join(part.lstrip("0") or "0" for part in device["running"].split(".")[:3])
    product = "Cisco IOS Software [IOSXE], Catalyst L3 Switch Software (CAT9K_IOSXE)"
    xml.add_leaves(system, software_version=f"{product}, Version {release}, RELEASE SOFTWARE (fc2)")

    # One chassis for each member of a stack or StackWise Virtual pair (nautobot-upgrades).
    members = [("chassis", member["serial"]) for member in (device, *_list_members(device))]
    for index, (kind, serial) in enumerate((*members, ("emmc", device["serial"]), ("dram", ""))):
        item = xml.add_child(hardware, "device-inventory")
        xml.add_leaves(item, hw_type=f"hw-type-{kind}", hw_dev_index=index)
        xml.add_leaves(item, part_number=device["platform"], serial_number=serial)

    places = [(1, slot) for slot, _ in enumerate(device["supervisors"])]
    places += [(member["number"], 0) for member in _list_members(device)]
    for chassis, slot in places:
        keys = {"fru": "device-hardware-fru-rp", "slotnum": slot, "baynum": 0, "chassisnum": chassis}
        entity = xml.add_path(xml.root, "entity-information", **keys)
        if device.get("listsRommon", True):
            for name, value in list_rommon(device)[chassis].items():
                xml.add_path(entity, "rommon-entry", var_name=name, var_value=value)
        xml.add_path(entity, "cr-info", cr_next_hex=device.get("register", ""))
    return xml.root


def list_rommon(device: dict[str, Any]) -> dict[int, dict[str, str]]:
    """Return the ROMMON variables of each stack member, by its number. Many never had MANUAL_BOOT set (live-data)."""
    numbers = [1, *(member["number"] for member in _list_members(device))]
    defaults = {"BAUD": "9600", "BOOT": "flash:packages.conf;"}
    return {number: defaults | device.get("rommon", {}).get(str(number), {}) for number in numbers}


def _build_apps(device: dict[str, Any]) -> etree._Element:
    xml = XmlBuilder("app-hosting-oper", "app-hosting-oper-data")
    for number, app in enumerate(device["apps"], start=10):
        if app["state"]:
            entry = xml.add_child(xml.root, "app")
            xml.add_leaves(entry, name=app["name"])
            details = xml.add_child(entry, "details")
            xml.add_leaves(details, state=app["state"])
            xml.add_leaves(xml.add_child(details, "resource-reservation"), **app.get("reserved", {}))
            # A real device reports status 0 and no output if the application has no health check, or none has run.
            probe = device.get("iox", {}).get("probe", "passes") if app["state"] == "RUNNING" else "silent"
            xml.add_leaves(details, health_status=int(probe == "fails" and bool(app.get("probeOutput"))))
            xml.add_leaves(details, last_health_probe_output=app.get("probeOutput", "") if probe == "passes" else "")
            if app["state"] == "RUNNING":
                interface = xml.add_child(xml.add_child(entry, "network-interfaces"), "network-interface")
                xml.add_leaves(interface, mac_address=f"52:54:dd:00:00:{number:02x}", ipv4_address=f"192.0.2.{number}")
    if device.get("iox"):
        _add_iox(xml, device)
    return xml.root


def _add_iox(xml: XmlBuilder, device: dict[str, Any]) -> None:
    """Add to the operational data the resources of app hosting (IOx), its last failure, and whether it is enabled.

    The names are those of a capture (cisco-virtual-kubelet, tests/yang/operational/app-host-data.xml).
    """
    iox = device["iox"]
    left = {name: iox[name] - sum_reserved(device, name) for name in ("cpu", "memory", "disk")}
    resources = xml.add_child(xml.root, "app-resources")
    xml.add_leaves(resources, name="global")
    xml.add_leaves(
        xml.add_child(resources, "cpu"), name="system CPU", quota_unit=iox["cpu"], available_unit=left["cpu"]
    )
    xml.add_leaves(xml.add_child(resources, "memory"), name="memory", quota=iox["memory"], available=left["memory"])
    xml.add_leaves(
        xml.add_child(resources, "storage-device"), name="IOx persist-disk", quota=iox["disk"], available=left["disk"]
    )
    if failure := iox["failure"]:
        event = xml.add_child(xml.root, "app-notifications")
        xml.add_leaves(event, name="event", app_id=failure["app"], ev_type="im-app-install", status="im-app-fail")
        xml.add_leaves(event, message=failure["message"])
    xml.add_leaves(xml.add_child(xml.root, "app-globals"), iox_enabled=str(iox["enabled"]).lower())


def sum_reserved(device: dict[str, Any], resource: str) -> int:
    """Return how much `cpu`, `memory` or `disk` the activated applications hold."""
    return sum(app.get("reserved", {}).get(resource, 0) for app in device["apps"])


def _build_app_configuration(device: dict[str, Any]) -> etree._Element:
    xml = XmlBuilder("app-hosting-cfg", "app-hosting-cfg-data")
    apps = xml.add_child(xml.root, "apps")
    for app in device["apps"]:
        if app.get("config"):
            apps.append(etree.fromstring(app["config"]))
        elif app["configured"]:
            xml.add_leaves(xml.add_child(apps, "app"), application_name=app["name"])
    return xml.root
