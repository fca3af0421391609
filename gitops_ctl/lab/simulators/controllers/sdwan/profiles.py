"""The routes below `/dataservice/v1/feature-profile/sdwan`."""

from typing import Any, Final

from aiohttp import web

from gitops_ctl.lab.simulators.controllers.sdwan.parcels import (
    PARCEL_TYPES,
    build_refusal,
    check_envelope,
    store_payload,
)
from gitops_ctl.lab.simulators.controllers.sdwan.state import ManagerState, Parcel, Profile

AUDIT: Final = {
    "createdBy": "admin",
    "lastUpdatedBy": "admin",
    "createdOn": 1767225600000,
    "lastUpdatedOn": 1767225600000,
}
_ROOT: Final = "/dataservice/v1/feature-profile/sdwan/{type:system|transport|service|cli|other}"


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
        for collection in ("/{path:[a-z]+(/vpn)?}", "/{path:[a-z]+/vpn}/{parent}/interface/ethernet"):
            path = _ROOT + "/{profile}" + collection
            router.add_post(path, self._create_parcel)
            router.add_get(path + "/{parcel}", self._get_parcel)
            router.add_put(path + "/{parcel}", self._update_parcel)
            router.add_delete(path + "/{parcel}", self._delete_parcel)

    async def _list_profiles(self, request: web.Request) -> web.Response:
        profiles = [item for item in self._state.profiles.values() if item.type == request.match_info["type"]]
        offset, limit = int(request.query.get("offset", 0)), int(request.query.get("limit", 0))
        return web.json_response([_describe_profile(item) for item in profiles[offset:][: limit or None]])

    async def _create_profile(self, request: web.Request) -> web.Response:
        profile = Profile(request.match_info["type"], "")
        self._fill_profile(profile, await request.json())
        self._state.profiles[profile.id] = profile
        return web.json_response({"id": profile.id})

    async def _get_profile(self, request: web.Request) -> web.Response:
        profile = self._find_profile(request)
        return web.json_response({**_describe_profile(profile), "associatedProfileParcels": _list_parcels(profile, "")})

    async def _update_profile(self, request: web.Request) -> web.Response:
        profile = self._find_profile(request)
        self._fill_profile(profile, await request.json())
        return web.json_response({"id": profile.id})

    async def _delete_profile(self, request: web.Request) -> web.Response:
        profile = self._find_profile(request)
        if self._state.list_groups(profile):
            raise build_refusal("IN_USE", f"a configuration group uses {profile.name}")
        del self._state.profiles[profile.id]
        return web.Response()

    async def _create_parcel(self, request: web.Request) -> web.Response:
        profile = self._find_profile(request)
        parcel = Parcel(_get_parcel_type(request), {}, request.match_info.get("parent", ""))
        parent = profile.parcels.get(parcel.parent_id)
        if parcel.parent_id and (parent is None or parent.type != request.match_info["path"]):
            raise build_refusal("INVALID_PARCEL", "the parent parcel does not exist")
        return self._store_parcel(profile, parcel, await request.json())

    async def _get_parcel(self, request: web.Request) -> web.Response:
        _, parcel = self._find_parcel(request)
        return web.json_response({**_describe_parcel(parcel), "payload": parcel.payload})

    async def _update_parcel(self, request: web.Request) -> web.Response:
        return self._store_parcel(*self._find_parcel(request), await request.json())

    async def _delete_parcel(self, request: web.Request) -> web.Response:
        profile, parcel = self._find_parcel(request)
        if _list_parcels(profile, parcel.id):
            raise build_refusal("IN_USE", "the parcel has subparcels")
        del profile.parcels[parcel.id]
        self._state.mark_out_of_date(*self._state.list_groups(profile))
        return web.Response()

    def _fill_profile(self, profile: Profile, body: dict[str, Any]) -> None:
        check_envelope(body)
        if any(item.name == body["name"] and item is not profile for item in self._state.profiles.values()):
            raise build_refusal("DUPLICATE_NAME", f"a profile is already named {body['name']}")
        profile.name, profile.description = body["name"], body.get("description", "")

    def _store_parcel(self, profile: Profile, parcel: Parcel, body: dict[str, Any]) -> web.Response:
        rules = PARCEL_TYPES.get(f"{profile.type}/{parcel.type}")
        if rules is None:
            raise web.HTTPNotFound
        payload = store_payload(rules, body)
        for other in profile.parcels.values():
            is_sibling = other is not parcel and (other.type, other.parent_id) == (parcel.type, parcel.parent_id)
            if is_sibling and (rules.is_single or other.payload["name"] == payload["name"]):
                raise build_refusal("DUPLICATE_PARCEL", f"the profile already has this {parcel.type}")
        parcel.payload = payload
        profile.parcels[parcel.id] = parcel
        self._state.mark_out_of_date(*self._state.list_groups(profile))
        return web.json_response({"parcelId": parcel.id})

    def _find_profile(self, request: web.Request) -> Profile:
        profile = self._state.profiles.get(request.match_info["profile"])
        if profile is None or profile.type != request.match_info["type"]:
            raise build_refusal("INVALID_PROFILE", "Invalid Profile Id")
        return profile

    def _find_parcel(self, request: web.Request) -> tuple[Profile, Parcel]:
        profile = self._find_profile(request)
        parcel = profile.parcels.get(request.match_info["parcel"])
        place = (_get_parcel_type(request), request.match_info.get("parent", ""))
        if parcel is None or (parcel.type, parcel.parent_id) != place:
            raise build_refusal("INVALID_PARCEL", "Invalid feature Id")
        return profile, parcel


def _get_parcel_type(request: web.Request) -> str:
    return request.match_info["path"] + ("/interface/ethernet" if "parent" in request.match_info else "")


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
    return {"parcelId": parcel.id, "parcelType": parcel.type, **AUDIT}


def _list_parcels(profile: Profile, parent_id: str) -> list[dict[str, Any]]:
    """List parcels as a profile does: with their names, and without their data."""
    return [
        {
            **_describe_parcel(parcel),
            "payload": {key: value for key, value in parcel.payload.items() if key != "data"},
            "subparcels": _list_parcels(profile, parcel.id),
        }
        for parcel in profile.parcels.values()
        if parcel.parent_id == parent_id
    ]
