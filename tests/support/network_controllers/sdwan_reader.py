"""Reads a Manager through Cisco's `catalystwan` and prints JSON. It runs in that package's own environment."""

import json
import sys
from importlib import import_module
from typing import Any

_MODELS = "catalystwan.models.configuration.feature_profile.sdwan"


def fill_default(node: dict[str, Any]) -> dict[str, Any]:
    """The package's `Default` demands a `value`, also where Cisco's JSON Schemas forbid one."""
    return {"value": None, **node} if node.get("optionType") == "default" else node


def validate(module: str, name: str, value: Any) -> Any:
    model = getattr(import_module(f"{_MODELS}.{module}"), name).model_validate(value)
    return model.model_dump(mode="json", exclude_none=True)


def read_parcels(session: Any, path: str) -> dict[str, Any]:
    """Read the features of a profile for which the package has a current model."""
    found = {}
    for parcel in session.get_json(path)["associatedProfileParcels"]:
        reply = session.get(f"{path}/{parcel['parcelType']}/{parcel['parcelId']}")
        payload = json.loads(reply.text, object_hook=fill_default)["payload"]
        if parcel["parcelType"] == "aaa":
            # `AAA` does not look for its users below `data`.
            users = [validate("system.aaa", "UserItem", user) for user in payload["data"]["user"]]
            found[payload["name"]] = {**validate("system.aaa", "AAA", payload)["data"], "user": users}
        elif parcel["parcelType"] == "lan/vpn":
            found[payload["name"]] = validate("service.lan.vpn", "LanVpnCreationPayload", payload)["data"]
    return found


def read_classic(session: Any) -> dict[str, Any]:
    """Read the classic templates, the policies and the devices that use them."""
    models = import_module("catalystwan.dataclasses")
    templates = {}
    for kind, model in (("feature", models.FeatureTemplateInfo), ("device", models.DeviceTemplateInfo)):
        items = session.get(f"/dataservice/template/{kind}").dataseq(model)
        templates[f"{kind}s"] = {item.name: item.devices_attached for item in items if not item.factory_default}
    policy = session.endpoints.configuration.policy
    controls = policy.definition.control
    inventory = session.endpoints.configuration_device_inventory.get_device_details("vedges")
    return {
        **templates,
        "site_lists": {item.name: item.reference_count for item in policy.list.site.get_policy_lists()},
        "controls": {
            item.name: controls.get_policy_definition(item.definition_id).is_activated_by_vsmart
            for item in controls.get_definitions()
        },
        "localized": [item.policy_name for item in policy.vedge_template.generate_policy_template_list()],
        "centralized": {
            item.policy_name: item.is_policy_activated
            for item in policy.vsmart_template.generate_vsmart_policy_template_list()
        },
        "vsmarts": [item.operation_mode for item in policy.vsmart_template.check_vsmart_connectivity_status()],
        "routers": {item.uuid: item.template for item in inventory},
    }


def read_manager(session: Any, tasks: list[str]) -> dict[str, Any]:
    endpoints = session.endpoints
    groups = endpoints.configuration_group.get()
    parcels = {}
    for profile in (profile for group in groups for profile in group.profiles):
        path = f"/dataservice/v1/feature-profile/sdwan/{profile.type}/{profile.id}"
        parcels |= read_parcels(session, path)
    system = endpoints.configuration.feature_profile.sdwan.system.get_sdwan_system_feature_profiles(None)
    statuses = [endpoints.configuration_dashboard_status.find_status(task) for task in tasks]
    return {
        "version": session.platform_version,
        "system_profiles": {profile.profile_name: profile.description for profile in system},
        "groups": {group.name: {profile.type: profile.name for profile in group.profiles} for group in groups},
        "tasks": [{item.uuid: item.status_id for item in status.data} for status in statuses],
        "parcels": parcels,
        "classic": read_classic(session),
    }


def main() -> None:
    settings = json.load(sys.stdin)
    authentication = import_module("catalystwan.vmanage_auth")
    auth = authentication.vManageAuth(settings["username"], settings["password"], verify=settings["ca"])
    session = import_module("catalystwan.session").ManagerSession(settings["url"], auth, verify=settings["ca"])
    try:
        with session.login():
            print(json.dumps(read_manager(session, settings["tasks"])))
    except authentication.UnauthorizedAccessError:
        print(json.dumps("unauthorized"))


if __name__ == "__main__":
    main()
