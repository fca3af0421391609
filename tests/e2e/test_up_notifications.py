"""A server tells a real webhook of its trouble, from the manager and from the supervisor, even on a full disk."""

import asyncio
import os
import signal
from collections import Counter
from contextlib import closing, suppress
from http.client import HTTPConnection
from pathlib import Path

import pytest
from prometheus_client.parser import text_string_to_metric_families

from gitops_ctl.core.system.ports import pick_ports
from tests.support.cluster.server import Server
from tests.support.cluster.site import open_site
from tests.support.cluster.watched_site import build_watched_switches
from tests.support.notify.endpoints import TOKEN, Receiver, run_receiver, write_settings
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(600)]


def read_processes_up(address: str) -> dict[str, float]:
    with closing(HTTPConnection(address)) as connection:
        connection.request("GET", "/metrics")
        families = list(text_string_to_metric_families(connection.getresponse().read().decode()))
    (up,) = (family for family in families if family.name == "gitops_ctl_process_up")
    return {sample.labels["process"]: sample.value for sample in up.samples}


def count_starts(receiver: Receiver) -> Counter[str]:
    return Counter(item["reason"] for item in receiver.list_verified("pager") if not item["ended"])


def kill(server: Server, name: str) -> None:
    pid = server.wait_for_state().processes[name]["pid"]
    assert pid
    os.kill(pid, signal.SIGKILL)


def check_no_url_is_shown(server: Server) -> None:
    state = server.wait_for_state()
    pids = [state.supervisor, state.manager, state.processes["worker-network"]["pid"]]
    files = [Path(f"/proc/{pid}/{name}") for pid in pids for name in ("cmdline", "environ")]
    files += [server.home / "journal.log", *server.directory.path.glob("*.json"), *server.directory.logs.iterdir()]
    assert [file for file in files if TOKEN.encode() in file.read_bytes()] == []


def run_scenario(home: Path, receiver: Receiver) -> None:
    endpoints = write_settings(home / "notifications.yaml", receiver.webhook("pager"), receiver.webhook("dead"))
    address = f"127.0.0.1:{pick_ports(1)[0]}"
    options = (f"--notifications-file={endpoints}", f"--metrics-address={address}")
    with open_site(home, build_watched_switches(2), server={"disk_mib": 400, "options": options}) as site:
        server = site.server
        endpoints.unlink()
        directory = f"--directory={server.directory.path}"
        assert read_processes_up(address) == {"manager": 1, "worker-network": 1, "supervisor": 1}

        site.network.password = "changed-on-the-switches"
        kill(server, "worker-network")
        server.run("server", "grant", "oncall", "--days=1", f"--file={home / 'access'}", directory)
        assert server.run("notify-test", directory, code=1).out == "pager: delivered\n"

        expected = Counter(["Test", "DiskFilling", "ProcessReplaced", "Expiring", "LoginRefused"])
        block_until(lambda: count_starts(receiver) >= expected, timeout_s=180)
        assert count_starts(receiver) == expected
        report = server.run("doctor", directory, code=1).out
        assert all(word in report for word in ("oncall", "DeviceCredentialRefused"))
        check_no_url_is_shown(server)

        with suppress(OSError), (server.directory.path / "filler").open("wb") as filler:
            while True:
                filler.write(bytes(2**20))
        kill(server, "manager")
        block_until(lambda: count_starts(receiver)["ProcessReplaced"] > 1, timeout_s=60)


async def test_each_fault_reaches_the_webhook_once(tmp_path):
    async with run_receiver() as receiver:
        await asyncio.to_thread(run_scenario, tmp_path, receiver)
