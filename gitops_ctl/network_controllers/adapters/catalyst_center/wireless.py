"""The section `wireless`: SSIDs, interfaces, and the profiles of radios and access points."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Final

from msgspec.structs import replace

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.network_controllers.adapters.api import ControllerError
from gitops_ctl.network_controllers.adapters.catalyst_center.handler import Declarations, load_resource
from gitops_ctl.network_controllers.adapters.catalyst_center.objects import ObjectType, format_endpoint
from gitops_ctl.network_controllers.adapters.catalyst_center.rows import AttributeRow, build_rows
from gitops_ctl.network_controllers.adapters.catalyst_center.sites import ROOT
from gitops_ctl.network_controllers.adapters.definitions.model import Attributes, ProviderAttribute, ProviderResource
from gitops_ctl.network_controllers.adapters.fields import read_fields, read_mapping
from gitops_ctl.network_controllers.adapters.model import EntryOperation, Key, Observed

_PSK_LIST: Final = "multi_psk_settings"
_RADIO_TYPES: Final = {
    "Triple Band": "Triple band operation(2.4GHz, 5GHz and 6GHz)",
    **{f"{band}GHz": f"{band}GHz only" for band in ("2.4", "5", "6")},
    **{f"{low}GHz and {high}GHz": f"{low} and {high} GHz" for low, high in (("2.4", "5"), ("2.4", "6"), ("5", "6"))},
}
_RADIO_GROUPS: Final = (
    "coverage_hole_detection_properties",
    "spatial_reuse_properties",
    "multi_bssid_properties.dot11ax_parameters",
    "multi_bssid_properties.dot11be_parameters",
    "multi_bssid_properties",
)


def _build_same_rows(source: str, skipped: str = "", **others: AttributeRow) -> dict[str, AttributeRow]:
    """Return `others`, plus a row with the same name for each other attribute of the provider resource `source`.

    `skipped` names the attributes to leave out, separated by spaces.
    """
    taken = {*skipped.split(), *(row.attribute for row in others.values())}
    return {
        **{item.name: AttributeRow() for item in load_resource(source).attributes if item.name not in taken},
        **others,
    }


def _to_radio_key(attribute: str) -> str:
    """Return the dotted key in the data model for a flat attribute name of an RF profile.

    For example, `radio_type_a_parent_profile` becomes `radio_type_a_properties.parent_profile`.
    """
    if not attribute.startswith("radio_type_"):
        return attribute
    _, _, radio, name = attribute.split("_", 3)
    groups = {"fra_properties": f"fra_properties_{radio}", **{key.replace(".", "_"): key for key in _RADIO_GROUPS}}
    group = next((prefix for prefix in groups if name.startswith(prefix)), "")
    return f"radio_type_{radio}_properties.{groups[group] + '.' + name[len(group) + 1 :] if group else name}"


def _correct_psk_list(attribute: ProviderAttribute) -> ProviderAttribute:
    if attribute.name != _PSK_LIST:
        return attribute
    items = (replace(item, type="Int64") if item.name == "priority" else item for item in attribute.attributes)
    return replace(attribute, type="Set", attributes=tuple(items))


@dataclass(frozen=True, kw_only=True, eq=False)
class _SsidType(ObjectType):
    @cached_property
    def resource(self) -> ProviderResource:
        """The provider's definition, with several PSKs as Cisco's SDK has them: each has a number, in any order."""
        resource = load_resource(self.source)
        return replace(resource, attributes=tuple(map(_correct_psk_list, resource.attributes)))

    def _build_attributes(self, operation: EntryOperation, observed: Mapping[Key, Observed]) -> Attributes:
        attributes = super()._build_attributes(operation, observed)
        is_hidden = not all(item.get("passphrase") for item in attributes[_PSK_LIST] or ())
        if is_hidden and operation.change == "Update":
            message = f"the SSID has further PSKs, which an update would clear; declare them in {_PSK_LIST}"
            raise ControllerError("RequestRefused", message)
        return attributes

    def _get_path(self, values: JsonObject, observed: Mapping[Key, Observed]) -> str:
        return format_endpoint(self.resource, observed[ROOT].id)


_RF_ROWS: Final = _build_same_rows(
    "wireless_rf_profile",
    name=AttributeRow("rf_profile_name"),
    enable_radio_type_c=AttributeRow("enable_radio_type6_g_hz"),
)
_SCHEDULE: Final = "scheduler_type scheduler_start_time scheduler_end_time scheduler_day scheduler_date"
_TYPES: Final = {
    "ssids": _SsidType(
        name="ssid",
        section="wireless",
        source="wireless_ssid",
        keys=_build_same_rows(
            "wireless_ssid",
            "site_id",
            name=AttributeRow("ssid"),
            auth_type=AttributeRow(spellings={"OPEN_SECURED": "OPEN-SECURED"}),
            ssid_radio_type=AttributeRow(spellings=_RADIO_TYPES),
            multi_psk_settings=AttributeRow(items=build_rows("priority passphrase_type passphrase")),
        ),
        defaults={"client_exclusion_timeout": 180},
        unset={"cckm_tsf_tolerance": 0, "client_rate_limit": 0, "session_timeout": 0},
    ),
    "interfaces": ObjectType(
        name="wireless_interface",
        section="wireless",
        source="wireless_interface",
        keys=build_rows("name=interface_name vlan_id"),
    ),
    "rf_profiles": ObjectType(
        name="rf_profile",
        section="wireless",
        source="wireless_rf_profile",
        keys={_to_radio_key(key): AttributeRow(row.attribute or key) for key, row in _RF_ROWS.items()},
        defaults={"default_rf_profile": False},
        built_in=("HIGH", "TYPICAL", "LOW"),
        read_only=("enableCustom",),
    ),
    "dot11be_profiles": ObjectType(
        name="dot11be_profile",
        section="wireless",
        source="dot11be_profile",
        keys=_build_same_rows("dot11be_profile", name=AttributeRow("profile_name")),
        read_only=("default",),
    ),
    "power_profiles": ObjectType(
        name="power_profile",
        section="wireless",
        source="power_profile",
        keys=build_rows(
            "name=profile_name description",
            rules=AttributeRow(items=build_rows("interface_id interface_type parameter_type parameter_value")),
        ),
    ),
    "ap_profiles": ObjectType(
        name="ap_profile",
        section="wireless",
        source="ap_profile",
        keys=_build_same_rows(
            "ap_profile",
            name=AttributeRow("ap_profile_name"),
            power_profile=AttributeRow("ap_power_profile_name", name_of="power_profile"),
            calendar_power_profiles=AttributeRow(
                items=build_rows(_SCHEDULE, power_profile=AttributeRow("power_profile_name", name_of="power_profile"))
            ),
        ),
    ),
}
HANDLERS: Final = tuple(_TYPES.values())


def parse_wireless(found: Declarations) -> None:
    """Add the entries of the section `wireless` to `found`."""
    section = read_mapping(found.intent, found.sections, "", "wireless")
    read_fields(found.intent, section, "/wireless", {}, children=_TYPES)
    for name, handler in _TYPES.items():
        handler.declare_items(found, section, "/wireless", name)
