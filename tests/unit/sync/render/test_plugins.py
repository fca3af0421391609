"""Render plugins: what they get, what they cannot reach, and how they fail."""

import json
import select
import subprocess
from base64 import b64decode
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.names import ENV_RENDER_PLUGINS
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.sandbox import confinement
from gitops_ctl.core.sandbox.limits import ProgramLimits
from gitops_ctl.core.sandbox.memory_budget import MemoryBudget
from gitops_ctl.core.system.linux import pidfd_open
from gitops_ctl.server.programs.renderers import locate_renderer
from gitops_ctl.sync.render.plugins import PluginMissing
from gitops_ctl.sync.render.programs import Programs
from gitops_ctl.sync.render.remotes import RemoteStore
from gitops_ctl.sync.render.renderer import Rendered, SyncRenderer
from gitops_ctl.sync.render.trees import WorkTree
from tests.support.sync.render.inputs import (
    chart,
    config_map,
    get_values,
    install_plugin,
    kustomization,
    make_sync,
    manifest,
    template,
    write_files,
)

pytestmark = pytest.mark.slow

MIB = 2**20
AS_OBJECT = (
    " | { echo '{apiVersion: v1, kind: ConfigMap, metadata: {name: out}, data: {value: \"'$(base64 -w0)'\"}}'; }"
)


@dataclass
class PluginHarness:
    root: Path
    renderer: SyncRenderer = field(default_factory=lambda: SyncRenderer(Programs(locate_renderer)))

    def install(self, script: str, **spec: Any) -> None:
        install_plugin(self.root / "plugins", script, **spec)

    def render(self, files: Mapping[str, str] | None = None, **options: Any) -> Rendered:
        write_files(self.root / "repo", {"app/map.yaml": config_map("map"), **(files or {})})
        sync = make_sync({"plugin": {"name": "tool", **options}}, targetNamespace="team")
        remotes = RemoteStore(self.root / "remotes", is_offline=True)
        return self.renderer.render(sync, WorkTree(self.root / "repo"), remotes=remotes)

    def capture(self, script: str, files: Mapping[str, str] | None = None, **options: Any) -> list[str]:
        """Return the lines that a script prints in a plugin."""
        self.install(f"({script}){AS_OBJECT}")
        return b64decode(get_values(self.render(files, **options).documents)["out"]).decode().splitlines()

    def fail(self, files: Mapping[str, str] | None = None, **options: Any) -> Refused:
        with pytest.raises(Refused) as caught:
            self.render(files, **options)
        assert caught.value.code is ErrorCode.RENDER_FAILED
        return caught.value


@pytest.fixture
def harness(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> PluginHarness:
    monkeypatch.setenv(ENV_RENDER_PLUGINS, str(tmp_path / "plugins"))
    return PluginHarness(tmp_path)


def test_a_plugin_gets_the_variables_of_argo_cd_and_none_of_the_manager(harness: PluginHarness) -> None:
    parameters = [
        {"name": "a-b", "string": ""},
        {"array": ["x", "y"], "name": "files"},
        {"map": {"image.tag": "v1"}, "name": "set"},
    ]
    lines = harness.capture(
        "env | grep -Ev '^(PATH|HOME|TMPDIR|PWD|SHLVL|_)='", env={"PATH": "$X"}, parameters=parameters
    )
    variables = dict(line.split("=", 1) for line in lines)
    assert json.loads(variables.pop("ARGOCD_APP_PARAMETERS")) == parameters
    assert variables == {
        "ARGOCD_APP_NAME": "app",
        "ARGOCD_APP_NAMESPACE": "team",
        "ARGOCD_APP_SOURCE_PATH": "app",
        "ARGOCD_ENV_PATH": "$X",
        "KUBE_VERSION": "1.36.0",
        "KUBE_API_VERSIONS": "",
        "LC_ALL": "C.UTF-8",
        "PARAM_A_B": "",
        "PARAM_FILES_0": "x",
        "PARAM_FILES_1": "y",
        "PARAM_SET_IMAGE_TAG": "v1",
    }


def test_init_and_generate_share_a_fresh_copy_and_have_helm_and_kustomize(harness: PluginHarness) -> None:
    harness.renderer = SyncRenderer(Programs(locate_renderer, budget=MemoryBudget(-1)))  # every run is repeated
    init = {"command": ["sh", "-c", "echo noise; test ! -e all.yaml && helm template . > all.yaml"]}
    harness.install("kustomize build", init=init)
    files = chart("app", {"a.yaml": template("web", ".Capabilities.KubeVersion.Version")})
    rendered = harness.render({**files, "app/kustomization.yaml": kustomization("all.yaml", namePrefix="new-")})
    assert get_values(rendered.documents) == {"new-web": "v1.36.0"}
    assert not (harness.root / "repo/app/all.yaml").exists()


def test_the_inputs_are_exactly_the_files_that_a_plugin_can_read(harness: PluginHarness) -> None:
    files = dict.fromkeys(("app/.hidden", "lib/deep/a", "one/b", "one/c", "other/d"), "text")
    inputs = ["lib", "one/b"]
    seen = harness.capture("cd ..; find * -type f | sort", files, inputs=inputs)
    assert (
        seen
        == sorted(harness.render(inputs=inputs).inputs.files)
        == ["app/.hidden", "app/map.yaml", "lib/deep/a", "one/b"]
    )
    harness.render({"other/d": "changed"}, inputs=inputs)
    assert harness.renderer.renders == 1
    assert "gone" in harness.fail(inputs=["gone"]).message


def test_a_plugin_reaches_no_file_process_or_socket_outside_its_copy(harness: PluginHarness) -> None:
    token = harness.root / "token"
    token.write_text("private")
    mode = token.stat().st_mode
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as other:
        attempts = {
            "own": "echo a > b; perl -e 'socketpair(A, B, 1, 1, 0) or die'; prlimit --nofile=99 true",
            "read": f"cat {token}",
            "write": f"echo a > {token}",
            "install": f"echo a > {harness.root}/plugins/new.yaml",
            "environment": f"cat /proc/{other.pid}/environ",
            "signal": f"kill -0 {other.pid}",
            "limit": f"prlimit --pid {other.pid} --nofile=99",
            "socket": "perl -e 'socket(A, 2, 1, 0) or die'",
            "datagram": "perl -e 'socketpair(A, B, 1, 2, 0) or die'",
        }
        script = "".join(
            f"(set -e; {line}) > /dev/null; [ $? = 0 ] && echo {name}; " for name, line in attempts.items()
        )
        assert harness.capture(f"{script} chmod 777 {token}") == ["own"]
    assert (token.read_text(), token.stat().st_mode) == ("private", mode)


def test_no_process_outlives_a_plugin(harness: PluginHarness) -> None:
    harness.install("setsid sleep 600 > /dev/null 2>&1 & echo $! >&2; exit 1")
    pid = int(harness.fail().message.split()[3])
    with suppress(ProcessLookupError), open(pidfd_open(pid), "rb") as process:
        assert select.select([process], [], [], 30)[0]


@pytest.mark.parametrize(
    ("script", "limits", "word"),
    [
        ("exec >&- 2>&-; sleep 600", {"timeout_s": 0.5}, "0.5 s"),
        ("for i in 1 2 3 4; do perl -e '$a = 1 x 2e7; sleep 600' & done; wait", {"memory_bytes": 96 * MIB}, "96 MiB"),
        ("for i in $(seq 40); do sleep 600 & done; wait", {"memory_bytes": 96 * MIB}, "96 MiB"),
        ("for i in 1 2 3; do head -c 900000 /dev/urandom > $i; done; sleep 600", {"disk_bytes": MIB}, "1 MiB"),
        ("missing | cat", {}, "no object"),
        ("echo '# no kind here'", {}, "no object"),
        ("sed s/map/$(od -An -N8 -tx8 /dev/urandom | tr -d ' ')/ map.yaml", {}, "different objects"),
        ("cat map.yaml; exit 3", {}, "code 3"),
    ],
)
def test_a_plugin_that_fails_or_exceeds_a_limit_renders_nothing(
    harness: PluginHarness, script: str, limits: Any, word: str
) -> None:
    harness.renderer = SyncRenderer(Programs(locate_renderer, ProgramLimits(**limits)))
    harness.install(script)
    assert word in harness.fail().message


def test_an_error_does_not_quote_a_secret_that_the_plugin_removed(harness: PluginHarness) -> None:
    harness.install("cat secret.yaml >&2; rm secret.yaml; exit 1")
    message = harness.fail({"app/secret.yaml": manifest("Secret", "login", stringData={"a": "correct-horse"})}).message
    assert ("login" in message, "correct-horse" in message) == (True, False)


def test_an_error_does_not_quote_a_secret_variable(harness: PluginHarness) -> None:
    harness.install('echo "$ARGOCD_ENV_STAGE $ARGOCD_ENV_DB_PASSWORD" >&2; exit 1')
    message = harness.fail(env={"STAGE": "staging", "DB_PASSWORD": "correct-horse"}).message
    assert ("staging" in message, "correct-horse" in message) == (True, False)


def test_an_object_that_differs_between_runs_is_held(harness: PluginHarness) -> None:
    harness.install(f"head -c 12 /dev/urandom{AS_OBJECT}; cat map.yaml")
    held = harness.render().documents.held
    assert {name.name: problem.code for name, problem in held.items()} == {"out": ErrorCode.RENDER_UNSTABLE}


def test_scripts_of_the_repository_are_executable_only_if_the_operator_allows_it(harness: PluginHarness) -> None:
    harness.install("./run")
    harness.fail({"app/run": "#!/bin/sh\ncat map.yaml\n"})
    harness.install("./run", preserveFileMode=True)
    assert get_values(harness.render().documents) == {"map": "1"}


def test_only_one_valid_definition_under_its_versioned_name_is_run(harness: PluginHarness) -> None:
    harness.install("cat map.yaml", version="v1")
    write_files(harness.root / "plugins", {"broken.yaml": "{"})
    missing = harness.fail({"app/tool.yaml": (harness.root / "plugins/tool.yaml").read_text()})
    assert (type(missing), "broken.yaml" in missing.message) == (PluginMissing, True)
    assert get_values(harness.render(name="tool-v1").documents) == {"map": "1"}
    harness.install("cat map.yaml", name="tool-v1")
    assert "tool-v1.yaml" in harness.fail(name="tool-v1").message
    harness.install("cat map.yaml; echo \\# $ARGOCD_APP_REVISION")
    assert "ARGOCD_APP_REVISION" in harness.fail().message


def test_a_machine_that_cannot_isolate_a_plugin_does_not_run_it(
    harness: PluginHarness, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(confinement, "get_landlock_version", lambda: 5)
    harness.install("cat map.yaml")
    assert ("isolate" in harness.fail().message, harness.renderer.renders) == (True, 0)
