"""Reads the VRFs and networks of a fabric, with their state on each switch."""

import re
from collections.abc import Iterator, Mapping
from typing import Any, Final

from gitops_ctl.network_controllers.adapters.api import ControllerApi
from gitops_ctl.network_controllers.adapters.fields import Values
from gitops_ctl.network_controllers.adapters.model import Entry, Key, Observed, ObserveScope
from gitops_ctl.network_controllers.adapters.nexus_dashboard.codec import Members, decode_table, read_json_member
from gitops_ctl.network_controllers.adapters.nexus_dashboard.fabric import Fabric, SwitchRef, get_switch_name, read_list
from gitops_ctl.network_controllers.adapters.nexus_dashboard.overlay.model import (
    DEPLOYED,
    NETWORK,
    NO_VRF,
    OVERLAYS,
    SWITCH_FACTS,
    VRF,
    Overlay,
    build_key,
    get_state,
    list_port_claims,
    list_vni_claims,
)
from gitops_ctl.network_controllers.adapters.nexus_dashboard.scalars import to_interfaces

PENDING: Final = "PENDING"
_NAMED_PORTS: Final = re.compile(r"([^\s,(]+)\(([^)]*)\)")


def split_ports(row: Members, switch: Members) -> tuple[list[str], bool]:
    """Return the ports of `switch` in a network's attachment record, and whether it also lists a ToR switch's ports."""
    text = row.get("portNames") or ""
    named = {name.lower(): ports for name, ports in _NAMED_PORTS.findall(text)}
    own = named.pop(get_switch_name(switch), "")
    return to_interfaces(f"{own},{_NAMED_PORTS.sub('', text)}"), bool(named)


async def read_switch_details(
    api: ControllerApi, overlay: Overlay, fabric: str, name: str, serials: list[str]
) -> dict[str, Members]:
    """Return by serial number what a VRF or network has only on that switch, such as a loopback or CLI text."""
    query = {f"{overlay.kind}-names": name, "serial-numbers": ",".join(serials)}
    items = await read_list(api, f"{overlay.build_path(fabric)}/switches", query)
    return {row["serialNumber"]: row for item in items for row in item.get("switchDetailsList") or ()}


class OverlayReader:
    """Reads the VRFs and networks of one fabric, with their attachments and deployments.

    `Observed.raw` is the record of a definition, or the serial numbers of the switch or vPC pair. The needs of the
    observed objects order a removal: detach, deploy, delete, and networks before their VRF.
    """

    def __init__(self, api: ControllerApi, fabric: Fabric, scope: ObserveScope) -> None:
        self._api = api
        self._fabric = fabric
        self._scope = scope
        self._observed: dict[Key, Observed] = {}
        self._vrf_targets: dict[tuple[str, str], Key] = {}
        self._declared: dict[tuple[str, str], list[Entry]] = {}
        for key, entry in scope.entries.items():
            if key.kind in (VRF.attachment, NETWORK.attachment):
                self._declared.setdefault((key.kind, key.name.rpartition("/")[0]), []).append(entry)

    async def read(self) -> dict[Key, Observed]:
        fabric = self._fabric
        for overlay in OVERLAYS:
            listed = await read_list(self._api, overlay.build_path(fabric.name))
            keys = {}
            for item in listed:
                name = item[f"{overlay.kind}Name"]
                keys[name] = self._add_definition(overlay, name, item)
            names = [name for name, key in keys.items() if self._scope.is_complete or key in self._scope.entries]
            attachments = await overlay.read_attachments(self._api, fabric.name, names)
            for name in names:
                rows = fabric.attachments[overlay.kind, name] = attachments.get(name, {})
                await self._add_targets(overlay, keys[name], rows)
        return self._observed

    def _add_definition(self, overlay: Overlay, name: str, record: Members) -> Key:
        key = build_key(overlay.kind, self._fabric.name, name)
        values: Values = {}
        if entry := self._scope.entries.get(key):
            members = {**read_json_member(record, f"{overlay.kind}TemplateConfig"), **record}
            members["REPLICATION_MODE"] = self._fabric.settings.get("REPLICATION_MODE")
            values = decode_table(members, overlay.table, entry.values)
        vrf = record.get("vrf") or NO_VRF
        needs = () if vrf == NO_VRF else (build_key(VRF.kind, self._fabric.name, vrf),)
        vni = record[f"{overlay.kind}Id"]
        self._observed[key] = Observed(str(vni), values, needs, record, claims=list_vni_claims(self._fabric.name, vni))
        return key

    async def _add_targets(self, overlay: Overlay, definition: Key, rows: Mapping[str, Members]) -> None:
        unclaimed = dict(rows)
        for entry in self._declared.get((overlay.attachment, definition.name), ()):
            declared: Any = entry.values
            refs = (SwitchRef(name, values.get("serial_number", "")) for name, values in declared.items())
            switches = {ref.name: switch for ref in refs if (switch := self._fabric.find_switch(ref))}
            serials = [switch["serialNumber"] for switch in switches.values()]
            own = [unclaimed.pop(serial) for serial in serials if serial in unclaimed]
            # Half of a pair is no attachment, so that adding it is repeated and then counts as ours.
            if sum(bool(row.get("isLanAttached")) for row in own) == len(declared):
                values = await self._decode_attachment(overlay, definition, declared, switches)
                states = [state for state in map(get_state, own) if state != DEPLOYED]
                # A change that is yet to be sent will be deployed too, and a report must say so.
                is_changing = (
                    values != declared or self._observed[definition].values != self._scope.entries[definition].values
                )
                self._add_target(overlay, definition, entry.key.name, serials, values)
                state = states[0] if states else PENDING if is_changing else DEPLOYED
                self._observed[Key(overlay.deployment, entry.key.name)].values = {"state": state}
        for names, serials in self._group_by_target(unclaimed):
            name = build_key("", self._fabric.name, definition.name.split("/", 1)[1], names).name
            if Key(overlay.attachment, name) in self._scope.entries:
                continue
            is_attached = any(rows[serial].get("isLanAttached") for serial in serials)
            self._add_target(overlay, definition, name, serials, {} if is_attached else None)

    def _group_by_target(self, rows: Mapping[str, Members]) -> Iterator[tuple[tuple[str, ...], list[str]]]:
        targets: dict[tuple[str, ...], list[str]] = {}
        for serial in rows:
            switch = self._fabric.switches.get(serial) or {"serialNumber": serial}
            pair = filter(None, (switch, self._fabric.find_peer(switch)))
            targets.setdefault(tuple(sorted(map(get_switch_name, pair))), []).append(serial)
        return iter(targets.items())

    def _add_target(
        self, overlay: Overlay, definition: Key, name: str, serials: list[str], values: Values | None
    ) -> None:
        """Record the observed deployment on a switch or vPC pair, and its attachment unless `values` is None."""
        parent = self._observed[definition]
        attachment = Key(overlay.attachment, name)
        deployment = Key(overlay.deployment, name)
        vrfs = {self._vrf_targets.get((vrf.name, serial)) for vrf in parent.needs for serial in serials}
        self._observed[deployment] = Observed(parent.id, {}, (definition, *filter(None, vrfs)), serials)
        if values is not None:
            self._observed[attachment] = Observed(parent.id, values, (deployment,), serials)
        if overlay is VRF:
            self._vrf_targets.update({(definition.name, serial): attachment for serial in serials})
        else:
            # A network that leaves a switch keeps its ports until that is deployed.
            holder = attachment if attachment in self._scope.entries else deployment
            self._observed[holder].claims = self._list_claims(definition, serials)

    def _list_claims(self, network: Key, serials: list[str]) -> frozenset[str]:
        rows = self._fabric.attachments[NETWORK.kind, network.name.split("/", 1)[1]]
        switches = {serial: self._fabric.switches.get(serial) or {"serialNumber": serial} for serial in serials}
        ports = {get_switch_name(switch): split_ports(rows[serial], switch)[0] for serial, switch in switches.items()}
        return list_port_claims(self._fabric.name, ports)

    async def _decode_attachment(
        self, overlay: Overlay, definition: Key, declared: Members, switches: Mapping[str, Members]
    ) -> Values:
        fabric = self._fabric
        name = definition.name.split("/", 1)[1]
        details = {}
        if overlay is VRF and any(values.keys() & VRF.switch_table.keys() for values in declared.values()):
            serials = [switch["serialNumber"] for switch in switches.values()]
            details = await read_switch_details(self._api, VRF, fabric.name, name, serials)
        values = {}
        for switch_name, switch in switches.items():
            row = fabric.attachments[overlay.kind, name][switch["serialNumber"]]
            detail = details.get(switch["serialNumber"], {})
            members = {**detail, **read_json_member(detail, "instanceValues"), **row}
            members["ports"] = ",".join(split_ports(row, switch)[0])
            values[switch_name] = decode_table(members, {**SWITCH_FACTS, **overlay.switch_table}, declared[switch_name])
        return values
