"""`commit --emergency` makes a commit that the controller accepts, or none."""

from datetime import timedelta

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE
from gitops_ctl.cli.commit import emergency, flow
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.workflows.changes.cluster_view import ClusterView
from tests.support.devices.config.nac_checkout import GROUP, PROJECT, NacCheckout
from tests.support.trust.emergency import Night
from tests.support.trust.scenario import usual_team
from tests.support.trust.sites import a_source

pytestmark = pytest.mark.ci

EMERGENCY = ("commit", "--emergency", "the desks\nare down", "--yes")


@pytest.fixture
def night(tmp_path, monkeypatch):
    made = Night.begin(tmp_path, files=PROJECT)
    monkeypatch.chdir(made.repo.path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", "/dev/null")
    monkeypatch.setattr(flow, "read_cluster", lambda *_, **__: ClusterView())
    settings = {"user.name": "eve", "user.email": "eve@example.net", "gpg.format": "ssh"}
    for name, value in {**settings, "user.signingKey": str(usual_team()["eve"].path)}.items():
        made.repo.git("config", name, value)
    return made


@pytest.fixture
def checkout(night, capsys, monkeypatch):
    """A checkout in the middle of the revert of a merge that also enforced, gave a consent and added a file."""
    made = NacCheckout(night.repo.path, capsys)
    made.resolve()
    night.land({})
    made.edit(GROUP, "name: users", "name: broken")
    made.resolve("--drift-policy", "revert")
    made.edit("site/sw1.yaml", "  annotations:\n", f"  annotations:\n    {ANNOTATION_ALLOW_OUTAGE}: sw1:vlan-10\n")
    night.repo.git("revert", "-m", "1", "--no-commit", night.land({"README.md": "new"}, date=SystemClock().wall()))
    see_change(night, monkeypatch, hours_ago=1)
    return made


def see_change(night, monkeypatch, *, hours_ago):
    seen = {"tip": night.repo.head(), "firstSeenAt": to_rfc3339(SystemClock().wall() - timedelta(hours=hours_ago))}
    view = ClusterView(sources=({**a_source("main"), "status": {"firstSeen": [seen]}},))
    monkeypatch.setattr(emergency, "read_cluster", lambda *_: view)


def test_it_takes_back_only_the_switch_data_and_the_controller_accepts_it(night, checkout):
    done = checkout.run(*EMERGENCY)
    assert done.code == 0, done.err

    (accepted,) = night.verify().emergencies
    assert (accepted.commit, accepted.reason) == (night.repo.head("main"), "the desks are down")
    assert night.repo.git("diff", "--name-only", "HEAD~").split() == [GROUP, "site/sw1.yaml", "site/sw2.yaml"]
    config = yaml.safe_load((checkout.root / "site/sw1.yaml").read_text())
    assert {"id": 10, "name": "users"} in config["spec"]["source"]["inline"]["vlan"]["vlans"]
    assert config["spec"]["driftPolicy"] == "revert"
    assert ANNOTATION_ALLOW_OUTAGE in config["metadata"]["annotations"]
    assert night.repo.git("status", "--short") == ""


def test_it_refuses_what_would_be_rejected_and_changes_nothing(night, checkout, monkeypatch):
    def require_refusal():
        before = night.repo.head(), night.repo.git("diff", "HEAD")
        done = checkout.run(*EMERGENCY)
        assert (done.code, ErrorCode.EMERGENCY_REFUSED.label in done.err) == (1, True), done.err
        assert (night.repo.head(), night.repo.git("diff", "HEAD")) == before

    see_change(night, monkeypatch, hours_ago=73)
    require_refusal()

    see_change(night, monkeypatch, hours_ago=1)
    checkout.edit(GROUP, "name: users", "name: other")
    require_refusal()
