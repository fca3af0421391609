"""Reads the operational and install state of an IOS-XE device: the driver's capabilities `STATE` and `INSTALL`.

Every query uses a subtree filter, so that replies stay small. A subtree that the device rejects, or returns in an
unusable form, gives a reading with a gap. A closed session raises, and the caller opens a new one.
"""

from collections.abc import Awaitable, Sequence
from typing import Final

from lxml import etree

from gitops_ctl.devices.access.netconf.client import NetconfRefused, NetconfReply, NetconfSession, UnusableResponse
from gitops_ctl.devices.access.operational.health import HealthEntry
from gitops_ctl.devices.access.operational.install import InstallHistory, get_basename
from gitops_ctl.devices.access.operational.leaves import XmlTrees
from gitops_ctl.devices.access.operational.model import (
    Addressing,
    Connectivity,
    DeviceReading,
    FlashFile,
    HostedApps,
    InstallState,
    Platform,
    SavedConfiguration,
    SoftwareFile,
)
from gitops_ctl.devices.drivers.iosxe.operational import health, routing
from gitops_ctl.devices.drivers.iosxe.operational.addressing import ADDRESSING_FILTER, parse_addressing
from gitops_ctl.devices.drivers.iosxe.operational.boot import VARIABLES, NextBoot, parse_next_boot
from gitops_ctl.devices.drivers.iosxe.operational.files import (
    add_package_details,
    build_files_filter,
    list_probe_paths,
    parse_flash_file,
    parse_software_files,
)
from gitops_ctl.devices.drivers.iosxe.operational.mac_table import MAC_TABLE_FILTER, parse_learned_vlans
from gitops_ctl.devices.drivers.iosxe.operational.parser import (
    DISCOVERY_FILTERS,
    MODELS,
    NOT_IN_MODEL,
    parse_apps,
    parse_connectivity,
    parse_install_history,
    parse_install_state,
    parse_model,
    parse_platform,
    parse_saved_configuration,
    parse_serial,
)
from gitops_ctl.devices.model.port_lists import LearnedVlans
from gitops_ctl.devices.model.routes import ObservedRouting, RouteNeed, RoutingScope

_FILTERS: Final = {
    "interfaces-oper": "<interfaces{ns}><interface><name/><oper-status/><speed/>"
    "<statistics><rx-kbps/><tx-kbps/></statistics></interface></interfaces>",
    **DISCOVERY_FILTERS,
    "install-oper": "<install-oper-data{ns}><install-location-information><fru/><slot/><bay/><chassis/>"
    "<install-version-info><version/><version-extension/><current/><src-filename/><install-package-state-info>"
    "<package-type/><pkg-dir/><pkg-name/><package-state/></install-package-state-info></install-version-info>"
    "<oper-state/></install-location-information></install-oper-data>",
    "platform-software-oper": "<cisco-platform-software{ns}><q-filesystem><fru/><slot/><bay/><chassis/>"
    "<partitions><name/><total-size/><used-size/><is-primary/><is-writable/></partitions></q-filesystem>"
    "</cisco-platform-software>",
    "device-hardware-oper": "<device-hardware-data{ns}><device-hardware><device-inventory><hw-type/><hw-dev-index/>"
    "<serial-number/></device-inventory></device-hardware></device-hardware-data>",
    "app-hosting-oper": "<app-hosting-oper-data{ns}/>",
    "app-hosting-cfg": "<app-hosting-cfg-data{ns}/>",
}
_UNSAVED_FILTER: Final = (
    "<device-hardware-data{ns}><device-hardware><device-system-data><unsaved-config/></device-system-data>"
    "</device-hardware></device-hardware-data>"
)
_PACKAGES_FILTER: Final = (
    "<install-oper-data{ns}><install-location-information><fru/><slot/><bay/><chassis/><install-packages/>"
    "</install-location-information></install-oper-data>"
)
_SYSTEM_FILTER: Final = _FILTERS["device-hardware-oper"].replace(
    "</device-inventory>",
    "</device-inventory><device-system-data><current-time/><software-version/></device-system-data>",
)
_ENTITY_FILTER: Final = "<device-hardware-data{ns}><entity-information/></device-hardware-data>"
_BOOT_FILTER: Final = (
    "<device-hardware-data{ns}><entity-information><fru/><slotnum/><baynum/><chassisnum/>"
    + "".join(f"<rommon-entry><var-name>{name}</var-name></rommon-entry>" for name in VARIABLES)
    + "<cr-info/></entity-information></device-hardware-data>"
)
"""It names each variable, because real switches also have variables that consist of arbitrary bytes."""
_HISTORY_FILTERS: Final = (
    (
        "install-oper",
        "<install-oper-data{ns}><install-location-information><fru/><slot/><bay/><chassis/><install-version-info><version/>"
        "<version-extension/><src-filename/><install-package-state-info><package-type/><pkg-dir/><pkg-name/>"
        "</install-package-state-info></install-version-info></install-location-information><install-oper-hist><op-uuid/>"
        "<op-id/><op-status/><op-done/><start-time/><end-time/><add-param><dest-filename/></add-param></install-oper-hist>"
        "</install-oper-data>",
    ),
    (
        "device-hardware-oper",
        "<device-hardware-data{ns}><device-hardware><device-system-data><current-time/></device-system-data>"
        "</device-hardware></device-hardware-data>",
    ),
)


async def read_connectivity(session: NetconfSession) -> DeviceReading[Connectivity]:
    """Read the interfaces with their rates, and the CDP and LLDP neighbours."""
    trees, error_text = await try_read(session.get(*_build_filters("interfaces-oper", "cdp-oper", "lldp-oper")))
    return _add_gap(parse_connectivity(trees), error_text)


async def read_addressing(session: NetconfSession) -> DeviceReading[Addressing]:
    """Read the host name, and the addresses of the interfaces and of their HSRP and VRRP groups."""
    trees, error_text = await try_read(session.get_config("running", _build_filter("native", ADDRESSING_FILTER)))
    return _add_gap(parse_addressing(trees), error_text)


async def read_learned_vlans(session: NetconfSession) -> DeviceReading[LearnedVlans]:
    """Read in which VLANs the switch has learned an address on each port."""
    trees, error_text = await try_read(session.get(_build_filter("matm-oper", MAC_TABLE_FILTER)), is_optional=True)
    return _add_gap(parse_learned_vlans(trees), error_text)


async def read_health(session: NetconfSession) -> DeviceReading[list[HealthEntry]]:
    """Read the neighbors of all protocols, and the interfaces."""
    return await health.read_health(session)


async def read_routing_scope(session: NetconfSession) -> RoutingScope:
    """Read the VRFs of a routing switch, and the servers that it names."""
    return await routing.read_routing_scope(session)


async def read_routing(session: NetconfSession, needs: Sequence[RouteNeed]) -> ObservedRouting:
    """Read the routing neighbors, and the routes to some needs."""
    return await routing.read_routing(session, needs)


async def read_install_state(session: NetconfSession) -> DeviceReading[InstallState]:
    """Read the state of the install manager and the present stack members."""
    hardware = _build_filter("device-hardware-oper", _SYSTEM_FILTER)
    trees, error_text = await try_read(session.get(*_build_filters("install-oper"), hardware))
    return _add_gap(parse_install_state(trees), error_text)


async def read_install_history(session: NetconfSession) -> DeviceReading[InstallHistory]:
    """Read the install history and the device's clock."""
    filters = [_build_filter(model, text) for model, text in _HISTORY_FILTERS]
    trees, error_text = await try_read(session.get(*filters))
    return _add_gap(parse_install_history(trees), error_text)


async def read_platform_info(session: NetconfSession, declared: str = "") -> DeviceReading[Platform]:
    """Read the chassis serial number, and the size and free space of each flash.

    In a stack, the serial number `declared` is returned if a member has it.
    """
    trees, error_text = await try_read(session.get(*_build_filters("device-hardware-oper", "platform-software-oper")))
    return _add_gap(parse_platform(trees, declared), error_text)


async def read_flash_file(session: NetconfSession, path: str) -> DeviceReading[FlashFile]:
    """Read the size and modification time of a file, and what the install manager knows about it.

    The file is asked for by its key. Only if that proves nothing is its partition listed.
    """
    packages = _build_filter("install-oper", _PACKAGES_FILTER)
    known, error_text = await try_read(session.get(*_build_filters("platform-software-oper"), packages))
    reading = _add_gap(parse_flash_file(known, path), error_text)

    probes = list_probe_paths(known, path)
    for keys in (probes, []) if probes else ([],):
        subtree = build_files_filter(known, path, keys)
        if subtree is None or reading.is_complete:
            break
        trees, error_text = await try_read(session.get(subtree))
        reading = _add_gap(parse_flash_file(trees, path), error_text)
    return DeviceReading(add_package_details(reading.value, known, get_basename(path)), reading.gaps)


async def read_software_files(session: NetconfSession) -> DeviceReading[tuple[SoftwareFile, ...]]:
    """Read the images, patches and packages on flash from the install manager, which lists no partition."""
    trees, error_text = await try_read(session.get(_build_filter("install-oper", _PACKAGES_FILTER)))
    return _add_gap(parse_software_files(trees), error_text)


async def read_next_boot(session: NetconfSession) -> DeviceReading[list[NextBoot]]:
    """Read the boot settings of each supervisor and stack member, as far as the release has them in its model."""
    trees, error_text = await try_read(session.get(_build_filter("device-hardware-oper", _BOOT_FILTER)))
    if error_text:
        # An older release may refuse the nodes that it lacks.
        request = session.get(_build_filter("device-hardware-oper", _ENTITY_FILTER))
        trees, error_text = await try_read(request, is_optional=True)
    return _add_gap(DeviceReading(parse_next_boot(trees)), error_text)


async def read_chassis_serial(session: NetconfSession, declared: str = "") -> DeviceReading[str]:
    """Read the chassis serial number; for a stack, that of the declared member if it is present."""
    trees, error_text = await try_read(session.get(*_build_filters("device-hardware-oper")))
    return _add_gap(parse_serial(trees, declared), error_text)


async def read_chassis_model(session: NetconfSession, serial: str = "") -> DeviceReading[str]:
    """Read the product ID of the chassis with this serial number. The members of a stack may differ."""
    subtree = _FILTERS["device-hardware-oper"].replace("<serial-number/>", "<part-number/><serial-number/>")
    trees, error_text = await try_read(session.get(_build_filter("device-hardware-oper", subtree)))
    return _add_gap(parse_model(trees, serial), error_text)


async def read_hosted_apps(session: NetconfSession) -> DeviceReading[HostedApps]:
    """Read the applications that are present or configured on the device."""
    present, configured, error_text = await read_app_trees(session)
    return _add_gap(parse_apps(present, configured), error_text)


async def read_app_trees(session: NetconfSession) -> tuple[XmlTrees, XmlTrees, str]:
    """Return the operational data and the configuration of app hosting, and the error if a read failed."""
    present, error_text = await try_read(session.get(*_build_filters("app-hosting-oper")), is_optional=True)
    configured, config_error_text = await try_read(
        session.get_config("running", *_build_filters("app-hosting-cfg")), is_optional=True
    )
    return present, configured, error_text or config_error_text


async def read_saved_configuration(session: NetconfSession) -> DeviceReading[SavedConfiguration]:
    """Read whether the running configuration is saved. An unreadable flag is a gap and means unsaved."""
    request = session.get(_build_filter("device-hardware-oper", _UNSAVED_FILTER))
    trees, error_text = await try_read(request, is_optional=True)
    reading = parse_saved_configuration(trees)
    if error_text or reading.is_complete:
        return _add_gap(reading, error_text)
    return DeviceReading(SavedConfiguration(saved=False, lacks_flag=True), reading.gaps)


def _build_filters(*models: str) -> list[etree._Element]:
    return [_build_filter(model, _FILTERS[model]) for model in models]


def _build_filter(model: str, text: str) -> etree._Element:
    return etree.fromstring(text.replace("{ns}", f' xmlns="{MODELS}{model}"'))


async def try_read(request: Awaitable[NetconfReply], *, is_optional: bool = False) -> tuple[XmlTrees, str]:
    """Await a NETCONF request. Return its data and "", or no data and the message if it is refused or unusable.

    With `is_optional`, a device whose models lack the requested nodes has no data, which is no error.
    """
    try:
        return (await request).data, ""
    except NetconfRefused as error:
        if is_optional and all(item.tag in NOT_IN_MODEL for item in error.errors):
            return (), ""
        return (), error.message
    except UnusableResponse as error:
        return (), error.message


def _add_gap[T](reading: DeviceReading[T], error_text: str) -> DeviceReading[T]:
    return DeviceReading(reading.value, (error_text, *reading.gaps)) if error_text else reading
