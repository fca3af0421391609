"""The options that `up` rejects or takes from the checkout, and the files that `down --purge` removes."""

from dataclasses import replace
from pathlib import Path

import pytest

from gitops_ctl.cli.commands.status import build_worker_hint
from gitops_ctl.cli.connection import ClusterTarget
from gitops_ctl.cli.main import run
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.server.state import SystemDirectory, SystemState
from gitops_ctl.workflows.checkout.cluster import CheckoutCluster, read_checkout_cluster, record_checkout_cluster


def put(directory: Path, *files: str) -> None:
    for file in files:
        (directory / file).parent.mkdir(exist_ok=True)
        (directory / file).touch()


@pytest.mark.parametrize(("options", "code"), [(["--purge"], 1), ([], 0)])
def test_down_removes_nothing_from_a_directory_that_never_held_a_system(
    tmp_path: Path, options: list[str], code: int
) -> None:
    put(tmp_path, "logs/mine", "system.json")
    assert run(["down", *options, "--directory", str(tmp_path)]) == code
    assert SystemDirectory(tmp_path).list_names() == ["logs", "system.json"]


def test_a_purge_leaves_what_was_there_before_and_what_others_added(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    put(tmp_path, "cache/mine")
    SystemDirectory(tmp_path).create()
    put(tmp_path, "etcd/db", "gitea/db", "certs/manager.crt", "manager.kubeconfig", "kwok-stages.yaml", "ports.json")
    put(tmp_path, "devices/journal")
    put(tmp_path, "mine.kubeconfig")
    assert run(["down", "--purge", "--directory", str(tmp_path)]) == 0
    assert (tmp_path / "cache/mine").exists()
    assert capsys.readouterr().err.endswith("did not create them: cache, mine.kubeconfig\n")


@pytest.mark.parametrize(("typed", "options", "is_kept"), [("n", [], True), ("y", [], False), ("n", ["--yes"], False)])
def test_on_a_terminal_a_purge_names_the_history_and_asks(tmp_path, monkeypatch, capsys, typed, options, is_kept):
    SystemDirectory(tmp_path).create()
    put(tmp_path, "devices/journal")
    monkeypatch.setattr("sys.stdin.isatty", lambda: True)
    monkeypatch.setattr("click.termui.visible_prompt_func", lambda _: typed)

    code = run(["down", "--purge", *options, "--directory", str(tmp_path)])

    assert ((tmp_path / "devices/journal").exists(), code != 0) == (is_kept, is_kept)
    assert "history" in capsys.readouterr().err


def test_a_purge_of_what_is_not_there_makes_nothing(tmp_path: Path) -> None:
    assert run(["down", "--purge", "--directory", str(tmp_path / "a" / "b")]) == 0
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(
    "options",
    [
        ["--foreground", "--kubeconfig", __file__],
        ["--foreground", "--provider", "kind"],
        ["--context", "a"],
        ["--devices", "lab", "--provider", "kind"],
        ["--devices", "lab", "--no-manager"],
        ["--devices", "../lab"],
        ["--devices", ""],
        ["--network-workers", "0"],
        ["--network-workers", "17"],
        ["--network-workers", "2", "--provider", "kind"],
        ["--history-sessions", "1001"],
    ],
)
def test_up_starts_nothing_in_place_of_what_was_named(
    tmp_path: Path, options: list[str], capsys: pytest.CaptureFixture[str]
) -> None:
    assert run(["up", *options, "--directory", str(tmp_path)]) == 1
    assert capsys.readouterr().err.startswith("error GC9002 usage")
    assert not list(tmp_path.iterdir())


@pytest.fixture
def onboarded(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> SystemDirectory:
    """A stopped system, and a current directory that was onboarded to it."""
    system = SystemDirectory(tmp_path / "system")
    system.etcd.mkdir(parents=True)
    run_git("init", "--quiet", "checkout", directory=tmp_path)
    record_checkout_cluster(tmp_path / "checkout", CheckoutCluster(system.admin_kubeconfig, "", "campus"))
    monkeypatch.chdir(tmp_path / "checkout")
    monkeypatch.delenv("KUBECONFIG", raising=False)
    return system


def build_state(devices: str) -> SystemState:
    return SystemState("processes", "https://127.0.0.1:1", "", "v1", 1, {}, devices=devices)


@pytest.mark.parametrize(
    ("options", "devices"),
    [([], "campus"), (["--devices", "lab"], "lab"), (["--no-manager"], ""), (["--directory", "other"], "")],
)
def test_up_starts_the_worker_of_an_onboarded_checkout_again(onboarded, monkeypatch, options, devices):
    requests = []

    async def bring_up(request, **_):
        requests.append(request)
        return build_state(request.devices)

    monkeypatch.setattr("gitops_ctl.cli.commands.up.bring_up", bring_up)
    assert run(["up", "--directory", str(onboarded.path), *options]) == 0
    assert [request.devices for request in requests] == [devices]


def test_up_asks_for_no_device_worker_in_the_checkout_of_a_talos_cluster(onboarded, monkeypatch):
    requests = []

    async def bring_up(request, **_):
        requests.append(request)
        return build_state(request.devices)

    monkeypatch.setattr("gitops_ctl.cli.commands.up.bring_up", bring_up)
    record_checkout_cluster(Path(), replace(read_checkout_cluster(Path()), is_pinned=True))
    assert run(["up", "--directory", str(onboarded.path)]) == 0
    assert [(request.devices, request.history) for request in requests] == [("", "")]


def test_the_options_of_the_workers_are_remembered_and_need_a_restart(onboarded, monkeypatch, capsys):
    requests = []

    async def bring_up(request, **_):
        requests.append((request.network_workers, request.history_sessions))
        return build_state(request.devices)

    monkeypatch.setattr("gitops_ctl.cli.commands.up.bring_up", bring_up)
    up = ["up", "--directory", str(onboarded.path)]
    for options in ([], ["--network-workers=3", "--history-sessions=0"], [], ["--network-workers=auto"], ["--reset"]):
        assert run([*up, *options]) == 0
    assert requests == [(0, None), (3, 0), (3, 0), (0, 0), (0, None)]

    with onboarded.lock():
        onboarded.write_state(build_state("campus"))
        assert (run(up), run([*up, "--network-workers=2"])) == (0, 1)
    assert "gitops-ctl down" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("devices", "kubeconfig", "warns"), [("", None, True), ("campus", None, False), ("", Path("other"), False)]
)
def test_status_warns_if_the_worker_of_an_onboarded_checkout_is_not_started(onboarded, devices, kubeconfig, warns):
    with onboarded.lock():
        onboarded.write_state(build_state(devices))
        assert bool(build_worker_hint(ClusterTarget(kubeconfig, None, ""))) is warns


@pytest.mark.parametrize("has_devices", [True, False])
def test_a_checkout_with_only_network_controllers_needs_no_device_worker(onboarded, has_devices):
    with onboarded.lock():
        onboarded.write_state(replace(build_state(""), controllers="campus"))
        assert bool(build_worker_hint(ClusterTarget(None, None, ""), has_devices=has_devices)) is has_devices


def test_the_checkout_of_an_imported_talos_cluster_needs_no_device_worker(onboarded):
    record_checkout_cluster(Path(), replace(read_checkout_cluster(Path()), is_pinned=True))
    with onboarded.lock():
        onboarded.write_state(build_state(""))
        assert not build_worker_hint(ClusterTarget(None, None, ""), has_devices=False)
        assert "up --devices campus" in build_worker_hint(ClusterTarget(None, None, ""), has_devices=True)
