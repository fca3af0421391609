"""`commit --enforce` names the switches whose unsaved changes will hold each save."""

import pytest

from gitops_ctl.cli.commit import flow
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.workflows.changes.cluster_view import ClusterView
from tests.support.devices.config.nac_checkout import build_config
from tests.unit.devices.config.commands.test_commit import repo  # noqa: F401

pytestmark = pytest.mark.ci


@pytest.mark.parametrize("unsaved", [["sw1", "sw2"], ["sw2"], []])
def test_they_are_named_once(repo, monkeypatch, unsaved):  # noqa: F811
    status = {"byHand": {"unsaved": ["banner motd"]}}
    configs = {
        NamespacedName("net", name): {**build_config({}, name=name, device=name), "status": status} for name in unsaved
    }
    monkeypatch.setattr(flow, "read_cluster", lambda *_, **__: ClusterView(configs=configs))

    lines = [line for line in repo.commit("--enforce").out.splitlines() if "write memory" in line]
    assert [[name for name in ("sw1", "sw2") if name in line] for line in lines] == [unsaved] * bool(unsaved)
