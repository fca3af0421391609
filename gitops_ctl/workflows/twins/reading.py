"""Plans a twin for each backup: a switch with the configuration of the text."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Final

from lxml import etree

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.core.system.forks import count_processes, map_items
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.devices.access.config_text.backups import Backup
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import KeyOrigin
from gitops_ctl.devices.drivers.iosxe.config.ports import add_hidden_ports, list_ports
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxe.config.summary.switch import read_switch
from gitops_ctl.devices.drivers.iosxe.config.text.comparison import TextOnlyLine
from gitops_ctl.devices.drivers.iosxe.config.text.hidden import read_hidden_ports
from gitops_ctl.workflows.twins.assembly import read_text
from gitops_ctl.workflows.twins.cabling.records import TwinPorts

_FILES_PER_PROCESS: Final = 12
"""Each process reads for itself the blocks that the first file lacks."""
_NEWEST_RELEASE: Final = "17.18"


@dataclass(frozen=True, slots=True)
class SwitchTwin:
    """What NETCONF would show of the switch of a backup, and the lines of the text that it would not.

    Attributes:
        native: its configuration, as XML.
        imported: the data that an import of `native` gives.
        origins: the line of the text for each key of its data.
    """

    backup: Backup
    profile: Profile
    native: str = field(repr=False)
    imported: JsonObject = field(repr=False)
    left_out: Sequence[TextOnlyLine]
    ports: TwinPorts
    origins: Sequence[KeyOrigin]


def plan_twins(backups: Sequence[Backup], progress: ProgressDisplay) -> list[SwitchTwin | str]:
    """Return for each backup, in order, its twin or why it has none."""
    return map_backups(_try_twin, backups, progress)


@pause_gc()
def map_backups[Result](
    read: Callable[[Backup], Result], backups: Sequence[Backup], progress: ProgressDisplay
) -> list[Result]:
    """Read each backup, on several cores if there are many, and report the progress."""

    def report(done: int) -> None:
        progress.update("reading the configurations", done=done, total=len(backups))

    return map_items(read, backups, report, processes=count_processes(len(backups) // _FILES_PER_PROCESS))


def _try_twin(backup: Backup) -> SwitchTwin | str:
    try:
        return plan_twin(backup)
    except Refused as error:
        return error.message


def plan_twin(backup: Backup) -> SwitchTwin:
    """Return the twin of a backup. It has made-up secrets, and none of the text. Raises Refused if that is too large."""
    saved = backup.configuration
    profile = Profile(saved.release or _NEWEST_RELEASE, saved.platform)
    reading = read_text(saved.text, profile)
    root = reading.native
    interfaces = {
        etree.QName(entry).localname + entry.findtext("{*}name", ""): entry
        for entry in root.iterfind("{*}interface/*[{*}name]")
    }

    # The cabling also depends on the ports whose type has no layer 2 settings in the model.
    hidden_ports, _lines = read_hidden_ports([line.path for line in reading.left_out])
    whole = add_hidden_ports(reading.configuration, hidden_ports)
    addresses = root.iterfind("{*}interface/*/{*}ip/{*}address/{*}primary/{*}address")
    ports = TwinPorts(
        backup.name,
        saved.hostname,
        interfaces=tuple(interfaces),
        shut_ports=frozenset(name for name, entry in interfaces.items() if entry.find("{*}shutdown") is not None),
        trunks=tuple(_list_switch_trunks(whole)),
        channels={port.name: port.channel for port in list_ports(whole, "ethernets") if port.channel},
        addresses=tuple(leaf.text or "" for leaf in addresses),
        discovery=frozenset(_list_discovery(root)),
    )
    native = etree.tostring(root, encoding="unicode")
    return SwitchTwin(backup, profile, native, reading.imported, reading.left_out, ports, reading.origins)


def _list_switch_trunks(configuration: JsonObject) -> Iterator[str]:
    """Yield the trunks that are meant for a switch or router. PortFast or BPDU guard says that a host is on a port."""
    declared = {port.name: port.data for port in list_ports(configuration, "ethernets")}
    for name, port in read_switch(configuration).list_ports():
        spanning_tree = get_object(declared[name], "spanning_tree")
        has_portfast = port.is_edge_trunk or spanning_tree.get("portfast") or spanning_tree.get("portfast_edge")
        if port.mode == "trunk" and not has_portfast and not port.guards_trunk:
            yield name


def _list_discovery(native: etree._Element) -> Iterator[str]:
    if native.findtext("{*}cdp/{*}run-enable") != "false":
        yield "cdp"
    if native.find("{*}lldp/{*}run") is not None:
        yield "lldp"
