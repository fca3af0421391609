"""The section `policy`: templates with their values on switches. They are compared and never changed."""

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Final

from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.network_controllers.adapters.api import ControllerApi
from gitops_ctl.network_controllers.adapters.fields import Values, build_list, read_items, read_mapping, to_name
from gitops_ctl.network_controllers.adapters.model import Entry, Intent, IntentProblem, Key, Observed
from gitops_ctl.network_controllers.adapters.nexus_dashboard.codec import (
    ItemList,
    SettingTable,
    TemplateSetting,
    decode_table,
    read_table,
)
from gitops_ctl.network_controllers.adapters.nexus_dashboard.fabric import Fabric, SwitchRef
from gitops_ctl.network_controllers.adapters.nexus_dashboard.scalars import to_lines, to_number
from gitops_ctl.network_controllers.adapters.nexus_dashboard.topology import DeclaredSwitches

KIND: Final = "policy"
_NAME: Final = TemplateSetting("", to_name, required=True)
_PRIORITY: Final = TemplateSetting("priority", to_number)
_TEMPLATE: Final = TemplateSetting("templateName", to_name)
_GROUP: Final[SettingTable] = {
    "name": _NAME,
    "priority": _PRIORITY,
    "policies": ItemList({"name": _NAME, "priority": _PRIORITY}),
}
_SWITCH: Final[SettingTable] = {"name": _NAME, "groups": TemplateSetting("", build_list(to_name))}


def _to_variable(value: JsonValue) -> str:
    text = to_lines(str(value) if isinstance(value, bool) else value)
    return text.lower() if text in ("True", "False") else text


def _build_table(policy: JsonObject) -> SettingTable:
    variables = policy.get("template_vars")
    names = variables if isinstance(variables, Mapping) else ()
    return {"template_name": _TEMPLATE, "template_vars": {name: TemplateSetting(name, _to_variable) for name in names}}


def parse_policies(intent: Intent, sections: JsonObject, fabric: str, switches: DeclaredSwitches) -> None:
    """Add an entry to `intent` for each policy that the section `policy` assigns to a switch through its groups."""
    section = read_mapping(intent, sections, "", "policy")
    count = len(intent.problems)
    read_table(intent, section, "/policy", {}, ("policies", "groups", "switches"))
    policies = {
        at: read_table(intent, node, at, {"name": _NAME, **_build_table(node)})
        for at, node in read_items(intent, section, "/policy", "policies")
    }
    groups = {at: read_table(intent, node, at, _GROUP) for at, node in read_items(intent, section, "/policy", "groups")}
    targets = {
        at: read_table(intent, node, at, _SWITCH) for at, node in read_items(intent, section, "/policy", "switches")
    }
    if len(intent.problems) > count:
        return
    _mark_unassigned(intent, policies, groups, targets.values())
    templates = {values.pop("name"): values for values in policies.values()}
    members = {group["name"]: _list_members(intent, at, group, templates) for at, group in groups.items()}
    for pointer, target in targets.items():
        ref = switches.refs.get(target["name"].lower())
        names = target.get("groups", ())
        if ref is None:
            intent.problems.append(IntentProblem(f"{pointer}/name", "topology.switches has no such name or address"))
        elif not members.keys() >= set(names):
            intent.problems.append(IntentProblem(f"{pointer}/groups", "policy.groups lacks one of these groups"))
        else:
            own = {name: values for group in names for name, values in members[group].items()}
            intent.entries += (Entry(Key(KIND, f"{fabric}/{ref.name}/{name}"), pointer, own[name]) for name in own)


def _mark_unassigned(
    intent: Intent, policies: Mapping[str, Values], groups: Mapping[str, Values], targets: Iterable[Values]
) -> None:
    """Record as unused each group that no switch names and each policy that no group names. Both are by pointer."""
    assigned = {name for target in targets for name in target.get("groups", ())}
    grouped = {item["name"] for group in groups.values() for item in group.get("policies", ())}
    intent.unused += (
        IntentProblem(at, "no switch names it") for at, item in groups.items() if item["name"] not in assigned
    )
    intent.unused += (
        IntentProblem(at, "no group names it") for at, item in policies.items() if item["name"] not in grouped
    )


def _list_members(intent: Intent, pointer: str, group: Values, templates: Mapping[str, Values]) -> dict[str, Values]:
    members = {}
    for index, item in enumerate(group.get("policies", ())):
        if item["name"] in templates:
            priority = item.get("priority", group.get("priority"))
            members[item["name"]] = {**templates[item["name"]], **({"priority": priority} if priority else {})}
        else:
            intent.problems.append(
                IntentProblem(f"{pointer}/policies/{index}", "policy.policies has no policy of this name")
            )
    return members


async def observe_policies(api: ControllerApi, fabric: Fabric, entries: Sequence[Entry]) -> dict[Key, Observed]:
    """Read the controller's values for the declared policies, by entry key. Missing ones are left out.

    A policy is found on its switch by its description, which is `nac_` followed by its name.
    """
    observed: dict[Key, Observed] = {}
    for entry in entries:
        _, switch_name, name = entry.key.name.split("/", 2)
        switch = fabric.find_switch(SwitchRef(switch_name, ""))
        description = "nac_" + re.sub(r"\s+", "_", name)
        listed = await fabric.read_policies(api, switch["serialNumber"]) if switch else ()
        # The controller derives further policies from some, and gives them the same description and a source.
        found: Any = next(
            (item for item in listed if item.get("description") == description and not item.get("source")), None
        )
        if found is not None:
            table = {**_build_table(entry.values), "priority": _PRIORITY}
            observed[entry.key] = Observed(
                "", decode_table({**(found.get("nvPairs") or {}), **found}, table, entry.values)
            )
    return observed
