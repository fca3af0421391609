"""What the provider for SD-WAN sends beyond its definitions, in the functions that its authors changed by hand,
and the keys that the adapter has beyond the module.
"""

from collections.abc import Callable
from typing import Any, Final

from msgspec.structs import replace

from gitops_ctl.network_controllers.adapters.definitions.model import (
    AttributeCondition,
    ProviderAttribute,
    ProviderResource,
)

_NETWORK_SETTINGS: Final = {"optionType": "network-settings", "value": True}
_ETHERNET: Final = ("service_lan", "transport_wan", "transport_management")


def _if_unset(name: str, *others: AttributeCondition) -> tuple[tuple[AttributeCondition, ...], ...]:
    return ((AttributeCondition(name), *others),)


_ACCEPT: Final = {
    "enableAcceptAction": {"optionType": "default", "value": True},
    "setCommunity": {
        "additive": {"optionType": "global", "value": False},
        "community": {"optionType": "global", "value": []},
    },
}
# By resource type and dotted list: the members to add to each item.
_ADDED: Final[dict[tuple[str, str], tuple[ProviderAttribute, ...]]] = {
    ("application_priority_policy_settings_policy", ""): (
        ProviderAttribute(path="data.cflowd", constant=_NETWORK_SETTINGS),
    ),
    ("embedded_security_policy", ""): (
        ProviderAttribute(path="data.settings.securityLogging", constant=_NETWORK_SETTINGS),
    ),
    ("vpn_interface_cellular_feature_template", ""): (
        ProviderAttribute(path="templateDefinition.ip.address", constant={}),
    ),
    ("cisco_sig_credentials_feature_template", ""): tuple(
        ProviderAttribute(
            path=f"templateDefinition.umbrella.api-{name}.vipValue",
            constant="",
            when=((AttributeCondition(f"umbrella_api_{name}_variable", is_negated=True),),),
        )
        for name in ("key", "secret")
    ),
    ("sla_class_policy_object", ""): tuple(
        ProviderAttribute(
            path=f"entries.0.fallbackBestTunnel.{name}Variance",
            when=_if_unset(
                f"fallback_best_tunnel_{name}", AttributeCondition("fallback_best_tunnel_criteria", is_negated=True)
            ),
            flags=("null_if_unset",),
        )
        for name in ("jitter", "latency", "loss")
    ),
    ("qos_map_policy_definition", "qos_schedulers"): (
        ProviderAttribute(path="classMapRef", constant="", when=_if_unset("class_map_id")),
    ),
    ("policy_object_preferred_color_group", "entries"): tuple(
        ProviderAttribute(
            path=f"{rank}Preference",
            constant={},
            when=_if_unset(f"{rank}_color_preference", AttributeCondition(f"{rank}_path_preference")),
        )
        for rank in ("primary", "secondary", "tertiary")
    ),
    ("transport_route_policy_feature", "sequences"): (
        ProviderAttribute(
            path="actions",
            constant=[{"accept": _ACCEPT}],
            when=_if_unset("actions", AttributeCondition("base_action", "accept")),
        ),
    ),
    ("traffic_data_policy_definition", "sequences.action_entries.nat_parameters"): (
        ProviderAttribute(
            path="value",
            constant="",
            when=((AttributeCondition("type", "fallback"), AttributeCondition("fallback", "false")),),
        ),
    ),
}
# By resource type and dotted attribute: the facts to change.
_CHANGED: Final[dict[tuple[str, str], dict[str, Any]]] = {
    ("service_lan_vpn_interface_ethernet_feature", "natType"): {"constant": {"optionType": "global", "value": "pool"}},
    ("cisco_system_feature_template", "enhanced_app_aware_routing"): {"wrapper": "object"},
    ("system_aaa_feature", "users.public_keys.key_string"): {"flags": ("required", "variable")},  # no secret
    ("vpn_interface_cellular_feature_template", "tunnel_interface_color_restrict"): {"wrapper": "object"},
    ("cisco_secure_internet_gateway_feature_template", "interfaces.shutdown"): {
        "unset": {"vipType": "notIgnore", "vipValue": "false"}
    },
    ("cisco_secure_internet_gateway_feature_template", "interfaces.mtu"): {
        "unset": {"vipType": "notIgnore", "vipValue": 1400}
    },
    ("traffic_data_policy_definition", "sequences.action_entries.nat_parameters"): {"flags": ()},
    **{("cli_config_feature", name): {"reply_paths": ()} for name in ("name", "description", "cli_configuration")},
    **{
        (f"{side}_vpn_interface_ethernet_feature", "ipv4_secondary_addresses"): {"flags": ("always_include",)}
        for side in _ETHERNET
    },
    ("transport_route_policy_feature", "sequences.actions"): {"flags": ()},
    **{
        (f"{side}_vpn_interface_ethernet_feature", name): {"unset": {"optionType": "default"}}
        for side in _ETHERNET
        for name in ("ipv4_address", "ipv4_subnet_mask")
    },
}


def _name_variable(key: str) -> Any:
    return {"first": [{"text": [{"value": "{{"}, f"{key}_variable", {"value": "}}"}]}, None]}


def _name_group(protocol: str) -> Any:
    return {"first": ["group_name", {"text": [{"value": f"{protocol}-"}, "vpn"]}, {"value": f"{protocol}-0-0"}]}


OWN_RULES: Final = {
    # The module names server groups itself, and differently in later versions.
    **{f"system_aaa_feature.{name}_groups.group_name": _name_group(name) for name in ("radius", "tacacs")},
    # It lacks or misspells these variables.
    **{f"system_aaa_feature.{name}_groups.vpn_variable": _name_variable("vpn") for name in ("radius", "tacacs")},
    "system_aaa_feature.accounting_rules.start_stop_variable": _name_variable("start_stop"),
    **{
        f"service_lan_vpn_feature.{name}_routes.interface_variable": _name_variable("interfaces")
        for name in ("gre", "ipsec")
    },
    "system_snmp_feature.groups.view_variable": _name_variable("view"),
    "service_lan_vpn_feature.static_nats.nat_pool_name_variable": _name_variable("nat_pool_id"),
    "service_lan_vpn_feature.static_nats.static_nat_direction_variable": _name_variable("direction"),
    **{
        f"system_security_feature.keys.{key}_variable": _name_variable(key)
        for side in ("send", "accept")
        for key in (f"{side}_life_time_infinite", f"{side}_life_time_duration")
    },
}


def correct_resources(resources: dict[str, ProviderResource]) -> None:
    """Apply the corrections. One whose attribute is gone raises an error."""
    for (kind, place), changes in _CHANGED.items():
        parent, _, name = place.rpartition(".")
        _edit(resources, kind, parent, lambda items, n=name, c=changes: _change(items, n, c))  # type: ignore[misc]
    for (kind, place), members in _ADDED.items():
        _edit(resources, kind, place, lambda items, m=members: (*items, *m))  # type: ignore[misc]


def _change(items: tuple[ProviderAttribute, ...], name: str, changes: dict[str, Any]) -> tuple[ProviderAttribute, ...]:
    index = [item.name or str(item.path).rpartition(".")[2] for item in items].index(name)
    return (*items[:index], replace(items[index], **changes), *items[index + 1 :])


def _edit(
    resources: dict[str, ProviderResource],
    kind: str,
    place: str,
    edit: Callable[[tuple[ProviderAttribute, ...]], tuple[ProviderAttribute, ...]],
) -> None:
    def descend(items: tuple[ProviderAttribute, ...], steps: list[str]) -> tuple[ProviderAttribute, ...]:
        if not steps:
            return edit(items)
        child = next(item for item in items if item.name == steps[0])
        return _change(items, steps[0], {"attributes": descend(child.attributes, steps[1:])})

    resources[kind] = replace(
        resources[kind], attributes=descend(resources[kind].attributes, place.split(".") if place else [])
    )
