"""Which commits a device lacks, and whether the spec in Git still has their changes."""

import json

import pytest

from gitops_ctl.api.names import ANNOTATION_FACTS
from gitops_ctl.devices.config.earlier_commits import CommitCache, EarlierCommits, keeps_change
from gitops_ctl.devices.config.plan.records import RecordGap
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.kube.resources import DEVICE
from gitops_ctl.trust.checkout import open_checkout
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.devices.config.configs import a_config


@pytest.mark.parametrize(
    ("before", "after", "now", "is_kept"),
    [
        ({"a": 1}, {"a": 2}, {"a": 2, "b": 1}, True),
        ({"a": 1}, {"a": 2}, {"a": 3}, False),
        ({"a": 1}, {}, {"a": 1}, False),
        ([1], [1, 2], [0, 1, 2], True),
        ([1, 2], [1], [1, 2], False),
        ([1, 2], [2, 1], [1, 2], False),
        ([{"name": 1}, {"name": 2}], [{"name": 2}, {"name": 1}], [{"name": 1}, {"name": 2}], False),
        ([{"id": 1}], [{"id": 1, "a": 1}], [{"id": 1, "a": 1, "b": 1}], True),
        ([{"id": 1, "a": 1}], [{"id": 1}], [{"id": 1, "a": 1, "b": 1}], False),
        ([{"id": 1}], [{"id": 1, "a": 1}], [{"id": 2, "a": 1}], False),
        ([{"id": 1, "a": 1, "b": 1}], [{"id": 1, "a": 2, "b": 1}], [{"id": 1, "a": 2, "b": 2}], True),
    ],
)
def test_a_later_commit_keeps_a_change_only_with_all_its_values(before, after, now, is_kept):
    assert keeps_change(before, after, now) is is_kept


def write(*vlans, **metadata):
    source = {"inline": {"vlan": {"vlans": [{"id": number} for number in vlans]}}}
    return json.dumps(a_config("sw1", metadata=metadata, source=source, driftPolicy="revert"))


def judge(repo, old, new, unwritten=(), file="sw1.yaml"):
    with open_checkout(repo.path) as checkout:
        reader = EarlierCommits(checkout.store, DocumentCache(), CommitCache())
        return reader.judge(RecordGap(file, "sw1", old, new, unwritten))


def test_commits_that_were_pushed_together_are_found_without_consents_and_other_files(tmp_path):
    repo = RepoBuilder(tmp_path / "repo")
    had = repo.commit({"sw1.yaml": write(1)})
    dropped = repo.commit({"sw1.yaml": write(1, 2)})
    revert = repo.commit({"sw1.yaml": write(1)})
    repo.commit({"README.md": "text"})
    kept = repo.commit({"sw1.yaml": write(1, 3)})
    repo.commit({"sw1.yaml": write(1, 3, annotations={"example.net/consent": "x"})})
    new = repo.commit({"sw1.yaml": write(1, 3, 4)})

    assert list(judge(repo, had, new).items()) == [(kept, "Current"), (revert, "Current"), (dropped, "Replaced")]
    assert judge(repo, kept, new) == {}
    assert judge(repo, "f" * 40, new, ("f" * 40,)) == {"f" * 40: "Unknown"}


@pytest.mark.parametrize(
    ("before", "after"),
    [({"driftPolicy": "report"}, {}), ({}, {"removals": [{"inline": {"vlan": {"vlans": [{"id": 9}]}}}]})],
    ids=["enforcing", "a signed removal"],
)
def test_a_write_that_changes_no_data_is_replaced_by_its_revert(tmp_path, before, after):
    repo = RepoBuilder(tmp_path / "repo")
    texts = (json.dumps(a_config("sw1", **{"driftPolicy": "revert", **spec})) for spec in (before, after, before))
    _, held, revert = (repo.commit({"sw1.yaml": text}) for text in texts)
    assert judge(repo, held, revert, (held,)) == {held: "Replaced"}


def test_declared_facts_end_a_hold_unless_a_fix_came_after_them(tmp_path):
    def declare(**annotations):
        metadata = {"name": "sw1", "annotations": annotations}
        return {
            "device.yaml": json.dumps(
                {"apiVersion": DEVICE.gvk.api_version, "kind": "CiscoDevice", "metadata": metadata}
            )
        }

    repo = RepoBuilder(tmp_path / "repo")
    held = repo.commit({"sw1.yaml": write(1), **declare()})
    renamed = repo.commit(declare(note="rack 4"))
    facts = repo.commit(declare(**{ANNOTATION_FACTS: "{}"}))
    tip = repo.commit({"sw1.yaml": write(1, 2)})
    with open_checkout(repo.path) as checkout:
        find = EarlierCommits(checkout.store, DocumentCache(), CommitCache()).find_network_edit
        assert [find(held, renamed, ()), find(held, tip, ()), find(held, tip, {tip})] == ["", facts, ""]
        assert find("f" * 40, tip, ()) == ""


def test_an_unwritten_change_is_followed_into_a_moved_file(tmp_path):
    repo = RepoBuilder(tmp_path / "repo")
    repo.commit({"sw1.yaml": write(1)})
    held = repo.commit({"sw1.yaml": write(1, 2)})
    new = repo.commit({"moved.yaml": write(1, 2, 3)}, delete=["sw1.yaml"])
    assert judge(repo, held, new, (held,), file="moved.yaml") == {held: "Current"}


def test_the_merge_of_a_commit_that_the_device_has_is_not_lacked(tmp_path):
    repo = RepoBuilder(tmp_path / "repo")
    repo.commit({"sw1.yaml": write(1)})
    repo.branch("change")
    had = repo.commit({"sw1.yaml": write(1, 2)})
    repo.switch("main")
    repo.merge("change")
    assert judge(repo, had, repo.commit({"sw1.yaml": write(1, 2, 3)})) == {}
