"""How `up` chooses its provider, and the commands that it sends to a fake `kind`."""

import fcntl
import re
import shlex
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import BlockedError, TerminalError
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.cluster.kind import find_kind, get_cluster_name, get_engine_name
from gitops_ctl.server.programs.binaries import ASSETS_VARIABLE, PROGRAMS, list_assets_warnings
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.system import (
    Provider,
    UpRequest,
    _find_running,
    _select_kind,
    bring_up,
    build_job,
    run_in_foreground,
    take_down,
    uses_kind,
)
from tests.support.cluster.listed_cluster import listed_cluster

pytestmark = pytest.mark.ci

# The streams and the form of an error are those of kind 0.31. `leaves` is a failure after which the container stays.
_KIND = """#!/bin/sh
echo "$@" >> "{folder}/calls"
if [ "$1 $2" = "get clusters" ]; then
  [ -s "{folder}/clusters" ] || echo "No kind clusters found." >&2
  exec cat "{folder}/clusters"
fi
if [ -f "{folder}/refuse" ]; then
  if [ -f "{folder}/leaves" ]; then echo "$4" > "{folder}/clusters"; fi
  printf 'ERROR: failed to %s cluster: failed to pull image\\n\\nCommand Output: ' "$1" >&2
  printf '%s: Pulling fs layer\\n' 1 2 3 4 5 6 7 8 >&2
  echo "no space for the image" >&2
  exit 1
fi
case $1 in
  create|export) cat "{kubeconfig}" > "$6"; echo "$4" > "{folder}/clusters";;
  delete) : > "{folder}/clusters";;
esac
"""


class Silent:
    def update(self, text: str, *, done: int = 0, total: int = 0) -> None:
        """Discards progress."""


class FakePrograms:
    def __init__(self, directory: Path, *, kubeconfig: Path) -> None:
        self.directory = directory
        self._kubeconfig = kubeconfig
        directory.mkdir()
        (directory / "clusters").touch()

    def add_kind(self) -> None:
        self._script("kind", _KIND.format(folder=self.directory, kubeconfig=self._kubeconfig))

    def add_engine(self, name: str, *, responses: bool, wraps: str = "") -> None:
        version = f"{wraps or name.replace('docker', 'Docker')} version 5.0.0"
        self._script(name, f'#!/bin/sh\n[ "$1" = -v ] || exit {0 if responses else 1}\necho "{version}"\n')

    @property
    def calls(self) -> list[str]:
        return (self.directory / "calls").read_text().splitlines()

    def _script(self, name: str, text: str) -> None:
        path = self.directory / name
        path.write_text(text)
        path.chmod(0o755)


@pytest.fixture(scope="module")
def kubeconfig(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    with listed_cluster(tmp_path_factory.mktemp("kind"), {}, reads={"/version": {"gitVersion": "v1.35.0"}}) as path:
        yield path


@pytest.fixture
def programs(tmp_path: Path, kubeconfig: Path, monkeypatch: pytest.MonkeyPatch) -> FakePrograms:
    """A PATH with only basic tools and those that the test adds."""
    fake = FakePrograms(tmp_path / "bin", kubeconfig=kubeconfig)
    (fake.directory / "cat").symlink_to("/bin/cat")
    monkeypatch.setenv("PATH", str(fake.directory))
    monkeypatch.delenv("KIND_EXPERIMENTAL_PROVIDER", raising=False)
    return fake


async def test_a_system_that_has_an_owner_ends_with_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in PROGRAMS:
        (tmp_path / name).touch(mode=0o755)
    monkeypatch.setenv(ASSETS_VARIABLE, str(tmp_path))
    assert (await build_job(UpRequest(tmp_path, owner=7), progress=Silent())).owner == 7
    assert (await build_job(UpRequest(tmp_path), progress=Silent())).owner == 0
    request = UpRequest(tmp_path, manager=True, devices="campus", controllers="wan", history="local")
    job = await build_job(request, progress=Silent())
    assert (job.manager, job.devices, job.controllers, job.history) == (True, "campus", "wan", "local")


async def test_kind_counts_only_when_the_engine_that_it_takes_answers(
    programs: FakePrograms, monkeypatch: pytest.MonkeyPatch
) -> None:
    programs.add_engine("docker", responses=False)
    programs.add_kind()
    assert await find_kind() is None
    programs.add_engine("podman", responses=True)
    assert await find_kind() is None
    monkeypatch.setenv("KIND_EXPERIMENTAL_PROVIDER", "podman")
    assert await find_kind() == programs.directory / "kind"


async def test_up_makes_a_kind_cluster_and_only_a_purge_deletes_it(programs: FakePrograms, tmp_path: Path) -> None:
    programs.add_engine("docker", responses=True)
    programs.add_kind()
    (programs.directory / "clusters").write_text(
        f"gitops-ctl\n{get_cluster_name(SystemDirectory(tmp_path / 'other'))}\n"
    )
    directory = SystemDirectory(tmp_path / "system")
    state = await bring_up(UpRequest(directory.path, environment={}), progress=Silent(), clock=SystemClock())
    assert (state.kind, state.kubeconfig, state.version) == ("kind", str(directory.admin_kubeconfig), "v1.35.0")
    await take_down(directory, purge=False)
    named = f"--name {get_cluster_name(directory)} --kubeconfig {directory.admin_kubeconfig}"
    assert programs.calls == ["get clusters", f"create cluster {named} --wait 180s"]
    assert await take_down(directory, purge=True)
    assert programs.calls[-1] == f"delete cluster {named}"
    assert not directory.path.exists()


@pytest.mark.parametrize(("is_there", "asked"), [(True, "export"), (False, "create")])
async def test_the_next_up_uses_the_kind_cluster_or_makes_it_again(
    programs: FakePrograms, tmp_path: Path, is_there: bool, asked: str
) -> None:
    programs.add_engine("docker", responses=True)
    programs.add_kind()
    request = UpRequest(tmp_path / "system", environment={})
    first = await bring_up(request, progress=Silent(), clock=SystemClock())
    (programs.directory / "clusters").write_text(
        get_cluster_name(SystemDirectory(request.directory)) if is_there else ""
    )
    assert await bring_up(request, progress=Silent(), clock=SystemClock()) == first
    assert [call.split()[0] for call in programs.calls] == ["get", "create", "get", asked]


def test_the_engine_is_chosen_as_kind_chooses_it(programs: FakePrograms, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KIND_EXPERIMENTAL_PROVIDER", "unknown")
    programs.add_engine("docker", responses=True, wraps="podman")
    programs.add_engine("podman", responses=True)
    assert get_engine_name() == "podman"
    programs.add_engine("finch", responses=True)
    assert get_engine_name() == "finch"


def find_offered_directory(hint: str) -> Path:
    """Return the directory in which a hint starts local processes, and check that `up` takes it."""
    (path,) = shlex.split(re.search(r"`gitops-ctl up --provider processes --directory (.*?)`", hint)[1])
    directory = SystemDirectory(Path(path))
    assert _find_running(UpRequest(directory.path, provider=Provider.PROCESSES), directory, directory.state()) is None
    return directory.path


@pytest.mark.parametrize("is_left", [False, True])
async def test_a_failed_creation_names_its_cause_and_the_way_without_kind(
    programs: FakePrograms, tmp_path: Path, is_left: bool
) -> None:
    programs.add_engine("docker", responses=True)
    programs.add_kind()
    (programs.directory / "refuse").touch()
    if is_left:
        (programs.directory / "leaves").touch()
    directory = SystemDirectory(tmp_path / "system")

    with pytest.raises(TerminalError, match=r"(?s)failed to pull image.*no space for the image") as raised:
        await bring_up(UpRequest(directory.path, environment={}), progress=Silent(), clock=SystemClock())

    assert ("down --purge" in raised.value.hint) is is_left
    if is_left:
        (programs.directory / "refuse").unlink()
        await take_down(directory, purge=True)
        assert programs.calls[-1].startswith("delete cluster")
    assert find_offered_directory(raised.value.hint) == directory.path


async def test_with_a_stopped_engine_the_way_without_kind_needs_no_purge(
    programs: FakePrograms, tmp_path: Path
) -> None:
    programs.add_engine("docker", responses=True)
    programs.add_kind()
    request = UpRequest(tmp_path / "system", environment={})
    await bring_up(request, progress=Silent(), clock=SystemClock())
    programs.add_engine("docker", responses=False)
    (programs.directory / "refuse").touch()

    with pytest.raises(BlockedError) as starting:
        await bring_up(request, progress=Silent(), clock=SystemClock())
    with pytest.raises(TerminalError) as purging:
        await take_down(SystemDirectory(request.directory), purge=True)

    assert find_offered_directory(starting.value.hint) == find_offered_directory(purging.value.hint)
    assert uses_kind(SystemDirectory(request.directory))


async def test_assets_come_before_kind_when_they_are_complete(programs: FakePrograms, tmp_path: Path) -> None:
    programs.add_engine("docker", responses=True)
    programs.add_kind()
    request = UpRequest(tmp_path / "system", environment={ASSETS_VARIABLE: str(tmp_path)})
    for name in PROGRAMS:
        assert await _select_kind(request) == programs.directory / "kind"
        (tmp_path / name).touch(mode=0o755)
    assert await _select_kind(request) is None


@pytest.mark.parametrize("options", [ControlPlaneOptions(audit=True), ControlPlaneOptions(nodes=1)])
async def test_kind_is_passed_over_for_what_it_does_not_have(
    programs: FakePrograms, tmp_path: Path, options: ControlPlaneOptions
) -> None:
    programs.add_engine("docker", responses=True)
    programs.add_kind()
    assert await _select_kind(UpRequest(tmp_path / "system", options=options, environment={})) is None


async def test_kind_that_was_asked_for_and_is_not_there_is_an_error(programs: FakePrograms, tmp_path: Path) -> None:
    request = UpRequest(tmp_path / "system", provider=Provider.KIND, environment={})
    with pytest.raises(BlockedError, match="kind is not installed, or its container engine docker is not running"):
        await bring_up(request, progress=Silent(), clock=SystemClock())


async def test_down_reports_it_when_kind_is_gone(
    programs: FakePrograms, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    programs.add_engine("docker", responses=True)
    programs.add_kind()
    await bring_up(UpRequest(tmp_path / "system", environment={}), progress=Silent(), clock=SystemClock())
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(BlockedError, match="created with kind, which is not installed"):
        await take_down(SystemDirectory(tmp_path / "system"), purge=True)


def test_assets_of_envtest_are_passed_over_with_a_word(tmp_path: Path) -> None:
    for name in ("etcd", "kube-apiserver", "kubectl"):
        (tmp_path / name).touch(0o755)
    (warning,) = list_assets_warnings({ASSETS_VARIABLE: str(tmp_path)})
    assert warning.endswith(f"is not used: {tmp_path} lacks kube-controller-manager, kube-scheduler")
    assert list_assets_warnings({}) == []


async def test_a_directory_stays_with_what_holds_its_data(programs: FakePrograms, tmp_path: Path) -> None:
    programs.add_engine("docker", responses=True)
    programs.add_kind()
    (tmp_path / "processes" / "etcd").mkdir(parents=True)
    assert await _select_kind(UpRequest(tmp_path / "processes", environment={})) is None
    request = UpRequest(tmp_path / "kind", environment={})
    await bring_up(request, progress=Silent(), clock=SystemClock())
    for start, asked in (
        (run_in_foreground, request),
        (bring_up, replace(request, options=ControlPlaneOptions(audit=True))),
    ):
        with pytest.raises(BlockedError, match="this directory has a kind cluster"):
            await start(asked, progress=Silent(), clock=SystemClock())
    with pytest.raises(BlockedError, match="this directory has data of the processes provider"):
        await bring_up(
            UpRequest(tmp_path / "processes", provider=Provider.KIND), progress=Silent(), clock=SystemClock()
        )
    assert not uses_kind(SystemDirectory(tmp_path / "processes"))


async def test_a_kind_that_cannot_list_clusters_leaves_the_directory_free(
    programs: FakePrograms, tmp_path: Path
) -> None:
    programs.add_engine("docker", responses=True)
    programs.add_kind()
    (programs.directory / "clusters").unlink()
    with pytest.raises(TerminalError, match="kind get clusters"):
        await bring_up(UpRequest(tmp_path / "system", environment={}), progress=Silent(), clock=SystemClock())
    assert not uses_kind(SystemDirectory(tmp_path / "system"))


async def test_for_a_stopped_container_the_first_advice_keeps_its_data(programs: FakePrograms, tmp_path: Path) -> None:
    programs.add_engine("podman", responses=True)
    programs.add_kind()
    name = get_cluster_name(SystemDirectory(tmp_path / "system"))
    (programs.directory / "clusters").write_text(name)
    (programs.directory / "refuse").touch()
    with pytest.raises(TerminalError, match="kind export") as raised:
        await bring_up(UpRequest(tmp_path / "system", environment={}), progress=Silent(), clock=SystemClock())
    assert raised.value.hint.index(f"podman start {name}-control-plane") < raised.value.hint.index("--purge")


def test_who_looks_for_the_holder_of_a_directory_is_not_mistaken_for_it(tmp_path: Path) -> None:
    directory = SystemDirectory(tmp_path)
    with directory.lock():
        assert directory.get_lock_holder()
    with (tmp_path / "lock").open("rb") as looking:
        fcntl.flock(looking, fcntl.LOCK_SH)
        assert directory.get_lock_holder() is None
