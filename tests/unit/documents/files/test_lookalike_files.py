"""Paths that some file systems confuse cause a warning but hold nothing."""

import pytest

from gitops_ctl.core.folded_name import fold_name
from gitops_ctl.documents.files.selection import TreeFile, select_files


def reported(*paths):
    """File and message of each warning."""
    result = select_files([TreeFile(path, 0o100644) for path in paths], path="", read=lambda _entry: b"")
    assert [entry.path for entry in result.files] == sorted(paths)
    assert not any(problem.is_error for problem in result.problems)
    return [(problem.file, problem.message) for problem in result.problems]


def test_a_file_in_a_folder_that_a_checkout_takes_for_a_governed_one_is_reported():
    ((file, message),) = reported("clusters/a.yaml", "Clusters/b.yaml")
    assert file == "Clusters/b.yaml"
    assert "'Clusters/b.yaml' as 'clusters'" in message


def test_two_odd_names_are_reported_at_the_second():
    ((file, message),) = reported("Sites/a.yaml", "SITES/b.yaml", "x/y.yaml")
    assert file == "Sites/a.yaml"
    assert "as 'SITES'" in message


@pytest.mark.parametrize(
    ("one", "other"),
    [("sites/A.yaml", "sites/a.yaml"), ("a/b/c.yaml", "a/B/c.yaml"), ("x.yaml", "\uff58.yaml")],
    ids=["case of a name", "case of a folder", "a wide letter"],
)
def test_two_files_that_a_checkout_takes_for_each_other_are_reported_once(one, other):
    assert len(reported(one, other, "elsewhere.yaml")) == 1


def test_files_that_differ_are_no_lookalikes():
    assert reported("a/x.yaml", "a/y.yaml", "b/x.yaml", "a.yaml", "ab/x.yaml", "r\u00e4ck.yaml", "rack.yaml") == []


def test_a_very_deep_path_is_checked_like_any_other():
    deep = "/".join(["a"] * 2000)
    assert len(reported(f"{deep}/x.yaml", f"{deep}/X.yaml")) == 1
    assert len(reported(f"{deep}/Y.yaml", f"{deep}/X.yaml")) == 0


def test_marks_that_nobody_sees_do_not_count_as_they_are_and_as_they_are_shown():
    assert fold_name("ra\u202eck") == fold_name("ra\\u202eck") == fold_name("RACK ") == "rack"
