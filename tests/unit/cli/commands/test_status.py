"""The output of `status` and `explain`, and object references on the command line."""

import json
import socket
from contextlib import nullcontext
from datetime import UTC, datetime
from pathlib import Path
from unittest.mock import AsyncMock, Mock

import pytest

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.view import view_as
from gitops_ctl.cli import main
from gitops_ctl.cli.checkout_options import open_renderer
from gitops_ctl.cli.commands.explain import _resolve_namespace
from gitops_ctl.cli.commands.status import _print_table, _run_status
from gitops_ctl.cli.connection import ClusterTarget
from gitops_ctl.cli.kinds import GIT_SOURCE, SYNC, parse_object_ref
from gitops_ctl.cli.output import OutputFormat
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.jobs.registry import get_description
from gitops_ctl.jobs.repository import READY_BY_RESOLVED_FILES, summarize_object
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.sync.status import SyncOutcome, build_status
from gitops_ctl.trust.attribution.declared import SyncOwner, find_declared_document, parse_owner
from gitops_ctl.workflows.checkout.origin import describe_origin
from gitops_ctl.workflows.status import ownership
from gitops_ctl.workflows.status.ownership import get_last_apply_time
from tests.support.cluster.controllers import config_map
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.sync.builders import documents

pytestmark = pytest.mark.ci

READY: JsonObject = {
    "type": "Ready",
    "status": "False",
    "reason": "ObjectsHeld",
    "message": "1 held",
    "lastTransitionTime": "2026-11-30T08:00:00Z",
}
SYNC_TREE: JsonObject = {
    "metadata": {"name": "site", "namespace": "team"},
    "status": {
        "conditions": [READY],
        "lastAppliedRevision": "b" * 40,
        "counts": {"held": 60, "drifted": 1},
        "held": [
            {
                "object": "ConfigMap/lab/a",
                "reason": "FieldConflict",
                "message": "would take .data",
                "file": "a.yaml",
                "line": 3,
            }
        ],
        "drift": [
            {"object": "ConfigMap/lab/b", "change": "Changed", "manager": "kubectl", "pointers": ["/data/x", "/data/y"]}
        ],
    },
}
SOURCE_TREE: JsonObject = {
    "metadata": {"name": "network", "namespace": "team"},
    "status": {
        "conditions": [{**READY, "reason": "Unsigned", "message": "commit c"}],
        "accepted": {"revision": "a" * 40},
        "rejected": {"commit": "c" * 40, "reason": "Unsigned", "path": "", "hint": "sign the commit and push again"},
    },
}


@pytest.mark.parametrize(
    ("sync", "form", "kinds"),
    [
        ({}, OutputFormat.TABLE, ["repository", "device"]),
        ({"ready": "False"}, OutputFormat.TABLE, ["repository", "repository", "device"]),
        ({"revision": "older"}, OutputFormat.TABLE, ["repository", "repository", "device"]),
        ({"namespace": "other"}, OutputFormat.TABLE, ["GitSource", "Sync", "IOSXEConfig"]),
        ({}, OutputFormat.WIDE, ["GitSource", "Sync", "IOSXEConfig"]),
    ],
)
def test_one_repository_of_devices_is_shown_without_kubernetes_kinds(
    capsys: pytest.CaptureFixture[str], sync: JsonObject, form: OutputFormat, kinds: list[str]
) -> None:
    row = {"namespace": "network", "name": "main", "ready": "True", "revision": "newest"}
    items = [{**row, "kind": "GitSource"}, {**row, "kind": "Sync", **sync}, {**row, "kind": "IOSXEConfig"}]
    _print_table(items, form=form, repaint=False)
    assert [line.split()[0] for line in capsys.readouterr().out.splitlines()[1:]] == kinds


def test_the_text_for_people(capsys: pytest.CaptureFixture[str]) -> None:
    _print_table(
        [summarize_object(GIT_SOURCE.resource, SOURCE_TREE), summarize_object(SYNC.resource, SYNC_TREE)],
        form=OutputFormat.TABLE,
        repaint=False,
    )
    assert capsys.readouterr().out == (
        "KIND        NAMESPACE   NAME      READY   REASON        REVISION       SINCE                  MESSAGE\n"
        "GitSource   team        network   False   Unsigned      aaaaaaaaaaaa   2026-11-30T08:00:00Z   commit c\n"
        "Sync        team        site      False   ObjectsHeld   bbbbbbbbbbbb   2026-11-30T08:00:00Z   1 held\n"
        "\n"
        "GitSource/team/network: rejected commit cccccccccccc\n"
        "  reason: Unsigned\n"
        "  hint:   sign the commit and push again\n"
        "\n"
        "Sync/team/site: 60 held\n"
        "  ConfigMap/lab/a (a.yaml:3): FieldConflict: would take .data\n"
        "  and 59 more; run `gitops-ctl diff` in a checkout to list all\n"
        "\n"
        "Sync/team/site: 1 drifted\n"
        "  ConfigMap/lab/b: Changed by kubectl /data/x, /data/y\n"
    )


def test_nothing_to_show_is_reported_and_not_only_an_empty_table(capsys: pytest.CaptureFixture[str]) -> None:
    _print_table([], form=OutputFormat.TABLE, repaint=False)
    assert "no GitSources or Syncs" in capsys.readouterr().err


def test_a_server_that_does_not_answer_is_named_with_what_to_do(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        server = f"https://127.0.0.1:{closed.getsockname()[1]}"
        cluster = {"name": "a", "cluster": {"server": server}}
        obj = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [cluster],
            "users": [{"name": "a", "user": {"token": "none"}}],
            "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
            "current-context": "a",
        }
        (tmp_path / "kubeconfig").write_text(json.dumps(obj))
        assert main.run(["status", "--kubeconfig", str(tmp_path / "kubeconfig")]) == 1
    text = capsys.readouterr().err
    assert text.startswith("error GC2012 cluster-unreachable\n")
    assert server in text
    assert "gitops-ctl up" in text


def test_an_object_without_a_status_is_not_known_to_be_ready() -> None:
    summary = summarize_object(SYNC.resource, {"metadata": {"name": "new", "namespace": "team"}})
    assert (summary["ready"], summary["reason"], summary["revision"]) == ("Unknown", "", "")


NAME = ObjectId("", "ConfigMap", "lab", "a")


def marked(mark: str) -> JsonObject:
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"namespace": "lab", "name": "a", "annotations": {"gitops-ctl.dev/owner-id": mark}},
    }


@pytest.mark.parametrize(
    ("mark", "owner"),
    [
        ("uid/team/network/site:/ConfigMap:lab/a", SyncOwner("uid", "team", "network", "site")),
        ("uid/team/network/site:/ConfigMap:lab/b", None),
        ("team/network/site:/ConfigMap:lab/a", None),
        ("", None),
    ],
    ids=["ours", "of-another-object", "too-short", "none"],
)
def test_the_owner_is_read_from_a_mark_that_names_the_object_itself(mark: str, owner: SyncOwner | None) -> None:
    assert parse_owner(marked(mark)) == owner


def test_the_last_apply_is_ours() -> None:
    fields: list[JsonObject] = [
        {"manager": "gitops-ctl", "operation": "Apply", "time": "2026-11-30T08:00:00Z"},
        {"manager": "gitops-ctl", "operation": "Update", "time": "2026-11-30T09:00:00Z"},
        {"manager": "kubectl", "operation": "Apply", "time": "2026-11-30T10:00:00Z"},
    ]
    assert get_last_apply_time({"metadata": {"managedFields": fields}}) == "2026-11-30T08:00:00Z"
    assert get_last_apply_time({}) == ""


def test_a_document_without_a_namespace_is_that_of_the_target_namespace() -> None:
    result = documents("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n")
    (document,) = result.documents
    assert find_declared_document(result, NAME, target="lab") is document
    assert find_declared_document(result, NAME, target="other") is None
    named = documents("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, namespace: lab}\n")
    assert find_declared_document(named, NAME, target="") is named.documents[0]


@pytest.mark.parametrize(
    ("group", "kind", "is_found"),
    [("storage.k8s.io", "StorageClass", True), ("ichor.maesh.dev", "TalosCluster", False)],
)
def test_a_stray_namespace_hides_only_documents_of_our_own_kinds(group: str, kind: str, is_found: bool) -> None:
    result = documents(f"apiVersion: {group}/v1\nkind: {kind}\nmetadata: {{name: a, namespace: lab}}\n")
    assert find_declared_document(result, ObjectId(group, kind, "", "a"), target="") is (
        result.documents[0] if is_found else None
    )


@pytest.mark.parametrize(("text", "kind"), [("gsrc/a", GIT_SOURCE), ("GitSource/a", GIT_SOURCE), ("gsync/a", SYNC)])
def test_our_kinds_have_short_names(text: str, kind: object) -> None:
    named = parse_object_ref(text, namespace="team")
    assert (named.kind, named.namespace, named.name) == (kind, "team", "a")


@pytest.mark.parametrize("text", ["a", "gsrc/", "gsrc/a/b", "deployment/a"])
def test_another_form_of_a_name_is_rejected(text: str) -> None:
    with pytest.raises(Refused, match="is not <kind>/<name>"):
        parse_object_ref(text, namespace="team")


def test_a_name_needs_a_namespace() -> None:
    with pytest.raises(Refused, match="a namespace is required"):
        parse_object_ref("gsrc/a", namespace="")


@pytest.mark.parametrize("what", ["GC1003", "gc1003", "duplicate-key"])
def test_explain_knows_every_code_by_number_and_by_slug(what: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main.run(["explain", what]) == 0
    code = ErrorCode.DUPLICATE_KEY
    facts, explanation = capsys.readouterr().out.split("\n\n")
    assert (
        facts == f"FACT     VALUE\ncode     GC1003\nslug     duplicate-key\nreason   {code.reason}\nfix      {code.fix}"
    )
    assert explanation.split()[-1] == "docs/errors/GC1003.md"


def describe_state(sync, object_id):
    return ownership._describe_state(view_as(Sync, sync), str(object_id))


def test_explain_reports_when_a_status_lists_a_part_of_what_is_held_and_how_many_fields_differ() -> None:
    drifted = {
        "object": "ConfigMap/lab/b",
        "change": "Changed",
        "pointers": ["/data/x"],
        "more": 7,
        "manager": "kubectl",
    }
    obj: JsonObject = {"status": {"counts": {"held": 60}, "held": [{"object": "ConfigMap/lab/a"}], "drift": [drifted]}}
    other = ObjectId("", "ConfigMap", "lab", "c")
    assert describe_state(obj, other) == {
        "drift": "none reported",
        "held": "unknown: the status lists only 1 of 60 held objects",
    }
    assert describe_state(obj, ObjectId("", "ConfigMap", "lab", "b")) == {
        "drift": "Changed /data/x and 7 more fields kubectl"
    }
    assert describe_state({"status": {"counts": {"held": 0}}}, other) == {"drift": "none reported"}


def test_explain_reports_why_an_object_is_kept() -> None:
    outcome = SyncOutcome(complete=True, kept={NAME: "marked", ObjectId.parse("ConfigMap/lab/z"): "in use"})
    sync = {"status": build_status(outcome, name="site", previous={}, generation=1, now=datetime.now(UTC))}
    assert describe_state(sync, NAME)["kept"] == f"{NAME}: marked"
    assert "kept" not in describe_state(sync, ObjectId.parse("ConfigMap/lab/other"))


@pytest.mark.parametrize(("observed", "ready"), [(1, "Unknown"), (2, "True")])
def test_ready_counts_only_when_it_was_reported_of_the_present_spec(observed: int, ready: str) -> None:
    state: JsonObject = {"observedGeneration": observed, "conditions": [{**READY, "status": "True"}]}
    assert summarize_object(SYNC.resource, {"metadata": {"generation": 2}, "status": state})["ready"] == ready


@pytest.mark.parametrize("form", [OutputFormat.TABLE, OutputFormat.NAME])
def test_foreign_text_moves_no_cursor_and_forges_no_line(
    form: OutputFormat, capsys: pytest.CaptureFixture[str]
) -> None:
    text = "a\x1b]0;title\x07\nforged"
    reported: JsonObject = {"message": text, "path": text, "pointers": [text]}
    item: JsonObject = {"kind": "Sync", "name": text, "rejected": reported, "held": [reported], "drift": [reported]}
    _print_table([item], form=form, repaint=False)
    lines = capsys.readouterr().out.split("\n")
    assert all(line.isprintable() and not line.startswith("forged") for line in lines)


def connect_to_nothing(_target):
    return nullcontext(Mock(config=ClusterConfig("https://gitops.example.net")))


async def test_a_watch_of_nothing_reports_it(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr("gitops_ctl.cli.commands.status.connect", connect_to_nothing)
    monkeypatch.setattr("gitops_ctl.cli.commands.status.fetch_status", AsyncMock(side_effect=[([], []), EOFError]))
    monkeypatch.setattr("gitops_ctl.cli.commands.status._REFRESH_S", 0)
    with pytest.raises(EOFError):
        await _run_status(ClusterTarget(None, None, ""), watch=True, form=OutputFormat.TABLE)
    assert "no GitSources or Syncs" in capsys.readouterr().err


@pytest.mark.parametrize(
    "line",
    [
        "suspend gsrc/main#x -n lab",
        "resume gsync/main?dryRun=All -n lab",
        "status -n ../lab",
        "rights .. -n lab",
        "proposal reopen a#b -n lab",
        "explain rollout lab/a#b",
        "explain ConfigMap/../a",
    ],
)
def test_a_name_that_would_lead_elsewhere_is_rejected(line: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main.run(line.split()) == 1
    assert "is not a valid" in capsys.readouterr().err


def test_explain_takes_the_namespace_of_the_option_where_the_kind_needs_one() -> None:
    bare = ObjectId.parse("ConfigMap/a")
    assert _resolve_namespace(bare, is_namespaced=True, namespace="lab") == NAME
    assert _resolve_namespace(NAME, is_namespaced=True, namespace="team") == NAME
    assert _resolve_namespace(bare, is_namespaced=False, namespace="lab") == bare
    with pytest.raises(Refused, match="a namespace is required"):
        _resolve_namespace(bare, is_namespaced=True, namespace="")
    with pytest.raises(Refused, match="is not a valid object reference"):
        _resolve_namespace(NAME, is_namespaced=False, namespace="")


def test_explain_reads_history_by_the_policy_path_and_from_the_root_of_the_source(tmp_path: Path) -> None:
    repo = RepoBuilder(tmp_path / "repo")
    repo.commit({"policy.yaml": "{}"})
    root = repo.commit({"site/a.yaml": config_map("a")})
    facts: JsonObject = {"path": "site", "targetNamespace": "lab", "policyPath": "policy.yaml", "root": root}
    result = describe_origin(repo.path, object_id=NAME, details=facts, policy_path="", open_renderer=open_renderer)
    assert result["history"] == f"unchanged since the root {root}"


@pytest.mark.parametrize(("reason", "code"), [("UpToDate", 0), ("CheckingResolvedFiles", 1), ("ResolvedFilesStale", 1)])
async def test_a_source_is_ready_only_once_its_resolved_files_are_known_to_be_current(
    monkeypatch, reason, code
) -> None:
    conditions = [{**READY, "status": READY_BY_RESOLVED_FILES.get(reason, "True"), "reason": reason}]
    item = get_description("GitSource").summarize({**SOURCE_TREE, "status": {"conditions": conditions}}, None)
    monkeypatch.setattr("gitops_ctl.cli.commands.status.connect", connect_to_nothing)
    monkeypatch.setattr("gitops_ctl.cli.commands.status.fetch_status", AsyncMock(return_value=([item], [])))
    monkeypatch.setattr("gitops_ctl.cli.commands.status.fetch_manager_hint", AsyncMock(return_value=""))
    monkeypatch.setattr("gitops_ctl.cli.commands.status._CHECK_WAIT_S", 0)
    assert await _run_status(ClusterTarget(None, None, ""), watch=False, form=OutputFormat.JSON) == code
