"""Two switches take one change together, on virtual time."""

import pytest
from lxml import etree

from gitops_ctl.core.errors import ReplyLost
from gitops_ctl.lab.simulators.iosxe.switch import CONFIRMED_COMMIT, WRITABLE_RUNNING, Fault
from gitops_ctl.lab.simulators.netconf.tree import get_node
from tests.support.devices.config.network import PEER, a_bgp_session, build_bgp
from tests.support.devices.config.worker import DEVICE, find_condition, run_with_worker

OTHER = "access-2"
NAMES = (DEVICE, OTHER)
GROUP = {"name": "renumber", "members": NAMES}
APPLIED = ("Applied", "Applied")


class LinkEnd:
    """The session is up while both ends have the same remote AS."""

    def __init__(self, settings, name, hold_s):
        self._settings, self._name, self._hold_s = settings, name, hold_s

    def configure(self, native):
        process = next(iter((get_node(native, "router", "bgp") or {}).values()), None)
        self._settings[self._name] = (get_node(process, "neighbor", (PEER,)) or {}).get("remote-as")

    def observe(self):
        state = "established" if len(set(self._settings.values())) == 1 else "idle"
        return {"bgp": [a_bgp_session(state=state, holdS=self._hold_s)]}


async def connect(rig, hold_s=(5, 5), capabilities=CONFIRMED_COMMIT):
    switches, settings = (rig.switch, await rig.add_switch(OTHER, capabilities=capabilities)), {}
    for name, switch, hold in zip(NAMES, switches, hold_s, strict=True):
        switch.network = LinkEnd(settings, name, hold)
        await declare(rig, name, 65002, mode="skip")
        await grant(rig, name)
    assert await wait_for_results(rig) == [APPLIED] * 2
    for switch in switches:
        switch.requests.clear()
    return switches


async def declare(rig, name, remote_as, **checks):
    await rig.declare(build_bgp(remote_as), name=name, grant=False, deviceRef={"name": name}, checks=checks)
    await rig.wait_for_reason("GrantPending", name=name)


async def grant(rig, name):
    consent = {"type": "ManagementChange", "digest": (await rig.read_status(name))["plan"]["digest"]}
    await rig.grant(name=name, allowUnconfirmedWrites=True, consents=[consent])


async def start(rig, numbers=(65003, 65003), names=NAMES):
    for name, number in zip(NAMES, numbers, strict=True):
        await declare(rig, name, number, group=GROUP)
    for name in names:
        await grant(rig, name)


async def wait_for_results(rig):
    """Beside a member that has failed, the manager would halt one that has not started."""
    for _ in range(1200):
        await rig.clock.sleep(1)
        statuses = [await rig.read_status(name) for name in NAMES]
        has_failed = any(status["phase"] == "Failed" for status in statuses)
        if all(
            status["phase"] in ("InSync", "Failed")
            or (has_failed and find_condition(status).reason == "GroupIncomplete")
            for status in statuses
        ):
            break
    return [(status["outcome"]["result"], status["outcome"]["reason"]) for status in statuses]


def list_changed(switches):
    """Return for each switch whether running and startup have the change."""
    assert not any(switch.has_pending_commit() for switch in switches)
    sources = ("running", "startup")
    return [{b"65002" not in etree.tostring(switch.read(source=source)) for source in sources} for switch in switches]


@pytest.mark.ci
def test_a_change_that_needs_both_ends_fails_alone_and_passes_as_a_group_after_the_longer_hold_time(tmp_path):
    async def scenario(rig):
        switches = await connect(rig, hold_s=(5, 180))
        await declare(rig, DEVICE, 65003, mode="undo")
        await grant(rig, DEVICE)
        assert (await wait_for_results(rig))[0] == ("RolledBack", "NetworkDegraded")
        await start(rig)
        await rig.clock.sleep(180)
        assert [switch.has_pending_commit() for switch in switches] == [True, True]
        assert (await wait_for_results(rig), list_changed(switches)) == ([APPLIED] * 2, [{True}] * 2)

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
@pytest.mark.parametrize("capabilities", [CONFIRMED_COMMIT, WRITABLE_RUNNING])
def test_D30_a_member_whose_own_check_passed_is_undone_with_the_other(tmp_path, capabilities):
    async def scenario(rig):
        switches = await connect(rig, capabilities=capabilities)
        await declare(rig, DEVICE, 65003, group=GROUP, expect=[{"type": "Route", "name": "0.0.0.0/0"}])
        await declare(rig, OTHER, 65003, group=GROUP)
        for name in NAMES:
            await grant(rig, name)
        assert await wait_for_results(rig) == [("RolledBack", "NetworkDegraded"), ("RolledBack", "GroupFailed")]
        assert list_changed(switches) == [{False}] * 2
        assert "0.0.0.0/0" in (await rig.read_status(OTHER))["outcome"]["message"]

    run_with_worker(tmp_path, scenario)


def test_an_edit_that_one_member_refuses_is_undone_on_the_other(tmp_path):
    async def scenario(rig):
        switches = await connect(rig)
        switches[1].inject(Fault("refuse", "edit-config", times=-1))
        await start(rig, names=[OTHER])
        await rig.wait_for_reason("Editing", name=OTHER)
        await grant(rig, DEVICE)
        assert await wait_for_results(rig) == [("RolledBack", "GroupFailed"), ("Failed", "EditRefused")]
        assert list_changed(switches) == [{False}] * 2

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_a_refused_cli_block_is_a_failure_of_a_member_that_has_no_edit(tmp_path):
    async def scenario(rig):
        switches = await connect(rig)
        switches[1].inject(Fault("refuse", "config-ios-cli-rpc", times=-1))
        members = {"deviceRef": {"name": OTHER}, "cli": [{"name": "peer", "content": "ip routing"}]}
        await rig.declare(build_bgp(), name=OTHER, grant=False, checks={"group": GROUP}, **members)
        await declare(rig, DEVICE, 65003, group=GROUP, ignore=[PEER])
        await grant(rig, OTHER)
        await rig.wait_for_reason("CliRefused", name=OTHER)
        await grant(rig, DEVICE)
        await rig.wait_for_reason("GroupIncomplete", within_s=70)
        assert rig.count_writes() == 0

    run_with_worker(tmp_path, scenario)


def test_nothing_is_sent_until_every_member_has_started(tmp_path):
    async def scenario(rig):
        switches = await connect(rig)
        await start(rig, names=[DEVICE])
        status = await rig.wait_for_reason("GroupIncomplete", within_s=70)
        assert (status["outcome"]["result"], rig.count_writes(), await rig.read_holder()) == ("Blocked", 0, None)
        await grant(rig, OTHER)
        assert (await wait_for_results(rig), list_changed(switches)) == ([APPLIED] * 2, [{True}] * 2)

    run_with_worker(tmp_path, scenario)


def test_a_member_without_changes_is_not_waited_for(tmp_path):
    async def scenario(rig):
        switches = await connect(rig)
        await start(rig, numbers=(65003, 65002))
        assert await wait_for_results(rig) == [("RolledBack", "NetworkDegraded"), ("Unchanged", "NoChange")]
        assert list_changed(switches) == [{False}] * 2

    run_with_worker(tmp_path, scenario)


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["kill", "lost reply"])
def test_after_a_fault_at_any_step_all_devices_are_old_or_all_new_or_their_outcomes_differ(tmp_path, fault):
    async def scenario(rig, index):
        def interrupt(_point):
            if len(rig.points) == index + 1 and fault == "kill":
                rig.kill()
            if len(rig.points) == index + 1:
                raise ReplyLost("no reply")

        switches = await connect(rig)
        for name in NAMES:
            await declare(rig, name, 65003, group=GROUP)
        rig.points.clear()
        rig.on_point = interrupt
        for name in NAMES:
            await grant(rig, name)
        await rig.clock.sleep(20)
        if rig.is_killed:
            await rig.restart()
        results = [result for result, _ in await wait_for_results(rig)]
        assert list_changed(switches) == [{result == "Applied"} for result in results]
        return list(rig.points) if index < 0 else sum(result == "Applied" for result in results)

    points = run_with_worker(tmp_path / "whole", lambda rig: scenario(rig, -2))
    effects = ("edit-config", "commit", "iosxeconfigs", "unlock", "save-config")
    applied = [
        run_with_worker(tmp_path / str(index), lambda rig, index=index: scenario(rig, index))
        for index, point in enumerate(points)
        if point.removeprefix("after ") in effects
    ]
    assert {0, 2} <= set(applied)
    # Only a kill between the record of a confirm and its request splits the group, and each member has one such step.
    assert applied.count(1) == (2 if fault == "kill" else 0)
