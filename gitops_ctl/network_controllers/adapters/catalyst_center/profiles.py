"""The section `network_profiles`: profiles for switches and for wireless networks, and their sites."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Final

from gitops_ctl.core.json_value import get_list, get_objects
from gitops_ctl.core.tasks import map_bounded
from gitops_ctl.network_controllers.adapters.api import join_path
from gitops_ctl.network_controllers.adapters.catalyst_center.client import PAGING, V1
from gitops_ctl.network_controllers.adapters.catalyst_center.handler import (
    READERS,
    SITE,
    ControllerReading,
    Declarations,
)
from gitops_ctl.network_controllers.adapters.catalyst_center.objects import MemberType, ObjectType
from gitops_ctl.network_controllers.adapters.catalyst_center.rows import AttributeRow, build_rows
from gitops_ctl.network_controllers.adapters.catalyst_center.templates import COMMIT, ONBOARDING, TemplateIndex
from gitops_ctl.network_controllers.adapters.definitions.model import Attributes, ProviderAttribute
from gitops_ctl.network_controllers.adapters.fields import (
    Values,
    read_fields,
    read_items,
    read_mapping,
    read_names,
)
from gitops_ctl.network_controllers.adapters.model import EntryOperation, Intent, IntentProblem, Key, Observed

_SECTION: Final = "network_profiles"
_PROFILES_PATH: Final = f"{V1}/networkProfilesForSites"
_DAY_N = "dayn_templates"
_DAY_0 = "onboarding_templates"
_LISTS: Final = {_DAY_N: "cli.templates", _DAY_0: "day0.templates"}


@dataclass(frozen=True, kw_only=True, eq=False)
class _SwitchingType(ObjectType):
    """Handles switching profiles, which it reads from the list of all network profiles, each with its templates.

    Cisco's Terraform provider defines no way to read them.
    """

    async def _list_items(self, reading: ControllerReading) -> list[Any]:
        async def fetch(item: Any) -> Values:
            reply = await reading.api.get(f"{join_path(_PROFILES_PATH, item['id'])}/templates")
            entry = reading.scope.entries.get(Key(self.name, item["name"]))
            profile = {**item, _DAY_N: [], _DAY_0: []}
            for template in get_objects(reply.json_object(), "response"):
                # The reply does not tell the two lists apart.
                name = reading.find_name("template", template_id := str(template["id"]))
                declared = [key for key in _LISTS if entry and name in get_list(entry.values, key)]
                for key in declared or [_DAY_0 if name.startswith(f"{ONBOARDING}#") else _DAY_N]:
                    profile[key].append(template_id)
            return profile

        items = await reading.api.list_all(_PROFILES_PATH, PAGING)
        switching = (item for item in items if str(item["type"]).lower() == "switching")
        return await map_bounded(fetch, switching, width=READERS)

    def _decode(self, item: Values) -> Attributes:
        return {key: item.get(key) for key in ("name", *_LISTS)}

    def _build_attributes(self, operation: EntryOperation, observed: Mapping[Key, Observed]) -> Attributes:
        attributes = super()._build_attributes(operation, observed)
        lists = [
            {"type": word, "attributes": [{"template_id": item} for item in attributes[key] or ()]}
            for key, word in _LISTS.items()
        ]
        return attributes | {"type": "switching", "templates": lists}


_SSID: Final = build_rows(
    name=AttributeRow("ssid_name", name_of="ssid"),
    interface_name=AttributeRow(name_of="wireless_interface"),
    dot11be_profile_name=AttributeRow("dot11be_profile_id", id_of="dot11be_profile"),
) | build_rows("enable_fabric enable_flex_connect local_to_vlan vlan_group_name wlan_profile_name anchor_group_name")
_SWITCHING: Final = _SwitchingType(
    name="switching_profile",
    section=_SECTION,
    source="network_profile",
    read_only=("type", *_LISTS),
    keys=build_rows(
        "name",
        **{
            key: AttributeRow(id_of="template", facts=ProviderAttribute(key, "Set", element="String")) for key in _LISTS
        },
    ),
)
_WIRELESS: Final = ObjectType(
    name="wireless_profile",
    section=_SECTION,
    source="wireless_profile",
    keys=build_rows(
        "name=wireless_profile_name",
        ssid_details=AttributeRow(items=_SSID),
        additional_interfaces=AttributeRow(name_of="wireless_interface"),
        ap_zones=AttributeRow(
            items=build_rows("name=ap_zone_name ssids", rf_profile_name=AttributeRow(name_of="rf_profile"))
        ),
    ),
)
_SITES: Final = {
    profile.name: MemberType(
        name=f"{profile.name}_site",
        section=_SECTION,
        source="network_profile_for_sites_assignments",
        reads=(profile.name, SITE),
        part_of=(profile.name, SITE),
        attribute="items",
        suffix="/bulk",
    )
    for profile in (_SWITCHING, _WIRELESS)
}
HANDLERS: Final = (_SWITCHING, _WIRELESS, *_SITES.values())


def parse_profiles(found: Declarations, index: TemplateIndex) -> None:
    """Add the entries of the section `network_profiles` to `found`."""
    intent = found.intent
    section = read_mapping(intent, found.sections, "", _SECTION)
    read_fields(intent, section, f"/{_SECTION}", {}, children=("switching", "wireless"))
    for name, handler in (("switching", _SWITCHING), ("wireless", _WIRELESS)):
        for pointer, node in read_items(intent, section, f"/{_SECTION}", name):
            if values := handler.read(found, node, pointer, {}, ("sites",)):
                for key in _LISTS.keys() & values.keys():
                    values[key] = [index.resolve(intent, item, f"{pointer}/{key}") for item in values[key]]
                for position, ssid in enumerate(values.get("ssid_details", ())):
                    _normalize_ssid_forwarding(intent, ssid, f"{pointer}/ssid_details/{position}")
                commits = (Key(COMMIT.name, item) for key in _LISTS for item in values.get(key, ()))
                handler.declare(found, values, pointer, commits)
                for here, site in read_names(intent, node, pointer, "sites").items():
                    _SITES[handler.name].declare(found, values["name"], site, here)


def _normalize_ssid_forwarding(intent: Intent, ssid: Values, pointer: str) -> None:
    """Remove the keys of an SSID that do not fit how it forwards traffic, and record them as unused.

    Traffic leaves through the fabric, a VLAN group or an interface, which is `management` by default.
    """
    dropped = {} if ssid.get("enable_flex_connect") else {"local_to_vlan": "enable_flex_connect is not true"}
    if ssid.get("enable_fabric"):
        dropped |= dict.fromkeys(("interface_name", "vlan_group_name"), "enable_fabric is true")
    elif "vlan_group_name" not in ssid:
        ssid.setdefault("interface_name", "management")
    for key, cause in dropped.items():
        if ssid.pop(key, None) is not None:
            intent.unused.append(IntentProblem(f"{pointer}/{key}", cause))
