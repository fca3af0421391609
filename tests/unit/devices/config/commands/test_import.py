"""`nac import` from a simulated switch and from a file."""

import base64

import pytest

from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.cli.nac.options import load_project
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.documents.nac.model import KEPT_SECRET
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import NATIVE, SimulatedSwitch
from tests.support.cluster.listed_cluster import listed_cluster
from tests.support.devices.config.engine import render_configuration
from tests.support.devices.config.nac_checkout import DEVICES

pytestmark = pytest.mark.ci

PASSWORD = "login-password"
VLAN = f'<vlan><vlan-list xmlns="{NATIVE.replace("native", "vlan")}"><id>10</id><name>no</name></vlan-list></vlan>'
USER = "<username><name>operator</name><secret><encryption>9</encryption><secret>tr0ub4dor</secret></secret></username>"
XML = f'<native xmlns="{NATIVE}">{VLAN}{USER}<unheard-of/></native>'


@pytest.fixture
def switch():
    made = SimulatedSwitch("core")
    made.edit(VLAN + USER)
    return made


@pytest.fixture
def server():
    with SwitchServer(password=PASSWORD) as made:
        yield made


@pytest.fixture
def direct_arguments(server, switch, tmp_path, monkeypatch):
    """The arguments that reach the switch without a cluster."""
    monkeypatch.setenv(PASSWORD_VARIABLE, PASSWORD)
    (tmp_path / "known_hosts").write_bytes(server.build_credentials()["known_hosts"])
    options = {"--address": "127.0.0.1", "--port": server.add(switch).port, "--username": server.username}
    options |= {"--known-hosts": tmp_path / "known_hosts", "--write": "imported/core.nac.yaml"}
    return ("nac", "import", "--device", "core", *(f"{name}={value}" for name, value in options.items()))


def test_an_import_resolves_to_an_empty_plan_and_copies_no_secret(checkout, switch, direct_arguments):
    done = checkout.run(*direct_arguments)
    assert done.code == 0, done.err
    text = (checkout.root / "imported/core.nac.yaml").read_text()
    assert "tr0ub4dor" not in text + done.out + done.err
    assert set(switch.requests) == {"get-config", "close-session"}
    (device,) = load_project(checkout.root / "imported").devices
    assert device.configuration["vlan"] == {"vlans": [{"id": 10, "name": "no"}]}
    assert (device.configuration["aaa"]["usernames"][0]["secret"], device.secrets) == (KEPT_SECRET, ())
    plan = compute_plan(render_configuration(device.configuration), parse_native(switch.read()), Ownership())
    assert (plan.changes, plan.missing_secrets) == ((), ())


@pytest.mark.parametrize("label", ["HostKeysInvalid", "DeviceHostKeyRefused"])
def test_a_host_key_that_is_not_pinned_gets_no_request(checkout, switch, direct_arguments, tmp_path, label):
    with SwitchServer() as other:
        pinned = other.build_credentials()["known_hosts"]
    (tmp_path / "known_hosts").write_bytes(b"" if label == "HostKeysInvalid" else pinned)
    done = checkout.run(*direct_arguments)
    assert (done.code, list(switch.requests)) == (1, [])
    assert next(code for code in ErrorCode if code.reason == label).label in done.err
    assert not (checkout.root / "imported").exists()


def test_without_a_terminal_the_password_must_be_in_the_environment(checkout, direct_arguments, monkeypatch):
    monkeypatch.delenv(PASSWORD_VARIABLE)
    done = checkout.run(*direct_arguments)
    assert done.code == 1
    assert PASSWORD_VARIABLE in done.err


def test_access_comes_from_the_cisco_device_and_its_secret(checkout, server, switch, tmp_path):
    spec = {"address": "127.0.0.1", "netconfPort": server.add(switch).port, "credentialSecretRef": {"name": "login"}}
    data = {key: base64.b64encode(value).decode() for key, value in server.build_credentials().items()}
    reads = {
        "/apis/cisco.vk/v1alpha1/namespaces/net/ciscodevices/core": {"metadata": {"name": "core"}, "spec": spec},
        "/api/v1/namespaces/net/secrets/login": {"metadata": {"name": "login"}, "data": data},
    }
    with listed_cluster(tmp_path, {}, reads=reads) as kubeconfig:
        done = checkout.run(
            "nac",
            "import",
            "--device",
            "CORE",
            "-n",
            "net",
            "--kubeconfig",
            str(kubeconfig),
            "--env-secrets",
            "-o",
            "json",
        )
    assert done.json["configuration"]["system"]["hostname"] == "core"
    assert done.json["secrets"] == [{"pointer": "/aaa/usernames/0/secret", "key": "CORE_AAA_USERNAMES_0_SECRET"}]


@pytest.mark.parametrize(
    "content",
    [
        XML.encode(),
        f'\n<?xml version="1.0"?>\r\n<rpc-reply><data>{XML}</data></rpc-reply>\r\n]]>]]>\r\n'.encode(),
        XML.encode("utf-8-sig"),
        XML.encode("utf-16"),
    ],
    ids=["bare", "copied reply", "bom", "utf-16"],
)
def test_a_file_is_imported_and_what_no_table_covers_is_listed(checkout, content):
    (checkout.root / "saved.xml").write_bytes(content)
    result = checkout.run("nac", "import", "--device", "core", "--from-xml", "saved.xml", "-o", "json").json
    assert (sorted(result["configuration"]), result["unmapped"]) == (["aaa", "vlan"], ["/unheard-of"])


@pytest.mark.parametrize(
    "content",
    [
        "hostname core\n",
        "<config/>",
        f"<all>{XML}{XML}</all>",
        f'<!DOCTYPE a [<!ENTITY b "c">]>{XML}',
        XML.replace("4d", "&"),
    ],
    ids=["cli", "no native", "two devices", "doctype", "broken secret"],
)
def test_another_file_is_refused_by_name(checkout, content):
    checkout.write({"saved.xml": content})
    done = checkout.run("nac", "import", "--device", "core", "--from-xml", "saved.xml")
    assert (done.code, done.out) == (1, "")
    assert "place: saved.xml" in done.err
    assert "tr0ub" not in done.err


def test_text_of_a_device_is_never_evaluated_as_a_template(checkout):
    loopback = "<Loopback><name>0</name><description>${1 + 1}</description></Loopback>"
    remark = "<sequence>10</sequence><remark>&lt;&lt;temporary&gt;&gt;</remark>"
    acl = f'<extended xmlns="{NATIVE.replace("native", "acl")}"><name>a</name><access-list-seq-rule>{remark}</access-list-seq-rule></extended>'
    content = f"<interface>{loopback}</interface><ip><access-list>{acl}</access-list></ip>"
    checkout.write({"saved.xml": f'<native xmlns="{NATIVE}">{content}</native>'})
    done = checkout.run("nac", "import", "--device", "core", "--from-xml", "saved.xml", "--write", "imported/a.yaml")
    assert "description ${1 + 1}" in done.err
    (device,) = load_project(checkout.root / "imported").devices
    assert device.configuration == {
        "access_lists": {"extended": [{"name": "a"}]},
        "interfaces": {"loopbacks": [{"id": 0}]},
    }


def test_an_existing_file_is_replaced_only_by_force(checkout):
    checkout.write({"saved.xml": XML, "core.yaml": "mine"})
    arguments = ("nac", "import", "--device", "core", "--from-xml", "saved.xml", "--write", "core.yaml")
    assert checkout.run(*arguments).code == 1
    assert (checkout.root / "core.yaml").read_text() == "mine"
    assert checkout.run(*arguments, "--force").code == 0
    assert (checkout.root / "core.yaml").read_text().startswith("iosxe:")


@pytest.mark.parametrize(("policy", "is_refused"), [("revert", True), ("report", False)])
def test_a_second_import_does_not_delete_a_partial_entry_from_an_enforced_device(checkout, policy, is_refused):
    half = "iosxe: {devices: [{name: sw1, configuration: {ntp: {servers: [{ip: 192.0.2.1}]}}}, {name: sw2}]}"
    entry = "<server-list><ip-address>192.0.2.1</ip-address><minpoll>4</minpoll></server-list>"
    ntp = f'<ntp><server xmlns="{NATIVE.replace("native", "ntp")}">{entry}</server></ntp>'
    checkout.write({DEVICES: half, "saved.xml": f'<native xmlns="{NATIVE}">{ntp}</native>'})
    checkout.resolve("--drift-policy", policy)

    done = checkout.run("nac", "import", "--device", "sw1", "--from-xml", "saved.xml", "--write", DEVICES, "--force")

    assert (ErrorCode.USAGE.label in done.err, (checkout.root / DEVICES).read_text() == half) == (
        is_refused,
        is_refused,
    )
