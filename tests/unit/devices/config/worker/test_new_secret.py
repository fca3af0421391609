"""The value that `gitops-ctl secret` stores is sent at once, and no status passes before the device has it."""

from contextlib import nullcontext

import pytest

from gitops_ctl.api.names import REQUEST_FOR_SECRET
from gitops_ctl.cli.commands import control
from gitops_ctl.cli.kinds import IOSXE_CONFIG, ObjectRef
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.devices.config.explain.progress import assess_secret_progress
from gitops_ctl.devices.config.explain.status_rows import summarize_config
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.kube.reconcile_requests import request_comparisons
from gitops_ctl.lab.simulators.iosxe.switch import Fault
from tests.support.devices.config.worker import DEVICE, NAMESPACE, build_vlans, run_with_worker

pytestmark = pytest.mark.ci

USER = {"aaa": {"usernames": [{"name": "backup", "secret": SECRET_PLACEHOLDER}]}}
REFS = [{"pointer": "/aaa/usernames/0/secret", "name": "passwords", "key": "backup"}]


async def prepare(rig):
    await rig.store_secret(backup="tulip-one")
    await rig.declare({**build_vlans(10), **USER}, secretRefs=REFS)
    await rig.wait_for_reason("InSync")


async def rotate(rig, value="tulip-two"):
    await rig.store_secret(backup=value)
    await request_comparisons(rig.admin, [f"{rig.configs}/{DEVICE}"], REQUEST_FOR_SECRET + value[-3:])


async def observe(rig):
    config = await rig.admin.get(f"{rig.configs}/{DEVICE}")
    return summarize_config(config)["ready"], assess_secret_progress(config).stage


@pytest.mark.quick
def test_it_is_pending_while_the_worker_is_down_the_device_is_away_or_it_waits_for_a_slot(tmp_path):
    async def scenario(rig):
        await prepare(rig)
        await rig.grant(reason="Completed", needsSlot=True)
        await rig.stop()
        await rotate(rig)
        assert await observe(rig) == ("False", CommitStage.WAITING)
        rig.is_away = True
        rig.start()
        await rig.clock.sleep(30)
        assert await observe(rig) == ("False", CommitStage.BLOCKED)
        rig.is_away = False
        await rig.wait_for_reason("SlotPending", within_s=400)
        assert (await observe(rig), "tulip-one" in rig.read_xml()) == (("False", CommitStage.WAITING), True)
        await rig.grant(reason="Repair", needsSlot=False)
        await rig.wait_for_reason("InSync")
        assert (await observe(rig), "tulip-two" in rig.read_xml("startup")) == (("True", CommitStage.APPLIED), True)

    run_with_worker(tmp_path, scenario)


def test_a_value_that_is_stored_during_the_write_of_another_is_sent_next(tmp_path):
    async def scenario(rig):
        await prepare(rig)
        rig.delays["edit-config"] = 4
        await rotate(rig)
        await rig.clock.sleep(2)
        await rotate(rig, "tulip-six")
        for _ in range(100):
            assert (await observe(rig))[0] == "False" or "tulip-six" in rig.read_xml()
            await rig.clock.sleep(0.2)
        assert (await observe(rig), "tulip-six" in rig.read_xml()) == (("True", CommitStage.APPLIED), True)

    run_with_worker(tmp_path, scenario)


def test_a_value_that_the_device_refuses_is_a_failure(tmp_path):
    async def scenario(rig):
        await prepare(rig)
        rig.switch.inject(Fault("refuse", "edit-config", tag="bad-element"))
        await rotate(rig)
        await rig.wait_for_reason("EditRefused")
        ready, stage = await observe(rig)
        assert (ready, stage.is_failure) == ("False", True)

    run_with_worker(tmp_path, scenario)


def test_it_does_not_repeat_a_change_that_has_failed(tmp_path):
    async def scenario(rig):
        await prepare(rig)
        rig.switch.inject(Fault("refuse", "edit-config", tag="bad-element"))
        await rig.declare({**build_vlans(10, 20), **USER}, secretRefs=REFS)
        await rig.wait_for_reason("EditRefused")
        before = rig.count_writes()
        await rotate(rig, "tulip-one")
        await rig.clock.sleep(30)
        assert (rig.count_writes(), (await observe(rig))[0]) == (before, "False")

    run_with_worker(tmp_path, scenario)


def test_a_value_that_a_commit_has_waited_for_is_pending_until_that_commit_is_written(tmp_path):
    async def scenario(rig):
        await rig.declare({**build_vlans(10), **USER}, secretRefs=REFS)
        await rig.wait_for_reason("SecretMissing")
        rig.delays["edit-config"] = 4
        await rotate(rig)
        for _ in range(50):
            assert (await observe(rig))[0] == "False" or "tulip-two" in rig.read_xml()
            await rig.clock.sleep(0.2)
        assert (await observe(rig))[0] == "True"

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_reconcile_reports_a_device_that_is_away_and_leaves_its_secret_pending(tmp_path, monkeypatch):
    async def scenario(rig):
        await prepare(rig)
        rig.is_away = True
        await rotate(rig)
        monkeypatch.setattr(control, "connect", lambda _target: nullcontext(rig.admin))
        ref = ObjectRef(IOSXE_CONFIG, NAMESPACE, DEVICE)
        for _ in range(2):
            assert await control._request_reconcile(None, ref=ref, limit_s=10, clock=rig.clock) == 1
            assert LiveConfig(await rig.admin.get(ref.path)).has_unsent_secret

        rig.is_away = False
        rig.switch.inject(Fault("refuse", "edit-config", tag="bad-element"))
        await rig.wait_for_reason("EditRefused", within_s=400)
        assert await control._request_reconcile(None, ref=ref, limit_s=30, clock=rig.clock) == 0
        assert (await observe(rig), "tulip-two" in rig.read_xml()) == (("True", CommitStage.APPLIED), True)

    run_with_worker(tmp_path, scenario)
