"""The items and exit codes of `diff`. tests/cluster/cli/test_cli_diff.py tests it against a server."""

import io

import pytest

from gitops_ctl.cli.commands.diff import build_diff_result, format_details
from gitops_ctl.cli.output import OutputFormat, write_result
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.kube.errors import ServerRefused
from gitops_ctl.sync.desired.build import SyncScope
from gitops_ctl.sync.drift.diff import FieldDifference
from gitops_ctl.sync.explain.dry_run import build_rejected_item
from gitops_ctl.sync.explain.model import (
    CheckoutComparison,
    DiffAction,
    DiffItem,
    PrunePreview,
    build_compared_item,
    lacks_permissions,
    list_differences,
    list_held_items,
    sort_items,
)
from gitops_ctl.sync.model import DesiredState, HeldObject
from tests.support.sync.builders import OWNER, config_map, desired, entry, state_of

KEY = NamespacedName("team", "site")
NAME = ObjectId("", "ConfigMap", "lab", "a")
LIVE: JsonObject = {
    "apiVersion": "v1",
    "kind": "ConfigMap",
    "metadata": {"name": "a", "uid": "1"},
    "data": {"key": "1"},
}


def item(action: DiffAction, name: str = "a", **more: object) -> DiffItem:
    return DiffItem(ObjectId("", "ConfigMap", "lab", name), action, **more)  # type: ignore[arg-type]


def test_an_object_that_is_not_there_is_created_one_that_differs_is_changed_the_rest_is_the_same() -> None:
    expected = desired()
    assert build_compared_item(expected, None, LIVE).action is DiffAction.CREATE
    assert build_compared_item(expected, LIVE, LIVE).action is DiffAction.SAME
    changed = build_compared_item(expected, LIVE, {**LIVE, "data": {"key": "2"}})
    assert (changed.action, changed.changes) == (DiffAction.CHANGE, (FieldDifference("/data/key", "1", "2"),))
    assert changed.location == "site.yaml:2"


def test_the_marks_that_name_an_introducer_are_no_difference() -> None:
    marks: JsonObject = {
        "gitops-ctl.dev/introduced-by": "consent=a",
        "gitops-ctl.dev/introduced-commit": "consent=c",
        "x": "y",
    }
    live: JsonObject = {**LIVE, "metadata": {"name": "a", "annotations": marks}}
    assert list_differences(live, {**LIVE, "metadata": {"name": "a", "annotations": {"x": "y"}}}) == ()


def test_a_secret_shows_which_keys_differ_and_no_value() -> None:
    live: JsonObject = {"apiVersion": "v1", "kind": "Secret", "metadata": {}, "data": {"same": "b25l", "other": "b25l"}}
    result = list_differences(live, {**live, "data": {"same": "b25l", "other": "dHdv", "new": "dHdv"}})
    assert sorted(change.pointer for change in result) == ["/data/new", "/data/other"]
    assert "b25l" not in repr(result)
    assert "dHdv" not in repr(result)


def test_members_with_secret_names_show_that_they_differ_and_no_value() -> None:
    live: JsonObject = {"apiVersion": "lab.example.net/v1", "kind": "Port", "metadata": {}, "spec": {"password": "one"}}
    (result,) = list_differences(live, {**live, "spec": {"password": "two"}})
    assert (result.pointer, result.live, result.desired) == ("/spec/password", REDACTED, REDACTED)


def test_what_kubectl_keeps_of_the_object_is_not_shown() -> None:
    name = "kubectl.kubernetes.io/last-applied-configuration"
    live: JsonObject = {"kind": "Secret", "metadata": {"annotations": {name: "one", "x": "y"}}}
    (result,) = list_differences(live, {"kind": "Secret", "metadata": {"annotations": {name: "two", "x": "y"}}})
    assert (result.live, result.desired) == (REDACTED, REDACTED)


def test_status_and_server_metadata_are_no_difference() -> None:
    live: JsonObject = {**LIVE, "status": {"phase": "Bound"}}
    assert list_differences(live, {**LIVE, "metadata": {"name": "a", "uid": "2", "resourceVersion": "9"}}) == ()


def test_objects_of_a_file_that_cannot_be_read_are_held_with_the_reason_of_the_file() -> None:
    known = desired()
    broken = HeldObject(ObjectId("", "File", "", "site.yaml"), ErrorCode.YAML_SYNTAX, "no YAML", "site.yaml", 3)
    state = DesiredState({}, broken_files={"site.yaml": broken}, complete=False)
    (result,) = list_held_items(state, {known.id: entry(known)})
    assert (result.object, result.action, result.reason, result.location) == (
        NAME,
        DiffAction.HELD,
        "DocumentInvalid",
        "site.yaml:3",
    )


def test_hold_unit_holds_everything_while_one_document_has_an_error() -> None:
    text = config_map("a") + config_map("b", annotations={"gitops-ctl.dev/apply": "Nonsense"})
    state = state_of(text, unit=SyncScope(OWNER, hold_all=True))
    assert {result.object.name: result.reason for result in list_held_items(state, {})} == {
        "a": "ObjectsHeld",
        "b": "DocumentInvalid",
    }


def test_mode_ignore_and_ignored_files_are_kept() -> None:
    hidden = ObjectId("", "ConfigMap", "lab", "h")
    state = state_of(config_map(annotations={"gitops-ctl.dev/apply": "Ignore"}), hidden_ids=[hidden])
    memory = {hidden: entry(desired(config_map("h")))}
    assert [(result.object.name, result.action) for result in list_held_items(state, memory)] == [
        ("a", DiffAction.KEPT),
        ("h", DiffAction.KEPT),
    ]


@pytest.mark.parametrize(
    ("actions", "blocked", "code"),
    [
        ([], "", 0),
        ([DiffAction.SAME, DiffAction.KEPT], "", 0),
        ([DiffAction.SAME, DiffAction.CREATE], "", 2),
        ([DiffAction.CHANGE], "", 2),
        ([DiffAction.RECREATE], "", 2),
        ([DiffAction.PRUNE, DiffAction.HELD], "", 2),
        ([DiffAction.HELD], "", 1),
        ([DiffAction.UNKNOWN], "", 1),
        ([DiffAction.KEPT], "no document is left", 1),
    ],
)
def test_exit_codes(actions: list[DiffAction], blocked: str, code: int) -> None:
    result = CheckoutComparison(KEY, tuple(map(item, actions)), PrunePreview(blocked=blocked))
    assert result.exit_code == code


def test_a_missing_right_of_the_person_is_reported_apart_from_what_a_sync_meets() -> None:
    unknown = item(DiffAction.UNKNOWN, reason=ErrorCode.FORBIDDEN.reason)
    assert lacks_permissions(CheckoutComparison(KEY, (item(DiffAction.SAME), unknown)))
    held = item(DiffAction.HELD, reason=ErrorCode.FORBIDDEN.reason)
    assert not lacks_permissions(CheckoutComparison(KEY, (held, item(DiffAction.UNKNOWN, reason="DependencyNotReady"))))


def test_what_changes_comes_first_then_what_waits() -> None:
    result = sort_items(
        [item(DiffAction.SAME), item(DiffAction.HELD), item(DiffAction.CREATE, "b"), item(DiffAction.CREATE, "a")]
    )
    assert [(item.action.value, item.object.name) for item in result] == [
        ("create", "a"),
        ("create", "b"),
        ("held", "a"),
        ("same", "a"),
    ]


SHOWN = CheckoutComparison(
    KEY,
    sort_items(
        [
            item(DiffAction.CHANGE, "a", file="a.yaml", line=2, changes=(FieldDifference("/data/key", None, "1"),)),
            item(
                DiffAction.HELD,
                "b",
                file="b.yaml",
                line=7,
                reason="FieldConflict",
                message="would take .data of kubectl",
            ),
            item(DiffAction.PRUNE, "c"),
            item(DiffAction.SAME, "d", file="d.yaml", line=1),
        ]
    ),
    PrunePreview((), "sha256:" + "0" * 64, ""),
)


def test_the_text_for_people() -> None:
    stream = io.StringIO()
    write_result(build_diff_result(SHOWN), form=OutputFormat.TABLE, stream=stream)
    assert stream.getvalue() + "\n".join(format_details(SHOWN)) == (
        "ACTION   OBJECT            PLACE      REASON\n"
        "change   ConfigMap/lab/a   a.yaml:2\n"
        "prune    ConfigMap/lab/c\n"
        "held     ConfigMap/lab/b   b.yaml:7   FieldConflict: would take .data of kubectl\n"
        "\n"
        "ConfigMap/lab/a\n"
        "  /data/key: (nothing) -> '1'\n"
        "\n"
        f"set to prune: sha256:{'0' * 64}\n"
        "\n"
        "team/site: 1 change, 1 prune, 1 held, 1 same"
    )


@pytest.mark.parametrize("kind", ["IOSXEConfig", "IOSXRConfig"])
def test_a_comparison_with_device_configurations_names_the_commands_for_the_devices(kind) -> None:
    config = DiffItem(ObjectId("config.cisco.vk", kind, "lab", "core-1"), DiffAction.SAME)
    *notes, totals = format_details(CheckoutComparison(KEY, (config,)))
    assert any("`gitops-ctl plan`" in note for note in notes)
    assert totals == "team/site: 1 same"


def test_names_are_those_of_what_changes() -> None:
    assert build_diff_result(SHOWN).names == ("ConfigMap/lab/a", "ConfigMap/lab/c")


def test_the_data_for_programs() -> None:
    data = build_diff_result(SHOWN).data
    assert data["counts"] == {"change": 1, "prune": 1, "held": 1, "same": 1}
    assert data["prune"] == {"digest": "sha256:" + "0" * 64, "blocked": ""}
    assert data["items"][0] == {  # type: ignore[index]
        "action": "change",
        "object": "ConfigMap/lab/a",
        "file": "a.yaml",
        "line": 2,
        "reason": "",
        "message": "",
        "changes": [{"pointer": "/data/key", "live": None, "wanted": "1"}],
    }


@pytest.mark.parametrize(
    ("policy", "as_sync", "action"),
    [("gitops-ctl-owner-marks", False, "unknown"), ("gitops-ctl-owner-marks", True, "held"), ("other", False, "held")],
)
def test_what_our_policies_refuse_to_a_user_is_not_known_of_the_sync(policy: str, as_sync: bool, action: str) -> None:
    error = ServerRefused(f"ValidatingAdmissionPolicy '{policy}' with binding '{policy}' denied request", status=403)
    assert build_rejected_item(desired(), error, as_sync=as_sync).action == action
