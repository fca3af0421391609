"""Rewrites a configuration into the form in which IOS stores it, which NETCONF shows after the device's next sync.

Each rule follows a public report. The rules share no code with the worker's comparison, which they exist to test.
Numbers of issues and pull requests refer to https://github.com/CiscoDevNet/terraform-provider-iosxe.
"""

import re
from collections.abc import Callable
from ipaddress import IPv4Address
from itertools import groupby
from typing import Any, Final

from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.lab.simulators.iosxe.datastore import load_schema
from gitops_ctl.lab.simulators.iosxe.passwords import encrypt_type_7, hash_secret
from gitops_ctl.lab.simulators.netconf.tree import Keys, Tree, get_node

_PORT_NAMES: Final = {"80": "www", "179": "bgp"}
_DSCP_NAMES: Final = {"34": "af41", "46": "ef"}


def rewrite_configuration(tree: Tree) -> Tree:
    """Return a configuration in the form in which IOS stores it, which the datastore shows after a device sync."""
    encrypts = get_node(tree, "native", "service", "password-encryption") is not None
    tree = update_nodes(tree, "native", _move_ifindex)
    rules = list(_RULES.items())
    if encrypts:
        rules += _ENCRYPTION_RULES.items()
    for path, rule in rules:
        tree = update_nodes(tree, f"native/{path}", rule)
    return tree


def update_nodes(tree: Tree, path: str, rule: Callable[[Any], Any]) -> Tree:
    """Return a configuration tree with each node at `path` replaced by `rule(node)`. A result of None drops the node.

    The steps of `path` are separated by `/`. `*` matches any name, and a list on the way stands for each of its
    entries. `tree` is not changed.
    """
    return _update(load_schema(), tree, path.split("/"), rule)


def _update(schema: YangNode, tree: Tree, steps: list[str], rule: Callable[[Any], Any]) -> Tree:
    changed = {}
    for name in tree if steps[0] == "*" else tree.keys() & {steps[0]}:
        node = schema.children[name]
        old = tree[name]
        if len(steps) == 1:
            new = rule(old)
        elif node.kind == "list":
            new = {keys: _update(node, entry, steps[1:], rule) for keys, entry in old.items()}
        else:
            new = _update(node, old, steps[1:], rule) if isinstance(old, dict) else old
        if new != old:
            changed[name] = None if new == {} and node.kind != "presence" else new
    return {name: value for name, value in (tree | changed).items() if value is not None} if changed else tree


def _omit(tree: Tree, *names: str) -> Tree:
    return {name: value for name, value in tree.items() if name not in names}


def _pad_banner(text: str) -> str:
    """Strip each line of a multi-line banner and end it with three spaces (pull requests 420 and 472)."""
    return "\n".join(f"{line.strip()}   " for line in text.strip().split("\n")) if "\n" in text else text


def _drop_classful_masks(network: Tree) -> Tree:
    """Drop the mask of each BGP network for which it is the default mask of the address class.

    See https://github.com/ansible/ansible/issues/59083.
    """
    with_mask = {}
    no_mask = dict(network.get("no-mask", {}))
    for (number, mask), entry in network.get("with-mask", {}).items():
        address_class = f"{int(IPv4Address(number)):032b}".find("0")
        if number != "0.0.0.0" and mask == {0: "255.0.0.0", 1: "255.255.0.0", 2: "255.255.255.0"}.get(address_class):  # noqa: S104
            no_mask[number,] = _omit(entry, "mask")
        else:
            with_mask[number, mask] = entry
    return {name: entries for name, entries in (("with-mask", with_mask), ("no-mask", no_mask)) if entries}


def _replace_wait_start(lists: dict[Keys, Tree]) -> dict[Keys, Tree]:
    """Replace `wait-start` with `start-stop` in accounting lists (pull request 435)."""
    return {
        keys: {"start-stop" if name == "wait-start" else name: value for name, value in entry.items()}
        for keys, entry in lists.items()
    }


def _move_ifindex(native: Tree) -> Tree:
    """Move `snmp-server ifindex` to `snmp ifmib ifindex` (issue 617)."""
    server = native.get("snmp-server", {})
    if "ifindex" not in server:
        return native
    rest = _omit(server, "ifindex")
    moved = {"snmp": {"ifmib": {"ifindex": server["ifindex"]}}}
    return _omit(native, "snmp-server") | moved | ({"snmp-server": rest} if rest else {})


def _move_trap_source(server: Tree) -> Tree:
    """Move `snmp-server source-interface traps` to `snmp-server trap-source` (issue 141)."""
    sources = server.get("source-interface", {})
    if "traps" not in sources:
        return server
    rest = _omit(sources, "traps")
    return (
        _omit(server, "source-interface")
        | {"trap-source": sources["traps"]}
        | ({"source-interface": rest} if rest else {})
    )


def expand_vlans(text: str) -> set[int]:
    """Return the VLANs of a text such as `10,20-29`."""
    bounds = re.findall(r"([0-9]{1,4})(?:-([0-9]{1,4}))?", text)
    return {vlan for first, last in bounds for vlan in range(int(first), int(last or first) + 1)}


def _list_ranges(vlans: set[int]) -> list[str]:
    runs = ([vlan for _, vlan in run] for _, run in groupby(enumerate(sorted(vlans)), lambda pair: pair[1] - pair[0]))
    return [f"{run[0]}-{run[-1]}" if run[1:] else str(run[0]) for run in runs]


def _merge_priorities(entries: dict[Keys, Tree]) -> dict[Keys, Tree]:
    """Merge consecutive spanning-tree VLANs with the same priority into ranges.

    Entries without a priority, or with the default one, are dropped (issue 626 and pull request 625).
    """
    priorities = {
        vlan: entry["priority"]
        for (key,), entry in entries.items()
        if entry.keys() - {"id"}
        for vlan in expand_vlans(key)
    }
    return {
        (key,): {"id": key, "priority": priority}
        for priority in sorted(set(priorities.values()) - {"32768"})
        for key in _list_ranges({vlan for vlan, value in priorities.items() if value == priority})
    }


def _compute_trunk_list(allowed: Tree) -> Tree:
    """Replace `add`, `except` and `remove` of a trunk's allowed VLANs with the resulting list (pull request 427).

    A long list continues in `add` lines (issue 164). If all VLANs are allowed, the result is empty.
    """
    if not allowed.keys() - {"vlan-choices"}:
        return allowed
    choice = allowed.get("vlan-choices", {})
    everything = expand_vlans("1-4094")
    vlans = set() if "none" in choice else expand_vlans(choice.get("vlans", "1-4094"))
    vlans = everything - expand_vlans(allowed["except"]) if "except" in allowed else vlans
    vlans |= expand_vlans(",".join(key for (key,) in allowed.get("add-vlans", {}).get("add", ())))
    vlans -= expand_vlans(allowed.get("remove", ""))
    if vlans in (set(), everything):
        return {} if vlans else {"vlan-choices": {"none": ""}}
    first, *lines = re.findall(r"(.{1,200})(?:,|$)", ",".join(_list_ranges(vlans)))
    added = {"add-vlans": {"add": {(line,): {"vlans": line} for line in lines}}} if lines else {}
    return {"vlan-choices": {"vlans": first}} | added


def _keep_last_line(allowed: Tree) -> Tree:
    """Show a list of allowed VLANs that IOS wraps as its last `add` line alone, as the model before 17.15 does.

    See https://github.com/YangModels/yang/issues/1461. The width fits that report, and issue 303 of cisco.ios.
    """
    lines = re.findall(r"(^.{1,48}|.{1,44})(?:,|$)", allowed.get("vlans", ""))
    return {"add": lines[-1]} if lines[1:] else allowed


def _capitalize_prefixes(entries: dict[Keys, Tree]) -> dict[Keys, Tree]:
    """Write IPv6 prefixes in upper case (pull request 573)."""
    return {(prefix.upper(),): entry | {"prefix": prefix.upper()} for (prefix,), entry in entries.items()}


def _number_communities(entries: dict[Keys, str]) -> dict[Keys, str]:
    """Write each BGP community of the form `AS:VALUE` as one 32-bit number (pull request 539)."""
    numbers = (
        re.sub(r"^([0-9]+):([0-9]+)$", lambda parts: str(int(parts[1]) << 16 | int(parts[2])), text)
        for text in entries.values()
    )
    return {(number,): number for number in numbers}


def _encrypt_key(key: Tree) -> Tree:
    """Encrypt a plain-text key as type 7 (changelog 0.5.9 and 0.7.0)."""
    if key.get("encryption", "0") != "0" or "key" not in key:
        return key
    return {"encryption": "7", "key": encrypt_type_7(key["key"])}


def _hash_secret(secret: Tree) -> Tree:
    """Replace a plain-text `secret` with its hash of type 9, which is all that IOS keeps."""
    if secret.get("encryption") != "0" or "secret" not in secret:
        return secret
    return {"encryption": "9", "secret": hash_secret(secret["secret"])}


_ACE: Final = "ip/access-list/extended/access-list-seq-rule/ace-rule"
_RULES: Final[dict[str, Callable[[Any], Any]]] = {
    "banner/*/banner": _pad_banner,
    "router/bgp/address-family/no-vrf/ipv4/ipv4-unicast/network": _drop_classful_masks,
    "router/bgp/address-family/with-vrf/ipv4/vrf/ipv4-unicast/network": _drop_classful_masks,
    "aaa/accounting/exec": _replace_wait_start,
    "aaa/accounting/connection": _replace_wait_start,
    "username/secret": _hash_secret,
    "snmp-server": _move_trap_source,
    # gen/definitions/snmp_server.yaml, where the whole list is write-only
    "snmp-server/user": lambda _users: None,
    # Issue 638
    "snmp-server/group/v3/security-level-list/access-config/acl-name": lambda _name: None,
    "spanning-tree/vlan": _merge_priorities,
    "interface/*/switchport-config/switchport/trunk/allowed/vlan-v2": _compute_trunk_list,
    "interface/*/switchport-config/switchport/trunk/allowed/vlan": _keep_last_line,
    "interface/*/ipv6/address/prefix-list": _capitalize_prefixes,
    "ip/community-list/standard/*/*": _number_communities,
    # Pull request 613
    f"{_ACE}/dst-eq": lambda port: _PORT_NAMES.get(port, port),
    f"{_ACE}/dscp": lambda dscp: _DSCP_NAMES.get(dscp, dscp),
    # Pull request 614
    "clock/summer-time/*": lambda text: re.sub(r"^0(?=[0-9]:)", "", text) if isinstance(text, str) else text,
}
_ENCRYPTION_RULES: Final = {"tacacs/server/key": _encrypt_key, "radius/server/key": _encrypt_key}
