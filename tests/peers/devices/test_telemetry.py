"""Telemetry over real gRPC with TLS: Prometheus scrapes the worker, and a public client reads the simulator."""

import asyncio
import json
from contextlib import aclosing, asynccontextmanager
from dataclasses import replace
from functools import partial

import aiohttp
import pytest
from aiohttp import web

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.system.ports import pick_ports
from gitops_ctl.devices.access.accounts.model import LoginAnswer, LoginTurn
from gitops_ctl.devices.access.gnmi.client import subscribe
from gitops_ctl.devices.access.gnmi.model import SubscriptionRequest, parse_path
from gitops_ctl.kube.telemetry.endpoints import build_metrics_app
from gitops_ctl.lab.simulators.iosxe.switch import CONFIRMED_COMMIT
from tests.support.api.telemetry import COUNTERS, build_telemetry
from tests.support.devices.access.gnoi_peer import LOGIN, a_switch
from tests.support.devices.access.gnoi_pki import GnoiPki
from tests.support.devices.config.worker import DEVICE, HOST_KEY, SECRETS, TELEMETRIES, ConfigRig
from tests.support.devices.nodes.harness import DEVICES
from tests.support.waiting import until
from tools.peers.environments import PYGNMI, install_environment

QUERY = f'interfaces_interface_state_counters_in_octets{{cisco_device_name="{DEVICE}",interface_name="TenGigabitEthernet1/1/1"}}'
PYGNMI_CLIENT = """
import json, sys
from pygnmi.client import gNMIclient
with gNMIclient(target=("127.0.0.1", sys.argv[1]), insecure=True) as client:
    wanted = {"subscription": [{"path": sys.argv[2], "mode": "sample", "sample_interval": 10**9}], "mode": "stream"}
    print(json.dumps(next(client.subscribe_stream(subscribe={**wanted, "encoding": "json_ietf"}))["update"]["update"]))
"""


class Turns:
    """Notes how each login was answered."""

    def __init__(self):
        self.answers = []

    def require_try_left(self):
        pass

    async def begin(self, *, is_gnoi):
        return LoginTurn()

    async def finish(self, turn):
        self.answers.append(turn.answer)


async def read_first(target, path=COUNTERS):
    async with aclosing(subscribe(target, SubscriptionRequest((parse_path(path),), 1), clock=SystemClock())) as replies:
        return await anext(replies)


@pytest.mark.ci
async def test_a_rejected_login_counts_against_the_account_and_a_bad_path_does_not(tmp_path):
    turns = Turns()
    async with a_switch(tmp_path, GnoiPki(tmp_path)) as switch:
        good = replace(switch.target, login=replace(LOGIN, turns=turns))
        assert {sample.path[-1].name for sample in await read_first(good)} == {"in-octets", "out-octets", "in-errors"}
        for target, path, code in (
            (
                replace(good, login=replace(good.login, password="wrong-password")),
                COUNTERS,
                ErrorCode.GNOI_NOT_AUTHORISED,
            ),
            (good, "/interfaces/absent", ErrorCode.GNOI_ANSWER_UNUSABLE),
        ):
            with pytest.raises(GitopsError) as failure:
                await read_first(target, path)
            assert failure.value.code is code
    assert [answer is LoginAnswer.REJECTED for answer in turns.answers] == [False, True, False]


@pytest.mark.slow
async def test_pygnmi_reads_the_simulator(tmp_path):
    python = await asyncio.to_thread(install_environment, PYGNMI) / "bin/python"
    async with a_switch(tmp_path, None) as switch:
        arguments = ("-c", PYGNMI_CLIENT, str(switch.target.port), COUNTERS)
        client = await asyncio.create_subprocess_exec(python, *arguments, stdout=asyncio.subprocess.PIPE)
        first, _ = json.loads((await client.communicate())[0].splitlines()[-1])
    assert first["path"] == "interfaces/interface[name=TenGigabitEthernet1/1/1]/state/counters"
    assert int(first["val"]["in-octets"]) > 0


@asynccontextmanager
async def run_prometheus(directory, metrics):
    """Serve a worker's metrics to a Prometheus, and yield a function that returns the value of `QUERY`, or 0."""
    worker_port, port = pick_ports(2)
    runner = web.AppRunner(build_metrics_app(metrics, refresh=lambda: None))
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", worker_port).start()
    job = {"job_name": "worker", "scrape_interval": "1s", "static_configs": [{"targets": [f"127.0.0.1:{worker_port}"]}]}
    (directory / "prometheus.yml").write_text(json.dumps({"scrape_configs": [job]}))
    options = (f"--config.file={directory}/prometheus.yml", f"--storage.tsdb.path={directory}/data")
    prometheus = await asyncio.create_subprocess_exec("prometheus", *options, f"--web.listen-address=127.0.0.1:{port}")

    async def query():
        try:
            async with session.get(f"http://127.0.0.1:{port}/api/v1/query", params={"query": QUERY}) as reply:
                found = (await reply.json())["data"]["result"]
        except aiohttp.ClientError:
            return 0
        return float(found[0]["value"][1]) if found else 0

    try:
        async with aiohttp.ClientSession() as session:
            yield query
    finally:
        prometheus.terminate()
        await prometheus.wait()
        await runner.cleanup()


@pytest.mark.slow
async def test_prometheus_scrapes_a_counter_of_a_read_only_worker_also_after_restarts(tmp_path):
    pki = GnoiPki(tmp_path)
    rig = ConfigRig(tmp_path, CONFIRMED_COMMIT)
    rig.counts_logins = True
    rig.samples = partial(subscribe, clock=rig.clock)

    async def wait_for_more(than):
        return await until(query, holds=lambda value: value > than, what="a newer sample in Prometheus")

    async with rig.admin, a_switch(tmp_path, pki) as switch, run_prometheus(tmp_path, rig.metrics) as query:
        await rig.create_device()
        await connect_device(rig, switch)
        await rig.admin.create(TELEMETRIES, build_telemetry(device=DEVICE))
        rig.start(read_only=True)
        try:
            first = await wait_for_more(0)

            await switch.side.set_listening(False)
            await switch.side.set_listening(True)
            await until(lambda: switch.side.guard.calls["Subscribe"] == 2, what="a second subscription")
            second = await wait_for_more(first)

            await rig.stop()
            rig.start(read_only=True)
            await until(lambda: switch.side.guard.calls["Subscribe"] == 3, what="a third subscription")
            await wait_for_more(second)
            await until(partial(rig.admin.get, f"{TELEMETRIES}/counters"), holds=is_streaming, what="the status")
        finally:
            await rig.stop()

        assert (set(switch.side.guard.calls), switch.mutations, rig.count_writes()) == ({"Subscribe"}, [], 0)


def is_streaming(telemetry):
    return telemetry.get("status", {}).get("phase") == "Streaming"


async def connect_device(rig, switch):
    tls = switch.target.tls
    files = {"ca.crt": tls.ca.decode(), "tls.crt": tls.certificate.decode(), "tls.key": tls.key.decode()}
    await rig.admin.create(
        SECRETS, {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "gnoi"}, "stringData": files}
    )
    known_hosts = f"127.0.0.1 {HOST_KEY}\n"
    login = {"username": LOGIN.username, "password": LOGIN.password, "known_hosts": known_hosts}
    await rig.admin.patch_merge(f"{SECRETS}/login", {"stringData": login})
    gnoi = {"port": switch.target.port, "transportSecurity": "tls", "tls": {"secretRef": {"name": "gnoi"}}}
    await rig.admin.patch_merge(f"{DEVICES}/{DEVICE}", {"spec": {"address": "127.0.0.1", "gnoi": gnoi}})
