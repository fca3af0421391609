"""A change to ten switches finishes without help, whichever process of the server is killed, and after a full disk."""

import pytest

from tests.support.cluster.server import Server
from tests.support.cluster.site import open_site
from tests.support.cluster.watched_site import (
    CONTROLLER_WORKER,
    WatchedSite,
    build_watched_switches,
    check_change,
    start_controller_worker,
)
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

soak = pytest.mark.soak


def extend_rollback_timers(server: Server) -> None:
    """An outage that outlasts the timer halts a change by design. On a busy machine, a restart outlasts the default."""
    files = list(server.checkout.glob("clusters/*/configs/*.yaml"))
    assert files
    for file in files:
        file.write_text(file.read_text().replace("\nspec:\n", "\nspec:\n  confirmTimeoutSeconds: 300\n"))


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    home = tmp_path_factory.mktemp("server")
    with open_site(home, build_watched_switches(10), server={"disk_mib": 400}) as opened:
        site = WatchedSite(opened)
        start_controller_worker(site.server)
        extend_rollback_timers(site.server)
        site.commit("--enforce")
        site.wait_until_landed()
        yield site


# The first switch is the canary. Each switch gets one commit with a timer, and one that confirms it.
@pytest.mark.parametrize(
    ("victim", "request_name", "number"),
    [
        ("all", "edit-config", 1),
        pytest.param("all", "commit", 3, marks=soak),
        pytest.param("all", "commit", 2, marks=soak),
        pytest.param("supervisor", "save-config", 2, marks=soak),
        pytest.param("etcd", "commit", 1, marks=soak),
        pytest.param("kube-apiserver", "commit", 3, marks=soak),
        pytest.param("kube-controller-manager", "commit", 1, marks=soak),
        pytest.param("kube-scheduler", "commit", 1, marks=soak),
        pytest.param(CONTROLLER_WORKER, "commit", 1, marks=soak),
        pytest.param("manager", "commit", 3, marks=soak),
        pytest.param("worker-network", "commit", 1, marks=soak),
    ],
)
@pytest.mark.sampled(4)
def test_a_change_finishes_after_kill_9(site: WatchedSite, victim: str, request_name: str, number: int) -> None:
    url = site.server.wait_for_state().url
    if victim == "kube-scheduler":  # it runs only while a Pod waits for a Node
        site.server.run_kubectl(
            "run", "waits", "--image=none", '--overrides={"spec": {"nodeSelector": {"no": "node"}}}'
        )
        block_until(lambda: victim in site.server.wait_for_state().processes, timeout_s=60)
    site.strike_at(request_name, number, lambda: site.kill(victim))
    expected = site.commit()
    assert site.was_struck.wait(240)
    check_change(site, expected, url)


@pytest.mark.parametrize(
    "victims", [("etcd", "worker-network"), pytest.param((), marks=soak), pytest.param(("all",), marks=soak)], ids=str
)
def test_a_change_finishes_after_a_full_disk(site: WatchedSite, victims: tuple[str, ...]) -> None:
    def strike() -> None:
        site.fill_disk()
        site.kill(*victims)
        site.free_disk_later()

    url = site.server.wait_for_state().url
    site.strike_at("commit", 3, strike)
    expected = site.commit()
    assert site.was_struck.wait(240)
    block_until(lambda: not (site.server.directory.path / "filler").exists(), timeout_s=60)
    check_change(site, expected, url)


@soak
def test_a_change_that_is_pushed_while_the_disk_is_full_finishes(site: WatchedSite) -> None:
    url = site.server.wait_for_state().url
    site.fill_disk()
    expected = site.commit()
    site.free_disk_later()
    block_until(lambda: not (site.server.directory.path / "filler").exists(), timeout_s=60)
    check_change(site, expected, url)
