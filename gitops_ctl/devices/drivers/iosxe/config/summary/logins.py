"""Finds the settings that let nobody log in over the network. A server that does not answer is not among them."""

from collections.abc import Iterator, Set
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.consequences.switch import LoginFault

_BUILT_IN_GROUPS: Final = {"tacacs+": "tacacs", "tacacs": "tacacs", "radius": "radius"}
_WITHOUT_SERVER: Final = ("local", "local_case", "none", "enable", "line", "if_authenticated", "cache")
_METHOD_LISTS: Final = (
    ("login_authentication", "authentication", "logins", "login"),
    ("authorization_exec", "authorization", "execs", "exec authorization"),
)
"""The key by which a line names a list, where `aaa` has those lists, and what messages call them."""


def list_login_faults(configuration: JsonObject, closed_lists: Set[str]) -> tuple[LoginFault, ...]:
    """Return a fault for each range of vty lines that admits nobody. IOS takes the next line that does."""
    lines = get_objects(configuration, "line", "vtys") or [{}]
    found = [
        next(_check_line(configuration, line, f"/line/vtys/{position}", closed_lists), None)
        for position, line in enumerate(lines)
    ]
    faults = dict(fault for fault in found if fault)
    # Every switch has the first lines, which are open if the data lacks them.
    is_closed = all(found) and any(str(line.get("number_from", 0)) == "0" for line in lines)
    return tuple(LoginFault(text, pointer, is_on_all_lines=is_closed) for text, pointer in faults.items())


def lacks_port_servers(configuration: JsonObject) -> bool:
    """Return True if a switch enforces 802.1X, and no method of it can answer."""
    if get_object(configuration, "dot1x").get("system_auth_control") is not True:
        return False
    aaa = get_object(configuration, "aaa")
    groups = [str(item.get("name")) for item in get_objects(aaa, "radius_groups")]
    methods = get_list(aaa, "authentication", "dot1x_defaults") or ["radius", *groups]
    return not any(_may_answer(aaa, str(method)) for method in methods)


def _check_line(
    configuration: JsonObject, line: JsonObject, pointer: str, closed_lists: Set[str]
) -> Iterator[tuple[str, str]]:
    """Yield the text and the pointer of each setting that closes a range of vty lines."""
    # `access-class NAME in` filters the logins. With `out`, it filters only the connections that start on the line.
    for item in get_objects(line, "access_classes"):
        if item.get("direction") == "in" and (name := str(item.get("access_list"))) in closed_lists:
            yield f"has the access list {name} on its vty lines, which admits nothing", _find_list(configuration, name)

    if line.get("transport_input_none") is True or get_list(line, "transport_input") == ["none"]:
        yield "has `transport input none` on its vty lines", f"{pointer}/transport_input_none"
    if line.get("exec") is False:
        yield "has `no exec` on its vty lines", f"{pointer}/exec"

    yield from _check_method_lists(get_object(configuration, "aaa"), line)


def _check_method_lists(aaa: JsonObject, line: JsonObject) -> Iterator[tuple[str, str]]:
    """Yield the text and the pointer of each method list of the vty lines in which no method can answer."""
    if aaa.get("new_model") is not True:  # method lists apply only with `aaa new-model`
        return
    for key, section, lists, noun in _METHOD_LISTS:
        name = str(line.get(key, "default"))  # a line that names none uses the list `default`
        for position, item in enumerate(get_objects(aaa, section, lists)):
            # IOS goes on to the next method if one does not answer, so `group ADMINS local` still admits people.
            methods = [str(method) for method in get_list(item, "methods")]
            if str(item.get("name")) == name and methods and not any(_may_answer(aaa, method) for method in methods):
                yield f"has no server for its {noun} method {methods[0]}", f"/aaa/{section}/{lists}/{position}"


def _may_answer(aaa: JsonObject, method: str) -> bool:
    """Return False for a group of servers that is not defined, or has none of the servers that it names."""
    if method.replace("-", "_") in _WITHOUT_SERVER:
        return True
    if method in _BUILT_IN_GROUPS:
        return bool(get_objects(aaa, _BUILT_IN_GROUPS[method], "servers"))

    for kind in ("tacacs", "radius"):
        servers = {get_str(server, "name") for server in get_objects(aaa, kind, "servers")}
        groups = [item for item in get_objects(aaa, f"{kind}_groups") if str(item.get("name")) == method]
        if groups:
            names = {str(name) for name in get_list(groups[0], "server_names")}
            # A group that names none may have private servers, which have no key in the data.
            return not names or not names.isdisjoint(servers)
    return False


def _find_list(configuration: JsonObject, name: str) -> str:
    for kind in ("standard", "extended"):
        for position, item in enumerate(get_objects(configuration, "access_lists", kind)):
            if str(item.get("name")) == name:
                return f"/access_lists/{kind}/{position}/entries"
    return ""
