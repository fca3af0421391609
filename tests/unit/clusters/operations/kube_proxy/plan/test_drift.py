"""A kube-proxy that reappears or disappears after a migration is reported."""

from copy import deepcopy

from tests.support.clusters.operations.plan_harness import PlanHarness, make_harness


def finished(target: str = "replaced") -> PlanHarness:
    harness = make_harness(target)
    harness.live.change_cni("true" if target == "replaced" else "false")
    harness.run()
    assert harness.phase == "Succeeded"
    return harness


def look(harness: PlanHarness) -> None:
    """The worker keeps writing observations to the finished operation."""
    harness.later(minutes=10)
    harness.status["observed"] = harness.live.observed(request="", mode=harness.target)
    harness.rest()


def drift(harness: PlanHarness) -> dict[str, str]:
    return harness.cluster["status"]["cni"].get("drift", {})  # type: ignore[no-any-return]


def test_a_daemon_set_that_returns_is_reported_with_the_control_plane_that_renders_it() -> None:
    harness = finished()
    look(harness)
    assert drift(harness) == {}
    harness.live.proxy, harness.live.proxy_pods = True, 5
    harness.machines["cp-2"]["status"] = {"observed": {"at": "2026-03-01T09:00:00Z", "kubeProxy": "enabled"}}
    look(harness)
    result = drift(harness)
    assert result["reason"] == "KubeProxyDrift"
    assert "rendered by cp-2" in result["message"]
    since = result["since"]
    look(harness)
    assert drift(harness)["since"] == since
    assert len(harness.operations) == 1


def test_a_daemon_set_that_vanishes_is_reported_and_goes_away_with_its_cause() -> None:
    harness = finished("enabled")
    harness.live.proxy = False
    look(harness)
    assert "is missing" in drift(harness)["message"]
    harness.live.proxy = True
    look(harness)
    assert drift(harness) == {}


def test_a_drift_and_its_beginning_stay_while_the_cluster_cannot_be_read() -> None:
    harness = finished()
    harness.live.proxy, harness.live.proxy_pods = True, 5
    look(harness)
    known = drift(harness)
    assert known["reason"] == "KubeProxyDrift"
    harness.live.problems = [{"reason": "Unavailable", "message": "the API server of the cluster does not answer"}]
    look(harness)
    assert drift(harness) == known
    harness.live.problems = []
    look(harness)
    assert drift(harness) == known
    harness.live.proxy, harness.live.proxy_pods = False, 0
    look(harness)
    assert drift(harness) == {}


def test_a_migration_that_was_broken_off_has_no_drift() -> None:
    harness = make_harness("replaced")
    harness.live.machines["cp-2"].refuses = "ApplyRefused: no"
    harness.live.change_cni("true")
    harness.run()
    harness.steer(break_lock=True)
    harness.run()
    look(harness)
    assert drift(harness) == {}


def test_a_control_plane_is_named_for_what_talos_renders_whatever_its_configuration_says() -> None:
    harness = finished()
    harness.live.proxy = True
    for name, word, renders in (("cp-1", "enabled", False), ("cp-3", "disabled", True)):
        harness.machines[name]["status"] = {"observed": {"kubeProxy": word, "rendersKubeProxy": renders}}
    look(harness)
    assert "rendered by cp-3," in drift(harness)["message"]


def test_a_way_back_that_was_cancelled_does_not_end_the_watch() -> None:
    harness = finished()
    back = harness.operations["back"] = {**deepcopy(harness.operation), "status": {"phase": "Cancelled"}}
    back["metadata"] |= {"name": "back", "uid": "back", "creationTimestamp": "2026-03-02T08:00:00Z"}
    back["spec"]["target"] = "enabled"
    harness.live.proxy = True
    look(harness)
    assert "is back" in drift(harness)["message"]


def test_cilium_that_steps_aside_while_kube_proxy_is_gone_is_reported() -> None:
    harness = finished()
    harness.live.change_cni("false")
    look(harness)
    assert "live kube-proxy-replacement is false" in drift(harness)["message"]
    harness.live.change_cni("true")
    look(harness)
    assert drift(harness) == {}
