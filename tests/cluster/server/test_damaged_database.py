"""Each kind of damage to the files of a real etcd is recognized, and nothing else is taken for it."""

import asyncio
import os
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from gitops_ctl.core.errors import TerminalError
from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.server.cluster.control_plane import ControlPlane, ControlPlaneOptions
from gitops_ctl.server.cluster.damage import find_damage, format_recovery_hint
from gitops_ctl.server.programs.binaries import find_binaries
from gitops_ctl.server.state import SystemDirectory

pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(300)]


async def start_and_kill(path, **programs):
    binaries = replace(await find_binaries(progress=stderr_progress()), **programs)
    plane = ControlPlane(binaries, path, options=ControlPlaneOptions(controllers=False))
    await plane.start()
    await plane.stop(graceful=False)


@pytest.fixture(scope="module")
def original(tmp_path_factory):
    path = tmp_path_factory.mktemp("original")
    asyncio.run(start_and_kill(path))
    return path


@pytest.fixture
def system(original, tmp_path):
    yield SystemDirectory(shutil.copytree(original, tmp_path / "system", ignore=shutil.ignore_patterns("*.tmp")))
    shutil.rmtree(tmp_path / "system")


def overwrite(file, offset, data):
    with file.open("r+b") as stream:
        stream.seek(offset)
        stream.write(data)


DAMAGE = {
    "cut file": ("member/snap/db", lambda file: os.truncate(file, 65536)),
    "no header": ("member/snap/db", lambda file: overwrite(file, 0, bytes(8192))),
    "zeroed pages": ("member/snap/db", lambda file: overwrite(file, 8192, bytes(file.stat().st_size - 8192))),
    "wrong byte in the log": (
        "member/wal/*.wal",
        lambda file: overwrite(file, file.read_bytes().index(b"/regi"), b"x"),
    ),
    "cut log": ("member/wal/*.wal", lambda file: os.truncate(file, 4096)),
    "no log": ("member/wal", shutil.rmtree),
    "no directory": ("member", lambda member: shutil.rmtree(member.parent)),
}


@pytest.mark.parametrize("kind", DAMAGE)
async def test_damage_names_the_restore(system, kind):
    pattern, damage = DAMAGE[kind]
    damage(next(system.etcd.glob(pattern)))
    with pytest.raises(TerminalError) as caught:
        await start_and_kill(system.path)
    assert (caught.value.message, caught.value.hint) == (find_damage(system), format_recovery_hint(system))


async def test_neither_a_kill_nor_an_etcd_that_cannot_run_at_all_is_damage(system):
    with pytest.raises(TerminalError):
        await start_and_kill(system.path, etcd=Path("/bin/false"))
    assert find_damage(system) == ""
