"""A search matches the words of the lines that it shows."""

import random
import re

import pytest

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history.model import group_matches
from gitops_ctl.devices.config.history.queries import search_configurations
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.config.history.search_text import SearchText, list_spellings
from tests.support.devices.config.history import record_state

SWITCH = NamespacedName("net", "sw1")


def build_port(kind, number, **switchport):
    return {"type": kind, "id": number, "switchport": switchport}


CONFIGURATION = {
    "system": {"hostname": "access-1", "enable_secret": "$9$salt$hash", "enable_secret_type": "9", "http": {"secure_server": True}},
    "vlan": {"vlans": [{"id": 10, "name": "floor-1"}, {"id": 20, "name": "voice"}, {"id": 100, "name": "printers"}]},
    "interfaces": {
        "ethernets": [
            build_port("GigabitEthernet", "1/0/1", mode="access", access_vlan=10, voice_vlan=20),
            build_port("GigabitEthernet", "1/0/3", mode="access", access_vlan=100, voice_vlan=20),
            build_port("GigabitEthernet", "1/0/10", mode="access", access_vlan=20),
            build_port("TenGigabitEthernet", "1/0/1", mode="trunk", trunk_allowed_vlans={"vlans": {"ids": [10, 20]}})
            | {"description": "uplink-to-core"},
        ],
        "port_channels": [{"id": 1, "switchport": {"mode": "access", "access_vlan": 10}}],
        "vlans": [{"id": 100, "ipv4": {"address": "10.20.1.3", "address_mask": "255.255.255.0"}}],
    },
    "access_lists": {
        "standard": [{"name": "7", "entries": [{"sequence": 10, "action": "permit", "host": "10.1.7.20"}]}],
        "extended": [
            {
                "name": "EDGE-IN",
                "entries": [{"sequence": 20, "action": "permit", "protocol": "tcp", "source": {"any": True}, "destination": {"any": True}}],
            }
        ],
    },
}  # fmt: skip


@pytest.fixture(scope="module")
def repository(tmp_path_factory):
    record_state(path := tmp_path_factory.mktemp("history") / "history.git", CONFIGURATION)
    return HistoryRepository(path)


def search(repository, text):
    return group_matches(search_configurations(repository, [SWITCH], text).matches).get(SWITCH, [])


@pytest.mark.parametrize(
    ("text", "count"),
    [
        ("switchport access vlan 10", 2),
        ("switchport access vlan 1", 0),
        ("switchport voice vlan 3", 0),
        ("switchport trunk allowed vlan 20", 1),
        ("switchport trunk allowed vlan 1", 0),
        ("enable secret 9", 1),
        ("enable secret 5", 0),
        ("access-list 7 permit", 1),
        ("access-list 10 permit", 0),
        ("permit ip", 0),
        ("ip http secure-server", 1),
        ("ip http server", 0),
        ("ip address 10", 0),
        ("ip address 10.20", 1),
        ("ip address 20.1", 0),
        ("GigabitEthernet1/0/1 mode", 1),
        ("vlan 100 ip address", 1),
        ("sw acc vl 10", 2),
        ("core", 1),
        ("description core", 1),
        ("access-list in permit", 1),
        ("vlan-list 10", 1),
    ],
)
def test_a_line_is_found_by_its_own_words(repository, text, count):
    assert len(search(repository, text)) == count


@pytest.mark.parametrize("fingerprint", ["5fc3b7eaf34d", "4fc5b7eaf34d", "4fc3b7eaf3d5"])
def test_a_number_is_not_found_in_a_fingerprint(fingerprint):
    text = SearchText("enable secret 5")
    assert text.find_commands(*list_spellings([f"enable secret 9 masked-{fingerprint}"])) == []
    assert text.find_values(f"enable secret secret masked-{fingerprint}") == []


def test_a_number_in_a_line_without_a_command_follows_its_word():
    lines = "router ospf process 1 area 0\nrouter ospf process 2 area 1"
    assert SearchText("area 1 ospf").find_values(lines) == [1]


def has_in_order(text, words):
    """The plain scan: each word is a whole word of the text, or an item of a list."""
    rest = iter(text.replace(",", " ").lower().split())
    return all(word.lower() in rest for word in words)


def draw_query(draw, paths):
    """Return some words of a line, of which one may be replaced by a number or a word of another line."""
    words = draw.choice(paths)[-1].replace(",", " ").split()
    words = [word for word in words if draw.random() < 0.8] or words
    other = draw.choice(
        [str(draw.choice([0, 1, 3, 5, 7, 9, 10, 20, 100])), draw.choice(draw.choice(paths)[-1].split())]
    )
    if draw.random() < 0.6:
        words[draw.randrange(len(words))] = other
    return words


def test_random_queries_find_what_a_plain_scan_of_the_shown_text_finds(repository):
    listing = repository.read_state(repository.list_entries(SWITCH)[0]).build_listing()
    paths = [line.path for line in listing]
    draw = random.Random(1)
    hits = misses = 0
    for _ in range(400):
        words = draw_query(draw, paths)
        found = search(repository, " ".join(words))
        shown = {path[:depth] for path in found for depth in range(1, len(path) + 1)}
        scanned = {path for path in paths if has_in_order(path[-1], words)}
        assert scanned <= shown, words
        for path in found:
            assert is_explained(path, words), (words, path)
        hits += bool(scanned)
        misses += not found
    assert min(hits, misses) > 100


def is_explained(path, words):
    """Return True if the shown text has the words in order, and each number as a whole."""
    rest = " ".join(path).lower()
    for word in map(str.lower, words):
        pattern = re.escape(word).replace(r"\-", "[- ]").replace("vlan", "vlan ?")
        if word.isdigit():
            pattern = rf"(?<![\d./]){word}(?![\w./])"
        if not (found := re.search(pattern, rest)):
            return False
        rest = rest[found.end() :]
    return True
