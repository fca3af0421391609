"""`onboard` up to its signed commit, against simulated devices. tests/e2e/test_onboard.py covers the cluster."""

import io
import json
import socket
from pathlib import Path

import click
import pytest
import yaml
from lxml import etree

from gitops_ctl.api.names import ANNOTATION_FACTS, ANNOTATION_MODEL, ANNOTATION_SITE, POLICY_PATH
from gitops_ctl.cli.main import run
from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.cli.nac.options import load_project
from gitops_ctl.cli.onboard.onboarding import Onboarding
from gitops_ctl.cli.onboard.system import TargetSystem
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.lab.simulators.iosxe import server as simulator
from gitops_ctl.lab.simulators.iosxe.management import ManagementPath
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import WRITABLE_RUNNING
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from gitops_ctl.trust.policy.model import ANY_DEVICE_CONFIG
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.workflows.checkout.repository import UserRepository, push_branch
from tests.support.core.repository.keys import SshKey
from tests.support.devices.config.nac_checkout import NacCheckout
from tests.support.devices.config.onboarding import HASH, PASSWORD, ListedSwitches, become_new_user
from tests.support.devices.config.router import a_config, an_interface
from tests.support.devices.config.router_projects import ManagedRouter
from tests.support.trust.scenario import ssh_line

pytestmark = pytest.mark.slow
SCRIPT = ("onboard", "--yes", "--username", "automation")
INVENTORY, CONFIGS = "clusters/network/inventory", "clusters/network/configs"
OWN_DATA = (
    "# ours\niosxe:\n  devices:\n    - name: sw1\n      host: {}\n      configuration: {{system: {{hostname: x}}}}\n"
)


@pytest.fixture
def switches():
    with SwitchServer(password=PASSWORD) as server:
        yield ListedSwitches(server)


@pytest.fixture
def checkout(tmp_path, monkeypatch, capsys):
    async def skip(*_):
        pass

    monkeypatch.setattr(TargetSystem, "start", skip)
    monkeypatch.setattr(Onboarding, "_compare", skip)
    return NacCheckout(become_new_user(tmp_path, monkeypatch), capsys)


@pytest.fixture
def logins(monkeypatch):
    """The passwords that any switch was sent."""
    sent, check = [], simulator._Login.check_auth_password
    monkeypatch.setattr(
        simulator._Login, "check_auth_password", lambda *arguments: sent.append(arguments[2]) or check(*arguments)
    )
    return sent


def onboard(checkout, *arguments):
    done = checkout.run(*SCRIPT, "-o", "json", *arguments)
    assert done.out, done.err
    return {device["name"]: device for device in json.loads(done.out)["devices"]}


def git(checkout, *arguments):
    return run_git(*arguments, directory=checkout.root)


def assert_refused(checkout, done, code):
    assert (done.code, done.err.count("error GC")) == (1, 1)
    assert code.label in done.err
    assert list(checkout.root.iterdir()) == []


def test_switches_become_a_valid_signed_repository_and_are_only_read(checkout, switches):
    second = {"capabilities": WRITABLE_RUNNING, "management": ManagementPath(address="192.0.2.11")}
    switches_listed = switches.add("sw1", release="17.12"), switches.add("SW_2", **second)
    switches.by_name["sw1"].edit("<aaa><new-model xmlns='http://cisco.com/ns/yang/Cisco-IOS-XE-aaa'/></aaa>")
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        found = onboard(checkout, f"off=127.0.0.1:{closed.getsockname()[1]}", *switches_listed)
    assert {name: (item["release"], item["canRollBack"], item["missingCommands"]) for name, item in found.items()} == {
        "off": (None, None, ["netconf-yang"]),
        "sw1": ("17.12", True, ["aaa authorization exec default local"]),
        "SW_2": ("17.18", False, ["netconf-yang feature candidate-datastore"]),
    }
    assert switches.list_requests() == {"get-config", "get", "close-session"}
    device = yaml.safe_load((checkout.root / "clusters/network/inventory/sw-2.yaml").read_text())
    assert device["spec"]["physicalIdentity"] == "FOC-SW_2"
    assert checkout.check() == []
    assert checkout.run("verify").code == 0
    assert git(checkout, "status", "--porcelain") == ""
    history = git(checkout, "log", "--patch")
    assert (history.count("driftPolicy: report"), PASSWORD in history, HASH in history) == (2, False, False)
    assert history.count("mode: undo") == 2


def test_a_device_keeps_the_site_of_the_list_and_the_model_that_it_reports(checkout, switches, tmp_path):
    port = switches.add("sw1").rpartition(":")[2]
    (tmp_path / "list.csv").write_text(f"name,host,port,site\nsw1,127.0.0.1,{port},North Campus\n")
    onboard(checkout, "--csv", str(tmp_path / "list.csv"))
    device = yaml.safe_load((checkout.root / "clusters/network/inventory/sw1.yaml").read_text())
    assert device["metadata"]["annotations"] == {
        ANNOTATION_SITE: "North Campus",
        ANNOTATION_MODEL: "C9300-48UXM",
        ANNOTATION_FACTS: "{}",
    }
    assert checkout.check() == []


def test_the_policy_lets_its_user_enforce_and_remove_devices(checkout, switches):
    onboard(checkout, switches.add("sw1"))
    checkout.edit("clusters/network/configs/sw1.yaml", "driftPolicy: report", "driftPolicy: revert")
    checkout.edit("clusters/network/inventory/sw1.yaml", "driver: XE", "driver: XE\n  allowUnconfirmedWrites: true")
    git(checkout, "commit", "-am", "Enforce")
    git(checkout, "rm", "clusters/network/inventory/sw1.yaml", "clusters/network/configs/sw1.yaml")
    git(checkout, "commit", "-m", "Remove")
    assert checkout.run("verify").code == 0


def test_a_second_run_adds_devices_and_leaves_edits_uncommitted(checkout, switches):
    first = switches.add("sw1")
    onboard(checkout, first)
    (name,) = git(checkout, "grep", "-l", "name: users", "data").split()
    checkout.edit(name, "name: users", "name: staff")
    onboard(checkout, first, switches.add("sw2"))
    assert git(checkout, "status", "--porcelain").split() == ["M", name]
    assert "staff" not in git(checkout, "log", "--patch")
    assert checkout.run("verify").code == 0
    assert set(onboard(checkout)) == {"sw1", "sw2"}
    assert git(checkout, "rev-list", "--count", "HEAD") == "2"


def test_existing_data_is_kept_and_lists_the_devices(checkout, switches):
    text = OWN_DATA.format(switches.add("sw1").partition("=")[2])
    checkout.write({"data/ours.nac.yaml": text, "notes.txt": "not for Git"})
    assert onboard(checkout)["sw1"]["importedPercent"] is None
    assert checkout.read_files("data") == {"data/ours.nac.yaml": text}
    assert git(checkout, "status", "--porcelain") == "?? notes.txt"
    assert checkout.check() == []


def test_a_password_in_an_applet_of_the_switch_is_not_committed(checkout, switches):
    listed = switches.add("sw1")
    variable = "<environment><name>_ftp_password</name><value>Example-Pass-3</value></environment>"
    switches.by_name["sw1"].edit(
        f'<event><manager xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-eem">{variable}</manager></event>'
    )
    done = checkout.run(*SCRIPT, "-o", "json", listed)
    assert "_ftp_password" in done.out
    assert "Example-Pass" not in done.out + done.err + git(checkout, "log", "--patch")


def test_a_password_in_an_alias_of_uncommitted_data_stops_the_run(checkout, switches):
    alias = "exec_aliases: [{name: rescue, command: username rescue secret tulip}]"
    text = OWN_DATA.format(switches.add("sw1").partition("=")[2]).replace("hostname: x", alias)
    checkout.write({"data/ours.nac.yaml": text})
    done = checkout.run(*SCRIPT)
    assert (done.code, "tulip" in done.out + done.err, (checkout.root / ".git").exists()) == (1, False, False)


def test_an_inventory_beside_the_data_is_not_taken_for_a_manifest(checkout, switches):
    port = switches.add("sw1").rpartition(":")[2]
    checkout.write({"hosts.yml": "all:\n  hosts:\n    sw1: {ansible_host: 127.0.0.1}\n"})
    assert onboard(checkout, "--inventory", "hosts.yml", "--port", port)["sw1"]["error"] is None
    assert checkout.check() == []


def test_a_repository_of_init_gets_its_rules_in_an_earlier_commit(checkout, switches):
    assert checkout.run("init").code == 0
    onboard(checkout, switches.add("sw1"))
    assert git(checkout, "rev-list", "--count", "HEAD") == "3"
    assert checkout.run("verify").code == 0
    assert "namespace: gitops" in (checkout.root / "inventory/sw1.yaml").read_text()


@pytest.mark.parametrize("has_policy", [False, True])
def test_the_policy_lets_its_only_admin_plan_and_approve_a_rollout(checkout, switches, has_policy):
    if has_policy:
        checkout.run("init")
    onboard(checkout, switches.add("sw1"))

    policy = load_policy((checkout.root / POLICY_PATH).read_bytes(), path=POLICY_PATH)
    rollout = GroupKind.parse("IOSXESoftwareRollout.ops.cisco.vk")
    for verb in ("plan", "approve", "control"):
        rule = policy.find_rule(path="clusters/network/rollouts/first.yaml", verb=verb, kind=rollout)
        assert (rule.roles, rule.is_distinct(verb)) == (("policy-admin",), False)


def test_nothing_is_committed_that_would_be_enforced(checkout, switches):
    checkout.write({"data/ours.nac.yaml": OWN_DATA.format(switches.add("sw1").partition("=")[2])})
    checkout.run("nac", "resolve", ".", "--write", "site/configs", "-n", "net", "--drift-policy", "revert")
    done = checkout.run(*SCRIPT)
    assert (done.code, "sw1" in done.err.partition("error")[2], (checkout.root / ".git").exists()) == (1, True, False)


def test_a_wrong_password_is_tried_once(checkout, switches, logins, monkeypatch):
    monkeypatch.setenv(PASSWORD_VARIABLE, "mistyped")
    done = checkout.run(*SCRIPT, *(switches.add(f"sw{number}") for number in range(4)))
    assert_refused(checkout, done, ErrorCode.DEVICE_CREDENTIAL_REFUSED)
    assert (logins, "mistyped" in done.err) == (["mistyped"], False)


def test_a_password_that_only_the_first_switch_knows_is_not_tried_everywhere(checkout, switches, logins):
    with SwitchServer(password="another") as server:
        others = ListedSwitches(server)
        found = onboard(checkout, switches.add("first"), *(others.add(f"sw{number}") for number in range(8)))
    assert [name for name, device in found.items() if device["error"] is None] == ["first"]
    accepted = 2  # by NETCONF and the command line of the first switch
    assert len(logins) - accepted <= 3


def test_a_changed_host_key_stops_the_run_before_any_password(checkout, switches, logins, tmp_path):
    (tmp_path / "known_hosts").write_bytes(SwitchServer().build_credentials()["known_hosts"])
    done = checkout.run(*SCRIPT, "--known-hosts", str(tmp_path / "known_hosts"), switches.add("sw1"))
    assert_refused(checkout, done, ErrorCode.DEVICE_HOST_KEY_REFUSED)
    assert logins == []


def test_one_chassis_under_two_addresses_is_refused(checkout, switches):
    done = checkout.run(*SCRIPT, switches.add("sw1", serial="FOC1"), switches.add("sw2", serial="foc1"))
    assert_refused(checkout, done, ErrorCode.DUPLICATE_IDENTITY)


@pytest.mark.parametrize("clash", ["address", "name", "chassis"])
def test_a_second_run_refuses_a_clash_with_an_onboarded_device(checkout, switches, clash):
    first = switches.add("sw1")
    commit = json.loads(checkout.run(*SCRIPT, "-o", "json", first).out)["commit"]
    again = {
        "address": first.replace("sw1", "sw2"),
        "name": switches.add("sw2").replace("sw2", "sw1"),
        "chassis": switches.add("sw3", serial="FOC-sw1"),
    }
    assert ErrorCode.DUPLICATE_IDENTITY.label in checkout.run(*SCRIPT, again[clash]).err
    assert (git(checkout, "rev-parse", "HEAD"), git(checkout, "status", "--porcelain")) == (commit, "")


def test_a_failed_signature_leaves_the_directory_empty(checkout, switches, tmp_path):
    (tmp_path / "gitconfig").write_text('[gpg "ssh"]\nprogram = false\n')
    assert_refused(checkout, checkout.run(*SCRIPT, switches.add("sw1")), ErrorCode.USAGE)


@pytest.mark.parametrize(("answers", "sent"), [([False], []), ([True, False], [PASSWORD] * 2)])
def test_a_terminal_confirms_the_host_keys_first_and_the_changes_last(
    checkout, switches, logins, monkeypatch, answers, sent
):
    def confirm(*_, **__):
        if not answers.pop(0):
            raise click.Abort

    monkeypatch.setattr("sys.stdin.isatty", lambda: True)
    monkeypatch.setattr(click, "confirm", confirm)
    listed = switches.add("sw1")
    (checkout.root.parent / ".ssh/known_hosts").unlink()
    assert run(["onboard", "-u", "automation", listed]) == 130
    assert (answers, logins, list(checkout.root.iterdir())) == ([], sent, [])


def test_the_password_can_come_from_stdin_as_windows_writes_it(checkout, switches, monkeypatch):
    monkeypatch.delenv(PASSWORD_VARIABLE)
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(f"{PASSWORD}\r\n".encode("utf-8-sig"))))
    assert onboard(checkout, "--password-file", "-", switches.add("sw1"))["sw1"]["error"] is None


@pytest.mark.parametrize("existing", ["", "forge"])
def test_the_url_of_the_cluster_becomes_the_remote_of_a_checkout_without_one(existing, tmp_path, checkout):
    remote = tmp_path / "remote.git"
    git(checkout, "init", "--quiet", "--bare", str(remote))
    assert checkout.run("init").code == 0
    if existing:
        git(checkout, "remote", "add", existing, "https://git.example.net/network.git")
    push_branch(UserRepository(checkout.root, "main", ""), remote.as_uri())
    assert run_git("rev-parse", "main", directory=remote) == git(checkout, "rev-parse", "HEAD")
    assert git(checkout, "remote") == (existing or "origin")
    assert git(checkout, "branch", "--format=%(upstream:short)") == ("" if existing else "origin/main")


def add_router(switches, name):
    router = switches.by_name[name] = SimulatedRouter(name, serial=f"FOC-{name}")
    router.edit(a_config(an_interface("GigabitEthernet0/0/0/0", more="<mtu>9014</mtu>")))
    return switches.serve(router)


def read_document(checkout, path):
    return yaml.safe_load((checkout.root / path).read_text())


@pytest.mark.parametrize("is_later", [False, True])
def test_a_router_is_recognized_and_its_data_would_change_nothing(checkout, switches, is_later):
    listed = switches.add("sw1"), add_router(switches, "r1")
    if is_later:
        onboard(checkout, listed[0])
    found = onboard(checkout, *listed)["r1"]
    assert read_document(checkout, "clusters/network/inventory/r1.yaml")["metadata"]["annotations"] == {
        ANNOTATION_MODEL: "8808"
    }
    assert (found["release"], found["serial"], found["importedPercent"], found["missingCommands"]) == (
        "24.4.2",
        "FOC-r1",
        100,
        [],
    )
    assert [read_document(checkout, f"{INVENTORY}/{name}.yaml")["spec"]["driver"] for name in ("sw1", "r1")] == [
        "XE",
        "XR",
    ]
    config = read_document(checkout, f"{CONFIGS}/r1.yaml")
    assert config["kind"] == "IOSXRConfig"
    assert list(ManagedRouter(switches.by_name["r1"]).plan(config["spec"]["source"]["inline"]).changes) == []
    assert switches.list_requests() == {"get-config", "get", "close-session"}
    assert checkout.check() == []
    checkout.edit(f"{CONFIGS}/r1.yaml", "driftPolicy: report", "driftPolicy: revert")
    git(checkout, "commit", "-am", "Enforce")
    assert checkout.run("verify").code == 0


def test_two_projects_list_their_devices_and_get_the_new_ones(checkout, switches):
    for product, (name, _, host) in {
        "iosxe": switches.add("sw1").partition("="),
        "iosxr": add_router(switches, "r1").partition("="),
    }.items():
        data = {product: {"devices": [{"name": name, "host": host, "protocol": "netconf"}]}}
        checkout.write({f"{product}/data/devices.yaml": yaml.safe_dump(data)})
    assert {name: item["error"] for name, item in onboard(checkout).items()} == {"sw1": None, "r1": None}
    onboard(checkout, add_router(switches, "r2"))
    assert [device.name for device in load_project(Path("iosxr")).devices] == ["r1", "r2"]
    assert checkout.check() == []


def test_a_router_whose_data_is_for_a_switch_is_left_out(checkout, switches):
    checkout.write({"data/devices.yaml": "iosxe: {devices: [{name: r1}]}"})
    assert onboard(checkout, add_router(switches, "r1"))["r1"]["error"]["reason"] == "Usage"
    assert not (checkout.root / "clusters").exists()


def test_a_saved_reply_is_imported_and_what_no_table_has_is_listed(checkout):
    router = SimulatedRouter("r1")
    reply = etree.Element("rpc-reply")
    reply.append(data := router.read())
    etree.SubElement(data.find("{*}hostname"), "{urn:example}motto").text = "up"
    checkout.write({"reply.xml": etree.tostring(reply).decode()})
    done = checkout.run(
        "nac", "import", "--device", "r1", "--from-xml", "reply.xml", "--write", "data/r1.yaml", "-o", "json"
    )
    assert json.loads(done.out)["coverage"]["leftOut"] == ["hostname motto up"]
    (device,) = load_project(Path()).devices
    assert (device.kind, list(ManagedRouter(SimulatedRouter("r1")).plan(device.configuration).changes)) == (
        "IOSXRConfig",
        [],
    )


def test_a_switch_behind_the_jump_host_of_an_inventory_is_not_contacted_directly(checkout, switches, logins, tmp_path):
    port = switches.add("sw1").rpartition(":")[2]
    host = f"sw1 ansible_host=127.0.0.1 ansible_port={port} ansible_connection=netconf"
    (tmp_path / "hosts.ini").write_text(f"{host} ansible_ssh_common_args='-J ops@127.0.0.1:2222'\n")
    done = checkout.run(*SCRIPT, "--inventory", str(tmp_path / "hosts.ini"))
    assert (done.code, logins, "--jump-host ops@127.0.0.1:2222" in done.out + done.err) == (1, [], True)


@pytest.mark.parametrize("has_own_rule", [False, True])
def test_a_first_router_gets_the_rules_of_the_switches_with_their_conditions(
    checkout, switches, tmp_path, has_own_rule
):
    onboard(checkout, switches.add("sw1"))
    switch, router = (f"{kind}.config.cisco.vk" for kind in ("IOSXEConfig", "IOSXRConfig"))
    policy = yaml.safe_load((checkout.root / POLICY_PATH).read_text().replace(str(ANY_DEVICE_CONFIG), switch))
    policy["people"].append({"name": "second", "keys": [{"ssh": ssh_line(SshKey.generate(tmp_path, name="second"))}]})
    policy["roles"]["network"] = [person["name"] for person in policy["people"]]
    strict = {"verbs": ["enforce", "delete"], "roles": ["network"], "threshold": 2, "distinctFromAuthor": True}
    policy["rules"].insert(0, {"kinds": [switch], **strict})
    policy["rules"][-3]["verbs"].remove("enforce")
    if has_own_rule:
        policy["rules"].insert(0, {"kinds": [router], "verbs": ["delete"], "roles": ["policy-admin"]})
    checkout.write({POLICY_PATH: yaml.safe_dump(policy)})
    git(checkout, "commit", "-am", "Ask for two people")
    onboard(checkout, add_router(switches, "r1"))
    written = load_policy((checkout.root / POLICY_PATH).read_bytes())
    rules = [
        written.find_rule(path=f"{CONFIGS}/r1.yaml", verb=verb, kind=GroupKind.parse(router))
        for verb in strict["verbs"]
    ]
    two_people = (("network",), 2, True)
    assert [(rule.roles, rule.threshold, rule.distinct) for rule in rules] == [
        two_people,
        (("policy-admin",), 1, None) if has_own_rule else two_people,
    ]
