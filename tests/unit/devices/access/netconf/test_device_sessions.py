"""The holder of a device's lock and the guests share two sessions, on virtual time."""

import asyncio
from contextlib import asynccontextmanager

from gitops_ctl.devices.access.credentials import Login, SshEndpoint
from gitops_ctl.devices.access.netconf.device_sessions import GUEST_GRACE_S, DeviceSessions, SessionsTaken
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


def test_a_check_neither_waits_for_a_write_nor_gives_way_to_it():
    async def scenario(sessions, _client):
        early = asyncio.create_task(use(sessions.for_guests(is_check=True), 100))
        await asyncio.sleep(2)
        async with sessions.session(ENDPOINT), sessions.session(ENDPOINT):
            await early
            await use(sessions.for_guests(is_check=True))

    client = run(scenario)
    assert (client.peak, client.logins) == (3, 4)


def test_the_check_of_a_live_change_goes_before_the_guests_that_wait():
    async def scenario(sessions, _client):
        order = []

        async def read(name):
            await use(sessions.for_guests(is_urgent=name == "urgent"), 5)
            order.append(name)

        await asyncio.gather(*map(read, ["first", "second", "third", "urgent"]))
        assert order == ["first", "urgent", "second", "third"]

    run(scenario)
