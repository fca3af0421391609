"""The merge rule, against nac-yaml and on its own."""

import copy
import json

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from nac_yaml.yaml import load_yaml_files, merge_dict

from gitops_ctl.documents.nac.hcl.values import Budget
from gitops_ctl.documents.nac.loader import YamlLoader
from gitops_ctl.documents.nac.merge import Merger
from gitops_ctl.documents.nac.model import NacError, Node, Origin
from gitops_ctl.documents.nac.templates import build_node


def merge(*documents, problems=None, budget=None):
    nodes = [build_node(document, Node(None, Origin(f"{number}.yaml"))) for number, document in enumerate(documents)]
    return Merger(budget or Budget(10**6), [] if problems is None else problems).merge(nodes)


# Each key has one type, and there is no null and no 1: the two upstream implementations disagree on those.
SCALARS = dict.fromkeys("abcd", st.sampled_from([2, 3, 4, 5, 6, "2", True]))
LEAF_ITEMS = st.lists(st.fixed_dictionaries({}, optional=SCALARS), max_size=3)
ITEMS = st.fixed_dictionaries({}, optional={**SCALARS, "items": LEAF_ITEMS, "plain": st.lists(st.integers(2, 3))})
UNIQUE_ITEMS = st.lists(st.fixed_dictionaries(SCALARS), max_size=12, unique_by=str)
DOCUMENTS = st.fixed_dictionaries({"items": st.lists(ITEMS, max_size=4) | UNIQUE_ITEMS}, optional={"mapping": ITEMS})


@pytest.mark.slow
@pytest.mark.property
@settings(max_examples=150)
@given(st.lists(DOCUMENTS, min_size=2, max_size=4))
def test_the_result_equals_that_of_nac_yaml(documents):
    expected = {}
    for document in copy.deepcopy(documents):
        merge_dict(document, expected)
    assert json.dumps(merge(*documents).to_plain(), sort_keys=True) == json.dumps(expected, sort_keys=True)


def test_scalars_and_merge_keys_are_read_as_by_nac_yaml(tmp_path):
    scalars = "yes no on y True TRUE ~ NULL 12:30 65000:10 0777 08 0o17 0o8 0x1F 0b11 1_000 1e3 .5 2.101 -1 +2 10.0.0.1 1/0/1 '1'"
    text = "".join(f"k{number}: {scalar}\n" for number, scalar in enumerate(scalars.split()))
    text += "a: &a {x: 1, y: 2}\nb: &b {y: 3, z: 4}\nc: {<<: [*a, *b], x: 5}\nd: >\n  folded\n  text\n"
    (tmp_path / "a.yaml").write_text(text)
    (document,) = YamlLoader("a.yaml", []).load_documents(text)
    assert document.to_plain() == load_yaml_files([tmp_path / "a.yaml"])


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        (1, None, 1),
        (None, {"b": 1}, {"b": 1}),
        (1, "", ""),
        ([{"n": "x", "d": None}], [{"n": "x", "d": "y"}], [{"n": "x", "d": None}, {"n": "x", "d": "y"}]),
        ([{"n": "x", "d": None}], [{"n": "x", "e": "y"}], [{"n": "x", "d": None, "e": "y"}]),
        ([{"id": 1}], [{"id": True}], [{"id": 1}, {"id": True}]),
    ],
)
def test_nulls_and_bools_follow_the_terraform_provider(first, second, expected):
    assert json.dumps(merge({"a": first}, {"a": second}).to_plain()) == json.dumps({"a": expected})


def test_a_type_mismatch_names_both_places():
    with pytest.raises(NacError, match=r"0\.yaml") as caught:
        merge({"a": {"b": 1}}, {"a": [1]})
    assert caught.value.problem.file == "1.yaml"


def test_items_that_merge_by_accident_get_a_warning():
    problems = []
    merged = merge({"a": [{"name": "x", "on": True}]}, {"a": [{"on": True, "port": 2}]}, problems=problems)
    assert merged.to_plain() == {"a": [{"name": "x", "on": True, "port": 2}]}
    assert [(problem.severity, problem.file) for problem in problems] == [("warning", "1.yaml")]


@pytest.mark.ci
@pytest.mark.parametrize(
    "build",
    [
        lambda count: [[{"type": "a", "id": item, key: 1} for item in range(count)] for key in "xy"],
        lambda count: [[{"id": item}] for item in range(count)],
        lambda count: [[{"type": "a", key[item % 2]: item} for item in range(count)] for key in ("xy", "yx")],
        lambda count: [[{"xy"[item % 2]: item, key: {}} for item in range(count)] for key in "ab"],
    ],
    ids=["two-lists", "one-list-per-item", "one-common-value", "no-common-key"],
)
def test_steps_grow_linearly(build):
    def count_steps(count):
        budget = Budget(10**6)
        merge(*({"a": items} for items in build(count)), budget=budget)
        return budget.limit - budget.left

    assert count_steps(800) < 2.2 * count_steps(400)


def test_lists_that_devices_share_are_merged_once_and_cost_each_device_the_same_steps():
    shared = [build_node({"vlans": [{"id": number}]}, Node(None, Origin("a.yaml"))) for number in (10, 20)]
    merger = Merger(first_budget := Budget(100), [])

    first = merger.merge(shared)
    merger.budget = Budget(100)
    second = merger.merge(shared)

    assert second.to_plain() == {"vlans": [{"id": 10}, {"id": 20}]}
    assert second.value["vlans"] is first.value["vlans"]
    assert merger.budget.left == first_budget.left
