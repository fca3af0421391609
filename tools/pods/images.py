"""Build the Containerfile into an archive that a node can load: with a container engine, or with buildah alone."""

import asyncio
import hashlib
import json
import os
import shutil
import ssl
import tempfile
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass
from pathlib import Path
from resource import RLIMIT_NOFILE, RLIMIT_NPROC, getrlimit

from gitops_ctl.core.system.file_lock import lock_path
from gitops_ctl.server.cluster.kind import get_engine_name
from gitops_ctl.server.programs.cache import get_programs_cache
from tools.pods.commands import CONTAINED, ROOT, SetupError, run
from tools.pods.components import SANDBOX_IMAGE
from tools.releases import extract_release

CURRENT_IMAGE = "localhost/gitops-ctl:current"
RELEASED_IMAGE = "localhost/gitops-ctl:released"
RELEASE = "5e906be87"
"""The commit that the upgrade test starts from."""

_SUITE = "forky"  # the first Debian with Python 3.14
# As in the official slim image, there is no git, ssh or compiler that could hide a missing dependency.
_BASE_PACKAGES = (
    "base-files,base-passwd,bash,ca-certificates,coreutils,dash,findutils,grep,libc-bin,libstdc++6,netbase,sed,tzdata,"
    "python3,python3-pip,python-is-python3"
)
# The packages are only unpacked, which takes a quarter of the time. RUN does what is needed of their scripts.
# The base image is also that of each Pod's sandbox, which only has to stay alive.
_BASE = """FROM scratch
ADD root.tar /
ENV PATH=/usr/local/bin:/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8
RUN cp /usr/share/base-passwd/passwd.master /etc/passwd && cp /usr/share/base-passwd/group.master /etc/group \\
    && cp /usr/share/libc-bin/nsswitch.conf /etc && ldconfig && rm /usr/lib/python3*/EXTERNALLY-MANAGED \\
    && cat /usr/share/ca-certificates/mozilla/* >/etc/ssl/certs/ca-certificates.crt
CMD ["sleep", "infinity"]
"""
_BASE_KEY = hashlib.sha256(f"{_SUITE} {_BASE_PACKAGES} {_BASE}".encode()).hexdigest()[:12]
# The last one is off where the mirror is a snapshot, whose index has expired. Signatures are checked either way.
_APT_OPTIONS = ("Acquire::http::Proxy", "Acquire::https::Proxy", "Acquire::Check-Valid-Until")
_BUNDLE = "/etc/ssl/certs/ca-certificates.crt"


@dataclass(frozen=True)
class Engine:
    """Builds with Docker or Podman, on the Containerfile's own base image."""

    directory: Path
    key = "engine"

    async def build(self, source: Path, tag: str, archive: Path) -> None:
        await run(get_engine_name(), "build", "--file", source / "Containerfile", "--tag", tag, source)
        archive.unlink(missing_ok=True)
        await run(get_engine_name(), "save", "--output", archive, tag)


@dataclass(frozen=True)
class Buildah:
    """Builds without a daemon or a registry, on a base image made of Debian packages. Its store is in `directory`."""

    directory: Path
    key = _BASE_KEY

    async def build(self, source: Path, tag: str, archive: Path) -> None:
        await self._run("pull", f"docker-archive:{await ensure_base_image()}")
        options = (f"--build-arg=PYTHON_IMAGE={SANDBOX_IMAGE}", *await self._list_mounts())
        await self.build_as_it_is(source, tag, archive, *options)

    async def build_as_it_is(self, source: Path, tag: str, archive: Path, *options: str) -> None:
        # buildah would raise both limits, which root may not be allowed to do.
        limits = {"nofile": getrlimit(RLIMIT_NOFILE)[1], "nproc": getrlimit(RLIMIT_NPROC)[1]}
        archive.unlink(missing_ok=True)
        await self._run(
            "bud",
            "--format=docker",
            "--isolation=chroot",
            "--network=host",
            "--pull-never",
            *options,
            *(f"--ulimit={name}={limit}:{limit}" for name, limit in limits.items()),
            f"--file={source}/Containerfile",
            f"--tag=docker-archive:{archive}:{tag}",
            source,
        )

    async def _run(self, *arguments: str | Path) -> str:
        self.directory.mkdir(parents=True, exist_ok=True)
        settings = self.directory / "containers.conf"
        settings.write_text(f'[network]\nnetwork_config_dir = "{self.directory}"\n')  # or it writes to /etc
        store = (f"--root={self.directory}/store", f"--runroot={self.directory}/run", "--storage-driver=overlay")
        environment = {"CONTAINERS_CONF": str(settings), "TMPDIR": str(self.directory)}
        return await run(*CONTAINED, "buildah", *store, *arguments, environment=environment)

    async def _list_mounts(self) -> list[str]:
        """Give the build this machine's caches, CAs and package indexes. Mounts leave no trace in the image."""
        listed = await run(ROOT / ".uv/bin/python", "-m", "pip", "config", "list")
        pip = {
            key.rpartition(".")[2]: value.strip("'")
            for key, _, value in (line.partition("=") for line in listed.splitlines())
        }
        kept = "".join(f"{key} = {pip[key]}\n" for key in ("index-url", "trusted-host", "proxy") if key in pip)
        (self.directory / "pip.conf").write_text(f"[global]\ncert = {_BUNDLE}\n{kept}")
        index = os.environ.get("UV_DEFAULT_INDEX") or os.environ.get("UV_INDEX_URL") or pip.get("index-url")
        (self.directory / "uv.toml").write_text(
            "system-certs = true\n" + (f"index-url = {json.dumps(index)}\n" if index else "")
        )
        uv_cache = Path((await run(ROOT / ".uv/bin/uv", "cache", "dir")).strip()).absolute()
        for cache in (uv_cache, get_programs_cache()):
            cache.mkdir(parents=True, exist_ok=True)
        mounts = {
            "/root/.cache/uv": uv_cache,
            "/root/.cache/gitops-ctl/peers": get_programs_cache(),
            "/etc/pip.conf:ro": self.directory / "pip.conf",
            "/etc/uv/uv.toml:ro": self.directory / "uv.toml",
            "/root/.config/uv:ro": Path(os.environ.get("XDG_CONFIG_HOME") or Path.home() / ".config") / "uv",
            f"{_BUNDLE}:ro": Path(ssl.get_default_verify_paths().cafile or _BUNDLE),
        }
        return [f"--volume={source}:{target}" for target, source in mounts.items() if source.exists()]


async def ensure_base_image() -> Path:
    """Return the archive of the stand-in for `python:3.14-slim`, making it unless it is cached."""
    archive = _get_cache() / f"base-{_BASE_KEY}.tar"
    async with _fill_cache(archive) as work:
        if work:
            (work / "context").mkdir()
            options = ("--variant=extract", f"--include={_BASE_PACKAGES}")
            sources = await _list_apt_settings()
            await run(
                *CONTAINED,
                "mmdebstrap",
                *options,
                _SUITE,
                work / "context/root.tar",
                *sources,
                environment={"TMPDIR": str(work)},
            )
            (work / "context/Containerfile").write_text(_BASE)
            await Buildah(work).build_as_it_is(work / "context", SANDBOX_IMAGE, work / archive.name)
    return archive


async def ensure_released_image(builder: type[Engine | Buildah]) -> Path:
    """Return the archive of the release's image, building it from that commit's own files unless it is cached."""
    archive = _get_cache() / f"{RELEASE}-{builder.key}.tar"
    async with _fill_cache(archive) as work:
        if work:
            await export_release(work / "source")
            await builder(work).build(work / "source", RELEASED_IMAGE, work / archive.name)
    return archive


async def export_release(target: Path) -> None:
    """Write the files of the release into a new directory."""
    try:
        await asyncio.to_thread(extract_release, RELEASE, target, part=".")
    except RuntimeError as error:
        raise SetupError(f"the upgrade test needs the release: {error}") from None


async def _list_apt_settings() -> list[str]:
    """Return this machine's Debian mirror, and its settings for that mirror, as arguments of mmdebstrap."""
    mirrors = await run("apt-get", "indextargets", "--format=$(REPO_URI)", "Label: Debian")
    options = await run("apt-config", "dump", "--no-empty", *_APT_OPTIONS)
    settings = []
    if addresses := mirrors.split():
        settings.append(f"deb {addresses[0]} {_SUITE} main")
    return settings + [f"--aptopt={line}" for line in options.splitlines()]


def _get_cache() -> Path:
    return get_programs_cache().with_name("images")


@asynccontextmanager
async def _fill_cache(archive: Path) -> AsyncIterator[Path | None]:
    """Yield None if the archive exists, or else a directory in which the one caller at a time makes it."""
    work = archive.with_suffix(".work")
    while not archive.exists():
        work.mkdir(parents=True, exist_ok=True)
        with lock_path(work, blocking=False) as is_locked:
            if is_locked and not archive.exists():
                for leftover in work.iterdir():
                    shutil.rmtree(leftover)
                with tempfile.TemporaryDirectory(dir=work) as directory:
                    yield Path(directory)
                    Path(directory, archive.name).rename(archive)
                return
        await asyncio.sleep(0.5)
    yield None
