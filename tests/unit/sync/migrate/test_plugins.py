"""An Application with a plugin becomes a Sync that names it, and what the plugin would lack is reported."""

from typing import Any

import pytest
import yaml

from gitops_ctl.api.names import ENV_RENDER_PLUGINS
from gitops_ctl.cli.main import run
from tests.support.sync.migrate.checkouts import MigrateHarness, build_application, build_config_map
from tests.support.sync.render.inputs import install_plugin
from tools.migration.__main__ import Verdict, compare_checkout

pytestmark = pytest.mark.ci

SCRIPT = 'sed "s/value/$ARGOCD_ENV_TEXT-$PARAM_SIZE/" $(cat layers)'
PLUGIN = {
    "name": "tool",
    "env": [{"name": "TEXT", "value": "in-$ARGOCD_APP_NAMESPACE"}],
    "parameters": [{"name": "size", "string": "2"}],
}


def write_checkout(
    harness: MigrateHarness, script: str, files: Any = None, *, plugin: Any = PLUGIN, **spec: Any
) -> None:
    definition = {"generate": {"command": ["sh", "-c", script]}, **spec}
    harness.write(
        {
            "web.yaml": build_application("my.web", {"path": "web", "plugin": plugin}),
            "web/layers": "../base/map.yaml\n",
            "base/map.yaml": build_config_map("map"),
            "install/values.yaml": {"plugins": {"tool": definition} if script else {}},
            **(files or {}),
        }
    )


@pytest.mark.slow
def test_a_definition_in_git_is_carried_over_and_runs_only_once_it_is_installed(
    harness: MigrateHarness, monkeypatch: pytest.MonkeyPatch
) -> None:
    write_checkout(harness, SCRIPT)
    assert [result[0] for result in compare_checkout(harness.root, sources={})] == [Verdict.NO_PLUGIN]

    findings = harness.migrate().clusters[0].findings

    render = harness.read_specs()["my-web"]["render"]
    assert render["plugin"] == {**PLUGIN, "appName": "my.web", "inputs": ["base/map.yaml"], "env": {"TEXT": "in-shop"}}
    assert {item["kind"] for item in render["exclude"]} == {"Application", "ApplicationSet", "AppProject"}
    assert [item.severity for item in findings if "install plugin tool" in item.message] == ["todo"]
    monkeypatch.chdir(harness.root)
    monkeypatch.setenv(ENV_RENDER_PLUGINS, "")  # so that the flag's effect is undone
    assert run(["check", "--no-cache"]) == 1
    assert run(["--render-plugins", "gitops-ctl/_plugins", "check", "--no-cache"]) == 0
    assert [result[0] for result in compare_checkout(harness.root, sources={})] == [Verdict.EQUAL]


@pytest.mark.parametrize("script", ["exit 1", 'sed "s/value/$PASSWORD/" ../base/map.yaml'])
def test_an_installed_plugin_that_fails_or_lacks_a_variable_blocks(
    harness: MigrateHarness, monkeypatch: pytest.MonkeyPatch, script: str
) -> None:
    monkeypatch.setenv(ENV_RENDER_PLUGINS, str(install_plugin(harness.root.with_name("plugins"), script)))
    write_checkout(harness, "")
    assert [draft.is_blocked for draft in harness.migrate().clusters[0].drafts] == [True]


@pytest.mark.parametrize(
    ("script", "files", "severity", "word"),
    [
        ("curl -s $ARGOCD_ENV_TEXT", {}, "todo", "(curl)"),
        ("", {"web/flake.nix": '{ inputs.a.url = "github:example/a"; }'}, "todo", "(web/flake.nix)"),
        (
            "",
            {"web/helmfile.yaml": "repositories:\n- url: https://charts.example.net\n"},
            "todo",
            "(web/helmfile.yaml)",
        ),
        ("argocd-vault-plugin generate .", {}, "blocked", "vault"),
        ("", {"web/secret.txt": "password: <path:kv/web#password>"}, "blocked", "web/secret.txt"),
        ("A_B=1; echo $A_B $TOKEN $ARGOCD_APP_REVISION", {}, "blocked", "variables ARGOCD_APP_REVISION, TOKEN,"),
        ("envsubst < a.txt", {"web/a.txt": "${DOMAIN} ${ARGOCD_ENV_TEXT}"}, "blocked", "variables DOMAIN,"),
        ("", {"web/apps.txt": "kind: Application"}, "blocked", "Applications"),
    ],
)
def test_what_a_plugin_would_lack_is_reported(
    harness: MigrateHarness, script: str, files: Any, severity: str, word: str
) -> None:
    write_checkout(harness, script, files)
    assert [item.severity for item in harness.migrate().clusters[0].findings if word in item.message] == [severity]
    assert bool(harness.read_specs()) is (severity == "todo")


@pytest.mark.parametrize(
    ("discover", "is_found"),
    [
        ({"fileName": "./lay*"}, True),
        ({"find": {"glob": "**/layers"}}, True),
        ({"fileName": "map.yaml"}, False),
        ({"find": {"command": ["true"]}}, False),
    ],
)
def test_a_plugin_without_a_name_is_found_by_its_pattern(
    harness: MigrateHarness, discover: Any, is_found: bool
) -> None:
    write_checkout(harness, "cat *", plugin={}, discover=discover, version="v1")
    harness.migrate()
    names = [spec["render"]["plugin"]["name"] for spec in harness.read_specs().values()]
    written = [
        yaml.safe_load(file.read_text())["metadata"]["name"] for file in harness.root.glob("gitops-ctl/_plugins/*")
    ]
    assert names == written == (["tool-v1"] if is_found else [])
