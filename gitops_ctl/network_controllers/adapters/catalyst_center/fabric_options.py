"""Parse, read and write the options of authentication templates, and the mapping of a fabric's SSIDs to VLANs."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Any, Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.network_controllers.adapters.api import ControllerApi, Request
from gitops_ctl.network_controllers.adapters.catalyst_center.client import PAGING
from gitops_ctl.network_controllers.adapters.catalyst_center.handler import (
    FABRIC,
    ControllerReading,
    Declarations,
    Handler,
    build_key,
    get_id,
)
from gitops_ctl.network_controllers.adapters.catalyst_center.objects import ObjectType, format_endpoint
from gitops_ctl.network_controllers.adapters.catalyst_center.rows import AttributeRow, build_rows
from gitops_ctl.network_controllers.adapters.definitions.model import Attributes
from gitops_ctl.network_controllers.adapters.fields import Field, Values, read_fields, read_items, to_name
from gitops_ctl.network_controllers.adapters.model import Entry, EntryOperation, IntentProblem, Key, Observed

AUTHENTICATION_SECTION: Final = "authentication_templates"
_ACL: Final = "pre_auth_acl"
_ONLY_FOR: Final = {
    _ACL: "this key has no effect, because only the template Low Impact has this list",
    "bpdu_guard": "this key has no effect, because only the template Closed Authentication of a fabric site has it",
}


@dataclass(frozen=True, kw_only=True, eq=False)
class _TemplateType(ObjectType):
    """Handles the options of an authentication template: the global one, or the copy in a fabric.

    The controller creates and deletes the copy together with the fabric, so the entry is never deleted.
    """

    def _build_kind_options(self) -> dict[str, Any]:
        return {"changes": frozenset({"Add", "Update"} if "fabric" in self.keys else {"Update"})}

    async def _list_items(self, reading: ControllerReading) -> list[Any]:
        if "fabric" not in self.keys:
            return await reading.api.list_all(self.resource.endpoint, PAGING, {"isGlobalAuthenticationProfile": "true"})
        items = []
        for entry in reading.list_entries(self.name):
            if fabric := reading.observed.get(entry.needs[0]):
                params = {"fabricId": fabric.id, "authenticationProfileName": str(entry.values["name"])}
                items += await reading.api.list_all(self.resource.endpoint, PAGING, params)
        return items

    def parse(self, found: Declarations, node: JsonObject, pointer: str, given: Values) -> None:
        """Add the entry for one authentication template. Keys that it cannot have are dropped with a warning.

        `given` has the fabric and template name for a fabric's copy, and is empty for a global template. Only Low
        Impact has a pre-authentication ACL, and only a fabric's Closed Authentication has the BPDU guard.
        """
        if values := self.read(found, node, pointer, given):
            dropped = [] if values["name"] == "Low Impact" else [_ACL]
            dropped += [] if values["name"] == "Closed Authentication" and given else ["bpdu_guard"]
            found.intent.warnings += (
                IntentProblem(f"{pointer}/{key}", _ONLY_FOR[key]) for key in dropped if key in node
            )
            self.declare(found, {key: values[key] for key in values if not key.startswith(tuple(dropped))}, pointer)

    def _build_attributes(self, operation: EntryOperation, observed: Mapping[Key, Observed]) -> Attributes:
        """Return the attributes to send, with the BPDU guard only if it is declared.

        A reply shows the BPDU guard of every template, also of those that cannot set it.
        """
        attributes = super()._build_attributes(operation, observed)
        return attributes if "bpdu_guard" in operation.values else {**attributes, "is_bpdu_guard_enabled": None}


@dataclass(frozen=True, kw_only=True, eq=False)
class _SsidVlanType(Handler):
    """Handles the set of SSIDs whose clients get one VLAN of a fabric site."""

    def _build_kind_options(self) -> dict[str, Any]:
        return {"unordered": frozenset({"ssids"})}

    def list_used_kinds(self) -> set[str]:
        return set()  # a site without a wireless controller may refuse the read

    async def _fetch(self, api: ControllerApi, fabric_id: str) -> list[Any]:
        return await api.list_all(format_endpoint(self.resource, fabric_id), replace(PAGING, id="vlanName"))

    async def observe(self, reading: ControllerReading) -> None:
        gateways = {
            (item.values["fabric"], item.raw.get("vlanName")): key
            for key, item in reading.list_objects("anycast_gateway")
        }
        declared = {entry.needs[0] for entry in reading.list_entries(self.name)}
        for site, fabric in reading.list_objects("fabric_site"):
            is_wanted = site in declared or self.name in reading.scope.owned_kinds
            if not is_wanted:
                continue
            for mapping in await self._fetch(reading.api, fabric.id):
                vlan = mapping["vlanName"]
                ssids = [item["name"] for item in mapping.get("ssidDetails") or ()]
                needs = (site, gateways.get((site.name, vlan), site), *(Key("ssid", name) for name in ssids))
                if ssids:
                    values = {"vlan_name": vlan, "ssids": ssids}
                    reading.add(build_key(self.name, site.name, vlan), Observed(f"{fabric.id} {vlan}", values, needs))

    async def build_request(
        self, api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]
    ) -> Request:
        change: Any = observed[operation.key] if operation.change == "Delete" else operation
        fabric_id = get_id(observed, FABRIC, change.needs[0].name)
        vlan = change.values["vlan_name"]
        # The request repeats the other VLANs and the security groups as they are now.
        mappings = {item["vlanName"]: _drop_empty(item) for item in await self._fetch(api, fabric_id)}
        mapping = mappings.setdefault(vlan, {"vlanName": vlan})
        present = {item["name"]: item for item in mapping.get("ssidDetails", ())}
        names = change.values["ssids"] if operation.values else ()
        mapping["ssidDetails"] = [present.get(name, {"name": name}) for name in names]
        body = [{"ssidDetails": [], **item} for item in mappings.values()]
        return Request("PUT", format_endpoint(self.resource, fabric_id), body)


def _drop_empty(node: Any) -> Any:
    """Return a reply's value without its nulls and empty texts, which stand for members that are not set."""
    if isinstance(node, dict):
        return {name: _drop_empty(value) for name, value in node.items() if value not in (None, "")}
    return list(map(_drop_empty, node)) if isinstance(node, list) else node


_ROWS: Final = build_rows(
    "name=authentication_profile_name authentication_order dot1x_to_mab_fallback_timeout wake_on_lan number_of_hosts"
    " bpdu_guard=is_bpdu_guard_enabled "
    + " ".join(f"{_ACL}.{key}={_ACL}_{key}" for key in ("enabled", "description", "implicit_action"))
) | {f"{_ACL}.access_contracts": AttributeRow(f"{_ACL}_access_contracts", items=build_rows("port protocol action"))}
_DEFAULTS: Final[JsonObject] = {
    "authentication_order": "dot1x",
    "dot1x_to_mab_fallback_timeout": 21,
    "wake_on_lan": False,
    "number_of_hosts": "Unlimited",
    "bpdu_guard": True,
}
_SHARED: Final = _TemplateType(
    name="authentication_template",
    section=AUTHENTICATION_SECTION,
    source="update_authentication_profile",
    keys=_ROWS,
    defaults=_DEFAULTS,
)
SITE_TEMPLATE: Final = _TemplateType(
    name="fabric_authentication",
    section="fabric",
    source="update_authentication_profile",
    keys=_ROWS | {"fabric": AttributeRow("fabric_id", id_of=FABRIC)},
    identity=("fabric", "name"),
    defaults=_DEFAULTS,
)
_SSID_VLAN: Final = _SsidVlanType(
    name="ssid_vlan",
    section="fabric",
    source="fabric_vlan_to_ssid",
    reads=(FABRIC, "anycast_gateway"),
    part_of=(FABRIC,),
)
HANDLERS: Final = (_SHARED, SITE_TEMPLATE, _SSID_VLAN)


def parse_authentication_templates(found: Declarations) -> None:
    """Add the entries of the section `authentication_templates` to `found`."""
    sections = {AUTHENTICATION_SECTION: found.sections[AUTHENTICATION_SECTION] or []}
    for pointer, node in read_items(found.intent, sections, "", AUTHENTICATION_SECTION):
        _SHARED.parse(found, node, pointer, {})


def parse_ssid_vlans(found: Declarations, node: JsonObject, pointer: str, site: Key, after: Iterable[Key]) -> None:
    """Add an entry for each VLAN in a fabric site's `wireless_ssids`, listing the SSIDs that use it.

    Each entry depends on `site`, and on its SSIDs and the keys in `after` if the document declares them.
    """
    table = dict.fromkeys(("name", "vlan_name"), Field("", to_name, required=True))
    by_vlan = dict[str, list[str]]()
    for here, item in read_items(found.intent, node, pointer, "wireless_ssids"):
        if values := read_fields(found.intent, item, here, table):
            by_vlan.setdefault(values["vlan_name"], []).append(values["name"])
    for vlan, ssids in by_vlan.items():
        key = build_key(_SSID_VLAN.name, site.name, vlan)
        values = {"vlan_name": vlan, "ssids": ssids}
        found.add(
            Entry(key, f"{pointer}/wireless_ssids", values, (site,)), (*after, *(Key("ssid", name) for name in ssids))
        )
