"""The checks behind `make check` and `make faults` find what they are for."""

from pathlib import Path

import pytest

from tools.check_sizes import find_violations
from tools.fault_tests import find_ids
from tools.faults import format_summary, list_ids, read_outcomes

PAGE = "| id | what |\n|---|---|\n| G01 | a |\n| G02 | b |\n| D01 | c |\n"
GUARANTEE_TESTS = [f"test_guarantee_{number:02}_x" for number in range(1, 11)]


@pytest.mark.parametrize(
    ("name", "ids"),
    [
        ("test_G07_a_ref_switch", ["G07"]),
        ("test_S12_S15_defaults", ["S12", "S15"]),
        ("test_guarantee_07_kill", ["guarantee 7"]),
        ("test_Gear_07", []),
        ("test_G7_short", []),
        ("test_the_G07_rule", []),
    ],
    ids=str,
)
def test_a_test_stands_for_the_ids_its_name_begins_with(name: str, ids: list[str]) -> None:
    assert list(find_ids(name)) == ids


def test_an_id_without_a_passing_test_fails_the_run() -> None:
    lines, complete = format_summary(list_ids(PAGE), good=["test_G01_x", *GUARANTEE_TESTS[1:]], bad=[])
    assert not complete
    assert lines == ["without a passing test: G02, D01, guarantee 1", "faults: 10 of 13 ids have a passing test"]


def test_the_run_passes_if_each_id_has_a_passing_test_and_no_test_fails_or_names_another_id() -> None:
    good = ["test_G01_G02_x", "test_D01_y", *GUARANTEE_TESTS]
    assert format_summary(list_ids(PAGE), good=good, bad=[])[1]
    assert not format_summary(list_ids(PAGE), good=good, bad=["test_D01_z"])[1]
    assert not format_summary(list_ids(PAGE), good=[*good, "test_G99_unknown"], bad=[])[1]


def test_one_bad_case_makes_a_test_bad_and_a_skipped_one_is_bad() -> None:
    report = (
        "<testsuites><testsuite>"
        '<testcase name="test_G01_x[a]"/><testcase name="test_G01_x[b]"><failure/></testcase>'
        '<testcase name="test_G02_y"><skipped/></testcase><testcase name="test_D01_z"/>'
        "</testsuite></testsuites>"
    )
    assert read_outcomes(report) == ({"test_D01_z"}, {"test_G01_x", "test_G02_y"})


def test_comments_and_blank_lines_do_not_count_towards_a_limit():
    step = "    # why\n    x = 1\n\n"
    assert list(find_violations(Path("gitops_ctl/a.py"), f"def f():\n{step * 60}" * 8)) == []
    assert len(list(find_violations(Path("gitops_ctl/a.py"), f"def f():\n{step * 61}"))) == 1


@pytest.mark.parametrize(("line", "count"), [("a, b = x, y", 1), ("a, b = b, a", 0), ("a, b = pair", 0)])
def test_only_a_swap_may_join_assignments(line, count):
    assert len(list(find_violations(Path("gitops_ctl/a.py"), line))) == count


def test_a_file_and_a_function_that_outgrow_their_room_are_named() -> None:
    body = "".join(f"    x{i} = {i}\n" for i in range(61))
    assert list(find_violations(Path("gitops_ctl/a.py"), "x = 1\n" * 500)) == []
    assert "501 lines" in next(find_violations(Path("gitops_ctl/a.py"), "x = 1\n" * 501))
    assert "f has 61 lines" in next(find_violations(Path("gitops_ctl/a.py"), f"def f():\n{body}"))
    assert (
        list(find_violations(Path("gitops_ctl/a.py"), f'def f():\n    """What.\n\n    More.\n    """\n{body[:-12]}'))
        == []
    )
    assert list(find_violations(Path("gitops_ctl/a.py"), f"def f():\n    # whole: one table\n{body}")) == []
    assert "says nothing" in next(find_violations(Path("gitops_ctl/core/helpers.py"), ""))
