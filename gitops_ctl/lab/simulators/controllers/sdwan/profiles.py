"""The routes below `/dataservice/v1/feature-profile/sdwan`."""

import re
from typing import Any, Final

from aiohttp import web

from gitops_ctl.lab.simulators.controllers.sdwan.parcels import (
    ASSOCIATIONS,
    PARCEL_TYPES,
    build_refusal,
    check_envelope,
    list_references,
    store_payload,
)
from gitops_ctl.lab.simulators.controllers.sdwan.state import ManagerState, Parcel, Profile

AUDIT: Final = {
    "createdBy": "admin",
    "lastUpdatedBy": "admin",
    "createdOn": 1767225600000,
    "lastUpdatedOn": 1767225600000,
}
_TYPES: Final = "system|transport|service|cli|other|policy-object|application-priority|embedded-security"
_ROOT: Final = f"/dataservice/v1/feature-profile/sdwan/{{type:{_TYPES}}}"
_ID: Final = re.compile(r"/([0-9a-f-]{36})(?:/|$)")


class ProfileRoutes:
    """Serves feature profiles and their parcels."""

    def __init__(self, state: ManagerState) -> None:
        self._state = state

    def add_to(self, router: web.UrlDispatcher) -> None:
        router.add_get(_ROOT, self._list_profiles)
        router.add_post(_ROOT, self._create_profile)
        router.add_get(_ROOT + "/{profile}", self._get_profile)
        router.add_put(_ROOT + "/{profile}", self._update_profile)
        router.add_delete(_ROOT + "/{profile}", self._delete_profile)
        router.add_route("*", _ROOT + "/{profile}/{path:.+}", self._handle_parcel)

    async def _list_profiles(self, request: web.Request) -> web.Response:
        profiles = [item for item in self._state.profiles.values() if item.type == request.match_info["type"]]
        offset = int(request.query.get("offset", 0))
        limit = int(request.query.get("limit", 0))
        return web.json_response([_describe_profile(item) for item in profiles[offset:][: limit or None]])

    async def _create_profile(self, request: web.Request) -> web.Response:
        profile = Profile(request.match_info["type"], "")
        if profile.type == "policy-object" and any(item.type == profile.type for item in self._state.profiles.values()):
            raise build_refusal("ONLY_ONE", "Only one Policy-Object feature-profile is allowed in vManage.")
        self._fill_profile(profile, await request.json())
        self._state.profiles[profile.id] = profile
        return web.json_response({"id": profile.id})

    async def _get_profile(self, request: web.Request) -> web.Response:
        profile = self._find_profile(request)
        everything = self._index_parcels()
        parcels = [_outline(item, profile, everything) for item in profile.parcels.values() if not item.parent_id]
        return web.json_response({**_describe_profile(profile), "associatedProfileParcels": parcels})

    async def _update_profile(self, request: web.Request) -> web.Response:
        profile = self._find_profile(request)
        self._fill_profile(profile, await request.json())
        return web.json_response({"id": profile.id})

    async def _delete_profile(self, request: web.Request) -> web.Response:
        profile = self._find_profile(request)
        if self._state.list_groups(profile) or profile.type == "policy-object":
            raise build_refusal("IN_USE", f"a group uses {profile.name}, or it holds the policy objects")
        del self._state.profiles[profile.id]
        return web.Response()

    async def _handle_parcel(self, request: web.Request) -> web.Response:
        """Serve a path of names and ids in turn, such as `wan/vpn/<id>/interface/gre/<id>/tracker`."""
        profile = self._find_profile(request)
        steps = _ID.split(request.match_info["path"].rstrip("/"))
        *parents, (name, parcel_id) = zip(steps[::2], [*steps[1::2], ""], strict=True)
        if not name:
            name, parcel_id = parents.pop()
        parent = None
        for parent_name, parent_id in parents:
            parent = _find_parcel(profile, parent, parent_name, parent_id)
        body = await request.json() if request.method in ("POST", "PUT") else {}
        if parent is not None and name in ASSOCIATIONS.get(parent.type, "").split():
            return self._associate(request.method, profile, parent, name, parcel_id, body)
        kind, parent_id = (f"{parent.type}/{name}", parent.id) if parent else (name, "")
        if f"{profile.type}/{kind}" not in PARCEL_TYPES or ("/interface/" in kind) != bool(parent):
            raise web.HTTPNotFound
        if not parcel_id and request.method == "POST":
            return self._store_parcel(profile, Parcel(kind, {}, parent_id), body)
        if not parcel_id and request.method == "GET":
            parcels = (item for item in profile.parcels.values() if (item.type, item.parent_id) == (kind, parent_id))
            return web.json_response({"data": [_describe_parcel(item) for item in parcels]})
        parcel = _find_parcel(profile, parent, name, parcel_id)
        if request.method == "GET":
            return web.json_response(_describe_parcel(parcel))
        if parcel.created_by == "system":
            raise build_refusal("READ_ONLY", "the parcel belongs to the system")
        if request.method == "DELETE":
            return self._delete_parcel(profile, parcel)
        return self._store_parcel(profile, parcel, body)

    def _associate(
        self, method: str, profile: Profile, parent: Parcel, kind: str, old_id: str, body: dict[str, Any]
    ) -> web.Response:
        present = [profile.parcels[item] for item in parent.associated if profile.parcels[item].type == kind]
        if old_id and old_id not in (item.id for item in present):
            raise build_refusal("INVALID_PARCEL", "Invalid feature Id")
        if method == "GET":
            found = [_describe_parcel(item) for item in present if old_id in ("", item.id)]
            return web.json_response(found[0] if old_id else found)
        new = [_find_parcel(profile, None, kind, body["parcelId"]).id] if method != "DELETE" else []
        if method == "POST" and present and kind != "cellular-profile":
            raise build_refusal("DUPLICATE_PARCEL", f"a {kind} is already associated")
        parent.associated = [item for item in parent.associated if item != old_id] + new
        self._state.mark_out_of_date(*self._state.list_groups(profile))
        return web.json_response({"parcelId": new[0]}) if new else web.Response()

    def _delete_parcel(self, profile: Profile, parcel: Parcel) -> web.Response:
        if any(
            parcel.id in (item.parent_id, *item.associated, *item.references) for item in self._index_parcels().values()
        ):
            raise build_refusal("IN_USE", "the parcel has subparcels, or is associated or referenced")
        del profile.parcels[parcel.id]
        self._state.mark_out_of_date(*self._state.list_groups(profile))
        return web.Response()

    def _index_parcels(self) -> dict[str, Parcel]:
        return {key: parcel for profile in self._state.profiles.values() for key, parcel in profile.parcels.items()}

    def _fill_profile(self, profile: Profile, body: dict[str, Any]) -> None:
        check_envelope(body)
        if any(item.name == body["name"] and item is not profile for item in self._state.profiles.values()):
            raise build_refusal("DUPLICATE_NAME", f"a profile is already named {body['name']}")
        profile.name = body["name"]
        profile.description = body.get("description", "")

    def _store_parcel(self, profile: Profile, parcel: Parcel, body: dict[str, Any]) -> web.Response:
        rules = PARCEL_TYPES[f"{profile.type}/{parcel.type}"]
        payload = store_payload(rules, body)
        references = list_references(payload["data"])
        homes = [profile, *(item for item in self._state.profiles.values() if item.type == "policy-object")]
        if unknown := [item for item in references if not any(item in home.parcels for home in homes)]:
            raise build_refusal("INVALID_REFERENCE", f"no parcel of this profile and no policy object: {unknown}")
        for other in profile.parcels.values():
            is_sibling = other is not parcel and (other.type, other.parent_id) == (parcel.type, parcel.parent_id)
            if is_sibling and (rules.is_single or other.payload["name"] == payload["name"]):
                raise build_refusal("DUPLICATE_PARCEL", f"the profile already has this {parcel.type}")
        parcel.payload = payload
        parcel.references = references
        profile.parcels[parcel.id] = parcel
        self._state.mark_out_of_date(*self._state.list_groups(profile))
        return web.json_response({"parcelId": parcel.id})

    def _find_profile(self, request: web.Request) -> Profile:
        profile = self._state.profiles.get(request.match_info["profile"])
        if profile is None or profile.type != request.match_info["type"]:
            raise build_refusal("INVALID_PROFILE", "Invalid Profile Id")
        return profile


def _find_parcel(profile: Profile, parent: Parcel | None, name: str, parcel_id: str) -> Parcel:
    parcel = profile.parcels.get(parcel_id)
    place = (f"{parent.type}/{name}", parent.id) if parent else (name, "")
    if parcel is None or (parcel.type, parcel.parent_id) != place:
        raise build_refusal("INVALID_PARCEL", "Invalid feature Id")
    return parcel


def _describe_profile(profile: Profile) -> dict[str, Any]:
    return {
        "profileId": profile.id,
        "profileName": profile.name,
        "profileType": profile.type,
        "description": profile.description,
        "solution": "sdwan",
        "profileParcelCount": len(profile.parcels),
        **AUDIT,
    }


def _describe_parcel(parcel: Parcel) -> dict[str, Any]:
    audit = AUDIT | {"createdBy": parcel.created_by}
    return {"parcelId": parcel.id, "parcelType": parcel.type, **audit, "payload": parcel.payload}


def _outline(parcel: Parcel, profile: Profile | None, everything: dict[str, Parcel]) -> dict[str, Any]:
    """Show a parcel as a profile does: without its data, and with all that it uses among its subparcels."""
    below = []
    if profile is not None:
        below = [
            _outline(item, profile, everything) for item in profile.parcels.values() if item.parent_id == parcel.id
        ]
        used = dict.fromkeys([*parcel.associated, *parcel.references])
        below += [_outline(everything[item], None, everything) for item in used if item in everything]
    payload = {key: value for key, value in parcel.payload.items() if key != "data"}
    return _describe_parcel(parcel) | {"payload": payload, "subparcels": below}
