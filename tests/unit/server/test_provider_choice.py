"""How `up` chooses its provider, and the commands that it sends to a fake `kind`."""

import fcntl
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import BlockedError, TerminalError
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.cluster.kind import find_kind, get_cluster_name
from gitops_ctl.server.programs.binaries import ASSETS_VARIABLE, PROGRAMS, list_assets_warnings
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.system import (
    Provider,
    UpRequest,
    _select_kind,
    bring_up,
    build_job,
    run_in_foreground,
    take_down,
    uses_kind,
)
from tests.support.cluster.listed_cluster import listed_cluster

_KIND = """#!/bin/sh
echo "$@" >> "{folder}/calls"
if [ "$1 $2" = "get clusters" ]; then cat "{folder}/clusters" || exit 1; fi
if [ "$1" = create ]; then cat "{kubeconfig}" > "$6"; fi
if [ -f "{folder}/refuse" ] && [ "$1" != get ]; then echo "no space for the image" >&2; exit 1; fi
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

    def add_engine(self, name: str, *, responses: bool) -> None:
        self._script(name, f"#!/bin/sh\nexit {0 if responses else 1}\n")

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


async def test_what_kind_reports_when_it_rejects_reaches_the_person(programs: FakePrograms, tmp_path: Path) -> None:
    programs.add_engine("docker", responses=True)
    programs.add_kind()
    (programs.directory / "refuse").touch()
    with pytest.raises(TerminalError, match="no space for the image"):
        await bring_up(UpRequest(tmp_path / "system", environment={}), progress=Silent(), clock=SystemClock())
    (programs.directory / "refuse").unlink()
    await take_down(SystemDirectory(tmp_path / "system"), purge=True)
    assert programs.calls[-1].startswith("delete cluster"), "what is half made goes too"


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
