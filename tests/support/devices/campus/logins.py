"""The vty lines of the campus, their ACL and method lists, the edits of those, and who can log in.

The administrator sits at another address than the worker, and has an account only on the TACACS+ server. Whether they
get in is read from the datastore, with no code of the product's checks.
"""

from ipaddress import IPv4Address
from typing import Any

from gitops_ctl.lab.simulators.netconf.tree import get_node
from tests.support.devices.campus.edits import DataEditor, find_named
from tests.support.devices.campus.network import STATION

ADMINISTRATOR = "192.0.2.50"
_SERVER = "192.0.2.199"
_NETWORK = {"action": "permit", "prefix": "192.0.2.0", "prefix_mask": "0.0.0.127"}
LOGINS = {
    "access_lists": {
        "standard": [
            {"name": "VTY", "entries": [{"sequence": 100, **_NETWORK}]},
            {"name": "WORKER", "entries": [{"sequence": 100, "action": "permit", "host": STATION}]},
        ]
    },
    "aaa": {
        "new_model": True,
        "tacacs": {"servers": [{"name": "main", "ip": _SERVER}, {"name": "retired", "ip": "192.0.2.198"}]},
        "tacacs_groups": [{"name": "ADMINS", "server_names": ["main"]}],
        "authentication": {
            "logins": [{"name": "CONSOLE", "methods": ["local"]}, {"name": "PEOPLE", "methods": ["ADMINS", "local"]}]
        },
    },
    "line": {
        "vtys": [
            {
                "number_from": 0,
                "number_to": 15,
                "transport_input": ["ssh"],
                "login_authentication": "PEOPLE",
                "access_classes": [{"direction": "in", "access_list": "VTY", "vrf_also": True}],
            }
        ]
    },
}


def admits_administrator(datastore: Any) -> bool:
    native = datastore["native"]
    return any(_is_open(native, line) and _checks_account(native, line) for line in native["line"]["vty"].values())


def _is_open(native: Any, line: Any) -> bool:
    if ("ssh",) not in (get_node(line, "transport", "input", "input") or {}):
        return False
    if get_node(line, "no-exec", "exec") == "false":
        return False

    name = get_node(line, "access-class", "acccess-list", ("in",), "access-list")
    entries = get_node(native, "ip", "access-list", "standard", (name,), "access-list-seq-rule") or {}
    rules = [entry for _, entry in sorted(entries.items(), key=lambda item: int(item[0][0])) if "remark" not in entry]
    for rule in rules:
        source = (rule.get("permit") or rule["deny"])["std-ace"]
        network = IPv4Address(source.get("host-address") or source["ipv4-address-prefix"])
        if not (int(network) ^ int(IPv4Address(ADMINISTRATOR))) & ~int(IPv4Address(source.get("mask", 0))):
            return "permit" in rule
    return not rules


def _checks_account(native: Any, line: Any) -> bool:
    """The first method that answers decides, and only the main server knows the administrator."""
    name = get_node(line, "login", "authentication") or "default"
    methods = get_node(native, "aaa", "authentication", "login", (name,)) or {}
    for step in ("a1", "a2", "a3", "a4"):
        if (group := get_node(methods, step, "group")) is None:
            return False
        members = get_node(native, "aaa", "group", "server", "tacacsplus", (group,), "server", "name") or {}
        if any(get_node(native, "tacacs", "server", member, "address", "ipv4") == _SERVER for member in members):
            return True
    return False


class LoginEditor(DataEditor):
    """Edits the logins of all switches. Each public method but `save` is one edit."""

    def _open_line(self) -> Any:
        return self._open_shared()["line"]["vtys"][0]

    def _open_entries(self) -> list[Any]:
        return find_named(self._open_shared()["access_lists"]["standard"], "VTY")["entries"]

    def _open_network(self) -> Any:
        return next(entry for entry in self._open_entries() if entry["sequence"] == 100)

    def _open_method_list(self) -> Any:
        return find_named(self._open_shared()["aaa"]["authentication"]["logins"], "PEOPLE")

    def _add_entry(self, **entry: Any) -> None:
        """Add an entry above the network, because IOS refuses a host below a range that covers it."""
        entries = self._open_entries()
        free = sorted({*range(1, 100)} - {other["sequence"] for other in entries})
        if all(entry.get("host", 0) != other.get("host") for other in entries):  # IOS takes a host only once
            entries.append({"sequence": self._draw.choice(free), **entry})

    def permit_host(self) -> None:
        self._add_entry(action="permit", host=f"203.0.113.{self._draw.randrange(1, 255)}")

    def add_remark(self) -> None:
        self._add_entry(remark=f"ticket {self._draw.randrange(1000)}")

    def set_timeout(self) -> None:
        self._open_line()["exec_timeout_minutes"] = self._draw.randrange(1, 60)

    def add_fallback(self) -> None:
        if "enable" not in (methods := self._open_method_list()["methods"]):
            methods.append("enable")

    def deny_host(self) -> None:
        self._add_entry(action="deny", host=self._draw.choice((ADMINISTRATOR, "192.0.2.51")))

    def move_network(self) -> None:
        self._open_network()["prefix"] = "198.51.100.0"

    def resize_network(self) -> None:
        self._open_network()["prefix_mask"] = f"0.0.0.{self._draw.choice((7, 31, 63, 255))}"

    def name_other_list(self) -> None:
        self._open_line()["access_classes"][0]["access_list"] = "WORKER"

    def change_transport(self) -> None:
        self._open_line()["transport_input"] = self._draw.choice((["telnet"], ["ssh", "telnet"], ["ssh"]))

    def disable_exec(self) -> None:
        self._open_line()["exec"] = False

    def name_other_methods(self) -> None:
        self._open_line()["login_authentication"] = "CONSOLE"

    def change_methods(self) -> None:
        self._open_method_list()["methods"] = self._draw.choice((["local"], ["local", "ADMINS"], ["ADMINS"]))

    def change_servers(self) -> None:
        servers = self._draw.choice((["retired"], ["main", "retired"]))
        self._open_shared()["aaa"]["tacacs_groups"][0]["server_names"] = servers


SOUND_LOGIN_EDITS = (LoginEditor.permit_host, LoginEditor.add_remark, LoginEditor.set_timeout, LoginEditor.add_fallback)
"""They must not wait for a consent."""
RISKY_LOGIN_EDITS = (
    LoginEditor.deny_host,
    LoginEditor.move_network,
    LoginEditor.resize_network,
    LoginEditor.name_other_list,
    LoginEditor.change_transport,
    LoginEditor.disable_exec,
    LoginEditor.name_other_methods,
    LoginEditor.change_methods,
    LoginEditor.change_servers,
)
"""They may lock the administrator out. None cuts the worker off."""
