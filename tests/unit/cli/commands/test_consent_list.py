"""`gitops-ctl consent` without a subcommand lists what waits in every job."""

import json
from copy import deepcopy

import pytest

from gitops_ctl.cli.commands import consent_list
from gitops_ctl.cli.main import run
from gitops_ctl.jobs.state import LiveObjects, get_key
from gitops_ctl.kube.resources import TALOS_CLUSTER
from tests.support.notify.judged import NOW
from tests.unit.jobs.situations import SITUATIONS

pytestmark = pytest.mark.ci
DIGEST = "sha256:" + "a" * 64


def build_object(kind, state, **status):
    obj = deepcopy(SITUATIONS[kind][state].objects[0])
    obj["status"] |= status
    return obj


def serve(monkeypatch, *objects, forbidden=()):
    live = LiveObjects(NOW, {obj["kind"]: {get_key(obj): obj} for obj in objects}, forbidden)
    monkeypatch.setattr(consent_list, "run_with_client", lambda *_: live)


def test_each_job_is_listed_with_the_way_to_consent(monkeypatch, capsys):
    serve(
        monkeypatch,
        build_object("Sync", "fail", blockedPruneDigest=DIGEST),
        build_object("TopologySource", "fail", blockedDropDigest=DIGEST),
        build_object("IOSXESoftwareRollout", "wait", phase="AwaitingApproval"),
        build_object("IOSXEConfig", "fail"),
    )
    assert run(["consent", "-o", "json"]) == 0
    items = json.loads(capsys.readouterr().out)["items"]
    assert sorted(item["kind"] for item in items) == ["IOSXESoftwareRollout", "Sync", "TopologySource"]

    assert run(["consent"]) == 0
    out = capsys.readouterr().out
    assert out.count(DIGEST) >= 2
    assert "approv" in out


def test_a_kind_that_cannot_be_read_is_named(monkeypatch, capsys):
    serve(monkeypatch, forbidden=(TALOS_CLUSTER,))
    assert run(["consent"]) == 0
    assert "talosclusters" in capsys.readouterr().err


def test_a_mistyped_subcommand_is_an_error(capsys):
    assert run(["consent", "wating"]) == 1
    assert "wating" in capsys.readouterr().err
