"""Plans a twin for each backup: a switch with the configuration of the text."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any, Final

from lxml import etree

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.core.system.forks import count_processes, map_slices
from gitops_ctl.devices.access.config_text.backups import Backup
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import KeyOrigin
from gitops_ctl.devices.drivers.iosxe.config.ports import add_hidden_ports, list_ports
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxe.config.summary.switch import read_switch
from gitops_ctl.devices.drivers.iosxe.config.text.comparison import TextOnlyLine, list_text_only
from gitops_ctl.devices.drivers.iosxe.config.text.hidden import read_hidden_ports
from gitops_ctl.devices.drivers.iosxe.config.tickets.explain import look_up_commands
from gitops_ctl.devices.yang.data.leaves import walk_leaves
from gitops_ctl.devices.yang.tables.engine import validate_configuration
from gitops_ctl.documents.nac.secrets import find_secret_key
from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.workflows.twins.cabling.records import TwinPorts
from gitops_ctl.workflows.twins.seed import invent_secrets, render_seed

_FILES_PER_PROCESS: Final = 4
_NEWEST_RELEASE: Final = "17.18"


@dataclass(frozen=True, slots=True)
class SwitchTwin:
    """What NETCONF would show of the switch of a backup, and the lines of the text that it would not.

    Attributes:
        native: its configuration, as XML.
        origins: the line of the text for each key of its data.
    """

    backup: Backup
    profile: Profile
    native: str = field(repr=False)
    left_out: Sequence[TextOnlyLine]
    ports: TwinPorts
    origins: Sequence[KeyOrigin]


def plan_twins(backups: Sequence[Backup]) -> list[SwitchTwin | str]:
    """Return for each backup, in order, its twin or why it has none."""
    processes = count_processes(len(backups) // _FILES_PER_PROCESS)
    return map_slices(lambda part: list(map(_try_twin, part)), backups, processes=processes)


def _try_twin(backup: Backup) -> SwitchTwin | str:
    try:
        return plan_twin(backup)
    except Refused as error:
        return error.message


def plan_twin(backup: Backup) -> SwitchTwin:
    """Return the twin of a backup. It has made-up secrets, and none of the text. Raises Refused if that is too large."""
    saved = backup.configuration
    profile = Profile(saved.release or _NEWEST_RELEASE, saved.platform)
    lookup = look_up_commands(saved.text, guesses_parents=False, profile=profile)
    configuration = dict(lookup.configuration)
    _drop_unsupported(configuration, profile)
    native = render_seed(configuration, profile, invent_secrets(configuration, find_secrets(configuration), profile))

    root = etree.fromstring(native)
    left_out = list_text_only(saved.text, root, profile, lookup.lines)
    interfaces = {
        etree.QName(entry).localname + entry.findtext("{*}name", ""): entry
        for entry in root.iterfind("{*}interface/*[{*}name]")
    }

    # The cabling also depends on the ports whose type has no layer 2 settings in the model.
    hidden_ports, _lines = read_hidden_ports([line.path for line in left_out])
    whole = add_hidden_ports(configuration, hidden_ports)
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
    return SwitchTwin(backup, profile, native, left_out, ports, lookup.origins)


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


def find_secrets(configuration: JsonObject) -> dict[str, str]:
    """Return the key of each `!env` reference, by its JSON pointer."""
    keys = {leaf.pointer: find_secret_key(str(leaf.value)) for leaf in walk_leaves(configuration)}
    return {pointer: key for pointer, key in keys.items() if key}


def _drop_unsupported(configuration: dict[str, Any], profile: Profile) -> None:
    """Remove the values that the model of this release and platform does not take, and those that need them."""
    while True:
        found = validate_configuration(configuration, profile, secret_pointers=find_secrets(configuration))
        pointers = {tuple(parse_pointer(item.pointer)) for item in found if item.severity == "error"}
        if not pointers:
            return
        # Later items go first, so that the positions of the others stay.
        for steps in sorted(pointers, key=_order_steps, reverse=True):
            _remove_value(configuration, steps)


def _order_steps(steps: Sequence[str]) -> list[str]:
    return [step.zfill(9) for step in steps]


def _remove_value(parent: Any, steps: Sequence[str]) -> None:
    """Remove the value at a path. If there is none, as for a missing key, remove the mapping that lacks it."""
    if not steps:
        parent.clear()
        return
    key = int(steps[0]) if isinstance(parent, list) else steps[0]
    child = parent[key]
    has_next = len(steps) > 1 and (isinstance(child, list) or (isinstance(child, dict) and steps[1] in child))
    if has_next:
        _remove_value(child, steps[1:])
    if not has_next or not child:
        del parent[key]
