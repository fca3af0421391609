"""GnuPG and ssh-keygen from conda-forge: they make the keys and signatures that the tests verify.

Unlike the Go programs, they need their libraries beside them and have their directory compiled in. So the packages are
joined in one directory, as a conda client would install them.
"""

import hashlib
import re
import shutil
from pathlib import Path

from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.core.system.file_lock import lock_path
from gitops_ctl.server.programs.cache import get_programs_cache
from gitops_ctl.server.programs.conda import CondaPackage, install_package

PACKAGES = (
    CondaPackage(
        "openssh-10.5p1-hcbcca31_0.conda",
        "5a00c0b964c2701d10807d3e93b1ad4c6d67f1f6fff206cf4c3bc3022f54fbd5",
        1_151_833,
        ("bin/ssh-keygen",),
    ),
    CondaPackage(
        "openssl-3.6.5-h781a0a9_0.conda",
        "9c1533f1cf784f0e250919c0c9762d0b0e6bc727a79290ffb7cea1ceca1d038c",
        3_195_299,
        ("lib/libcrypto.so.3",),
    ),
    CondaPackage(
        "gnupg-2.5.18-hb3df253_1.conda",
        "583827febbd02b3d9672df9c218ed17cf5106d4a4dad4ff0f3b567026c4fe2ad",
        3_152_244,
        ("bin/gpg", "bin/gpg-agent", "bin/gpg-connect-agent", "bin/gpgconf"),
    ),
    CondaPackage(
        "libgcrypt-lib-1.12.1-hb03c661_0.conda",
        "7be98990d9659a3b152dd7d6dc4eb57a7d47d7267bf7067b6ab78c022e3da38f",
        609_664,
        ("lib/libgcrypt.so.20",),
    ),
    CondaPackage(
        "libgpg-error-1.61-h54a6638_2.conda",
        "b69606451dfce168990dd40324e52daf981472511788d412ce78664760d3889f",
        318_204,
        ("lib/libgpg-error.so.0.42.1",),
    ),
    CondaPackage(
        "libassuan-3.0.2-h5888daf_0.conda",
        "a89ee880e951cc9399606545cb9e6377c8f260fa40942b8486d82d64d3d34491",
        93_259,
        ("lib/libassuan.so.9.0.2",),
    ),
    CondaPackage(
        "npth-1.8-h5888daf_0.conda",
        "da3af9708bbf0d459360f7c706d2550859560262c232a5b41a0715806ad7dafc",
        28_568,
        ("lib/libnpth.so.0.3.0",),
    ),
    CondaPackage(
        "libiconv-1.18-h0cb94f2_3.conda",
        "f943117edb9cd4d9c61cc972eee5a34291dc55ea7a6e9e38da104995841cbcb6",
        789_471,
        ("lib/libiconv.so.2.7.0",),
    ),
    CondaPackage(
        "sqlite-3.32.3-hcee41ef_1.tar.bz2",
        "92b004539613e6093bb5b126b0267031c039e01cf828fc404507adfec1670470",
        1_445_533,
        ("lib/libsqlite3.so.0.8.6",),
    ),
    CondaPackage(
        "readline-8.3-hd6e31c0_1.conda",
        "01b3fe073a66e321970d09e04b388708f8cbdca5cdfbfcb7c9eeb470ad10383d",
        348_899,
        ("lib/libreadline.so.8.3",),
    ),
    CondaPackage(
        "ncurses-6.6-hdb14827_1.conda",
        "5d46557214ed184381dafe835b7c94a474a1c3b307a08a250b1ea4779b44ffb3",
        911_196,
        ("lib/libtinfo.so.6.6",),
    ),
    CondaPackage(
        "libzlib-1.3.2-h25fd6f3_3.conda",
        "eb8a0db0aa570124f7d2a93d7c7f596e3390df5e047818d873baad32985fc736",
        63_713,
        ("lib/libz.so.1.3.2",),
    ),
    CondaPackage(
        "bzip2-1.0.8-hda65f42_10.conda",
        "1a0d382c515ebf55f8ee1f38c8b81bc95af5c2acc42ad53b66bc5df932032f96",
        257_808,
        ("lib/libbz2.so.1.0.8",),
    ),
)

# conda-build pads its directory to 255 characters, so that an installer can write a shorter one in its place.
_PLACEHOLDER = re.compile(rb"(?=/home/conda/[^\0]*_env_placehold)[^\0]{255}")
_STRING_WITH_PLACEHOLDER = re.compile(_PLACEHOLDER.pattern + rb"[^\0]*")


async def install_signing_tools(*, progress: ProgressDisplay) -> Path:
    """Return the directory with the programs, downloading them unless they are cached.

    Raises:
        GitopsError: see `install_package`.
    """
    # The cache's path is part of the key, because the programs contain it.
    key = hashlib.sha256(repr((PACKAGES, get_programs_cache())).encode()).hexdigest()[:16]
    prefix = get_programs_cache() / f"signing-tools-{key}"
    if not prefix.is_dir():
        sources = [await install_package(package, progress=progress) for package in PACKAGES]
        with lock_path(prefix.parent):
            if not prefix.is_dir():
                join_packages(sources, prefix)
    return prefix / "bin"


def join_packages(sources: list[Path], prefix: Path) -> None:
    """Copy unpacked packages into `prefix`, which appears only when it is complete."""
    staging = prefix.with_name(f".{prefix.name}")
    shutil.rmtree(staging, ignore_errors=True)
    for source in sources:
        shutil.copytree(source, staging, dirs_exist_ok=True)
    for program in staging.glob("bin/*"):
        program.write_bytes(_relocate(program.read_bytes(), prefix))
    # Links are not unpacked, and programs ask for libz.so.1.3.2 as libz.so.1.
    for library in list(staging.glob("lib/*.so.*")):
        link = library
        while (link := link.with_suffix("")).suffix != ".so":
            link.symlink_to(library.name)
    staging.rename(prefix)


def _relocate(program: bytes, prefix: Path) -> bytes:
    def replace(string: re.Match[bytes]) -> bytes:
        moved = _PLACEHOLDER.sub(lambda _: bytes(prefix), string[0])
        if len(moved) > len(string[0]):
            raise ValueError(f"{prefix} is longer than 255 characters: set XDG_CACHE_HOME to a shorter path")
        return moved.ljust(len(string[0]), b"\0")

    return _STRING_WITH_PLACEHOLDER.sub(replace, program)
