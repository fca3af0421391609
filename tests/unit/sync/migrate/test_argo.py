"""Argo CD Applications and ApplicationSets become Syncs, with the real Kustomize and Helm."""

from pathlib import Path
from typing import Any

import pytest
import yaml

from gitops_ctl.sync.migrate.argo.application import convert_jq_path
from tests.support.sync.migrate.checkouts import (
    CHARTS,
    TEMPLATE,
    URL,
    MigrateHarness,
    build_application,
    build_config_map,
    build_object,
    find_line,
    list_places,
)
from tests.support.sync.render.inputs import chart, write_files
from tools.migration.__main__ import Verdict, compare_checkout

pytestmark = pytest.mark.ci

API = "argoproj.io/v1alpha1"
CHART = {"chart/Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0\n", "chart/templates/map.yaml": TEMPLATE}


def annotate_wave(number: int) -> dict[str, Any]:
    return {"annotations": {"argocd.argoproj.io/sync-wave": str(number)}}


def test_an_application_keeps_its_policy_waves_ignored_fields_and_windows(harness: MigrateHarness) -> None:
    window = {"kind": "deny", "schedule": "0 22 * * *", "duration": "1h", "timeZone": "Europe/Berlin"}
    windows = [{**window, "applications": ["we*"]}, {**window, "kind": "allow", "namespaces": ["other"]}]
    ignored = [{"kind": "ConfigMap", "jsonPointers": ["/data/a"], "jqPathExpressions": [".data.b", ".data | keys"]}]
    policy = {"automated": {}, "syncOptions": ["CreateNamespace=true", "Replace=true"]}
    web = build_application("web", {"path": "web"}, project="shop", ignoreDifferences=ignored, syncPolicy=policy)
    hook = build_config_map("hook", metadata={"annotations": {"argocd.argoproj.io/hook": "PreSync"}})
    harness.write(
        {
            "argo/web.yaml": web,
            "argo/project.yaml": build_object(API, "AppProject", "shop", spec={"syncWindows": windows}),
            "web/maps.yaml": [build_config_map("map", metadata=annotate_wave(1)), hook],
            "web/not-read/map.yaml": build_config_map("map"),
        }
    )

    migration = harness.migrate()

    assert harness.read_specs()["web"] == {
        "sourceRef": {"name": "main"},
        "serviceAccountName": "gitops-ctl-sync",
        "path": "web",
        "targetNamespace": "shop",
        "drift": "Report",
        "ignoreFields": [{"group": "", "kind": "ConfigMap", "paths": ["/data/a", "/data/b"]}],
        "takeOverFrom": ["argocd-controller", "argocd-application-controller"],
        "render": {"kustomize": {}, "ignore": ["/*/"], "hooks": "Run"},
        "syncWaves": True,
        "windows": [{**window, "kind": "Deny"}],
    }
    assert migration.clusters[0].namespaces == ("shop",)
    assert find_line(harness, "argo/web.yaml", "| keys") in list_places(migration, "todo")
    assert find_line(harness, "argo/web.yaml", "Replace=true") in list_places(migration, "dropped")


def test_an_app_of_apps_is_followed_and_its_waves_become_dependencies(harness: MigrateHarness) -> None:
    first = build_application("first", {"path": "plain"}, metadata=annotate_wave(-1), syncPolicy={})
    second = build_application("second", {"path": "built", "kustomize": {"images": ["old=example.net:5000/new:2"]}})
    harness.write(
        {
            "root.yaml": build_application("root", {"path": "apps"}),
            "apps/all.yaml": [first, second],
            "plain/map.yaml": build_config_map("first"),
            "plain/not-read/map.yaml": build_config_map("first"),
            "built/kustomization.yaml": {"resources": ["map.yaml"]},
            "built/map.yaml": build_config_map("second"),
        }
    )

    harness.migrate()

    specs = harness.read_specs()
    assert (set(specs), specs["second"]["dependsOn"], specs["first"]["suspend"]) == (
        {"first", "second"},
        ["first"],
        True,
    )
    assert (harness.root / "plain/.gitops-ctlignore").read_text().splitlines()[1:] == ["/*/"]
    image = {"name": "old", "newName": "example.net:5000/new", "newTag": "2"}
    assert specs["second"]["render"]["kustomize"] == {"images": [image]}


def test_a_remote_chart_takes_values_from_a_second_source_and_from_parameters(harness: MigrateHarness) -> None:
    parameters = [{"name": r"a.b\.c", "value": "3"}, {"name": "name", "value": "$ARGOCD_APP_NAME"}]
    helm = {"valueFiles": ["$values/web/values.yaml"], "values": "a: {kept: 1}", "parameters": parameters}
    sources = [
        {"repoURL": CHARTS, "chart": "web", "targetRevision": "1.2.0", "helm": helm},
        {"repoURL": URL, "ref": "values"},
    ]
    application = build_application("web", {}, sources=sources)
    del application["spec"]["source"]
    harness.write({"web.yaml": application, "web/values.yaml": "size: 1\n"})

    harness.migrate()

    options = harness.read_specs()["web-web"]["render"]["helm"]
    assert (options["valuesFiles"], options["releaseName"]) == (["web/values.yaml"], "web")
    assert options["values"] == {"a": {"kept": 1, "b.c": 3}, "name": "web"}


@pytest.mark.parametrize(
    ("is_go", "name", "path"),
    [
        (False, "{{ path.basename }}-{{stage}}", "{{path}}"),
        (True, "{{ .path.basename }}-{{ lower .stage }}", "{{ .path.path }}"),
    ],
)
def test_a_set_is_evaluated_from_the_checkout(harness: MigrateHarness, is_go: bool, name: str, path: str) -> None:
    git = {"repoURL": URL, "directories": [{"path": "apps/*"}, {"path": "apps/old", "exclude": True}]}
    matrix = {"generators": [{"git": git}, {"list": {"elements": [{"stage": "lab"}]}}]}
    template = {"metadata": {"name": name}, "spec": build_application("", {"path": path})["spec"]}
    spec = {"goTemplate": is_go, "generators": [{"matrix": matrix}, {"clusters": {}}], "template": template}
    harness.write({f"apps/{app}/map.yaml": build_config_map(app) for app in ("web", "db", "old")})
    harness.write({"set.yaml": build_object(API, "ApplicationSet", "apps", spec=spec)})

    migration = harness.migrate()

    assert {name: spec["path"] for name, spec in harness.read_specs().items()} == {
        "db-lab": "apps/db",
        "web-lab": "apps/web",
    }
    assert list_places(migration, "blocked") == {find_line(harness, "set.yaml", "clusters: {}")}


def test_a_generator_of_files_reads_the_first_document_of_each(harness: MigrateHarness) -> None:
    git = {"repoURL": URL, "files": [{"path": "apps/*/all.yaml"}]}
    template = {"metadata": {"name": "{{metadata.name}}"}, "spec": build_application("", {"path": "{{path}}"})["spec"]}
    spec = {"generators": [{"git": git}], "template": template}
    harness.write({"apps/web/all.yaml": [build_config_map("first"), build_config_map("second")]})
    harness.write({"set.yaml": build_object(API, "ApplicationSet", "apps", spec=spec)})

    harness.migrate()

    assert set(harness.read_specs()) == {"first"}


@pytest.mark.parametrize(
    "source",
    [
        {"path": "chart", "plugin": {}},
        {"path": "chart", "helm": {"fileParameters": [{"name": "a", "path": "b"}]}},
        {"path": "chart", "helm": {"valueFiles": ["missing.yaml"]}},
        {"path": "chart", "targetRevision": "v1"},
        {"path": "chart", "repoURL": "https://git.example.net/other"},
        {"path": "chart", "repoURL": "http://git.example.net/other"},
    ],
)
def test_a_source_whose_objects_would_differ_gets_no_active_sync(harness: MigrateHarness, source: Any) -> None:
    harness.write({**CHART, "web.yaml": build_application("web", source)})
    assert ({file for file, _ in list_places(harness.migrate(), "blocked")}, harness.read_specs()) == ({"web.yaml"}, {})


def test_a_hook_without_a_name_is_run_from_a_plain_directory(harness: MigrateHarness) -> None:
    hook = build_config_map("")
    hook["metadata"] = {"generateName": "hook-", "annotations": {"argocd.argoproj.io/hook": "PreSync"}}
    harness.write(
        {"web.yaml": build_application("web", {"path": "web"}), "web/all.yaml": [hook, build_config_map("map")]}
    )

    assert [(verdict, detail) for verdict, _, detail in compare_checkout(harness.root, sources={})] == [
        (Verdict.EQUAL, "2 objects")
    ]


@pytest.mark.slow
def test_jsonnet_gets_its_arguments_and_libraries(harness: MigrateHarness) -> None:
    jsonnet = {"libs": ["lib"], "tlas": [{"name": "size", "value": "2", "code": True}]}
    jsonnet["extVars"] = [{"name": "name", "value": "web"}]
    main = "function(size) [(import 'map.libsonnet')(std.extVar('name') + n) for n in std.range(1, size)]"
    harness.write(
        {
            "web.yaml": build_application("web", {"path": "web", "directory": {"jsonnet": jsonnet}}),
            "web/main.jsonnet": main,
            "web/map.yaml": build_config_map("plain"),
            "web/vendor/package.json": "{not: read}",
            "lib/map.libsonnet": "function(name) {apiVersion: 'v1', kind: 'ConfigMap', metadata: {name: name}}",
        }
    )

    assert [(verdict, detail) for verdict, _, detail in compare_checkout(harness.root, sources={})] == [
        (Verdict.EQUAL, "3 objects")
    ]


BUILD = {"generate": {"command": ["sh", "-c"], "args": ["kustomize build --enable-helm"]}}


@pytest.mark.parametrize(
    ("definition", "is_plain"),
    [
        ({"configs": {"cmp": {"plugins": {"build": BUILD}}}}, True),
        ({"data": {"a": yaml.safe_dump(build_object(API, "ConfigManagementPlugin", "build", spec=BUILD))}}, True),
        ({"plugins": [{"name": "build", "init": {"command": ["./prepare"]}, **BUILD}]}, False),
        ({"plugins": [{"name": "build", "generate": {"command": ["sh", "-c", "kustomize build | envsubst"]}}]}, False),
    ],
)
def test_a_plugin_that_git_defines_as_a_kustomize_build_needs_no_option(
    harness: MigrateHarness, definition: Any, is_plain: bool
) -> None:
    harness.write(
        {
            "web.yaml": build_application("web", {"path": "web", "plugin": {"name": "build"}}),
            "web/kustomization.yaml": {"resources": ["map.yaml"]},
            "web/map.yaml": build_config_map("map"),
            "install/values.yaml": definition,
        }
    )
    harness.migrate()
    assert ("plugin" in harness.read_specs()["web"]["render"]) is not is_plain


@pytest.mark.slow
@pytest.mark.parametrize(
    ("flags", "resources", "verdict"),
    [
        ("--include-crds", ["./all.yaml"], Verdict.EQUAL),
        ("--set a=b", ["./all.yaml"], Verdict.NO_PLUGIN),
        (".", ["./all.yaml", "more.yaml"], Verdict.BLOCKED),
    ],
)
def test_a_plugin_that_git_defines_as_helm_and_then_kustomize_is_replaced(
    harness: MigrateHarness, flags: str, resources: list[str], verdict: Verdict
) -> None:
    command = f'helm template "$ARGOCD_APP_NAME" . -n ${{ARGOCD_APP_NAMESPACE}} {flags} > all.yaml && kustomize build'
    plugin = {"init": {"command": ["helm", "dependency", "build"]}, "generate": {"command": ["sh", "-c", command]}}
    harness.write(
        {
            **CHART,
            "web.yaml": build_application("web", {"path": "chart", "plugin": {"name": "both"}}),
            "chart/kustomization.yaml": {"resources": resources, "namePrefix": "a-", "patches": [{"path": "map.yaml"}]},
            "chart/map.yaml": build_config_map("web"),
            "install/values.yaml": {"plugins": {"both": plugin}},
        }
    )
    assert [result[0] for result in compare_checkout(harness.root, sources={})] == [verdict]


def test_a_plugins_patch_of_a_secret_is_not_copied_into_a_sync(harness: MigrateHarness) -> None:
    command = 'helm template "$ARGOCD_APP_NAME" . -n ${ARGOCD_APP_NAMESPACE} > all.yaml && kustomize build'
    patch = "apiVersion: v1\nkind: Secret\nmetadata: {name: web}\nstringData: {password: not-for-a-sync}\n"
    harness.write(
        {
            **CHART,
            "web.yaml": build_application("web", {"path": "chart", "plugin": {"name": "both"}}),
            "chart/kustomization.yaml": {"resources": ["all.yaml"], "patchesStrategicMerge": [patch]},
            "install/values.yaml": {"plugins": {"both": {"generate": {"command": ["sh", "-c", command]}}}},
        }
    )

    (cluster,) = harness.migrate().clusters

    assert [(item.severity, "Secret" in item.message) for item in cluster.findings] == [("blocked", True)]
    holders = [path.name for path in harness.root.rglob("*.yaml*") if "not-for-a-sync" in path.read_text()]
    assert holders == ["kustomization.yaml"]


def test_an_install_hook_that_argo_cd_ran_at_every_sync_is_reported(harness: MigrateHarness) -> None:
    hook = build_config_map("setup", metadata={"annotations": {"helm.sh/hook": "post-install"}})
    harness.write({**CHART, "chart/templates/hook.yaml": hook, "web.yaml": build_application("web", {"path": "chart"})})
    assert [(item.severity, "setup" in item.message) for item in harness.migrate().clusters[0].findings] == [
        ("todo", True)
    ]


def test_a_kustomization_wins_over_a_chart_beside_it_unless_a_plugin_may_run_both(harness: MigrateHarness) -> None:
    applications = [
        build_application("detected", {"path": "chart"}),
        build_application("plugin", {"path": "chart", "plugin": {"name": "both"}}),
    ]
    files = {"chart/kustomization.yaml": {"resources": ["map.yaml"]}, "chart/map.yaml": build_config_map("map")}
    harness.write({**CHART, **files, "apps.yaml": applications})

    harness.migrate(plain_plugins=("both",))

    assert {name: spec["render"] for name, spec in harness.read_specs().items()} == {"detected": {"kustomize": {}}}


def test_an_application_that_its_kustomization_does_not_list_gets_no_sync(harness: MigrateHarness) -> None:
    harness.write(
        {
            "apps/root.yaml": build_application("root", {"path": "apps"}),
            "apps/kustomization.yaml": {"resources": ["on.yaml"]},
            **{f"apps/{name}.yaml": build_application(f"web-{name}", {"path": "web"}) for name in ("on", "off")},
            "web/map.yaml": build_config_map("map"),
        }
    )
    assert ([item.file for item in harness.migrate().findings], set(harness.read_specs())) == (
        ["apps/off.yaml"],
        {"web-on"},
    )


@pytest.mark.parametrize("has_charts", [True, False])
def test_a_set_in_the_values_of_argo_cds_own_chart_is_found(
    harness: MigrateHarness, tmp_path: Path, has_charts: bool
) -> None:
    labels = {"labels": {"app.kubernetes.io/name": "argocd-application-controller"}}
    templates = {
        "argo-cd": yaml.safe_dump(build_object("apps/v1", "StatefulSet", "controller", metadata=labels)),
        "argocd-apps": f"apiVersion: {API}\nkind: ApplicationSet\nmetadata: {{name: root}}\nspec: {{{{ toJson .Values.root }}}}",
    }
    for name, text in templates.items():
        write_files(tmp_path, chart(name, {"all.yaml": text}))
    generator = {"git": {"repoURL": URL, "directories": [{"path": "system/*"}]}}
    template = {"metadata": {"name": "{{path.basename}}"}, "spec": build_application("", {"path": "{{path}}"})["spec"]}
    values = yaml.safe_dump({"argocd-apps": {"root": {"generators": [generator], "template": template}}})
    dependencies = [{"name": name, "version": "1.0.0", "repository": CHARTS} for name in templates]
    harness.write(chart("system/argocd", {}, values=values, dependencies=dependencies))
    harness.write({"system/web/map.yaml": build_config_map("map")})

    results = compare_checkout(harness.root, sources={name: tmp_path / name for name in templates if has_charts})

    expected = (Verdict.EQUAL, "web") if has_charts else (Verdict.UNREACHABLE, "argocd")
    assert [(verdict, name.rpartition("/")[2]) for verdict, name, _ in results] == [expected]


def test_a_dependency_with_a_plain_http_url_is_pinned_over_https(harness: MigrateHarness) -> None:
    dependencies = [{"name": "web", "version": "1.2.0", "repository": CHARTS.replace("https", "http")}]
    harness.write(
        {**chart("app", {}, dependencies=dependencies), "web.yaml": build_application("web", {"path": "app"})}
    )
    harness.migrate()
    assert [pin["repository"] for pin in harness.read_specs()["web"]["render"]["charts"]] == [CHARTS]


def test_argo_cd_itself_gets_no_sync(harness: MigrateHarness) -> None:
    labels = {"labels": {"app.kubernetes.io/name": "argocd-application-controller"}}
    controller = build_object("apps/v1", "StatefulSet", "controller", metadata=labels)
    harness.write({"argo/self.yaml": build_application("argo", {"path": "argo"}), "argo/controller.yaml": controller})
    assert (list_places(harness.migrate(), "dropped"), harness.read_specs()) == ({("argo/self.yaml", 1)}, {})


@pytest.mark.parametrize(
    ("expression", "pointer"),
    [
        (".webhooks[]?.clientConfig.caBundle", "/webhooks/*/clientConfig/caBundle"),
        ('.spec.containers[] | select(.name == "web") | .env[0]', "/spec/containers/name=web/env/0"),
        ('.metadata.annotations["example.net/a"]', "/metadata/annotations/example.net~1a"),
        ('.spec | select(.name == "web")', ""),
    ],
)
def test_a_jq_path_becomes_a_pointer(expression: str, pointer: str) -> None:
    assert convert_jq_path(expression) == pointer


def test_the_comparison_tool_agrees_with_bare_helm_and_counts_what_it_cannot_reach(harness: MigrateHarness) -> None:
    local = build_application("local", {"path": "chart", "helm": {"parameters": [{"name": "a.b", "value": "true"}]}})
    remote = build_application("remote", {"repoURL": CHARTS, "chart": "other", "targetRevision": "1.0.0"})
    harness.write({**CHART, "apps.yaml": [local, remote]})

    assert [verdict for verdict, _, _ in compare_checkout(harness.root, sources={})] == [
        Verdict.EQUAL,
        Verdict.UNREACHABLE,
    ]


@pytest.mark.parametrize(
    "settings",
    [
        {"syncPolicy": {"automated": {}, "retry": {"limit": 2}}},
        {"syncPolicy": {"automated": {}, "syncOptions": ["ServerSideApply=false"]}},
        {"metadata": {"annotations": {"argocd-image-updater.argoproj.io/image-list": "web"}}},
        {"metadata": {"annotations": {"notifications.argoproj.io/subscribe.on-sync-failed.slack": "shop"}}},
        {"metadata": {"finalizers": ["resources-finalizer.argocd.argoproj.io/background"]}},
    ],
)
def test_a_setting_that_a_sync_does_not_follow_is_named(harness: MigrateHarness, settings: Any) -> None:
    web = build_application("web", {"path": "web"}, **settings)
    harness.write({"argo/web.yaml": web, "web/map.yaml": build_config_map("map")})
    assert len(list_places(harness.migrate(), "dropped")) == 1


def test_an_application_that_argo_skips_becomes_a_suspended_sync(harness: MigrateHarness) -> None:
    metadata = {"annotations": {"argocd.argoproj.io/skip-reconcile": "true"}}
    web = build_application("web", {"path": "web"}, metadata=metadata)
    harness.write({"argo/web.yaml": web, "web/map.yaml": build_config_map("map")})
    harness.migrate()
    assert harness.read_specs()["web"]["suspend"] is True
