"""Download programs from conda-forge, pinned by SHA-256, without a conda client.

    CACHE/gitops-ctl/peers/
      conda-NAME-VERSION-BUILD/   selected files of one package; renamed into place when complete
      downloads/                  partial archives; locked by the process that downloads

The pinned programs run without their conda dependencies.
"""

import os
import platform
import shutil
import tarfile
import zipfile
from collections.abc import Iterator
from compression import zstd
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path, PurePosixPath
from typing import Final

import yaml

from gitops_ctl.core.bounded_yaml import load_one
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.core.json_value import get_list, get_str
from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.server.programs.archives import install_archive
from gitops_ctl.server.programs.cache import get_programs_cache
from gitops_ctl.server.programs.download import PinnedFile

MIRROR_VARIABLE: Final = "GITOPS_CTL_CONDA_MIRROR"
_CHANNEL: Final = "conda-forge"
_DEFAULT_SERVER: Final = "https://conda.anaconda.org"
_MEGABYTE: Final = 1_000_000


@dataclass(frozen=True, slots=True)
class CondaPackage:
    """One linux-64 archive. `members` lists the files and directories to extract."""

    filename: str
    sha256: str
    size: int
    members: tuple[str, ...]

    @property
    def name(self) -> str:
        return self.filename.removesuffix(".conda").removesuffix(".tar.bz2")

    @property
    def directory(self) -> Path:
        return get_programs_cache() / f"conda-{self.name}"


KUBERNETES_SERVER: Final = CondaPackage(
    "kubernetes-server-1.34.3-h6950dcc_0.conda",
    "631a0431adb3dde7c9599b4dc0f8b8b2c53d2c7bb3b1dc558f66adef0024c907",
    62_080_794,
    ("bin/kube-apiserver", "bin/kube-controller-manager", "bin/kube-scheduler"),
)
KUBERNETES_CLIENT: Final = CondaPackage(
    "kubernetes-client-1.34.3-h6950dcc_0.conda",
    "1d64241b9bc5bd6513094543b98e19ce80918b9df392cee6e001aebaafadcc8e",
    26_335_888,
    ("bin/kubectl",),
)
ETCD_PACKAGE: Final = CondaPackage(
    "etcd-3.4.16-ha8f183a_0.tar.bz2",
    "0ecaf7feef2caa0eb0d9f7fb5054c40a54d269167020ec870f8697617361e8a4",
    23_939_076,
    ("bin/etcd",),
)
GITEA_PACKAGE: Final = CondaPackage(
    "gitea-1.25.5-h6950dcc_0.conda",
    "cc3c56f4561c7ca362adb860708c3b686ff3ecaa31d70242cd59a77dd6c820ec",
    36_689_689,
    ("bin/gitea",),
)
GO_PACKAGE: Final = CondaPackage(
    "go-1.26.3-h1a1113d_0.conda",
    "79ca91d63d14f0eb151a6e3e199b880e277e8485083f7001321b6c3178f877da",
    55_702_505,
    ("go",),
)
KUSTOMIZE_PACKAGE: Final = CondaPackage(
    "kustomize-5.8.1-ha8f183a_0.conda",
    "be2209a7226f840c39efa6a794706dbabcea5638fa4c31c658b513a95d3c8856",
    8_858_163,
    ("bin/kustomize",),
)
HELM_PACKAGES: Final = {
    3: CondaPackage(
        "kubernetes-helm-3.19.0-h519d9b9_0.conda",
        "fe3c66055645592d83f85603ad03392cb1df5fa205786f6b3dd5e8548009a899",
        13_138_650,
        ("bin/helm",),
    ),
    4: CondaPackage(
        "kubernetes-helm-4.2.0-h519d9b9_0.conda",
        "3ffe57d53a8e727ac8c896efad0c2cd334bda2aa9d79332a0b63beccbbff693b",
        14_583_884,
        ("bin/helm",),
    ),
}
"""By major version; the chart is tested with both, and Syncs render with the newer one."""


def is_supported_platform() -> bool:
    """Return True if the pinned packages run on this machine."""
    return (platform.system(), platform.machine(), platform.libc_ver()[0]) == ("Linux", "x86_64", "glibc")


def find_channel_url() -> str:
    """Return the conda-forge URL from GITOPS_CTL_CONDA_MIRROR, else conda's configuration, else the default."""
    if mirror := os.environ.get(MIRROR_VARIABLE):
        return mirror.rstrip("/")
    settings = None
    with suppress(OSError, yaml.YAMLError):
        settings = load_one(Path(os.environ.get("CONDARC") or Path.home() / ".condarc").read_bytes())
    settings = settings if isinstance(settings, dict) else {}
    if mirrors := get_list(settings, "mirrored_channels", _CHANNEL):
        return str(mirrors[0]).rstrip("/")
    server = (
        get_str(settings, "custom_channels", _CHANNEL)
        or os.environ.get("CONDA_CHANNEL_ALIAS")
        or get_str(settings, "channel_alias")
        or _DEFAULT_SERVER
    )
    return f"{server.rstrip('/')}/{_CHANNEL}"


async def install_package(package: CondaPackage, *, progress: ProgressDisplay) -> Path:
    """Return the directory of a package, downloading it unless it is cached.

    Raises:
        Unavailable: the download failed.
        GitopsError: the checksum does not match, or the cache is not writable.
    """
    file = PinnedFile(f"{find_channel_url()}/linux-64/{package.filename}", package.sha256, package.size)
    return await install_archive(
        file, package.directory, name=package.name, unpack=partial(_unpack, package), progress=progress
    )


def _unpack(package: CondaPackage, archive: Path, staging: Path) -> None:
    """Extract the regular files that `package.members` selects into `staging`. Raise TerminalError if one is missing.

    Links and devices are never created, so nothing can be written outside `staging`.
    """
    with _open_tar(archive) as tar:
        for member in tar:
            path = PurePosixPath(member.name)
            is_wanted = ".." not in path.parts and any(map(path.is_relative_to, package.members))
            if is_wanted and member.isfile() and (content := tar.extractfile(member)):
                target = staging / path
                target.parent.mkdir(parents=True, exist_ok=True)
                with target.open("wb") as stream:
                    shutil.copyfileobj(content, stream, _MEGABYTE)
                target.chmod(0o755 if member.mode & 0o100 else 0o644)
    if missing := [name for name in package.members if not (staging / name).exists()]:
        raise TerminalError(f"{package.name} lacks {', '.join(missing)}", code=ErrorCode.LOCAL_SYSTEM)


@contextmanager
def _open_tar(archive: Path) -> Iterator[tarfile.TarFile]:
    """Open the tar archive with a conda package's files. A `.conda` file is a zip that holds `pkg-NAME.tar.zst`."""
    if archive.suffix != ".conda":
        with tarfile.open(archive, "r:bz2") as tar:
            yield tar
        return
    with (
        zipfile.ZipFile(archive) as outer,
        outer.open(f"pkg-{archive.stem}.tar.zst") as compressed,
        zstd.open(compressed) as plain,
        tarfile.open(fileobj=plain, mode="r:") as tar,
    ):
        yield tar
