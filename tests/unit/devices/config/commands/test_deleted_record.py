"""A resolved file records what its data loses before enforcing, so that the question needs no history."""

import re
import subprocess

import pytest
import yaml

from gitops_ctl.api.cisco.iosxe_config import ANNOTATION_EARLIER_DATA
from gitops_ctl.devices.config.explain.earlier_data import EarlierData, read_earlier_data
from gitops_ctl.workflows.changes import spec_history
from gitops_ctl.workflows.projects.stale import find_stale_in_commit
from tests.support.devices.config.nac_checkout import DEVICES, GROUP
from tests.unit.devices.config.commands.test_commit import repo  # noqa: F401
from tests.unit.devices.config.commands.test_deleted_values import DELETED, VLAN, list_problems, read_removals

pytestmark = pytest.mark.ci


@pytest.fixture
def site(repo):  # noqa: F811
    repo.git("checkout", "--", GROUP)
    return repo


def read_record(site, name="sw1"):
    annotations = yaml.safe_load((site.checkout.root / f"site/{name}.yaml").read_text())["metadata"]["annotations"]
    return read_earlier_data(annotations)


def change(site, old, new, path=GROUP):
    site.checkout.edit(path, old, new)
    site.checkout.resolve()
    site.checkout.commit()


def enforce(site, name="sw1"):
    change(site, "driftPolicy: report", "driftPolicy: revert", f"site/{name}.yaml")


def list_vlans(record):
    return [[vlan["id"] for vlan in version.configuration["vlan"]["vlans"]] for version in record.versions]


def test_the_record_has_the_data_before_the_first_loss_and_then_only_what_that_lacks(site):
    change(site, "ids: [20]", "ids: [20, 30]")
    assert read_record(site) == EarlierData(claims_complete=True)
    change(site, "ids: [20, 30]", "ids: [30, 40]")
    change(site, "ids: [30, 40]", "ids: [40]")
    assert list_vlans(read_record(site)) == [[20, 30, 10]]
    change(site, "ids: [40]", "ids: [50]")
    assert (list_vlans(read_record(site)), read_record(site).is_complete) == ([[20, 30, 10], [40]], True)
    assert find_stale_in_commit(site.checkout.root, "HEAD") == []


def test_an_edit_that_is_taken_back_leaves_the_file_as_it_was(site):
    before = site.checkout.read_files("site")
    change(site, "ids: [20]", "ids: [30]")
    change(site, "ids: [30]", "ids: [20]")
    assert site.checkout.read_files("site") == before


@pytest.mark.parametrize(("answer", "removals"), [("remove", [DELETED]), ("leave", [])])
def test_the_question_survives_a_squash_and_its_answer_deletes_the_record(site, answer, removals):
    base = site.git("rev-parse", "HEAD")
    site.checkout.edit(GROUP, "[sw1, sw2]", "[sw1, sw2, sw3]")
    change(site, "- name: sw2", "- name: sw2\n    - name: sw3", DEVICES)
    change(site, "ids: [20]", "ids: [30]")
    enforce(site, "sw3")
    site.git("reset", "--soft", base)
    site.checkout.commit()
    (problem,) = list_problems(site, base)
    assert VLAN in problem.message

    site.commit("--enforce", "sw3", "--deleted-values", answer)
    assert (read_removals(site, "sw3"), read_record(site, "sw3"), list_problems(site, base)) == (removals, None, [])


def test_a_deletion_before_the_first_commit_of_a_file_is_asked_about(site):
    site.checkout.edit(GROUP, "[sw1, sw2]", "[sw1, sw2, sw3]")
    site.checkout.edit(DEVICES, "- name: sw2", "- name: sw2\n    - name: sw3")
    site.checkout.resolve()
    site.checkout.edit(GROUP, "ids: [20]", "ids: [30]")
    assert VLAN in site.refuse("--enforce", "sw3", "--yes").out

    site.commit("--enforce", "sw3", "--deleted-values", "remove")
    assert (read_removals(site, "sw3"), read_record(site, "sw3")) == ([DELETED], None)


def test_enforcing_without_a_question_deletes_the_record(site):
    site.checkout.edit(GROUP, "users", "staff")
    site.commit()
    site.commit("--enforce", "sw1")
    assert read_record(site) is None


@pytest.mark.parametrize("has_record", [True, False])
def test_the_history_is_searched_only_for_an_older_import(site, monkeypatch, has_record):
    if not has_record:
        for path, text in site.checkout.read_files("site").items():
            site.checkout.write({path: re.sub(f" *{ANNOTATION_EARLIER_DATA}.*\n", "", text)})
        site.git("commit", "-qa", "--amend", "--no-edit")
    change(site, "ids: [20]", "ids: [30]")
    assert (read_record(site).is_complete, list_vlans(read_record(site))) == (has_record, [[20, 10]])

    searched = []
    diff_trees = spec_history.diff_trees
    monkeypatch.setattr(spec_history, "diff_trees", lambda *trees: searched.append(trees) or diff_trees(*trees))
    assert f"= {VLAN}" in site.checkout.run("plan", "--enforce").out
    assert (len(searched) == 1) == has_record  # one step leads from the draft to its parent


def test_of_a_value_that_is_replaced_and_then_deleted_the_imported_one_is_removed_too(site):
    for old, new in (("users", "a"), ("name: a\n", "name: b\n"), ("name: b\n", "name: c\n")):
        change(site, old, new)
    assert len(read_record(site).versions) == 1

    change(site, "id: 10\n              name: c", "id: 11")
    site.commit("--enforce", "--deleted-values", "remove")
    assert {removal["vlan"]["vlans"][0]["name"] for removal in read_removals(site)} == {"users", "c"}


def test_the_record_has_no_secret(site):
    change(site, "!env OPERATOR_SECRET", "tulip-written-out", DEVICES)
    change(site, "name: operator\n              secret: tulip-written-out", "name: other", DEVICES)
    assert ("tulip" in repr(read_record(site).versions), read_record(site).is_complete) == (False, False)


def test_a_merge_conflict_in_the_record_is_repaired_and_loses_no_question(site):
    site.git("checkout", "-b", "topic")
    change(site, "ids: [20]", "ids: [20, 30]")
    change(site, "ids: [20, 30]", "ids: [30]")
    site.git("checkout", "-")
    change(site, "id: 10\n", "id: 11\n")
    with pytest.raises(subprocess.CalledProcessError):
        site.git("merge", "topic")
    site.checkout.resolve()
    site.checkout.commit()

    base = site.git("rev-parse", "HEAD")
    enforce(site)
    (problem,) = list_problems(site, base)
    assert (VLAN in problem.message, "vlan.vlans[id=10]" in problem.message) == (True, True)


@pytest.mark.parametrize("text", ["other", "complete no-Base64", "complete eJyLjgUAARUA"])
def test_a_damaged_record_leaves_the_question_to_the_history(site, text):
    change(site, "ids: [20]", "ids: [30]")
    file = site.checkout.root / "site/sw1.yaml"
    file.write_text(re.sub(f"({ANNOTATION_EARLIER_DATA}): .*", f"\\1: '{text}'", file.read_text()))
    site.checkout.commit()
    base = site.git("rev-parse", "HEAD")
    enforce(site)
    assert [VLAN in problem.message for problem in list_problems(site, base)] == [True]
