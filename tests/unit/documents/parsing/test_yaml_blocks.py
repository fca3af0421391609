import random
import tracemalloc

import pytest

from gitops_ctl.documents.nac.spacing import format_spaced
from gitops_ctl.documents.parsing import yaml_blocks
from gitops_ctl.documents.parsing.yaml_blocks import parse_in_blocks
from gitops_ctl.documents.parsing.yaml_parser import ParseLimits, parse_yaml

LIMITS = ParseLimits()
DOCUMENT = """\
# A comment.
kind: IOSXEConfig
spec:
  driftPolicy: report
  empty:
  cli:
  - name: banner
    content: |+
      kind: Other

  - [1, 2.5, yes]
  source:
    # Another.
    vlans:
      - id: 10
        name: R&D
      - id: 20
        name: null
    text: one
      two
end: "quoted"
"""
# fmt: off
LINES = (
    "a: 1", "b:", "kind: x", "- a", "- b: 1", "- ", "-", "", "# c", "\t", "\ta: 1", 'a: "open', 'close"', "a: 'open", "b: close'",
    "a: [", "]", "a: {", "b: 1}", "{c: 1}", "a: |", "a: >2-", "|", "word", "? k", ": v", '"q": 1', "a: &x 1", "c: &x {d: 1}",
    "b: *x", "<<: {a: 2, z: 1}", "a: !!str", "a: !!seq", "!!map", "a: !env X", "yes:", "1:", "a: ~", "a: .inf", "---", "...",
    "%YAML 1.1", "# c\rkind: y", "# c\u2028- z", "a: 1\x85...", "\ufeffa: 1", "# \x01", "a: b: c",
)
# fmt: on


@pytest.fixture
def small_blocks(monkeypatch):
    monkeypatch.setattr(yaml_blocks, "MIN_CUT_BYTES", 0)
    monkeypatch.setattr(yaml_blocks, "ITEMS_PER_BLOCK", 1)


@pytest.fixture
def parsed(monkeypatch):
    """The texts that reach the parser."""
    texts = []

    def record(text, **options):
        texts.append(text)
        return parse_yaml(text, **options)

    monkeypatch.setattr(yaml_blocks, "parse_yaml", record)
    return texts


def assert_same_as_whole(text, limits=LIMITS):
    # The text of a result also has the order of the keys, and tells 1 from True.
    assert repr(parse_in_blocks(text.encode(), limits=limits)) == repr(parse_yaml(text.encode(), limits=limits)), text


def build_switch(changed_port):
    ports = [{"id": f"1/0/{n}", "description": "printer" if n == changed_port else f"desk {n}"} for n in range(1, 97)]
    inline = {"interfaces": {"ethernets": ports}, "vlan": {"vlans": [{"id": n} for n in range(2, 300)]}}
    return format_spaced({"kind": "IOSXEConfig", "spec": {"source": {"inline": inline}}}).encode()


def test_only_the_block_of_a_changed_port_is_parsed_again(parsed):
    parse_in_blocks(build_switch(changed_port=0), limits=LIMITS)
    parsed.clear()

    result = parse_in_blocks(build_switch(changed_port=50), limits=LIMITS)

    assert result == parse_yaml(build_switch(changed_port=50), limits=LIMITS)
    assert [(text.count(b"- id:"), b"printer" in text) for text in parsed] == [(8, True)]


def test_a_change_of_one_result_does_not_reach_the_next():
    text = build_switch(changed_port=1)
    parse_in_blocks(text, limits=LIMITS).value["spec"]["source"]["inline"]["vlan"]["vlans"][0]["id"] = 5

    assert parse_in_blocks(text, limits=LIMITS) == parse_yaml(text, limits=LIMITS)


def test_nulls_and_block_scalars_are_read_in_blocks(small_blocks, parsed):
    assert_same_as_whole(DOCUMENT)
    assert DOCUMENT.encode() not in parsed


@pytest.mark.parametrize(
    "text",
    [
        'note: "one\nkind: Hidden\nend: two"\n',
        "note: [one,\nkind: Hidden,\nend: two]\n",
        "kind: A\nspec: 1\nkind: B\n",
        "a: &x 1\nb: &x 2\n",
        "<<: {b: 1}\na: 2\n",
        "a: 1\n...\nb: 2\n",
        "a: 1\r...\nb: 2\n",
        "a: 1\u2028...\nb: 2\n",
        "  a:\nb: 1\n",
        "a:\n{b: 1}\n",
        "yes:\n  a: 1\n",
    ],
)
def test_a_line_that_only_looks_like_an_entry_changes_nothing(small_blocks, text):
    assert_same_as_whole(text)


def test_the_limits_count_for_the_whole_document(small_blocks):
    size = parse_in_blocks(DOCUMENT.encode(), limits=LIMITS).size
    for limits in (ParseLimits(size=size), ParseLimits(size=size - 1), *map(ParseLimits, range(8))):
        assert_same_as_whole(DOCUMENT, limits)


@pytest.mark.parametrize(
    "text",
    ["\n" * 200_000 + "a: 1\n", "".join(f"{' ' * depth}a:\n" for depth in range(120)) + " " * 120 + "x" * 200_000],
    ids=["empty lines", "deep"],
)
def test_no_text_takes_many_times_its_size(text):
    tracemalloc.start()
    try:
        assert_same_as_whole(text)
        assert tracemalloc.get_traced_memory()[1] < 30 * len(text)
    finally:
        tracemalloc.stop()


@pytest.mark.parametrize("count", [300, pytest.param(30_000, marks=pytest.mark.soak)])
def test_edited_documents_give_the_result_of_the_whole_text(small_blocks, count):
    chance = random.Random(count)
    for _ in range(count):
        lines = DOCUMENT.split("\n")
        for _ in range(chance.randint(1, 3)):
            place = chance.randrange(len(lines))
            lines[place : place + chance.randint(0, 2)] = [" " * chance.choice((0, 1, 2, 4, 6)) + chance.choice(LINES)]
        assert_same_as_whole("\n".join(lines))
