"""Differences between a live object and a dry run, and the values that must never be shown."""

import json
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from gitops_ctl.sync.drift.diff import FieldDifference, diff_objects, find_last_writer, format_differences
from gitops_ctl.sync.drift.report import diff_redacted


def an(**members: Any) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, **members}


@pytest.mark.parametrize(
    ("live", "desired", "pointers"),
    [
        (an(data={"k": "1"}), an(data={"k": "2"}), ["/data/k"]),
        (an(data={"k": "1"}), an(), ["/data"]),
        (an(data={"a/b": "1"}), an(data={"a/b": "2"}), ["/data/a~1b"]),
        (an(status={"x": 1}), an(status={"x": 2}), []),
        (
            an(spec={"ports": [{"name": "a"}, {"name": "b", "port": 1}]}),
            an(spec={"ports": [{"name": "a"}, {"name": "b", "port": 2}]}),
            ["/spec/ports/name=b/port"],
        ),
        (an(spec={"args": ["x", "y"]}), an(spec={"args": ["y", "x"]}), ["/spec/args"]),
    ],
    ids=["value", "member", "escaped", "status is left out", "lists with keys", "lists with an order"],
)
def test_every_place_that_differs_is_named_once(live: Any, desired: Any, pointers: list[str]) -> None:
    assert [item.pointer for item in diff_objects(live, desired)] == pointers


DEFAULT, UDP, TCP = {"name": "default", "namespace": "lab"}, {"port": 53, "protocol": "UDP"}, {"port": 53}


@pytest.mark.parametrize(
    ("live", "desired", "pointers"),
    [
        ([DEFAULT], [{**DEFAULT, "namespace": "other"}, DEFAULT], ["/spec/name=default"]),
        ([UDP, TCP], [TCP], ["/spec/port=53"]),
        ([UDP, TCP], [UDP, TCP], []),
        ([{"name": "a"}, {"name": "b"}], [{"name": "b"}, {"name": "a"}], ["/spec"]),
        ([{"name": "b"}], [{"name": "a"}, {"name": "b"}], ["/spec/name=a"]),
    ],
    ids=["a namesake comes", "a namesake goes", "namesakes stay", "order", "a new first one moves nothing"],
)
def test_namesakes_and_the_order_of_a_list_count(live: Any, desired: Any, pointers: list[str]) -> None:
    assert [item.pointer for item in diff_objects(an(spec=live), an(spec=desired))] == pointers


LISTS = st.lists(st.fixed_dictionaries({}, optional={"name": st.sampled_from(["a", 1, "1", True])}), max_size=3)


@pytest.mark.ci
@given(LISTS, LISTS)
def test_lists_differ_exactly_when_their_json_does(live: Any, desired: Any) -> None:
    assert bool(diff_objects(an(spec=live), an(spec=desired))) == (json.dumps(live) != json.dumps(desired))


def test_secret_values_of_namesakes_are_not_shown() -> None:
    old, new = ({"name": "DB_PASSWORD", "value": value} for value in ("old-value", "new-value"))
    (line,) = format_differences(diff_objects(an(spec=[old]), an(spec=[old, new])))
    assert "-value" not in line


def test_metadata_of_the_server_is_no_difference() -> None:
    live = an()
    live["metadata"] = {"name": "a", "resourceVersion": "1", "uid": "u", "generation": 3, "managedFields": [{}]}
    assert diff_objects(live, an()) == ()


def test_of_a_secret_only_the_keys_are_shown() -> None:
    live = {**an(data={"a": "b2xk", "same": "eA=="}), "kind": "Secret"}
    desired = {**an(data={"a": "bmV3", "same": "eA=="}), "kind": "Secret"}
    assert diff_redacted(live, desired) == (FieldDifference("/data/a", None, None),)


def test_a_change_of_a_secret_member_is_reported_and_its_value_is_not() -> None:
    live = an(spec={"password": "old-value", "env": [{"name": "DB_PASSWORD", "value": "old-value"}]})
    desired = an(spec={"password": "new-value", "env": [{"name": "DB_PASSWORD", "value": "new-value"}], "size": 1})
    lines = format_differences(diff_objects(live, desired))
    assert [line.partition(":")[0] for line in lines] == [
        "/spec/env/name=DB_PASSWORD/value",
        "/spec/password",
        "/spec/size",
    ]
    assert "old-value" not in str(lines)
    assert "new-value" not in str(lines)
    assert lines[2] == "/spec/size: (nothing) -> 1"


def test_the_last_writer_is_the_newest_manager_that_is_not_ours() -> None:
    managers = [
        {"manager": "gitops-ctl", "time": "2026-11-30T09:00:00Z"},
        {"manager": "kubectl-edit", "time": "2026-11-30T08:30:00Z"},
        {"manager": "old", "time": "2026-11-30T08:00:00Z"},
        {"manager": "controller", "time": "2026-11-30T10:00:00Z", "subresource": "status"},
    ]
    obj = {"metadata": {"managedFields": managers}}
    assert find_last_writer(obj, exclude="gitops-ctl") == "kubectl-edit"
    assert find_last_writer({}, exclude="gitops-ctl") == ""


def test_of_a_text_of_many_lines_the_changed_ones_are_shown_with_their_neighbours() -> None:
    text = "".join(f"vlan {number}\n" for number in range(1, 100))
    lines = format_differences(
        diff_objects(an(data={"config": text}), an(data={"config": text.replace("vlan 50", "vlan 500")}))
    )
    assert lines[:2] == ["/data/config:", "  @@ -47,7 +47,7 @@"]
    assert lines[4:8] == ["   vlan 49", "  -vlan 50", "  +vlan 500", "   vlan 51"]
    assert len(lines) == 10


def test_a_text_that_differs_only_in_a_secret_says_so_and_shows_none() -> None:
    live, desired = (an(data={"config": f"host: a\npassword: {word}\n"}) for word in ("hunter2-old", "hunter2-new"))
    assert format_differences(diff_objects(live, desired)) == ["/data/config:", "  differs only in redacted content"]


def test_a_null_differs_from_a_missing_member() -> None:
    assert diff_objects(an(spec={}), an(spec={"cpu": None})) == (FieldDifference("/spec/cpu", None, "(null)"),)


def test_the_order_of_a_set_is_no_difference() -> None:
    fields = {"f:metadata": {"f:finalizers": {'v:"a"': {}, 'v:"b"': {}}}}
    entries = [{"manager": "gitops-ctl", "operation": "Apply", "fieldsV1": fields}]
    live, desired = ({"metadata": {"finalizers": list(names), "managedFields": entries}} for names in ("ba", "ab"))
    assert diff_objects(live, desired) == ()


def test_a_mapping_or_list_is_shown_as_json() -> None:
    (line,) = format_differences([FieldDifference("/spec", None, {"ports": ("a", True)})])
    assert json.loads(line.partition(" -> ")[2]) == {"ports": ["a", True]}
