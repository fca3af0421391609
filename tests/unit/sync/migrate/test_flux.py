"""Flux Kustomizations and HelmReleases become Syncs, with the real Kustomize and Helm."""

import pytest
import yaml

from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.sync.migrate.pins import choose_version
from tests.support.sync.migrate.checkouts import (
    CHARTS,
    MigrateHarness,
    build_config_map,
    build_kustomization,
    build_object,
    build_release,
    find_line,
    list_places,
    pack_chart,
)

pytestmark = pytest.mark.ci

ENTRY = "clusters/lab/all.yaml"


def test_a_kustomization_keeps_its_settings_and_names_what_is_dropped(harness: MigrateHarness) -> None:
    patch = {"patch": "- {op: add, path: /data/added, value: x}\n", "target": {"kind": "ConfigMap"}}
    check = {"apiVersion": "example.net/v1", "kind": "Probe", "current": "status.phase == 'status'"}
    settings = {
        "prune": True,
        "wait": True,
        "interval": "48h",
        "targetNamespace": "shop",
        "patches": [patch],
        "postBuild": {"substitute": {"SIZE": "3"}, "substituteFrom": [{"kind": "ConfigMap", "name": "settings"}]},
        "healthCheckExprs": [check],
        "decryption": {"provider": "sops", "secretRef": {"name": "age"}},
        "futureField": 1,
    }
    harness.write(
        {
            ENTRY: build_kustomization("apps", "./apps", **settings),
            "clusters/lab/settings.yaml": build_config_map("settings", namespace="flux-system"),
            "apps/map.yaml": build_config_map("map", data={"key": "${key}-${SIZE}"}),
        }
    )

    migration = harness.migrate()

    assert harness.read_specs()["apps"] == {
        "sourceRef": {"name": "main"},
        "serviceAccountName": "gitops-ctl-sync",
        "path": "apps",
        "targetNamespace": "shop",
        "prune": {"enabled": True},
        "wait": True,
        "interval": "24h",
        "takeOverFrom": ["kustomize-controller"],
        "healthChecks": [{"group": "example.net", "kind": "Probe", "current": "object.status.phase == 'status'"}],
        "decryption": {"secretRef": {"name": "age"}},
        "render": {
            "kustomize": {"namespace": "shop", "patches": [patch]},
            "substitute": {"variables": {"SIZE": "3"}, "files": ["clusters/lab/settings.yaml"], "undefined": "Empty"},
        },
    }
    assert list_places(migration, "dropped") == {find_line(harness, ENTRY, text) for text in ("futureField", "48h")}


def test_a_release_gets_its_patched_values_a_pin_and_the_dependents_of_its_kustomization(
    harness: MigrateHarness,
) -> None:
    values = {"host": "${HOST}", "removed": None}
    harness.write(
        {
            ENTRY: [
                build_kustomization("base", "base", wait=True, postBuild={"substitute": {"HOST": "example.net"}}),
                build_kustomization("later", "later", dependsOn=[{"name": "base"}]),
            ],
            "base/kustomization.yaml": {
                "resources": ["release.yaml"],
                "namespace": "shop",
                "configMapGenerator": [
                    {"name": "more", "files": ["values.yaml"], "options": {"disableNameSuffixHash": True}}
                ],
            },
            "base/values.yaml": "size: 2\n",
            "base/release.yaml": build_release(
                version="1.x", targetNamespace="web", values=values, valuesFrom=[{"kind": "ConfigMap", "name": "more"}]
            ),
            "later/map.yaml": build_config_map("map"),
        }
    )

    harness.migrate()

    specs = harness.read_specs()
    helm = specs["shop-web-chart"]["render"]["helm"]
    pin = {"repository": CHARTS, "name": "web", "version": "1.3.0", "digest": digest_bytes(pack_chart("1.3.0"))}
    assert (helm["chart"], helm["releaseName"], helm["valuesFiles"]) == (pin, "web-web", ["base/values.yaml"])
    assert yaml.safe_load(helm["valuesYaml"]) == {"host": "example.net", "removed": None}
    assert specs["later"]["dependsOn"] == ["base", "shop-web-chart"]
    assert specs["base"]["render"]["exclude"] == [{"group": f"{name}.toolkit.fluxcd.io"} for name in ("helm", "source")]


@pytest.mark.slow
def test_an_unpinned_chart_is_pending_until_it_is_reachable_and_then_keeps_its_pin(harness: MigrateHarness) -> None:
    harness.write({ENTRY: build_kustomization("apps", "apps"), "apps/release.yaml": build_release(version="1.x")})

    offline = harness.migrate(offline=True)
    assert (harness.requests, harness.read_specs()) == ([], {})
    assert list_places(offline, "blocked") == {find_line(harness, "apps/release.yaml", "helm.toolkit")}

    online = harness.migrate()
    assert [(change.path.rpartition("/")[2], change.action) for change in online.files if "chart" in change.path] == [
        ("shop-web-chart.yaml", "create"),
        ("shop-web-chart.yaml.pending", "delete"),
    ]
    harness.versions.append("1.4.0")
    assert {change.action for change in harness.migrate().files} == {"same"}


def test_what_needs_a_secret_of_the_cluster_is_blocked_and_nothing_beside_it(harness: MigrateHarness) -> None:
    post_build = {"substituteFrom": [{"kind": "Secret", "name": "in-cluster"}]}
    harness.write(
        {
            ENTRY: build_kustomization("apps", "apps", postBuild=post_build),
            "apps/map.yaml": build_config_map("map"),
            "apps/variable.yaml": build_release("variable", values={"host": "${DOMAIN}"}),
            "apps/values.yaml": build_release("values", valuesFrom=[{"kind": "Secret", "name": "in-cluster"}]),
            "apps/plain.yaml": build_release("plain"),
        }
    )

    migration = harness.migrate()

    assert set(harness.read_specs()) == {"apps", "shop-plain-chart"}
    assert {file for file, _ in list_places(migration, "blocked")} == {"apps/variable.yaml", "apps/values.yaml"}


@pytest.mark.slow
def test_values_from_a_secret_are_referred_to_in_their_plain_file_and_never_copied(harness: MigrateHarness) -> None:
    secret = {"kind": "Secret", "name": "values"}
    literal = {"kind": "ConfigMap", "name": "map", "valuesKey": "text", "targetPath": "a.b", "literal": True}
    generator = {"name": "values", "files": ["values.yaml"], "options": {"disableNameSuffixHash": True}}
    harness.write(
        {
            ENTRY: build_kustomization("apps", "apps"),
            "apps/kustomization.yaml": {"namespace": "shop", "resources": ["all.yaml"], "secretGenerator": [generator]},
            "apps/values.yaml": "size: 2\n",
            "apps/all.yaml": [
                build_config_map("map", data={"text": "{1,2}"}),
                *build_release("file", valuesFrom=[secret, literal]),
                *build_release("path", valuesFrom=[{**secret, "targetPath": "password"}]),
            ],
        }
    )

    drafts = harness.migrate().clusters[0].drafts

    helm = harness.read_specs()["shop-file-chart"]["render"]["helm"]
    assert (helm["valuesFiles"], helm["values"]) == (["apps/values.yaml"], {"a": {"b": "{1,2}"}})
    assert [(draft.name, "size" in str(draft.spec)) for draft in drafts if draft.is_blocked] == [
        ("shop-path-chart", False)
    ]


def test_hooks_run_for_a_release_that_runs_them_and_are_ordinary_objects_in_a_kustomization(
    harness: MigrateHarness,
) -> None:
    hooks = [
        build_config_map(event, metadata={"annotations": {"helm.sh/hook": event}})
        for event in ("pre-upgrade", "pre-delete", "test")
    ]
    chart = {"spec": {"chart": "chart", "sourceRef": {"kind": "GitRepository", "name": "flux-system"}}}
    off = {step: {"disableHooks": True} for step in ("install", "upgrade")}
    upgrade = {"timeout": "1m", "upgrade": {"disableHooks": True, "timeout": "20m"}}
    releases = [
        build_object(
            "helm.toolkit.fluxcd.io/v2", "HelmRelease", name, namespace="flux-system", spec={"chart": chart, **spec}
        )
        for name, spec in (("with", {}), ("without", off), ("upgrade", upgrade))
    ]
    harness.write({ENTRY: [build_kustomization("plain", "chart/templates"), *releases]})
    harness.write({"chart/Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0\n"})
    harness.write({"chart/templates/all.yaml": [*hooks, build_config_map("map")]})

    (cluster,) = harness.migrate().clusters

    modes = {name: spec["render"].get("hooks") for name, spec in harness.read_specs().items()}
    assert modes == {"plain": None, "with-chart": "Run", "without-chart": "Skip", "upgrade-chart": "Skip"}
    assert harness.read_specs()["upgrade-chart"]["timeout"] == "20m"
    assert [len(draft.objects or ()) for draft in cluster.drafts] == [4, 1, 2, 1]
    assert [(item.severity, item.object.rpartition("/")[2]) for item in cluster.findings] == [
        ("todo", "upgrade"),
        ("todo", "with"),
        ("dropped", "with"),
    ]


def test_a_variable_from_outside_git_can_be_given(harness: MigrateHarness) -> None:
    post_build = {"substituteFrom": [{"kind": "Secret", "name": "in-cluster"}]}
    harness.write(
        {
            ENTRY: build_kustomization("apps", "apps", postBuild=post_build),
            "apps/map.yaml": build_config_map("map", data={"host": "${DOMAIN}"}),
            "apps/release.yaml": build_release(values={"host": "${DOMAIN}"}),
        }
    )

    harness.migrate(variables={"DOMAIN": "example.net", "UNUSED": "1"})

    specs = harness.read_specs()
    assert specs["apps"]["render"]["substitute"]["variables"] == {"DOMAIN": "example.net"}
    assert specs["shop-web-chart"]["render"]["helm"]["values"] == {"host": "example.net"}


def test_an_encrypted_secret_is_carried_over_but_its_values_are_no_variables(harness: MigrateHarness) -> None:
    encrypted = "ENC[AES256_GCM,data:AAAA,iv:AAAA,tag:AAAA,type:str]"
    sops = {"age": [{"recipient": "age1example", "enc": "none"}], "mac": encrypted, "version": "3.9.0"}
    secret = build_object("v1", "Secret", "vars", namespace="flux-system", stringData={"DOMAIN": encrypted}, sops=sops)
    post_build = {"substituteFrom": [{"kind": "Secret", "name": "vars", "optional": True}]}
    decryption = {"provider": "sops", "secretRef": {"name": "age"}}
    harness.write(
        {
            ENTRY: [
                build_kustomization("apps", "apps", postBuild=post_build),
                build_kustomization("secrets", "secrets", decryption=decryption),
            ],
            "secrets/vars.sops.yaml": secret,
            "apps/map.yaml": build_config_map("map", data={"host": "${DOMAIN}"}),
        }
    )

    migration = harness.migrate()

    assert {draft.name: draft.is_blocked for draft in migration.clusters[0].drafts} == {"apps": True, "secrets": False}


@pytest.mark.slow
def test_an_artifact_that_is_pushed_from_a_directory_and_split_by_a_generator_is_followed(
    harness: MigrateHarness,
) -> None:
    pushed = {"kind": "OCIRepository", "name": "flux-system"}
    artifacts = [
        {"name": name, "copy": [{"from": f"@repo/{name}/app/{suffix}", "to": "@artifact/app/"}]}
        for name, suffix in (("whole", ""), ("content", "**"), ("inner", ""))
    ]
    spec = {"sources": [{"alias": "repo", **pushed}], "artifacts": artifacts}
    for name in ("whole", "content", "inner", "unused"):
        reader = build_kustomization(name, "./app", sourceRef={"kind": "ExternalArtifact", "name": name})
        harness.write({f"k8s/{name}/ks.yaml": reader, f"k8s/{name}/app/map.yaml": build_config_map(name)})
    harness.write(
        {
            f"k8s/{ENTRY}": build_kustomization("all", "./all", sourceRef=pushed),
            "k8s/all/kustomization.yaml": {
                "resources": ["../whole/ks.yaml", "../content/ks.yaml", "../inner", "split.yaml"]
            },
            "k8s/inner/kustomization.yaml": {"resources": ["ks.yaml"]},
            "k8s/inner/app/kustomization.yaml": {"resources": ["map.yaml"]},
            "k8s/all/split.yaml": build_object(
                "source.extensions.fluxcd.io/v1beta1", "ArtifactGenerator", "split", spec=spec
            ),
        }
    )

    migration = harness.migrate()

    assert {name: (spec["path"], spec["render"].get("ignore")) for name, spec in harness.read_specs().items()} == {
        "whole": ("k8s/whole", ["/ks.yaml"]),
        "content": ("k8s/content/app", None),
        "inner": ("k8s/inner/app", None),
    }
    assert (list_places(migration, "blocked"), list_places(migration, "todo")) == (set(), {("k8s", 1)})


def test_a_sync_that_waits_for_a_blocked_one_is_reported(harness: MigrateHarness) -> None:
    later = build_kustomization("later", "later", dependsOn=[{"name": "base"}])
    harness.write(
        {
            ENTRY: [build_kustomization("base", "base", wait=True), later],
            "base/release.yaml": build_release(),
            "later/map.yaml": build_config_map("map"),
        }
    )
    assert list_places(harness.migrate(offline=True), "todo") == {find_line(harness, ENTRY, "dependsOn")}


@pytest.mark.parametrize("is_hashed", [True, False])
def test_an_encrypted_secret_whose_name_hash_changes_is_reported(harness: MigrateHarness, is_hashed: bool) -> None:
    generator = {"name": "login", "envs": ["login.env"], "options": {"disableNameSuffixHash": not is_hashed}}
    encrypted = "ENC[AES256_GCM,data:AA==,iv:AA==,tag:AA==,type:str]"
    harness.write(
        {
            ENTRY: build_kustomization("apps", "apps", decryption={"provider": "sops"}),
            "apps/kustomization.yaml": {"namespace": "shop", "secretGenerator": [generator]},
            "apps/login.env": f"USER={encrypted}\nsops_mac={encrypted}\n",
        }
    )
    assert len(list_places(harness.migrate(), "todo") - {find_line(harness, ENTRY, "decryption")}) == is_hashed


def test_each_cluster_is_found_and_flux_itself_is_left_out(harness: MigrateHarness) -> None:
    labels = {"labels": {"app.kubernetes.io/part-of": "flux", "app.kubernetes.io/instance": "flux-system"}}
    for name in ("lab", "production"):
        harness.write(
            {
                f"clusters/{name}/flux-system/sync.yaml": build_kustomization("flux-system", f"./clusters/{name}"),
                f"clusters/{name}/flux-system/components.yaml": build_config_map("controller", metadata=labels),
                f"clusters/{name}/apps.yaml": build_kustomization("apps", "apps", serviceAccountName="tenant"),
            }
        )
    once = {"annotations": {"kustomize.toolkit.fluxcd.io/ssa": "IfNotPresent"}}
    harness.write({"apps/map.yaml": build_config_map("map", metadata=once), "unused/release.yaml": build_release()})

    migration = harness.migrate()

    assert {cluster.name: [draft.name for draft in cluster.drafts] for cluster in migration.clusters} == {
        "lab": ["apps"],
        "production": ["apps"],
    }
    spec = harness.read_specs()["apps"]
    assert spec["serviceAccountName"] == "flux-system-tenant"
    assert "gitops-ctl.dev/apply: IfNotPresent" in spec["render"]["kustomize"]["patches"][0]["patch"]
    assert [item.file for item in migration.findings] == ["unused/release.yaml"]


def test_a_source_that_is_out_of_reach_is_listed(harness: MigrateHarness) -> None:
    spec = {"url": "ssh://git@git.example.net/other/repository"}
    other = build_object("source.toolkit.fluxcd.io/v1", "GitRepository", "other", namespace="flux-system", spec=spec)
    objects = [
        build_kustomization("git", "apps", sourceRef={"kind": "GitRepository", "name": "other"}),
        build_kustomization("oci", "apps", sourceRef={"kind": "OCIRepository", "name": "other"}),
        build_kustomization("outside", "../apps"),
    ]
    harness.write({ENTRY: [other, *objects], "apps/map.yaml": build_config_map("map")})

    assert (len(list_places(harness.migrate(), "blocked")), harness.read_specs()) == (3, {})


def test_a_tool_that_reads_the_whole_repository_has_nothing_hidden_from_it(harness: MigrateHarness) -> None:
    harness.write({"sync.yaml": build_kustomization("flux-system", "./"), "apps/map.yaml": build_config_map("map")})

    harness.migrate()
    again = harness.migrate()

    assert {change.action for change in again.files} == {"same"}
    assert [len(draft.objects or ()) for draft in again.clusters[0].drafts] == [1]


@pytest.mark.parametrize(
    ("constraint", "chosen"),
    [("1.x", "v1.10.0"), (">=1.0.0, <1.5.0", "1.2.0"), ("*", "v1.10.0"), (">= 1.0.0-0", "2.0.0-rc.1"), ("3.x", "")],
)
def test_a_range_selects_the_version_that_helm_would(constraint: str, chosen: str) -> None:
    assert choose_version(["1.2.0", "v1.10.0", "2.0.0-rc.1", "latest"], constraint) == chosen


def test_settings_of_a_release_that_a_sync_does_not_follow_are_named(harness: MigrateHarness) -> None:
    install, access = {"disableWait": True, "createNamespace": True}, {"secretRef": {"name": "edge"}}
    harness.write({ENTRY: build_release(install=install, upgrade={"crds": "Skip"}, kubeConfig=access)})
    migration = harness.migrate()
    assert list_places(migration, "dropped") == {find_line(harness, ENTRY, text) for text in ("disableWait", "crds")}
    assert find_line(harness, ENTRY, "createNamespace") in list_places(migration, "todo")


def test_what_the_repository_hides_from_flux_stays_hidden(harness: MigrateHarness) -> None:
    files = {"apps/used.yaml": build_config_map("used"), "apps/draft.yaml": build_config_map("draft")}
    harness.write({ENTRY: build_kustomization("apps", "./apps"), ".sourceignore": "draft.yaml\n", **files})
    harness.migrate()
    assert harness.read_specs()["apps"]["render"]["ignore"] == ["/draft.yaml"]
