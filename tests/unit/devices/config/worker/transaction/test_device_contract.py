"""What a NETCONF server does: run here against the simulator, and in tests/conformance against netconfd."""

import asyncio
from datetime import timedelta

import pytest
from lxml import etree

from gitops_ctl.devices.access.netconf.client import NetconfRefused
from gitops_ctl.devices.drivers.model import TransactionMode
from tests.support.devices.config.device import CISCO, OLD, list_vlans, native, vlan, vlans
from tests.support.waiting import until

pytestmark = pytest.mark.ci

ADDED = {**OLD, 30: "new"}


def rule(content):
    acl = f'<standard xmlns="{CISCO}acl"><name>A</name><access-list-seq-rule><sequence>10</sequence>{content}'
    return native(f"<ip><access-list>{acl}</access-list-seq-rule></standard></access-list></ip>")


def loopback(content):
    return native(f"<interface><Loopback><name>1</name>{content}</Loopback></interface>")


def policy(*classes):
    entries = "".join(f"<class {attributes}><name>{name}</name></class>" for name, attributes in classes)
    return native(f'<policy><policy-map xmlns="{CISCO}policy"><name>P</name>{entries}</policy-map></policy>')


async def catch_error(request):
    with pytest.raises(NetconfRefused) as raised:
        await request
    return raised.value.errors[0]


@pytest.mark.quick
class TestNotifications:
    async def test_each_change_of_running_wakes_a_subscriber_and_names_its_user(self, make_device):
        device = make_device()
        device.reset()
        async with asyncio.timeout(60), device.connect() as listener, device.connect() as editor:
            assert await listener.subscribe()
            for number in (30, 31):
                await editor.edit("candidate", vlans(vlan(number)))
                await editor.commit()
                assert await listener.wait_for_change() == device.endpoint.login.username
            await editor.edit("candidate", vlans(vlan(31, operation="remove")))
            await editor.commit()


class TestEditing:
    @pytest.fixture
    async def editor(self, make_device):
        device = make_device()
        device.reset()
        async with device.connect() as editor:
            yield editor

    async def edit(self, editor, tree):
        await editor.edit("candidate", tree)
        return await editor.read("candidate", native())

    @pytest.mark.parametrize(
        ("entry", "expected"),
        [
            (vlan(20), OLD),
            (vlan(20, "renamed"), {**OLD, 20: "renamed"}),
            (vlan(20, operation="replace"), {**OLD, 20: None}),
            (vlan(30, "a<&b", "create"), {**OLD, 30: "a<&b"}),
            (vlan(20, operation="delete"), {10: "unowned"}),
            (vlan(20, operation="remove"), {10: "unowned"}),
            (vlan(30, operation="remove"), OLD),
        ],
        ids=["merge", "merge a leaf", "replace", "create", "delete", "remove", "remove what is absent"],
    )
    async def test_an_operation_changes_the_candidate_only(self, editor, entry, expected):
        assert list_vlans(await self.edit(editor, vlans(entry))) == expected
        assert list_vlans(await editor.read("running", vlans())) == OLD

    @pytest.mark.parametrize(
        ("content", "tag"),
        [
            (vlan(20, "again", "create"), "data-exists"),
            (vlan(40, operation="delete"), "data-missing"),
            (vlan(5000), "invalid-value"),
            (vlan(40).replace("</id>", "</id><colour>red</colour>"), "unknown-element"),
            (vlan(40).replace("</id>", "</id><shutdown>true</shutdown>"), "unknown-element"),
            (vlan(40).replace("-vlan", "-acl"), "unknown-element"),
            (vlan(40, "keyless").replace("<id>40</id>", ""), "missing-element"),
        ],
        ids=["create", "delete", "range", "unknown leaf", "value in an empty leaf", "namespace", "no key"],
    )
    async def test_a_refused_edit_leaves_nothing_behind(self, editor, content, tag):
        assert (await catch_error(editor.edit("candidate", vlans(vlan(30, "new"), content)))).tag == tag
        assert list_vlans(await editor.read("candidate", vlans())) == OLD

    async def test_an_address_must_match_its_pattern(self, editor):
        address = "<primary><address>192.0.2.300</address><mask>255.255.255.0</mask></primary>"
        error = await catch_error(editor.edit("candidate", loopback(f"<ip><address>{address}</address></ip>")))
        assert (error.tag, error.path[-7:]) == ("invalid-value", "address")

    async def test_a_case_of_a_choice_replaces_the_other_and_both_at_once_are_refused(self, editor):
        permit, deny = (f"<{action}><std-ace><any/></std-ace></{action}>" for action in ("permit", "deny"))
        assert (await catch_error(editor.edit("candidate", rule(permit + deny)))).tag == "unknown-element"
        await self.edit(editor, rule(permit))
        entry = (await self.edit(editor, rule(deny))).find(".//{*}access-list-seq-rule")
        assert [etree.QName(child).localname for child in entry] == ["sequence", "deny"]

    async def test_a_list_that_the_user_orders_keeps_its_order(self, editor):
        await self.edit(editor, policy(("z", ""), ("a", "")))
        tree = await self.edit(editor, policy(("m", ""), ("z", "")))
        assert [name.text for name in tree.iterfind(".//{*}class/{*}name")] == ["z", "a", "m"]

    async def test_a_subtree_filter_selects_by_containment_key_and_leaf(self, editor):
        await self.edit(editor, native("<hostname>access</hostname>"))
        only_names = f'<vlan-list xmlns="{CISCO}vlan"><name/></vlan-list>'
        assert list_vlans(await editor.read("candidate", vlans(vlan(20)))) == {20: "retired"}
        assert list_vlans(await editor.read("candidate", vlans(only_names))) == OLD
        assert list_vlans(await editor.read("candidate", vlans(vlan(99)))) == {}
        assert [child.text for child in await editor.read("candidate", native("<hostname/>"))] == ["access"]

    async def test_a_valid_candidate_can_be_validated_and_discarded(self, editor):
        await self.edit(editor, vlans(vlan(30, "new")))
        await editor.validate()
        await editor.discard_changes()
        assert list_vlans(await editor.read("candidate", vlans())) == OLD

    async def test_running_is_not_writable_beside_a_candidate(self, editor):
        assert (await catch_error(editor.edit("running", vlans(vlan(30))))).tag == "operation-failed"

    async def test_a_device_without_a_candidate_is_edited_directly(self, make_device):
        device = make_device(TransactionMode.WRITABLE_RUNNING)
        async with device.connect() as editor:
            await editor.edit("running", vlans(vlan(30, "new")))
            assert (await catch_error(editor.edit("candidate", vlans(vlan(40))))).tag == "invalid-value"
        assert device.list_vlans() == {30: "new"}


class TestLocks:
    async def test_a_lock_keeps_other_sessions_out_until_its_session_ends(self, make_device):
        device = make_device()
        device.reset()
        async with device.connect() as holder, device.connect() as other:
            await holder.lock("candidate")
            await holder.edit("candidate", vlans(vlan(30, "new")))
            denied = await catch_error(other.lock("candidate"))
            assert (denied.tag, denied.session_id) == ("lock-denied", holder.session.id)
            assert (await catch_error(other.edit("candidate", vlans(vlan(40))))).tag == "in-use"
        await device.wait_until_idle()
        async with device.connect() as other:
            await other.lock("candidate")
            assert list_vlans(await other.read("candidate", vlans())) == OLD

    async def test_a_candidate_with_uncommitted_changes_cannot_be_locked(self, make_device):
        device = make_device()
        async with device.connect() as editor, device.connect() as other:
            await other.edit("candidate", vlans(vlan(30)))
            assert (await catch_error(editor.lock("candidate"))).tag == "resource-denied"

    async def test_a_lock_on_running_keeps_a_commit_out(self, make_device):
        device = make_device()
        async with device.connect() as holder, device.connect() as other:
            await holder.lock("running")
            await other.edit("candidate", vlans(vlan(30)))
            assert (await catch_error(other.commit())).tag == "in-use"


class TestConfirmedCommit:
    async def commit(self, device, timeout_s, persist_id=""):
        device.reset()
        async with device.connect() as editor:
            await editor.edit("candidate", vlans(vlan(30, "new")))
            await editor.commit_confirmed(timeout_s, persist_id=persist_id)
            assert list_vlans(await editor.read("running", vlans())) == ADDED

    async def test_it_is_reverted_when_its_timer_ends(self, make_device):
        device = make_device()
        await self.commit(device, 4, "token")
        await device.advance(device.clock.wall() + timedelta(seconds=4))
        assert device.list_vlans() == OLD

    async def test_without_persist_it_is_reverted_when_its_session_ends(self, make_device):
        device = make_device()
        await self.commit(device, 600)

        async def is_reverted():
            return device.list_vlans() == OLD

        await until(is_reverted)

    async def test_another_session_confirms_it_with_the_persist_id_only_and_only_once(self, make_device):
        device = make_device()
        await self.commit(device, 600, "token")
        async with device.connect() as editor:
            assert (await catch_error(editor.commit(persist_id="guess"))).tag == "invalid-value"
            await catch_error(editor.commit())
            await catch_error(editor.lock("running"))
            await editor.commit(persist_id="token")
            await catch_error(editor.commit(persist_id="token"))
            await catch_error(editor.cancel_commit(persist_id="token"))
        await device.advance(device.clock.wall() + timedelta(seconds=600))
        assert device.list_vlans() == ADDED

    async def test_another_session_cancels_it_with_the_persist_id_only(self, make_device):
        device = make_device()
        await self.commit(device, 600, "token")
        async with device.connect() as editor:
            await catch_error(editor.cancel_commit(persist_id="guess"))
            assert device.list_vlans() == ADDED
            await editor.cancel_commit(persist_id="token")
            assert list_vlans(await editor.read("candidate", vlans())) == OLD
        assert device.list_vlans() == OLD
