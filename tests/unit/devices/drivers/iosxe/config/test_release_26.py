"""IOS XE 26.1, which no longer serves some nodes of 17.18. The replies have the form of those of real switches."""

import pytest

from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.plan.release_change import move_ownership
from tests.support.devices.config.device import native
from tests.support.devices.config.engine import import_configuration, render_configuration, validate_configuration

DOMAIN = {"system": {"ip_domain_name": "example.net"}}
DOMAIN_REPLY = "<ip><domain><name-container><name-no-vrf>example.net</name-no-vrf></name-container></domain></ip>"


def parse(reply, release="26.1"):
    return parse_native(native(reply), None, Profile(release))


@pytest.mark.parametrize(
    ("reply", "data"),
    [
        (DOMAIN_REPLY, DOMAIN),
        (
            "<errdisable><detect><cause-config><gbic-invalid>false</gbic-invalid></cause-config></detect></errdisable>",
            {"errdisable": {"detect_cause": {"gbic_invalid": False}}},
        ),
    ],
)
def test_a_setting_is_imported_from_the_node_that_replaces_an_obsolete_one(reply, data):
    assert import_configuration(parse(reply), release="26.1").configuration == data


def test_a_new_default_is_no_drift():
    desired = render_configuration({"system": {"ip_source_route": False}}, release="26.1")
    assert compute_plan(desired, parse(""), Ownership()).changes == ()


def test_a_key_without_a_node_is_refused():
    data = {"snmp_server": {"traps": {"nhrp_nhc": True}}}
    assert not validate_configuration(data, release="17.18")
    assert [item.severity for item in validate_configuration(data, release="26.1")] == ["error"]


def test_the_upgrade_writes_nothing_and_the_setting_stays_owned():
    before = parse("<ip><domain><name>example.net</name></domain></ip>", "17.18")
    owned = compute_plan(render_configuration(DOMAIN, release="17.18"), before, Ownership()).ownership
    desired = render_configuration(DOMAIN, release="26.1")
    moved = move_ownership(owned, Profile("17.18"), desired)

    assert compute_plan(desired, parse(DOMAIN_REPLY), moved).changes == ()
    (removal,) = compute_plan(render_configuration({}, release="26.1"), parse(DOMAIN_REPLY), moved).changes
    assert (removal.operation, removal.path) == ("remove", "/ip/domain/name-container/name-no-vrf")
