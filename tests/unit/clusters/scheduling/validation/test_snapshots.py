"""Snapshots in Git are validated with errors at their lines in the file."""

import json
import textwrap

import pytest
import yaml

from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.validation.snapshots import snapshot_problems
from gitops_ctl.documents.loader import load
from tests.support.clusters.scheduling.objects import SOURCE_DOCUMENT

HEAD = """\
apiVersion: v1
kind: ConfigMap
metadata: {name: hall-7, namespace: gpustack-system}
data:
"""
GOOD = """\
  snapshot.yaml: |
    apiVersion: topology.gpustack.ai/v1alpha1
    revision: r1
    nodes:
      gpu-n01: {topology.gpustack.ai/region: north, topology.gpustack.ai/zone: hall7}
"""


def problems(text, *, file="topology/hall.yaml", source=SOURCE_DOCUMENT, namespace="", options=None):
    loaded = [load(text.encode(), file=file), load(source.encode(), file="source.yaml")]
    assert [item.problems for item in loaded] == [(), ()]
    documents = [document for item in loaded for document in item.documents]
    return snapshot_problems(documents, options=options or SchedulingOptions(), default_namespace=namespace)


def places(text, **given):
    return [(problem.line, problem.column) for problem in problems(text, **given)]


def test_a_good_snapshot_has_no_problems():
    assert problems(HEAD + GOOD) == ()


def test_an_error_stands_at_its_line_and_column_of_the_file():
    text = f"# first\n---\nkind: Other\napiVersion: v1\nmetadata: {{name: x}}\n---\n{HEAD}{GOOD}".replace(
        "topology.gpustack.ai/region: north, ", ""
    )
    result = problems(text)
    assert [(problem.line, problem.column) for problem in result] == [(15, 17)]
    assert text.splitlines()[14][16:].startswith("topology.gpustack.ai/zone")
    assert "but not the coarser" in result[0].message
    assert result[0].object.name == "hall-7"
    assert result[0].pointer == "/data/snapshot.yaml"
    assert result[0].is_error


@pytest.mark.parametrize("mark", ["|", "|-", "|+", "|4  # kept", "|  # kept"])
def test_marks_blank_lines_and_deeper_blocks_keep_the_lines(mark):
    block = f"  snapshot.yaml: {mark}\n\n      apiVersion: x\n      revision: r\n      nodes: {{}}\n"
    assert places(HEAD + block) == [(7, 7)]


def test_a_decode_error_is_found_offline_too():
    assert places(HEAD + GOOD + "    ---\n") == [(10, 5)]


def test_all_problems_of_a_snapshot_are_listed():
    text = HEAD + "  snapshot.yaml: |\n    revision: ' '\n    nodes:\n      a: {x: '-'}\n"
    assert [problem.message.partition(": ")[2] for problem in problems(text)] == [
        "apiVersion must be topology.gpustack.ai/v1alpha1",
        "revision must not be blank",
        "x on node a is not one of spec.levels",
        "x on node a is not a label that a source may write",
        "the value of x on node a is not a valid label value",
    ]


@pytest.mark.parametrize("value", [">\n    a\n", '"a: b"\n', "'a: b'\n", "a b\n"])
def test_an_error_in_another_style_than_a_literal_block_stands_at_the_key(value):
    assert set(places(f"{HEAD}  snapshot.yaml: {value}")) == {(5, 3)}


@pytest.mark.parametrize("style", ["'", '"', ">", "|"])
@pytest.mark.parametrize("as_json", [False, True])
def test_a_snapshot_is_accepted_in_any_quoting(style, as_json):
    text = yaml.safe_load(GOOD)["snapshot.yaml"]
    data = yaml.safe_dump({"snapshot.yaml": json.dumps(yaml.safe_load(text)) if as_json else text}, default_style=style)
    assert problems(HEAD + textwrap.indent(data, "  ")) == ()


def test_a_snapshot_may_be_an_alias_or_a_merged_key():
    assert problems(HEAD + GOOD.replace("snapshot.yaml: |", "other: &text |") + "  snapshot.yaml: *text\n") == ()
    assert problems(f"{HEAD}  <<:\n{textwrap.indent(GOOD, '  ')}") == ()


def test_binary_data_is_no_snapshot():
    text = HEAD.replace("\ndata:", "\nbinaryData:") + "  snapshot.yaml: YQ==\n"
    assert places(text) == [(5, 3)]


def test_an_error_in_a_json_file_names_the_string_and_the_line_inside():
    obj = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "hall-7", "namespace": "gpustack-system"},
        "data": {"snapshot.yaml": "apiVersion: topology.gpustack.ai/v1alpha1\nrevision: ' '\nnodes: {}\n"},
    }
    text = json.dumps(obj, indent=1)
    result = problems(text, file="hall.json")
    line = next(number for number, item in enumerate(text.splitlines(), 1) if "snapshot.yaml" in item)
    assert [problem.line for problem in result] == [line]
    assert "line 2 of the snapshot" in result[0].message


def test_a_snapshot_inside_a_list_is_evaluated():
    body = "".join(f"    {line}\n" for line in (HEAD + GOOD.replace("r1", "' '")).splitlines())
    text = f"apiVersion: v1\nkind: List\nitems:\n  -\n{body}"
    assert places(text) == [(11, 9)]


def test_a_config_map_that_no_valid_source_names_is_none():
    broken = HEAD + "  snapshot.yaml: |\n    x\n"
    assert places(broken) != []
    assert places(broken.replace("name: hall-7", "name: hall-8")) == []
    assert places(broken, source=SOURCE_DOCUMENT.replace("maxStaleness: 1h", "maxStaleness: 0s")) == []
    assert places(broken.replace(", namespace: gpustack-system", "")) == []
    assert places(broken.replace(", namespace: gpustack-system", ""), namespace="gpustack-system") != []


def test_of_several_sources_the_snapshot_must_pass_for_each():
    second = SOURCE_DOCUMENT.replace("name: hall-7}\nspec", "name: second}\nspec").replace(
        "levels: [topology.gpustack.ai/region, topology.gpustack.ai/zone]", "levels: [topology.gpustack.ai/region]"
    )
    result = problems(HEAD + GOOD, source=f"{SOURCE_DOCUMENT}---\n{second}")
    assert ["TopologySource second" in problem.message for problem in result] == [True]


def test_missing_nodes_depend_on_the_options():
    text = HEAD + "  snapshot.yaml: |\n    apiVersion: topology.gpustack.ai/v1alpha1\n    revision: r\n"
    assert places(text) == [(6, 5)]
    assert places(text, options=SchedulingOptions.upstream_defaults()) == []


@pytest.mark.parametrize(
    "text", [HEAD + GOOD.replace("snapshot.yaml", "snapshot.yml"), HEAD.removesuffix("data:\n")], ids=["other", "none"]
)
def test_a_key_that_the_config_map_lacks_holds_both_it_and_the_source(text):
    result = problems(text)
    assert [(problem.object.kind, problem.pointer) for problem in result] == [
        ("TopologySource", "/spec/configMap/key"),
        ("ConfigMap", "/data"),
    ]
    assert all(problem.is_error and "reads the key snapshot.yaml" in problem.message for problem in result)
