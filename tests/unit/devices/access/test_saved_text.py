"""Finding the configuration in backups and terminal logs, and naming the backups of a folder."""

import gzip
import os

import pytest

from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.access.config_text import backups, saved
from gitops_ctl.devices.access.config_text.backups import is_text_backup, read_backups
from gitops_ctl.devices.access.config_text.saved import find_configuration
from tests.support.devices.config.backups import build_text, save_as_oxidized, save_as_rancid, save_as_terminal_log

TEXT = build_text()


def list_lines(configuration):
    return [line for line in configuration.text.split("\n") if line]


@pytest.mark.parametrize(
    "form",
    [
        TEXT.replace("\n", "\r\n"),
        TEXT.replace("\n", "\r"),
        "\ufeffBuilding configuration...\n\nCurrent configuration : 9 bytes\n!\n" + TEXT,
        save_as_terminal_log(TEXT),
        save_as_terminal_log(TEXT, pager=" --More--         "),
        save_as_terminal_log(TEXT, pager="\x1b[7m --More-- " + "^H" * 9 + " " * 8 + "^H" * 9 + "\x1b[K"),
    ],
    ids=["CRLF", "CR", "BOM", "backspaces", "blanks", "escapes"],
)
def test_what_a_terminal_adds_is_left_out(form):
    found = find_configuration(form)
    assert list_lines(found) == TEXT.splitlines()
    assert (found.hostname, found.release, found.platform, found.is_complete) == ("access-1", "17.15", "C9000", True)


def test_a_line_keeps_its_number_in_the_file():
    text = save_as_oxidized(TEXT)
    assert find_configuration(text).text.split("\n").index("ip routing") == text.split("\n").index("ip routing")


def test_a_line_that_rancid_has_commented_out_counts():
    lines = list_lines(find_configuration(save_as_rancid(TEXT)))
    assert {"enable secret <removed>", "snmp-server community <removed> RO 10"} <= set(lines)
    assert "config-register 0x102" not in lines


def test_a_text_that_is_cut_off_is_marked():
    assert not find_configuration(TEXT[: TEXT.index("interface Vlan10")]).is_complete
    assert not find_configuration(TEXT[: TEXT.index("line vty")] + "sw#exit\n").is_complete


def test_a_lab_configuration_needs_no_version_line():
    found = find_configuration("hostname R1\ninterface Ethernet0/0\n no shutdown\n")
    assert (found.hostname, found.release, found.platform) == ("R1", "", "")


@pytest.mark.parametrize(
    "text",
    [
        "!Command: show running-config\nversion 10.4(5) Bios:version 01.09\nhostname n9k\nfeature lacp\n",
        "! device: leaf (DCS-7050, EOS-4.29.2F)\nhostname leaf\ninterface Ethernet1/1\nend\n",
        "!! IOS XR Configuration 7.3.2\nhostname pe\ninterface GigabitEthernet0/0/0\nend\n",
        "ASA Version 9.12(4)\nhostname fw\ninterface GigabitEthernet0/0\n nameif outside\n",
        "version 22.4R1.10;\nsystem {\n    host-name srx;\n}\n",
        "!version 2.0.2J build 120538\nhostname other\ninterface GigaEthernet0/1\n",
        "sw1:cisco:up\n",
        "",
    ],
)
def test_another_system_is_refused(text):
    with pytest.raises(Refused):
        find_configuration(text)


@pytest.mark.parametrize(
    ("rest", "is_complete"),
    [
        ("banner motd ^C\nthe\nend\n", False),
        ("banner login #the\nend\nof", False),
        ("banner motd ^C\nthe\nend\n^C\nend\n", True),
        ("banner motd ^Cthe end^C\nend\n", True),
        ("parameter-map type webauth global\n banner file flash:a.txt\nend\n", True),
    ],
)
def test_a_text_that_ends_inside_a_banner_is_cut_off(rest, is_complete):
    assert find_configuration(f"version 17.12\nhostname access-1\n{rest}").is_complete is is_complete


def test_a_banner_does_not_make_it_another_system():
    assert find_configuration(TEXT.replace("Authorized use only.", "feature requests: noc@example.net")).is_complete


@pytest.mark.parametrize("indent", ["", "  "])
def test_the_lines_of_a_banner_are_no_commands_even_if_it_is_indented(indent):
    banner = f"{indent}banner motd ^C\nfeature requests: noc@example.net\nhostname other\nend\n^C"
    found = find_configuration(f"version 17.12\n{banner}\nhostname access-1\nvlan 9\nend\n")
    assert (found.hostname, found.is_complete) == ("access-1", True)
    assert f"{banner}\nhostname access-1\nvlan 9" in found.text


def test_each_file_of_a_folder_is_a_backup_with_its_own_name_or_is_skipped(tmp_path):
    files = {
        "campus/192.0.2.7": build_text("Floor_1").encode("utf-16"),
        "a/show.txt": build_text("Switch").encode(),
        "b/show.txt": build_text("Switch").encode(),
        "spare.cfg": build_text("Switch").replace("desk", "B\xfcro").encode("cp1252"),
        "old.gz": gzip.compress(TEXT.encode()),
        "router.db": b"sw1;cisco;up\n",
        ".git/config": TEXT.encode(),
    }
    for name, data in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_bytes(data)
    os.mkfifo(tmp_path / "pipe")

    folder = read_backups(tmp_path)

    assert sorted(item.name for item in folder.backups) == ["floor-1", "spare", "switch-1", "switch-2"]
    assert sorted(file.name for file in folder.skipped) == ["old.gz", "pipe", "router.db"]
    assert "B\xfcro" in folder.find("spare", "192.0.2.9").configuration.text
    assert folder.find("other", "192.0.2.7") is folder.find("FLOOR_1", "192.0.2.8") is not None
    assert folder.find("switch", "192.0.2.8") is None


@pytest.mark.parametrize(
    ("module", "limit"), [(backups, "MAX_FILES"), (backups, "MAX_TEXT_BYTES"), (saved, "MAX_LINES")]
)
def test_past_a_limit_nothing_is_read(tmp_path, monkeypatch, module, limit):
    monkeypatch.setattr(module, limit, 1)
    for name in ("a", "b"):
        (tmp_path / name).write_text(TEXT)
    with pytest.raises(Refused) as refusal:
        read_backups(tmp_path)
    assert refusal.value.subject == str(tmp_path)


def test_a_recording_is_no_text_backup(tmp_path):
    (tmp_path / "text").write_text(TEXT)
    (tmp_path / "recording").write_text('\ufeff {"format": "recording"}')
    assert [is_text_backup(tmp_path / name) for name in ("text", "recording", "missing")] == [True, False, False]
