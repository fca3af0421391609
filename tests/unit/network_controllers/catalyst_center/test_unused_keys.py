"""`check` names each key of Catalyst Center data that is valid but neither compared nor sent."""

import copy
from functools import cache

import pytest

from tests.support.network_controllers.catalyst_center import edit, load_project_case
from tests.support.network_controllers.unused_keys import list_newly_unused, parse

EDGE, BORDER = "/inventory/devices/0", "/fabric/border_devices/0"
load_project = cache(load_project_case)


@pytest.mark.parametrize(
    ("changes", "unused"),
    [
        ({f"{EDGE}/serial_number": "FOC1"}, {f"{EDGE}/serial_number"}),
        ({f"{EDGE}/state": "INIT"}, {EDGE}),
        ({f"{EDGE}/state": "ASSIGN"}, {f"{EDGE}/port_assignments", f"{EDGE}/dayn_templates", f"{EDGE}/fabric_roles"}),
        ({"/inventory/devices/1/state": "ASSIGN"}, {BORDER}),
        (
            {f"{BORDER}/external_domain_routing_protocol_name": "OSPF"},
            {f"{BORDER}/external_domain_routing_protocol_name"},
        ),
    ],
)
def test_a_catalyst_center_key_without_an_effect_is_recorded(changes, unused):
    case = load_project()
    sections = edit(copy.deepcopy(dict(case.sections)), case.secrets)
    assert unused <= list_newly_unused("catalyst_center", sections, changes)


@pytest.mark.parametrize(("named", "unused"), [({}, ["/network_settings/network/0"]), ({"network": "campus"}, [])])
def test_catalyst_center_settings_that_no_site_names_have_no_effect(named, unused):
    sections = {
        "sites": {"areas": [{"name": "North", "network_settings": named}]},
        "network_settings": {"network": [{"name": "campus", "timezone": "GMT"}]},
    }
    assert [item.pointer for item in parse("catalyst_center", sections).unused] == unused
