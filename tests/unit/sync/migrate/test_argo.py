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
    MigrationBench,
    build_application,
    build_config_map,
    build_object,
    find_line,
    list_places,
)
from tests.support.sync.render.inputs import chart, write_files
from tools.migration.__main__ import Verdict, compare_checkout

API = "argoproj.io/v1alpha1"
CHART = {"chart/Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0\n", "chart/templates/map.yaml": TEMPLATE}


def annotate_wave(number: int) -> dict[str, Any]:
    return {"annotations": {"argocd.argoproj.io/sync-wave": str(number)}}


def test_an_application_keeps_its_policy_waves_ignored_fields_and_windows(bench: MigrationBench) -> None:
    window = {"kind": "deny", "schedule": "0 22 * * *", "duration": "1h", "timeZone": "Europe/Berlin"}
    windows = [{**window, "applications": ["we*"]}, {**window, "kind": "allow", "namespaces": ["other"]}]
    ignored = [{"kind": "ConfigMap", "jsonPointers": ["/data/a"], "jqPathExpressions": [".data.b", ".data | keys"]}]
    policy = {"automated": {}, "syncOptions": ["CreateNamespace=true", "Replace=true"]}
    web = build_application("web", {"path": "web"}, project="shop", ignoreDifferences=ignored, syncPolicy=policy)
    hook = build_config_map("hook", metadata={"annotations": {"argocd.argoproj.io/hook": "PreSync"}})
    bench.write(
        {
            "argo/web.yaml": web,
            "argo/project.yaml": build_object(API, "AppProject", "shop", spec={"syncWindows": windows}),
            "web/maps.yaml": [build_config_map("map", metadata=annotate_wave(1)), hook],
            "web/not-read/map.yaml": build_config_map("map"),
        }
    )

    migration = bench.migrate()

    assert bench.read_specs()["web"] == {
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
    assert find_line(bench, "argo/web.yaml", "| keys") in list_places(migration, "todo")
    assert find_line(bench, "argo/web.yaml", "Replace=true") in list_places(migration, "dropped")


def test_an_app_of_apps_is_followed_and_its_waves_become_dependencies(bench: MigrationBench) -> None:
    first = build_application("first", {"path": "plain"}, metadata=annotate_wave(-1), syncPolicy={})
    second = build_application("second", {"path": "built", "kustomize": {"images": ["old=example.net:5000/new:2"]}})
    bench.write(
        {
            "root.yaml": build_application("root", {"path": "apps"}),
            "apps/all.yaml": [first, second],
            "plain/map.yaml": build_config_map("first"),
            "plain/not-read/map.yaml": build_config_map("first"),
            "built/kustomization.yaml": {"resources": ["map.yaml"]},
            "built/map.yaml": build_config_map("second"),
        }
    )

    bench.migrate()

    specs = bench.read_specs()
    assert (set(specs), specs["second"]["dependsOn"], specs["first"]["suspend"]) == (
        {"first", "second"},
        ["first"],
        True,
    )
    assert (bench.root / "plain/.gitops-ctlignore").read_text().splitlines()[1:] == ["/*/"]
    image = {"name": "old", "newName": "example.net:5000/new", "newTag": "2"}
    assert specs["second"]["render"]["kustomize"] == {"images": [image]}


def test_a_remote_chart_takes_values_from_a_second_source_and_from_parameters(bench: MigrationBench) -> None:
    parameters = [{"name": r"a.b\.c", "value": "3"}, {"name": "name", "value": "$ARGOCD_APP_NAME"}]
    helm = {"valueFiles": ["$values/web/values.yaml"], "values": "a: {kept: 1}", "parameters": parameters}
    sources = [
        {"repoURL": CHARTS, "chart": "web", "targetRevision": "1.2.0", "helm": helm},
        {"repoURL": URL, "ref": "values"},
    ]
    application = build_application("web", {}, sources=sources)
    del application["spec"]["source"]
    bench.write({"web.yaml": application, "web/values.yaml": "size: 1\n"})

    bench.migrate()

    options = bench.read_specs()["web-web"]["render"]["helm"]
    assert (options["valuesFiles"], options["releaseName"]) == (["web/values.yaml"], "web")
    assert options["values"] == {"a": {"kept": 1, "b.c": 3}, "name": "web"}


@pytest.mark.parametrize(
    ("is_go", "name", "path"),
    [
        (False, "{{ path.basename }}-{{stage}}", "{{path}}"),
        (True, "{{ .path.basename }}-{{ lower .stage }}", "{{ .path.path }}"),
    ],
)
def test_a_set_is_evaluated_from_the_checkout(bench: MigrationBench, is_go: bool, name: str, path: str) -> None:
    git = {"repoURL": URL, "directories": [{"path": "apps/*"}, {"path": "apps/old", "exclude": True}]}
    matrix = {"generators": [{"git": git}, {"list": {"elements": [{"stage": "lab"}]}}]}
    template = {"metadata": {"name": name}, "spec": build_application("", {"path": path})["spec"]}
    spec = {"goTemplate": is_go, "generators": [{"matrix": matrix}, {"clusters": {}}], "template": template}
    bench.write({f"apps/{app}/map.yaml": build_config_map(app) for app in ("web", "db", "old")})
    bench.write({"set.yaml": build_object(API, "ApplicationSet", "apps", spec=spec)})

    migration = bench.migrate()

    assert {name: spec["path"] for name, spec in bench.read_specs().items()} == {
        "db-lab": "apps/db",
        "web-lab": "apps/web",
    }
    assert list_places(migration, "blocked") == {find_line(bench, "set.yaml", "clusters: {}")}


def test_a_generator_of_files_reads_the_first_document_of_each(bench: MigrationBench) -> None:
    git = {"repoURL": URL, "files": [{"path": "apps/*/all.yaml"}]}
    template = {"metadata": {"name": "{{metadata.name}}"}, "spec": build_application("", {"path": "{{path}}"})["spec"]}
    spec = {"generators": [{"git": git}], "template": template}
    bench.write({"apps/web/all.yaml": [build_config_map("first"), build_config_map("second")]})
    bench.write({"set.yaml": build_object(API, "ApplicationSet", "apps", spec=spec)})

    bench.migrate()

    assert set(bench.read_specs()) == {"first"}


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
def test_a_source_whose_objects_would_differ_gets_no_active_sync(bench: MigrationBench, source: Any) -> None:
    bench.write({**CHART, "web.yaml": build_application("web", source)})
    assert ({file for file, _ in list_places(bench.migrate(), "blocked")}, bench.read_specs()) == ({"web.yaml"}, {})


def test_a_hook_without_a_name_is_run_from_a_plain_directory(bench: MigrationBench) -> None:
    hook = build_config_map("")
    hook["metadata"] = {"generateName": "hook-", "annotations": {"argocd.argoproj.io/hook": "PreSync"}}
    bench.write(
        {"web.yaml": build_application("web", {"path": "web"}), "web/all.yaml": [hook, build_config_map("map")]}
    )

    assert [(verdict, detail) for verdict, _, detail in compare_checkout(bench.root, sources={})] == [
        (Verdict.EQUAL, "2 objects")
    ]


@pytest.mark.slow
def test_jsonnet_gets_its_arguments_and_libraries(bench: MigrationBench) -> None:
    jsonnet = {"libs": ["lib"], "tlas": [{"name": "size", "value": "2", "code": True}]}
    jsonnet["extVars"] = [{"name": "name", "value": "web"}]
    main = "function(size) [(import 'map.libsonnet')(std.extVar('name') + n) for n in std.range(1, size)]"
    bench.write(
        {
            "web.yaml": build_application("web", {"path": "web", "directory": {"jsonnet": jsonnet}}),
            "web/main.jsonnet": main,
            "web/map.yaml": build_config_map("plain"),
            "web/vendor/package.json": "{not: read}",
            "lib/map.libsonnet": "function(name) {apiVersion: 'v1', kind: 'ConfigMap', metadata: {name: name}}",
        }
    )

    assert [(verdict, detail) for verdict, _, detail in compare_checkout(bench.root, sources={})] == [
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
    bench: MigrationBench, definition: Any, is_plain: bool
) -> None:
    bench.write(
        {
            "web.yaml": build_application("web", {"path": "web", "plugin": {"name": "build"}}),
            "web/kustomization.yaml": {"resources": ["map.yaml"]},
            "web/map.yaml": build_config_map("map"),
            "install/values.yaml": definition,
        }
    )
    bench.migrate()
    assert ("plugin" in bench.read_specs()["web"]["render"]) is not is_plain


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
    bench: MigrationBench, flags: str, resources: list[str], verdict: Verdict
) -> None:
    command = f'helm template "$ARGOCD_APP_NAME" . -n ${{ARGOCD_APP_NAMESPACE}} {flags} > all.yaml && kustomize build'
    plugin = {"init": {"command": ["helm", "dependency", "build"]}, "generate": {"command": ["sh", "-c", command]}}
    bench.write(
        {
            **CHART,
            "web.yaml": build_application("web", {"path": "chart", "plugin": {"name": "both"}}),
            "chart/kustomization.yaml": {"resources": resources, "namePrefix": "a-", "patches": [{"path": "map.yaml"}]},
            "chart/map.yaml": build_config_map("web"),
            "install/values.yaml": {"plugins": {"both": plugin}},
        }
    )
    assert [result[0] for result in compare_checkout(bench.root, sources={})] == [verdict]


def test_a_plugins_patch_of_a_secret_is_not_copied_into_a_sync(bench: MigrationBench) -> None:
    command = 'helm template "$ARGOCD_APP_NAME" . -n ${ARGOCD_APP_NAMESPACE} > all.yaml && kustomize build'
    patch = "apiVersion: v1\nkind: Secret\nmetadata: {name: web}\nstringData: {password: not-for-a-sync}\n"
    bench.write(
        {
            **CHART,
            "web.yaml": build_application("web", {"path": "chart", "plugin": {"name": "both"}}),
            "chart/kustomization.yaml": {"resources": ["all.yaml"], "patchesStrategicMerge": [patch]},
            "install/values.yaml": {"plugins": {"both": {"generate": {"command": ["sh", "-c", command]}}}},
        }
    )

    (cluster,) = bench.migrate().clusters

    assert [(item.severity, "Secret" in item.message) for item in cluster.findings] == [("blocked", True)]
    holders = [path.name for path in bench.root.rglob("*.yaml*") if "not-for-a-sync" in path.read_text()]
    assert holders == ["kustomization.yaml"]


def test_an_install_hook_that_argo_cd_ran_at_every_sync_is_reported(bench: MigrationBench) -> None:
    hook = build_config_map("setup", metadata={"annotations": {"helm.sh/hook": "post-install"}})
    bench.write({**CHART, "chart/templates/hook.yaml": hook, "web.yaml": build_application("web", {"path": "chart"})})
    assert [(item.severity, "setup" in item.message) for item in bench.migrate().clusters[0].findings] == [
        ("todo", True)
    ]


def test_a_kustomization_wins_over_a_chart_beside_it_unless_a_plugin_may_run_both(bench: MigrationBench) -> None:
    applications = [
        build_application("detected", {"path": "chart"}),
        build_application("plugin", {"path": "chart", "plugin": {"name": "both"}}),
    ]
    files = {"chart/kustomization.yaml": {"resources": ["map.yaml"]}, "chart/map.yaml": build_config_map("map")}
    bench.write({**CHART, **files, "apps.yaml": applications})

    bench.migrate(plain_plugins=("both",))

    assert {name: spec["render"] for name, spec in bench.read_specs().items()} == {"detected": {"kustomize": {}}}


def test_an_application_that_its_kustomization_does_not_list_gets_no_sync(bench: MigrationBench) -> None:
    bench.write(
        {
            "apps/root.yaml": build_application("root", {"path": "apps"}),
            "apps/kustomization.yaml": {"resources": ["on.yaml"]},
            **{f"apps/{name}.yaml": build_application(f"web-{name}", {"path": "web"}) for name in ("on", "off")},
            "web/map.yaml": build_config_map("map"),
        }
    )
    assert ([item.file for item in bench.migrate().findings], set(bench.read_specs())) == (
        ["apps/off.yaml"],
        {"web-on"},
    )


@pytest.mark.parametrize("has_charts", [True, False])
def test_a_set_in_the_values_of_argo_cds_own_chart_is_found(
    bench: MigrationBench, tmp_path: Path, has_charts: bool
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
    bench.write(chart("system/argocd", {}, values=values, dependencies=dependencies))
    bench.write({"system/web/map.yaml": build_config_map("map")})

    results = compare_checkout(bench.root, sources={name: tmp_path / name for name in templates if has_charts})

    expected = (Verdict.EQUAL, "web") if has_charts else (Verdict.UNREACHABLE, "argocd")
    assert [(verdict, name.rpartition("/")[2]) for verdict, name, _ in results] == [expected]


def test_a_dependency_with_a_plain_http_url_is_pinned_over_https(bench: MigrationBench) -> None:
    dependencies = [{"name": "web", "version": "1.2.0", "repository": CHARTS.replace("https", "http")}]
    bench.write({**chart("app", {}, dependencies=dependencies), "web.yaml": build_application("web", {"path": "app"})})
    bench.migrate()
    assert [pin["repository"] for pin in bench.read_specs()["web"]["render"]["charts"]] == [CHARTS]


def test_argo_cd_itself_gets_no_sync(bench: MigrationBench) -> None:
    labels = {"labels": {"app.kubernetes.io/name": "argocd-application-controller"}}
    controller = build_object("apps/v1", "StatefulSet", "controller", metadata=labels)
    bench.write({"argo/self.yaml": build_application("argo", {"path": "argo"}), "argo/controller.yaml": controller})
    assert (list_places(bench.migrate(), "dropped"), bench.read_specs()) == ({("argo/self.yaml", 1)}, {})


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


def test_the_comparison_tool_agrees_with_bare_helm_and_counts_what_it_cannot_reach(bench: MigrationBench) -> None:
    local = build_application("local", {"path": "chart", "helm": {"parameters": [{"name": "a.b", "value": "true"}]}})
    remote = build_application("remote", {"repoURL": CHARTS, "chart": "other", "targetRevision": "1.0.0"})
    bench.write({**CHART, "apps.yaml": [local, remote]})

    assert [verdict for verdict, _, _ in compare_checkout(bench.root, sources={})] == [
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
def test_a_setting_that_a_sync_does_not_follow_is_named(bench: MigrationBench, settings: Any) -> None:
    web = build_application("web", {"path": "web"}, **settings)
    bench.write({"argo/web.yaml": web, "web/map.yaml": build_config_map("map")})
    assert len(list_places(bench.migrate(), "dropped")) == 1


def test_an_application_that_argo_skips_becomes_a_suspended_sync(bench: MigrationBench) -> None:
    metadata = {"annotations": {"argocd.argoproj.io/skip-reconcile": "true"}}
    web = build_application("web", {"path": "web"}, metadata=metadata)
    bench.write({"argo/web.yaml": web, "web/map.yaml": build_config_map("map")})
    bench.migrate()
    assert bench.read_specs()["web"]["suspend"] is True
