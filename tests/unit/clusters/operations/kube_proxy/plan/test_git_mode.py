"""A migration and the cluster's conditions count Cilium's values in Git, and not only the live ones."""

from dataclasses import replace

import pytest

from gitops_ctl.clusters.operations.kube_proxy.git_mode import GitMode
from gitops_ctl.clusters.operations.model import Mode
from gitops_ctl.clusters.operations.readiness import list_cluster_conditions
from tests.support.clusters.operations.plan_harness import make_harness

ON = GitMode(Mode.REPLACED, "cilium.yaml")
OFF = GitMode(Mode.ENABLED, "cilium.yaml")
UNREAD = GitMode(detail="the clone is not ready", is_pending=True)
TEMPLATE = GitMode(detail="values.yaml.gotmpl is a template")


def start(target, git):
    harness = make_harness(target)
    harness.git = git
    for machine in harness.machines.values():
        machine["status"] = {"observed": {"at": "2026-03-01T08:00:00Z"}}
    return harness


def finish(target):
    harness = start(target, ON if target == "replaced" else OFF)
    harness.live.change_cni("true" if target == "replaced" else "false")
    harness.run()
    assert harness.phase == "Succeeded"
    return harness


def get_conditions(harness):
    return {item.type: item for item in list_cluster_conditions(harness.inputs(), problem=harness.last.problem)}


def get_ready(harness):
    ready = get_conditions(harness)["Ready"]
    return ready.status, ready.reason


@pytest.mark.parametrize("git", [OFF, UNREAD])
def test_values_that_were_tried_by_hand_remove_nothing_until_git_has_them(git):
    harness = start("replaced", git)
    harness.run()
    harness.live.change_cni("true")
    harness.run()
    assert (harness.phase, harness.live.effects) == ("AwaitingCNIChange", [])
    assert git.detail in harness.condition("AwaitingCNIChange")["message"]
    assert get_ready(harness) == ("True", "SwitchRunning")

    harness.git = ON
    harness.run()
    assert (harness.phase, harness.live.proxy) == ("Succeeded", False)


def test_values_that_are_only_in_git_remove_nothing():
    harness = start("replaced", ON)
    harness.run()
    assert (harness.phase, harness.live.proxy) == ("AwaitingCNIChange", True)


def test_the_way_back_ends_only_when_git_has_its_values():
    harness = start("enabled", ON)
    harness.run()
    harness.live.change_cni("false")
    harness.run()
    assert (harness.phase, harness.live.proxy) == ("AwaitingCNIChange", True)

    harness.git = OFF
    harness.run()
    assert harness.phase == "Succeeded"


def test_with_values_that_cannot_be_read_the_cluster_counts_and_each_status_says_so():
    harness = start("replaced", TEMPLATE)
    harness.run()
    assert TEMPLATE.note in harness.condition("AwaitingCNIChange")["message"]
    assert TEMPLATE.note in get_conditions(harness)["Ready"].message

    harness.live.change_cni("true")
    harness.run()
    assert TEMPLATE.note in harness.condition("Succeeded")["message"]
    assert (get_ready(harness), get_conditions(harness)["Ready"].message) == (("True", "Observed"), TEMPLATE.note)


def test_a_revert_while_the_machines_change_keeps_kube_proxy():
    harness = start("replaced", ON).start_machines()
    harness.git = OFF
    harness.run()
    harness.later(minutes=2)
    harness.run()
    assert (harness.paused[0], harness.live.proxy) == ("ReplacementOffInGit", True)


@pytest.mark.parametrize(
    ("git", "expected"),
    [(ON, ("True", "Observed")), (OFF, ("False", "ReplacementOffInGit")), (UNREAD, ("Unknown", "ValuesNotRead"))],
)
def test_a_cluster_without_kube_proxy_is_ready_only_while_git_keeps_the_replacement(git, expected):
    harness = finish("replaced")
    harness.git = git
    assert get_ready(harness) == expected
    assert "ReplacementNeeded" in get_conditions(harness)


DENIED = [{"component": "cilium", "versions": ">=1.19.0 <1.20.0", "reason": "nodes lose their host network"}]


def deny(harness, *, running, in_git=""):
    harness.cluster["spec"]["cni"]["deniedVersions"] = DENIED
    harness.git = replace(harness.git, version=in_git)
    for operation in harness.operations.values():
        operation["status"]["observed"]["cilium"]["version"] = running


@pytest.mark.parametrize(
    ("target", "running", "in_git", "expected"),
    [
        ("replaced", "1.19.1", "", ("False", "VersionDenied")),
        ("replaced", "1.18.3", "1.19.1", ("False", "VersionDenied")),
        ("replaced", "latest", "", ("Unknown", "VersionDenied")),
        ("replaced", "1.18.3", ">=1.18", ("True", "Observed")),
        ("replaced", "1.18.3", "1.19.x", ("False", "VersionDenied")),
        ("replaced", "1.20.1", "^1.19.0", ("True", "Observed")),
        ("enabled", "1.19.1", "1.19.1", ("True", "Observed")),
    ],
)
def test_a_cluster_without_kube_proxy_is_not_ready_with_a_denied_cilium(target, running, in_git, expected):
    harness = finish(target)
    deny(harness, running=running, in_git=in_git)
    assert get_ready(harness) == expected


def test_a_denied_cilium_never_blocks_the_way_back():
    harness = start("enabled", replace(OFF, version="1.19.1"))
    harness.cluster["spec"]["cni"]["deniedVersions"] = DENIED
    harness.run()
    assert get_ready(harness) == ("True", "SwitchRunning")
    harness.live.change_cni("false")
    harness.run()
    assert (harness.phase, get_ready(harness)) == ("Succeeded", ("True", "Observed"))


def test_a_cluster_that_was_imported_without_kube_proxy_is_judged_too():
    harness = start("replaced", OFF)
    harness.cluster["metadata"]["annotations"].clear()
    assert get_ready(harness) == ("False", "ReplacementOffInGit")


def test_a_cluster_with_kube_proxy_needs_no_replacement():
    harness = finish("enabled")
    assert get_ready(harness) == ("True", "Observed")
    assert list(get_conditions(harness)) == ["Ready"]


@pytest.mark.parametrize("git", [OFF, UNREAD])
def test_such_values_never_block_the_way_back(git):
    harness = start("enabled", git)
    for _ in range(40):
        while harness.round():
            assert get_ready(harness)[0] != "False"
            assert harness.live.proxy or "ReplacementNeeded" in get_conditions(harness)
        harness.later(seconds=10)
        harness.work()
    assert (harness.step, harness.live.proxy) == ("enabled/5-await-cni", True)
    assert "ReplacementNeeded" not in get_conditions(harness)


@pytest.mark.parametrize("target", ["replaced", "enabled"])
def test_a_migration_that_has_not_begun_is_not_ready_after_any_write(target):
    harness = start(target, GitMode())
    while harness.lock is None:
        assert get_ready(harness) == ("Unknown", "Pending")
        assert harness.round()


@pytest.mark.parametrize("has_machines", [True, False])
def test_a_cluster_is_not_ready_until_a_machine_was_read(has_machines):
    harness = finish("enabled")
    for machine in harness.machines.values():
        del machine["status"]
    if not has_machines:
        harness.machines.clear()
    assert get_ready(harness) == ("Unknown", "NoMachineRead")
