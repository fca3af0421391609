"""An account that locks at its third failure in a row stays unlocked."""

import asyncio
import socket
import threading
from collections import Counter
from dataclasses import replace

import pytest

from gitops_ctl.api.names import LOGIN_RECORD_SECRET
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.devices.access.accounts.guard import AccountGuard
from gitops_ctl.devices.access.accounts.turns import LoginHeld
from gitops_ctl.devices.access.command_client import CommandClient
from gitops_ctl.devices.access.credentials import Login, LoginRejected, SshEndpoint
from gitops_ctl.devices.access.netconf.client import NetconfClient
from gitops_ctl.devices.access.shell import SshShell
from gitops_ctl.devices.onboarding.host_keys import scan_host_key
from gitops_ctl.kube.resources import SECRET
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.workflows.logins import probe
from gitops_ctl.workflows.logins.probe import confirm_access, try_logins, try_new_logins
from gitops_ctl.workflows.logins.stored import StoredLogin
from tests.support.devices.access.accounts import ANSWER_S, SharedAccount, send_password
from tests.support.kube.verbs import WRITE_VERBS
from tests.support.simulation.loop import LoopClock, run_virtually

HELD = {"LoginRejected": 2, "LoginHeld": 10}


def run(scenario):
    async def main():
        async with SharedAccount(LoopClock()).install() as site:
            await scenario(site)
        assert not site.aaa.is_locked("ops")

    run_virtually(main())


@pytest.mark.parametrize("processes", [1, 4])
@pytest.mark.parametrize("passwords", [["old"], ["old", "older", "oldest"]])
def test_wrong_passwords_are_sent_twice_by_all_processes_and_restarts_together(processes, passwords):
    async def scenario(site):
        for _ in range(3):
            guards = [site.start_guard() for _ in range(processes)]
            endpoints = []
            for number in range(12):
                endpoints += site.start([number], passwords[number % len(passwords)], guard=guards[number % processes])
            assert set(await site.log_in(endpoints)) <= HELD.keys()
            await asyncio.sleep(86400)
        assert len(site.sent) == 2

    run(scenario)


@pytest.mark.parametrize("rejection_s", [5, 12, 25])
def test_a_wrong_password_is_sent_twice_also_if_its_rejection_is_slow(rejection_s):
    async def scenario(site):
        site.rejection_s = rejection_s
        endpoints = site.start(password="old")

        # The others come while the second try has no answer yet.
        await site.log_in(endpoints[:1])
        await site.log_in(endpoints[1:])
        assert site.sent == ["old", "old"]

    run(scenario)


def test_a_change_on_the_server_holds_a_running_worker_until_the_new_password_is_stored():
    async def scenario(site):
        guard = site.start_guard()
        endpoints = site.start(guard=guard)
        await site.log_in(endpoints)
        await asyncio.sleep(2)
        site.aaa.passwords["ops"] = "new"
        assert Counter(await site.log_in(endpoints)) == HELD
        assert await site.log_in(site.start(range(5, 9), "new", guard=guard)) == ["ok"] * 4
        assert await site.log_in(endpoints[9:]) == ["LoginHeld"] * 3

    run(scenario)


def test_a_healthy_account_costs_no_login_no_write_and_one_answer_of_time():
    async def scenario(site):
        endpoints = site.start(range(100))
        await site.log_in(endpoints)
        await asyncio.sleep(300)
        site.verbs.clear()
        started_s = site.clock.boot_s()
        assert set(await site.log_in(endpoints)) == {"ok"}
        assert site.clock.boot_s() - started_s < 3 * ANSWER_S
        assert (len(site.sent), len(site.verbs), set(site.verbs) & set(WRITE_VERBS)) == (200, 1, set())

    run(scenario)


@pytest.mark.ci
def test_switches_that_reject_a_good_password_stop_no_other_also_after_a_restart():
    async def scenario(site):
        for name in ("sw-0", "sw-1", "sw-2"):
            site.rejecting.add(name)
            endpoints = site.start()
            bad = len(site.rejecting)
            for _ in range(3):
                assert "ok" not in await site.log_in(endpoints[:bad][::-1] * 2)
                assert set(await site.log_in(endpoints[bad:])) == {"ok"}
                await asyncio.sleep(300)

        site.rejecting.clear()
        assert set(await site.log_in(endpoints)) == {"ok"}

    run(scenario)


def test_a_site_without_its_aaa_server_stops_no_other_at_a_start():
    async def scenario(site):
        site.rejecting = {"sw-0", "sw-1"}
        endpoints = site.start(range(10))
        await site.log_in(endpoints)
        assert set(await site.log_in(endpoints[2:])) == {"ok"}

    run(scenario)


@pytest.mark.parametrize("has_odd_neighbor", [False, True])
def test_the_only_good_switch_keeps_its_last_try_for_some_minutes_after_a_reload(has_odd_neighbor):
    async def scenario(site):
        guard = AccountGuard(site.client, "net", serves_all=True)
        switch, *neighbors = site.start(range(1 + has_odd_neighbor), guard=guard)
        site.rejecting = {"sw-1"}
        await site.log_in([*neighbors, switch])

        site.rejecting.add("sw-0")
        for _ in range(8):
            await asyncio.sleep(15)
            assert "ok" not in await site.log_in([switch])

        site.rejecting.remove("sw-0")
        await asyncio.sleep(150)
        assert await site.log_in([switch]) == ["ok"]

    run(scenario)


@pytest.mark.parametrize("count", [1, 4])
def test_gnoi_that_rejects_a_good_password_leaves_the_last_try_to_ssh(count):
    async def scenario(site):
        endpoints = site.start(range(count))
        for _ in range(3):
            calls = (send_password(item, lambda user, _: site.aaa.check(user, ""), is_gnoi=True) for item in endpoints)
            await asyncio.gather(*calls, return_exceptions=True)
            assert site.aaa.failures["ops"] == 1
            assert set(await site.log_in(endpoints)) == {"ok"}
            await asyncio.sleep(15)

    run(scenario)


@pytest.mark.parametrize(("undone", "delay_s", "result"), [(2, 0, "ok"), (1, 0, "LoginHeld"), (2, 60, "LoginHeld")])
def test_an_account_gets_another_try_if_each_rejection_followed_a_change_that_is_undone(undone, delay_s, result):
    async def scenario(site):
        pair = site.start(range(2))
        changed_at = site.clock.wall().timestamp() + delay_s
        site.rejecting = {"sw-0", "sw-1"}
        assert await site.log_in(pair) == ["LoginRejected"] * 2

        site.rejecting.clear()
        for endpoint in pair[:undone]:
            endpoint.login.turns.excuse_rejections(changed_at)
        assert await site.log_in(pair) == [result] * 2

    run(scenario)


def test_rejections_that_arrive_after_later_successes_hold_nothing():
    async def scenario(site):
        endpoints = site.start()
        await site.log_in(endpoints)
        site.rejecting = {"sw-3", "sw-6"}
        late = asyncio.create_task(site.log_in(endpoints[:8]))
        await asyncio.sleep(0.5)
        await site.log_in(endpoints[8:])
        await late
        assert set(await site.log_in(endpoints[8:])) == {"ok"}

    run(scenario)


def test_a_stale_secret_does_not_hold_another_secret_of_the_user():
    async def scenario(site):
        guard = site.start_guard()
        endpoints = site.start(range(6), "old", guard=guard) + site.start(range(6, 12), guard=guard)
        for _ in range(3):
            assert (await site.log_in(endpoints))[6:] == ["ok"] * 6
        assert site.sent.count("old") == 2

    run(scenario)


def test_the_next_password_costs_one_failure_for_all_switches():
    async def scenario(site):
        assert set(await site.log_in(site.start(password="old", following="good"))) == {"ok"}
        assert Counter(site.sent) == {"old": 1, "good": 12}

    run(scenario)


def test_two_wrong_passwords_of_a_change_are_each_sent_once():
    async def scenario(site):
        for _ in range(3):
            await site.log_in(site.start(password="old", following="mistyped"))
        assert site.sent == ["old", "mistyped"]

    run(scenario)


def test_a_switch_that_does_not_answer_its_login_delays_the_others_by_seconds():
    async def scenario(site):
        site.silent.add("sw-0")
        first, *others = site.start()
        hanging = asyncio.create_task(site.log_in([first]))
        await asyncio.sleep(0.1)
        assert set(await asyncio.wait_for(site.log_in(others), 4)) == {"ok"}
        assert await hanging == ["LoginUnanswered"]

    run(scenario)


def test_logins_go_on_without_the_api_server_and_their_failures_are_stored_later():
    async def scenario(site):
        endpoints = site.start()
        await site.log_in(endpoints)
        site.is_api_down = True
        for password, expected in (("good", {"ok": 12}), ("new", HELD)):
            await asyncio.sleep(60)
            site.aaa.passwords["ops"] = password
            assert Counter(await site.log_in(endpoints)) == expected
        assert await site.log_in(site.start([5])) == ["Unavailable"]

        site.is_api_down = False
        await site.log_in(endpoints)
        assert set(await site.log_in(site.start())) == {"LoginHeld"}

    run(scenario)


def test_processes_count_together_again_soon_after_a_denied_request():
    async def scenario(site):
        endpoints = [site.start([number])[0] for number in range(4)]
        await site.log_in(endpoints)
        await asyncio.sleep(5)
        site.is_forbidden = True
        await site.log_in(endpoints)
        site.is_forbidden = False

        await asyncio.sleep(15)
        site.aaa.passwords["ops"] = "new"
        for endpoint in endpoints:
            await site.log_in([endpoint])
        assert site.aaa.failures["ops"] == 2

    run(scenario)


def test_without_the_secret_of_the_chart_a_process_counts_for_itself():
    async def scenario(site):
        await site.client.delete(SECRET.path("net", LOGIN_RECORD_SECRET))
        assert Counter(await site.log_in(site.start(password="old"))) == HELD

    run(scenario)


def test_the_password_of_a_jump_host_is_counted_and_a_key_is_not():
    async def scenario(site):
        guard = site.start_guard()
        jump = SshEndpoint("jump", "192.0.2.2", 22, (), Login("ops", "old"))
        device = SshEndpoint("", "192.0.2.1", 830, (), Login("ops", private_key="key"), jump_host=jump)
        endpoints = [guard.protect(replace(device, name=f"sw-{number}")) for number in range(12)]
        assert Counter(await site.log_in([item.jump_host for item in endpoints])) == HELD
        assert endpoints[0].login.turns is None

    run(scenario)


@pytest.mark.slow
async def test_netconf_commands_the_shell_and_device_login_share_one_count_over_ssh():
    async def open_netconf(endpoint):
        async with NetconfClient().session(endpoint):
            pass

    async with SharedAccount(SystemClock()).install() as site:
        with SwitchServer(username="ops", password="good", aaa=site.aaa) as server:
            plain = [server.add(SimulatedSwitch(f"sw-{number}")) for number in range(4)]
            changes = [(StoredLogin(item.name, item.name, item), Login("ops", "new")) for item in plain]
            too_early = await try_new_logins(changes, site.start_guard())
            assert (list(map(type, too_early.values())), site.aaa.failures["ops"]) == ([LoginRejected], 0)

            site.aaa.passwords["ops"] = "newer"
            endpoints = list(map(site.start_guard().protect, plain))
            errors = await asyncio.gather(
                *map(open_netconf, endpoints[:2]),
                CommandClient().run_command(endpoints[2], "show version", limit_bytes=100, limit_s=5),
                SshShell(endpoints[3]).run_command("show version"),
                return_exceptions=True,
            )
            assert Counter(map(type, errors)) == {LoginRejected: 2, LoginHeld: 2}
            stale = await try_logins(list(map(site.start_guard().protect, plain)), confirm_access)
            assert list(map(type, stale.values())) == [LoginHeld]

            changes = [(stored, Login("ops", "newer")) for stored, _ in changes]
            assert list((await try_new_logins(changes, site.start_guard())).values()) == [None] * 4


@pytest.mark.slow
async def test_after_an_unreachable_first_switch_a_command_connects_to_the_others_together(monkeypatch):
    together = threading.Barrier(3, timeout=20)

    def scan(endpoint):
        together.wait()
        return scan_host_key(endpoint)

    monkeypatch.setattr(probe, "scan_host_key", scan)
    with SwitchServer() as server, socket.socket() as closed:
        closed.bind((server.address, 0))
        reachable = server.add(SimulatedSwitch("up"))
        down = [replace(reachable, name=f"down-{number}", port=closed.getsockname()[1]) for number in range(3)]
        results = await try_logins([*down, reachable], confirm_access)
    assert results.pop("up") is None
    assert list(map(type, results.values())) == [Unavailable] * 3
