"""Detecting the live mode, and the evidence that every agent runs the new one."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from msgspec import structs

from gitops_ctl.clusters.operations.kube_proxy.plan.mode import (
    ReplacementValue,
    check_cilium,
    compute_baseline,
    current_mode,
    find_restart_proof,
    parse_replacement,
)
from gitops_ctl.clusters.operations.model import AgentBaseline, Cluster, ClusterRecord, Mode
from gitops_ctl.clusters.operations.observed import (
    ClusterObservation,
    NodeModeOverride,
    ObservedCilium,
    ObservedKubeProxy,
    RollOutCounts,
)
from gitops_ctl.clusters.operations.plan.checks import check_kube_proxy
from gitops_ctl.core.ids import NamespacedName

AT = datetime(2026, 3, 1, 8, 0, tzinfo=UTC)
FULL = RollOutCounts(3, 3, 5, 5, 5, 5, 5)
BEFORE = AgentBaseline("one", 4, AT - timedelta(hours=1))
GOOD = ObservedCilium(
    present=True,
    value="true",
    agents=FULL,
    operator=FULL,
    checksum="two",
    template_generation=5,
    template_written=AT,
    written=AT,
    oldest_start=AT + timedelta(seconds=9),
)


def seen(cilium: ObservedCilium | None) -> ClusterObservation:
    return ClusterObservation(at=AT, cilium=cilium)


@pytest.mark.parametrize(
    ("value", "meaning"),
    [
        ("true", ReplacementValue.TRUE),
        ("strict", ReplacementValue.TRUE),
        ("false", ReplacementValue.FALSE),
        ("disabled", ReplacementValue.FALSE),
        (None, ReplacementValue.FALSE),
        ("partial", ReplacementValue.MIXED),
        ("probe", ReplacementValue.MIXED),
        ("something new", ReplacementValue.MIXED),
    ],
)
def test_old_and_new_values_have_their_meaning(value: str | None, meaning: ReplacementValue) -> None:
    assert parse_replacement(value) is meaning


def test_the_live_value_wins_over_status_and_spec() -> None:
    cluster = Cluster(NamespacedName("lab", "north"), "u", Mode.REPLACED, "", ClusterRecord(mode=Mode.REPLACED))
    assert current_mode(cluster, seen(structs.replace(GOOD, value="false"))) is Mode.ENABLED
    assert current_mode(cluster, seen(ObservedCilium(present=False))) is Mode.REPLACED
    assert current_mode(replace(cluster, record=ClusterRecord()), None) is Mode.REPLACED
    assert current_mode(replace(cluster, record=ClusterRecord(mode=Mode.ENABLED)), None) is Mode.ENABLED


def test_everything_together_is_a_side_that_serves() -> None:
    assert check_cilium(seen(GOOD), Mode.REPLACED, BEFORE) == ()
    assert check_cilium(seen(structs.replace(GOOD, value=None)), Mode.ENABLED, BEFORE) == ()


@pytest.mark.parametrize(
    "agents",
    [
        structs.replace(FULL, observed_generation=2),
        structs.replace(FULL, updated=4),
        structs.replace(FULL, ready=4),
        structs.replace(FULL, available=4),
        structs.replace(FULL, current=6),
        RollOutCounts(1, 1),
    ],
)
def test_agents_that_are_not_all_there_are_not_ready_and_none_at_all_neither(agents: RollOutCounts) -> None:
    assert check_cilium(seen(structs.replace(GOOD, agents=agents)), Mode.REPLACED, BEFORE) == (
        "the Cilium agents are rolling out",
    )


def test_a_true_value_and_a_complete_daemon_set_prove_nothing_while_the_agents_are_old() -> None:
    old = structs.replace(
        GOOD,
        checksum="",
        template_written=AT - timedelta(days=3),
        oldest_start=AT - timedelta(days=2),
        template_generation=4,
    )
    [missing] = check_cilium(seen(old), Mode.REPLACED, replace(BEFORE, checksum=""))
    assert "kubectl -n kube-system rollout restart daemonset/cilium" in missing
    assert "rollOutCiliumPods: true" in missing


def test_each_of_the_three_proofs_shows_a_restart() -> None:
    bare = structs.replace(GOOD, checksum="", oldest_start=None, template_generation=4)
    assert find_restart_proof(bare, BEFORE) == ""
    assert find_restart_proof(structs.replace(bare, checksum="two"), BEFORE) == "checksum"
    assert find_restart_proof(structs.replace(bare, oldest_start=AT + timedelta(seconds=1)), BEFORE) == "containers"
    assert find_restart_proof(structs.replace(bare, checksum="one", template_generation=5), BEFORE) == "generation"


def test_the_same_second_is_not_later() -> None:
    bare = structs.replace(GOOD, checksum="", template_generation=4)
    assert find_restart_proof(structs.replace(bare, oldest_start=AT + timedelta(milliseconds=900)), BEFORE) == ""


def test_a_template_that_is_older_than_the_configuration_proves_nothing() -> None:
    early = structs.replace(GOOD, oldest_start=None, template_written=AT - timedelta(seconds=1))
    assert find_restart_proof(early, BEFORE) == ""


def test_the_operator_must_be_rolled_out_too() -> None:
    assert check_cilium(
        seen(structs.replace(GOOD, operator=structs.replace(FULL, ready=4))), Mode.REPLACED, BEFORE
    ) == ("the Cilium operator is rolling out",)
    assert check_cilium(seen(structs.replace(GOOD, operator=None)), Mode.REPLACED, BEFORE) != ()


def test_an_override_for_some_nodes_is_named_with_them() -> None:
    [missing] = check_cilium(
        seen(structs.replace(GOOD, overrides=(NodeModeOverride("kube-system/edge", "false", ("node-2",)),))),
        Mode.REPLACED,
        BEFORE,
    )
    assert "kube-system/edge" in missing
    assert "node-2" in missing


def test_what_cannot_be_read_does_not_serve() -> None:
    assert check_cilium(None, Mode.REPLACED, BEFORE) != ()
    assert check_cilium(seen(None), Mode.ENABLED, BEFORE) != ()
    assert check_cilium(seen(ObservedCilium(present=False)), Mode.ENABLED, BEFORE) != ()


def test_the_baseline_is_the_last_observation_before_the_value_was_changed() -> None:
    early = structs.replace(GOOD, value="false", checksum="zero", template_generation=2)
    first = compute_baseline(None, early, Mode.REPLACED, now=AT)
    assert first == AgentBaseline("zero", 2, AT)
    again = compute_baseline(first, early, Mode.REPLACED, now=AT + timedelta(minutes=1))
    assert again is first
    moved = structs.replace(early, checksum="one", template_generation=4)
    second = compute_baseline(first, moved, Mode.REPLACED, now=AT + timedelta(minutes=2))
    assert second == AgentBaseline("one", 4, AT + timedelta(minutes=2))
    assert compute_baseline(second, GOOD, Mode.REPLACED, now=AT + timedelta(hours=1)) is second
    assert compute_baseline(None, GOOD, Mode.REPLACED, now=AT) == AgentBaseline("two", 5, AT)
    assert compute_baseline(None, None, Mode.REPLACED, now=AT) is None


def test_kube_proxy_that_desires_no_pod_is_not_ready() -> None:
    assert check_kube_proxy(ObservedKubeProxy(present=True, roll_out=FULL)) == ()
    assert check_kube_proxy(ObservedKubeProxy(present=True, roll_out=RollOutCounts(1, 1))) != ()
    assert (
        check_kube_proxy(
            ObservedKubeProxy(present=True, roll_out=FULL, missing=("ServiceAccount kube-system/kube-proxy",))
        )
        != ()
    )
    assert check_kube_proxy(ObservedKubeProxy(present=False)) == ("the kube-proxy DaemonSet has not been created yet",)
    assert check_kube_proxy(None) != ()
