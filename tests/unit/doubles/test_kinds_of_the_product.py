"""The double judges the product's own kinds as the real server does: the same table of rules, the same violations.

The table is proven on a real server in tests/cluster/api/test_crds.py.
"""

import json
from typing import Any

import pytest

from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.schemas.crd import build_crd, get_custom_kind
from tests.doubles.apiserver import Answer, ApiServer, Request
from tests.support.api.case import Case, has_status_responses, strip_to_creation
from tests.support.api.rules import CASES
from tests.support.api.violations import LARGE, Violation, full_objects, violations

pytestmark = pytest.mark.ci

CRDS = {get_custom_kind(model).kind: build_crd(model) for model in ALL_KINDS}
PLACES = {
    get_custom_kind(
        model
    ).kind: f"{get_custom_kind(model).group}/{{}}{'/namespaces/{}' if get_custom_kind(model).namespaced else ''}/"
    + get_custom_kind(model).plural
    for model in ALL_KINDS
}
FULL = full_objects()


@pytest.fixture(scope="module")
def api() -> ApiServer:
    """A server with our kinds and the namespace of the examples."""
    server = ApiServer(lag=0)
    for crd in CRDS.values():
        made = send(server, "POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", dict(crd))
        assert made.code == 201, made.body
    send(server, "POST", "/api/v1/namespaces", {"metadata": {"name": "team-a"}})
    return server


def send(server: ApiServer, method: str, path: str, body: Any = None, **query: str) -> Answer:
    headers = {"content-type": "application/merge-patch+json" if method == "PATCH" else "application/json"}
    data = b"" if body is None else json.dumps(body).encode()
    return server.handle(Request(method, path, {"fieldValidation": "Strict", **query}, headers, data))


def says(server: ApiServer, obj: dict[str, Any]) -> str:
    """Empty when the object is accepted, else code and message; nothing stays behind."""
    version = obj["apiVersion"].rpartition("/")[2]
    path = f"/apis/{PLACES[obj['kind']].format(version, obj['metadata'].get('namespace'))}"
    if "status" not in obj and not has_status_responses(obj):
        return error(send(server, "POST", path, obj, dryRun="All"))
    name = f"{path}/{obj['metadata']['name']}"
    assert send(server, "POST", path, strip_to_creation(obj)).code in (201, 409)
    try:
        status = {"status": obj.get("status", FULL[obj["kind"]]["status"])}
        if not has_status_responses(obj):
            return error(send(server, "PATCH", f"{name}/status", status, dryRun="All"))
        output = error(send(server, "PATCH", f"{name}/status", status))
        return output or error(send(server, "PATCH", name, {"spec": obj["spec"]}, dryRun="All"))
    finally:
        send(server, "DELETE", name)


def error(response: Answer) -> str:
    if response.code < 300:
        return ""
    assert isinstance(response.body, dict)
    return f"{response.code} {response.body['message']}"


@pytest.mark.parametrize("case", CASES, ids=[case.name for case in CASES])
def test_the_good_is_accepted_and_the_bad_refused(api: ApiServer, case: Case) -> None:
    assert says(api, case.good) == ""
    assert case.error in says(api, case.bad)
    for bad in case.extra_bad:
        assert says(api, bad).startswith("422"), bad


@pytest.mark.parametrize("kind", FULL)
def test_an_object_with_every_member_is_accepted(api: ApiServer, kind: str) -> None:
    assert says(api, {key: value for key, value in FULL[kind].items() if key != "status"}) == ""
    assert says(api, FULL[kind]) == ""


@pytest.mark.slow
@pytest.mark.parametrize("stride", [5, pytest.param(1, marks=pytest.mark.soak)], ids=["sample", "all"])
@pytest.mark.parametrize("kind", [kind for kind in CRDS if kind not in LARGE])
def test_every_keyword_holds(api: ApiServer, kind: str, stride: int) -> None:
    """The sample has each keyword of the kind, at every fifth of its places."""
    crd: Any = CRDS[kind]
    places: dict[str, list[Violation]] = {}
    for broken in violations(crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"], FULL[kind]):
        places.setdefault(broken.keyword, []).append(broken)
    assert places
    for broken in (item for result in places.values() for item in result[::stride]):
        obj = (
            broken.tree if broken.path.startswith("status") else {k: v for k, v in broken.tree.items() if k != "status"}
        )
        response = says(api, obj)
        assert response.startswith(("422", "400")), f"{broken.path} {broken.keyword}: {response or 'accepted'}"
        assert broken.path.split("[")[0] in response, broken.keyword
