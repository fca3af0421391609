"""Reads groups and their routers from the Manager."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any, Final

from gitops_ctl.network_controllers.adapters.api import join_path
from gitops_ctl.network_controllers.adapters.definitions.codec import get_member
from gitops_ctl.network_controllers.adapters.definitions.rules import format_reference
from gitops_ctl.network_controllers.adapters.model import Key, Observed
from gitops_ctl.network_controllers.adapters.sdwan.groups import model, tags
from gitops_ctl.network_controllers.adapters.sdwan.groups.model import GroupType
from gitops_ctl.network_controllers.adapters.sdwan.observer import read_list
from gitops_ctl.network_controllers.adapters.sdwan.profiles.model import POLICY_OBJECTS, PROFILE_TYPES
from gitops_ctl.network_controllers.adapters.sdwan.profiles.observe import ProfileObserver
from gitops_ctl.network_controllers.adapters.sdwan.values import SECRET, format_variable, set_values

# The API's name of the one variable that Network as Code spells differently.
API_VARIABLE_NAMES: Final = {"region_id": "region-id"}


@dataclass(frozen=True, slots=True)
class RouterState:
    """The state of a router in a group, as kept in `Observed.raw` of the router.

    Attributes:
        is_up_to_date: the Manager has pushed the latest revision of the group and of the router's variables.
        is_pending: the router is offline, and the Manager will push to it when it connects.
        is_in_sync: the router accepted the last push. One that rejected it still counts as up to date.
    """

    group_path: str
    is_up_to_date: bool
    is_pending: bool
    is_in_sync: bool

    @property
    def needs_deploy(self) -> bool:
        return not (self.is_up_to_date or self.is_pending)


def list_profiles(group: Mapping[str, Any]) -> Iterator[tuple[Key, str]]:
    """Yield the key and id of each feature profile in a group's API record. An unknown type gets an empty key."""
    for profile in group.get("profiles") or ():
        found = next((item for item in PROFILE_TYPES if item.name == profile["type"]), None)
        yield found.build_key(profile.get("name", "")) if found else Key("", ""), profile["id"]


class GroupObserver(ProfileObserver):
    """Reads the profiles, groups and routers for one observation."""

    async def observe(self) -> Mapping[Key, Observed]:
        await self.read_profiles()
        kinds = {key.kind for key in self._needed}
        for names in model.GROUP_TYPES:
            if names.group in kinds or self._scope.is_complete:
                for group in await read_list(self._api, names.path):
                    await self._read_group(names, group, with_routers=names.router in kinds or self._scope.is_complete)
            self._add_states(names)
        if tags.TAG in kinds or self._scope.is_complete:
            self.observed |= await tags.observe_tags(
                self._api, lambda key: self._scope.is_complete or key in self._needed
            )
        return self.observed

    async def _read_group(self, names: GroupType, group: Any, *, with_routers: bool) -> None:
        key = Key(names.group, group["name"])
        path = join_path(names.path, group["id"])
        needs = [profile for profile, _ in list_profiles(group) if profile.kind]
        kinds = {POLICY_OBJECTS.kind: POLICY_OBJECTS.kind, **names.profiles}
        values: dict[str, Any] = {
            name: ",".join(item.name for item in needs if item.kind == kind) or None for name, kind in kinds.items()
        }
        values |= {"description": group.get("description") or "", "solution": group.get("solution") or model.SOLUTION}
        # A profile that has left the document must keep its features for as long as a group uses it.
        needs += [part for item in needs if item not in self._scope.entries for part in self.features.get(item, ())]
        if (entry := self._scope.entries.get(key)) and "device_tags" in entry.values:
            values["device_tags"], used = await self._read_topology(path)
            needs += used
        self._add(key, Observed(group["id"], values, tuple(needs), path))
        if (status := Key(names.group_status, key.name)) in self._scope.entries:
            is_up_to_date = (group.get("numberOfDevicesUpToDate") or 0) == (group.get("numberOfDevices") or 0)
            self.observed[status] = Observed("", {"routers_up_to_date": is_up_to_date})
        if with_routers and group.get("numberOfDevices") != 0:
            await self._read_routers(names, key, path)

    async def _read_topology(self, path: str) -> tuple[list[Any], list[Key]]:
        """Read a configuration group's device tags, each with the features that it excludes.

        Return those, and the keys of all the excluded features.
        """
        keys = self._index_features()
        items = []
        used = []
        for device in get_member((await self._api.get(path)).json(), "topology.devices") or ():
            found = [keys.get(item["parcelId"], Key("", "")) for item in device.get("unsupportedFeatures") or ()]
            items.append(
                {"name": get_member(device, "criteria.value"), "features": sorted(map(format_reference, found))}
            )
            used += found
        return items, used

    async def _read_routers(self, names: GroupType, group: Key, path: str) -> None:
        declared = {}
        for router in await read_list(self._api, f"{path}/device/associate", "devices"):
            message = (router.get("configStatusMessage") or "").strip().lower()
            # The flag is a boolean in some releases and "True" or "False" in others.
            is_up_to_date = str(router[names.up_to_date]).lower() == "true"
            is_pending = message.startswith("sync pending")
            state = RouterState(path, is_up_to_date, is_pending, not is_pending and message != "out of sync")
            values = {names.group: group.name, "topology_label": router.get("groupTopologyLabel")}
            needs = (group, Key(model.CONFIGURATION.router, router["id"])) if names is model.POLICY else (group,)
            self._add(Key(names.router, router["id"]), Observed(router["id"], values, needs, state))
            if entry := self._scope.entries.get(Key(names.variables, router["id"])):
                declared[router["id"]] = entry
                self.observed[entry.key] = Observed("", {}, raw={})
        if not declared:
            return
        for device in await read_list(self._api, f"{path}/device/variables", "devices"):
            if entry := declared.get(device["device-id"]):
                current = {item["name"]: item["value"] for item in device["variables"] if item.get("value") is not None}
                observed = self.observed[entry.key] = Observed("", {}, raw=current)
                set_values(observed, _format_variables(current, entry.values), entry.values)

    def _add_states(self, names: GroupType) -> None:
        """Add an observed value for each declared status and deployment entry of the group type `names`.

        These entries describe a state and not an object, so they are never missing.
        """
        outdated_groups: set[Key] = set()
        for key, entry in self._scope.entries.items():
            if key.kind == names.group_status:
                self.observed.setdefault(key, Observed("", entry.values))
            elif key.kind == names.router_status:
                state = self._get_state(Key(names.router, key.name))
                self.observed[key] = Observed("", {"up_to_date": state.is_up_to_date, "in_sync": state.is_in_sync})
            elif key.kind == names.deployment:
                routers = [need for need in entry.needs if need.kind == names.router]
                deployed = {router.name: not self._get_state(router).needs_deploy for router in routers}
                self.observed[key] = Observed(
                    "", {"deployed": deployed}, lacking=self._list_lacking(entry.needs[0], routers)
                )
                outdated_groups.update(() if all(deployed.values()) else entry.needs[:1])
        for key, entry in self._scope.entries.items():
            if key.kind == names.deployment_status:
                # A router has one status for both of its groups, so a rejected policy must not hold back its correction.
                is_relevant = entry.needs[0] in outdated_groups
                self.observed[key] = Observed(
                    "", self._read_results(names, entry.values) if is_relevant else entry.values
                )

    def _list_lacking(self, group: Key, routers: list[Key]) -> tuple[str, ...]:
        """Return the routers that are in the group already, and lack its latest revision."""
        members = (key for key in routers if key in self.observed and group in self.observed[key].needs)
        return tuple(key.name for key in members if not self._get_state(key).is_up_to_date)

    def _read_results(self, names: GroupType, declared: Mapping[str, Any]) -> dict[str, Any]:
        states = {name: self._get_state(Key(names.router, name)) for wave in declared.values() for name in wave}
        return {
            "in_sync": {name: state.is_in_sync for name, state in states.items()},
            "not_rejected": {name: state.is_in_sync or state.is_pending for name, state in states.items()},
        }

    def _get_state(self, key: Key) -> RouterState:
        router = self.observed.get(key)
        return router.raw if router else RouterState("", is_up_to_date=False, is_pending=False, is_in_sync=True)


def _format_variables(current: Mapping[str, Any], declared: Mapping[str, Any]) -> dict[str, Any]:
    values = {}
    for name, wanted in declared.items():
        value = current.get(API_VARIABLE_NAMES.get(name, name))
        if value is not None:
            text = format_variable(value, wanted)
            values[name] = {SECRET: text} if isinstance(wanted, Mapping) else text
    return values
