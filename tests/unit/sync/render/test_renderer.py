"""Rendering with the real Kustomize and Helm: their output, their inputs and their limits."""

import re
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest
import yaml

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.sandbox.confinement import get_landlock_version
from gitops_ctl.core.sandbox.limits import ProgramLimits
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.rules.hooks import parse_hook
from gitops_ctl.server.programs.renderers import locate_renderer
from gitops_ctl.sync.render import kustomize
from gitops_ctl.sync.render.programs import Programs
from gitops_ctl.sync.render.remotes import RemoteStore
from gitops_ctl.sync.render.renderer import FAILURE_TTL_S, SyncRenderer
from gitops_ctl.sync.render.trees import WorkTree
from tests.support.clocks import ShiftedClock
from tests.support.sync.render.inputs import (
    ENDLESS_TEMPLATE,
    chart,
    config_map,
    get_values,
    kustomization,
    make_sync,
    manifest,
    patch,
    template,
    write_files,
)

KUSTOMIZE: Any = {"kustomize": {}}
HELM: Any = {"helm": {}}


@dataclass
class Checkout:
    root: Path
    renderer: SyncRenderer = field(default_factory=lambda: SyncRenderer(Programs(locate_renderer)))

    def render(self, files: Mapping[str, str], settings: Any, **spec: Any) -> DocumentSet:
        write_files(self.root, files)
        remotes = RemoteStore(self.root.parent / "remotes", is_offline=True)
        return self.renderer.render(make_sync(settings, **spec), WorkTree(self.root), remotes=remotes).documents

    def fail(self, files: Mapping[str, str], settings: Any) -> str:
        with pytest.raises(Refused) as caught:
            self.render(files, settings)
        assert caught.value.code is ErrorCode.RENDER_FAILED
        return caught.value.message


@pytest.fixture
def checkout(tmp_path: Path) -> Checkout:
    (tmp_path / "repo").mkdir()
    return Checkout(tmp_path / "repo")


def list_held(documents: DocumentSet) -> dict[str, ErrorCode]:
    return {name.name: problem.code for name, problem in documents.held.items()}


@pytest.mark.slow
def test_the_output_equals_that_of_kustomize_with_its_own_helm_support(checkout: Checkout) -> None:
    charts = [{"name": "web", "releaseName": "web", "valuesFile": "values.yaml", "valuesInline": {"b": "inline"}}]
    files = {
        "base/kustomization.yml": kustomization("map.yaml", namePrefix="base-"),
        "base/map.yaml": config_map("map"),
        "parts/patch.yaml": config_map("map", "patched"),
        "parts/settings.env": "A=1\n",
        "app/transformer.yaml": manifest("PatchTransformer", "t", api_version="builtin", path="../parts/patch.yaml"),
        "app/values.yaml": "a: file\nb: file\n",
        "app/kustomization.yaml": kustomization(
            "../base",
            namespace="team",
            helmCharts=charts,
            transformers=["transformer.yaml"],
            configMapGenerator=[{"name": "made", "envs": ["../parts/settings.env"], "files": ["key=values.yaml"]}],
        ),
        **chart("app/charts/web", {"map.yaml": template("web", "list .Values.a .Values.b .Release.Namespace")}),
    }
    documents = checkout.render(files, KUSTOMIZE)
    flags = ("--enable-helm", f"--helm-command={locate_renderer('helm')}", "--load-restrictor=LoadRestrictionsNone")
    bare = subprocess.run(
        [locate_renderer("kustomize"), "build", *flags, checkout.root / "app"], capture_output=True, check=True
    )
    assert [item.tree for item in documents.documents] == list(yaml.safe_load_all(bare.stdout))
    assert get_values(documents)["web"] == "[file inline team]"


def test_settings_edit_the_kustomization(checkout: Checkout) -> None:
    pod = {"template": {"spec": {"containers": [{"name": "web", "image": "web:1"}]}}}
    files = {
        "app/kustomization.yaml": kustomization("web.yaml", namespace="old", images=[{"name": "web", "newTag": "2"}]),
        "app/web.yaml": manifest("Deployment", "web", api_version="apps/v1", spec=pod),
        "extra/kustomization.yaml": kustomization("map.yaml", kind="Component"),
        "extra/map.yaml": config_map("extra"),
    }
    options = {
        "namespace": "new",
        "nameSuffix": "-a",
        "components": ["../extra"],
        "images": [{"name": "web", "newTag": "3"}],
        "replicas": [{"name": "web", "count": 0}],
        "patches": [patch("ConfigMap", "/data/value", "patched")],
    }
    documents = checkout.render(files, {"kustomize": options, "labels": {"team": "a"}})
    web: Any = next(item.tree for item in documents.documents if item.id.kind == "Deployment")
    assert web["metadata"] == {"name": "web-a", "namespace": "new", "labels": {"team": "a"}}
    assert web["spec"] == {"replicas": 0, "template": {"spec": {"containers": [{"name": "web", "image": "web:3"}]}}}
    assert get_values(documents) == {"extra-a": "patched"}


def test_a_directory_without_a_kustomization_gets_one(checkout: Checkout) -> None:
    files = {
        "app/a.yaml": config_map("a"),
        "app/deep/b.yml": config_map("b"),
        "app/unit/kustomization.yaml": kustomization("c.yaml", namePrefix="unit-"),
        "app/unit/c.yaml": config_map("c"),
        "app/unit/unlisted.yaml": config_map("unlisted"),
        "app/.hidden/d.yaml": config_map("d"),
        "app/README.md": "text",
        **chart("app/chart", {}),
    }
    assert "app/chart" in checkout.fail(files, KUSTOMIZE)
    documents = checkout.render({"app/.gitops-ctlignore": "chart/\n"}, KUSTOMIZE)
    files_by_name = {item.id.name: item.file for item in documents.documents}
    assert files_by_name == {"a": "app/a.yaml", "b": "app/deep/b.yml", "unit-c": "app/(rendered)"}


def test_an_empty_directory_renders_no_objects_but_an_empty_kustomization_is_an_error(checkout: Checkout) -> None:
    assert checkout.render({"app/README.md": ""}, KUSTOMIZE).documents == ()
    assert "app/kustomization.yaml" in checkout.fail({"app/kustomization.yaml": ""}, {"kustomize": {"namespace": "a"}})


@pytest.mark.ci
@pytest.mark.parametrize("start", ["\ufeff", "---\r\n", "# note\r\n"])
def test_a_kustomization_may_have_a_bom_and_crlf(checkout: Checkout, start: str) -> None:
    files = {"app/kustomization.yaml": f"{start}Resources:\r\n- a.yaml\r\n", "app/a.yaml": config_map("a")}
    assert get_values(checkout.render(files, KUSTOMIZE)) == {"a": "1"}


def test_helm_gets_values_in_order_and_kustomize_patches_its_output(checkout: Checkout) -> None:
    facts = (
        "list .Release.Name .Release.Namespace .Capabilities.KubeVersion.Minor (.Capabilities.APIVersions.Has `x/v1`)"
    )
    templates = {
        "values.yaml": template("values", "toJson (omit .Values `lib`)"),
        "facts.yaml": template("facts", facts),
    }
    files = {
        **chart(
            "app",
            templates,
            values="a: 0\nb: 0\nc: 0\ngone: 0\n",
            dependencies=[{"name": "lib", "version": "1.0.0", "repository": "file://../lib"}],
        ),
        **chart("lib", {"map.yaml": template("lib", "1")}),
        "app/crds/map.yaml": config_map("in-crds"),
        "prod,eu.yaml": "a: file\nb: file\nc: file\n",
    }
    helm = {
        "releaseName": "shop",
        "valuesFiles": ["prod,eu.yaml"],
        "valuesYaml": "b: text\nc: text\ngone: null\n",
        "values": {"c": "map"},
        "kubeVersion": "1.31.2",
        "apiVersions": ["x/v1"],
    }
    settings = {"helm": helm, "kustomize": {"patches": [patch("ConfigMap", "/data/value", "patched", name="lib")]}}
    assert get_values(checkout.render(files, settings, targetNamespace="team")) == {
        "values": '{"a":"file","b":"text","c":"map"}',
        "facts": "[shop team 31 true]",
        "lib": "patched",
        "in-crds": "1",
    }
    assert "in-crds" not in get_values(checkout.render({}, {"helm": {"skipCrds": True}}))


@pytest.mark.ci
def test_hooks_are_held_or_left_out_and_excluded_objects_are_hidden(checkout: Checkout) -> None:
    hooks = {"install": "pre-install,pre-delete", "probe": "test", "cleanup": "post-delete"}
    templates = {f"{name}.yaml": config_map(name, annotations={"helm.sh/hook": hook}) for name, hook in hooks.items()}
    templates["argo.yaml"] = config_map("argo", annotations={"argocd.argoproj.io/hook": "PreSync"})
    templates["plain.yaml"] = config_map("plain") + config_map("foreign")
    exclude = [{"kind": "ConfigMap", "name": "foreign"}]
    documents = checkout.render(chart("app", templates), {**HELM, "exclude": exclude})
    assert list_held(documents) == dict.fromkeys(("install", "argo"), ErrorCode.NOT_RESOLVED)
    assert {name.name for name in documents.hidden_ids} == {"probe", "cleanup", "foreign"}
    skipped = checkout.render({}, {**HELM, "exclude": exclude, "hooks": "Skip"})
    assert (get_values(skipped), skipped.problems) == ({"plain": "1"}, ())
    run = checkout.render({}, {**HELM, "exclude": exclude, "hooks": "Run"})
    assert ({item.id.name for item in run.documents if parse_hook(item.tree)}, run.problems) == (
        {"install", "argo"},
        (),
    )
    assert {item.object.name for item in run.warnings if item.object} == {"install", "cleanup"}


def test_a_misspelt_hook_is_located_in_its_template(checkout: Checkout) -> None:
    hooks = {"held": "Presync", "run": "PostSync,PreSyn", "sound": "PreSync"}
    templates = {
        f"{name}.yaml": config_map(name, annotations={"argocd.argoproj.io/hook": hook}) for name, hook in hooks.items()
    }
    documents = checkout.render(chart("app", templates), {**HELM, "hooks": "Run"})
    places = [re.findall(r"app/\S+:\d+", item.message) for item in (*documents.problems, *documents.warnings)]
    assert places == [["app/templates/held.yaml:8"], ["app/templates/run.yaml:8"]]


@pytest.mark.ci
@pytest.mark.parametrize("programs", [HELM, KUSTOMIZE, HELM | KUSTOMIZE], ids=["helm", "kustomize", "both"])
def test_hooks_with_generate_name_get_names_that_survive_a_change(checkout: Checkout, programs: Any) -> None:
    def list_names(value: str) -> list[str]:
        text = config_map("task-", value, annotations={"argocd.argoproj.io/hook": "Sync"}) * 2
        text = text.replace('"name"', '"generateName"')
        files = chart("app", {"all.yaml": text}) if "helm" in programs else {"app/all.yaml": text}
        return sorted(get_values(checkout.render(files, {**programs, "hooks": "Run"})))

    names = list_names("1")
    assert ([name[:-5] for name in names], list_names("2")) == (["task-", "task-"], names)


@pytest.mark.slow
def test_random_objects_are_held_or_created_once_and_lookup_finds_nothing(checkout: Checkout) -> None:
    templates = {
        "a.yaml": template("random", "randAlphaNum 32"),
        "b.yaml": template("found", "lookup `v1` `Secret` `a` `b` | len"),
    }
    documents = checkout.render(chart("app", templates), HELM)
    assert (list_held(documents), get_values(documents)) == ({"random": ErrorCode.RENDER_UNSTABLE}, {"found": "0"})
    once: Any = checkout.render({}, {**HELM, "randomValues": "CreateOnce"})
    modes = {item.id.name: item.tree["metadata"].get("annotations") for item in once.documents}
    assert (modes, once.problems) == ({"random": {"gitops-ctl.dev/apply": "IfNotPresent"}, "found": None}, ())


def test_variables_come_from_files_and_settings(checkout: Checkout) -> None:
    opt_out = {"kustomize.toolkit.fluxcd.io/substitute": "disabled"}
    files = {
        "app/maps.yaml": config_map("${NAME}", "${value}-${other}") + config_map("script", "${HOME}", labels=opt_out),
        "settings.yaml": config_map("settings", "file") + manifest("Secret", "s", data={"other": "c2VjcmV0"}),
    }
    substitute = {"files": ["settings.yaml"], "variables": {"NAME": "map"}}
    documents = checkout.render(files, {**KUSTOMIZE, "substitute": substitute})
    assert get_values(documents) == {"map": "file-secret", "script": "${HOME}"}
    assert "NAME" in checkout.fail({}, {**KUSTOMIZE, "substitute": {"files": ["settings.yaml"]}})
    encrypted = manifest("Secret", "s", stringData={"NAME": "ENC[AES256_GCM,data:x]"}, sops={"mac": "x"})
    assert "settings.yaml" in checkout.fail({"settings.yaml": encrypted}, {**KUSTOMIZE, "substitute": substitute})


def test_only_a_change_of_an_input_renders_again(checkout: Checkout) -> None:
    files = {"app/kustomization.yaml": kustomization("../base/a.yaml"), "base/a.yaml": config_map("a")}
    counts = []
    for change in (files, {"app/b.yaml": config_map("b"), "base/c.yaml": ""}, {"base/a.yaml": config_map("a", "2")}):
        checkout.render(change, KUSTOMIZE)
        counts.append(checkout.renderer.renders)
    assert counts == [1, 1, 2]


@pytest.mark.ci
def test_a_failure_has_the_programs_message_and_is_cached_for_a_while(checkout: Checkout) -> None:
    clock = ShiftedClock()
    checkout.renderer = SyncRenderer(Programs(locate_renderer), clock=clock)
    message = checkout.fail(chart("app", {"a.yaml": '{{ required "set image.tag" .Values.tag }}'}), HELM)
    assert "app/templates/a.yaml" in message
    assert "set image.tag" in message
    assert (checkout.fail({}, HELM), checkout.renderer.renders) == (message, 1)
    clock.ahead_s = FAILURE_TTL_S + 1
    assert (checkout.fail({}, HELM), checkout.renderer.renders) == (message, 2)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "limits", "cause"),
    [
        (ENDLESS_TEMPLATE, ProgramLimits(timeout_s=0.5), "0.5 s"),
        (template("big", "repeat 2000000 `x`"), ProgramLimits(output_bytes=2**20), "1 MiB"),
        ("{{ repeat 2000000000 `x` | len }}", ProgramLimits(), "512 MiB"),
        ('{{ define "a" }}{{ include "a" . }}{{ end }}{{ include "a" . }}', ProgramLimits(), "nested reference"),
    ],
    ids=["time", "output", "memory", "recursion"],
)
def test_a_render_stops_at_its_limits(checkout: Checkout, text: str, limits: ProgramLimits, cause: str) -> None:
    checkout.renderer = SyncRenderer(Programs(locate_renderer, limits))
    assert cause in checkout.fail(chart("app", {"a.yaml": text}), HELM)


def test_a_cycle_of_kustomizations_is_an_error(checkout: Checkout) -> None:
    files = {"app/kustomization.yaml": kustomization("../base"), "base/kustomization.yaml": kustomization("../app")}
    assert "cycle" in checkout.fail(files, KUSTOMIZE)


@pytest.mark.parametrize("has_landlock", [True, False])
@pytest.mark.parametrize("way", ["resource", "absolute", "generator", "relative generator", "symlink", "plugin"])
def test_no_file_outside_the_repository_is_read(
    checkout: Checkout, monkeypatch: pytest.MonkeyPatch, way: str, has_landlock: bool
) -> None:
    if not has_landlock:
        monkeypatch.setattr("gitops_ctl.core.sandbox.confinement.get_landlock_version", lambda: 0)
    monkeypatch.setattr(kustomize, "get_landlock_version", lambda: has_landlock and get_landlock_version())
    outside = checkout.root.parent / "outside.yaml"
    outside.write_text(config_map("outside", "private text"))
    (checkout.root / "link.yaml").symlink_to(outside)
    generator = manifest("ConfigMapGenerator", "made", api_version="builtin", files=[str(outside)])
    text = {
        "resource": kustomization("../../outside.yaml"),
        "absolute": kustomization(str(outside)),
        "generator": kustomization(configMapGenerator=[{"name": "made", "files": [str(outside)]}]),
        "relative generator": kustomization(configMapGenerator=[{"name": "made", "files": [f"{'../' * 20}{outside}"]}]),
        "symlink": kustomization("../link.yaml"),
        "plugin": kustomization(generators=["generator.yaml"]),
    }[way]
    message = checkout.fail({"app/kustomization.yaml": text, "app/generator.yaml": generator}, KUSTOMIZE)
    assert "private text" not in message
    assert ("link.yaml" if way == "symlink" else "outside.yaml") in message


def test_a_symlink_inside_the_repository_is_followed_and_a_loop_is_not(checkout: Checkout) -> None:
    write_files(checkout.root, chart("app", {"a.yaml": config_map("a")}) | {"shared/b.yaml": config_map("b")})
    (checkout.root / "app/crds").symlink_to("../shared")
    assert get_values(checkout.render({}, HELM)) == {"a": "1", "b": "1"}
    (checkout.root / "app/loop").symlink_to("loop")
    assert "app/loop" in checkout.fail({}, HELM)


def test_no_plugin_runs(checkout: Checkout) -> None:
    script, mark = checkout.root / "app/plugin.sh", checkout.root.parent / "ran"
    function = {"annotations": {"config.kubernetes.io/function": f"exec:\n  path: {script}\n"}}
    files = {
        "app/kustomization.yaml": kustomization(generators=["plugin.yaml"]),
        "app/plugin.yaml": manifest("Plugin", "plugin", api_version="example.net/v1", metadata=function),
        "app/plugin.sh": f"#!/bin/sh\ntouch {mark}\n",
    }
    write_files(checkout.root, files)
    script.chmod(0o755)
    assert "plugins disabled" in checkout.fail({}, KUSTOMIZE)
    assert not mark.exists()


SECRET = "apiVersion: v1\nkind: Secret\nmetadata: {name: radius}\nstringData: {shared: violet-4417}\n"
ADD_VALUE = (
    "[{op: add, path: /missing/key, value: amber-9023}, {op: test, path: /stringData/shared, value: amber-9023}]"
)


@pytest.mark.parametrize(
    "files",
    [
        {"kustomization.yaml": "secretGenerator: [{name: radius, literals: [A=violet-4417, 'B:amber-9023', C=4417]}]"},
        {"kustomization.yaml": "secretGenerator: [{name: radius, envs: [env]}]", "env": "A=violet-4417\nA=amber-9023"},
        {"kustomization.yaml": "resources: [s.yaml]", "s.yaml": SECRET.replace("{name: radius}", "{}")},
        {"kustomization.yaml": f"patches: [{{patch: {SECRET.replace('v1', '[')!r}}}]".replace("'", '"')},
        {
            "kustomization.yaml": f"{{resources: [s.yaml], patches: [{{target: {{kind: Secret}}, patch: '{ADD_VALUE[:-1]}'}}]}}",
            "s.yaml": SECRET,
        },
        {
            "Chart.yaml": "{apiVersion: v2, name: app, version: 1.0.0}",
            "values.yaml": "radius: {password: violet-4417}",
            "templates/a.yaml": '{{ fail (printf "%s is too short" .Values.radius.password) }}',
        },
    ],
    ids=["literal", "env file", "resource", "merge patch", "JSON patch", "chart"],
)
def test_guarantee_09_the_error_of_a_render_quotes_no_secret_value(
    checkout: Checkout, files: Mapping[str, str]
) -> None:
    message = checkout.fail(
        {f"app/{name}": text for name, text in files.items()}, HELM if "Chart.yaml" in files else KUSTOMIZE
    )
    assert not [part for part in ("violet", "4417", "amber", "9023") if part in message]
