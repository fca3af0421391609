"""Bytes that are not text are read as marks, and never written back."""

import pytest
from click.testing import CliRunner
from lxml import etree

from gitops_ctl.cli.nac.import_command import command
from gitops_ctl.core.unreadable_text import decode_xml, is_unreadable
from gitops_ctl.devices.access.netconf.client import NetconfClient, NetconfRefused
from gitops_ctl.devices.access.netconf.editor import NetconfEditor
from gitops_ctl.devices.access.netconf.unreadable import drop_unreadable
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import NATIVE, SimulatedSwitch
from gitops_ctl.lab.simulators.netconf.framing import Wire


def build_loopback(number: int, description: str) -> str:
    return f"<Loopback><name>{number}</name><description>{description}</description></Loopback>"


@pytest.mark.parametrize(
    ("sent", "read"),
    [
        (b"B\xfcro", "B\ufffd(FC)ro"),
        (b"cut \xe2\x82", "cut \ufffd(E2)\ufffd(82)"),
        (b"\x03motd\x00", "\ufffd(03)motd\ufffd(00)"),
        (b"&#27;[1m&#x3;&#xFFFF;", "\ufffd(1B)[1m\ufffd(03)\ufffd(FFFF)"),
        ("Büro\t€ \ufffd&#13;&#x1F600;&amp;#3;".encode(), "Büro\t€ \ufffd\r\U0001f600&#3;"),
        (b"<![CDATA[&#3;]]>", "&#3;"),
    ],
)
def test_only_what_xml_cannot_hold_is_marked(sent, read):
    assert etree.fromstring(decode_xml(b"<a>%s</a>" % sent)).text == read
    assert is_unreadable(read) is ("(" in read)


async def test_a_device_with_such_a_value_is_read_and_does_not_get_it_back(monkeypatch):
    switch, send = SimulatedSwitch("core"), Wire.send
    switch.edit(f"<interface>{build_loopback(3, 'Buero')}{build_loopback(4, 'lab')}</interface>")
    monkeypatch.setattr(Wire, "send", lambda wire, message: send(wire, message.replace(b"Buero", b"B\xfcro")))
    with SwitchServer() as server:
        async with NetconfClient().session(server.add(switch)) as session:
            editor = NetconfEditor(session)
            native = await editor.read("running", etree.fromstring(f'<native xmlns="{NATIVE}"><interface/></native>'))
            assert [leaf.text for leaf in native.iterfind(".//{*}Loopback/{*}description")] == ["B\ufffd(FC)ro", "lab"]
            with pytest.raises(NetconfRefused) as raised:
                await editor.edit("candidate", native)
            assert "edit-config" not in switch.requests
            await editor.edit("candidate", drop_unreadable(native))
    assert raised.value.errors[0].path == "/native/interface/Loopback[name='3']/description"
    assert "edit-config" in switch.requests


def test_an_entry_goes_with_its_key_and_the_rest_of_an_edit_stays():
    edit = etree.fromstring(decode_xml(b"<n><l><k>\xfc</k><v>1</v></l><l><k>b</k><v>\xfc</v><w>2</w></l></n>"))
    assert etree.tostring(drop_unreadable(edit)) == b"<n><l><k>b</k><w>2</w></l></n>"


@pytest.mark.ci
def test_an_import_names_such_a_value_and_leaves_it_out(tmp_path):
    xml = f'<native xmlns="{NATIVE}"><interface>{build_loopback(3, "Büro")}{build_loopback(4, "lab")}</interface></native>'
    (tmp_path / "saved.xml").write_bytes(xml.encode("latin-1"))
    result = CliRunner().invoke(command, ["--device=core", f"--from-xml={tmp_path / 'saved.xml'}"])
    assert result.stdout.count("description") == result.stdout.count("description: lab") == 1
    assert "description" in result.stderr
