"""The declared release and platform in `check`, `nac diff`, `nac render` and `nac import`."""

import json

import pytest

from gitops_ctl.cli.nac.options import load_project
from gitops_ctl.documents.nac.writer import format_yaml
from gitops_ctl.lab.simulators.iosxe.switch import NATIVE
from tests.support.devices.config.history import record_state
from tests.support.devices.config.nac_checkout import DEVICES, GROUP, build_config

pytestmark = pytest.mark.ci

INVALID = "configuration-invalid"


def declare(checkout, profile):
    """Declare a profile for the group, in line 6 of its file."""
    checkout.edit(GROUP, "name: access\n", f"name: access\n      yang_profile: {profile}\n")


def configure(checkout, text):
    """Configure sw2, in line 10 of its file."""
    checkout.edit(DEVICES, "name: sw2\n", f"name: sw2\n      configuration: {text}\n")


def test_a_key_of_a_newer_release_is_an_error_at_its_line(resolved):
    configure(resolved, "{logging: {count: true}}")
    declare(resolved, '{release: "17.12"}')
    assert resolved.check() == [(INVALID, "error", DEVICES, 10)]
    assert resolved.run("nac", "diff").code == 1

    resolved.edit(DEVICES, "name: sw2\n", 'name: sw2\n      yang_profile: {release: "17.15"}\n')
    resolved.resolve()
    assert resolved.check() == []
    assert "17.15" in resolved.read_files("site")["site/sw2.yaml"]


def test_an_unknown_release_is_a_warning_at_its_line(checkout):
    declare(checkout, '{release: "17.13", platform: C9000}')
    checkout.resolve()
    assert checkout.check() == [(INVALID, "warning", GROUP, 6)]


@pytest.mark.parametrize(
    ("platform", "more", "is_named"),
    [("C9000", "", True), ("C9000", "switchport: {enable: false}", False), ("ISR", "", False)],
)
def test_an_address_on_a_default_switch_port_is_a_warning(checkout, platform, more, is_named):
    address = "ipv4: {address: 192.0.2.1, address_mask: 255.255.255.0}"
    configure(checkout, f"{{interfaces: {{ethernets: [{{type: GigabitEthernet, id: 1/0/1, {address}, {more}}}]}}}}")
    declare(checkout, f'{{release: "17.15", platform: {platform}}}')
    checkout.resolve()
    assert checkout.check() == [(INVALID, "warning", DEVICES, 10)] * is_named


@pytest.mark.parametrize("profile", ["{release: 17}", "{release: latest}", "{platform: C9300}", "{version: x}"])
def test_a_bad_profile_is_one_error(checkout, profile):
    declare(checkout, profile)
    assert checkout.check() == [("nac-data-invalid", "error", GROUP, 6)]


def test_an_object_declares_its_profile_in_the_spec(resolved):
    text = format_yaml(
        build_config({"udld": {"enable": True}}, name="r1", device="r1", yangProfile={"platform": "ISR"})
    )
    resolved.write({"own/r1.yaml": text})
    line = next(number for number, line in enumerate(text.splitlines(), 1) if "enable" in line)
    assert resolved.check("own") == [(INVALID, "error", "own/r1.yaml", line)]


def test_diff_and_render_show_the_form_of_the_declared_release(resolved):
    configure(resolved, "{logging: {buffered_size: 8192}}")
    declare(resolved, '{release: "17.12"}')
    assert "+ /logging/buffered/size-value" in resolved.run("nac", "diff", "-o", "yang").out
    assert "buffered-config" not in resolved.run("nac", "render", "nac", "--device", "sw2").out
    assert "buffered-config" in resolved.run("nac", "render", "nac", "--device", "sw2", "--release", "17.18").out


def test_an_import_reads_and_declares_the_release_of_the_device(checkout, tmp_path):
    logging = "<logging><buffered><size-value>8192</size-value></buffered></logging>"
    (tmp_path / "core.xml").write_text(f'<native xmlns="{NATIVE}"><version>17.10</version>{logging}</native>')
    source = ("--from-xml", str(tmp_path / "core.xml"), "--platform", "ISR")
    assert checkout.run("nac", "import", "--device", "core", *source, "--write", "imported/core.nac.yaml").code == 0
    (device,) = load_project(checkout.root / "imported").devices
    assert device.declared_profile == {"platform": "ISR", "release": "17.10"}
    assert device.configuration == {"logging": {"buffered_size": 8192}}


EXCEPTIONS = "process-id/passive-interface-config"
OSPF = {
    "id": 5,
    "passive_interface_default": True,
    "non_passive_interfaces": [{"interface_type": "Vlan", "interface_id": 905}],
}


def test_the_error_of_a_newer_key_names_the_extra_node_that_allows_it(checkout):
    configure(checkout, json.dumps({"routing": {"ospf_processes": [OSPF]}}))
    declare(checkout, '{release: "17.15"}')
    assert EXCEPTIONS in checkout.run("check").out

    checkout.edit(GROUP, '"17.15"', f'"17.15", extra_nodes: [{EXCEPTIONS}, no/such-node]')
    checkout.resolve()

    assert checkout.check() == [(INVALID, "warning", GROUP, 6)]


@pytest.mark.parametrize("option", [(), ("--missing",)], ids=["a change", "what is missing"])
def test_adopting_a_shown_node_declares_it(checkout, tmp_path, option):
    declare(checkout, '{release: "17.15"}')
    checkout.resolve()
    history = tmp_path / "history.git"
    record_state(history, {}, device="net/sw2", release="17.15")
    record_state(history, {"routing": {"ospf_processes": [OSPF]}}, device="net/sw2", release="17.15")

    done = checkout.run("nac", "adopt", "sw2", "--history", str(history), *option)

    device = load_project(checkout.root / "nac").find_device("sw2")
    assert (done.code, device.declared_profile["extraNodes"]) == (0, [EXCEPTIONS])
    assert device.configuration["routing"] == {"ospf_processes": [OSPF]}
