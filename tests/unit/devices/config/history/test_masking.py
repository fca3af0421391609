"""Secrets in nodes that no table describes, and in free text."""

import pytest

from gitops_ctl.devices.drivers.iosxe.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.secret_mask import SecretMask
from tests.support.devices.config.device import CISCO, native


def mask(content, key=b"key"):
    return CONFIG_DRIVER.format_masked(native(content), SecretMask(key), Profile()).decode()


def describe_port(text):
    return (
        f"<interface><GigabitEthernet><name>1/0/1</name><description>{text}</description></GigabitEthernet></interface>"
    )


SECRETS = {
    "below a word": "<wireless><psk><set><ascii>tulip</ascii></set></psk></wireless>",
    "beside known nodes": "<enable><unknown-password><clear>tulip</clear></unknown-password></enable>",
    "a URL with a login": "<archive><unknown-path>ftp://backup:tulip@192.0.2.1/a</unknown-path></archive>",
    "a mail server": "<unknown-mail><name>alerts:tulip@mail.example.net</name></unknown-mail>",
    "an SNMP host in a known leaf": describe_port("snmp-server host 192.0.2.1 version 2c tulip"),
    "a variable": f'<event><manager xmlns="{CISCO}eem"><environment><name>_email_password</name><value>tulip</value>'
    "</environment></manager></event>",
    "a command": "<unknown-job><cli>username a secret tulip</cli></unknown-job>",
    "a command in a known leaf": describe_port("ppp chap password 0 tulip"),
    "a community in a host": f'<snmp-server><host-config xmlns="{CISCO}snmp"><ip-address>192.0.2.1</ip-address>'
    "<community-or-user>tulip</community-or-user></host-config></snmp-server>",
}


@pytest.mark.parametrize("content", SECRETS.values(), ids=SECRETS)
def test_a_secret_is_replaced_by_a_keyed_fingerprint(content):
    assert "tulip" not in mask(content)
    assert mask(content) == mask(content)
    assert mask(content) not in (mask(content, b"other"), mask(content.replace("tulip", "daisy")))


@pytest.mark.parametrize(
    "text", ["user port 3", "Shanghai, snmp poller", "keypad at the door", "https://example.net/a"]
)
def test_ordinary_text_stays(text):
    assert f">{text}<" in mask(describe_port(text))


def test_a_line_shows_a_value_that_could_forge_another_one_in_quotes():
    lines = CONFIG_DRIVER.list_lines(CONFIG_DRIVER.decode(mask(describe_port("a\n+ b")).encode()), Profile())
    assert lines == ['interface GigabitEthernet 1/0/1 description "a\\n+ b"']
