"""Reads profiles, features, groups and routers from the Manager."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Final

from gitops_ctl.controllers.adapters.api import ControllerApi, ControllerError, join_path
from gitops_ctl.controllers.adapters.model import Key, LeafPath, Observed, ObserveScope
from gitops_ctl.controllers.adapters.sdwan import model
from gitops_ctl.controllers.adapters.sdwan.decode import OTHER_SETTINGS, decode_feature
from gitops_ctl.controllers.adapters.sdwan.model import FeatureType, ProfileType
from gitops_ctl.controllers.adapters.sdwan.scalars import format_variable

GROUPS_PATH: Final = "/dataservice/v1/config-group"
# The API's name of the one variable that Network as Code spells differently.
API_VARIABLE_NAMES: Final = {"region_id": "region-id"}
_CIPHERTEXT: Final = "$crypt_cluster"


@dataclass(frozen=True, slots=True)
class RouterState:
    """The `raw` of a router. That of a profile, feature or group is its path.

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


async def read_list(api: ControllerApi, path: str, member: str = "") -> list[Any]:
    """Return the list that is a reply or one of its members. These endpoints return everything at once."""
    reply = await api.get(path)
    items = reply.json_object().get(member) if member else reply.json()
    if not isinstance(items, list):
        raise ControllerError("ReplyInvalid", f"the reply to {reply.request} has no list")
    return items


class ManagerObserver:
    """Makes one observation."""

    def __init__(self, api: ControllerApi, scope: ObserveScope) -> None:
        self._api = api
        self._scope = scope
        self._observed: dict[Key, Observed] = {}
        self._features: dict[Key, list[Key]] = {}
        self._needed = {*scope.entries, *(key for entry in scope.entries.values() for key in entry.needs)}

    async def observe(self) -> Mapping[Key, Observed]:
        kinds = {key.kind for key in self._needed} | (self._scope.kinds if self._scope.is_complete else set())
        for profile_type in model.PROFILE_TYPES:
            if profile_type.kind in kinds:
                await self._read_profiles(profile_type)
        if model.GROUP in kinds or self._scope.is_complete:
            for group in await read_list(self._api, GROUPS_PATH):
                await self._read_group(group, with_routers=model.ROUTER in kinds or self._scope.is_complete)
        self._add_states()
        return self._observed

    async def _read_profiles(self, profile_type: ProfileType) -> None:
        with_features = self._scope.is_complete or any(key.kind in model.FEATURES for key in self._needed)
        for profile in await read_list(self._api, profile_type.path):
            key = Key(profile_type.kind, profile["profileName"])
            path = join_path(profile_type.path, profile["profileId"])
            self._add(key, Observed(profile["profileId"], {"description": profile.get("description") or ""}, raw=path))
            if with_features and (self._scope.is_complete or key in self._needed):
                parcels = await read_list(self._api, path, "associatedProfileParcels")
                self._features[key] = await self._read_features(profile_type.features, parcels, key)

    async def _read_features(self, types: tuple[FeatureType, ...], parcels: list[Any], parent: Key) -> list[Key]:
        """Read features and those below them, and return the keys of the covered ones."""
        keys: list[Key] = []
        for parcel in parcels:
            # The type of an interface starts with that of its VPN, as in `wan/vpn/interface/ethernet`.
            prefix = f"{model.FEATURES[parent.kind].path}/" if parent.kind in model.FEATURES else ""
            found = next((item for item in types if item.path == parcel["parcelType"].removeprefix(prefix)), None)
            if found is None:
                key = Key(model.OTHER_FEATURE, f"{parent.name}/{parcel['parcelType']}/{parcel['parcelId']}")
                self._observed[key] = Observed(parcel["parcelId"], {}, (parent,))
                continue
            key = found.build_key(parent, parcel["payload"]["name"])
            path = join_path(f"{self._observed[parent].raw}/{found.path}", parcel["parcelId"])
            observed = Observed(parcel["parcelId"], {}, (parent,), path)
            if entry := self._scope.entries.get(key):
                feature: Any = (await self._api.get(path)).json_object()
                values = decode_feature(found.kind, feature["payload"])
                _set_values(observed, values, entry.values)
                if others := values[OTHER_SETTINGS]:
                    observed.notes = {f"/{OTHER_SETTINGS}": f"an update resets {', '.join(others)}"}
            self._add(key, observed)
            keys += [key, *await self._read_features(found.children, parcel.get("subparcels") or [], key)]
        return keys

    async def _read_group(self, group: Any, *, with_routers: bool) -> None:
        key, path = Key(model.GROUP, group["name"]), join_path(GROUPS_PATH, group["id"])
        profiles = [Key(f"{profile['type']}_profile", profile["name"]) for profile in group.get("profiles") or ()]
        names = {kind: ",".join(item.name for item in profiles if item.kind == kind) or None for kind in model.PROFILES}
        values = {"description": group.get("description") or "", **names}
        values["solution"] = group.get("solution") or model.SOLUTION
        needs = [item for item in profiles if item.kind in names]
        # A profile that has left the document must keep its features for as long as a group uses it.
        needs += [part for item in needs if item not in self._scope.entries for part in self._features.get(item, ())]
        self._add(key, Observed(group["id"], values, tuple(needs), path))
        if (status := Key(model.GROUP_STATUS, key.name)) in self._scope.entries:
            is_up_to_date = (group.get("numberOfDevicesUpToDate") or 0) == (group.get("numberOfDevices") or 0)
            self._observed[status] = Observed("", {"routers_up_to_date": is_up_to_date})
        if with_routers and group.get("numberOfDevices") != 0:
            await self._read_routers(key, path)

    async def _read_routers(self, group: Key, path: str) -> None:
        declared = {}
        for router in await read_list(self._api, f"{path}/device/associate", "devices"):
            message = (router.get("configStatusMessage") or "").strip().lower()
            # The flag is a boolean in some releases and "True" or "False" in others.
            is_up_to_date = str(router["configGroupUpToDate"]).lower() == "true"
            is_pending = message.startswith("sync pending")
            state = RouterState(path, is_up_to_date, is_pending, not is_pending and message != "out of sync")
            values = {"configuration_group": group.name}
            self._add(Key(model.ROUTER, router["id"]), Observed(router["id"], values, (group,), state))
            if entry := self._scope.entries.get(Key(model.VARIABLES, router["id"])):
                declared[router["id"]] = entry
                self._observed[entry.key] = Observed("", {}, raw={})
        if not declared:
            return
        for device in await read_list(self._api, f"{path}/device/variables", "devices"):
            if entry := declared.get(device["device-id"]):
                current = {item["name"]: item["value"] for item in device["variables"] if item.get("value") is not None}
                observed = self._observed[entry.key] = Observed("", {}, raw=current)
                _set_values(observed, _format_variables(current, entry.values), entry.values)

    def _add_states(self) -> None:
        """Add the declared entries that describe a state and not an object, so they are never missing."""
        for key, entry in self._scope.entries.items():
            if key.kind == model.GROUP_STATUS:
                self._observed.setdefault(key, Observed("", entry.values))
            elif key.kind == model.ROUTER_STATUS:
                state = self._get_state(key.name)
                self._observed[key] = Observed("", {"up_to_date": state.is_up_to_date, "in_sync": state.is_in_sync})
            elif key.kind == model.DEPLOYMENT:
                states = {need.name: self._get_state(need.name) for need in entry.needs if need.kind == model.ROUTER}
                deployed = {name: not state.needs_deploy for name, state in states.items()}
                self._observed[key] = Observed("", {"deployed": deployed})

    def _get_state(self, chassis: str) -> RouterState:
        router = self._observed.get(Key(model.ROUTER, chassis))
        return router.raw if router else RouterState("", is_up_to_date=False, is_pending=False, is_in_sync=True)

    def _add(self, key: Key, observed: Observed) -> None:
        if self._observed.setdefault(key, observed) is not observed and key in self._needed:
            raise ControllerError("ReplyInvalid", f"the Manager has more than one {key}; delete or rename one")


def _format_variables(current: Mapping[str, Any], declared: Mapping[str, Any]) -> dict[str, Any]:
    values = {}
    for name, wanted in declared.items():
        value = current.get(API_VARIABLE_NAMES.get(name, name))
        if value is not None:
            text = format_variable(value, wanted)
            values[name] = {model.SECRET: text} if isinstance(wanted, Mapping) else text
    return values


def _set_values(observed: Observed, values: dict[str, Any], declared: Mapping[str, Any]) -> None:
    """Store the values, with the declared one wherever the Manager has encrypted it.

    Only the reply tells which those are, because the feature that uses a variable may be in another document:
    https://github.com/CiscoDevNet/terraform-provider-sdwan/commit/5f4d5e423a91
    """
    hidden: list[LeafPath] = []

    def reveal(found: Any, wanted: Any, path: LeafPath) -> Any:
        if found == wanted:
            return found
        if isinstance(found, dict) and isinstance(wanted, Mapping) and model.SECRET not in wanted:
            return {name: reveal(child, wanted.get(name), (*path, name)) for name, child in found.items()}
        if isinstance(found, list) and isinstance(wanted, list) and len(found) == len(wanted):
            return [reveal(child, wanted[index], (*path, index)) for index, child in enumerate(found)]
        if isinstance(found, str) and isinstance(wanted, (str, list)) and _may_stand_for(found, str(wanted)):
            hidden.append(path)
            return wanted
        return found

    observed.values = reveal(values, declared, ())
    observed.hidden = tuple(hidden)


def _may_stand_for(found: str, wanted: str) -> bool:
    """Return True for a ciphertext, or for a text that differs only in words which are ciphertexts."""
    words, wanted_words = found.split(), wanted.split()
    if _CIPHERTEXT not in found.lower() or len(words) not in (1, len(wanted_words)):
        return False
    return all(word == other or _CIPHERTEXT in word.lower() for word, other in zip(words, wanted_words, strict=False))
