"""Repairs, rotations and retries wait for a slot when the grant says so."""

import pytest

from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.lab.simulators.iosxe.switch import Fault
from tests.support.devices.config.worker import build_vlans, run_with_worker

USER = {"aaa": {"usernames": [{"name": "backup", "secret": SECRET_PLACEHOLDER}]}}
REFS = [{"pointer": "/aaa/usernames/0/secret", "name": "passwords", "key": "backup"}]


async def drift(rig):
    rig.set_vlan(10, "by-hand")


async def rotate(rig):
    await rig.store_secret(backup="tulip-two")


async def fail_and_retry(rig):
    rig.switch.inject(Fault("refuse", "edit-config", tag="bad-element"))
    await rig.declare(build_vlans(10, 20))
    await rig.wait_for_reason("EditRefused")
    await rig.grant(reason="RetryAllowed", needsSlot=True)
    await rig.request()


@pytest.mark.ci
@pytest.mark.parametrize(
    ("cause", "trigger"), [(drift, "Drift"), (rotate, "SecretRotation"), (fail_and_retry, "Change")]
)
def test_a_write_waits_for_its_slot_across_a_restart_and_without_status_writes(tmp_path, cause, trigger):
    async def scenario(rig):
        await rig.store_secret(backup="tulip-one")
        await rig.declare({**build_vlans(10), **USER}, secretRefs=REFS)
        await rig.wait_for_reason("InSync")
        await rig.grant(reason="Completed", needsSlot=cause is not fail_and_retry)
        await cause(rig)
        await rig.wait_for_reason("SlotPending", within_s=400)
        before = rig.count_writes(), rig.points.count("after iosxeconfigs")
        await rig.restart()
        await rig.clock.sleep(1000)
        assert (rig.count_writes(), rig.points.count("after iosxeconfigs")) == before
        await rig.grant(needsSlot=None)
        write = (await rig.wait_for_reason("InSync", within_s=5))["history"][0]
        assert (write["trigger"], write["result"]) == (trigger, "Applied")
        assert "SlotPending" not in await rig.list_event_reasons()

    run_with_worker(tmp_path, scenario)


def test_a_slot_that_is_withdrawn_before_the_first_edit_stops_the_repair(tmp_path):
    async def scenario(rig):
        def withdraw(point):
            if point == "after lock":
                rig.patch_now({"status": {"grant": {"reason": "Completed", "needsSlot": True}}})

        await rig.declare(build_vlans(10))
        await rig.wait_for_reason("InSync")
        rig.on_point = withdraw
        await drift(rig)
        await rig.wait_for_reason("SlotPending", within_s=400)
        assert rig.read_vlans() == {10: "by-hand"}

    run_with_worker(tmp_path, scenario)


def test_a_slot_for_a_harmless_plan_covers_no_other(tmp_path):
    async def scenario(rig):
        await rig.declare(build_vlans(10), grant=False)
        assert (await rig.wait_for(lambda status: "plan" in status))["plan"]["harmless"]
        await rig.grant(harmlessOnly=True)
        await rig.wait_for_reason("InSync")
        writes = rig.count_writes()
        await rig.declare({**build_vlans(10), "system": {"hostname": "renamed"}}, grant=False)
        await rig.grant(harmlessOnly=True)
        assert "harmless" not in (await rig.wait_for_reason("SlotPending"))["plan"]
        assert rig.count_writes() == writes
        await rig.grant(harmlessOnly=None)
        await rig.wait_for_reason("InSync")

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
@pytest.mark.parametrize("is_adopted", [False, True], ids=["written", "adopted"])
@pytest.mark.parametrize("cause", [drift, rotate])
def test_a_success_spends_a_single_use_slot_also_across_a_restart(tmp_path, cause, is_adopted):
    async def scenario(rig):
        await rig.store_secret(backup="tulip-one")
        await rig.declare({**build_vlans(10), **USER}, secretRefs=REFS, grant={"singleUse": not is_adopted})
        status = await rig.wait_for_reason("InSync")
        if is_adopted:
            await rig.declare(
                {**build_vlans(10), **USER}, secretRefs=REFS, writeStartup=False, grant={"singleUse": True}
            )
            status = await rig.wait_for(lambda status: status["outcome"]["result"] == "Unchanged")
        assert status["outcome"]["spentGeneration"] == status["observedGeneration"]
        writes = rig.count_writes()
        await cause(rig)
        await rig.wait_for_reason("SlotPending", within_s=400)
        await rig.restart()
        await rig.clock.sleep(1000)
        assert rig.count_writes() == writes
        await rig.grant(reason="Repair", singleUse=None)
        assert (await rig.wait_for_reason("InSync", within_s=5))["history"][0]["trigger"] != "Change"

    run_with_worker(tmp_path, scenario)
