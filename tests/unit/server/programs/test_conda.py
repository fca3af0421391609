"""Pinned downloads from a conda channel, against a channel on the loopback address."""

import asyncio
import hashlib
import io
import ssl
import tarfile
import zipfile
from dataclasses import replace

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer as HttpServer

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import TerminalError, Unavailable
from gitops_ctl.core.progress import LineProgress
from gitops_ctl.server.certificates import CertificateAuthority
from gitops_ctl.server.programs import binaries, conda, go_toolchain, golang, renderers
from gitops_ctl.server.programs.cache import get_programs_cache
from gitops_ctl.server.programs.conda import MIRROR_VARIABLE, CondaPackage, find_channel_url, install_package
from gitops_ctl.server.state import SystemDirectory
from tests.support.runner.fake_go import FakeGo

pytestmark = pytest.mark.slow

QUIET = LineProgress(io.StringIO())


class Channel:
    """Serves the published archives, and records the requests."""

    def __init__(self):
        self.files = {}
        self.requests = []
        self.honours_ranges = True
        self.url = ""

    def publish(self, filename, files, *, members=("bin/tool",), links=()):
        plain = io.BytesIO()
        with tarfile.open(fileobj=plain, mode="w" if filename.endswith(".conda") else "w:bz2") as tar:
            for name, target in links:
                link = tarfile.TarInfo(name)
                link.type, link.linkname = tarfile.SYMTYPE, target
                tar.addfile(link)
            for name in files:
                member = tarfile.TarInfo(name)
                member.size, member.mode = len(name), 0o4777
                tar.addfile(member, io.BytesIO(name.encode()))
        data = plain.getvalue()
        if filename.endswith(".conda"):
            outer = io.BytesIO()
            with zipfile.ZipFile(outer, "w") as archive:
                archive.writestr(f"pkg-{filename.removesuffix('.conda')}.tar.zst", conda.zstd.compress(data))
            data = outer.getvalue()
        self.files[filename] = data
        return CondaPackage(filename, hashlib.sha256(data).hexdigest(), len(data), members)

    def create_server(self):
        async def answer(request):
            self.requests.append(request)
            if (data := self.files.get(request.path.rpartition("/")[2])) is None:
                return web.Response(status=404)
            start = request.http_range.start if self.honours_ranges else None
            return web.Response(body=data[start:], status=206 if start else 200)

        application = web.Application()
        application.router.add_get("/{path:.*}", answer)
        return HttpServer(application)


@pytest.fixture(autouse=True)
def isolated_settings(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("CONDARC", str(tmp_path / "condarc"))
    for name in (MIRROR_VARIABLE, "CONDA_CHANNEL_ALIAS", "KUBEBUILDER_ASSETS", "no_proxy", "http_proxy", "https_proxy"):
        monkeypatch.delenv(name, raising=False)
        monkeypatch.delenv(name.upper(), raising=False)


@pytest.fixture
async def channel(monkeypatch):
    channel = Channel()
    async with channel.create_server() as server:
        channel.url = str(server.make_url(""))
        monkeypatch.setenv(MIRROR_VARIABLE, channel.url)
        yield channel


def list_files(directory):
    return sorted(str(path.relative_to(directory)) for path in directory.rglob("*") if not path.is_dir())


@pytest.mark.parametrize("filename", ["tool-1-0.conda", "tool-1-0.tar.bz2"])
async def test_concurrent_installs_download_once_and_take_only_the_desired_files(channel, filename):
    package = channel.publish(filename, ["bin/tool", "bin/tool-extra"])
    first, second = await asyncio.gather(*(install_package(package, progress=QUIET) for _ in range(2)))
    assert first == second
    assert list_files(get_programs_cache()) == ["conda-tool-1-0/bin/tool"]
    assert (first / "bin/tool").stat().st_mode & 0o7777 == 0o755
    assert [request.path for request in channel.requests] == [f"/linux-64/{filename}"]


@pytest.mark.ci
async def test_an_archive_cannot_write_outside_its_directory(channel, tmp_path):
    files = ["go/bin/go", "go/../../../escaped", str(tmp_path / "absolute"), "go/link/through"]
    package = channel.publish("go-1-0.conda", files, members=("go",), links=[("go/link", str(tmp_path))])
    await install_package(package, progress=QUIET)
    prefix = "cache/gitops-ctl/peers/conda-go-1-0/go"
    assert list_files(tmp_path) == [f"{prefix}/bin/go", f"{prefix}/link/through"]


@pytest.mark.parametrize(
    ("is_intact", "honours_ranges", "ranges"),
    [(True, True, ["bytes=40-"]), (True, False, ["bytes=40-"]), (False, True, ["bytes=40-", None])],
)
async def test_a_partial_download_is_resumed(channel, is_intact, honours_ranges, ranges):
    package, channel.honours_ranges = channel.publish("tool-1-0.conda", ["bin/tool"]), honours_ranges
    partial = get_programs_cache() / "downloads" / package.filename
    partial.parent.mkdir(parents=True)
    partial.write_bytes(channel.files[package.filename][:40] if is_intact else b"x" * 40)
    assert (await install_package(package, progress=QUIET) / "bin/tool").read_text() == "bin/tool"
    assert [request.headers.get("Range") for request in channel.requests] == ranges


@pytest.mark.ci
async def test_an_archive_with_another_hash_is_removed_and_never_leads_to_a_build(channel, monkeypatch):
    monkeypatch.setattr(binaries, "is_supported_platform", lambda: True)
    package = replace(channel.publish("tool-1-0.conda", ["bin/tool"]), sha256="0" * 64)
    with pytest.raises(TerminalError, match="SHA-256"):
        await binaries.download_programs([package], progress=QUIET)
    assert list_files(get_programs_cache()) == []


async def test_the_login_of_a_mirror_is_sent_and_not_shown(channel, monkeypatch):
    monkeypatch.setenv(MIRROR_VARIABLE, channel.url.replace("//", "//reader:s3cret@") + "/t/s3cret")
    with pytest.raises(Unavailable, match="404") as caught:
        await install_package(CondaPackage("absent-1-0.conda", "0" * 64, 1, ()), progress=QUIET)
    assert channel.requests[0].headers["Authorization"] == "Basic cmVhZGVyOnMzY3JldA=="
    assert "s3cret" not in f"{caught.value.message} {caught.value.subject} {caught.value.hint}"


@pytest.mark.ci
async def test_the_proxy_of_the_environment_is_used(channel, monkeypatch):
    proxy = Channel()
    package = proxy.publish("tool-1-0.conda", ["bin/tool"])
    async with proxy.create_server() as server:
        monkeypatch.setenv("http_proxy", str(server.make_url("")))
        await install_package(package, progress=QUIET)
    assert (len(proxy.requests), channel.requests) == (1, [])


@pytest.mark.parametrize("variable", ["SSL_CERT_FILE", "REQUESTS_CA_BUNDLE"])
async def test_a_private_ca_is_trusted_only_when_it_is_named(tmp_path, monkeypatch, variable):
    authority, mirror = CertificateAuthority(tmp_path / "certs", "mirror-ca", clock=SystemClock()), Channel()
    package = mirror.publish("tool-1-0.conda", ["bin/tool"])
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(*authority.issue_server("mirror"))
    server = mirror.create_server()
    await server.start_server(ssl=context)
    async with server:
        monkeypatch.setenv(MIRROR_VARIABLE, str(server.make_url("")))
        with pytest.raises(Unavailable, match="CERTIFICATE_VERIFY_FAILED"):
            await install_package(package, progress=QUIET)
        monkeypatch.setenv(variable, str(authority.certificate_path))
        assert await install_package(package, progress=QUIET) == package.directory


@pytest.mark.ci
@pytest.mark.parametrize(
    "condarc",
    [
        "channel_alias: https://mirror.example.net/",
        "custom_channels: {conda-forge: https://mirror.example.net}",
        "mirrored_channels: {conda-forge: [https://mirror.example.net/conda-forge]}",
    ],
)
def test_the_mirror_of_conda_is_used(tmp_path, condarc):
    (tmp_path / "condarc").write_text(condarc)
    assert find_channel_url() == "https://mirror.example.net/conda-forge"


@pytest.fixture
def go(tmp_path, monkeypatch):
    fake = FakeGo(tmp_path / "go")
    monkeypatch.setenv("PATH", str(fake.directory))
    monkeypatch.setattr("gitops_ctl.server.programs.builder.ProgramBuilder._require_resources", lambda *_: None)
    for module in (binaries, golang):
        monkeypatch.setattr(module, "is_supported_platform", lambda: True)
    return fake


async def test_a_failed_download_falls_back_to_an_installed_go(channel, go):
    assert not (await binaries.find_binaries(progress=QUIET)).has_old_etcd
    assert go.built == list(binaries.PROGRAMS)


async def test_existing_data_keeps_the_etcd_that_wrote_it(channel, go, tmp_path):
    directory = SystemDirectory(tmp_path / "system")
    (directory.etcd / "member").mkdir(parents=True)
    assert not (await binaries.find_binaries(progress=QUIET, directory=directory)).has_old_etcd
    assert channel.requests == []
    directory.old_etcd_marker.touch()
    with pytest.raises(Unavailable):
        await binaries.find_binaries(progress=QUIET, directory=directory)


async def test_go_is_downloaded_when_the_installed_one_is_too_old(channel, go, monkeypatch):
    package = channel.publish("go-1-0.conda", ["go/bin/go"], members=("go",))
    monkeypatch.setattr(golang, "GO_PACKAGE", package)
    assert await golang.ensure_go(progress=QUIET) == go.program
    go.program.write_text(go.program.read_text().replace("go1.99", "go1.19"))
    assert await golang.ensure_go(progress=QUIET) == package.directory / "go/bin/go"


@pytest.mark.ci
@pytest.mark.parametrize(
    ("etcd", "server", "expected"), [("3.4.16", "1.34.3", (True, True)), ("3.6.5", "1.30.0", (False, False))]
)
async def test_assets_are_asked_for_their_versions(tmp_path, monkeypatch, etcd, server, expected):
    for name in binaries.PROGRAMS:
        version = f"etcd Version: {etcd}" if name == "etcd" else f"Kubernetes v{server}"
        (tmp_path / name).write_text(f"#!/bin/sh\necho '{version}'\n")
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv(binaries.ASSETS_VARIABLE, str(tmp_path))
    found = await binaries.find_binaries(progress=QUIET)
    assert (found.has_old_etcd, found.scans_caches) == expected


@pytest.mark.ci
async def test_arm64_without_go_builds_the_renderers_with_the_pinned_toolchain(channel, tmp_path, monkeypatch):
    fake, archive = FakeGo(tmp_path / "go"), io.BytesIO()
    with zipfile.ZipFile(archive, "w") as content:
        for name in ("bin/go", "pkg/tool/linux_arm64/link", "src/_go.mod"):
            content.writestr(f"golang.org/toolchain@v0.0.1-go1.99/{name}", fake.program.read_text())
    data = channel.files["v0.0.1-go1.99.zip"] = archive.getvalue()
    toolchain = go_toolchain.GoToolchain("go1.99", hashlib.sha256(data).hexdigest(), len(data))
    monkeypatch.setattr(go_toolchain, "ARM64_TOOLCHAIN", toolchain)
    monkeypatch.setattr("platform.machine", lambda: "aarch64")
    monkeypatch.setattr(golang, "find_go", lambda: None)
    monkeypatch.setattr("gitops_ctl.server.programs.builder.ProgramBuilder._require_resources", lambda *_: None)
    monkeypatch.setattr(renderers, "PROGRAM_DIRECTORY", tmp_path / "libexec")
    monkeypatch.setenv("GOPROXY", f"{channel.url}/,direct")
    await asyncio.to_thread(renderers.main)
    assert [request.path for request in channel.requests] == ["/golang.org/toolchain/@v/v0.0.1-go1.99.zip"]
    built = {name: (tmp_path / "libexec" / name).read_text() for name in list_files(tmp_path / "libexec")}
    assert built == {"helm": "program helm", "kustomize": "program kustomize"}
    root = get_programs_cache() / "go1.99"
    assert [(root / name).stat().st_mode & 0o100 for name in ("pkg/tool/linux_arm64/link", "src/go.mod")] == [0o100, 0]
