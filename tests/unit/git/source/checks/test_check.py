"""The report for a pull request head."""

import json
from collections.abc import Callable
from pathlib import Path

import pytest

from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.git.source.checks.model import PullReport
from tests.support.core.repository.keys import SshKey
from tests.support.documents.builders import syncs
from tests.support.git.source.checks import MACHINE, CheckHarness
from tests.support.trust.scenario import POLICY_PATH, config_map

pytestmark = pytest.mark.ci

BROKEN = json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "c"}, "data": {"v": 1}})
BOMB = "a: &a [x, x, x, x, x, x, x, x, x]\n" + "".join(
    f"{chr(98 + n)}: &{chr(98 + n)} [{', '.join(['*' + chr(97 + n)] * 9)}]\n" for n in range(12)
)
Rule = dict[str, object]


@pytest.fixture
def harness(tmp_path: Path) -> CheckHarness:
    return CheckHarness.make(tmp_path)


def codes(report: PullReport) -> list[str]:
    return [finding.code.split()[1] for finding in report.findings]


def test_a_signed_change_names_its_verbs_who_holds_them_and_what_it_touches(harness: CheckHarness) -> None:
    head = harness.head(
        {"clusters/a.yaml": config_map("a", v="2"), "clusters/c.yaml": config_map("c")}, signer=harness.team["ann"]
    )
    report = check_pull(harness.order(head))
    assert (report.errors, report.findings, report.trusted) == (0, (), True)
    merge, edit = report.needs
    assert (merge.verb, merge.persons) == ("merge", ("adm", "ann"))
    assert (edit.verb, edit.persons, edit.judged) == ("edit", ("ann",), ("ann",))
    assert edit.paths == ("clusters/a.yaml", "clusters/c.yaml")
    assert "rule 4" in edit.rule
    assert [(each.action, each.object.rpartition("/")[2]) for each in report.touched] == [
        ("changed", "a"),
        ("added", "c"),
    ]


def test_a_removed_object_is_reported_and_needs_delete(harness: CheckHarness) -> None:
    report = check_pull(harness.order(harness.head(delete=("clusters/b.yaml",), signer=harness.team["ann"])))
    assert [need.verb for need in report.needs] == ["merge", "delete"]
    assert [each.action for each in report.touched] == ["removed"]


def test_only_findings_that_the_base_does_not_have_are_reported(harness: CheckHarness) -> None:
    harness.accept({"clusters/old.yaml": BROKEN.replace('"c"', '"old"')})
    report = check_pull(harness.order(harness.head({"clusters/new.yaml": BROKEN}, signer=harness.team["ann"])))
    assert [finding.place.split(":")[0] for finding in report.findings] == ["clusters/new.yaml"]
    assert report.errors == 1
    assert report.findings[0].object.endswith("c")


def test_unsigned_commits_are_named_and_what_would_change_is_left_out(harness: CheckHarness) -> None:
    head = harness.head({"clusters/a.yaml": config_map("a", v="2")})
    report = check_pull(harness.order(head))
    assert [(each.commit, each.reason) for each in report.refused] == [(head, "Unsigned")]
    assert not report.trusted
    assert (report.touched, report.touched_count, report.devices) == ((), 0, ())
    assert [need.verb for need in report.needs] == ["merge", "edit"]


def test_a_fork_is_untrusted_even_when_people_of_the_policy_signed_it(harness: CheckHarness) -> None:
    head = harness.head({"clusters/a.yaml": config_map("a", v="2")}, signer=harness.team["ann"])
    report = check_pull(harness.order(head, is_fork=True))
    assert not report.trusted
    assert report.touched == ()
    assert report.refused == ()


def test_a_commit_beyond_its_signers_rights_is_named_with_its_rule(harness: CheckHarness) -> None:
    head = harness.head({"clusters/a.yaml": config_map("a", v="2")}, signer=harness.team["bob"])
    report = check_pull(harness.order(head))
    assert [each.reason for each in report.refused] == ["PathNotAuthorised"]
    assert "ann" in report.refused[0].message
    assert report.trusted


def test_a_path_that_no_rule_names_is_nobodys(harness: CheckHarness) -> None:
    report = check_pull(harness.order(harness.head({"README.md": "x"}, signer=harness.team["ann"])))
    assert [(need.verb, need.rule, need.persons) for need in report.needs[1:]] == [("edit", "", ())]


def test_a_policy_of_the_head_verifies_nothing(harness: CheckHarness) -> None:
    """The head makes eve an author and then signs as eve."""
    repo, eve = harness.scenario.repo, harness.team["eve"]
    policy = harness.team.policy({"author": ["ann", "eve"], "approver": ["bob"], "admin": ["adm", "eve"], "nobody": []})
    harness.head({POLICY_PATH: policy}, signer=eve)
    repo.switch("topic")
    head = repo.commit({"clusters/a.yaml": config_map("a", v="2")}, signer=eve, message="by eve")
    report = check_pull(harness.order(head))
    assert [each.reason for each in report.refused] == ["PathNotAuthorised", "PathNotAuthorised"]
    assert {need.verb: need.persons for need in report.needs} == {
        "merge": ("adm", "ann"),
        "edit": ("ann",),
        "trust": ("adm",),
    }


def test_a_policy_of_the_head_that_is_wrong_is_a_finding(harness: CheckHarness) -> None:
    report = check_pull(harness.order(harness.head({POLICY_PATH: "{}"}, signer=harness.team["adm"])))
    assert report.errors >= 1
    assert POLICY_PATH in report.findings[0].place


def test_an_ignore_file_of_the_head_hides_nothing(harness: CheckHarness) -> None:
    files = {".gitops-ctlignore": "clusters/\n", "clusters/new.yaml": BROKEN}
    report = check_pull(harness.order(harness.head(files, signer=harness.team["ann"])))
    assert report.errors == 1


def test_an_ignore_file_above_the_path_of_a_sync_hides_nothing(harness: CheckHarness) -> None:
    harness.accept({".gitops-ctlignore": "drafts/\n", "clusters/syncs.yaml": syncs("clusters/north")})
    files = {"clusters/north/drafts/new.yaml": BROKEN, "clusters/drafts/new.yaml": BROKEN}
    report = check_pull(harness.order(harness.head(files, signer=harness.team["ann"])))
    assert {finding.place.split(":")[0] for finding in report.findings} == {"clusters/north/drafts/new.yaml"}


def test_a_schema_of_the_head_is_not_used(harness: CheckHarness) -> None:
    """A permissive CRD in the head does not make its kind known."""
    crd = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "knobs.example.net"},
        "spec": {
            "group": "example.net",
            "scope": "Namespaced",
            "names": {"plural": "knobs", "singular": "knob", "kind": "Knob"},
            "versions": [
                {
                    "name": "v1",
                    "served": True,
                    "storage": True,
                    "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}},
                }
            ],
        },
    }
    knob = {"apiVersion": "example.net/v1", "kind": "Knob", "metadata": {"name": "k", "namespace": "demo"}}
    files = {"clusters/crd.yaml": json.dumps(crd), "clusters/knob.yaml": json.dumps(knob)}
    report = check_pull(harness.order(harness.head(files, signer=harness.team["ann"])))
    assert codes(report) == ["kind-unknown"]
    harness.accept({"clusters/crd.yaml": json.dumps(crd)})
    report = check_pull(
        harness.order(harness.head({"clusters/knob.yaml": json.dumps(knob)}, signer=harness.team["ann"]))
    )
    assert codes(report) == []


def test_a_head_behind_the_base_is_inspected_as_merged(harness: CheckHarness) -> None:
    began = harness.base
    harness.accept({"clusters/b.yaml": config_map("b", v="9")})
    head = harness.head({"clusters/a.yaml": config_map("a", v="2")}, signer=harness.team["ann"], at=began)
    report = check_pull(harness.order(head))
    assert [each.object.rpartition("/")[2] for each in report.touched] == ["a"]
    assert report.needs[1].paths == ("clusters/a.yaml",)


def test_conflicts_are_named(harness: CheckHarness) -> None:
    began = harness.base
    harness.accept({"clusters/a.yaml": config_map("a", v="9")})
    head = harness.head({"clusters/a.yaml": config_map("a", v="2")}, signer=harness.team["ann"], at=began)
    report = check_pull(harness.order(head))
    assert report.conflicts == ("clusters/a.yaml",)
    assert report.needs[1].paths == ("clusters/a.yaml",)


def test_a_changed_cluster_touches_its_machines(harness: CheckHarness) -> None:
    cluster = {
        "apiVersion": "ichor.maesh.dev/v1alpha1",
        "kind": "TalosCluster",
        "metadata": {"name": "site-1", "namespace": "demo"},
        "spec": {},
    }
    harness.accept({"clusters/machine.yaml": json.dumps(MACHINE), "clusters/cluster.yaml": json.dumps(cluster)})
    cluster["metadata"]["labels"] = {"site": "one"}  # type: ignore[index]
    report = check_pull(
        harness.order(harness.head({"clusters/cluster.yaml": json.dumps(cluster)}, signer=harness.team["ann"]))
    )
    assert [name.rpartition("/")[2] for name in report.devices] == ["site-1-cp-1"]


def test_a_threshold_and_who_must_approve_are_reported(tmp_path: Path) -> None:
    rules: list[Rule] = [
        {"paths": [POLICY_PATH], "verbs": ["trust"], "roles": ["admin"]},
        {
            "paths": ["**"],
            "verbs": ["edit"],
            "roles": ["author", "approver"],
            "threshold": 2,
            "distinctFromAuthor": True,
        },
        {"verbs": ["merge"], "roles": ["author"]},
    ]
    harness = CheckHarness.make(tmp_path, rules=rules)
    report = check_pull(harness.order(harness.head({"clusters/c.yaml": config_map("c")}, signer=harness.team["ann"])))
    need = report.needs[1]
    assert (need.threshold, need.distinct, need.persons) == (2, True, ("ann", "bob"))


def test_a_proposers_commit_waits_for_whoever_merges(tmp_path: Path) -> None:
    robot = SshKey.generate(tmp_path, name="robot")
    entry = {
        "name": "gitops-ctl",
        "keys": [{"ssh": " ".join(robot.public.split()[:2])}],
        "paths": ["clusters/**"],
    }
    harness = CheckHarness.make(tmp_path, proposers=[entry])
    report = check_pull(harness.order(harness.head({"clusters/c.yaml": config_map("c")}, signer=robot)))
    assert (report.proposed, report.refused, report.trusted) == (1, (), False)


# -- hostile heads -------------------------------------------------------------------------------------------------------


def yaml_bomb(harness: CheckHarness) -> str:
    return harness.head({"clusters/bomb.yaml": BOMB})


def symlink(harness: CheckHarness) -> str:
    target = harness.plumb("hash-object", "-w", "--stdin", data="/etc/passwd")
    return harness.write_head(("120000", target, "linked.yaml"))


def huge_file(harness: CheckHarness) -> str:
    return harness.head({"clusters/huge.yaml": b"a: " + b"x" * (17 * 2**20)})


def deep_folders(harness: CheckHarness) -> str:
    blob = harness.plumb("hash-object", "-w", "--stdin", data="x: 1\n")
    tree = harness.plumb("mktree", data=f"100644 blob {blob}\ta.yaml\n")
    for _ in range(70):
        tree = harness.plumb("mktree", data=f"040000 tree {tree}\td\n")
    return harness.write_head(("040000", tree, "deep"))


def billion_files(harness: CheckHarness) -> str:
    blob = harness.plumb("hash-object", "-w", "--stdin", data="x: 1\n")
    tree = harness.plumb("mktree", data="".join(f"100644 blob {blob}\t{n:02}.yaml\n" for n in range(30)))
    for _ in range(8):
        tree = harness.plumb("mktree", data="".join(f"040000 tree {tree}\t{n:02}\n" for n in range(30)))
    return harness.write_head(("040000", tree, "wide"))


def unrelated_history(harness: CheckHarness) -> str:
    repo = harness.scenario.repo
    return repo.git("commit-tree", repo.tree("main"), "-m", "from nowhere").strip()


def no_yaml(harness: CheckHarness) -> str:
    return harness.head({"clusters/x.yaml": b"\xff\xfe\x00binary"})


def submodule(harness: CheckHarness) -> str:
    return harness.write_head(("160000", harness.base, "sub.yaml"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("make", "code"),
    [
        (yaml_bomb, "expansion-limit"),
        (symlink, "path-refused"),
        (submodule, "path-refused"),
        (huge_file, "document-too-large"),
        (deep_folders, "tree-limit"),
        (billion_files, "tree-limit"),
        (no_yaml, "yaml-syntax"),
    ],
)
def test_a_hostile_head_ends_in_a_finding(
    harness: CheckHarness, make: Callable[[CheckHarness], str], code: str
) -> None:
    report = check_pull(harness.order(make(harness), entries=2_000))
    assert code in codes(report), report
    assert report.errors >= 1
    assert not report.trusted


def test_a_history_from_nowhere_is_rejected_and_never_trusted(harness: CheckHarness) -> None:
    report = check_pull(harness.order(unrelated_history(harness)))
    assert not report.trusted
    assert report.refused_count or report.errors


def test_a_change_in_the_directory_of_a_second_cluster_is_reported_and_is_no_duplicate(harness: CheckHarness) -> None:
    harness.accept({"clusters/syncs.yaml": syncs("clusters/south")})
    added = harness.head({"clusters/south/a.yaml": config_map("a", v="2")}, signer=harness.team["ann"])
    report = check_pull(harness.order(added))
    assert report.findings == ()
    assert [(each.action, each.object.rpartition("/")[2]) for each in report.touched] == [("changed", "a")]
