"""Reads the entries of each kind of list, and finds and writes other words for what an entry matches."""

from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import Final, Literal, NamedTuple

from gitops_ctl.devices.drivers.iosxe.config.sequenced.model import DENY, PERMIT, Addresses, ListEntry, Match
from gitops_ctl.devices.yang.partial.words import list_unmapped_words
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.tree import ConfigNode, build_node_id
from gitops_ctl.devices.yang.values import normalize_value

_EFFECTS: Final = ("log", "log-input", "reflect")
"""Words that do not change what an entry matches."""
_ANY_PROTOCOL: Final = ("ip", "ipv6", "object-group")
_PROTOCOL_NAMES: Final = {"6": "tcp", "17": "udp", "50": "esp", "51": "ahp", "58": "icmp", "108": "pcp", "132": "sctp"}
"""The model of IPv6 lists does not tell the numbers of its protocol names."""
_WIDENED_BITS: Final = 4


class Widening(NamedTuple):
    """A match that is wider than an entry's, and an `exception` that has all of the surplus and none of the entry."""

    wider: Match
    exception: Match


class ListSyntax(ABC):
    """The words of one kind of list.

    Attributes:
        bits: the length of an address.
        implied: the entries that IOS adds in front of the final deny.
    """

    implied: tuple[ListEntry, ...] = ()

    def __init__(self, title: str, bits: int) -> None:
        self.title = title
        self.bits = bits
        self._host_mask = (1 << bits) - 1

    @abstractmethod
    def read(self, node: ConfigNode) -> ListEntry: ...

    @abstractmethod
    def build(self, number: int, action: str, match: Match, original: ListEntry) -> ListEntry:
        """Return an entry for the list of `original`. If it has conditions, they are those of `original`."""

    @abstractmethod
    def split(self, match: Match, original: ListEntry) -> tuple[Match, ...]:
        """Return two halves of a match, or nothing."""

    @abstractmethod
    def widen(self, original: ListEntry) -> Iterator[Widening]: ...

    @property
    @abstractmethod
    def nothing(self) -> Match:
        """A match for which no packet or route exists."""

    def is_refused_if_covered(self, match: Match) -> bool:
        """Return True if IOS refuses such an entry behind one that covers it."""
        return False

    def _build_mask(self, length: int) -> int:
        return self._host_mask ^ (self._host_mask >> length)

    def _format_address(self, value: int) -> str:
        return str(IPv4Address(value) if self.bits == 32 else IPv6Address(value))

    def _format_prefix(self, addresses: Addresses) -> str:
        return f"{self._format_address(addresses.value)}/{addresses.mask.bit_count()}"

    def _parse_prefix(self, text: str) -> Addresses:
        address, _, length = text.partition("/")
        mask = self._build_mask(int(length or self.bits))
        return Addresses(int(ip_address(address)) & mask, mask)

    def _halve(self, addresses: Addresses) -> tuple[Addresses, ...]:
        if addresses.mask == self._host_mask:
            return ()
        bit = 1 << ((addresses.mask ^ self._host_mask).bit_length() - 1)
        return Addresses(addresses.value, addresses.mask | bit), Addresses(addresses.value | bit, addresses.mask | bit)


@dataclass(frozen=True, slots=True)
class _Side:
    """The names of the leaves for the source or the destination. A `network` without a `wildcard` is a prefix."""

    field: Literal["source", "destination"]
    any: str
    host: str
    network: str
    wildcard: str = ""

    @property
    def names(self) -> tuple[str, ...]:
        return self.any, self.host, self.network, self.wildcard

    def put(self, match: Match, addresses: Addresses) -> Match:
        return match._replace(source=addresses) if self.field == "source" else match._replace(destination=addresses)


class _AclSyntax(ListSyntax):
    """An extended, IPv6 or role-based ACL."""

    def __init__(self, title: str, bits: int, *sides: _Side) -> None:
        super().__init__(title, bits)
        self._sides = sides

    @property
    def nothing(self) -> Match:
        return Match(protocol="255")  # reserved by IANA

    def read(self, node: ConfigNode) -> ListEntry:
        action, rule = self._find_rule(node)
        if rule is None:
            # `evaluate` permits the replies of a reflexive list.
            name = _read_words(node).get("evaluate")
            return ListEntry(
                node.number, PERMIT if name else "", Match(conditions=frozenset({("evaluate", name or "")})), node
            )

        words = _read_words(rule)
        match = Match(protocol=self._read_protocol(words.get("protocol", "")), ports=_read_ports(words))
        is_partly_known = bool(list_unmapped_words(node))
        for side in self._sides:
            try:
                match = side.put(match, self._read_addresses(side, words))
            except ValueError:
                is_partly_known = True

        known = {"action", "protocol", *_EFFECTS, *(name for side in self._sides for name in side.names)}
        conditions = frozenset(item for item in words.items() if item[0] not in known)
        return ListEntry(node.number, action, match._replace(conditions=conditions), node, is_partly_known)

    def build(self, number: int, action: str, match: Match, original: ListEntry) -> ListEntry:
        assert original.node is not None
        entry = _create_entry(original.node.schema, (str(number),))
        rule = self._create_rule(entry, action)
        sides = self._sides
        if match == self.nothing:
            _set_leaves(rule, {"protocol": match.protocol})
        else:
            sides = self._list_plain_sides(original)
            skipped = {"action", *(name for side in sides for name in side.names)}
            skipped.update(_EFFECTS if action != original.action else ())
            rule.children |= {
                node_id: child for node_id, child in self._list_leaves(original).items() if node_id[0] not in skipped
            }

        for side in sides:
            _set_leaves(rule, self._format_addresses(side, getattr(match, side.field)))
        return ListEntry(number, action, match, entry)

    def split(self, match: Match, original: ListEntry) -> tuple[Match, ...]:
        for side in self._list_plain_sides(original):
            if halves := self._halve(getattr(match, side.field)):
                return tuple(side.put(match, half) for half in halves)
        return ()

    def widen(self, original: ListEntry) -> Iterator[Widening]:
        match = original.match
        for side in self._list_plain_sides(original):
            value, mask = getattr(match, side.field)
            # With a high bit, the exceptions for neighboring hosts do not overlap, so one commit can add them all.
            high_bits = [1 << (self.bits - 1 - index) for index in range(_WIDENED_BITS)]
            for bit in high_bits if side.wildcard else [mask & -mask]:
                if bit & mask:
                    wider = Addresses(value & ~bit, mask ^ bit)
                    yield Widening(side.put(match, wider), side.put(match, Addresses(value ^ bit, mask)))

    def _find_rule(self, node: ConfigNode) -> tuple[str, ConfigNode | None]:
        rule = node.children.get(("ace-rule",))
        action = _read_words(rule).get("action", "") if rule else ""
        return action, rule if action else None

    def _create_rule(self, entry: ConfigNode, action: str) -> ConfigNode:
        rule = _add_child(entry, "ace-rule")
        _set_leaves(rule, {"action": action})
        return rule

    def _list_leaves(self, entry: ListEntry) -> Mapping[tuple[str, ...], ConfigNode]:
        rule = self._find_rule(entry.node)[1] if entry.node else None
        return {node_id: child for node_id, child in rule.children.items() if child.exists} if rule else {}

    def _list_plain_sides(self, entry: ListEntry) -> tuple[_Side, ...]:
        """Return the sides that have addresses, and not a group."""
        names = {node_id[0] for node_id in self._list_leaves(entry)}
        return tuple(side for side in self._sides if not names.isdisjoint(side.names))

    def _read_protocol(self, text: str) -> str:
        if text in _ANY_PROTOCOL:
            return ""
        return text if self.bits == 32 else _PROTOCOL_NAMES.get(text, text)

    def _read_addresses(self, side: _Side, words: Mapping[str, str]) -> Addresses:
        if side.host in words:
            return Addresses(int(ip_address(words[side.host])), self._host_mask)
        if side.network not in words:
            return Addresses()
        if not side.wildcard:
            return self._parse_prefix(words[side.network])
        mask = self._host_mask ^ int(IPv4Address(words.get(side.wildcard, 0)))
        return Addresses(int(IPv4Address(words[side.network])) & mask, mask)

    def _format_addresses(self, side: _Side, addresses: Addresses) -> dict[str, str]:
        if not addresses.mask:
            return {side.any: ""}
        if addresses.mask == self._host_mask:
            return {side.host: self._format_address(addresses.value)}
        if not side.wildcard:
            return {side.network: self._format_prefix(addresses)}
        wildcard = self._format_address(addresses.mask ^ self._host_mask)
        return {side.network: self._format_address(addresses.value), side.wildcard: wildcard}


class _Ipv6AclSyntax(_AclSyntax):
    implied = (ListEntry(0, PERMIT, Match(protocol="icmp", conditions=frozenset({("neighbor discovery", "")}))),)


class _StandardAclSyntax(_AclSyntax):
    @property
    def nothing(self) -> Match:
        return Match(Addresses(self._host_mask - 1, self._host_mask - 1))

    def is_refused_if_covered(self, match: Match) -> bool:
        # "% Access rule can't be configured at higher sequence num as it is part of the existing rule"
        return match.source.mask == self._host_mask

    def build(self, number: int, action: str, match: Match, original: ListEntry) -> ListEntry:
        assert original.node is not None
        entry = _create_entry(original.node.schema, (str(number),))
        words = self._format_addresses(self._sides[0], match.source)
        if action == original.action and ("log",) in self._list_leaves(original):
            words["log"] = ""
        _set_leaves(self._create_rule(entry, action), words)
        return ListEntry(number, action, match, entry)

    def widen(self, original: ListEntry) -> Iterator[Widening]:
        for wider, exception in super().widen(original):
            # The exception must not be a host, which an earlier entry may cover.
            value, mask = exception.source
            bit = (mask ^ wider.source.mask) >> 1
            yield Widening(wider, Match(Addresses(value & ~bit, mask & ~bit)))

    def _find_rule(self, node: ConfigNode) -> tuple[str, ConfigNode | None]:
        for action in (PERMIT, DENY):
            if (child := node.children.get((action,))) and child.exists:
                return action, child.children.get(("std-ace",), child)
        return "", None

    def _create_rule(self, entry: ConfigNode, action: str) -> ConfigNode:
        return _add_child(_add_child(entry, action), "std-ace")


class _PrefixListSyntax(ListSyntax):
    @property
    def nothing(self) -> Match:
        return Match(Addresses(self._host_mask - 1, self._host_mask - 1), lengths=(self.bits - 1, self.bits - 1))

    def read(self, node: ConfigNode) -> ListEntry:
        words = _read_words(node)
        number = int(node.node_id[2])
        try:
            network = self._parse_prefix(words.get("ip", ""))
        except ValueError:
            return ListEntry(number, words.get("action", ""), Match(lengths=(0, self.bits)), node, is_partly_known=True)

        length = network.mask.bit_count()
        lengths = int(words.get("ge", length)), int(words.get("le", self.bits if "ge" in words else length))
        return ListEntry(number, words.get("action", ""), Match(network, lengths=lengths), node)

    def build(self, number: int, action: str, match: Match, original: ListEntry) -> ListEntry:
        assert original.node is not None
        shortest, longest = match.lengths
        length = match.source.mask.bit_count()
        words = {"action": action, "ip": self._format_prefix(match.source)}
        if shortest > length:
            words["ge"] = str(shortest)
        if longest != (self.bits if "ge" in words else length):
            words["le"] = str(longest)

        entry = _create_entry(original.node.schema, (original.node.keys[0], str(number)))
        _set_leaves(entry, words)
        return ListEntry(number, action, match, entry)

    def split(self, match: Match, original: ListEntry) -> tuple[Match, ...]:
        shortest, longest = match.lengths
        if shortest < longest:
            return match._replace(lengths=(shortest, shortest)), match._replace(lengths=(shortest + 1, longest))
        if shortest > match.source.mask.bit_count():
            return tuple(match._replace(source=half) for half in self._halve(match.source))
        return ()

    def widen(self, original: ListEntry) -> Iterator[Widening]:
        match = original.match
        shortest, longest = match.lengths
        for more in range(longest + 1, min(longest + _WIDENED_BITS, self.bits) + 1):
            yield Widening(match._replace(lengths=(shortest, more)), match._replace(lengths=(longest + 1, more)))

        value, mask = match.source
        if bit := mask & -mask:
            wider = match._replace(source=Addresses(value & ~bit, mask ^ bit))
            yield Widening(wider, match._replace(source=Addresses(value ^ bit, mask)))


def _read_words(node: ConfigNode, above: str = "") -> dict[str, str]:
    """Return the values of the leaves below a node, by their paths."""
    words: dict[str, str] = {}
    for child in node.children.values():
        if child.exists and child.children:
            words |= _read_words(child, f"{above}{child.schema.name}/")
        elif child.exists and child.schema.kind == "leaf" and not child.is_default:
            words[above + child.schema.name] = normalize_value(child.schema, child.value)
    return words


def _read_ports(words: Mapping[str, str]) -> frozenset[int]:
    ports = [text for name, text in words.items() if name.startswith("dst-eq")]
    return frozenset(map(int, ports)) if all(map(str.isdecimal, ports)) else frozenset()


def _create_entry(schema: YangNode, keys: tuple[str, ...]) -> ConfigNode:
    return ConfigNode(schema, build_node_id(schema.name, schema, keys), keys, atomic=True)


def _add_child(parent: ConfigNode, name: str) -> ConfigNode:
    return parent.children.setdefault((name,), ConfigNode(parent.schema.children[name], (name,)))


def _set_leaves(parent: ConfigNode, words: Mapping[str, str]) -> None:
    for name, value in words.items():
        _add_child(parent, name).value = value


SYNTAXES: Final[Mapping[tuple[str, ...], ListSyntax]] = {
    ("ip", "access-list", "standard"): _StandardAclSyntax(
        "ACL", 32, _Side("source", "any", "host-address", "ipv4-address-prefix", "mask")
    ),
    ("ip", "access-list", "extended"): _AclSyntax(
        "ACL",
        32,
        _Side("source", "any", "host-address", "ipv4-address", "mask"),
        _Side("destination", "dst-any", "dst-host-address", "dest-ipv4-address", "dest-mask"),
    ),
    ("ip", "access-list", "role-based"): _AclSyntax("role-based ACL", 32),
    ("ipv6", "access-list", "named-acl"): _Ipv6AclSyntax(
        "IPv6 ACL",
        128,
        _Side("source", "any", "source-host", "source-prefix"),
        _Side("destination", "destination-any", "destination-host", "destination-prefix"),
    ),
    ("ip", "prefix-lists"): _PrefixListSyntax("prefix list", 32),
    ("ipv6", "prefix-lists"): _PrefixListSyntax("IPv6 prefix list", 128),
}
"""By the path of the node that holds the entries."""
