"""The checks that the simulated IOS-XR router makes at a commit, not at an edit. A failure fails the whole commit."""

import re
from collections.abc import Iterator
from typing import Final

from lxml import etree

from gitops_ctl.lab.simulators.iosxr.configuration import find_all, get_text, index_interfaces, list_inherited
from gitops_ctl.lab.simulators.netconf.errors import RpcFailure

_REMOTE_AS: Final = ("remote-as", "remote-as-list")


def verify_commit(old: etree._Element, new: etree._Element) -> None:
    """Raise RpcFailure if the configuration `new` breaks an IOS-XR rule for VRFs, route policies or BGP.

    A violation that `old` has already is ignored.
    """
    known = {(failure.path, str(failure)) for failure in _list_failures(old, old)}
    for failure in _list_failures(old, new):
        if (failure.path, str(failure)) not in known:
            raise failure


def _list_failures(old: etree._Element, new: etree._Element) -> Iterator[RpcFailure]:
    yield from _verify_vrfs(old, new)
    yield from _verify_policies(new)
    processes = find_all(new, "router/bgp/as")
    if len(processes) > 1:
        yield _fail("BGP", "BGP is already running in another AS", "/router/bgp/as")
    for process in processes:
        yield from _verify_bgp(process)


def _verify_vrfs(old: etree._Element, new: etree._Element) -> Iterator[RpcFailure]:
    before = index_interfaces(old)
    for name, entry in index_interfaces(new).items():
        is_moved = name in before and get_text(before[name], "vrf") != get_text(entry, "vrf")
        if is_moved and _list_addresses(before[name]) & _list_addresses(entry):
            path = f"/interfaces/interface[interface-name='{name}']/vrf"
            yield _fail("RSI", "The addresses of the interface must be removed prior to changing its VRF", path)


def _list_addresses(interface: etree._Element) -> set[str]:
    leaves = (leaf for addresses in find_all(interface, "*/addresses") for leaf in addresses.iter("{*}address"))
    return {leaf.text for leaf in leaves if leaf.text}


def _verify_policies(config: etree._Element) -> Iterator[RpcFailure]:
    policies = {
        get_text(entry, "route-policy-name"): get_text(entry, "rpl-route-policy")
        for entry in find_all(config, "routing-policy/route-policies/route-policy")
    }
    for name, text in policies.items():
        if not re.fullmatch(rf"route-policy\s+{re.escape(name)}[\s(].*end-policy", text, re.DOTALL):
            path = f"/routing-policy/route-policies/route-policy[route-policy-name='{name}']"
            yield _fail("Policy Repository", "The text is not a route policy of this name", path)
    for process in find_all(config, "router/bgp/as"):
        for attached in (
            leaf for way in ("in", "out") for leaf in process.iterfind(f".//{{*}}route-policy/{{*}}{way}")
        ):
            if (name := (attached.text or "").partition("(")[0].strip()) not in policies:
                yield _fail("BGP", f"Policy [{name}] must be defined before it can be attached", "/router/bgp/as")


def _verify_bgp(process: etree._Element) -> Iterator[RpcFailure]:
    above = f"/router/bgp/as[as-number='{get_text(process, 'as-number')}']"
    families = {get_text(entry, "af-name") for entry in find_all(process, "address-families/address-family")}
    for neighbor in find_all(process, "neighbors/neighbor"):
        path = f"{above}/neighbors/neighbor[address='{get_text(neighbor, 'address')}']"
        has_as = any(find_all(entry, name) for entry in list_inherited(process, neighbor) for name in _REMOTE_AS)
        if not has_as and len(neighbor) > 1:
            yield _fail("BGP", "Neighbor does not exist (ie has no remote-as defined) - create first", path)
        for family in find_all(neighbor, "address-families/address-family"):
            # A labeled session carries the routes of the unicast table.
            if get_text(family, "af-name").replace("-labeled", "") not in families:
                yield _fail("BGP", "The address family has not been initialized", path)


def _fail(process: str, condition: str, path: str) -> RpcFailure:
    return RpcFailure("operation-failed", f"'{process}' detected the 'warning' condition '{condition}'", path=path)
