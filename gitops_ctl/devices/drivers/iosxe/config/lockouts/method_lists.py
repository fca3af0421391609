"""The rules for the AAA method lists that the vty lines use, and for their servers."""

from collections.abc import Iterator
from typing import Final, NamedTuple

from gitops_ctl.devices.drivers.iosxe.config.facts import SERVICES_TAG
from gitops_ctl.devices.drivers.lockouts import (
    Values,
    find_node,
    has_fewer_methods,
    is_newly_undefined,
    list_entries,
    read_text,
    read_values,
)
from gitops_ctl.devices.yang.tree import ConfigNode

_DEFAULT: Final = "default"
_PRIVILEGE_LEVELS: Final = tuple(map(str, range(16)))
_SERVER_TIMERS: Final = frozenset({"timeout", "retransmit", "deadtime", "automate-tester", "acct-port"})


class _MethodList(NamedTuple):
    """A list that a line uses. `command` is how IOS defines it, up to its name."""

    command: str
    name: str
    methods: Values


class _Protocol(NamedTuple):
    """`name` is that of the protocol's sections. `built_in` has the words for the group of all its servers."""

    name: str
    group_list: str
    built_in: frozenset[str]


_PROTOCOLS: Final = (
    _Protocol("tacacs", "tacacsplus", frozenset({"tacacs", "tacacs+"})),
    _Protocol("radius", "radius", frozenset({"radius"})),
)


def check_method_lists(
    before: ConfigNode, after: ConfigNode, old_line: ConfigNode | None, new_line: ConfigNode | None
) -> Iterator[str]:
    """Yield a phrase for each method list of a vty line that may admit fewer people."""
    if (find_node(before, "aaa new-model") is None) != (find_node(after, "aaa new-model") is None):
        yield "`aaa new-model` changes how the vty lines check a login"

    for old, new in zip(_list_used(before, old_line), _list_used(after, new_line), strict=True):
        if is_newly_undefined(old.name, new.name, new.methods):
            yield f"the vty lines name `{new.command} {new.name}`, which is not defined"
            continue
        if has_fewer_methods(old.methods, new.methods) or _puts_group_first(old.methods, new.methods):
            yield f"the vty lines get other methods from `{new.command} {new.name}`"
            continue

        # The worker's login after the write tries a new key, if NETCONF asks the same servers.
        ignored = _SERVER_TIMERS | {"key"} if _is_used_by_netconf(after, new) else _SERVER_TIMERS
        old_servers = _read_servers(before, old.methods, ignored)
        new_servers = _read_servers(after, old.methods, ignored)
        if any(new_servers.get(name) != values for name, values in old_servers.items()):
            yield f"a server of `{new.command} {new.name}`, which the vty lines use, changes or goes"
        elif _list_answering(after, old.methods) - _list_answering(before, old.methods):
            yield f"`{new.command} {new.name}`, which the vty lines use, gets its first server"


def _puts_group_first(old: Values, new: Values) -> bool:
    """Return True if the older form of the list for `enable` gets a group. It has no positions, and the group leads."""
    return ("group",) in new and ("group",) not in old


def _list_used(root: ConfigNode, line: ConfigNode | None) -> Iterator[_MethodList]:
    """Yield the list for each step of a login, also where none is defined. A line that names none uses `default`."""

    def read(path: str, *keys: str) -> _MethodList:
        return _MethodList(" ".join((path, *keys[:-1])), keys[-1], read_values(find_node(root, path, *keys)))

    yield read("aaa authentication login", read_text(line, "login authentication", _DEFAULT))
    yield read("aaa authorization exec", read_text(line, "authorization exec authorization-name", _DEFAULT))

    enable = read_values(find_node(root, "aaa authentication enable default"))
    yield _MethodList("aaa authentication enable", _DEFAULT, enable)

    # Releases have the name as a second key, or as a leaf of another list.
    names = {entry.keys[0]: entry.keys[-1] for entry in list_entries(line, "authorization commands")}
    for entry in list_entries(line, "authorization commands-v2"):
        names[entry.keys[0]] = read_text(entry, "auth-name", _DEFAULT)
    for level in _PRIVILEGE_LEVELS:
        yield read("aaa authorization commands", level, names.get(level, _DEFAULT))


def _is_used_by_netconf(root: ConfigNode, used: _MethodList) -> bool:
    """Return True for a list `default`, unless NETCONF has lists of its own: `aaa` in Cisco-IOS-XE-yang-interfaces-cfg."""
    services = read_values(find_node(root, SERVICES_TAG.rpartition("}")[2]))
    return used.name == _DEFAULT and ("aaa",) not in services


def _list_answering(root: ConfigNode, methods: Values) -> set[str]:
    """Return the groups among some methods that have a server. Once it answers, the later methods are not tried."""
    answering: set[str] = set()
    for protocol in _PROTOCOLS:
        servers = {entry.keys[0] for entry in list_entries(root, f"{protocol.name} server")}
        if servers:
            answering |= protocol.built_in
        for group in list_entries(root, f"aaa group server {protocol.group_list}"):
            if any(member.keys[0] in servers for member in list_entries(group, "server name")):
                answering.add(group.keys[0])
    return answering & _list_words(methods)


def _list_words(methods: Values) -> set[str]:
    return {word for path, value in methods.items() for word in (path[-1], value)}


def _read_servers(root: ConfigNode, methods: Values, ignored: frozenset[str]) -> dict[tuple[str, ...], Values]:
    """Return the settings of each server that some methods ask, of its group, and those for its whole protocol."""
    words = _list_words(methods)
    found: dict[tuple[str, ...], Values] = {}
    for protocol in _PROTOCOLS:
        servers = {entry.keys[0]: entry for entry in list_entries(root, f"{protocol.name} server")}
        groups = [
            group for group in list_entries(root, f"aaa group server {protocol.group_list}") if group.keys[0] in words
        ]
        asks_all = bool(words & protocol.built_in)
        if not groups and not asks_all:
            continue

        shared = read_values(find_node(root, f"{protocol.name}-server"), without=ignored)
        found[protocol.name, "key"] = {path: value for path, value in shared.items() if path[0] == "key"}
        found[protocol.name, "source"] = read_values(find_node(root, f"ip {protocol.name}"))
        if asks_all:
            for name, server in servers.items():
                found[protocol.name, "server", name] = read_values(server, without=ignored)
        for group in groups:
            found[group.node_id] = read_values(group, without=ignored | {"server"})
            # The first server that answers decides, so only one at the end takes no login away.
            for position, member in enumerate(list_entries(group, "server name")):
                found[*group.node_id, str(position)] = read_values(servers.get(member.keys[0]), without=ignored)
    return found
