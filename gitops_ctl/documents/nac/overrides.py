"""Finds the values of ranges, groups and templates that lose to another value."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field

from gitops_ctl.documents.nac.model import Node, Origin, Override


@dataclass(slots=True)
class OverrideFinder:
    """Collects the overrides of one device while it is resolved.

    Attributes:
        layer_uses: the places that give a device group or a template to the device, by its layer.
        port_uses: the places that give a range or an interface group to a port, by the port's id.
        ranges: the name of its range, by the origin of each value in one.
    """

    device: str
    layer_uses: dict[str, tuple[Origin, ...]] = field(default_factory=dict)
    port_uses: dict[str, list[Origin]] = field(default_factory=dict)
    ranges: dict[Origin, str] = field(default_factory=dict)
    found: list[Override] = field(default_factory=list)

    def add_range(self, node: Node, name: str) -> None:
        self.ranges[node.origin] = name
        if type(node.value) is dict:
            for child in node.value.values():
                self.add_range(child, name)

    def add_port_use(self, port_id: object, *origins: Origin) -> None:
        self.port_uses.setdefault(str(port_id), []).extend(origins)

    def add_variable(self, name: str, loser: Node, layer: str, winner: Node) -> None:
        """Record that a variable of `layer` is replaced, unless the value stays the same."""
        if loser.to_plain() != winner.to_plain():
            causes = (*_list_origins(loser), *self.layer_uses.get(layer, ()))
            self.found.append(
                Override(self.device, "", f"variables.{name}", layer, loser.origin, winner.origin, causes)
            )

    def add_value(self, tree: Node, path: Sequence[str | int]) -> None:
        """Record each different value that the one at `path` of the device's configuration has replaced."""
        winner = tree
        port = port_id = ""
        keys: list[str] = []
        for step in path:
            winner = winner.value[step]
            if isinstance(step, str):
                keys.append(step)
            elif path[0] == "interfaces" and len(keys) <= 2 and (number := winner.find_child("id")):
                port_id = str(number.value)
                port = name_port(winner, keys[-1])
                keys = []

        loser = winner
        while loser.overrode is not None:
            loser = loser.overrode
            if str(loser.value) != str(winner.value):
                source = self.ranges.get(loser.origin, loser.layer)
                variables = (origin for _, variable in loser.variables for origin in _list_origins(variable))
                causes = (
                    loser.origin,
                    *variables,
                    *self.layer_uses.get(loser.layer, ()),
                    *self.port_uses.get(port_id, ()),
                )
                self.found.append(
                    Override(self.device, port, ".".join(keys), source, loser.origin, winner.origin, causes)
                )

    def add_joined_vlans(self, port: Node, kind: str, shared: Node) -> None:
        """Record that a trunk keeps VLANs which its range or group `shared` lacks, because lists are joined."""
        given = _find_allowed_vlans(shared)
        own = _find_allowed_vlans(port) if given else None
        if given is None or own is None or _list_items(own) <= _list_items(given):
            return
        source = self.ranges.get(given.origin, given.layer)
        causes = (*_list_origins(given), *self.port_uses.get(str(port.value["id"].value), ()))
        key = "switchport.trunk_allowed_vlans"
        self.found.append(
            Override(self.device, name_port(port, kind), key, source, given.origin, own.origin, causes, is_joined=True)
        )


def name_port(port: Node, kind: str) -> str:
    """Return a name for an item with an id in the list `kind` of `interfaces`."""
    number = port.value["id"].value
    return f"{port.value['type'].value}{number}" if "type" in port.value else f"{kind}[id={number}]"


def _find_allowed_vlans(port: Node) -> Node | None:
    switchport = port.find_child("switchport")
    allowed = switchport.find_child("trunk_allowed_vlans") if switchport else None
    return allowed if allowed and allowed.find_child("vlans") else None


def _list_items(node: Node) -> set[str]:
    """Return the items of all lists in a node, as text."""
    if type(node.value) is dict:
        return {item for child in node.value.values() for item in _list_items(child)}
    return {str(item.to_plain()) for item in node.value} if type(node.value) is list else set()


def _list_origins(node: Node) -> Iterator[Origin]:
    if type(node.value) is dict:
        for child in node.value.values():
            yield from _list_origins(child)
    elif type(node.value) is list:
        for child in node.value:
            yield from _list_origins(child)
    else:
        yield node.origin


def list_files(overrides: Iterable[Override]) -> set[str]:
    """Return the files whose edits decide whether these overrides are reported."""
    return {origin.file for override in overrides for origin in (override.winner, *override.causes)}
