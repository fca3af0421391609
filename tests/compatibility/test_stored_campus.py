"""The pauses, logins, review branches, recordings and backup of a campus that fb13d45f ran (see README.md)."""

import shutil
from base64 import b64decode
from datetime import timedelta
from functools import partial

import msgspec
import pytest

from gitops_ctl.api.names import ANNOTATION_PAUSES, ANNOTATION_REQUESTED_AT
from gitops_ctl.api.write_holds import SyncHolds, encode_pauses, parse_pauses
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.devices.access.credentials import parse_device_endpoint
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.recording.file import read_recording
from gitops_ctl.kube.resources import SYNC
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from gitops_ctl.lab.simulators.logins import DeviceLogins
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.workflows.backup.model import get_path
from tests.compatibility.releases import FIXTURES, extract_archive, read_json
from tests.compatibility.sites import NAMESPACE, OPTIONS, assert_site_continues, read_backup, run_server
from tests.support.devices.replay import list_unread
from tests.support.runner.cli import run_cli
from tests.support.waiting import until

pytestmark = pytest.mark.ci

RELEASE = FIXTURES / "fb13d45f"
STATE = RELEASE / "state"
SITE = STATE / "server"
SWITCHES = ("access-1", "access-2", "dist-1")
ROUTER = "edge-1"
DEVICES = (*SWITCHES, ROUTER)
PROPOSAL = "use-vlan-30-for-phones"


@pytest.fixture(scope="module")
def backup():
    return read_backup(RELEASE)


@pytest.fixture
def server(tmp_path):
    return SystemDirectory(extract_archive(SITE / "server.tar.xz", tmp_path / "server"))


def read_history(directory):
    history = HistoryRepository(directory.get_history_path(NAMESPACE))
    return {name: history.list_entries(NamespacedName(NAMESPACE, name)) for name in DEVICES}


def test_the_backup_is_read_in_full(backup):
    assert (len(backup.objects), backup.gaps, len(backup.history)) == (30, [], 1)


def test_the_pauses_hold_the_same_devices_for_as_long_and_keep_their_bytes(backup):
    (sync,) = backup.list_kind("Sync")
    holds = SyncHolds.from_sync(sync)

    def list_held(hours):
        now = holds.pauses[-1].at + timedelta(hours=hours)
        return [name for name in DEVICES if holds.find(NamespacedName(NAMESPACE, name), now)]

    assert [(pause.by, pause.reason) for pause in holds.pauses] == [
        ("lead", "incident 4711"),
        ("lead", "line card swap"),
    ]
    assert list_held(3.9) == ["access-2", ROUTER]
    assert list_held(4.1) == ["access-2"]
    assert encode_pauses(holds.pauses) == sync["metadata"]["annotations"][ANNOTATION_PAUSES]


@pytest.mark.parametrize(
    ("name", "passwords"),
    [("access-1", ["next-password"]), ("access-2", ["lab-password", "next-password"]), (ROUTER, ["lab-password"])],
    ids=["changed", "being changed", "as onboarded"],
)
def test_a_login_keeps_its_passwords_and_its_host_key(backup, name, passwords):
    objects = {(obj["kind"], obj["metadata"]["name"]): obj for obj in backup.objects}
    spec = objects["CiscoDevice", name]["spec"]
    secret = objects["Secret", spec["credentialSecretRef"]["name"]]
    data = {key: b64decode(value) for key, value in secret["data"].items()}

    endpoint = parse_device_endpoint(spec, data, {}, name=name)
    logins = [(login.username, login.password) for login in (endpoint.login, endpoint.login.next) if login]
    assert logins == [("admin", password) for password in passwords]
    assert [key.type for key in endpoint.host_keys] == ["ssh-ed25519"]


async def test_a_waiting_proposal_is_listed_approved_and_verified(tmp_path):
    checkout = tmp_path / "checkout"
    remote = tmp_path / "remote.git"
    run_git("clone", "--bare", str(STATE / "repository.bundle"), str(remote), directory=tmp_path)
    run_git("clone", str(remote), str(checkout), directory=tmp_path)
    key = shutil.copy(STATE / "colleague.key", tmp_path / "key")
    key.chmod(0o600)
    shutil.copy(STATE / "colleague.key.pub", tmp_path / "key.pub")
    homes = dict.fromkeys(("HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME"), str(tmp_path))
    run = partial(run_cli, cwd=checkout, kubeconfig=tmp_path / "missing", environment=homes)

    listed = await run("review", "list", "-o", "json")
    (proposal,) = listed.json["items"]
    assert (proposal["name"], proposal["subject"]) == (PROPOSAL, "Use VLAN 30 for phones")

    approved = await run("review", "approve", proposal["commit"], "--yes", "--key", str(key))
    assert approved.code == 0, approved.err
    assert "name: phones" in run_git("show", "main:data/campus.nac.yaml", directory=remote)
    verified = await run("verify", "HEAD")
    assert verified.code == 0, verified.out + verified.err


@pytest.mark.parametrize("driver", ["xe", "xr"])
async def test_a_recording_is_read_in_full_and_served(driver):
    path = STATE / "recordings" / f"{driver}.json"
    stored = read_json(path)
    exchanges = {exchange["number"]: exchange for exchange in (*stored["state"], *stored["exchanges"])}
    for exchange in exchanges.values():
        if "sameReplyAs" in exchange:
            exchange["reply"] = exchanges[exchange["sameReplyAs"]]["reply"]

    recording = read_recording(path)
    assert msgspec.to_builtins(recording).items() >= stored.items()
    assert await list_unread(recording) == []


def build_devices():
    devices = {name: SimulatedSwitch(name, serial=f"FOC-{name}") for name in SWITCHES}
    devices[ROUTER] = SimulatedRouter(ROUTER, serial=f"FOC-{ROUTER}")
    for name, device in devices.items():
        device.edit((STATE / "running" / f"{name}.xml").read_text())
    for name in SWITCHES:
        devices[name].save()  # as the release had left them
    return devices


async def compare_again(client, config):
    """Have the worker read a device now, and return the reason of its Ready condition."""
    path = get_path(config)
    await client.patch_merge(path, {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: "upgraded"}}})

    async def is_compared():
        return (await client.get(path))["status"].get("lastHandledReconcileAt") == "upgraded"

    await until(is_compared, timeout_s=180)
    conditions = (await client.get(path))["status"]["conditions"]
    return next(item["reason"] for item in conditions if item["type"] == "Ready")


@pytest.mark.cluster
@pytest.mark.timeout(600)
async def test_the_upgraded_server_logs_in_and_writes_to_no_device(server, backup, tmp_path):
    devices = build_devices()
    configs = (*backup.list_kind("IOSXEConfig"), *backup.list_kind("IOSXRConfig"))
    with SwitchServer(username="admin", password="lab-password", host_key_seed=bytes(32)) as ssh:
        ssh.logins |= {name: DeviceLogins(devices[name]) for name in SWITCHES}
        ports = {name: ssh.add(device).port for name, device in devices.items()}
        async with run_server(server, ports) as client:
            await assert_site_continues(client, RELEASE, tmp_path / "checkout")
            reasons = {config["metadata"]["name"]: await compare_again(client, config) for config in configs}

    assert reasons == dict.fromkeys(DEVICES, "InSync") | {"access-2": "ConsentRequired"}
    for device in devices.values():
        assert {"get-config", "edit-config", "commit", "save-config"} & set(device.requests) == {"get-config"}


@pytest.mark.cluster
async def test_the_backup_is_restored_with_its_logins_pauses_and_history(server, backup, tmp_path):
    directory = SystemDirectory(tmp_path / "new")
    OPTIONS.save(directory)
    async with run_server(directory) as client:
        arguments = (str(SITE / "backup.age"), "-i", str(SITE / "identity.txt"), "--yes", "--wait=0")
        result = await run_cli("restore", *arguments, "--directory", str(directory.path))
        assert result.code == 2, result.err  # restored, but no device answers
        await assert_site_continues(client, RELEASE, tmp_path / "checkout")
        sync = await client.get(SYNC.path(NAMESPACE, "main"))

    assert parse_pauses(sync) == parse_pauses(*backup.list_kind("Sync"))
    assert all(read_history(server).values())
    assert read_history(directory) == read_history(server)
