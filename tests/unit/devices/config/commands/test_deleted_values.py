"""`commit --enforce` asks about values that were deleted from the data while Git did not own them."""

import re

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_LEAVE_DELETED, ANNOTATION_TAKES_OVER
from gitops_ctl.cli.commit import late_answer
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.explain.commit_specs import load_changed_specs
from gitops_ctl.devices.config.explain.device_diff import LEFT_NOTE, REMOVED_NOTE
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.changes.cluster_view import ClusterView
from gitops_ctl.workflows.changes.deleted_values import list_missing_answers
from gitops_ctl.workflows.projects.stale import find_stale_in_commit
from tests.support.devices.config.nac_checkout import DEVICES, GROUP
from tests.unit.devices.config.commands.test_commit import repo  # noqa: F401

pytestmark = pytest.mark.ci

VLAN = "vlan.vlans[id=20]"
DELETED = {"vlan": {"vlans": [{"id": 20}]}}


@pytest.fixture
def edited(repo):  # noqa: F811
    repo.checkout.edit(GROUP, "ids: [20]", "ids: [30]")
    return repo


def read_removals(made, name="sw1"):
    spec = yaml.safe_load(made.git("show", f"HEAD:site/{name}.yaml"))["spec"]
    return [removal["inline"] for removal in spec.get("removals", ())]


def list_signs(done):
    """The signs of VLAN 20 in the preview, which follows the list for the question."""
    preview = done.out[max(done.out.find("  ! "), 0) :]
    return {line.split()[0] for line in preview.splitlines() if VLAN in line}


@pytest.mark.quick
@pytest.mark.parametrize("options", [("--yes",), ()])
def test_without_an_answer_they_are_listed_and_nothing_is_committed(edited, options):
    head = edited.git("rev-parse", "HEAD")
    done = edited.checkout.run("commit", "--enforce", *options)
    assert (done.code, VLAN in done.out, "--deleted-values" in done.err) == (1, True, True)
    assert edited.git("rev-parse", "HEAD") == head


def test_the_choice_to_leave_them_is_shown(edited):
    assert list_signs(edited.checkout.run("plan", "--enforce")) == {"="}
    done = edited.commit("--enforce", "--deleted-values", "leave")
    assert (list_signs(done), LEFT_NOTE in done.out, read_removals(edited)) == ({"="}, True, [])


def test_the_choice_to_remove_is_signed_and_leaves_nothing_stale(edited):
    planned = edited.checkout.run("plan", "--enforce", "--deleted-values", "remove")
    assert (planned.code, list_signs(planned)) == (2, {"-"})

    done = edited.commit("--enforce", "--deleted-values", "remove")
    assert (list_signs(done), REMOVED_NOTE in done.out, read_removals(edited)) == ({"-"}, True, [DELETED])
    assert (edited.git("status", "-s"), find_stale_in_commit(edited.checkout.root, "HEAD")) == ("", [])
    assert edited.checkout.run("verify", "HEAD").code == 0

    # A later commit keeps the item, since the device may not have had it yet, and does not show it again.
    edited.checkout.edit(GROUP, "staff", "guests")
    assert (list_signs(edited.commit()), read_removals(edited)) == (set(), [DELETED])


@pytest.mark.parametrize(("answer", "removals"), [("remove", [DELETED]), ("leave", [])])
def test_a_person_is_asked(edited, monkeypatch, answer, removals):
    answers = iter([answer, "y"])
    monkeypatch.setattr("sys.stdin.isatty", lambda: True)
    monkeypatch.setattr("click.termui.visible_prompt_func", lambda _text: next(answers))
    assert edited.checkout.run("commit", "--enforce").code == 0
    assert read_removals(edited) == removals


def test_a_deletion_of_an_earlier_commit_is_asked_about_for_each_device_when_it_is_enforced(edited):
    assert list_signs(edited.commit()) <= {"="}
    edited.checkout.edit(DEVICES, "- name: sw2", "- name: sw2\n    - name: sw3")
    edited.commit()

    assert list_signs(edited.commit("--enforce", "sw1", "--deleted-values", "leave")) == {"="}
    assert list_signs(edited.commit("--enforce", "--deleted-values", "remove")) == {"-"}
    assert [read_removals(edited, name) for name in ("sw1", "sw2", "sw3")] == [[], [DELETED], []]


def test_a_deletion_is_followed_through_a_rename(edited):
    edited.commit()
    edited.git("mv", "site/sw2.yaml", "site/floor.yaml")
    for path in (GROUP, DEVICES, "site/floor.yaml", "site/floor.yaml"):
        edited.checkout.edit(path, "sw2", "floor")
    edited.checkout.edit(
        "site/floor.yaml", "  annotations:\n", f"  annotations:\n    {ANNOTATION_TAKES_OVER}: sw2/uid\n"
    )
    edited.checkout.resolve()
    edited.checkout.commit()

    edited.commit("--enforce", "floor", "--deleted-values", "remove")
    assert read_removals(edited, "floor") == [DELETED]


def test_an_owned_value_is_removed_without_a_question(repo):  # noqa: F811
    repo.commit("--enforce")
    repo.checkout.edit(GROUP, "ids: [20]", "ids: [30]")
    done = repo.commit("--deleted-values", "remove")
    assert (list_signs(done), read_removals(repo)) == ({"-"}, [])


def enforce_with_plain_git(made):
    made.checkout.resolve()
    made.checkout.edit("site/sw1.yaml", "driftPolicy: report", "driftPolicy: revert")
    made.checkout.commit()


def list_problems(made, base):
    """The errors that the check of a pull request from `base` to HEAD gives for deleted values."""
    with open_checkout(made.checkout.root) as checkout:
        head = checkout.commit("HEAD")
        return list(list_missing_answers(checkout.store, load_changed_specs(checkout.store, base, head), head))


@pytest.mark.parametrize("answer", ["remove", "leave"])
def test_each_answer_is_in_git(edited, answer):
    base = edited.git("rev-parse", "HEAD")
    edited.commit("--enforce", "--deleted-values", answer)
    assert list_problems(edited, base) == []
    assert (ANNOTATION_LEAVE_DELETED in edited.git("show", "HEAD:site/sw1.yaml")) == (answer == "leave")
    assert (edited.git("status", "-s"), find_stale_in_commit(edited.checkout.root, "HEAD")) == ("", [])


@pytest.mark.parametrize(("position", "removals"), [(0, [DELETED]), (1, [])])
def test_the_commands_in_the_error_answer_for_plain_git(edited, position, removals):
    base = edited.git("rev-parse", "HEAD")
    enforce_with_plain_git(edited)
    (problem,) = list_problems(edited, base)
    assert (problem.code, VLAN in problem.message) == (ErrorCode.DELETED_VALUES_UNANSWERED, True)

    options = re.findall("`gitops-ctl commit (.*?)`", problem.message)[position].split()
    assert edited.checkout.run("plan", *options).code == 2
    edited.commit(*options)
    assert (read_removals(edited), list_problems(edited, base), edited.git("status", "-s")) == (removals, [], "")
    assert edited.checkout.run("plan", *options).code == 0


def test_a_device_that_is_being_enforced_gets_no_late_answer(edited, monkeypatch):
    enforce_with_plain_git(edited)
    live = {"spec": {"driftPolicy": "revert"}, "status": {"lastAppliedCommit": edited.git("rev-parse", "HEAD")}}
    view = ClusterView(configs={NamespacedName("net", "sw1"): live})
    monkeypatch.setattr(late_answer, "read_cluster", lambda *_: view)
    edited.commit("--enforce", "sw1", "--deleted-values", "remove")
    assert read_removals(edited) == []


def test_a_device_that_is_held_again_gets_the_answer_about_its_first_enforcing(edited, monkeypatch):
    enforce_with_plain_git(edited)
    for old, new in (("revert", "report"), ("report", "revert")):
        edited.checkout.edit("site/sw1.yaml", f"driftPolicy: {old}", f"driftPolicy: {new}")
        edited.checkout.commit()
    live = {"spec": {"driftPolicy": "revert"}, "status": {"grant": {"reason": "DeletedValuesUnanswered"}}}
    view = ClusterView(configs={NamespacedName("net", "sw1"): live})
    monkeypatch.setattr(late_answer, "read_cluster", lambda *_: view)
    done = edited.commit("--enforce", "sw1", "--deleted-values", "remove")
    assert (list_signs(done), read_removals(edited)) == ({"-"}, [DELETED])


def test_the_values_of_a_merged_branch_are_asked_about(repo):  # noqa: F811
    repo.git("checkout", "-b", "topic")
    for old, new in (("[20]", "[20, 30]"), ("[20, 30]", "[20]")):
        repo.checkout.edit(GROUP, f"ids: {old}", f"ids: {new}")
        repo.checkout.resolve()
        repo.checkout.commit()
    repo.checkout.edit("site/sw1.yaml", "driftPolicy: report", "driftPolicy: revert")
    repo.checkout.commit()
    repo.git("checkout", "-")
    base = repo.git("rev-parse", "HEAD")
    repo.git("merge", "--no-ff", "-m", "Merge", "topic")
    (problem,) = list_problems(repo, base)
    assert "vlan.vlans[id=30]" in problem.message


def list_commands(done):
    _, _, commands = done.out.partition("The edit as IOS commands")
    return [line.strip() for line in commands.partition("\n\n")[0].splitlines()[1:]]


@pytest.mark.parametrize(
    ("is_earlier", "answer", "commands"),
    [
        (False, "leave", ["vlan 30", "vlan 10", "name staff"]),
        (False, "remove", ["no vlan 20", "vlan 30", "vlan 10", "name staff"]),
        (True, "leave", []),
        (True, "remove", ["no vlan 20"]),
    ],
)
def test_the_printed_commands_are_those_of_the_write(edited, is_earlier, answer, commands):
    if is_earlier:
        edited.commit()
    assert list_commands(edited.commit("--enforce", "--deleted-values", answer)) == commands
