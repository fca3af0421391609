"""`device replace` with a spare that has a configuration, an identity and a release of its own."""

import json
import re

import pytest

from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tests.support.devices.config.history import record_state
from tests.support.devices.config.onboarded import OWN_FILE, REPLACE, VALUES, read_configuration, refuse, run_onboarded

pytestmark = pytest.mark.slow


@pytest.fixture
def network(tmp_path, monkeypatch, capsys):
    for key, value in VALUES.items():
        monkeypatch.setenv(key, value)
    with run_onboarded(tmp_path, monkeypatch, capsys) as made:
        yield made


def declare(network, line):
    network.checkout.edit(OWN_FILE, "      configuration:\n", f"      configuration:\n        {line}\n")
    network.run("commit", "--yes")


def serve_spare(network, release):
    spare = SimulatedSwitch("spare", serial="NEW2", release=release)
    spare.edit("<username><name>bench</name><privilege>15</privilege></username>")
    return "--address", f"127.0.0.1:{network.server.add(spare).port}"


def test_the_spare_keeps_its_serial_number_and_its_leftovers_are_named(network):
    declare(network, "license: {udi_sn: OLD2}")
    done = network.run(*REPLACE, *serve_spare(network, "17.15"))
    assert read_configuration(network, "access-2")["license"] == {"udi_sn": "NEW2"}
    assert "username bench privilege 15" in done.out


def test_a_release_that_cannot_take_the_first_write_is_refused_before_the_commit(network):
    declare(network, "cdp: {run: true}")
    assert "/cdp/run" in refuse(network, *REPLACE, *serve_spare(network, "17.3")).err
    network.run(*REPLACE, *serve_spare(network, "17.9"))


def test_half_of_a_command_is_refused_until_it_leaves_the_data(network, tmp_path):
    half = "ntp: {peers: [{ip: 192.0.2.77}]}"
    declare(network, half)
    peer = (
        '<ntp xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-native"><peer xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-ntp">'
        "<server-list><ip-address>192.0.2.77</ip-address><minpoll>4</minpoll></server-list></peer></ntp>"
    )
    record_state(tmp_path / "history.git", {}, device="network/access-2", unknown=peer)
    command = (*REPLACE, *serve_spare(network, "17.15"), "--history", str(tmp_path / "history.git"))

    assert "minpoll 4" in refuse(network, *command).err

    network.checkout.edit(OWN_FILE, f"        {half}\n", "")
    assert re.search("ntp peer 192.0.2.77 .*minpoll 4", network.run(*command).out)


def test_a_default_with_hidden_exceptions_is_refused_unless_it_is_allowed(network, tmp_path):
    passive = {"routing": {"eigrp_processes": [{"autonomous_system": 7, "passive_interface_default": True}]}}
    declare(network, f"routing: {json.dumps(passive['routing'])}")
    record_state(tmp_path / "history.git", passive, device="network/access-2")
    command = (*REPLACE, *serve_spare(network, "17.15"), "--history", str(tmp_path / "history.git"))

    assert "no passive-interface" in refuse(network, *command).err
    assert re.search("warning: .*no passive-interface", network.run(*command, "--allow-partial").out)


def test_a_default_with_hidden_exceptions_is_not_offered_for_pasting(network, tmp_path):
    passive = {"routing": {"eigrp_processes": [{"autonomous_system": 7, "passive_interface_default": True}]}}
    record_state(tmp_path / "history.git", passive, device="network/access-2")

    done = network.run(*REPLACE, *serve_spare(network, "17.15"), "--history", str(tmp_path / "history.git"))

    assert "! passive-interface default" in done.out
    assert "no passive-interface" in done.out
