"""`commit --enforce` asks about values that were deleted from the data while Git did not own them."""

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_TAKES_OVER
from gitops_ctl.devices.config.explain.device_diff import LEFT_NOTE, REMOVED_NOTE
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
