"""`render`, `check` and the pull request check see the output of a Sync, not its input."""

import json
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
import yaml

from gitops_ctl.api.names import ENV_RENDER_PLUGINS
from gitops_ctl.app.controllers import PULL_CHECK_MODULE
from gitops_ctl.cli.main import run
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.sandbox.memory_budget import MemoryBudget
from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.git.source.checks.messages import format_comment
from gitops_ctl.git.source.checks.sandbox import CheckSandbox
from gitops_ctl.server.programs.renderers import locate_renderer
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.git.source.checks import CheckHarness
from tests.support.manual.examples import list_blocks
from tests.support.sync.render.inputs import (
    chart,
    config_map,
    install_plugin,
    kustomization,
    manifest,
    pack,
    patch,
    sync_document,
    template,
    write_files,
)

pytestmark = pytest.mark.slow

FILES = {
    "syncs/app.yaml": sync_document({"kustomize": {}}, targetNamespace="team"),
    "syncs/web.yaml": sync_document(
        {"helm": {"valuesFiles": ["values/web.yaml"]}}, name="web", path="web", targetNamespace="team"
    ),
    "app/kustomization.yaml": kustomization("../base", "secret.yaml"),
    "app/secret.yaml": manifest("Secret", "login", stringData={"password": "correct-horse"}),
    "base/kustomization.yaml": kustomization("map.yaml", namePrefix="base-"),
    "base/map.yaml": config_map("map", "y"),
    "values/web.yaml": "text: a\n",
    **chart("web", {"map.yaml": template("web", ".Values.text")}),
}


@pytest.fixture
def repo(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> RepoBuilder:
    builder = RepoBuilder(tmp_path / "repo")
    builder.commit(FILES)
    monkeypatch.chdir(builder.path)
    return builder


def check(capsys: pytest.CaptureFixture[str], *arguments: str) -> list[tuple[str, str]]:
    code = run(["check", "--no-cache", "-o", "json", *arguments])
    report = json.loads(capsys.readouterr().out)
    errors = [(item["code"], item["file"]) for item in report["problems"] if item["severity"] == "error"]
    assert code == bool(errors)
    return errors


def test_the_example_of_the_manual_prints_what_the_page_shows(tmp_path, monkeypatch, capsys):
    sync, inputs, console, *_ = list_blocks("reference/rendering.md")
    builder = RepoBuilder(tmp_path / "repo")
    builder.commit({"collector.yaml": sync, "apps/collector/kustomization.yaml": inputs, ".gitops-ctlignore": "apps/"})
    monkeypatch.chdir(builder.path)

    assert run(["render", "collector"]) == 0
    assert capsys.readouterr().out == console.partition("$ gitops-ctl render collector\n")[2]


def test_render_prints_the_objects_of_the_work_tree_or_a_commit(
    repo: RepoBuilder, capsys: pytest.CaptureFixture[str]
) -> None:
    def render(*arguments: str) -> list[Any]:
        assert run(["render", *arguments]) == 0
        return list(yaml.safe_load_all(capsys.readouterr().out))

    repo.write("values/web.yaml", "text: b\n")
    assert [render("web", *more)[0]["data"] for more in ([], ["--revision", "HEAD"])] == [
        {"value": "b"},
        {"value": "a"},
    ]
    assert "correct-horse" not in str(render("app"))
    assert "correct-horse" in str(render("syncs/app.yaml:app", "--show-secrets"))
    assert render("syncs/web.yaml") == render("web")
    assert (run(["render"]), run(["render", "missing"])) == (1, 1)
    assert run(["render", "app"]) == 0
    assert 'value: "y"' in capsys.readouterr().out


def test_check_validates_the_output_in_place_of_the_input(
    repo: RepoBuilder, capsys: pytest.CaptureFixture[str]
) -> None:
    assert check(capsys) == []
    repo.write("base/kustomization.yaml", kustomization("map.yaml", patches=[patch("ConfigMap", "/dta", {})]))
    assert check(capsys, "--changed") == [("GC1015", "syncs/app.yaml")]
    repo.write("base/kustomization.yaml", kustomization("missing.yaml"))
    assert check(capsys, "base/kustomization.yaml") == [("GC1050", "syncs/app.yaml")]


@pytest.mark.ci
def test_check_reports_only_the_mistake_in_an_invalid_sync(
    repo: RepoBuilder, capsys: pytest.CaptureFixture[str]
) -> None:
    files = {
        "syncs/own.yaml": sync_document({"kustomize": {}}, name="own", path="own", interval="1d"),
        "own/secret.yaml": manifest("Secret", "own", sops={"mac": "ENC[AES256_GCM,data:AA==]", "version": "3.9.0"}),
    }
    write_files(repo.path, files)
    assert check(capsys) == [("GC1015", "syncs/own.yaml")]


@pytest.mark.ci
def test_check_reports_input_that_a_plain_sync_reads_too(repo: RepoBuilder, capsys: pytest.CaptureFixture[str]) -> None:
    repo.write("syncs/plain.yaml", sync_document(None, name="plain", path="base", targetNamespace="team"))
    assert check(capsys) == [("GC1010", "base/kustomization.yaml"), ("GC1010", "base/map.yaml")]


@pytest.mark.ci
def test_check_rejects_a_null_in_inline_values_and_skips_another_repositorys_sync(
    repo: RepoBuilder, capsys: pytest.CaptureFixture[str]
) -> None:
    files = {
        "syncs/web.yaml": sync_document({"helm": {"values": {"text": None}}}, name="web", path="web"),
        "syncs/other.yaml": sync_document({"kustomize": {}}, name="other", path="elsewhere"),
        "values/web.yaml": "",
    }
    write_files(repo.path, files)
    assert check(capsys) == [("GC1050", "syncs/web.yaml")]


@pytest.fixture
def pulls(tmp_path: Path) -> CheckHarness:
    harness = CheckHarness.make(tmp_path)
    harness.accept(FILES)
    return harness


def list_programs() -> dict[str, str]:
    return {name: str(locate_renderer(name)) for name in ("kustomize", "helm")}


async def test_a_pull_request_renders_within_the_budget_and_lists_what_it_changes(pulls: CheckHarness) -> None:
    files = {"values/web.yaml": "text: b\n", "base/kustomization.yaml": kustomization("map.yaml", namePrefix="new-")}
    head = pulls.head(files, signer=pulls.team["ann"])
    budget = MemoryBudget(-1)  # every run has to give way, and is repeated with priority
    sandbox = CheckSandbox(PULL_CHECK_MODULE, list_programs=list_programs, connect_budget=budget.connect)
    with mock.patch.object(budget, "enter", wraps=budget.enter) as enter:
        report = await sandbox.check(pulls.order(head))
    assert [call.kwargs["has_priority"] for call in enter.call_args_list] == [False, True] * 4
    assert report.findings == ()
    touched = [(item.action, item.object.rpartition("/")[2]) for item in report.touched]
    assert touched == [("removed", "base-map"), ("added", "new-map"), ("changed", "web")]
    assert "new-map" in format_comment(report, head=head, base_branch="main")


def test_a_pull_request_gets_the_programs_message_and_fetches_nothing(pulls: CheckHarness, tmp_path: Path) -> None:
    def list_findings(files: dict[str, str], **members: Any) -> list[tuple[str, str]]:
        head = pulls.head(files, signer=pulls.team["ann"])
        report = check_pull(pulls.order(head, programs=list_programs(), remotes=str(tmp_path), **members))
        return [(item.severity, item.code[:6]) for item in report.findings]

    assert list_findings({"web/templates/map.yaml": "{{ fail `broken` }}"}) == [("error", "GC1050")]
    archive = pack(chart("remote", {"map.yaml": template("remote", "1")}))
    pin = {
        "repository": "https://charts.invalid",
        "name": "remote",
        "version": "1.0.0",
        "digest": digest_bytes(archive),
    }
    added = {
        "syncs/remote.yaml": sync_document({"helm": {"chart": pin}}, name="remote", path="", targetNamespace="team")
    }
    assert list_findings(added) == [("warning", "GC3013")]
    (tmp_path / "demo").mkdir()
    (tmp_path / "demo" / pin["digest"].replace(":", "-")).write_bytes(archive)
    assert list_findings(added) == []
    assert list_findings(added, is_fork=True) == [("warning", "GC3013")]


@pytest.mark.ci
def test_a_pull_request_runs_no_plugin_and_says_so(
    pulls: CheckHarness, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv(ENV_RENDER_PLUGINS, str(install_plugin(tmp_path / "plugins", "cat map.yaml")))
    sync = sync_document({"plugin": {"name": "tool"}}, name="tool", path="tool", targetNamespace="team")
    pulls.accept({"syncs/tool.yaml": sync, "tool/map.yaml": config_map("tool")})
    report = check_pull(pulls.order(pulls.head({"tool/map.yaml": config_map("tool", "2")}, signer=pulls.team["ann"])))
    assert ([(item.severity, item.code[:6]) for item in report.findings], report.touched) == (
        [("warning", "GC3013")],
        (),
    )


def test_a_pull_request_lists_the_unchanged_hooks_that_its_merge_runs(pulls: CheckHarness) -> None:
    events = ("pre-install", "pre-upgrade", "pre-delete")
    files = {f"web/templates/{name}.yaml": config_map(name, annotations={"helm.sh/hook": name}) for name in events}
    render = {"helm": {"valuesFiles": ["values/web.yaml"]}, "hooks": "Run"}
    pulls.accept(files | {"syncs/web.yaml": sync_document(render, name="web", path="web", targetNamespace="team")})
    head = pulls.head({"values/web.yaml": "text: b\n"}, signer=pulls.team["ann"])
    report = check_pull(pulls.order(head, programs=list_programs()))
    touched = [(item.action, item.object.rpartition("/")[2]) for item in report.touched]
    assert (touched, report.findings) == ([("changed", "web"), ("run", "pre-upgrade")], ())
    assert "pre-upgrade" in format_comment(report, head=head, base_branch="main")
