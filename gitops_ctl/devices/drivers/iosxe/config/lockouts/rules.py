"""The rules for the vty lines and the SSH server.

The vty lines govern only the command line. NETCONF has an access list of its own:
https://cisco.com/c/en/us/td/docs/ios-xml/ios/prog/configuration/174/b_174_programmability_cg/netconf_and_restconf_service_level_acls.html
"""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.devices.drivers.config_paths import overlaps
from gitops_ctl.devices.drivers.iosxe.config.lockouts.access_lists import ListComparer
from gitops_ctl.devices.drivers.iosxe.config.lockouts.method_lists import check_method_lists
from gitops_ctl.devices.drivers.lockouts import (
    find_node,
    has_fewer_transports,
    list_entries,
    list_tightened,
    read_text,
    read_values,
)
from gitops_ctl.devices.yang.plan.model import Change
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tree import ConfigNode

_SECTIONS: Final = (
    *("line vty", "ip ssh", "ip access-list", "ipv6 access-list", "object-group"),
    *("aaa", "tacacs", "tacacs-server", "ip tacacs", "radius", "radius-server", "ip radius"),
)
_LAST_STANDARD_LINE: Final = 4
"""Every switch has the lines up to this one."""
_MIN_TIMEOUT: Final = 60
"""In seconds. `exec-timeout 0 5`, typed for five minutes, leaves no time to take it back."""
_SESSION_SETTINGS: Final = frozenset(
    {
        *("exec-timeout", "session-timeout", "absolute-timeout", "logging", "history", "length", "width"),
        *("escape-character", "monitor", "stopbits", "prompt", "accounting"),
    }
)
"""They apply to a session that is already open. Accounting records it "without waiting", says Cisco-IOS-XE-aaa."""
_JUDGED_APART: Final = frozenset({"last", "transport", "access-class", "authentication", "authorization", "local"})
"""`login local` has its rule beside those for the users, in `management.py`."""
_SSH_WITHOUT_EFFECT: Final = frozenset(
    {"time-out", "logging", "client", "source-interface-config", "bulk-mode", "dscp"}
)
_SSH_LIMITS: Final = {"authentication-retries": 5, "maxstartups": 128}
"""Cisco-IOS-XE-ip states no default for these, so each counts as the highest of its range."""


def may_lock_out(change: Change) -> bool:
    """Return True if a change is in a part of the configuration that `list_lockout_risks` compares."""
    names = [step.partition("[")[0] for step in change.steps]
    return overlaps(names, _SECTIONS) or (names[0] == "interface" and "access-group" in names)


def list_lockout_risks(before: ConfigNode, after: ConfigNode, profile: DeviceProfile, address: str) -> list[str]:
    """Return a phrase for each difference that may admit fewer people. The worker reaches the switch at `address`."""
    lists = ListComparer(before, after, profile)
    risks = [*_check_ssh(before, after), *_check_aaa(before, after), *lists.check_management_interface(address)]
    for old, new in _pair_lines(before, after):
        if not _is_closed(old):
            risks += _check_line(old, new)
            risks += _check_access_classes(old, new, lists)
            risks += check_method_lists(before, after, old, new)
    return list(dict.fromkeys(risks))


def _pair_lines(before: ConfigNode, after: ConfigNode) -> list[tuple[ConfigNode | None, ConfigNode | None]]:
    """Return the old and the new block of each vty line, each pair once. None stands for a line without settings.

    Lines are matched by number, because a block can grow or be split. A further line takes no login away.
    """
    old = _index_lines(before)
    new = _index_lines(after)
    numbers = sorted({*old, *range(_LAST_STANDARD_LINE + 1)})
    return list(dict.fromkeys((old.get(number), new.get(number)) for number in numbers))


def _index_lines(root: ConfigNode) -> dict[int, ConfigNode]:
    lines: dict[int, ConfigNode] = {}
    for block in sorted(list_entries(root, "line vty"), key=lambda block: block.number):
        last = int(read_text(block, "last") or block.number)
        lines |= dict.fromkeys(range(block.number, last + 1), block)
    return lines


def _is_closed(line: ConfigNode | None) -> bool:
    return "none" in _list_transports(line) or _has_no_exec(line)


def _has_no_exec(line: ConfigNode | None) -> bool:
    return read_text(line, "no-exec exec") == "false"


def _list_transports(line: ConfigNode | None) -> list[str]:
    return [path[-1] for path in read_values(find_node(line, "transport input"))]


def _check_line(old: ConfigNode | None, new: ConfigNode | None) -> Iterator[str]:
    if has_fewer_transports(_list_transports(old), _list_transports(new)):
        yield "`transport input` of the vty lines may take fewer protocols"
    if _read_privilege(new) < _read_privilege(old):
        yield "the vty lines get a lower privilege level"
    if _has_no_exec(new):
        yield "the vty lines get `no exec`"
    if 0 < (seconds := _read_timeout(new)) < _MIN_TIMEOUT and seconds != _read_timeout(old):
        yield f"`exec-timeout` of the vty lines ends an idle session after {seconds} s"

    ignored = {*_SESSION_SETTINGS, *_JUDGED_APART, "privilege", "login", "no-exec"}
    for name in list_tightened(read_values(old, without=ignored), read_values(new, without=ignored)):
        yield f"`{name}` of the vty lines changes"


def _read_timeout(line: ConfigNode | None) -> int:
    """Return the seconds of `exec-timeout`; 0 if there is no limit, or none is set."""
    return 60 * int(read_text(line, "exec-timeout minutes") or 0) + int(read_text(line, "exec-timeout seconds") or 0)


def _check_aaa(before: ConfigNode, after: ConfigNode) -> Iterator[str]:
    """Yield the risks in `aaa` that concern every line."""
    old, new = (read_text(root, "aaa local authentication attempts max-fail") for root in (before, after))
    if new and (not old or int(new) < int(old)):
        yield "`max-fail` lets anyone lock a local user by wrong passwords"

    had, has = (find_node(root, "aaa authorization config-commands") is not None for root in (before, after))
    if has and not had:
        yield "`aaa authorization config-commands` lets a server refuse each command of the configuration mode"


def _read_privilege(line: ConfigNode | None) -> int:
    return int(read_text(line, "privilege level number", "1"))


def _check_access_classes(old: ConfigNode | None, new: ConfigNode | None, lists: ListComparer) -> Iterator[str]:
    # The model spells the list with three c.
    old_class = find_node(old, "access-class acccess-list", "in")
    new_class = find_node(new, "access-class acccess-list", "in")
    if new_class is not None:
        name = read_text(new_class, "access-list")
        if lists.may_admit_less(read_text(old_class, "access-list"), name):
            yield f"the access list {name} of the vty lines may admit fewer addresses"
        if _has_fewer_vrfs(old_class, new_class):
            yield "`access-class` of the vty lines may keep out the logins through a VRF"

    old_classes = _index_ipv6_classes(old)
    for vrf, name in _index_ipv6_classes(new).items():
        if lists.may_admit_less_ipv6(old_classes.get(vrf, ""), name):
            yield f"the IPv6 access list {name} of the vty lines may admit fewer addresses"


def _has_fewer_vrfs(old: ConfigNode | None, new: ConfigNode) -> bool:
    """Return True if an `access-class` may newly refuse a VRF. Only `vrf-also` covers all (Cisco-IOS-XE-line)."""
    if find_node(new, "vrf-also") is not None:
        return False
    return old is None or read_values(old, without={"access-list"}) != read_values(new, without={"access-list"})


def _index_ipv6_classes(line: ConfigNode | None) -> dict[str, str]:
    """Return the names of a line's inbound IPv6 lists, by VRF."""
    classes = list_entries(line, "ipv6 access-class access-class")
    inbound = (entry for entry in classes if read_text(entry, "enumeration-in-out") != "out")
    return {read_text(entry, "vrfname"): entry.keys[0] for entry in inbound}


def _check_ssh(before: ConfigNode, after: ConfigNode) -> Iterator[str]:
    """Yield the risks in `ip ssh`. NETCONF has its own algorithms: `ssh-server` in Cisco-IOS-XE-yang-interfaces-cfg."""
    ignored = {*_SSH_WITHOUT_EFFECT, "algorithm"}
    old, new = (read_values(find_node(root, "ip ssh"), without=ignored) for root in (before, after))
    for name in list_tightened(old, new, additions=["pubkey-chain"], limits=_SSH_LIMITS):
        yield f"`ip ssh {name}` may admit fewer clients"

    # Each list counts by itself: `publickey` is the name of one, and an entry of `authentication`.
    old, new = (read_values(find_node(root, "ip ssh server algorithm")) for root in (before, after))
    filled = {path[0] for path in old}
    without_further = {path: value for path, value in new.items() if path in old or path[0] not in filled}
    for name in list_tightened(old, without_further):
        yield f"`ip ssh server algorithm {name}` may admit fewer clients"
