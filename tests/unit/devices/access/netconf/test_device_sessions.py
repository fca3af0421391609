"""The holder of a device's lock and the guests share two sessions, on virtual time."""

import asyncio
from contextlib import asynccontextmanager
from dataclasses import replace

import pytest

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.devices.access.credentials import Login, SshEndpoint
from gitops_ctl.devices.access.netconf import device_sessions
from gitops_ctl.devices.access.netconf.device_sessions import GUEST_GRACE_S, KEEP_S, DeviceSessions, SessionsTaken
from tests.support.simulation.loop import LoopClock, run_virtually

ENDPOINT = SshEndpoint("dist-1", "192.0.2.1", 830, (), Login("operator", "password"))


class FakeSession:
    is_open = True


class CountingClient:
    """A login and a graceful close take a second each."""

    logins = 0
    open = 0
    peak = 0

    @asynccontextmanager
    async def session(self, _endpoint):
        self.logins += 1
        self.open += 1
        self.peak = max(self.peak, self.open)
        try:
            await asyncio.sleep(1)
            yield FakeSession()
            await asyncio.sleep(1)
        finally:
            self.open -= 1


def run(scenario):
    async def main():
        sessions = DeviceSessions(client, LoopClock())
        await scenario(sessions, client)
        await sessions.close()
        assert client.open == 0

    client = CountingClient()
    run_virtually(main())
    return client


async def use(factory, seconds=0, endpoint=ENDPOINT):
    async with factory.session(endpoint) as session:
        await asyncio.sleep(seconds)
        return session


def test_the_second_login_of_a_write_takes_the_place_of_guests_that_hang():
    async def scenario(sessions, _client):
        guests = asyncio.gather(*(use(sessions.for_guests(), 1000) for _ in range(5)), return_exceptions=True)
        async with sessions.session(ENDPOINT), asyncio.timeout(GUEST_GRACE_S + 3), sessions.session(ENDPOINT):
            assert [type(error) for error in await guests] == [SessionsTaken] * 5
        await use(sessions.for_guests())

    client = run(scenario)
    assert (client.peak, client.logins) == (2, 4)


def test_only_a_guest_that_asks_for_it_gets_the_kept_session():
    async def scenario(sessions, client):
        async with sessions.session(ENDPOINT) as first:
            sessions.keep_while(first, lambda: True)
        kept = sessions.for_guests(reuses_kept=True, keep_while=lambda: True)
        assert await asyncio.gather(use(kept), use(kept)) == [first, first]
        with pytest.raises(Unavailable):
            await use(kept, endpoint=replace(ENDPOINT, login=Login("operator", "another")))

        second = await use(sessions.for_guests(keep_while=lambda: True))
        assert (second is first, client.peak) == (False, 1)
        assert await use(sessions) is not second
        assert client.open == 0

    assert run(scenario).logins == 3


@pytest.mark.parametrize(("needed_s", "closed_s"), [(20, 27), (1000, KEEP_S + 2)])
def test_a_kept_session_is_closed_when_it_is_old_or_not_needed(needed_s, closed_s):
    async def scenario(sessions, client):
        now = asyncio.get_running_loop().time
        until_s = now() + needed_s
        await use(sessions.for_guests(keep_while=lambda: now() < until_s))
        await asyncio.sleep(15)
        await use(sessions.for_guests(reuses_kept=True, keep_while=lambda: now() < until_s))
        assert client.open == 1
        await asyncio.sleep(closed_s - 15)
        assert client.open == 0

    run(scenario)


def test_the_kept_sessions_of_a_fleet_are_limited(monkeypatch):
    async def scenario(sessions, client):
        for name in "abc":
            await use(sessions.for_guests(keep_while=lambda: True), endpoint=replace(ENDPOINT, name=name))
        assert client.open == 2

    monkeypatch.setattr(device_sessions, "MAX_KEPT_SESSIONS", 2)
    run(scenario)


def test_the_check_of_a_live_change_goes_before_the_guests_that_wait():
    async def scenario(sessions, _client):
        order = []

        async def read(name):
            await use(sessions.for_guests(is_urgent=name == "urgent"), 5)
            order.append(name)

        await asyncio.gather(*map(read, ["first", "second", "third", "urgent"]))
        assert order == ["first", "urgent", "second", "third"]

    run(scenario)
