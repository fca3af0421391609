"""Says which cables a folder of backups gives and which it lacks, as text and as JSON."""

from collections.abc import Iterator, Sequence
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.model.interfaces import shorten_interface
from gitops_ctl.devices.model.neighbors import NeighborRole
from gitops_ctl.workflows.twins.cabling.records import ProblemKind, TwinCabling, TwinPorts

_CABLE_KEYS: Final = ("device", "interface", "neighbor", "remoteInterface")
_MAX_SHOWN: Final = 20


def describe_cabling(twins: Sequence[TwinPorts], cabling: TwinCabling) -> Iterator[str]:
    """Yield how many cables were found, which switches have none, and the input that had no effect."""
    others = [item for neighbors in cabling.outside.values() for item in neighbors]
    routers = [item.name for item in others if item.role == NeighborRole.NETWORK]
    hosts = len(others) - len(routers)
    yield (
        f"Cables: {len(cabling.cables)} between these switches, {len(routers)} to other switches or routers, "
        f"{hosts} to hosts."
    )
    if routers:
        yield f"  No backup, so taken for a switch or router that is not managed: {format_list(sorted(set(routers)))}"

    if alone := list_uncabled(twins, cabling):
        yield f"  No cable is known for {format_list(alone)}, so a change that cuts such a switch off shows only as `unknown`."
        cut_off = [twin.name for twin in twins if twin.is_cut_off]
        if cut_off and any(item.reason is ProblemKind.NO_PORT for item in cabling.problems):
            yield f"  Save the whole text of {format_list(cut_off)} again, since a cable needs its ports in the backups."
        else:
            yield "  Add `show cdp neighbors detail` to the files, or a sheet with the columns device,port,neighbor,neighbor port."

    unlinked = []
    for twin in twins:
        if ports := [port for port in cabling.unlinked.get(twin.name, ()) if port not in twin.shut_ports]:
            unlinked.append(f"  No link, since no connected cable is listed: {twin.name} {_name_ports(ports)}")
    yield from _limit_lines(unlinked)
    yield from _limit_lines([f"  {item.file}:{item.line}: {item.message}" for item in cabling.problems])


def list_uncabled(twins: Sequence[TwinPorts], cabling: TwinCabling) -> list[str]:
    """Return the names of the twins that have no cable."""
    cabled = {name for cable in cabling.cables for name in cable[::2]} | cabling.outside.keys()
    return [twin.name for twin in twins if twin.name not in cabled]


def encode_cabling(cabling: TwinCabling) -> JsonObject:
    """Return the keys of the JSON output that report the cabling."""
    return {
        "cables": [dict(zip(_CABLE_KEYS, cable, strict=True)) for cable in cabling.cables],
        "otherNeighbors": [
            dict(zip(_CABLE_KEYS, (name, item.port, item.name, item.far_port), strict=True)) | {"role": item.role}
            for name, neighbors in cabling.outside.items()
            for item in neighbors
        ],
        "portsWithoutLink": [
            {"device": name, "interface": port} for name, ports in cabling.unlinked.items() for port in ports
        ],
        "cablingProblems": [
            {"file": str(item.file), "line": item.line, "reason": item.reason.value, "message": item.message}
            for item in cabling.problems
        ],
    }


def _name_ports(ports: Sequence[str]) -> str:
    return format_list(list(map(shorten_interface, ports)), limit=_MAX_SHOWN)


def _limit_lines(lines: Sequence[str]) -> Iterator[str]:
    yield from lines[:_MAX_SHOWN]
    if len(lines) > _MAX_SHOWN:
        yield f"  {len(lines) - _MAX_SHOWN} more; -o json lists them"
