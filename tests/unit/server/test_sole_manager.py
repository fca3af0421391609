"""The only manager of a local system outlasts a slow database, and its successor does not wait."""

from gitops_ctl.cli.run.manager import build_lease_timing
from gitops_ctl.core.system.process import make_replica_identity
from gitops_ctl.kube.runtime.leader_election import LeaseStep, ObservedLease, plan_lease_step
from gitops_ctl.server.manager import build_manager_spec, make_sole_manager
from gitops_ctl.server.state import SystemDirectory


def plan_after_restart(spec, monkeypatch):
    for name, value in spec.environment.items():
        monkeypatch.setenv(name, value)
    lease = ObservedLease(make_replica_identity(None), 40.0, "", "1", first_seen_s=0.0)
    return plan_lease_step(identity=make_replica_identity(None), observed=lease, now_s=1.0)


def test_only_a_sole_manager_takes_the_lease_of_its_last_run_at_once(tmp_path, monkeypatch):
    spec = build_manager_spec(SystemDirectory(tmp_path), tmp_path / "kubeconfig")
    assert plan_after_restart(spec, monkeypatch) is LeaseStep.WAIT
    assert plan_after_restart(make_sole_manager(spec), monkeypatch) is LeaseStep.RENEW


def test_a_renewal_may_take_ten_seconds(tmp_path):
    spec = make_sole_manager(build_manager_spec(SystemDirectory(tmp_path), tmp_path / "kubeconfig"))
    timing = build_lease_timing(float(spec.argv[-1].removeprefix("--lease-duration=")))
    assert timing.call_s > 10
    assert timing.renew_deadline_s > 2 * 10 + timing.retry_s
