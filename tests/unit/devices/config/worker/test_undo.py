"""The worker takes a confirmed change back when the manager asks for that, on virtual time."""

import pytest

from gitops_ctl.lab.simulators.iosxe.switch import CONFIRMED_COMMIT, WRITABLE_RUNNING, Fault
from tests.support.devices.config.undo import ask_for_undo, undo, wait_for_undo, write
from tests.support.devices.config.worker import COMMIT, build_vlans, run_with_worker

pytestmark = pytest.mark.ci

EARLIER = "e" * 40


def build_port(**settings):
    port = {"type": "GigabitEthernet", "id": "1/0/5", **settings}
    return {"vrfs": [{"name": "guests", "address_family_ipv4": {"enable": True}}], "interfaces": {"ethernets": [port]}}


def build_routed(**ipv4):
    return build_port(
        switchport={"enable": False}, ipv4={"address": "10.5.0.1", "address_mask": "255.255.255.0"}, **ipv4
    )


@pytest.mark.parametrize("capabilities", [CONFIRMED_COMMIT, WRITABLE_RUNNING])
@pytest.mark.parametrize(
    ("old", "new"),
    [
        (build_vlans(10, 20), build_vlans(20, 30, name="other")),
        (build_routed(), build_routed(vrf_forwarding="guests")),
        (
            build_vlans(10)
            | build_port(switchport={"mode": "trunk", "trunk_allowed_vlans": {"vlans": {"ids": [10, 20]}}}),
            build_vlans(10) | build_port(switchport={"mode": "access", "access_vlan": 10}),
        ),
    ],
    ids=["vlans", "vrf", "trunk"],
)
def test_the_device_and_the_status_are_as_before_the_change_which_is_not_sent_again(tmp_path, capabilities, old, new):
    async def scenario(rig):
        earlier, before = await write(rig, old, EARLIER), rig.read_xml()
        await write(rig, new)
        assert rig.read_xml() != before
        await undo(rig)
        await rig.clock.sleep(900)
        status = await rig.read_status()
        assert (status["undo"]["result"], rig.read_xml(), rig.read_xml("startup")) == ("Undone", before, before)
        kept = ("ownership", "lastAppliedCommit", "lastAppliedHash")
        assert ([status[name] for name in kept], "outcome" in status) == ([earlier[name] for name in kept], False)
        assert [status["history"][0][name] for name in ("trigger", "result", "commit")] == [
            "Undo",
            "RolledBack",
            COMMIT,
        ]
        assert ("Undone" in await rig.list_event_reasons(), await rig.read_holder()) == (True, None)

    run_with_worker(tmp_path, scenario, capabilities=capabilities)


def test_what_the_commit_only_adopted_stays_and_a_new_grant_writes_the_change_again(tmp_path):
    async def scenario(rig):
        rig.set_vlan(10, "users-10")
        await write(rig, build_vlans(10, 20))
        await undo(rig)
        assert rig.read_vlans() == {10: "users-10"}
        await rig.grant()
        status = await rig.wait_for_reason("InSync")
        assert (list(rig.read_vlans()), "undo" in status) == ([10, 20], False)

    run_with_worker(tmp_path, scenario)


def test_an_earlier_secret_is_written_back_and_kept_only_encrypted(tmp_path):
    async def scenario(rig):
        rig.switch.edit("<enable><secret><type>0</type><secret>former-password</secret></secret></enable>")
        before = rig.read_xml()
        await rig.store_secret(enable="present-password")
        reference = {"name": "passwords", "key": "enable", "pointer": "/system/enable_secret"}
        await write(rig, {"system": {"enable_secret": "<secret>", "enable_secret_type": "0"}}, secretRefs=[reference])
        await rig.restart()
        assert ((await undo(rig))["undo"]["result"], rig.read_xml()) == ("Undone", before)
        stored = b"".join(path.read_bytes() for path in (tmp_path / "undo").iterdir())
        assert "former-password" not in rig.collect_output() + repr(stored)

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
@pytest.mark.parametrize("cause", ["changed by hand", "record lost", "CLI block"])
def test_nothing_is_sent_unless_the_whole_change_can_be_taken_back(tmp_path, cause):
    async def scenario(rig):
        cli = [{"name": "routing", "content": "ip routing"}] if cause == "CLI block" else []
        await write(rig, build_vlans(10), cli=cli)
        if cause == "changed by hand":
            rig.set_vlan(10, "rescue")
        elif cause == "record lost":
            (tmp_path / "undo" / "access-1").write_bytes(b"cut")
        writes, status = rig.count_writes(), await undo(rig)
        assert (status["undo"]["result"], status["outcome"]["result"]) == ("Skipped", "Applied")
        assert (rig.count_writes(), await rig.read_holder()) == (writes, None)

    run_with_worker(tmp_path, scenario)


def test_a_refused_undo_leaves_the_change_and_is_not_tried_again(tmp_path):
    async def scenario(rig):
        await write(rig, build_vlans(10))
        rig.switch.inject(Fault("refuse", "edit-config", tag="bad-element"))
        await undo(rig)
        await rig.clock.sleep(900)
        status = await rig.read_status()
        assert (status["undo"]["result"], status["outcome"]["result"], list(rig.read_vlans())) == (
            "Failed",
            "Applied",
            [10],
        )

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_a_save_that_the_device_refuses_is_repeated_although_the_commit_is_halted(tmp_path):
    async def scenario(rig):
        await write(rig, build_vlans(10))
        rig.switch.inject(Fault("refuse", "save-config", times=3))
        await undo(rig)
        await rig.wait_for(lambda status: "unsaved" not in status, within_s=1200)
        assert rig.read_vlans("startup") == {}

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_an_undo_that_the_manager_withdraws_before_its_first_step_changes_nothing(tmp_path):
    async def scenario(rig):
        await write(rig, build_vlans(10))
        withdrawn = {"status": {"grant": {"reason": "UndoPending"}}}
        rig.on_point = lambda point: rig.patch_now(withdrawn) if point == "after edit-config" else None
        await ask_for_undo(rig)
        await rig.clock.sleep(60)
        assert (list(rig.read_vlans()), "undo" in await rig.read_status()) == ([10], False)

    run_with_worker(tmp_path, scenario)


@pytest.mark.slow
@pytest.mark.parametrize("capabilities", [CONFIRMED_COMMIT, WRITABLE_RUNNING])
def test_after_a_kill_at_any_step_status_says_what_the_device_has(tmp_path, capabilities):
    async def scenario(rig, index):
        await write(rig, build_vlans(10))
        await write(rig, build_vlans(10, 20))
        rig.points.clear()
        rig.on_point = lambda _point: rig.kill() if len(rig.points) == index + 1 else None
        await ask_for_undo(rig)
        await rig.clock.sleep(2)
        if not rig.is_killed:
            return list(rig.points)
        await rig.restart()
        result = (await wait_for_undo(rig))["undo"]["result"]
        expected = [10] if result == "Undone" else [10, 20]
        assert (list(rig.read_vlans()), list(rig.read_vlans("startup"))) == (expected, expected)
        assert not rig.switch.has_pending_commit()
        return result

    points = run_with_worker(tmp_path / "whole", lambda rig: scenario(rig, -2), capabilities=capabilities)
    effects = ("edit-config", "commit", "iosxeconfigs", "leases", "unlock", "save-config")
    results = {
        run_with_worker(tmp_path / str(index), lambda rig, index=index: scenario(rig, index), capabilities=capabilities)
        for index, point in enumerate(points)
        if point.removeprefix("after ") in effects
    }
    # A confirm that was recorded and never sent cannot be told from one that the device refused.
    assert results == ({"Undone", "Failed"} if capabilities is CONFIRMED_COMMIT else {"Undone"})
