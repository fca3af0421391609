"""What may follow a version of a device, a rollout or a leaf, on the in-memory server; the same table runs on a real one.

The table is proven on a real server in tests/cluster/devices/test_rollout_kinds.py.
"""

import json
from typing import Any

import pytest

from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.schemas.crd import build_crd
from tests.doubles.apiserver import ApiServer, Request
from tests.support.api.device_transitions import DEVICE_STEPS
from tests.support.api.rollout_transitions import ROLLOUT_STEPS
from tests.support.api.transition import PLACES, Call, Stage, Transition
from tests.support.api.upgrade_transitions import UPGRADE_STEPS

pytestmark = pytest.mark.ci

STEPS = (*DEVICE_STEPS, *ROLLOUT_STEPS, *UPGRADE_STEPS)
CRDS = [build_crd(model) for model in ALL_KINDS if model.__name__ in PLACES]


@pytest.fixture(scope="module")
def call() -> Call:
    server = ApiServer(lag=0)

    def send(method: str, path: str, body: Any = None) -> tuple[int, dict[str, Any]]:
        place, _, query = path.partition("?")
        headers = {"content-type": "application/merge-patch+json" if method == "PATCH" else "application/json"}
        data = b"" if body is None else json.dumps(body).encode()
        response = server.handle(Request(method, place, {"dryRun": "All"} if query else {}, headers, data))
        assert isinstance(response.body, dict)
        return response.code, response.body

    for crd in CRDS:
        code, body = send("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", crd)
        assert code == 201, body
    send("POST", "/api/v1/namespaces", {"metadata": {"name": "team-a"}})
    return send


@pytest.mark.parametrize("step", STEPS, ids=[step.name for step in STEPS])
def test_only_what_the_contract_allows_follows(call: Call, step: Transition) -> None:
    with Stage(call, step.old) as stage:
        assert stage.says(step.good, part=step.part) == ""
        for bad in step.bad:
            assert step.error in stage.says(bad, part=step.part), bad.get(step.part, "gone")


def rules(node: Any) -> list[str]:
    result = [item["message"] for item in node.get("x-kubernetes-validations", ()) if "oldSelf" in item["rule"]]
    for part in (*node.get("properties", {}).values(), *([node["items"]] if "items" in node else [])):
        result += rules(part)
    return result


def test_every_rule_about_the_old_version_has_a_step_that_breaks_it() -> None:
    crds: Any = CRDS
    output = [text for crd in crds for text in rules(crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"])]
    assert len(output) > 50
    assert [text for text in output if not any(step.error in text for step in STEPS)] == []
