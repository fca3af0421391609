"""`check` names each key of SD-WAN data that is valid but neither compared nor sent."""

import pytest

from tests.support.network_controllers.unused_keys import parse


@pytest.mark.parametrize(("is_on", "is_unused"), [(True, False), (None, True), (False, False)])
def test_an_sdwan_key_in_a_case_that_the_item_does_not_have_is_recorded(is_on, is_unused):
    tunnel = {"color": "mpls", "gre_encapsulation": is_on, "gre_weight": 5}
    template = {"name": "wan", "description": "wan", "device_types": ["C8000V"], "interface_name": "GigabitEthernet1"}
    templates = {"ethernet_interface_templates": [{**template, "tunnel_interface": tunnel}]}
    pointer = "/edge_feature_templates/ethernet_interface_templates/0/tunnel_interface"

    intent = parse("sdwan", {"edge_feature_templates": templates})

    assert [item.pointer for item in intent.unused] == [f"{pointer}/gre_weight"] * is_unused
    assert [item.pointer for item in intent.warnings] == [f"{pointer}/gre_encapsulation"] * (is_on is False)
