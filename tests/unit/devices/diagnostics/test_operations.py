"""DeviceOperations under the real network worker, with a simulated switch."""

import pytest

from gitops_ctl.api.cisco.device_operation import START_WITHIN_S
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from tests.support.api.device_operations import an_operation
from tests.support.api.devices import a_full_device
from tests.support.devices.config.worker import DEVICE, EVENTS, build_vlans, find_condition, run_with_worker
from tests.support.devices.nodes.harness import DEVICES
from tests.support.devices.nodes.objects import NAMESPACE

pytestmark = pytest.mark.ci

OPERATIONS = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{NAMESPACE}/deviceoperations"


async def wait_for(rig, *phases, name="check", within_s=30):
    for _ in range(within_s):
        await rig.clock.sleep(1)
        if (status := (await rig.admin.get(f"{OPERATIONS}/{name}")).get("status", {})).get("phase") in phases:
            return status
    raise AssertionError(status)


async def read_result(rig, **options):
    status = await wait_for(rig, "Succeeded", "Failed", **options)
    return find_condition(status).reason, "".join(item["output"] for item in status.get("outputs", ()))


async def run(rig, command, **spec):
    await rig.admin.create(OPERATIONS, an_operation(command, **spec))
    return await read_result(rig)


def count_executions(rig):
    return len(rig.switch.commands) + rig.switch.requests.count("ip-ping-action")


@pytest.mark.parametrize(
    ("command", "release", "reason", "shown", "sent"),
    [
        ("sh ver", "17.18", "Completed", "FOC-1", ["show version"]),
        ("ping 192.0.2.10", "17.18", "Completed", "192.0.2.10: answered", []),
        ("ping vrf users 192.0.2.10", "17.18", "Unanswered", "unanswered", []),
        ("ping 192.0.2.10", "17.12", "Completed", "(5/5)", ["ping 192.0.2.10"]),
        ("ping 192.0.2.99 repeat 2", "17.18", "Unanswered", "(0/2)", ["ping 192.0.2.99 repeat 2"]),
        ("traceroute 192.0.2.10", "17.18", "Completed", "1 192.0.2.10", ["traceroute 192.0.2.10"]),
        ("show vlan nonsense", "17.18", "CommandRejected", "invalid", ["show vlan nonsense"]),
        ("reload", "17.18", "CommandNotAllowed", "", []),
    ],
)
def test_a_read_only_worker_runs_what_is_allowed(tmp_path, command, release, reason, shown, sent):
    async def scenario(rig):
        result, output = await run(rig, command)
        assert (result, shown in output, list(rig.switch.commands)) == (reason, True, sent)
        assert "lock" not in rig.switch.requests

    run_with_worker(tmp_path, scenario, release=release, read_only=True)


def test_the_log_and_an_event_name_the_user_and_the_object_is_deleted_in_time(tmp_path):
    async def scenario(rig):
        await run(rig, "show version", ttlSecondsAfterFinished=60)
        await rig.restart(after_s=10)
        await rig.clock.sleep(40)
        assert await rig.admin.find(f"{OPERATIONS}/check")
        await rig.clock.sleep(20)
        assert await rig.admin.find(f"{OPERATIONS}/check") is None
        logged = [(line["user"], line["command"], line["reason"]) for line in rig.logs if "command" in line]
        assert logged == [("noc", "show version", "CommandRunning"), ("noc", "show version", "Completed")]
        (event,) = (await rig.admin.list_all(EVENTS)).items
        assert (event["reason"], event["note"].split()[0]) == ("Completed", "noc")

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize("command", ["show version", "ping 192.0.2.10"])
def test_after_a_kill_at_any_step_the_command_has_run_at_most_once(tmp_path, command):
    async def list_points(rig):
        await rig.clock.sleep(30)
        rig.points.clear()
        await run(rig, command)
        return list(rig.points)

    async def scenario(rig, index):
        await rig.clock.sleep(30)
        rig.points.clear()
        rig.on_point = lambda _point: rig.kill() if len(rig.points) == index + 1 else None
        await rig.admin.create(OPERATIONS, an_operation(command))
        await rig.clock.sleep(5)
        assert rig.is_killed
        await rig.restart()
        return (await read_result(rig))[0], count_executions(rig)

    steps = range(len(run_with_worker(tmp_path / "whole", list_points)))
    results = {run_with_worker(tmp_path / str(step), lambda rig, step=step: scenario(rig, step)) for step in steps}
    assert results == {("Completed", 1), ("CommandInterrupted", 0), ("CommandInterrupted", 1)}


def test_no_secret_reaches_the_status_an_event_or_the_log(tmp_path):
    async def scenario(rig):
        await rig.store_secret(ntp="tulip-one")
        keys = {"ntp": {"authentication_keys": [{"number": 1, "mode": "md5", "key": SECRET_PLACEHOLDER}]}}
        reference = {"pointer": "/ntp/authentication_keys/0/key", "name": "passwords", "key": "ntp"}
        await rig.declare(keys, secretRefs=[reference])
        await rig.wait_for_reason("InSync")
        rig.switch.operational["log"] = ["typed tulip-one", "typed login-password", "snmp-server community tulip-two"]
        reason, output = await run(rig, "show logging")
        assert (reason, output.count("typed masked-")) == ("Completed", 2)
        assert not [word for word in ("tulip", "login-password") if word in rig.collect_output()]

    run_with_worker(tmp_path, scenario)


def test_a_short_secret_is_masked_although_a_word_of_the_command_contains_it(tmp_path):
    async def scenario(rig):
        await rig.store_secret(name_10="ogg")
        reference = {"pointer": "/vlan/vlans/0/name", "name": "passwords", "key": "name_10"}
        await rig.declare({"vlan": {"vlans": [{"id": 10, "name": SECRET_PLACEHOLDER}]}}, secretRefs=[reference])
        rig.switch.operational["log"] = ["typed ogg"]
        await rig.wait_for_reason("InSync")
        assert "typed masked-" in (await run(rig, "show logging"))[1]

    run_with_worker(tmp_path, scenario)


def test_a_command_waits_for_a_write_and_no_write_waits_for_a_command(tmp_path):
    async def scenario(rig):
        rig.delays["edit-config"] = 15
        await rig.declare(build_vlans(10))
        await rig.wait_for(lambda status: status["phase"] == "Applying")
        rig.delays["command"] = 100
        await rig.admin.create(OPERATIONS, an_operation())
        assert (find_condition(await wait_for(rig, "Pending")).reason, count_executions(rig)) == ("DeviceBusy", 0)
        await wait_for(rig, "Running")
        await rig.admin.create(OPERATIONS, an_operation(name="second"))
        await rig.declare(build_vlans(20))
        await rig.wait_for_reason("InSync")
        assert (rig.read_vlans(), count_executions(rig)) == ({20: "users-20"}, 1)
        assert (await read_result(rig, name="second", within_s=120))[0] == "Completed"

    run_with_worker(tmp_path, scenario)


def test_a_command_for_a_device_in_an_upgrade_expires_unsent(tmp_path):
    async def scenario(rig):
        session = a_full_device()["status"]["maintenanceSession"] | {"phase": "Active"}
        patch = {"status": {"maintenanceSession": session}}
        await rig.admin.patch_merge(f"{DEVICES}/{DEVICE}", patch, subresource="status")
        await rig.admin.create(OPERATIONS, an_operation())
        assert await read_result(rig, within_s=START_WITHIN_S + 10) == ("RequestExpired", "")
        assert count_executions(rig) == 0

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    ("change", "reason", "ports"),
    [
        ({}, "Completed", [22]),
        ({"spec": {"netconfPort": 8300}}, "Completed", [8300]),
        ({"metadata": {"annotations": {"gitops-ctl.dev/ssh-port": "2200"}}}, "Completed", [2200]),
        ({"metadata": {"annotations": {"gitops-ctl.dev/ssh-port": "ssh"}}}, "CredentialsUnusable", []),
    ],
)
def test_the_port_of_the_command_line(tmp_path, change, reason, ports):
    async def scenario(rig):
        await rig.admin.patch_merge(f"{DEVICES}/{DEVICE}", change)
        assert (await run(rig, "show version"))[0] == reason
        assert [endpoint.port for endpoint in rig.command_endpoints] == ports

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(("device", "reason"), [(DEVICE, "ConnectionFailed"), ("unknown", "DeviceNotFound")])
def test_a_device_that_is_away_or_unknown(tmp_path, device, reason):
    async def scenario(rig):
        rig.is_away = True
        assert await run(rig, "show version", device=device) == (reason, "")

    run_with_worker(tmp_path, scenario)
