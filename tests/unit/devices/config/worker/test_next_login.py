"""The worker changes the password that it logs in with, on a device that checks logins against its own users."""

import contextlib
import json

import pytest

from gitops_ctl.devices.access.credentials import LoginRejected
from gitops_ctl.devices.access.netconf.client import open_with_either_login
from gitops_ctl.devices.access.passwords import encode_password
from gitops_ctl.documents.nac.model import KEPT_SECRET, SECRET_PLACEHOLDER
from gitops_ctl.lab.simulators.iosxe.console import enter_commands
from gitops_ctl.lab.simulators.iosxe.passwords import hash_secret
from gitops_ctl.lab.simulators.iosxe.switch import CONFIRMED_COMMIT, WRITABLE_RUNNING
from gitops_ctl.lab.simulators.logins import DeviceLogins, LoginBlock
from gitops_ctl.workflows.logins.progress import RotationConfigSummary, judge_write
from tests.support.devices.access.accounts import send_password
from tests.support.devices.config.worker import DEVICE, SECRETS, run_with_worker

pytestmark = pytest.mark.slow

OLD, NEW = "login-password", "tulip-next"
DEVICES = {
    "switch": {"capabilities": CONFIRMED_COMMIT},
    "no rollback": {"capabilities": WRITABLE_RUNNING},
    "router": {"driver": "XR"},
}


def build_user(rig, secret):
    if rig.driver == "XR":
        return {"usernames": [{"name": "operator", "secret_type": "9", "secret": secret}]}
    return {"aaa": {"usernames": [{"name": "operator", "secret_encryption": "9", "secret": secret}]}}


def check_logins(rig):
    """Give the device its user, and have it block logins at the third failure within a minute."""
    if rig.driver == "XR":
        user = (
            f"<ordering-index>0</ordering-index><name>operator</name><secret><nine>{hash_secret(OLD)}</nine></secret>"
        )
        users = f'<usernames xmlns="http://cisco.com/ns/yang/Cisco-IOS-XR-um-aaa-task-user-cfg"><username>{user}</username></usernames>'
        rig.switch.edit(f'<aaa xmlns="http://cisco.com/ns/yang/Cisco-IOS-XR-um-aaa-cfg">{users}</aaa>')
    else:
        enter_commands(rig.switch, [f"username operator secret {OLD}"], user="console")
    logins, connect = DeviceLogins(rig.switch, block=LoginBlock(3600, 3, 60)), rig.session

    @contextlib.asynccontextmanager
    async def log_in(endpoint):
        if not rig.is_killed and not logins.check(endpoint.login.preferred.username, endpoint.login.preferred.password):
            raise LoginRejected("rejected")
        async with connect(endpoint) as session:
            yield session

    rig.session = lambda endpoint: open_with_either_login(endpoint, log_in)
    return logins


async def judge(rig, user="operator"):
    """Return what `device login` makes of the worker's status."""
    config = RotationConfigSummary.from_object(await rig.admin.get(f"{rig.configs}/{DEVICE}"))
    return judge_write(
        config, user=user, key="LOGIN", consented="", is_opted_in=True, is_new_user=user != "operator"
    ).result


async def plan_new_password(rig, *, is_next_stored=True):
    """Do what `device login` does up to the consent, and return the grant with it."""
    opt_in = {"allowUnconfirmedWrites": True}
    await rig.declare(build_user(rig, KEPT_SECRET), grant=opt_in)
    await rig.wait_for_reason("InSync")
    await rig.clock.sleep(100)  # the worker has stopped looking for a changed login so often
    if is_next_stored:
        await rig.admin.patch_merge(f"{SECRETS}/login", {"stringData": {"nextPassword": NEW}})
    await rig.store_secret(LOGIN=encode_password(NEW, "9", "0123456789abcd"))
    pointer = "/usernames/0/secret" if rig.driver == "XR" else "/aaa/usernames/0/secret"
    references = [{"pointer": pointer, "name": "passwords", "key": "LOGIN"}]
    await rig.declare(build_user(rig, SECRET_PLACEHOLDER), secretRefs=references, grant=opt_in)
    digest = (await rig.wait_for_reason("ConsentRequired"))["plan"]["digest"]
    assert await judge(rig) == "NeedsConsent"
    return opt_in | {"consents": [{"type": "ManagementChange", "digest": digest}]}


def rotate(directory, device, *, kill_at=None, down_s=0):
    """Change the password, with a worker that is killed at one point. Return the number of points."""

    async def scenario(rig):
        logins = check_logins(rig)
        grant = await plan_new_password(rig)
        rig.points.clear()

        def kill_once(_point):
            if len(rig.points) == kill_at:
                rig.kill()

        rig.on_point = kill_once
        await rig.grant(**grant)
        await rig.clock.sleep(25)
        assert rig.is_killed == (kill_at is not None)
        if rig.is_killed:
            assert logins.has_local_user("operator", OLD) or logins.has_local_user("operator", NEW)
            await rig.restart(after_s=down_s)
        status = await rig.wait_for(lambda status: status["phase"] in ("InSync", "Failed"), within_s=900)
        if status["phase"] == "Failed":
            assert await judge(rig) == "Failed"
            await rig.request()  # as a second `device login` does
            await rig.wait_for_reason("InSync", within_s=300)
        points = len(rig.points)
        await rig.clock.sleep(700)
        assert (logins.has_local_user("operator", NEW), await judge(rig)) == (True, "Written")
        assert rig.driver == "XR" or rig.read_xml("startup") == rig.read_xml()
        assert logins.rejections == 1 if kill_at is None else logins.rejections <= 4
        assert not logins.is_quiet()
        assert "tulip" not in rig.collect_output()
        return points

    return run_with_worker(directory, scenario, **DEVICES[device])


@pytest.mark.parametrize("down_s", [0, pytest.param(600, marks=pytest.mark.soak)])
@pytest.mark.parametrize("device", ["switch", "no rollback", pytest.param("router", marks=pytest.mark.soak)])
def test_a_new_password_costs_one_failed_login_and_survives_a_kill_at_each_step(tmp_path, device, down_s):
    points = rotate(tmp_path / "whole", device)
    assert points > 20
    for point in range(1, points + 1):
        rotate(tmp_path / str(point), device, kill_at=point, down_s=down_s)


@pytest.mark.parametrize(
    ("device", "name", "old_type"),
    [("no rollback", "gitops", "9"), ("switch", "operator", "8"), ("router", "operator", "8")],
)
def test_a_new_user_and_a_new_type_count_as_only_a_new_password(tmp_path, device, name, old_type):
    async def scenario(rig):
        is_router = rig.driver == "XR"
        old = json.loads(json.dumps(build_user(rig, f"${old_type}$salt$hash")).replace('"9"', f'"{old_type}"'))
        await rig.store_secret(LOGIN=encode_password(NEW, "9", "0123456789abcd"))
        await rig.declare(old, grant={"allowUnconfirmedWrites": True})
        await rig.clock.sleep(30)  # a device with a rollback gets this user; the other waits for a consent
        new = json.loads(json.dumps(build_user(rig, SECRET_PLACEHOLDER)).replace("operator", name))
        if name != "operator":
            new["aaa"]["usernames"][0]["privilege"] = 15
        pointer = "/usernames/0/secret" if is_router else "/aaa/usernames/0/secret"
        references = [{"pointer": pointer, "name": "passwords", "key": "LOGIN"}]
        await rig.declare(new, secretRefs=references, grant={"allowUnconfirmedWrites": True})
        status = await rig.wait_for_reason("ConsentRequired")
        assert await judge(rig, name) == "NeedsConsent", status["drift"]
        consents = [{"type": "ManagementChange", "digest": status["plan"]["digest"]}]
        await rig.grant(allowUnconfirmedWrites=True, consents=consents)
        await rig.wait_for_reason("InSync")
        assert DeviceLogins(rig.switch).has_local_user(name, NEW)

    run_with_worker(tmp_path, scenario, **DEVICES[device])


@pytest.mark.parametrize("device", DEVICES)
def test_the_rejection_after_its_own_change_of_a_local_user_does_not_count_for_the_account(tmp_path, device):
    async def scenario(rig):
        connect = rig.session
        logins = check_logins(rig)
        failures = []

        @contextlib.asynccontextmanager
        async def log_in(endpoint):
            failures.extend(endpoint.login.turns.account.store.record.failures)
            await send_password(endpoint, logins.check)
            async with connect(endpoint) as session:
                yield session

        rig.session = lambda endpoint: open_with_either_login(endpoint, log_in)
        rig.counts_logins = True
        await rig.restart()
        await rig.grant(**await plan_new_password(rig))
        await rig.wait_for_reason("InSync", within_s=90)
        assert (logins.rejections, failures) == (1, [])

    run_with_worker(tmp_path, scenario, **DEVICES[device])


def test_a_router_gets_its_new_password_too(tmp_path):
    rotate(tmp_path, "router")


@pytest.mark.parametrize("device", DEVICES)
def test_a_worker_that_does_not_know_the_next_password_leaves_the_old_one(tmp_path, device):
    async def scenario(rig):
        logins = check_logins(rig)
        await rig.grant(**await plan_new_password(rig, is_next_stored=False))
        await rig.wait_for_reason("ManagementPathLost", within_s=300)
        assert logins.check("operator", OLD)

    run_with_worker(tmp_path, scenario, **DEVICES[device])
