"""Parses the XML of the Cisco-IOS-XE operational models into driver-independent types. No I/O.

A list entry without its key, an unreadable leaf or a missing required container is recorded as a gap in the reading.
A device omits empty containers, so those of neighbours and applications may be absent.
"""

import re
from collections.abc import Collection, Iterator, Set
from dataclasses import replace
from datetime import datetime
from typing import Final

from lxml import etree

from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.access.operational.discovery import (
    classify_cdp,
    classify_lldp,
    join_protocols,
    read_cdp_capability,
    read_lldp_capability,
    select_port_name,
)
from gitops_ctl.devices.access.operational.install import InstallAdd, InstallHistory, get_basename
from gitops_ctl.devices.access.operational.leaves import GapReader, XmlTrees, get_leaf, iter_entries, walk_entries
from gitops_ctl.devices.access.operational.model import (
    BootMode,
    Connectivity,
    DeviceReading,
    Flash,
    HostedApps,
    InstallState,
    ObservedInterface,
    ObservedNeighbor,
    Platform,
    SavedConfiguration,
    SoftwareVersion,
    VersionState,
)
from gitops_ctl.devices.model.interfaces import split_interface
from gitops_ctl.devices.model.neighbors import (
    NeighborRole,
    select_addresses,
)
from gitops_ctl.devices.model.versions import parse_named_release, restore_letter

NOT_IN_MODEL: Final = ("unknown-element", "unknown-namespace")
"""The error tags with which a device refuses a node that its models lack."""
MODELS: Final = "http://cisco.com/ns/yang/Cisco-IOS-XE-"
DISCOVERY_FILTERS: Final = {
    "cdp-oper": "<cdp-neighbor-details{ns}><cdp-neighbor-detail><device-id/><device-name/><local-intf-name/>"
    "<port-id/><capability/><platform-name/><mgmt-address/><ip-address/><ipv6-address/><neighbor-identifier/>"
    "</cdp-neighbor-detail></cdp-neighbor-details>",
    "lldp-oper": "<lldp-entries{ns}><lldp-intf-details><if-name/><lldp-neighbor-details/></lldp-intf-details>"
    "</lldp-entries>",
}
"""What `parse_neighbors` reads, by model."""
_RATE_SOURCE: Final = "cisco-ios-xe-interfaces-oper:statistics-kbps"
_VERSION_STATES: Final = {
    "provisioned-committed": VersionState.COMMITTED,
    "provisioned-uncommitted": VersionState.UNCOMMITTED,
    "in-progress": VersionState.PENDING,
    "installed": VersionState.ADDED,
    "present": VersionState.PRESENT,
    "invalid": VersionState.INVALID,
    "unknown": VersionState.UNKNOWN,
}
_UNUSED: Final = (VersionState.PRESENT, VersionState.INVALID, VersionState.UNKNOWN)
_BOOTED: Final = re.compile(r"Version ([0-9]+\.[0-9]+\.[0-9]+[a-z0-9]*)")
_RUNNING: Final = (VersionState.COMMITTED, VersionState.UNCOMMITTED)
_MEMBER_FLASH: Final = re.compile(r"(?:boot)?flash(?:[-:][0-9]+)+:?|stby-bootflash:?")
"""The flash of another stack member, such as `flash-2:`, or of the standby supervisor."""
_SUCCEEDED: Final = ("install-op-succ", "install-op-marked-succ")
_UNFINISHED: Final = "op-not-complete"
_VERSION: Final = "install-version-info"
_IMAGE: Final = "install-pkg-img"


class LeafReader(GapReader):
    """A `GapReader` that also finds the top-level containers of the Cisco-IOS-XE models."""

    def find_container(self, trees: XmlTrees, model: str, name: str) -> etree._Element | None:
        """Return the top-level container of a model, or None if it is absent."""
        matches = [container for container in trees if container.tag == f"{{{MODELS}{model}}}{name}"]
        return matches[0] if matches else None

    def require_container(self, trees: XmlTrees, model: str, name: str) -> etree._Element | None:
        container = self.find_container(trees, model, name)
        if container is None:
            self.add_gap(f"{name} is missing")
        return container


def parse_connectivity(trees: XmlTrees) -> DeviceReading[Connectivity]:
    """Parse the interfaces with their rates, and the CDP and LLDP neighbours."""
    reader = LeafReader()
    interfaces = reader.require_container(trees, "interfaces-oper", "interfaces")
    parsed = [_parse_interface(reader, entry) for entry in iter_entries(interfaces, "interface")]
    if interfaces is not None and not parsed:
        reader.add_gap("interfaces is empty")
    ports = sorted((item for item in parsed if item is not None), key=lambda item: item.name)
    neighbors = tuple(dict.fromkeys(parse_neighbors(reader, trees, {port.name for port in ports})))
    return DeviceReading(Connectivity(tuple(ports), neighbors, _RATE_SOURCE), tuple(reader.gaps))


def _parse_interface(reader: LeafReader, entry: etree._Element) -> ObservedInterface | None:
    name = reader.read_str(entry, "name", subject="an interface")
    state = reader.read_str(entry, "oper-status", subject=name or "an interface")
    if not name or not state:
        return None
    ingress, egress = (_read_rate(reader, entry, f"statistics/{leaf}", name) for leaf in ("rx-kbps", "tx-kbps"))
    return ObservedInterface(
        name,
        state == "if-oper-state-ready",
        reader.read_int(entry, "speed", subject=name, required=False),
        ingress,
        egress,
    )


def _read_rate(reader: LeafReader, entry: etree._Element, path: str, name: str) -> int | None:
    rate = reader.read_int(entry, path, subject=name, required=False)
    return None if rate is None else rate * 1000


def parse_neighbors(reader: LeafReader, trees: XmlTrees, interfaces: Collection[str]) -> tuple[ObservedNeighbor, ...]:
    """Parse the CDP and LLDP neighbours. An abbreviated port gets its full name from `interfaces`."""
    full_names = {abbreviate_interface(name): name for name in sorted(interfaces)}

    def expand(neighbor: ObservedNeighbor) -> ObservedNeighbor:
        if neighbor.interface in interfaces:
            return neighbor
        return replace(neighbor, interface=full_names.get(abbreviate_interface(neighbor.interface), neighbor.interface))

    cdp = _parse_cdp_neighbors(reader, trees)
    lldp = _parse_lldp_neighbors(reader, trees)
    return join_protocols(map(expand, cdp), map(expand, lldp))


def abbreviate_interface(interface: str) -> tuple[str, str]:
    """Return what the full name of an interface has in common with its abbreviations."""
    kind, number = split_interface(interface)
    return kind[:2], number


def _parse_cdp_neighbors(reader: LeafReader, trees: XmlTrees) -> Iterator[ObservedNeighbor]:
    container = reader.find_container(trees, "cdp-oper", "cdp-neighbor-details")
    for entry in iter_entries(container, "cdp-neighbor-detail"):
        name = reader.read_str(entry, "device-name", subject="a CDP neighbour")
        interface = reader.read_str(entry, "local-intf-name", subject=f"CDP neighbour {name}")
        if name and interface:
            role = classify_cdp(get_leaf(entry, "capability"), get_leaf(entry, "platform-name"))
            # The identifier has the form `PID:C9300-24UX,VID:A0,SN:FOC0000A0AA`.
            serial = get_leaf(entry, "neighbor-identifier").partition("SN:")[2].strip()
            addresses = select_addresses(get_leaf(entry, f"{kind}-address") for kind in ("mgmt", "ip", "ipv6"))
            port = get_leaf(entry, "port-id")
            capability = read_cdp_capability(get_leaf(entry, "capability"))
            yield ObservedNeighbor(
                "cdp",
                name,
                interface,
                role=role,
                serial=serial,
                addresses=addresses,
                remote_interface=port,
                capability=capability,
            )


def _parse_lldp_neighbors(reader: LeafReader, trees: XmlTrees) -> Iterator[ObservedNeighbor]:
    container = reader.find_container(trees, "lldp-oper", "lldp-entries")
    for details in iter_entries(container, "lldp-intf-details"):
        interface = reader.read_str(details, "if-name", subject="an LLDP entry")
        for entry in iter_entries(details, "lldp-neighbor-details"):
            name = get_leaf(entry, "system-name") or reader.read_str(entry, "chassis-id", subject="an LLDP neighbour")
            if name and interface:
                addresses = select_addresses(get_leaf(item, "mgmt-addr") for item in iter_entries(entry, "mgmt-addrs"))
                enabled = {etree.QName(leaf).localname for leaf in walk_entries(entry, "enabled-capabilities/*")}
                role = _read_lldp_role(entry, enabled)
                capability = read_lldp_capability(enabled)
                port = select_port_name(get_leaf(entry, "port-id"))
                yield ObservedNeighbor(
                    "lldp",
                    name,
                    interface,
                    role=role,
                    addresses=addresses,
                    remote_interface=port,
                    capability=capability,
                )


def _read_lldp_role(entry: etree._Element, capabilities: Set[str]) -> NeighborRole:
    repeats_chassis = get_leaf(entry, "port-id") == get_leaf(entry, "chassis-id")
    has_mac_port = repeats_chassis or get_leaf(entry, "port-id-type") == "port-mac"
    return classify_lldp(capabilities, get_leaf(entry, "system-desc"), has_mac_port=has_mac_port)


def parse_install_state(trees: XmlTrees) -> DeviceReading[InstallState]:
    """Parse the software versions and the install activity of all supervisors into one state.

    The reading has a gap if they disagree about the running version, the boot mode or the state of a version.
    """
    reader = LeafReader()
    container = reader.require_container(trees, "install-oper", "install-oper-data")
    locations = [
        _parse_location(reader, entry)
        for entry in iter_entries(container, "install-location-information")
        if _is_supervisor(reader, entry, subject="a location of install-oper-data")
    ]
    if container is not None and not locations:
        reader.add_gap("install-oper-data has no location")
    if not locations:
        return DeviceReading(InstallState(), tuple(reader.gaps))

    # Each member of a stack installs for itself. What the others report proves nothing about one that is missing.
    # A stack member has one supervisor, so the counts can be compared. Without an inventory, none counts as missing.
    hardware = reader.find_container(trees, "device-hardware-oper", "device-hardware-data")
    members = _list_serials(hardware)
    if len(locations) < len(members):
        reader.add_gap(f"install-oper-data covers {len(locations)} of {len(members)} stack members")
    running = _get_common_value(reader, "running version", [location.running for location in locations], "")
    mode = _get_common_value(reader, "boot mode", [location.mode for location in locations], BootMode.UNKNOWN)

    # A version that only some supervisors list is `partial`: an install on the first is no proof for the second.
    listed = [{version.name for version in location.versions} for location in locations]
    everywhere = frozenset[str].intersection(*map(frozenset, listed))
    # The install manager can omit the letter of a release, as in 17.9.4a. The text of `show version` has it.
    booted = _BOOTED.search(_get_system_leaf(hardware, "software-version"))

    # The least safe supervisor decides: all must be committed, and one operation or timer is enough.
    state = InstallState(
        running=running,
        committed=bool(running) and all(location.committed for location in locations),
        versions=_name_booted(_merge_versions(reader, locations), running, booted[1] if booted else ""),
        operation=any(location.operation for location in locations),
        timer=any(location.timer for location in locations),
        mode=mode,
        supervisors=len(locations),
        partial=frozenset().union(*listed) - everywhere,
        members=members,
        booted=booted[1] if booted else "",
        timer_ends_at=min((item.timer_ends_at for item in locations if item.timer_ends_at), default=None),
        now=_parse_time(_get_system_leaf(hardware, "current-time")),
    )
    return DeviceReading(state, tuple(reader.gaps))


def _name_booted(versions: tuple[SoftwareVersion, ...], running: str, booted: str) -> tuple[SoftwareVersion, ...]:
    """Give the running version the letter of the booted release, if the install manager omits it."""
    lettered = restore_letter(running, [booted])
    return tuple(
        replace(item, lettered_name=lettered) if lettered and item.name == running else item for item in versions
    )


def _get_system_leaf(hardware: etree._Element | None, name: str) -> str:
    return "" if hardware is None else get_leaf(hardware, f"device-hardware/device-system-data/{name}")


def _merge_versions(reader: LeafReader, locations: list[InstallState]) -> tuple[SoftwareVersion, ...]:
    """Return the versions of all supervisors. They may differ in source files, and in what is left of unused versions."""
    versions: dict[tuple[str, VersionState], SoftwareVersion] = {}
    for location in locations:
        for version in location.versions:
            state = VersionState.PRESENT if version.state in _UNUSED else version.state
            versions.setdefault((version.name, state), version)
    if len({name for name, _ in versions}) != len(versions):
        reader.add_gap("the supervisors disagree about the state of a version")
    return tuple(versions[key] for key in sorted(versions))


def _parse_location(reader: LeafReader, entry: etree._Element) -> InstallState:
    subject = describe_location(entry)
    activity = reader.read_enum(
        entry,
        "oper-state/sys-activity",
        subject=subject,
        known=("no-activity", "install-in-progress", "issu-in-progress"),
    )
    versions = [
        _parse_version(reader, row, subject, is_idle=activity == "no-activity")
        for row in iter_entries(entry, "install-version-info")
    ]
    known = tuple(version for version in versions if version is not None)
    running = [version for version in known if version.state in _RUNNING]
    if len(running) != 1:
        reader.add_gap(f"{subject} reports {len(running)} running versions")
    is_committed = len(running) == 1 and running[0].state is VersionState.COMMITTED

    mode = reader.read_enum(entry, "oper-state/boot-mode", subject=subject, known=("install", "bundle"))
    return InstallState(
        running=running[0].name if len(running) == 1 else "",
        committed=is_committed,
        versions=known,
        operation=activity not in ("", "no-activity"),
        timer=_is_timer_running(reader, entry, is_committed=is_committed),
        timer_ends_at=_parse_time(get_leaf(entry, "oper-state/auto-abort-timer/end-time")),
        mode=BootMode(mode) if mode else BootMode.UNKNOWN,
    )


def _is_timer_running(reader: LeafReader, entry: etree._Element, *, is_committed: bool) -> bool:
    path = "oper-state/auto-abort-timer/state"
    if get_leaf(entry, path) in ("", "install-timer-state-unknown"):
        # An idle switch may answer so. Only an uncommitted version can be aborted.
        return not is_committed
    return reader.read_enum(entry, path, subject=describe_location(entry), known=("inactive", "active")) == "active"


def _parse_version(reader: LeafReader, row: etree._Element, subject: str, *, is_idle: bool) -> SoftwareVersion | None:
    base = reader.read_str(row, "version", subject=f"a version of {subject}")
    word = get_leaf(row, "current").removeprefix("install-version-state-")
    if next(iter_entries(row, "version-extension"), None) is None:
        # This is a list key: it may be empty, but is always present.
        reader.add_gap(f"version {base} of {subject} has no version-extension")
    name = get_version_name(row)
    state = _VERSION_STATES.get(word)
    if state is None:
        reader.add_gap(f"the state of version {name} is {word[:60] or 'missing'}")
    packages = {get_leaf(package, "package-state") for package in iter_entries(row, "install-package-state-info")}
    if state is VersionState.PENDING and is_idle and packages == {"install-state-added"}:
        # IOS-XE lists an added image as in-progress until it is activated; only its packages tell the two apart.
        state = VersionState.ADDED
    if not base or state is None:
        return None

    # A Catalyst 9400 lists 17.15.1a as 17.15.01. The names of the packages, unlike that of the image, are Cisco's.
    files = tuple(get_leaf(package, "pkg-name") for package in iter_entries(row, "install-package-state-info"))
    lettered = restore_letter(name, (parse_named_release(file) for file in files if file.endswith(".pkg")))
    return SoftwareVersion(name, state, get_leaf(row, "src-filename"), files, lettered)


def get_version_name(row: etree._Element) -> str:
    """Return the full name of a version, including its extension, which is a separate leaf."""
    base = get_leaf(row, "version")
    extension = get_leaf(row, "version-extension")
    return base if not extension or base.endswith(f".{extension}") else f"{base}.{extension}"


def parse_platform(trees: XmlTrees, declared: str = "") -> DeviceReading[Platform]:
    """Parse the serial number (see `parse_serial`) and the flash of each supervisor and stack member."""
    reader = LeafReader()
    serial = _choose_serial(reader, trees, declared)
    software = reader.require_container(trees, "platform-software-oper", "cisco-platform-software")
    locations = [
        location
        for location in iter_entries(software, "q-filesystem")
        if _is_supervisor(reader, location, subject="a file system")
    ]
    if software is not None and not locations:
        reader.add_gap("cisco-platform-software has no file system")
    flash = tuple(item for location in locations for item in _list_flash(reader, location))
    return DeviceReading(Platform(serial, flash), tuple(reader.gaps))


def parse_serial(trees: XmlTrees, declared: str = "") -> DeviceReading[str]:
    """Return the `declared` serial number if a chassis has it, ignoring case, and otherwise the first in sort order.

    Any member identifies a stack, because the active role and the order of the inventory can change with a reload.
    """
    reader = LeafReader()
    return DeviceReading(_choose_serial(reader, trees, declared), tuple(reader.gaps))


def parse_model(trees: XmlTrees, serial: str) -> DeviceReading[str]:
    """Return the product ID of the chassis with this serial number, or an empty string if there is none.

    Modules are ignored, because one may have the same serial number.
    """
    reader = LeafReader()
    hardware = reader.require_container(trees, "device-hardware-oper", "device-hardware-data")
    models = (
        get_leaf(item, "part-number")
        for part in iter_entries(hardware, "device-hardware")
        for item in iter_entries(part, "device-inventory")
        if get_leaf(item, "hw-type") == "hw-type-chassis" and get_leaf(item, "serial-number") == serial
    )
    return DeviceReading(next(models, ""), tuple(reader.gaps))


def _choose_serial(reader: LeafReader, trees: XmlTrees, declared: str) -> str:
    hardware = reader.require_container(trees, "device-hardware-oper", "device-hardware-data")
    serials = _list_serials(hardware)
    if hardware is not None and not serials:
        reader.add_gap("the inventory has no chassis with a serial-number")
    return next((serial for serial in serials if serial.lower() == declared.lower()), serials[0] if serials else "")


def _list_serials(hardware: etree._Element | None) -> tuple[str, ...]:
    inventory = [
        item for part in iter_entries(hardware, "device-hardware") for item in iter_entries(part, "device-inventory")
    ]
    serials = {get_leaf(item, "serial-number") for item in inventory if get_leaf(item, "hw-type") == "hw-type-chassis"}
    return tuple(sorted(serials - {""}))


def _list_flash(reader: LeafReader, location: etree._Element) -> Iterator[Flash]:
    """Yield the size and free space of a supervisor's primary flash, and of other members' flash mounted there."""
    subject = describe_location(location)
    writable = [part for part in iter_entries(location, "partitions") if get_leaf(part, "is-writable") == "true"]
    member_partitions = [part for part in writable if _MEMBER_FLASH.fullmatch(get_leaf(part, "name"))]
    primary = [part for part in writable if get_leaf(part, "is-primary") == "true" and part not in member_partitions]
    if len(primary) > 1 or not (primary or member_partitions):
        reader.add_gap(f"{subject} has {len(primary)} primary writable file systems")
        return
    for part in (*primary, *member_partitions):
        name = subject if part in primary else get_leaf(part, "name").rstrip(":")
        # The model reports kilobytes.
        total, used = (reader.read_int(part, leaf, subject=name) for leaf in ("total-size", "used-size"))
        if total is None or used is None:
            continue
        if used > total:
            reader.add_gap(f"{name} uses more flash than it has")
        else:
            yield Flash(name, total * 1024, (total - used) * 1024)


def parse_saved_configuration(trees: XmlTrees) -> DeviceReading[SavedConfiguration]:
    """Parse whether the running configuration is saved, from the device's `unsaved-config` flag.

    IOS-XE has no startup datastore to compare. A missing flag means unsaved, and is a gap in the reading.
    """
    reader = LeafReader()
    hardware = reader.require_container(trees, "device-hardware-oper", "device-hardware-data")
    unsaved = _get_system_leaf(hardware, "unsaved-config")
    if hardware is not None and unsaved not in ("true", "false"):
        reader.add_gap("device-system-data has no unsaved-config")
    return DeviceReading(SavedConfiguration(saved=unsaved == "false"), tuple(reader.gaps))


def parse_apps(operational: XmlTrees, configuration: XmlTrees) -> DeviceReading[HostedApps]:
    """Parse the names of the configured hosted applications, and the state of those that are on the device.

    A device that never had app hosting turned on has neither container.
    """
    reader = LeafReader()
    present = reader.find_container(operational, "app-hosting-oper", "app-hosting-oper-data")
    states = [
        (reader.read_str(app, "name", subject="an application"), get_leaf(app, "details/state"))
        for app in iter_entries(present, "app")
    ]
    configured = reader.find_container(configuration, "app-hosting-cfg", "app-hosting-cfg-data")
    names = [
        reader.read_str(app, "application-name", subject="a configured application")
        for apps in iter_entries(configured, "apps")
        for app in iter_entries(apps, "app")
    ]
    return DeviceReading(HostedApps(tuple(sorted(names)), tuple(sorted(states))), tuple(reader.gaps))


def _is_supervisor(reader: LeafReader, entry: etree._Element, *, subject: str) -> bool:
    """Return True if an install or file system entry is that of a supervisor (route processor).

    Line cards and forwarding processors have entries too, but get no separate install.
    """
    return reader.read_enum(entry, "fru", subject=subject, known=("rp", "fp", "cc", "fc", "bp")) == "rp"


def describe_location(entry: etree._Element) -> str:
    """Return `supervisor CHASSIS/SLOT` for an entry, which is the form of `Flash.location`."""
    return f"supervisor {get_leaf(entry, 'chassis') or '?'}/{get_leaf(entry, 'slot') or '?'}"


def _get_common_value[T: (str, BootMode)](reader: LeafReader, label: str, values: list[T], default: T) -> T:
    if len(set(values)) == 1:
        return values[0]
    reader.add_gap(f"the supervisors disagree about the {label}")
    return default


def parse_install_history(trees: XmlTrees) -> DeviceReading[InstallHistory]:
    """Parse the device's clock, its past `install add` operations, its versions' files and the operations' results."""
    reader = LeafReader()
    install = reader.require_container(trees, "install-oper", "install-oper-data")
    hardware = reader.require_container(trees, "device-hardware-oper", "device-hardware-data")
    now = _parse_time(_get_system_leaf(hardware, "current-time"))
    if hardware is not None and now is None:
        reader.add_gap("the device does not report its time")
    adds = [_parse_add(reader, row) for row in iter_entries(install, "install-oper-hist") if _get_added_file(row)]
    rows = [
        row
        for location in iter_entries(install, "install-location-information")
        for row in iter_entries(location, _VERSION)
    ]
    files = frozenset((get_version_name(row), file) for row in rows for file in _list_files(row))
    finished = (row for row in iter_entries(install, "install-oper-hist") if get_leaf(row, "op-done") != _UNFINISHED)
    results = frozenset((get_leaf(row, "op-uuid"), _has_succeeded(row)) for row in finished)
    history = InstallHistory(now, tuple(add for add in adds if add is not None), files, results)
    return DeviceReading(history, tuple(reader.gaps))


def _parse_add(reader: LeafReader, row: etree._Element) -> InstallAdd | None:
    started_at, ended_at = (_parse_time(get_leaf(row, leaf)) for leaf in ("start-time", "end-time"))
    if started_at is None or ended_at is None:
        reader.add_gap("an entry of the install history has no times")
        return None
    return InstallAdd(_get_added_file(row), started_at, ended_at, _has_succeeded(row))


def _has_succeeded(row: etree._Element) -> bool:
    return get_leaf(row, "op-status") in _SUCCEEDED and get_leaf(row, "op-done") == "op-complete"


def _list_files(row: etree._Element) -> set[str]:
    """Return the base names of a software version's source file and of its image packages.

    Both are needed, because a second `install add` may leave a shortened source name.
    """
    packages = iter_entries(row, "install-package-state-info")
    images = (get_leaf(package, "pkg-name") for package in packages if get_leaf(package, "package-type") == _IMAGE)
    return {get_basename(name) for name in (get_leaf(row, "src-filename"), *images) if get_basename(name)}


def _get_added_file(row: etree._Element) -> str:
    return get_basename(get_leaf(row, "add-param/dest-filename"))


def _parse_time(text: str) -> datetime | None:
    try:
        return from_rfc3339(text)
    except ValueError:
        return None
