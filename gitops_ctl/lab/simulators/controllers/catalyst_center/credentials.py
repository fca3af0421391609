"""The simulated Catalyst Center's API for global device credentials, and for assigning them to sites."""

from collections.abc import Callable
from functools import partial
from typing import Final

from gitops_ctl.lab.simulators.controllers.catalyst_center.design import CREDENTIAL_SLOTS, Record, Rejection
from gitops_ctl.lab.simulators.controllers.catalyst_center.routes import ApiCall, Route, delete_object, wrap
from gitops_ctl.lab.simulators.controllers.catalyst_center.shapes import (
    BadRequest,
    define,
    drop_members,
    list_values,
    require_members,
)
from gitops_ctl.lab.simulators.controllers.catalyst_center.store import V1, ObjectTable, SimulatedObjects

_ROOT: Final = "/dna/intent/api/v2/global-credential"
_HTTPS: Final = (define("description username password", numbers="port"), "username password port")
_TYPES: Final = {
    "cliCredential": (define("description username password enablePassword"), "username password"),
    "snmpV2cRead": (define("description readCommunity"), "readCommunity"),
    "snmpV2cWrite": (define("description writeCommunity"), "writeCommunity"),
    "snmpV3": (
        define("description username snmpMode authType authPassword privacyType privacyPassword"),
        "username snmpMode",
    ),
    "httpsRead": _HTTPS,
    "httpsWrite": _HTTPS,
}
"""The shape and the required members of each type, in the order of CREDENTIAL_SLOTS."""


def _release(store: SimulatedObjects, credential: Record) -> None:
    settings = list(store.design.settings.values())
    if any(credential["id"] in list_values(settings, f"{slot}.credentialsId") for slot in CREDENTIAL_SLOTS):
        raise Rejection("A site uses the credential", "NCIM01100")


TABLES: Final = (
    ObjectTable(
        name="credentials",
        key="type description",
        fixed="type",
        secrets="type password enablePassword readCommunity writeCommunity authPassword privacyPassword",
        defaults={"credentialType": "GLOBAL"},
        release=_release,
    ),
)


def _list_credentials(call: ApiCall) -> Record:
    render = partial(call.store.render, "credentials")
    return wrap({kind: [render(item) for item in call.store.select("credentials", type=kind)] for kind in _TYPES})


def _save(required: str, call: ApiCall) -> Callable[[], object]:
    items = [item | {"type": kind} for kind in _TYPES for item in list_values(call.body, kind)]
    for item in items:
        require_members(item, f"{required} {_TYPES[item['type']][1]}")
    return partial(call.store.save, "credentials", *items)


def _read_site(call: ApiCall) -> Record:
    site_id = call.find("sites")["id"]
    return wrap(call.store.design.read_settings(site_id, CREDENTIAL_SLOTS, inherited=call.is_set("_inherited")))


def _assign(call: ApiCall) -> Callable[[], object]:
    """Validate a request that assigns device credentials to a site, and return the function that carries it out.

    A credential type that the request leaves out keeps its value. The site Global needs every type.
    """
    site_id = call.find("sites")["id"]
    design = call.store.design
    if site_id == design.root_id and len(drop_members(call.body)) < len(CREDENTIAL_SLOTS):
        raise BadRequest("Global needs every type of credential", "NCND01090")

    def assign() -> None:
        for slot, kind in zip(CREDENTIAL_SLOTS, _TYPES, strict=True):
            for identifier in list_values(call.body, f"{slot}.credentialsId"):
                call.store.get("credentials", id=identifier, type=kind)
        design.settings.setdefault(site_id, {}).update(call.body)

    return assign


_SITE: Final = f"{V1}/sites/{{id}}/deviceCredentials"
ROUTES: Final = (
    Route("GET", _ROOT, _list_credentials),
    Route("POST", _ROOT, partial(_save, "description"), {kind: [shape] for kind, (shape, _) in _TYPES.items()}),
    Route(
        "PUT",
        _ROOT,
        partial(_save, "id description"),
        {kind: shape | {"id": str} for kind, (shape, _) in _TYPES.items()},
    ),
    Route("DELETE", f"{_ROOT}/{{id}}", partial(delete_object, "credentials")),
    Route("GET", _SITE, _read_site),
    Route("PUT", _SITE, _assign, dict.fromkeys(CREDENTIAL_SLOTS, define("credentialsId"))),
)
