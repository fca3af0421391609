"""`nac adopt --missing`."""

import difflib
import json

import pytest

from gitops_ctl.cli.nac import history_source
from gitops_ctl.cli.nac.options import load_project
from gitops_ctl.core.errors import NotFound
from tests.support.devices.config.history import record_state
from tests.support.devices.config.nac_checkout import DEVICES, GROUP

OWN = """\
iosxe:
  devices:
    - name: sw1
      configuration:
        system:
          hostname: sw1  # as on the label
          port_channel: {load_balance: src-ip}
          ip_name_servers: [192.0.2.53]
        aaa:
          usernames:
            - name: operator
              secret: !env OPERATOR_SECRET
        interfaces:
          ethernets:
            # The provider manages this port.
            - {type: GigabitEthernet, id: 1/0/1, managed: false}
    - name: sw2
"""
VLANS = {"vlans": [{"id": 10, "name": "users"}, {"id": 20}]}


@pytest.fixture
def site(checkout, tmp_path):
    checkout.write({DEVICES: OWN})
    checkout.resolve()
    checkout.history = tmp_path / "history.git"
    return checkout


def record(site, device, **configuration):
    record_state(site.history, {"vlan": VLANS, **configuration}, device=f"net/{device}")


def adopt(site, *arguments):
    return site.run("nac", "adopt", "--missing", "--history", site.history, *arguments)


def read_data(site, device):
    return load_project(site.root / "nac").find_device(device).configuration


def test_the_fleet_gets_what_it_lacks_and_keeps_every_line(site):
    named = {"vlans": [{"id": 10, "name": "users", "remote_span": True}, {"id": 20, "name": "voice"}]}
    ftp = {"source_interface_type": "Vlan", "source_interface_id": 10}
    record(site, "sw1", system={"hostname": "by-hand", "ftp": ftp, "enable_password": "tulip"})
    record(site, "sw2", vlan=named)
    group = (site.root / GROUP).read_text()

    preview = adopt(site, "--dry-run")
    assert (site.root / DEVICES).read_text() == OWN
    done = adopt(site)
    assert done.code == 0, done.out + done.err
    assert done.out.splitlines()[:-1] == preview.out.splitlines()[:-1]
    assert all(key in done.out for key in ("ftp.source_interface_id", "enable_password", "remote_span", "voice"))

    system = read_data(site, "sw1")["system"]
    assert (system["hostname"], system["ftp"], system["enable_password"]) == ("sw1", ftp, "(on device)")
    assert sorted(read_data(site, "sw2")["vlan"]["vlans"], key=lambda vlan: vlan["id"]) == named["vlans"]
    edited = (site.root / DEVICES).read_text()
    assert not [line for line in difflib.ndiff(OWN.splitlines(), edited.splitlines()) if line.startswith("-")]
    assert (site.root / GROUP).read_text() == group

    assert adopt(site).code == 0
    assert (site.root / DEVICES).read_text() == edited


@pytest.mark.ci
@pytest.mark.parametrize(
    "configuration",
    [
        {"system": {"port_channel_load_balance": "src-ip"}},
        {"aaa": {"usernames": [{"name": "operator", "secret": "$9$salt$hash", "secret_encryption": "9"}]}},
        {"interfaces": {"ethernets": [{"type": "GigabitEthernet", "id": "1/0/1", "description": "WAN"}]}},
    ],
    ids=["declared by another key", "type of a secret from Git", "unmanaged port"],
)
def test_what_the_data_has_decided_is_not_added(site, configuration):
    record(site, "sw1", **configuration)
    done = adopt(site, "sw1")
    assert (done.code, (site.root / DEVICES).read_text()) == (0, OWN), done.out + done.err


def test_what_is_left_out_is_named_and_the_rest_is_added_on_request(site):
    site.edit(DEVICES, "        aaa:", "        logging: {console: false}\n        aaa:")
    system = {"iox": True, "ip_name_servers": ["192.0.2.53", "192.0.2.54"]}
    record(site, "sw1", system=system, logging={"console_severity": "errors", "userinfo": True})

    files = site.read_files("nac/data")
    assert (adopt(site).code, site.read_files("nac/data")) == (1, files)

    done = adopt(site, "--partial")
    left_out = done.out.partition("Left out:")[2]
    assert done.code == 1
    assert all(name in left_out for name in ("sw2", "system.ip_name_servers", "logging.console_severity")), done.out
    assert read_data(site, "sw1")["logging"] == {"console": False, "userinfo": True}
    assert read_data(site, "sw1")["system"]["iox"] is True


def test_nothing_is_taken_from_a_device_that_was_not_read_again(site, monkeypatch):
    def fail(*_):
        raise NotFound("no worker answers")

    record(site, "sw1", system={"iox": True})
    monkeypatch.setattr(history_source, "list_locations", lambda *_: [str(site.history)])
    monkeypatch.setattr(history_source, "is_cluster_named", lambda _: True)
    monkeypatch.setattr(history_source, "run_with_client", fail)
    done = site.run("nac", "adopt", "--missing", "sw1")
    assert ("GC2006" in done.err, (site.root / DEVICES).read_text()) == (True, OWN)


@pytest.mark.parametrize("arguments", [(), ("--missing", "--since", "2h")])
def test_it_needs_a_device_or_the_flag_alone(checkout, arguments):
    done = checkout.run("nac", "adopt", *arguments)
    assert (bool(done.code), "--missing" in done.err) == (True, True)


def test_the_remarks_above_a_declared_entry_are_adopted(site):
    entry = {"sequence": 10, "action": "deny", "protocol": "udp", "source": {"any": True}, "destination": {"any": True}}
    lists = {"extended": [{"name": "EDGE", "entries": [entry]}]}
    site.write({DEVICES: f"{OWN}      configuration: {json.dumps({'access_lists': lists})}\n"})
    site.resolve()
    entry["remarks"] = ["guests"]
    record_state(site.history, {"vlan": VLANS, "access_lists": lists}, device="net/sw2", release="17.18")

    assert adopt(site, "sw2").code == 0
    assert read_data(site, "sw2")["access_lists"] == lists
