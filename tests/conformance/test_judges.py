"""The judges refuse what a device would refuse; otherwise their acceptance would prove nothing."""

import pytest
from lxml import etree

from gitops_ctl.devices.access.netconf.client import NetconfClient, NetconfRefused
from tools.conformance.netconfd import BASE_NAMESPACE, LIMITS, NATIVE_NAMESPACE

VLAN = '<vlan><vlan-list xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-vlan">{}</vlan-list></vlan>'


def build_native(content):
    return etree.fromstring(f'<native xmlns="{NATIVE_NAMESPACE}">{content}</native>')


@pytest.mark.parametrize("flavor", ["netconfd", "netconfd_running"])
def test_a_valid_edit_is_read_back_until_the_reset(flavor, request, libyang):
    server = request.getfixturevalue(flavor)
    server.edit(build_native(VLAN.format("<id>10</id><name>users</name>")))
    assert server.read().findtext(".//{*}vlan-list/{*}name") == "users"
    assert libyang.find_error(server.read()) is None
    server.reset()
    assert server.read() is None or server.read().find(".//{*}vlan-list") is None


@pytest.mark.parametrize(
    ("content", "tag"),
    [
        ("<id>5000</id>", "invalid-value"),
        ("<id>10</id><colour>red</colour>", "unknown-element"),
        ("<name>users</name>", "missing-element"),
    ],
)
def test_both_validators_refuse_an_invalid_vlan(content, tag, netconfd, libyang):
    native = build_native(VLAN.format(content))
    with pytest.raises(NetconfRefused) as refusal:
        netconfd.edit(native)
    assert tag in {error.tag for error in refusal.value.errors}
    assert libyang.find_error(native)


def test_libyang_applies_must_rules(libyang):
    loopback = "<interface><Loopback><name>1</name><vrf><forwarding>red</forwarding></vrf></Loopback></interface>"
    assert libyang.find_error(build_native(loopback))
    assert libyang.find_error(build_native(f"<vrf><definition><name>red</name></definition></vrf>{loopback}")) is None


async def test_a_reset_ends_a_pending_confirmed_commit(netconfd):
    edit = etree.fromstring(
        f'<edit-config xmlns="{BASE_NAMESPACE}"><target><candidate/></target><config/></edit-config>'
    )
    edit[1].append(build_native("<hostname>pending</hostname>"))
    commit = f'<commit xmlns="{BASE_NAMESPACE}"><confirmed/><persist>token</persist></commit>'
    async with NetconfClient(limits=LIMITS).session(netconfd.endpoint) as session:
        await session.call(edit)
        await session.call(etree.fromstring(commit))
    netconfd.reset()
    netconfd.edit(build_native("<hostname>next</hostname>"))
    assert netconfd.read().findtext("{*}hostname") == "next"
