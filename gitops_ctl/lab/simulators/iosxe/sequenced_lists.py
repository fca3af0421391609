"""Simulates which entries of an ACL or a prefix list IOS does not take. It shares no code with the driver.

IOS ignores an ACL entry that it still has under another number, and the datastore shows the entry all the same:
https://github.com/CiscoDevNet/terraform-provider-iosxe/issues/156 and
https://github.com/ansible-collections/cisco.ios/issues/504. The order of the commands is the worst that fits these
reports: changed numbers from the lowest, and then those that go away.
"""

from collections.abc import Collection, Iterator
from ipaddress import IPv4Address
from typing import Final, NamedTuple

from gitops_ctl.lab.simulators.iosxe.errors import build_refusal
from gitops_ctl.lab.simulators.iosxe.etherchannel import TreePath, set_node
from gitops_ctl.lab.simulators.netconf.tree import Keys, Tree, get_node

_ACLS: Final = (
    ("native", "ip", "access-list", "standard"),
    ("native", "ip", "access-list", "extended"),
    ("native", "ip", "access-list", "role-based"),
    ("native", "ipv6", "access-list", "named-acl"),
)
_PREFIX_LISTS: Final = (("native", "ip", "prefix-lists", "prefixes"), ("native", "ipv6", "prefix-lists", "prefixes"))
_NO_RULE: Final = ("sequence", "no", "remark", "remarks")


class _Rejection(NamedTuple):
    """An entry that IOS does not take. Without a `response`, it says nothing."""

    path: TreePath
    response: str = ""


def list_ignored(old: Tree, new: Tree, ignored: Collection[TreePath]) -> frozenset[TreePath]:
    """Return the entries that IOS lacks after a change of the datastore. It lacked `ignored` before."""
    return keep_ignored(old, new, ignored) | {rejection.path for rejection in _list_rejections(old, new, ignored)}


def keep_ignored(old: Tree, new: Tree, ignored: Collection[TreePath]) -> frozenset[TreePath]:
    """Return those of the entries that IOS lacks for which a change sends no command."""
    return frozenset(path for path in ignored if get_node(old, *path) == get_node(new, *path))


def check_entries(old: Tree, new: Tree, ignored: Collection[TreePath]) -> None:
    """Raise RpcFailure for an entry that IOS refuses with a message."""
    for path, response in _list_rejections(old, new, ignored):
        if response:
            raise build_refusal(" ".join(path[-1]), response)


def drop_entries(tree: Tree, paths: Collection[TreePath]) -> Tree:
    """Return a configuration without these entries."""
    for path in paths:
        tree = set_node(tree, path, None)
    return tree


def _list_rejections(old: Tree, new: Tree, ignored: Collection[TreePath]) -> Iterator[_Rejection]:
    acls = ((*kind, name, "access-list-seq-rule") for kind in _ACLS for name in get_node(new, *kind) or ())
    for path in (*acls, *_PREFIX_LISTS):
        before = get_node(old, *path) or {}
        after = get_node(new, *path) or {}
        changed = [keys for keys in after if after[keys] != before.get(keys)]
        if not changed:
            continue

        held = {keys: _read_rule(entry) for keys, entry in before.items() if (*path, keys) not in ignored}
        for keys in sorted(changed, key=lambda keys: int(keys[-1])):
            held.pop(keys, None)
            rule = _read_rule(after[keys])
            if (response := _find_response(keys, rule, held)) is None:
                held[keys] = rule
            else:
                yield _Rejection((*path, keys), response)


def _read_rule(entry: Tree) -> Tree:
    return {name: value for name, value in entry.items() if name not in _NO_RULE}


def _find_response(keys: Keys, rule: Tree, held: dict[Keys, Tree]) -> str | None:
    """Return what IOS says if it does not take an entry, and None if it takes it."""
    if rule and rule in held.values():
        return "%Insertion failed - prefix-list entry exists" if "name" in rule else ""

    if host := _get_standard_words(rule).get("host-address"):
        for other, entry in held.items():
            if int(other[0]) < int(keys[0]) and _has_in_range(_get_standard_words(entry), host):
                response = "% Access rule can't be configured at higher sequence num as it is part of the existing rule"
                return f"{response} at sequence num {other[0]}"
    return None


def _get_standard_words(rule: Tree) -> Tree:
    return get_node(rule, "permit", "std-ace") or get_node(rule, "deny", "std-ace") or {}


def _has_in_range(words: Tree, host: str) -> bool:
    if "mask" not in words or "ipv4-address-prefix" not in words:
        return "any" in words
    difference = int(IPv4Address(words["ipv4-address-prefix"])) ^ int(IPv4Address(host))
    return not difference & ~int(IPv4Address(words["mask"]))
