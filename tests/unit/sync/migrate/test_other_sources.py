"""What the former tool reads from another repository, revision or artifact is pinned, and followed further."""

import json
from pathlib import Path
from typing import Any

import pytest
import yaml

from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.sync.migrate.remote_files import describe_remote
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.sync.migrate.checkouts import (
    CHARTS,
    TEMPLATE,
    URL,
    MigrateHarness,
    build_application,
    build_config_map,
    build_kustomization,
    build_object,
    find_line,
    list_places,
)
from tests.support.sync.render.inputs import config_map, pack
from tools.migration.__main__ import Verdict, compare_checkout

ENTRY = "clusters/lab/all.yaml"
OTHER = "https://git.example.net/vendor/product"
CHART = {
    "chart/Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0\n",
    "chart/templates/map.yaml": TEMPLATE,
    "chart/small.yaml": "size: small\n",
}


def publish(harness: MigrateHarness, directory: Path, url: str, files: dict[str, str]) -> RepoBuilder:
    """Return a repository with these files at the tag `v1`."""
    repository = RepoBuilder(directory / "other")
    repository.git("remote", "add", "origin", url)
    repository.git("tag", "v1", repository.commit(files))
    harness.clones.append(repository.path)
    return repository


def build_source(kind: str, **spec: Any) -> dict[str, Any]:
    return build_object("source.toolkit.fluxcd.io/v1", kind, "other", namespace="flux-system", spec=spec)


@pytest.mark.slow
def test_another_revision_is_pinned_once_with_the_objects_that_it_declares(
    harness: MigrateHarness, tmp_path: Path
) -> None:
    reference = {"kind": "GitRepository", "name": "other"}
    chart = {"spec": {"chart": "./chart", "sourceRef": reference, "valuesFiles": ["./chart/small.yaml"]}}
    release = build_object(
        "helm.toolkit.fluxcd.io/v2", "HelmRelease", "web", namespace="flux-system", spec={"chart": chart}
    )
    files = {"deploy/release.yaml": yaml.safe_dump(release), "deploy/map.yaml": config_map("map"), "mkdocs.yml": "a: b"}
    repository = publish(harness, tmp_path, URL, CHART | files)
    source = build_source("GitRepository", url=URL, ref={"tag": "v1"}, ignore="/*\n!/deploy\n")
    harness.write({ENTRY: [source, build_kustomization("team", "./", sourceRef=reference)]})
    pin = {"url": URL, "ref": "v1", "commit": repository.head()}

    migration = harness.migrate()

    team, web = (harness.read_specs()[name]["render"] for name in ("team", "web-chart"))
    assert (team["remote"], team["ignore"]) == (pin, ["/chart/", "/mkdocs.yml"])
    assert web["remote"] == {**pin, "path": "chart", "valuesFiles": ["chart/small.yaml"]}
    objects: Any = [obj["data"] for draft in migration.clusters[0].drafts for obj in draft.objects or ()]
    assert objects == [{"value": "1"}, {"values": '{"size":"small"}'}]
    assert find_line(harness, ENTRY, "sourceRef") in list_places(migration, "todo")
    repository.git("tag", "--force", "v1", repository.commit({"deploy/map.yaml": config_map("map", "2")}))
    assert {change.action for change in harness.migrate().files} == {"same"}


def test_an_artifact_is_pinned_at_its_highest_version(harness: MigrateHarness) -> None:
    archive = pack({"./deploy/map.yaml": config_map("map")})
    manifest = json.dumps({"layers": [{"digest": digest_bytes(archive)}]}).encode()
    served = {"tags/list?n=10000": b'{"tags": ["v1.0.0", "v1.1.0", "v2.0.0"]}', "manifests/v1.1.0": manifest}
    served[f"blobs/{digest_bytes(archive)}"] = archive
    harness.served = {f"https://registry.example.net/v2/product/{path}": data for path, data in served.items()}
    source = build_source("OCIRepository", url="oci://registry.example.net/product", ref={"semver": "1.x"})
    reference = {"kind": "OCIRepository", "name": "other"}
    harness.write({ENTRY: [source, build_kustomization("product", "deploy", sourceRef=reference)]})

    harness.migrate()

    pin = {"url": source["spec"]["url"], "ref": "v1.1.0", "digest": digest_bytes(manifest), "path": "deploy"}
    assert harness.read_specs()["product"]["render"] == {"remote": pin, "kustomize": {}}
    assert {change.action for change in harness.migrate(offline=True).files} == {"same"}


@pytest.mark.slow
def test_applications_of_another_repository_equal_those_of_the_bare_programs(
    harness: MigrateHarness, tmp_path: Path
) -> None:
    at = {"repoURL": OTHER, "targetRevision": "v1"}
    children = [
        build_application("chart", {**at, "path": "chart", "helm": {"valueFiles": ["small.yaml"]}}),
        build_application("plain", {**at, "path": "plain"}),
    ]
    files = {"plain/map.yaml": config_map("map"), "plain/tests/map.yaml": config_map("not-read")}
    publish(harness, tmp_path, OTHER, {**CHART, **files, "apps/all.yaml": yaml.safe_dump_all(children)})
    harness.write({"root.yaml": build_application("root", {**at, "path": "apps"})})

    results = compare_checkout(harness.root, sources={}, clones=harness.clones)

    assert [(verdict, detail) for verdict, _, detail in results] == [(Verdict.EQUAL, "1 objects")] * 2


@pytest.mark.parametrize(("order", "is_complete"), [(("other", "own"), True), (("own", "other"), False)])
def test_values_of_another_repository_are_pinned_if_they_come_first(
    harness: MigrateHarness, tmp_path: Path, order: tuple[str, str], is_complete: bool
) -> None:
    publish(harness, tmp_path, OTHER, {"values.yaml": "{a: other, b: other}"})
    helm = {"valueFiles": [f"${name}/values.yaml" for name in order]}
    sources = [
        {"repoURL": OTHER, "targetRevision": "v1", "ref": "other"},
        {"repoURL": URL, "ref": "own"},
        {"repoURL": CHARTS, "chart": "web", "targetRevision": "1.2.0", "helm": helm},
    ]
    application = build_application("web", {}, sources=sources)
    del application["spec"]["source"]
    harness.write({"web.yaml": application, "values.yaml": "b: own\n"})

    (draft,) = harness.migrate().clusters[0].drafts

    expected = [build_config_map("web", data={"values": '{"a":"other","b":"own"}'})]
    assert (draft.is_blocked, draft.objects) == ((False, expected) if is_complete else (True, None))


@pytest.mark.parametrize(
    ("url", "revision", "expected"),
    [
        ("git@git.example.net:a/b/c.git", "HEAD", {"url": "https://git.example.net/a/b/c.git"}),
        ("ssh://git@git.example.net:2222/a/b", "refs/tags/v1", {"url": "https://git.example.net/a/b", "ref": "v1"}),
        (
            "https://a:b@git.example.net:8443/a/",
            "f" * 40,
            {"url": "https://git.example.net:8443/a", "commit": "f" * 40},
        ),
    ],
)
def test_a_source_is_named_by_its_https_url_without_a_login(url: str, revision: str, expected: Any) -> None:
    assert describe_remote(url, revision) == expected
