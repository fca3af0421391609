"""The image directory of a local system, with one software image per SHA-256.

A rollout whose source names only a digest takes its image from here. The network worker reads the file in place.
"""

import hashlib
import os
import shlex
import shutil
from collections.abc import Collection
from pathlib import Path
from typing import BinaryIO, Final

from gitops_ctl.api.people import PEOPLE_NAMESPACE
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Refused
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.system.file_lock import lock_path
from gitops_ctl.devices.nodes.lifecycle.plan.health import FINISHED
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import NAMESPACE, ROLLOUT
from gitops_ctl.server.state import SystemDirectory

_MIB: Final = 2**20
LIMIT_BYTES: Final = 8192 * _MIB
_RESERVE_BYTES: Final = 1024 * _MIB
"""Stays free, because etcd and the claim journal are on the same disk."""
_PARTIAL: Final = "incoming.part"


async def require_image_directory(client: KubeClient) -> None:
    """Raise Refused unless the installation runs on one server. In a cluster, the workers share no directory."""
    # Only a local system has this namespace, and every role of a person may read it.
    if await client.find(NAMESPACE.path(name=PEOPLE_NAMESPACE)) is None:
        raise Refused(
            "this installation runs in a cluster, which has no image directory",
            code=ErrorCode.USAGE,
            hint="put the image on an HTTPS or SFTP server, and name its URL as the source",
        )


def format_copy_commands(file: Path, *, host: str) -> list[str]:
    """Return the commands that bring an image into the directory of the server `host`; "" is this machine."""
    if not host:
        return [f"sudo gitops-ctl server add-image {shlex.quote(str(file))}"]

    destination = f"[{host}]:" if ":" in host else f"{host}:"
    add = f"sudo gitops-ctl server add-image {shlex.quote(f'./{file.name}')}"
    return [shlex.join(("scp", str(file.absolute()), destination)), shlex.join(("ssh", "-t", host, add))]


async def fetch_needed_images(client: KubeClient) -> frozenset[str]:
    """Return the SHA-256 of the image of each rollout that has neither succeeded nor been cancelled."""
    rollouts = (await client.list_all(ROLLOUT.path())).items
    return frozenset(
        get_str(rollout, "spec", "plan", "image", "sha256").removeprefix("sha256:")
        for rollout in rollouts
        if get_str(rollout, "status", "phase") not in FINISHED
    )


def store_image(system: SystemDirectory, image: BinaryIO, *, sha256: str, needed: Collection[str]) -> Path:
    """Copy an open image file into the system's image directory unless it is there intact, and return its path.

    To make room, the oldest images whose digest is not in `needed` are deleted.

    Raises:
        BlockedError: SPOOL_FULL, there is no room, or the copy failed.
        Refused: IMAGE_DIGEST_MISMATCH, the content does not have this digest.
    """
    target = system.images / sha256
    try:
        system.images.mkdir(mode=0o700, exist_ok=True)
        with lock_path(system.images):
            if _is_intact(target):
                target.touch()
                return target

            target.unlink(missing_ok=True)
            (system.images / _PARTIAL).unlink(missing_ok=True)  # left by a command that was killed
            _make_room(system.images, os.fstat(image.fileno()).st_size, needed)
            _copy_verified(image, target)
    except OSError as error:
        raise BlockedError(
            f"cannot store the image: {error.strerror}",
            code=ErrorCode.SPOOL_FULL,
            subject=str(system.images),
            hint="check the free space and the owner of that directory",
        ) from error
    return target


def _is_intact(stored: Path) -> bool:
    if stored.is_symlink() or not stored.is_file():
        return False
    with stored.open("rb") as stream:
        return hashlib.file_digest(stream, "sha256").hexdigest() == stored.name


def _make_room(directory: Path, size: int, needed: Collection[str]) -> None:
    """Delete unneeded images, oldest first, until `size` bytes fit. If they never would, delete none and raise."""
    stored = {path: path.stat() for path in directory.glob("[0-9a-f]" * 64)}
    below_limit = LIMIT_BYTES - sum(stat.st_size for stat in stored.values())
    on_disk = shutil.disk_usage(directory).free - _RESERVE_BYTES
    room = min(below_limit, on_disk)

    evicted = []
    for path in sorted(stored, key=lambda path: stored[path].st_mtime_ns):
        if room < size and path.name not in needed:
            evicted.append(path)
            room += stored[path].st_size

    if room < size:
        hint = f"free space on that disk; {_RESERVE_BYTES // _MIB} MiB must stay free"
        if below_limit < on_disk:
            hint = f"finish or cancel another rollout; the directory holds at most {LIMIT_BYTES // _MIB} MiB"
        message = f"the image has {size} bytes, but there is room for {max(room, 0)}"
        raise BlockedError(message, code=ErrorCode.SPOOL_FULL, subject=str(directory), hint=hint)

    for path in evicted:
        path.unlink()


def _copy_verified(image: BinaryIO, target: Path) -> None:
    """Write `target`, which appears only when it is complete and has the digest that is its name."""
    partial = target.with_name(_PARTIAL)
    digest = hashlib.sha256()
    image.seek(0)
    try:
        with partial.open("xb") as copy:
            while block := image.read(_MIB):
                digest.update(block)
                copy.write(block)
            copy.flush()
            os.fsync(copy.fileno())

        if digest.hexdigest() != target.name:
            raise Refused(
                "the file changed while it was read",
                code=ErrorCode.IMAGE_DIGEST_MISMATCH,
                subject=str(image.name),
                hint="wait until its download has finished, and run the command again",
            )
        partial.rename(target)
    finally:
        partial.unlink(missing_ok=True)
