"""Reads profiles and their features from the Manager."""

from typing import Any

from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.network_controllers.adapters.api import ControllerApi, join_path
from gitops_ctl.network_controllers.adapters.definitions.codec import get_member
from gitops_ctl.network_controllers.adapters.intent import replace_leaf
from gitops_ctl.network_controllers.adapters.model import Entry, Key, Observed, ObserveScope
from gitops_ctl.network_controllers.adapters.sdwan.observer import Observer, read_list, read_release
from gitops_ctl.network_controllers.adapters.sdwan.profiles import model
from gitops_ctl.network_controllers.adapters.sdwan.profiles.model import FeatureType, ProfileType
from gitops_ctl.network_controllers.adapters.sdwan.profiles.payload import (
    Release,
    compare_feature,
    list_newer_keys,
    parse_release,
)
from gitops_ctl.network_controllers.adapters.sdwan.values import set_values


class ProfileObserver(Observer):
    """Reads feature profiles and their features for one observation. `Observed.raw` is the API path of each.

    Attributes:
        features: by profile, the keys of its features.
    """

    def __init__(self, api: ControllerApi, scope: ObserveScope) -> None:
        super().__init__(api, scope)
        self.features: dict[Key, list[Key]] = {}
        self._payloads: dict[Key, Any] = {}

    async def read_profiles(self) -> None:
        kinds = {key.kind for key in self._needed} | (self._scope.kinds if self._scope.is_complete else set())
        for profile_type in model.PROFILE_TYPES:
            if profile_type.kind in kinds:
                await self._read_profiles(profile_type, with_features=not kinds.isdisjoint(model.FEATURES))
        if not self._payloads:
            return
        release = parse_release(await read_release(self._api))
        keys = self._index_features()
        for key, payload in self._payloads.items():
            self.observed[key].needs += self._find_references(key, payload, keys)
            if entry := self._scope.entries.get(key):
                self._compare(entry, payload, release)

    def _index_features(self) -> dict[str, Key]:
        """Return the keys of the observed features by id, without associations, which share their parent's id."""
        kinds = {kind for kind, feature in model.FEATURES.items() if not feature.is_association}
        return {item.id: key for key, item in self.observed.items() if key.kind in kinds}

    async def _read_profiles(self, profile_type: ProfileType, *, with_features: bool) -> None:
        for profile in await read_list(self._api, profile_type.path):
            key = profile_type.build_key(profile["profileName"])
            path = join_path(profile_type.path, profile["profileId"])
            values = {"name": profile["profileName"], "description": profile.get("description") or ""}
            self._add(key, Observed(profile["profileId"], values, raw=path))
            if with_features and (self._scope.is_complete or key in self._needed):
                parcels = await read_list(self._api, path, "associatedProfileParcels")
                self.features[key] = await self._read_features(profile_type.features, parcels, key)

    async def _read_features(self, types: tuple[FeatureType, ...], parcels: list[Any], parent: Key) -> list[Key]:
        """Record the features in `parcels` and those below them as observed. Return the keys of the supported ones."""
        keys: list[Key] = []
        for parcel in parcels:
            found = await self._find_type(types, parcel, parent)
            key = found.build_key(parent, get_member(parcel, "payload.name") or "") if found else parent
            # A feature that another one names is listed below that one too.
            is_own = parent.kind in model.PROFILES or (
                parent.kind.endswith("_vpn") and "/interface/" in parcel["parcelType"]
            )
            if found is None and not is_own:
                continue
            if found is None or (found.is_association and key in self.observed):
                key = Key(model.OTHER_FEATURE, f"{parent.name}/{parcel['parcelType']}/{parcel['parcelId']}")
                self.observed[key] = Observed(parcel["parcelId"], {}, (parent,))
                continue
            path = join_path(f"{self.observed[parent].raw}/{found.path}", parcel["parcelId"])
            # An association stays the same object when it is pointed at another feature.
            self._add(
                key,
                Observed(self.observed[parent].id if found.is_association else parcel["parcelId"], {}, (parent,), path),
            )
            if found.is_association:
                self._payloads[key] = {"parcelId": parcel["parcelId"]}
            elif key in self._scope.entries or self._scope.is_owned(key):
                self._payloads[key] = (await self._api.get(path)).json_object()["payload"]
            below = () if found.is_association else parcel.get("subparcels") or ()
            keys += [key, *await self._read_features(found.children, list(below), key)]
        return keys

    async def _find_type(self, types: tuple[FeatureType, ...], parcel: Any, parent: Key) -> FeatureType | None:
        # The type of a parcel may start with that of its parent, as in `wan/vpn/interface/ethernet`.
        name = f"/{parcel['parcelType']}"
        found = [item for item in types if name.endswith(f"/{item.path}") or f"/{item.path}".endswith(name)]
        if len(found) < 2:
            return found[0] if found else None
        # Lists of allowed and of blocked URLs have one type, and only their data tells them apart.
        reply = await self._api.get(join_path(f"{self.observed[parent].raw}/{found[0].path}", parcel["parcelId"]))
        wanted = get_member(reply.json(), "payload.data.type")
        return next(
            (item for item in found if wanted and wanted in (part.constant for part in item.resource.attributes)), None
        )

    def _compare(self, entry: Entry, payload: Any, release: Release) -> None:
        kind = entry.key.kind
        declared = dict(entry.values)
        values: Any = compare_feature(kind, declared, payload, self._select(entry.needs), release)
        for pointer in list_newer_keys(kind, values, release):
            values = replace_leaf({**values}, parse_pointer(pointer), None) if values == declared else values
        set_values(self.observed[entry.key], values, entry.values)
