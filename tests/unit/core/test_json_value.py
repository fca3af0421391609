"""JSON accessors return the value if it has the right type, else the default, and never raise."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from gitops_ctl.core.json_value import EMPTY, get_bool, get_int, get_list, get_object, get_objects, get_str

TREES = st.recursive(
    st.one_of(st.none(), st.booleans(), st.integers(), st.text(max_size=3)),
    lambda inner: st.one_of(st.lists(inner, max_size=3), st.dictionaries(st.sampled_from("abc"), inner, max_size=3)),
    max_leaves=8,
)
PATHS = st.lists(st.sampled_from("abc"), min_size=1, max_size=4)
TREE = {"metadata": {"name": "a", "generation": 2, "hidden": True, "list": [{"x": 1}, "y", None], "none": None}}


@pytest.mark.slow
@pytest.mark.property
@given(tree=st.dictionaries(st.sampled_from("abc"), TREES), path=PATHS)
def test_every_reader_answers_with_its_type_whatever_is_there(tree, path):
    assert isinstance(get_object(tree, *path), dict)
    assert isinstance(get_list(tree, *path), (list, tuple))
    assert all(isinstance(item, dict) for item in get_objects(tree, *path))
    assert isinstance(get_str(tree, *path), str)
    assert type(get_int(tree, *path)) is int
    assert isinstance(get_bool(tree, *path), bool)


def test_values_of_the_right_type_are_read():
    assert get_object(TREE, "metadata") is TREE["metadata"]
    assert get_object(TREE) is TREE
    assert get_str(TREE, "metadata", "name") == "a"
    assert get_int(TREE, "metadata", "generation") == 2
    assert get_bool(TREE, "metadata", "hidden")
    assert get_list(TREE, "metadata", "list") == [{"x": 1}, "y", None]
    assert get_objects(TREE, "metadata", "list") == [{"x": 1}]


def test_values_of_another_type_give_the_default():
    assert get_str(TREE, "metadata", "generation", default="?") == "?"
    assert get_str(TREE, "metadata", "none", default="?") == "?"
    assert get_int(TREE, "metadata", "hidden", default=7) == 7
    assert get_bool(TREE, "metadata", "generation", default=True)
    assert get_list(TREE, "metadata", "name") == ()
    assert get_object(TREE, "metadata", "name", "more") is EMPTY
