"""The judges refuse what the models of IOS-XR do not have."""

import pytest

from gitops_ctl.devices.access.netconf.reply import NetconfRefused
from gitops_ctl.devices.drivers.iosxr.config.profile import XrProfile
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.tables.engine import render_configuration


def test_both_validators_refuse_a_value_out_of_range(libyang, netconfd):
    config = build_xml(render_configuration({"ntp": {"broadcastdelay": 10}}, XrProfile()))
    assert libyang.find_error(config) is None
    netconfd.edit(config)

    config[0][0].text = "0"

    assert "broadcastdelay" in libyang.find_node_error(config)
    with pytest.raises(NetconfRefused):
        netconfd.edit(config)
