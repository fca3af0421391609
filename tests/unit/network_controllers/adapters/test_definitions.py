"""The codec, on definitions that are written like those of the providers."""

import pytest

from gitops_ctl.network_controllers.adapters.definitions.attributes import normalize_attributes
from gitops_ctl.network_controllers.adapters.definitions.codec import decode_body, encode_body
from gitops_ctl.network_controllers.adapters.definitions.compare import observe_attributes
from tools.network_controllers.provider import read_resource


def when_type(value):
    return {"conditions": [{"name": "type", "value": value}]}


MATCH = [
    {"model_name": "field", "tf_name": "type", "type": "String", "enum_values": ["port", "plp"]},
    {
        "model_name": "value",
        "tf_name": "port",
        "type": "Int64",
        "model_type_string": "true",
        "max_int": "65535",
        "conditional_attribute": when_type("port"),
    },
    {"model_name": "value", "tf_name": "plp", "type": "String", "conditional_attribute": when_type("plp")},
]
RESOURCE = read_resource(
    {
        "rest_endpoint": "/filters",
        "attributes": [
            {"model_name": "kind", "data_path": "0", "type": "String", "value": "filter"},
            {"model_name": "filterName", "data_path": "0", "response_data_path": "name", "type": "String"}
            | {"mandatory": "true"},
            {"model_name": "key", "data_path": "0", "put_data_path": "0.new", "type": "String", "write_only": "true"},
            {"model_name": "matches", "data_path": "0", "response_data_path": "matches", "type": "Set"}
            | {"attributes": MATCH},
        ],
    }
)
DATA = {"filter_name": 7, "key": "k", "matches": [{"type": "port", "port": "22"}, {"type": "plp", "plp": "low"}]}
SENT = [{"field": "port", "value": "22"}, {"field": "plp", "value": "low"}]


def normalize(data):
    problems = []
    return normalize_attributes(RESOURCE.attributes, data, lambda path, _: problems.append(path)), problems


def test_a_body_has_the_constants_paths_and_types_of_the_definition():
    values, problems = normalize(DATA)
    assert problems == []
    assert encode_body(RESOURCE, values) == [{"kind": "filter", "filterName": "7", "key": "k", "matches": SENT}]
    assert encode_body(RESOURCE, values, is_update=True)[0]["new"] == {"key": "k"}


def test_a_reply_is_read_at_its_own_paths_and_a_shared_member_goes_to_one_attribute():
    values, _ = normalize(DATA)
    assert decode_body(RESOURCE, {"name": "7", "matches": SENT}) == {"filter_name": "7", "matches": values["matches"]}


def test_the_order_of_a_set_and_a_value_that_is_never_returned_are_not_drift():
    values, _ = normalize(DATA)
    assert observe_attributes(RESOURCE, values, {"name": "7", "matches": SENT[::-1]}) == values
    changed = observe_attributes(RESOURCE, values, {"name": "7", "matches": [{**SENT[0], "value": "23"}, SENT[1]]})
    assert [item["port"] for item in changed["matches"]] == [23, None]


@pytest.mark.parametrize(
    ("change", "path"),
    [
        ({"filter_name": None}, ("filter_name",)),
        ({"key": ["k"]}, ("key",)),
        ({"matches": "port"}, ("matches",)),
        ({"matches": [{"type": "vlan"}]}, ("matches", 0, "type")),
        ({"matches": [{"port": 65536}]}, ("matches", 0, "port")),
        ({"matches": [{"port": 1.5}]}, ("matches", 0, "port")),
    ],
)
def test_a_bad_value_is_reported_once_at_its_position(change, path):
    assert normalize({**DATA, **change})[1] == [path]
