"""No write to SD-WAN Manager changes a setting that its plan did not show."""

import json
from collections.abc import AsyncIterator, Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.network_controllers.adapters.definitions.attributes import normalize_attributes
from gitops_ctl.network_controllers.adapters.definitions.model import ProviderAttribute
from gitops_ctl.network_controllers.adapters.model import Key
from gitops_ctl.network_controllers.adapters.sdwan.profiles.model import FEATURES
from gitops_ctl.network_controllers.adapters.sdwan.profiles.payload import build_payload, compare_feature
from gitops_ctl.network_controllers.adapters.sdwan.values import OTHER_SETTINGS
from tests.support.network_controllers.sdwan import EXAMPLE, NORTH, SOUTH
from tests.support.network_controllers.writes import Member, WriteHarness, get_parent, start_harness

pytestmark = pytest.mark.slow

RELEASE = (20, 15, 1)
OTHER = "set-by-hand"
OPTION = {"optionType": "global", "value": OTHER}
VARIABLES = Key("device_variables", SOUTH)
SAMPLES = {"Bool": True, "Int64": 7, "Float64": 7, "ipv4": "192.0.2.1", "ipv6": "2001:db8::1"}
IN_EVERY_RUN = (
    "system_omp",
    "system_aaa",
    "transport_management_ethernet",
    "transport_ipv4_acl",
    "service_routing_eigrp",
)


def build_sample(attributes: tuple[ProviderAttribute, ...], variant: int) -> dict[str, Any]:
    """Set every attribute. The variant chooses among words; 2 uses variables, and -1 sets only what is required."""
    values: dict[str, Any] = {}
    for item in attributes:
        if item.name.endswith("_variable") or not item.name or (variant < 0 and "required" not in item.flags):
            continue
        if variant == 2 and "variable" in item.flags and not item.name.endswith("_address_type"):
            values[f"{item.name}_variable"] = "{{v}}"
        elif item.attributes:
            values[item.name] = [build_sample(item.attributes, variant)]
        else:
            is_text = (item.element or item.type) == "String"
            value = SAMPLES.get(item.address or item.element or item.type, "x" * 9)
            value = (
                ("x" * max(1, int(item.bounds[0])) if is_text else int(item.bounds[0]))
                if item.bounds and not item.address
                else value
            )
            value = item.choices[variant % len(item.choices)] if item.choices else value
            values[item.name] = [value] if item.element else value
    return values


def declare(kind: str, variant: int) -> tuple[dict[str, Any], Any]:
    attributes = FEATURES[kind].resource.attributes
    declared = normalize_attributes(attributes, build_sample(attributes, variant), lambda *_: None)
    return declared | {OTHER_SETTINGS: []}, build_payload(kind, declared, RELEASE)


def test_every_feature_reads_back_as_it_was_written() -> None:
    for kind in FEATURES:
        for variant in range(-1, 3):
            declared, body = declare(kind, variant)
            assert compare_feature(kind, declared, body, {}, RELEASE) == declared, (kind, variant)


def walk(node: Any, path: Member = ()) -> Iterator[tuple[Member, Any]]:
    """Yield each mapping, list and option of a payload."""
    yield path, node
    if isinstance(node, list) or (isinstance(node, dict) and "optionType" not in node):
        for step, child in enumerate(node) if isinstance(node, list) else node.items():
            yield from walk(child, (*path, step))


def list_edits(node: Any) -> list[Any]:
    """Return what someone could put in the place of a node. None removes it."""
    if isinstance(node, str):
        return [OTHER]
    if isinstance(node, bool):
        return [not node]
    if isinstance(node, list):
        return [None, [*node, {"new": OPTION}], [*node, {"new": {"optionType": "default"}}], node + node[:1]]
    if "optionType" not in node:
        return [{**node, "new": OPTION}, {**node, "new": OTHER}]
    other = not node["value"] if isinstance(node.get("value"), bool) else OTHER
    options = [{"optionType": "global", "value": other}, {"optionType": "variable", "value": "{{other}}"}]
    options += [{"optionType": "default", "value": other}] if "value" in node else []
    return [None, {"optionType": "default"}, *options]


def is_same_setting(member: Member, held: Any, sent: Any) -> bool:
    """Judge two versions of a node without the adapter's facts."""
    if held == sent or (not held and not sent):
        return True
    if held in (None, {"optionType": "default"}) and isinstance(sent, dict):
        return sent["optionType"] == "default" or sent.get("value") in ([], "pool")
    return False


@pytest.mark.parametrize(
    "kind",
    [
        pytest.param(kind, marks=[] if kind in IN_EVERY_RUN else [pytest.mark.soak])
        for kind, feature in FEATURES.items()
        if not feature.is_association
    ],
)
def test_a_feature_is_drift_if_a_write_would_change_any_member(kind: str) -> None:
    tried = set()
    for variant in range(-1, 3):
        declared, body = declare(kind, variant)
        for member, sent in list(walk(body["data"], ("data",))):
            for held in list_edits(sent):
                if is_same_setting(member, held, sent) or (identity := repr((member, held, sent))) in tried:
                    continue
                tried.add(identity)
                payload = json.loads(json.dumps(body))
                parent = get_parent(payload, member)
                parent[member[-1]] = held
                if held is None:
                    del parent[member[-1]]
                is_drift = compare_feature(kind, declared, payload, {}, RELEASE) != declared
                assert is_drift or build_payload(kind, declared, RELEASE, payload) == payload, (member, held, sent)
    assert tried


@pytest.fixture
def sections() -> Any:
    return json.loads(json.dumps(EXAMPLE.sections).replace("(from secret)", "made-up"))


@pytest.fixture
async def harness(sections: Any, tmp_path: Path) -> AsyncIterator[WriteHarness]:
    async with start_harness(replace(EXAMPLE, sections=sections), tmp_path) as harness:
        yield harness


def get_variables(sections: Any) -> Any:
    return sections["sites"][1]["routers"][0]["device_variables"]


async def test_an_update_of_a_group_keeps_or_shows_every_member(harness: WriteHarness, sections: Any) -> None:
    state = harness.simulator.state
    (group,) = state.groups.values()
    other = replace(state.profiles[group.profile_ids[0]], type="other", name="by-hand", parcels={}, id="by-hand")
    state.profiles[other.id] = other
    sections["configuration_groups"][0]["description"] = "changed"
    harness.declare(sections)
    changes: dict[Member, Any] = {
        ("description",): OTHER,
        ("solution",): "sd-routing",
        ("topology",): {"siteDevices": 2},
        ("profile_ids",): [*group.profile_ids, other.id],
    }

    def store(record: Any) -> None:
        for name, value in record.items():
            setattr(group, name, value)

    key = Key("configuration_group", group.name)
    await harness.check_update(key, lambda: {name: getattr(group, name) for (name,) in changes}, store, changes)

    sent = {name for request in harness.simulator.mutations[-2:] for name in json.loads(request.body)}
    assert sent == {"name", "description", "solution", "topology", "profiles"}


async def test_an_update_of_variables_keeps_or_shows_every_value_and_type(harness: WriteHarness, sections: Any) -> None:
    router = harness.simulator.state.routers[SOUTH]
    del get_variables(sections)["tacacs_key"]
    sections["sites"][1]["routers"][0]["configuration_group_deploy"] = False
    get_variables(sections).update(host_name="changed", wan_gateway=10)
    router.variables["wan_gateway"] = "10"
    harness.declare(sections)
    others = {bool: True, int: 9, str: "$CRYPT_CLUSTER$other"}
    changes: dict[Member, Any] = {(name,): others[type(value)] for name, value in router.variables.items()}
    changes |= {(name,): OTHER for name, value in get_variables(sections).items() if name != "site_id"}

    await harness.check_update(
        VARIABLES, lambda: router.variables, lambda new: setattr(router, "variables", new), changes
    )


@pytest.mark.parametrize(
    ("name", "declared", "stored"), [("domain", 65000, "65000"), ("wan_gateway", "0815", "0815"), ("site_id", "07", 7)]
)
async def test_a_variable_that_looks_like_a_number_reads_back_as_declared(
    harness: WriteHarness, sections: Any, name: str, declared: Any, stored: Any
) -> None:
    del harness.simulator.state.routers[SOUTH].variables[name]
    get_variables(sections)[name] = declared
    harness.declare(sections)
    await harness.converge()
    assert harness.simulator.state.routers[SOUTH].variables[name] == stored


async def test_a_deploy_names_only_the_routers_that_its_plan_lists(harness: WriteHarness) -> None:
    north, south = (harness.simulator.state.routers[name] for name in (NORTH, SOUTH))
    north.is_up_to_date, south.is_up_to_date, south.status = False, False, "Sync Pending"
    plan = await harness.plan()
    await harness.send(plan, plan.ready[0])
    assert (plan.ready[0].paths, north.deploys, south.deploys) == ((f"/deployed/{NORTH}",), 2, 1)


async def test_only_the_encrypted_words_of_a_text_are_left_out_of_the_comparison(harness: WriteHarness) -> None:
    data = harness.simulator.state.find_parcel("config").payload["data"]
    for text, is_drift in (("ip domain name $CRYPT_CLUSTER$a$b\n", False), ("ip host name $CRYPT_CLUSTER$a$b\n", True)):
        data["config"] = text
        assert any(item.key.kind == "cli_config" for item in (await harness.plan()).differences) is is_drift
