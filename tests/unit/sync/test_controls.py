"""Windows, sync waves and ignore rules as pure functions, and their validation."""

from datetime import datetime
from typing import Any

import pytest

from gitops_ctl.api.gitops.kinds import parse_sync
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.documents.rules.document_rules import check_rules
from gitops_ctl.documents.rules.ignored_fields import select_rules
from gitops_ctl.documents.rules.windows import evaluate_windows
from gitops_ctl.sync.apply.former_tools import Handover, list_sharing_tools, plan_handover
from gitops_ctl.sync.desired.build import SyncScope
from gitops_ctl.sync.drift.ignored import keep_ignored_fields
from gitops_ctl.sync.explain.controls import describe_apply, describe_controls
from gitops_ctl.sync.live.digest import build_view
from tests.support.sync.builders import OWNER, config_map, desired, documents, only, state_of
from tests.support.sync.harness import document

NIGHT = {"kind": "Allow", "schedule": "0 22 * * *", "duration": "4h", "timeZone": "Europe/Berlin"}
FRIDAY = {"kind": "Deny", "schedule": "0 0 * * FRI", "duration": "24h"}
WAVE = "argocd.argoproj.io/sync-wave"


@pytest.mark.parametrize(
    ("windows", "now", "is_open", "changes_at"),
    [
        ([NIGHT], "2026-12-01T20:59:59Z", False, "2026-12-01T21:00:00Z"),
        ([NIGHT], "2026-12-01T21:00:00Z", True, "2026-12-02T01:00:00Z"),
        ([NIGHT], "2026-12-02T01:00:00Z", False, "2026-12-02T21:00:00Z"),
        ([NIGHT], "2026-07-01T20:00:00Z", True, "2026-07-02T00:00:00Z"),
        ([NIGHT], "2026-10-24T23:30:00Z", True, "2026-10-25T00:00:00Z"),
        ([NIGHT, FRIDAY], "2026-12-03T22:00:00Z", True, "2026-12-04T00:00:00Z"),
        ([NIGHT, FRIDAY], "2026-12-04T00:30:00Z", False, "2026-12-05T00:00:00Z"),
        ([FRIDAY], "2026-12-02T12:00:00Z", True, "2026-12-04T00:00:00Z"),
    ],
)
def test_windows_open_and_close_in_their_time_zone(windows: Any, now: str, is_open: bool, changes_at: str) -> None:
    state = evaluate_windows(windows, now=datetime.fromisoformat(now))
    assert (not state.closed, state.changes_at) == (is_open, datetime.fromisoformat(changes_at))


def test_a_closed_sync_names_the_first_time_at_which_all_windows_agree() -> None:
    state = evaluate_windows([NIGHT, FRIDAY], now=datetime.fromisoformat("2026-12-04T12:00:00Z"))
    assert "2026-12-05T00:00:00Z" in state.closed


def test_an_invalid_window_keeps_the_sync_closed() -> None:
    state = evaluate_windows([{**FRIDAY, "timeZone": "Mars"}], now=datetime.fromisoformat("2026-12-02T12:00:00Z"))
    assert state.closed.startswith("spec.windows[0].timeZone")


@pytest.mark.parametrize(
    "spec",
    [
        {"windows": [{**NIGHT, "schedule": "0 25 * * *"}]},
        {"windows": [{**NIGHT, "schedule": "0 0 22 * * *"}]},
        {"windows": [{**NIGHT, "schedule": "0 0 31 2 *"}]},
        {"windows": [{**NIGHT, "timeZone": "../Berlin"}]},
        {"ignoreFields": [{"paths": ["/metadata/name"]}]},
        {"ignoreFields": [{"paths": ["/metadata/annotations/gitops-ctl.dev~1prune"]}]},
        {"ignoreFields": [{"group": "ops.cisco.vk", "paths": ["/spec/approval"]}]},
    ],
)
def test_check_rejects_what_the_crd_cannot(spec: Any) -> None:
    sync = {"apiVersion": "gitops-ctl.dev/v1alpha1", "kind": "Sync", "metadata": {"name": "site"}, "spec": spec}
    assert [problem.code for problem in check_rules(only(documents(document(sync)).documents))] == [ErrorCode.RULE]


def test_no_rule_applies_to_a_kind_that_carries_authority() -> None:
    assert select_rules([{"paths": ["/spec"]}], ObjectId("ops.cisco.vk", "IOSXESoftwareRollout", "lab", "a")) == ()


def test_nothing_is_taken_from_our_own_managers_or_from_an_object_with_authority() -> None:
    spec = {"sourceRef": {"name": "a"}, "serviceAccountName": "a", "takeOverFrom": ["gitops-ctl-scheduling"]}
    sync: Any = {"apiVersion": "gitops-ctl.dev/v1alpha1", "kind": "Sync", "metadata": {"name": "site"}, "spec": spec}
    with pytest.raises(Refused, match="takeOverFrom"):
        parse_sync(sync)
    state = state_of(document(sync) + config_map(), unit=SyncScope(OWNER, take_over_from=("kubectl-patch",)))
    assert {item.kind: obj.take_over_from for item, obj in state.objects.items()} == {
        "Sync": (),
        "ConfigMap": ("kubectl-patch",),
    }


@pytest.mark.parametrize(
    ("kind", "named", "is_taken"), [("ConfigMap", (), False), ("ConfigMap", ("helm",), True), ("Sync", (), True)]
)
def test_shared_fields_are_taken_only_on_request_or_from_an_object_with_authority(
    kind: str, named: tuple[str, ...], is_taken: bool
) -> None:
    version = "v1" if kind == "ConfigMap" else "gitops-ctl.dev/v1alpha1"
    obj: Any = {"apiVersion": version, "kind": kind, "metadata": {"name": "a", "namespace": "lab"}, "spec": {"a": 1}}
    state = state_of(document(obj), unit=SyncScope(OWNER, take_over_from=named))
    (expected,) = state.objects.values()
    obj["metadata"]["managedFields"] = [
        {"manager": manager, "operation": "Apply", "fieldsV1": {"f:spec": {"f:a": {}}}}
        for manager in ("gitops-ctl", "helm")
    ]

    handover = plan_handover(obj, expected)

    assert handover == (Handover({"f:spec": {"f:a": {}}}, ()) if is_taken else None)
    assert list_sharing_tools(state, lambda *_: build_view(obj)) == ({} if is_taken else {expected.id: ("helm",)})


def test_ignoring_all_annotations_takes_none_of_ours_from_the_cluster() -> None:
    scope = SyncScope(OWNER, ignore_rules=({"paths": ["/metadata/annotations", "/*"]},))
    expected = desired(config_map(annotations={"note": "git", "gitops-ctl.dev/prune": "disabled"}), unit=scope)
    noted = {"note": "live", "gitops-ctl.dev/prune": "enabled", "gitops-ctl.dev/introduced-by": "approve=nobody"}

    kept: Any = keep_ignored_fields(expected, live={"metadata": {"name": "a", "annotations": noted}}).manifest

    assert kept["metadata"]["annotations"] == {"note": "live", "gitops-ctl.dev/prune": "disabled"}


def test_what_an_object_needs_moves_into_its_wave() -> None:
    namespace = document({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "lab"}})
    first = config_map("first", annotations={WAVE: "-2", "gitops-ctl.dev/depends-on": "ConfigMap/lab/needed"})
    text = namespace + first + config_map("needed", annotations={WAVE: "3"}) + config_map("plain")

    state = state_of(text, unit=SyncScope(OWNER, has_waves=True))

    assert {item.name: wave for item, wave in state.waves.items()} == {"lab": -2, "first": -2, "needed": -2, "plain": 0}
    assert describe_apply(state.objects[ObjectId("", "ConfigMap", "lab", "first")], state) == "sync wave -2"
    assert not state_of(text).waves


def test_a_wave_that_is_no_integer_holds_its_object() -> None:
    state = state_of(config_map(annotations={WAVE: "first"}), unit=SyncScope(OWNER, has_waves=True))
    assert ([held.code for held in state.held], state.objects) == ([ErrorCode.ANNOTATION_INVALID], {})


def test_explain_shows_the_controls_that_apply_to_an_object() -> None:
    rules = [{"kind": "ConfigMap", "paths": ["/data/key"]}, {"kind": "Secret", "paths": ["/data"]}]
    sync: Any = {"spec": {"windows": [FRIDAY], "syncWaves": True, "ignoreFields": rules}}
    live: Any = {"metadata": {"managedFields": [{"manager": "helm", "fieldsV1": {"f:data": {"f:old": {}}}}]}}

    now = datetime.fromisoformat("2026-12-02T12:00:00Z")
    facts = describe_controls(sync, live, item=ObjectId("", "ConfigMap", "lab", "a"), now=now)

    assert facts == {
        "window": "open",
        "syncWave": "0",
        "ignoredFields": "/data/key",
        "leftByFormerTool": ".data.old (helm)",
    }
