"""Reads the settings that IOS XE releases older than the mapping tables show in other YANG nodes.

Cisco replaces a node by adding another. A known release shows a command in both nodes, and an older release only in the
first. Such a setting is read as if it were in the newer node, and is never written.
"""

import re
from collections.abc import Iterator
from copy import deepcopy
from dataclasses import dataclass
from functools import cached_property, lru_cache
from itertools import zip_longest
from typing import Any, Final, Literal

from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.facts import RELEASES, load_facts
from gitops_ctl.devices.drivers.iosxe.config.older_ospf import move_older_processes
from gitops_ctl.devices.yang.encoding.tree import MOVED, parse_stored
from gitops_ctl.devices.yang.plan.model import EditNode
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.tree import ConfigNode

IMPLIED: Final = "implied"
"""The attribute of a leaf that the device sent as a step of the path to another leaf."""
REPLACED_LEAVES: Final = {"burst": "burst-opt", "iburst": "iburst-opt", "version": "ssh-version"}


@dataclass(frozen=True)
class NodePair:
    """An older node (`shown`) and the node that the tables have for the same setting (`known`).

    Both are the ends of paths, in which `#` stands for a position.

    Attributes:
        reading: how an older release is read through the older node; empty if it is not read.
            `value`: the content is the same, and empty stands for true.
            `flag`: the node is there only while the command is on, although that is the default.
            `nested`: each option of a command is below the one before it.
        is_repeat: the coverage of an import counts the older node as a repeat of the known one.
    """

    shown: str
    known: str
    reading: Literal["", "value", "flag", "nested"] = ""
    is_repeat: bool = True

    @cached_property
    def _pattern(self) -> re.Pattern[str]:
        return re.compile(f"(.*)/{self.shown}(/.*)?")

    def translate(self, path: str) -> str | None:
        """Return the path in the mapping tables for a path at or below the older node. None for any other path."""
        match = self._pattern.fullmatch(path)
        return f"{match[1]}/{self.known}{match[2] or ''}" if match else None


NODE_PAIRS: Final = (
    NodePair("switchport", "switchport-config/switchport", "value"),
    NodePair("logging/event/link-status", "logging/event/link-status-enable", "flag"),
    NodePair("cdp/run", "cdp/run-enable", "flag"),
    NodePair("cdp/tlv/app", "cdp/tlv/default-wrp/app", "flag"),
    NodePair("cdp/tlv/location", "cdp/tlv/location-config", "flag"),
    NodePair("cdp/tlv/server-location", "cdp/tlv/server-location-config", "flag"),
    NodePair("ftp/passive", "ftp/passive-enable", "flag"),
    NodePair("dns/classify-by-domain", "dns/classify-by-domain-with-default", "flag"),
    NodePair("timestamps/debug", "timestamps/debug-config", "nested"),
    NodePair("timestamps/log", "timestamps/log-config", "nested"),
    NodePair("cfm/alarm", "cfm/alarm-config", "value"),
    NodePair("trustpoint/enrollment/pkcs12", "trustpoint/enrollment/enrollment-method/pkcs12", "value"),
    NodePair("trustpoint/enrollment/selfsigned", "trustpoint/enrollment/enrollment-method/selfsigned", "value"),
    NodePair("multicast/route-limit", "multicast/route-limit-container/routelimit", "value"),
    NodePair("logging/console-conf/console", "logging/console-config/console", "value"),
    NodePair("logging/monitor-conf/monitor", "logging/monitor-config/monitor", "value"),
    NodePair("std-ace/ipv4-prefix", "std-ace/ipv4-address-prefix", "value"),
    NodePair("std-ace/host", "std-ace/host-address", "value"),
    NodePair("ace-rule/host", "ace-rule/host-address", "value"),
    NodePair("ace-rule/dst-host", "ace-rule/dst-host-address", "value"),
    NodePair("ip/ssh/version", "ip/ssh/ssh-version", "value", is_repeat=False),
    NodePair("ip/routing", "ip/routing-conf/routing", "value", is_repeat=False),
    NodePair("bfd/interval", "bfd/interval-interface", "value", is_repeat=False),
    NodePair("exporter/destination/ip", "exporter/destination/ipdest/ip", "value", is_repeat=False),
    NodePair("exporter/destination/vrf", "exporter/destination/ipdest/vrf", "value", is_repeat=False),
    NodePair(
        "device-tracking/attach-policy", "device-tracking/attached-policies/attach-policy", "value", is_repeat=False
    ),
    *(NodePair(f"dot1x/default/a{n}", f"dot1x/default/a{n}-config", "value", is_repeat=False) for n in range(1, 5)),
    *(
        NodePair(f"authorization/commands/{method}", f"authorization/commands/a#/{method}")
        for method in ("group", "local", "none", "if-authenticated")
    ),
    NodePair("enrollment/enrollment-method/terminal", "enrollment/terminal"),
    NodePair("domain/name-container/name-no-vrf", "domain/name"),
    NodePair("forward-protocol/protocol", "forward-protocol-v2/nd"),
    NodePair("name-server/no-vrf", "name-server/no-vrf-ordered"),
    NodePair("name-server/vrf/server-ip-list", "name-server/vrf/server-ip-list-ordered"),
    NodePair("host-list/ip-list", "host-list/ip-list-ordered"),
    NodePair("logging/hostip", "logging/host/ipv4-host-list/ipv4-host"),
    NodePair("logging/buffered", "logging/buffered-config/common-config/buffered"),
    NodePair("passive-interface-config/default", "passive-interface/default"),
    NodePair("subscriber-config/template-config/templating", "subscriber/templating"),
    NodePair("tacacs-server/host/name", "tacacs/server/name"),
    NodePair("applet/action", "applet/action-config/action"),
    NodePair("ip/gratuitous-arps-conf", "ip/gratuitous-arps-only"),
    NodePair("tcp/ack-tuning", "tcp/ack-tuning-default/ack-tuning"),
    NodePair("cfm/alarm/delay", "cfm/alarm-config/delay"),
    NodePair("cfm/alarm/reset", "cfm/alarm-config/reset"),
    NodePair("logging/console/severity", "logging/console-config/common-config/console/severity"),
    NodePair("logging/monitor/severity", "logging/monitor-config/common-config/monitor/severity"),
    NodePair("key/cryptographic-algorithm", "key/cryptographic-algorithm-choice/default"),
    NodePair("inside/source/list", "inside/source/list-interface/list"),
    NodePair("source/list/interface/overload", "source/list-interface/list/interface/overload-new"),
    NodePair("enrollment/url", "enrollment/enrollment-method/url"),
    NodePair("standby/redirects", "standby/redirects-config/redirects"),
    NodePair("http-url/cert", "http-url/cert-leaf"),
    *(
        NodePair(f"traps/{protocol}/{trap}", f"traps/{protocol}-config/{trap}/enable")
        for protocol in ("ospf", "ospfv3")
        for trap in ("errors", "lsa", "retransmit", "state-change")
    ),
    NodePair("config/hidekeys", "config/hidekeys-new"),
    NodePair("ssh/logging/events", "ssh/logging/events-enable"),
    NodePair("pathcost/method", "pathcost/method/long-short"),
    NodePair("instance-range/priority", "instance-range/priority-root/priority"),
    NodePair("spanning-tree/portfast-v2/access", "spanning-tree/portfast"),
    NodePair("spanning-tree/portfast-v2", "spanning-tree/portfast"),
)
_FLAGS: Final = tuple(f"/{pair.known}" for pair in NODE_PAIRS if pair.reading == "flag")


def read_older_nodes(native: etree._Element, profile: DeviceProfile | None) -> etree._Element:
    """Return the configuration of an older release with each setting at its path in the mapping tables.

    If the device shows the newer node too, that one is kept. The argument is not changed. For other releases, and
    without a profile, it is returned as it is.
    """
    if profile is None or not profile.is_older:
        return native
    native = deepcopy(native)
    schema = load_facts(profile)
    if profile.release.startswith("16."):
        move_older_processes(native)
    for pair in NODE_PAIRS:
        if pair.reading:
            for element, parent, steps in _find_older_nodes(pair, native, schema):
                _move(pair, element, parent, steps)
    return native


def read_shown_defaults(native: etree._Element, profile: DeviceProfile) -> etree._Element:
    """Return the configuration with each default that a known release shows only in an older node at its newer path.

    The device omits the newer node while it has its default, so an import would leave out the setting.
    """
    if profile.is_older:
        return native

    native = deepcopy(native)
    for pair in NODE_PAIRS:
        for element, parent, steps in _find_older_nodes(pair, native, load_facts(profile)):
            value = (element.text or "").strip() or "true"
            if steps[-1].default == value and not _has_other_case(parent, steps):
                _move(pair, element, parent, steps)
    etree.strip_attributes(native, MOVED)  # this release has the newer node, so it can be written
    return native


def _has_other_case(parent: etree._Element, steps: tuple[YangNode, ...]) -> bool:
    """Return True if the leaf at `steps` is a case of a choice, and the device shows something beside it."""
    return bool(steps[-1].cases) and parent.find("/".join((*(step.tag for step in steps[:-1]), "*"))) is not None


def _find_older_nodes(
    pair: NodePair, native: etree._Element, root: YangNode
) -> Iterator[tuple[etree._Element, etree._Element, tuple[YangNode, ...]]]:
    """Yield each older node of a pair, the ancestor that it shares with the known node, and the steps from there."""
    shown = pair.shown.split("/")
    known = pair.known.split("/")
    shared = next(depth for depth, (old, new) in enumerate(zip_longest(shown, known)) if old != new)
    for element in list(native.iter(f"{{*}}{shown[-1]}")):
        trail = [*reversed(list(element.iterancestors())), element]
        trail = trail[trail.index(native) :]
        if [etree.QName(item).localname for item in trail[-len(shown) :]] != shown:
            continue
        depth = len(trail) - len(shown) + shared
        steps = _find_steps(root, tuple(str(item.tag) for item in trail[1:depth]), tuple(known[shared:]))
        if steps and not (steps[-1].kind == "leaf" and len(element)):
            yield element, trail[depth - 1], steps


@lru_cache(maxsize=1024)
def _find_steps(root: YangNode, tags: tuple[str, ...], names: tuple[str, ...]) -> tuple[YangNode, ...]:
    """Follow XML `tags`, then child `names`, from the root. Return the nodes of `names`; empty if a step is absent."""
    nodes = [root]
    for index, step in enumerate((*tags, *names)):
        name = nodes[-1].names_by_tag.get(step, "") if index < len(tags) else step
        if name not in nodes[-1].children:
            return ()
        nodes.append(nodes[-1].children[name])
    return tuple(nodes[-len(names) :])


def _move(pair: NodePair, element: etree._Element, parent: etree._Element, steps: tuple[YangNode, ...]) -> None:
    while steps and (existing := parent.find(steps[0].tag)) is not None:
        parent = existing
        steps = steps[1:]
    if not steps or (steps[-1].kind != "leaf" and not len(element)):
        return
    for step in steps:
        parent = etree.SubElement(parent, step.tag, {MOVED: ""} if step is steps[0] else {})
    is_boolean = any(member.base == "boolean" for member in steps[-1].type)
    parent.text = "true" if is_boolean and not (element.text or "").strip() else element.text
    parent.extend(list(element))
    if pair.reading == "nested":
        _flatten_options(parent)
    if pair.shown == "switchport":
        _wrap_native_vlan(parent)
    # The container of the older node would otherwise count as a leaf of its own.
    while (above := element.getparent()) is not None and not len(element):
        above.remove(element)
        element = above


def _flatten_options(command: etree._Element) -> None:
    for keyword in command:
        options = list(keyword.iterdescendants("*"))
        for option in options:
            if len(option):
                option.set(IMPLIED, "")
        keyword.extend(options)


def _wrap_native_vlan(switchport: etree._Element) -> None:
    """Convert the native VLAN of a trunk, in place, to the `vlan` container that the mapping tables expect.

    The older `vlan` is a leaf with the number or the word `tag`. Beside it, `vlan-config` has the newer content.
    """
    if (native := switchport.find("{*}trunk/{*}native")) is None:
        return
    namespace = f"{{{etree.QName(native).namespace}}}"
    leaf = native.find("{*}vlan")
    container = native.find("{*}vlan-config")
    if container is None:
        container = etree.SubElement(native, "vlan")
    container.tag = f"{namespace}vlan"
    if leaf is not None:
        name, value = ("tag", "true") if (leaf.text or "").strip() == "tag" else ("vlan-id", leaf.text)
        if container.find(namespace + name) is None:
            etree.SubElement(container, namespace + name).text = value
        native.remove(leaf)


def require_flags(desired: ConfigNode, path: str = "") -> None:
    """Set `explicit` on each declared default that an older release shows by the presence of a node, such as `cdp/run`.

    Such a release has the setting only while it shows that node, so an absent node is a difference.
    """
    for child in desired.children.values():
        below = f"{path}/{child.schema.name}"
        child.explicit = below.endswith(_FLAGS) and child.is_default
        require_flags(child, below)


def list_older_edits(edit: EditNode, release: str, path: str = "", *, is_older: bool = False) -> Iterator[str]:
    """Yield an error message for each edit of a setting that the device keeps only in an older YANG node.

    The device could accept such an edit without any effect.
    """
    for child in edit.children:
        below = f"{path}/{child.node.format_step()}"
        is_refused = is_older or child.node.older or child.node.explicit
        if is_refused and not child.children:
            pointer = child.desired.pointer if child.desired else ""
            where = f"{below} ({pointer})" if pointer else below
            message = f"IOS XE {release} keeps this setting in an older node, which is read but not written"
            hint = f"make the change on the device, or upgrade it to {RELEASES[0]} or newer"
            yield f"{where}: {message}; {hint}"
        elif is_refused or child.observed is not None or child.node.schema.kind == "container":
            yield from list_older_edits(child, release, below, is_older=is_refused)


def add_deprecated_settings(configuration: dict[str, Any], observed: ConfigNode) -> None:
    """Add to imported data the SSH version 2 and the disabled NTP bursts that a device shows in deprecated leaves.

    The leaves that replace them are not shown while they have these values, which are their defaults. The importer
    later drops what would change the device.
    """
    ssh = _find(observed, ("ip",), ("ssh",))
    if ssh is not None and ("version", "2") in _list_leaves(ssh):
        configuration.setdefault("system", {}).setdefault("ssh", {}).setdefault("version", "2")
    for server in configuration.get("ntp", {}).get("servers", ()):
        vrf = (("vrf", str(server["vrf"])),) if "vrf" in server else ()
        entry = _find(observed, ("ntp",), ("server",), *vrf, ("server-list", str(server.get("ip"))))
        if entry is None:
            continue
        for name, value in _list_leaves(entry):
            if name in ("burst", "iburst") and value == "false":
                server.setdefault(name, False)


def is_declared(name: str, parent: ConfigNode | None) -> bool:
    """Return True if the desired `parent` declares the leaf that replaces the deprecated leaf `name`."""
    leaf = parent.children.get((REPLACED_LEAVES[name],)) if parent and name in REPLACED_LEAVES else None
    return leaf is not None and (leaf.exists or leaf.absent)


def _find(node: ConfigNode | None, *path: tuple[str, ...]) -> ConfigNode | None:
    for node_id in path:
        node = node.children.get(node_id) if node else None
    return node


def _list_leaves(node: ConfigNode) -> Iterator[tuple[str, str]]:
    for tag, elements in (node.unmapped or {}).items():
        yield etree.QName(tag).localname, (parse_stored(elements[0]).text or "").strip()
