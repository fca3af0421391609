import asyncio

import pytest
from lxml import etree

from gitops_ctl.core.errors import ReplyLost
from gitops_ctl.devices.access.netconf.client import NetconfClient, NetconfRefused
from gitops_ctl.devices.access.netconf.editor import NetconfEditor
from gitops_ctl.devices.access.netconf.exchanges import listen_to_exchanges, listen_to_session_ends
from gitops_ctl.devices.drivers.iosxe.session import IosXeSession
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import Fault, SimulatedSwitch


@pytest.fixture
def served_switch():
    with SwitchServer() as server:
        switch = SimulatedSwitch("access-1")
        yield switch, server.add(switch)


def list_names(exchanges):
    return [etree.QName(etree.fromstring(item.request or item.reply)).localname for item in exchanges]


async def test_a_listener_hears_replies_refusals_notifications_and_lost_replies(served_switch):
    (switch, endpoint), heard = served_switch, []
    switch.inject(Fault("refuse", on="lock"))
    switch.inject(Fault("drop-before", on="discard-changes"))
    async with NetconfClient().session(endpoint) as session:
        device = IosXeSession(session)
        with listen_to_exchanges(heard.append):
            await session.get_config("running")
            with pytest.raises(NetconfRefused):
                await device.lock("running")
            await device.subscribe()
            switch.edit("<hostname>renamed</hostname>")
            await device.wait_for_change()
            with pytest.raises(ReplyLost):
                await device.discard_changes()

    assert list_names(heard) == ["get-config", "lock", "create-subscription", "notification", "discard-changes"]
    assert [bool(item.reply) for item in heard] == [True, True, True, True, False]
    assert [bool(item.error) for item in heard] == [False, True, False, False, True]
    assert "<hostname>access-1</hostname>" in heard[0].reply
    assert "access-1</hostname>" not in repr(heard)
    assert {(item.session_id, item.capabilities) for item in heard} == {(session.id, session.capabilities)}


async def test_a_listener_hears_only_its_own_block_and_the_tasks_that_it_starts(served_switch):
    outer, inner, is_listening = [], [], asyncio.Event()

    async def lock_later():
        await is_listening.wait()
        await editor.lock("candidate")

    async with NetconfClient().session(served_switch[1]) as session:
        editor, other_task = NetconfEditor(session), asyncio.create_task(lock_later())
        with listen_to_exchanges(outer.append):
            is_listening.set()
            await other_task
            with listen_to_exchanges(inner.append):
                await asyncio.create_task(editor.discard_changes())
            await editor.unlock()
        await editor.validate()

    assert (list_names(outer), list_names(inner)) == (["discard-changes", "unlock"], ["discard-changes"])


async def test_a_listener_hears_the_end_of_a_closed_and_of_an_aborted_session(served_switch):
    ends = []
    with listen_to_session_ends(lambda session_id, _capabilities: ends.append(session_id)):
        async with NetconfClient().session(served_switch[1]) as closed:
            assert ends == []
        with pytest.raises(KeyError):
            async with NetconfClient().session(served_switch[1]) as aborted:
                raise KeyError

    assert ends == [closed.id, aborted.id]
