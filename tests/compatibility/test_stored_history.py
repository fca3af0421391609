"""The history that b8f181e3c packed and indexed is read and searched (see README.md).

The port of sw1 is in VLAN 10, which was renamed in each of 22 entries. The port of sw2 is in VLAN 20.
"""

import pytest

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history.queries import search_configurations
from gitops_ctl.devices.config.history.repository import DIRECTORY_NAME, HistoryRepository
from gitops_ctl.devices.config.history.search import read_latest
from gitops_ctl.devices.drivers.iosxe.config.driver import CONFIG_DRIVER
from tests.compatibility.releases import FIXTURES, extract_archive, read_json

STATE = FIXTURES / "b8f181e3c" / "state" / "history"
STORED = read_json(STATE / "stored.json")
DEVICES = [NamespacedName("net", "sw1"), NamespacedName("net", "sw2")]
PORT = "interface GigabitEthernet1/0/1"
MATCHES = [("sw1", (PORT, "switchport access vlan 10")), ("sw2", (PORT, "switchport access vlan 20"))]


@pytest.fixture
def history(tmp_path):
    return HistoryRepository(extract_archive(STATE / "history.tar.xz", tmp_path) / DIRECTORY_NAME)


def use_listing_rules(monkeypatch, digest):
    """Set the digest of the tables and the code, which decides whether an index is current."""
    monkeypatch.setattr(type(CONFIG_DRIVER), "digest_listing_rules", staticmethod(lambda: digest))


def search(history, text):
    answer = search_configurations(history, DEVICES, text)
    assert answer.gaps == ()
    return [(match.device.name, match.path) for match in answer.matches]


def read_indexes(history):
    return [history.path.joinpath("search-index", *device).read_bytes() for device in DEVICES]


def list_pending(history):
    """Return the devices whose index has to be built."""
    return [device for device, entry in read_latest(history, DEVICES, lambda: False) if entry.is_pending]


def test_the_stored_index_answers_a_search(history, monkeypatch):
    use_listing_rules(monkeypatch, STORED["listingRules"])
    before = read_indexes(history)

    assert list_pending(history) == []
    assert search(history, "sw acc vlan") == MATCHES
    assert search(history, "vlan-list 10 name") == [("sw1", ("vlan 10", "name users-21"))]
    assert read_indexes(history) == before


@pytest.mark.ci
def test_an_index_of_other_tables_is_replaced_and_gives_the_same_answer(history, monkeypatch):
    use_listing_rules(monkeypatch, "of a later release")

    assert list_pending(history) == DEVICES
    assert search(history, "sw acc vlan") == MATCHES
    assert list_pending(history) == []


def test_packed_entries_are_read_in_full_and_stay_in_their_pack(history):
    packs = sorted(history.path.glob("objects/pack/*"))
    assert [path.suffix for path in packs] == [".idx", ".pack"]

    entries = history.list_entries(DEVICES[0])[::-1]
    assert [entry.id for entry in entries] == STORED["entries"]["sw1"]
    for number, entry in enumerate(entries):
        assert f"<name>users-{number}</name>" in history.read_content(entry).decode()

    assert list(history.pack()) == DEVICES
    assert sorted(history.path.glob("objects/pack/*")) == packs


def test_the_notes_for_a_repair_are_read(history):
    assert (history.list_damaged(), history.list_outdated()) == ([DEVICES[1]], {"sw2"})
