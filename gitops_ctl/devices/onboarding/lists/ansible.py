"""Reads the IOS-XE and IOS-XR devices of an Ansible inventory."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Final

from gitops_ctl.devices.onboarding.lists.ansible_files import (
    YAML_SUFFIXES,
    AnsibleInventory,
    add_inventory_file,
    parse_yaml,
    read_variables,
)
from gitops_ctl.devices.onboarding.lists.model import (
    NETCONF_PORT,
    UNKNOWN_JUMP_HOST,
    DeviceList,
    build_device,
    build_refusal,
    describe_skipped,
)
from gitops_ctl.devices.onboarding.lists.text import read_list_text

_IGNORED_SUFFIXES: Final = ("~", ".bak", ".cfg", ".md", ".orig", ".pyc", ".retry", ".rst", ".swp", ".txt")
_IMPLICIT_GROUPS: Final = frozenset(("all", "ungrouped"))
_IOS: Final = re.compile(r"(cisco[._-])?(ios(xr)?\.)?ios([_-]?x[er])?", re.IGNORECASE)
_PROXY_VARIABLES: Final = ("proxy_command", "paramiko_proxy_command", "libssh_proxy_command", "netconf_proxy_command")
_PROXY_OPTION: Final = re.compile(
    r"""(?:proxy(jump|command)[=\s]+|(?<![\w-])(?-i:-J)\s*)["']?([^\s"']+)""", re.IGNORECASE
)
_JUMP_HOST: Final = re.compile(r"([\w.-]+@)?([\w.-]+|\[[0-9a-fA-F:]+\])(:[0-9]+)?")
_DEVICE_CONNECTIONS: Final = ("network_cli", "netconf")


def read_ansible_inventory(path: Path) -> DeviceList:
    """Read an inventory file or directory, with the `group_vars` and `host_vars` beside it."""
    notes: list[str] = []
    hosts = read_hosts(path, notes)
    names_systems = any(variables.get("ansible_network_os") for variables, _, _ in hosts.values())
    if hosts and not names_systems:
        notes.append(f"{path} sets no ansible_network_os, so its hosts are taken for IOS-XE or IOS-XR devices.")
    devices = []
    other_ports = []
    skipped: dict[str, list[str]] = {}
    for name, (variables, groups, place) in hosts.items():
        address = _get_setting(variables, "host") or name
        if reason := _find_skip_reason(variables, address, names_systems=names_systems):
            skipped.setdefault(reason, []).append(name)
            continue
        port = _get_setting(variables, "port")
        username = _get_setting(variables, "user")
        if "{{" in port or (port not in ("", str(NETCONF_PORT)) and _get_connection(variables) != "netconf"):
            other_ports += [name] if port != "22" else []
            port = ""
        username = "" if "{{" in username else username
        device = build_device(name, address, place, port=port, username=username, groups=groups)
        devices.append(replace(device, jump_host=_find_jump_host(variables)))
    if other_ports:
        notes.append(f"ansible_port is not known to be the NETCONF port, and is not used: {', '.join(other_ports)}")
    return DeviceList(tuple(devices), (*notes, *describe_skipped(skipped)))


def read_hosts(path: Path, notes: list[str]) -> dict[str, tuple[dict[str, str], list[str], str]]:
    """Read an Ansible inventory, and return each host's variables, groups and `file:line`, by host name.

    The groups go from the widest to the narrowest. A note is appended to `notes` for each encrypted file that is
    skipped.
    """
    inventory = AnsibleInventory()
    for file in _list_files(path) if path.is_dir() else (path,):
        add_inventory_file(inventory, file)
    base = path if path.is_dir() else path.parent

    @cache
    def read_files(kind: str, name: str) -> dict[str, str]:
        return _read_variable_files(base / kind, name, notes)

    hosts = {}
    for name, host in inventory.hosts.items():
        groups = _list_groups(inventory, host.parents, str(path))
        variables = {"inventory_hostname": name, "inventory_hostname_short": name.partition(".")[0]}
        for layer in (
            *(inventory.groups[group].variables for group in groups),
            *(read_files("group_vars", group) for group in groups),
            host.variables,
            read_files("host_vars", name),
        ):
            variables |= layer
        hosts[name] = (variables, [group for group in groups if group not in _IMPLICIT_GROUPS], host.place)
    return hosts


def _list_files(directory: Path) -> Iterator[Path]:
    for entry in sorted(directory.iterdir()):
        if entry.name.startswith(".") or entry.name in ("group_vars", "host_vars", "vars_plugins"):
            continue
        if entry.is_dir():
            yield from _list_files(entry)
        elif not entry.name.endswith(_IGNORED_SUFFIXES):
            yield entry


def _read_variable_files(directory: Path, name: str, notes: list[str]) -> dict[str, str]:
    candidates = (directory / f"{name}{suffix}" for suffix in ("", *YAML_SUFFIXES))
    found = next(filter(Path.exists, candidates), None) if "/" not in name else None
    if found is None:
        return {}
    variables: dict[str, str] = {}
    for file in (
        [file for file in _list_files(found) if file.suffix in ("", *YAML_SUFFIXES)] if found.is_dir() else [found]
    ):
        text = read_list_text(file)
        if text.startswith("$ANSIBLE_VAULT"):
            notes.append(f"{file} is encrypted, and is not read.")
        else:
            variables |= read_variables(parse_yaml(text, file), file)
    return variables


def _list_groups(inventory: AnsibleInventory, direct: set[str], place: str) -> list[str]:
    """Return a host's `direct` groups and their ancestors, in the order in which their variables apply.

    That is by depth, priority and name. A group that contains itself is refused.
    """
    depths = {"all": 0}

    def find_depth(group: str, below: tuple[str, ...]) -> int:
        if group in below:
            raise build_refusal(f"the group {group} contains itself", place, "remove it from its own children")
        if group not in depths:
            parents = inventory.groups[group].parents
            depths[group] = 1 + max((find_depth(parent, (*below, group)) for parent in parents), default=0)
        return depths[group]

    def get_priority(group: str) -> int:
        priority = inventory.groups[group].variables.get("ansible_group_priority", "")
        return int(priority) if re.fullmatch(r"-?[0-9]{1,9}", priority) else 1

    for group in direct - _IMPLICIT_GROUPS or {"ungrouped"}:
        find_depth(group, ())
    return sorted(depths, key=lambda group: (depths[group], get_priority(group), group))


def _get_setting(variables: Mapping[str, str], name: str) -> str:
    """Return the variable `ansible_NAME`, or else `ansible_ssh_NAME`, or "".

    Templates that only name another variable are filled in.
    """
    value = variables.get(f"ansible_{name}") or variables.get(f"ansible_ssh_{name}", "")
    for _ in range(3):
        value = re.sub(r"\{\{\s*(\w+)\s*\}\}", lambda match: variables.get(match[1], match[0]), value[:1000])
    return value.strip()


def _find_jump_host(variables: Mapping[str, str]) -> str:
    """Return the jump host that a host's SSH options name, or "" if there is none.

    A proxy command, or a jump option that is not one plain host, gives UNKNOWN_JUMP_HOST. Its text is never returned,
    because it may hold a password.
    """
    options = " ".join(_get_setting(variables, f"ssh_{name}") for name in ("args", "common_args", "extra_args"))
    if (found := _PROXY_OPTION.search(options)) and found[2] != "none":
        is_plain = (found[1] or "").lower() != "command" and _JUMP_HOST.fullmatch(found[2])
        return found[2] if is_plain else UNKNOWN_JUMP_HOST
    return UNKNOWN_JUMP_HOST if any(_get_setting(variables, name) for name in _PROXY_VARIABLES) else ""


def _get_connection(variables: Mapping[str, str]) -> str:
    return _get_setting(variables, "connection").rpartition(".")[2]


def _find_skip_reason(variables: Mapping[str, str], address: str, *, names_systems: bool) -> str:
    system = _get_setting(variables, "network_os")
    connection = _get_connection(variables)
    if system.rpartition(".")[2] in ("", "default"):
        # Before network_cli, playbooks reached devices through the connection `local`.
        is_device = connection in _DEVICE_CONNECTIONS or (not names_systems and connection in ("", "local"))
        if not is_device or address == "localhost":
            return "no ansible_network_os"
    elif not _IOS.fullmatch(system):
        return f"ansible_network_os is {system}"
    return "ansible_host is encrypted or needs Ansible to compute it" if "{{" in address else ""
