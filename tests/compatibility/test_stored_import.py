"""Data that fb13d45f imported from a switch with commands that got their keys later (see README.md)."""

from copy import deepcopy
from types import SimpleNamespace

import pytest
import yaml
from lxml import etree

from gitops_ctl.cli.nac.options import load_project
from gitops_ctl.devices.config.explain.partial_entries import forecast_partial_entries
from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.data.diff import diff_data
from gitops_ctl.devices.yang.data.tree import build_data_tree
from gitops_ctl.devices.yang.partial.losses import guard_plan
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership, encode_ownership
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tables.engine import render_configuration
from tests.compatibility.releases import FIXTURES, read_json
from tests.support.devices.config.history import record_state
from tests.support.devices.config.nac_checkout import NacCheckout

pytestmark = pytest.mark.ci

STATE = FIXTURES / "fb13d45f" / "state" / "import"
STORED = read_json(STATE / "stored.json")
RUNNING = (STATE / "running.xml").read_text()
DATA = (STATE / "sw1.nac.yaml").read_text()
LATER_RECORD = read_json(FIXTURES / "b8f181e3c" / "state" / "ownership.json")["withPartialEntries"]
"""The ownership record of that data after b8f181e3c has compared it with the switch."""
PROFILE = Profile("17.15", "C9000")


@pytest.fixture
def data():
    return yaml.safe_load(DATA)["iosxe"]["devices"][0]["configuration"]


@pytest.fixture
def owned():
    return PROFILE.dialect.read_ownership(STORED["imported"])


def parse(running=RUNNING):
    return parse_native(etree.fromstring(running), None, PROFILE)


def plan(data, owned, running=RUNNING):
    desired = render_configuration(data, PROFILE, mask=SecretMask(b"key"))
    return guard_plan(compute_plan(desired, parse(running), owned), PROFILE.dialect.modes)


def get_entries(data):
    return data["access_lists"]["extended"][0]["entries"]


def test_the_new_keys_cause_no_drift(data, owned):
    for record in (Ownership(), owned, plan(data, owned).ownership):
        assert plan(data, record).changes == ()


def test_a_waiting_change_keeps_its_digest(data, owned):
    data["system"]["hostname"] = "renamed"
    assert plan(data, owned).digest == STORED["renameDigest"]


def test_an_entry_is_not_moved_without_the_word_that_its_data_lacks(data, owned):
    get_entries(data)[0]["sequence"] = 5
    assert [loss.words for loss in plan(data, owned).losses] == ["dst-neq 443"]


def test_a_word_that_is_added_to_a_whole_entry_is_drift(data, owned):
    by_hand = RUNNING.replace("udp</protocol>", "udp</protocol><time-range>OPEN</time-range>")
    (change,) = plan(data, plan(data, owned).ownership, by_hand).changes
    assert "[sequence=30]" in change.path


def test_a_stored_record_tells_which_entries_are_whole(data):
    owned = PROFILE.dialect.read_ownership(LATER_RECORD)
    assert plan(data, owned).changes == ()

    by_hand = RUNNING.replace("udp</protocol>", "udp</protocol><time-range>OPEN</time-range>")
    (change,) = plan(data, owned, by_hand).changes
    assert "[sequence=30]" in change.path


def test_a_stored_record_keeps_a_lost_entry_from_being_written_without_its_words(data):
    running = etree.fromstring(RUNNING)
    entry = running.find(".//{*}access-list-seq-rule")
    entry.getparent().remove(entry)

    losses = plan(data, PROFILE.dialect.read_ownership(LATER_RECORD), etree.tostring(running)).losses
    assert [loss.words for loss in losses] == ["dst-neq 443"]


def test_a_word_that_has_no_key_yet_is_no_drift_once_it_gets_one(data, owned):
    without_key = RUNNING.replace("udp</protocol>", "udp</protocol><future>OPEN</future>")
    with_key = without_key.replace("future>", "time-range>")
    assert plan(data, plan(data, owned, without_key).ownership, with_key).changes == ()


def test_the_new_keys_of_a_port_cause_no_drift(data, owned):
    module = 'xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-'
    settings = f'<duplex {module}ethernet">full</duplex><power {module}power"><inline><never/></inline></power>'
    running = RUNNING.replace("<storm-control>", f"{settings}<storm-control>")
    running = running.replace("</mode>", f'</mode><port-security-conf {module}switch"/>')

    assert import_resolvable(parse(running), PROFILE).unmapped == ("/version",)
    assert plan(data, owned, running).changes == ()


def test_an_entry_from_git_is_removed_with_what_the_device_has_added(data):
    created = PROFILE.dialect.read_ownership(STORED["created"])
    kept = plan({key: data[key] for key in ("ntp", "policy")}, created).ownership
    removal = plan({}, kept)
    assert removal.retained == ()
    assert {change.steps[0] for change in removal.changes} == {"ntp", "policy"}


def test_commit_predicts_no_stop_for_the_word_that_the_device_has(data, owned):
    completed = deepcopy(data)
    get_entries(completed)[1]["time_range"] = "OPEN"
    old, new = (SimpleNamespace(configuration=item, secrets={}, profile=PROFILE) for item in (data, completed))
    changes = plan(completed, owned, RUNNING.replace("<time-range>OPEN</time-range>", "")).changes

    forecast = forecast_partial_entries(old, new, changes, encode_ownership(plan(data, owned).ownership))
    assert (len(changes), forecast.losses) == (1, ())


def test_adopting_gives_the_data_of_a_new_import_and_writes_nothing(data, owned, tmp_path, capsys):
    history = tmp_path / "history.git"
    content = "".join(RUNNING.splitlines()[1:-1])
    record_state(history, {}, unknown=content, release="17.15", platform="C9000")
    checkout = NacCheckout(tmp_path / "checkout", capsys)
    checkout.write({"data/sw1.nac.yaml": DATA})

    done = checkout.run("nac", "adopt", "--missing", "--history", history, "--project", checkout.root / "data")
    assert done.code == 0, done.out + done.err
    adopted = load_project(checkout.root / "data").find_device("sw1").configuration
    imported = import_resolvable(parse(), PROFILE)
    assert imported.unmapped == ("/version",)
    trees = [build_data_tree(PROFILE.dialect.tables, item) for item in (adopted, imported.configuration)]
    assert list(diff_data(*trees)) == []

    after = plan(adopted, plan(data, owned).ownership)
    assert (after.changes, after.ownership.partial) == ((), ())

    del get_entries(adopted)[1]["time_range"]
    edit = plan(adopted, after.ownership)
    assert (len(edit.changes), edit.losses) == (1, ())
