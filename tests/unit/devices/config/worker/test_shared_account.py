"""The worker with switches that share one account on a TACACS+ server."""

from contextlib import asynccontextmanager

import pytest

from gitops_ctl.api.names import REQUEST_WITH_LOGIN
from gitops_ctl.kube.reconcile_requests import request_comparisons
from gitops_ctl.lab.simulators.logins import AaaServer
from tests.support.devices.access.accounts import RECORD, send_password
from tests.support.devices.config.worker import DEVICE, SECRETS, build_vlans, run_with_worker

pytestmark = pytest.mark.slow

NAMES = (DEVICE, "access-2", "access-3", "access-4")
REFUSED = "DeviceCredentialRefused"


async def share_account(rig, rejecting=()):
    aaa = AaaServer({"operator": "login-password"})
    connect = rig.session

    @asynccontextmanager
    async def log_in(endpoint):
        await send_password(endpoint, lambda user, text: aaa.check(user, "" if endpoint.name in rejecting else text))
        async with connect(endpoint) as session:
            yield session

    rig.session = log_in
    rig.counts_logins = True
    await rig.admin.create(SECRETS, RECORD)
    for name in NAMES[1:]:
        await rig.add_switch(name)
    await rig.restart()
    for name in NAMES:
        await rig.declare(build_vlans(10), name=name, deviceRef={"name": name})
    await wait_for_all(rig, "InSync")
    return aaa


async def wait_for_all(rig, reason, names=NAMES):
    for name in names:
        await rig.wait_for_reason(reason, name=name, within_s=60)


@pytest.mark.parametrize("remedy", ["new password", "retry"])
def test_a_changed_password_is_sent_twice_until_a_person_lets_the_worker_try_again(tmp_path, remedy):
    async def scenario(rig):
        aaa = await share_account(rig)
        aaa.passwords["operator"] = "changed"
        for _ in range(2):
            await rig.restart()
            await wait_for_all(rig, REFUSED)
            await rig.request()
            await rig.clock.sleep(350)
        assert aaa.failures["operator"] == 2

        if remedy == "retry":
            aaa.passwords["operator"] = "login-password"
            await request_comparisons(rig.admin, [f"{rig.configs}/access-3"], f"1{REQUEST_WITH_LOGIN}")
        else:
            await rig.stop()
            for secret in ("login", *(f"{name}-login" for name in NAMES[1:])):
                await rig.admin.patch_merge(f"{SECRETS}/{secret}", {"stringData": {"password": "changed"}})
            rig.start()
        await wait_for_all(rig, "InSync")

    run_with_worker(tmp_path, scenario, history_sessions=4)


def test_another_switch_proves_the_password_that_one_rejects_and_commits_go_on(tmp_path):
    async def scenario(rig):
        rejecting = set()
        aaa = await share_account(rig, rejecting)
        rejecting.add(DEVICE)
        for _ in range(4):
            await rig.request()
            await rig.clock.sleep(5)
            assert aaa.failures["operator"] == 0

        for name in NAMES:
            await rig.declare(build_vlans(10, 20), name=name, deviceRef={"name": name})
        await wait_for_all(rig, "InSync", NAMES[1:])
        await rig.wait_for_reason(REFUSED)

    run_with_worker(tmp_path, scenario, history_sessions=4)
