"""Parse the VRFs, networks and attach groups of a document's section `overlay` into entries."""

from collections.abc import Mapping
from typing import Final, NamedTuple

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.network_controllers.adapters.fields import Values, read_items, read_mapping, to_name
from gitops_ctl.network_controllers.adapters.model import Entry, Intent, IntentProblem, Key
from gitops_ctl.network_controllers.adapters.nexus_dashboard.codec import (
    ItemList,
    TemplateSetting,
    find_disabled_keys,
    read_table,
)
from gitops_ctl.network_controllers.adapters.nexus_dashboard.fabric import SwitchRef
from gitops_ctl.network_controllers.adapters.nexus_dashboard.overlay.model import (
    DEPLOYED,
    NETWORK,
    NO_VRF,
    OVERLAYS,
    VRF,
    Overlay,
    build_key,
    list_port_claims,
    list_vni_claims,
)
from gitops_ctl.network_controllers.adapters.nexus_dashboard.topology import DeclaredSwitches

_NAME: Final = TemplateSetting("", to_name, required=True)
_REFERENCE: Final = TemplateSetting("", to_name)
_HALF_PAIR: Final = "the attach group has one switch of a vPC pair, so it is not attached; add the peer, without ports"


class _GroupMember(NamedTuple):
    """A switch in an attach group. `sources` has the pointers of its item and of the group."""

    settings: Values
    sources: tuple[str, str]


class OverlayParser:
    """Adds the entries for the VRFs and networks of the section `overlay` to an intent."""

    def __init__(self, intent: Intent, fabric: str, switches: DeclaredSwitches) -> None:
        self._intent = intent
        self._fabric = fabric
        self._switches = switches
        self._attached: set[Key] = set()
        self._vnis: dict[int, str] = {}
        self._last_allocation: tuple[Key, ...] = ()

    def parse(self, sections: JsonObject) -> None:
        intent = self._intent
        section = read_mapping(intent, sections, "", "overlay")
        lists = [f"{overlay.kind}{suffix}" for overlay in OVERLAYS for suffix in ("s", "_attach_groups")]
        read_table(intent, section, "/overlay", {}, lists)
        for overlay in OVERLAYS:
            groups = self._read_groups(overlay, section)
            group_key = f"{overlay.kind}_attach_group"
            table = {**overlay.table, group_key: _REFERENCE}
            for pointer, node in read_items(intent, section, "/overlay", f"{overlay.kind}s"):
                known = len(intent.unsupported)
                values = read_table(intent, node, pointer, table)
                if "name" not in values:
                    continue
                group = values.pop(group_key, None)
                at = f"{pointer}/{group_key}"
                disabled = find_disabled_keys(values, overlay.table)
                intent.unused += (
                    IntentProblem(f"{pointer}/{name}", f"{other} turns it off") for name, other in disabled
                )
                has_unknown_keys = len(intent.unsupported) > known
                # A misspelled key looks like an absent one, and must not clear a gateway.
                if not has_unknown_keys:
                    for name in overlay.cleared:
                        values.setdefault(name, [] if isinstance(overlay.table[name], ItemList) else "")
                self._add_definition(overlay, values, pointer, is_held=has_unknown_keys)
                if group in groups:
                    self._add_targets(overlay, values, at, groups[group])
                elif group is not None:
                    intent.problems.append(IntentProblem(at, f"{group_key}s has no group of this name"))

    def _read_groups(self, overlay: Overlay, section: JsonObject) -> dict[str, dict[SwitchRef, _GroupMember]]:
        intent = self._intent
        groups = {}
        users = read_items(Intent(), section, "", f"{overlay.kind}s")
        used = {str(node.get(f"{overlay.kind}_attach_group")) for _, node in users}
        for pointer, node in read_items(intent, section, "/overlay", f"{overlay.kind}_attach_groups"):
            name = read_table(intent, node, pointer, {"name": _NAME}, ("switches",)).get("name", pointer)
            if name not in used:
                intent.unused.append(IntentProblem(pointer, f"no item of {overlay.kind}s names it"))
            if name in groups:
                intent.problems.append(IntentProblem(pointer, "another attach group has this name"))
            members = groups[name] = dict[SwitchRef, _GroupMember]()
            for at, item in read_items(intent, node, pointer, "switches"):
                known = len(intent.unsupported)
                values = read_table(intent, item, at, {"hostname": _NAME, **overlay.switch_table})
                if overlay is NETWORK and len(intent.unsupported) == known:
                    values.setdefault("ports", [])
                if "hostname" not in values:
                    continue
                ref = self._switches.refs.get(values.pop("hostname").lower())
                if ref is None:
                    intent.problems.append(
                        IntentProblem(f"{at}/hostname", "topology.switches has no such name or address")
                    )
                elif members.setdefault(ref, _GroupMember(values, (at, pointer))).settings is not values:
                    intent.problems.append(IntentProblem(at, "this switch is in the attach group twice"))
        return groups

    def _add_definition(self, overlay: Overlay, values: Values, pointer: str, *, is_held: bool) -> None:
        key = build_key(overlay.kind, self._fabric, values["name"])
        needs: tuple[Key, ...] = (Key("fabric", self._fabric),)
        if overlay is NETWORK:
            needs += self._check_network(values, pointer)
        if (vni := values.get(overlay.id_key)) and (first := self._vnis.setdefault(vni, pointer)) != pointer:
            self._intent.problems.append(IntentProblem(f"{pointer}/{overlay.id_key}", f"{first} has the same VNI"))
        if not is_held and not (vni and (values.get("vlan_id") or values.get("enable_l3_vni_no_vlan"))):
            # The controller proposes the same free number until an object has taken it.
            needs = needs + self._last_allocation
            self._last_allocation = (key,)
        needs = tuple(need for need in needs if need != key)
        self._intent.entries.append(Entry(key, pointer, values, needs, claims=list_vni_claims(self._fabric, vni)))

    def _check_network(self, values: Values, pointer: str) -> tuple[Key, ...]:
        """Validate and complete a network's values. Return the key of its VRF in a tuple; empty if it has none."""
        for index, address in enumerate(values.get("secondary_ip_addresses", ())):
            # The controller gives all addresses the tag of the network.
            if address.pop("route_tag", values.get("route_tag")) != values.get("route_tag"):
                self._intent.unsupported.append(f"{pointer}/secondary_ip_addresses/{index}/route_tag")
        if values.setdefault("vrf_name", NO_VRF) != NO_VRF:
            return (build_key(VRF.kind, self._fabric, values["vrf_name"]),)
        if not values.get("is_l2_only"):
            self._intent.problems.append(IntentProblem(pointer, "vrf_name is required unless is_l2_only is true"))
        return ()

    def _add_targets(
        self, overlay: Overlay, values: Values, pointer: str, group: Mapping[SwitchRef, _GroupMember]
    ) -> None:
        has_vlan = "vlan_id" in values and not values.get("enable_l3_vni_no_vlan")
        vlan = {"vlan_id": values["vlan_id"]} if has_vlan else {}
        targets: dict[tuple[str, ...], Values] = {}
        sources: dict[tuple[str, ...], tuple[str, ...]] = {}
        for ref, (settings, places) in group.items():
            target = tuple(sorted({ref.name, self._switches.peers.get(ref.name, ref.name)}))
            serial = {"serial_number": ref.serial} if ref.serial else {}
            targets.setdefault(target, {})[ref.name] = {**serial, **vlan, **settings}
            sources[target] = (*sources.get(target, ()), *places)
        for target, switches in targets.items():
            hold = _HALF_PAIR if len(switches) < len(target) else ""
            if hold:
                self._intent.warnings.append(IntentProblem(pointer, hold))
            attachment = build_key(overlay.attachment, self._fabric, values["name"], target)
            needs: tuple[Key, ...] = (build_key(overlay.kind, self._fabric, values["name"]),)
            deploy_needs: tuple[Key, ...] = (attachment,)
            vrf = build_key(VRF.attachment, self._fabric, values.get("vrf_name", ""), target)
            if vrf in self._attached:
                needs = (*needs, vrf)
                deploy_needs = (*deploy_needs, Key(VRF.deployment, vrf.name))
            elif overlay is NETWORK and not values.get("is_l2_only"):
                message = "the data does not attach the network's VRF to every switch of this attach group"
                self._intent.warnings.append(IntentProblem(pointer, message))
            self._attached.add(attachment)
            deployment = Entry(Key(overlay.deployment, attachment.name), pointer, {"state": DEPLOYED}, deploy_needs)
            claims = list_port_claims(self._fabric, {name: item.get("ports", ()) for name, item in switches.items()})
            entry = Entry(attachment, pointer, switches, needs, hold, sources=sources[target], claims=claims)
            self._intent.entries += (entry, deployment)
