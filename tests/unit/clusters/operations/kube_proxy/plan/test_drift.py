"""A kube-proxy that reappears or disappears after a migration is reported."""

from copy import deepcopy

from tests.support.clusters.operations.plan_harness import PlanHarness, make_bench


def finished(target: str = "replaced") -> PlanHarness:
    bench = make_bench(target)
    bench.live.change_cni("true" if target == "replaced" else "false")
    bench.run()
    assert bench.phase == "Succeeded"
    return bench


def look(bench: PlanHarness) -> None:
    """The worker keeps writing observations to the finished operation."""
    bench.later(minutes=10)
    bench.status["observed"] = bench.live.observed(request="", mode=bench.target)
    bench.rest()


def drift(bench: PlanHarness) -> dict[str, str]:
    return bench.cluster["status"]["cni"].get("drift", {})  # type: ignore[no-any-return]


def test_a_daemon_set_that_returns_is_reported_with_the_control_plane_that_renders_it() -> None:
    bench = finished()
    look(bench)
    assert drift(bench) == {}
    bench.live.proxy, bench.live.proxy_pods = True, 5
    bench.machines["cp-2"]["status"] = {"observed": {"at": "2026-03-01T09:00:00Z", "kubeProxy": "enabled"}}
    look(bench)
    result = drift(bench)
    assert result["reason"] == "KubeProxyDrift"
    assert "rendered by cp-2" in result["message"]
    since = result["since"]
    look(bench)
    assert drift(bench)["since"] == since
    assert len(bench.operations) == 1


def test_a_daemon_set_that_vanishes_is_reported_and_goes_away_with_its_cause() -> None:
    bench = finished("enabled")
    bench.live.proxy = False
    look(bench)
    assert "is missing" in drift(bench)["message"]
    bench.live.proxy = True
    look(bench)
    assert drift(bench) == {}


def test_a_drift_and_its_beginning_stay_while_the_cluster_cannot_be_read() -> None:
    bench = finished()
    bench.live.proxy, bench.live.proxy_pods = True, 5
    look(bench)
    known = drift(bench)
    assert known["reason"] == "KubeProxyDrift"
    bench.live.problems = [{"reason": "Unavailable", "message": "the API server of the cluster does not answer"}]
    look(bench)
    assert drift(bench) == known
    bench.live.problems = []
    look(bench)
    assert drift(bench) == known
    bench.live.proxy, bench.live.proxy_pods = False, 0
    look(bench)
    assert drift(bench) == {}


def test_a_migration_that_was_broken_off_has_no_drift() -> None:
    bench = make_bench("replaced")
    bench.live.machines["cp-2"].refuses = "ApplyRefused: no"
    bench.live.change_cni("true")
    bench.run()
    bench.steer(break_lock=True)
    bench.run()
    look(bench)
    assert drift(bench) == {}


def test_a_control_plane_is_named_for_what_talos_renders_whatever_its_configuration_says() -> None:
    bench = finished()
    bench.live.proxy = True
    for name, word, renders in (("cp-1", "enabled", False), ("cp-3", "disabled", True)):
        bench.machines[name]["status"] = {"observed": {"kubeProxy": word, "rendersKubeProxy": renders}}
    look(bench)
    assert "rendered by cp-3," in drift(bench)["message"]


def test_a_way_back_that_was_cancelled_does_not_end_the_watch() -> None:
    bench = finished()
    back = bench.operations["back"] = {**deepcopy(bench.operation), "status": {"phase": "Cancelled"}}
    back["metadata"] |= {"name": "back", "uid": "back", "creationTimestamp": "2026-03-02T08:00:00Z"}
    back["spec"]["target"] = "enabled"
    bench.live.proxy = True
    look(bench)
    assert "is back" in drift(bench)["message"]


def test_cilium_that_steps_aside_while_kube_proxy_is_gone_is_reported() -> None:
    bench = finished()
    bench.live.change_cni("false")
    look(bench)
    assert "live kube-proxy-replacement is false" in drift(bench)["message"]
    bench.live.change_cni("true")
    look(bench)
    assert drift(bench) == {}
