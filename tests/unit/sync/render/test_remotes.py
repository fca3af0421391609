"""Remote charts, files and Git bases, from HTTPS servers on this machine."""

import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import pytest
import yaml

from gitops_ctl.api.base import parse
from gitops_ctl.api.gitops.render import RemoteDirectory
from gitops_ctl.cli.render import checkout
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.sandbox.confinement import can_deny_sockets
from gitops_ctl.core.url_policy import AddressRules
from gitops_ctl.server.programs.renderers import locate_renderer
from gitops_ctl.sync.render.pins import split_git_url
from gitops_ctl.sync.render.programs import Programs
from gitops_ctl.sync.render.remotes import RemoteStore
from gitops_ctl.sync.render.renderer import SyncRenderer
from gitops_ctl.sync.render.repositories import RepositoryLogin
from gitops_ctl.sync.render.trees import WorkTree
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.core.repository.servers import Authority, HttpsGitServer
from tests.support.runner.cli import run_cli
from tests.support.sync.render.inputs import (
    chart,
    config_map,
    get_values,
    kustomization,
    make_sync,
    pack,
    sync_document,
    template,
    write_files,
)
from tests.support.sync.render.server import HOST, Server, serve

pytestmark = pytest.mark.ci

ARCHIVE = pack(chart("web", {"map.yaml": template("web", ".Values.text")}, values="text: default\n"))
PASSWORD = "correct-horse"


@dataclass
class Site:
    root: Path
    server: Server
    certificate: Path
    remotes: RemoteStore
    renderer: SyncRenderer = field(default_factory=lambda: SyncRenderer(Programs(locate_renderer)))

    def render(self, settings: Any, files: Mapping[str, str] | None = None) -> dict[str, Any]:
        write_files(self.root, files or {})
        return get_values(
            self.renderer.render(make_sync(settings), WorkTree(self.root), remotes=self.remotes).documents
        )

    def fail(self, settings: Any, files: Mapping[str, str] | None = None) -> GitopsError:
        with pytest.raises(GitopsError) as caught:
            self.render(settings, files)
        return caught.value

    def pin(self, **changes: Any) -> dict[str, Any]:
        pin = {"repository": f"{self.server.url}/charts", "name": "web", "version": "1.0.0"}
        return {**pin, "digest": digest_bytes(ARCHIVE), **changes}

    def find_pins(self, settings: Any) -> dict[str, Any]:
        charts, remotes = self.renderer.find_missing_pins(
            make_sync(settings), WorkTree(self.root), remotes=self.remotes
        )
        return {"charts": [item.to_dict() for item in charts], "remotes": [item.to_dict() for item in remotes]}


@pytest.fixture
def site(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Site]:
    authority = Authority()
    certificate = authority.issue(tmp_path, host=HOST)
    write_files(tmp_path, {"ca.pem": authority.pem.decode(), "repo/README.md": ""})
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "ca.pem"))

    def find_login(secret: Any, host: str) -> RepositoryLogin:
        if secret is None:
            return RepositoryLogin()
        return RepositoryLogin(
            host if secret.name == "own" else "charts.example.net", "reader", PASSWORD, authority.pem
        )

    with serve(certificate) as server:
        urls = "    - urls:\n      - other-web-1.0.0.tgz\n    - urls:\n      - files/web-1.0.0.tgz\n"
        server.files = {
            "/charts/index.yaml": f"entries:\n  web:\n{urls}".encode(),
            "/charts/files/web-1.0.0.tgz": ARCHIVE,
        }
        remotes = RemoteStore(tmp_path / "remotes", AddressRules.from_cidrs([f"{HOST}/32"]), find_login)
        yield Site(tmp_path / "repo", server, certificate, remotes)


def test_a_chart_is_fetched_once(site: Site) -> None:
    assert site.render({"helm": {"chart": site.pin()}}) == {"web": "default"}
    assert site.render({"helm": {"chart": site.pin(), "values": {"text": "own"}}}) == {"web": "own"}
    assert len(site.server.requests) == 2
    assert site.remotes.list_versions(site.pin()["repository"], "web") == ["1.0.0"]


def test_a_chart_must_have_its_pinned_digest_and_version(site: Site) -> None:
    assert site.fail({"helm": {"chart": site.pin(digest=None)}}).code is ErrorCode.RENDER_FAILED
    error = site.fail({"helm": {"chart": site.pin(digest=digest_bytes(b"other"))}})
    assert (error.code, list(site.remotes.directory.iterdir())) == (ErrorCode.REMOTE_UNAVAILABLE, [])
    assert digest_bytes(ARCHIVE) in error.message
    site.render({"helm": {"chart": site.pin()}})
    assert "2.0.0" in site.fail({"helm": {"chart": site.pin(version="2.0.0")}}).message


def test_an_oci_chart_is_fetched_with_a_token_that_no_other_host_gets(site: Site) -> None:
    layer = {"mediaType": "application/vnd.cncf.helm.chart.content.v1.tar+gzip", "digest": digest_bytes(ARCHIVE)}
    manifest = json.dumps({"layers": [layer]}).encode()
    repository = f"{site.server.url.replace('https', 'oci')}/team"
    with serve(site.certificate) as storage:
        storage.files["/blob"], site.server.token = ARCHIVE, "granted"
        site.server.files = {
            "/token": b'{"token": "granted"}',
            "/v2/team/web/manifests/1.0.0": manifest,
            f"/v2/team/web/manifests/{digest_bytes(manifest)}": manifest,
            f"/v2/team/web/blobs/{digest_bytes(ARCHIVE)}": f"{storage.url}/blob",
        }
        pin = site.pin(repository=repository, digest=digest_bytes(manifest), secretRef={"name": "own"})
        assert site.render({"helm": {"chart": pin}}) == {"web": "default"}
        assert site.find_pins({"helm": {"chart": {**pin, "digest": None}}})["charts"] == [pin]
    assert {authorization for _, authorization in storage.requests} == {""}
    assert dict(site.server.requests)["/token?service=a&scope=b"].startswith("Basic ")


def test_a_secret_is_sent_only_to_the_host_that_it_names(site: Site) -> None:
    error = site.fail({"helm": {"chart": site.pin(secretRef={"name": "foreign"})}})
    assert (error.code, site.server.requests) == (ErrorCode.REMOTE_UNAVAILABLE, [])
    assert PASSWORD not in error.message


def test_nothing_is_fetched_from_an_address_that_is_not_allowed_or_without_tls(site: Site) -> None:
    allowed, site.remotes = site.remotes, replace(site.remotes, rules=AddressRules())
    assert "loopback" in site.fail({"helm": {"chart": site.pin()}}).message
    assert site.server.requests == []
    site.remotes = allowed
    site.server.files["/charts/index.yaml"] = f"{site.server.url.replace('https', 'http')}/index.yaml?key=private"
    error = site.fail({"helm": {"chart": site.pin()}})
    assert (error.code, len(site.server.requests)) == (ErrorCode.REMOTE_UNAVAILABLE, 1)
    assert "private" not in error.message


def test_dependencies_and_helm_charts_and_files_need_pins(site: Site) -> None:
    repository, url = site.pin()["repository"], f"{site.server.url}/release.yaml"
    site.server.files["/release.yaml"] = config_map("remote").encode()
    write_files(
        site.root, chart("app", {}, dependencies=[{"name": "web", "version": "1.0.0", "repository": repository}])
    )
    assert (site.fail({"helm": {}}).code, site.server.requests) == (ErrorCode.RENDER_FAILED, [])
    assert site.render({"helm": {}, "charts": [site.pin()]}) == {"web": "default"}

    charts = [{"name": "web", "version": "1.0.0", "repo": repository, "valuesInline": {"text": "inline"}}]
    files = {"app/kustomization.yaml": kustomization(url, helmCharts=charts)}
    assert site.fail({"kustomize": {}}, files).code is ErrorCode.RENDER_FAILED
    assert site.render({"kustomize": {}, **site.find_pins({"kustomize": {}})}) == {"remote": "1", "web": "inline"}


@pytest.mark.slow
def test_a_git_base_stays_at_its_pinned_commit(site: Site, tmp_path: Path) -> None:
    upstream = RepoBuilder(tmp_path / "served" / "base.git")
    upstream.git("config", "uploadpack.allowReachableSHA1InWant", "true")
    upstream.commit({"base/map.yaml": config_map("base", "old"), "base/kustomization.yaml": kustomization("map.yaml")})
    upstream.commit({"overlay/kustomization.yaml": kustomization("../base")})
    with HttpsGitServer(tmp_path / "served", site.certificate, users={"reader": PASSWORD}, host=HOST) as server:
        url = f"{server.url('base.git')}//overlay?ref=main"
        settings: Any = {"kustomize": {}, "remotes": [{"url": url, "secretRef": {"name": "own"}}]}
        assert site.fail(settings, {"app/kustomization.yaml": kustomization(url)}).code is ErrorCode.RENDER_FAILED
        settings["remotes"] = site.find_pins(settings)["remotes"]
        assert settings["remotes"][0]["commit"] == upstream.head()
        upstream.commit({"base/map.yaml": config_map("base", "new")})
        site.remotes = replace(site.remotes, directory=tmp_path / "empty")
        assert site.render(settings) == {"base": "old"}
    by_commit = {"app/kustomization.yaml": kustomization(url.replace("main", settings["remotes"][0]["commit"]))}
    assert site.render({"kustomize": {}}, by_commit) == {"base": "old"}


@pytest.mark.slow
def test_a_directory_of_another_repository_stays_at_its_pinned_commit(site: Site, tmp_path: Path) -> None:
    upstream = RepoBuilder(tmp_path / "served" / "product.git")
    upstream.commit({"deploy/map.yaml": config_map("map", "old"), "deploy/tests/map.yaml": config_map("test")})
    upstream.commit(
        chart("web", {"map.yaml": template("web", "print .Values.a .Values.b")}) | {"small.yaml": "a: x\nb: z"}
    )
    with HttpsGitServer(tmp_path / "served", site.certificate, users={"reader": PASSWORD}, host=HOST) as server:
        remote: Any = {"url": server.url("product.git"), "ref": "main", "secretRef": {"name": "own"}}
        assert site.fail({"kustomize": {}, "remote": remote}).code is ErrorCode.RENDER_FAILED
        remote = site.remotes.pin_directory(parse(RemoteDirectory, remote)).to_dict()
        upstream.commit({"deploy/map.yaml": config_map("map", "new")})
        settings = {"kustomize": {}, "remote": {**remote, "path": "deploy"}, "ignore": ["/tests/"]}
        assert site.render(settings, {"app/own.yaml": config_map("not-read")}) == {"map": "old"}
    remote |= {"path": "web", "valuesFiles": ["small.yaml"]}
    settings = {"helm": {"valuesFiles": ["own.yaml"]}, "kustomize": {"namePrefix": "a-"}, "remote": remote}
    assert site.render(settings, {"own.yaml": "b: own"}) == {"a-web": "xown"}


def serve_artifact(site: Site, archive: bytes) -> dict[str, Any]:
    """Return the settings that render it."""
    manifest = json.dumps({"layers": [{"digest": digest_bytes(archive)}]}).encode()
    site.server.files = {f"/v2/team/product/manifests/{name}": manifest for name in ("v1", digest_bytes(manifest))}
    site.server.files[f"/v2/team/product/blobs/{digest_bytes(archive)}"] = archive
    url = f"{site.server.url.replace('https', 'oci')}/team/product"
    return {"kustomize": {}, "remote": {"url": url, "ref": "v1", "digest": digest_bytes(manifest)}}


def test_an_artifact_must_have_its_pinned_content(site: Site) -> None:
    archive = pack({"map.yaml": config_map("map"), "more/map.yaml": config_map("more")})
    settings = serve_artifact(site, archive)
    site.server.files[f"/v2/team/product/blobs/{digest_bytes(archive)}"] = pack({"map.yaml": config_map("other")})
    assert site.fail(settings).code is ErrorCode.REMOTE_UNAVAILABLE
    assert site.render(serve_artifact(site, archive)) == {"map": "1", "more": "1"}


@pytest.mark.parametrize(
    "archive",
    [pack({"../map.yaml": ""}), pack({"a": "", "a/map.yaml": ""}), pack({"a.yaml": "", "./a.yaml": ""}), ARCHIVE[:-9]],
    ids=["outside", "file-and-directory", "twice", "cut-off"],
)
def test_nothing_is_rendered_from_a_bad_archive(site: Site, archive: bytes) -> None:
    error = site.fail(serve_artifact(site, archive))
    assert (error.code, "cannot be unpacked" in error.message) == (ErrorCode.RENDER_FAILED, True)


async def test_the_command_prints_the_pin_of_an_artifact(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(checkout, "open_user_remotes", lambda: site.remotes)
    remote = serve_artifact(site, pack({"map.yaml": config_map("map")}))["remote"]
    write_files(
        site.root, {"sync.yaml": sync_document({"kustomize": {}, "remote": {"url": remote["url"], "ref": "v1"}})}
    )
    done = await run_cli("render", "--pin", cwd=site.root)
    assert yaml.safe_load(done.out) == {"spec": {"render": {"remote": remote}}}


def test_the_programs_reach_no_server(site: Site) -> None:
    assert can_deny_sockets()
    url = f"{site.server.url}/patch.yaml"
    patched = {
        "app/kustomization.yaml": kustomization("map.yaml", patches=[{"path": url}]),
        "app/map.yaml": config_map("map"),
    }
    assert "socket: operation not permitted" in site.fail({"kustomize": {}}, patched).message
    schema = chart("app", {}) | {"app/values.schema.json": json.dumps({"$ref": url})}
    assert "socket: operation not permitted" in site.fail({"helm": {}}, schema).message


@pytest.mark.parametrize(
    ("url", "expected"),
    [
        ("https://git.example.net/a/b//c/d?ref=v1&timeout=9", ("https://git.example.net/a/b", "c/d", "v1")),
        ("github.com/a/b/c?ref=v1", ("https://github.com/a/b", "c", "v1")),
        ("git@git.example.net:a/b/c.git/d", ("https://git.example.net/a/b/c.git", "d", "")),
        ("git::ssh://git@git.example.net:2222/a/b?version=v1", ("https://git.example.net/a/b", "", "v1")),
    ],
)
def test_the_spellings_of_a_remote_base(url: str, expected: tuple[str, str, str]) -> None:
    assert split_git_url(url) == expected
