"""Finds the changes that may keep people from logging in to a router, while NETCONF goes on working. No I/O.

NETCONF has access lists of its own (`netconf` in Cisco-IOS-XR-um-ssh-cfg). No source says whether it also depends on
the vty lines, so these rules take it that it does not. If it does, the rollback timer covers the change as well.
"""

from collections.abc import Iterable, Iterator
from itertools import pairwise
from typing import Final, NamedTuple

from gitops_ctl.devices.drivers.config_paths import overlaps
from gitops_ctl.devices.drivers.lockouts import (
    ListEntry,
    ValuePath,
    Values,
    find_node,
    has_fewer_methods,
    has_fewer_transports,
    is_newly_undefined,
    keeps_every_permit,
    list_entries,
    list_filled,
    list_tightened,
    read_list_entries,
    read_text,
    read_values,
)
from gitops_ctl.devices.yang.plan.model import Change, split_path
from gitops_ctl.devices.yang.tree import ConfigNode

_SECTIONS: Final = (
    "line",
    "vty-pool",
    "ssh",
    "telnet",
    "aaa",
    "control-plane",
    "ipv4 access-lists",
    "ipv6 access-lists",
)
_FAMILIES: Final = ("ipv4", "ipv6")
_DEFAULT: Final = "default"
_SESSION_SETTINGS: Final = frozenset(
    {
        *("exec-timeout", "session-timeout", "absolute-timeout", "timeout", "length", "width", "pager", "cli"),
        *("escape-character", "disconnect-character", "timestamp", "accounting", "egress", "eventmanager"),
        *("output", "preferred", "transparent", "session-limit"),
    }
)
"""They apply to a session that is already open, or to the connections that start on it."""
_JUDGED_APART: Final = ("transport", "access-class", "login", "authorization")
_SSH_WITHOUT_EFFECT: Final = frozenset(
    {"logging", "dscp", "rekey-time", "rekey-volume", "tcp-window-scale", "port-forwarding", "netconf", "capability"}
)
_SSH_LIMITS: Final = {"rate-limit": 60, "session-limit": 150, "max-auth-limit": 20}
"""Cisco-IOS-XR-um-ssh-cfg states only the first default, so the others count as the highest of their range."""
_SSH_ALGORITHMS: Final = ("key-exchanges", "host-key", "ciphers")
_LOGIN_PROTOCOLS: Final = frozenset({"ssh", "ssh-peer", "telnet", "telnet-peer", "all", "all-peer"})
_SERVER_TIMERS: Final = frozenset({"timeout", "holddown-time", "deadtime", "retransmit", "load-balance"})
_SERVER_LISTS: Final = frozenset({("hosts", "host"), ("servers", "server"), ("server-privates", "server-private")})


class _ListKind(NamedTuple):
    """A kind of method list: its command, the path of its entries, and the path by which a line names one."""

    command: str
    entries: str
    named_at: tuple[str, str]


_METHOD_LISTS: Final = (
    _ListKind("aaa authentication login", "aaa authentication login authentication-list", ("login", "authentication")),
    _ListKind("aaa authorization exec", "aaa authorization exec authorization-list", ("authorization", "exec")),
    _ListKind(
        "aaa authorization commands", "aaa authorization commands authorization-list", ("authorization", "commands")
    ),
)


def may_lock_out(change: Change) -> bool:
    """Return True if a change is in a part of the configuration that `list_lockout_risks` compares."""
    return overlaps([step.name for step in split_path(change.path, "config")], _SECTIONS)


def list_lockout_risks(before: ConfigNode, after: ConfigNode) -> list[str]:
    """Return a phrase for each difference that may admit fewer people."""
    risks = [*_check_ssh(before, after), *_check_telnet(before, after), *_check_management_plane(before, after)]
    new_lines = _index_lines(after)
    for number, old in _index_lines(before).items():
        if number not in new_lines:
            risks.append("a vty pool loses lines")
        elif "none" not in _list_transports(old):
            risks += _check_line(before, after, old, new_lines[number])
            risks += _check_method_lists(before, after, old, new_lines[number])
    return list(dict.fromkeys(risks))


def _index_lines(root: ConfigNode) -> dict[int, Values]:
    """Return the settings of each vty line: those of its pool's template, and for the rest those of `line default`."""
    default = read_values(find_node(root, "line default"), without=_SESSION_SETTINGS)
    lines: dict[int, Values] = {}
    for pool in (find_node(root, "vty-pool default"), *list_entries(root, "vty-pool pools pool")):
        template = find_node(root, "line templates template", read_text(pool, "line-template"))
        own = read_values(template, without=_SESSION_SETTINGS)
        inherited = {path: value for path, value in default.items() if path[:2] not in {key[:2] for key in own}}
        numbers = range(int(read_text(pool, "first-vty-number", "0")), int(read_text(pool, "last-vty-number", "4")) + 1)
        lines |= dict.fromkeys(numbers, inherited | own)
    return lines


def _list_transports(line: Values) -> set[str]:
    return {word for path in line if path[0] == "transport" for word in path[2:]}


def _check_line(before: ConfigNode, after: ConfigNode, old: Values, new: Values) -> Iterator[str]:
    if has_fewer_transports(_list_transports(old), _list_transports(new)):
        yield "`transport input` of the vty lines may take fewer protocols"

    # One name stands for an IPv4 and an IPv6 list.
    old_name, name = (line.get(("access-class", "ingress"), "") for line in (old, new))
    if any(_may_admit_less(before, after, family, old_name, name) for family in _FAMILIES):
        yield f"the access list {name} of the vty lines may admit fewer addresses"
    elif name != old_name and name and not any(_read_list(after, family, name) for family in _FAMILIES):
        yield f"the access list {name} of the vty lines has no entries"

    for setting in list_tightened(old, new):
        if setting not in _JUDGED_APART:
            yield f"`{setting}` of the vty lines changes"


def _may_admit_less(before: ConfigNode, after: ConfigNode, family: str, old_name: str, new_name: str) -> bool:
    if not new_name:
        return False
    old = _read_list(before, family, old_name)
    new = _read_list(after, family, new_name)
    return bool(old) if not new else not keeps_every_permit(old, new)


def _read_list(root: ConfigNode, family: str, name: str) -> list[ListEntry]:
    # Several modules have a top-level node `ipv4`.
    for section in root.children.values():
        if section.schema.name == family and (found := find_node(section, "access-lists access-list", name)):
            return read_list_entries(list_entries(found, "sequences sequence"))
    return []


def _check_method_lists(before: ConfigNode, after: ConfigNode, old: Values, new: Values) -> Iterator[str]:
    for kind in _METHOD_LISTS:
        old_name = old.get(kind.named_at, _DEFAULT)
        name = new.get(kind.named_at, _DEFAULT)
        methods = read_values(find_node(before, kind.entries, old_name))
        new_methods = read_values(find_node(after, kind.entries, name))
        if is_newly_undefined(old_name, name, new_methods):
            yield f"the vty lines name `{kind.command} {name}`, which is not defined"
            continue
        if has_fewer_methods(methods, new_methods):
            yield f"the vty lines get other methods from `{kind.command} {name}`"
            continue

        # No source says which list NETCONF uses, so the worker's login may not even try a new key of the default one.
        if _has_other_servers(_read_servers(before, methods), _read_servers(after, methods)):
            yield f"a server of `{kind.command} {name}`, which the vty lines use, comes, changes or goes"


def _has_other_servers(old: Values, new: Values) -> bool:
    """Return True for any difference but a further server at the end of a list that has one.

    The first server that answers decides. So the first of a list is no harmless addition: the later methods are skipped.
    """
    new_lists = _index_servers(new)
    further: list[ValuePath] = []
    for place, servers in _index_servers(old).items():
        if new_lists.get(place, [])[: len(servers)] != servers:
            return True
        further += new_lists[place][len(servers) :]
    return old != {path: value for path, value in new.items() if not _is_in_any(path, further)}


def _index_servers(values: Values) -> dict[ValuePath, list[ValuePath]]:
    """Return the paths of the servers in their order, by the path of their list."""
    lists: dict[ValuePath, list[ValuePath]] = {}
    for path in values:
        end = next((index for index, steps in enumerate(pairwise(path)) if steps in _SERVER_LISTS), None)
        if end is None:
            continue
        servers = lists.setdefault(path[: end + 1], [])
        if not _is_in_any(path, servers):
            servers.append(path)
    return lists


def _is_in_any(path: ValuePath, servers: Iterable[ValuePath]) -> bool:
    return any(path[: len(server)] == server for server in servers)


def _read_servers(root: ConfigNode, methods: Values) -> Values:
    """Return the settings of the groups that some methods name, and of all servers of their protocols."""
    aaa = read_values(find_node(root, "aaa"), without=_SERVER_TIMERS)
    names = {value for path, value in methods.items() if path[-1] == "server-group-name"}
    groups = {path: value for path, value in aaa.items() if "server-group" in path and names.intersection(path)}

    words = {word for path in (*methods, *groups) for word in path}
    sections = {f"{protocol}-server" for protocol in ("tacacs", "radius") if protocol in words}
    return groups | {path: value for path, value in aaa.items() if path[0] in sections}


def _check_ssh(before: ConfigNode, after: ConfigNode) -> Iterator[str]:
    ignored = _SSH_WITHOUT_EFFECT | set(_FAMILIES)
    old = read_values(find_node(before, "ssh server"), without=ignored)
    new = read_values(find_node(after, "ssh server"), without=ignored)
    additions = ["v2", "vrfs", "usernames", "enable", *list_filled(old, _SSH_ALGORITHMS)]
    for name in list_tightened(old, new, additions=additions, limits=_SSH_LIMITS):
        yield f"`ssh server {name}` may admit fewer clients"

    # The server listens in the default VRF without an entry for it. In another, a new entry opens it.
    for vrf in list_entries(after, "ssh server vrfs vrf"):
        old_vrf = find_node(before, "ssh server vrfs vrf", *vrf.keys)
        if old_vrf is not None or vrf.keys[0] == _DEFAULT:
            yield from _check_service_lists(before, after, old_vrf, vrf, "SSH")


def _check_telnet(before: ConfigNode, after: ConfigNode) -> Iterator[str]:
    for old_vrf in list_entries(before, "telnet vrfs vrf"):
        vrf = find_node(after, "telnet vrfs vrf", *old_vrf.keys)
        old, new = (read_values(entry, without={"access-list"}) for entry in (old_vrf, vrf))
        if list_tightened(old, new, additions=_FAMILIES):
            yield "the Telnet server may take fewer logins"
        yield from _check_service_lists(before, after, old_vrf, vrf, "Telnet")


def _check_service_lists(
    before: ConfigNode, after: ConfigNode, old_vrf: ConfigNode | None, vrf: ConfigNode | None, service: str
) -> Iterator[str]:
    for family in _FAMILIES:
        path = f"{family} access-list" if service == "SSH" else f"{family} server access-list"
        old_name = read_text(old_vrf, path)
        name = read_text(vrf, path)
        is_new_and_empty = name not in ("", old_name) and not _read_list(after, family, name)
        if is_new_and_empty or _may_admit_less(before, after, family, old_name, name):
            yield f"the access list {name} of the {service} server may admit fewer addresses"


def _check_management_plane(before: ConfigNode, after: ConfigNode) -> Iterator[str]:
    """Yield a phrase if a login protocol loses a peer or an interface, or if a further interface is protected."""
    old, new = (read_values(find_node(root, "control-plane management-plane")) for root in (before, after))
    changed = [path for path in old if old[path] != new.get(path)]
    if any(map(_concerns_logins, changed)) or not _list_protected(new) <= _list_protected(old):
        yield "the management plane protection may admit fewer logins"


def _concerns_logins(path: ValuePath) -> bool:
    """Return False for a peer or a permission of another protocol, such as SNMP."""
    return "allow" not in path or path[path.index("allow") + 1] in _LOGIN_PROTOCOLS


def _list_protected(values: Values) -> set[ValuePath]:
    return {path[: path.index("allow")] if "allow" in path else path for path in values}
