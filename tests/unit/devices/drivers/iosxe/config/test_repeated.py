"""`RepeatedValidator` and `IncrementalValidator` return what rendering returns."""

from itertools import product
from random import Random

import pytest

from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES, Profile
from gitops_ctl.devices.selftest.rows.cases import generate_cases
from gitops_ctl.devices.yang.data.leaves import walk_leaves
from gitops_ctl.devices.yang.sections import SectionCache
from gitops_ctl.devices.yang.tables import repeated
from gitops_ctl.devices.yang.tables.engine import validate_configuration
from gitops_ctl.devices.yang.tables.repeated import IncrementalValidator, RepeatedValidator
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER

PROFILE = Profile("17.18")


def build_switch(*, second="1/0/2", **port):
    ports = [{"type": "GigabitEthernet", "id": name, "description": "a", "mtu": 1500} for name in ("1/0/1", second)]
    return {"interfaces": {"ethernets": [ports[0] | port, ports[1]]}}


def test_a_configuration_that_differs_only_in_copied_values_is_not_rendered(monkeypatch):
    validator = RepeatedValidator()
    assert validator.validate(build_switch(), PROFILE) == []
    monkeypatch.setattr(repeated, "validate_configuration", None)
    assert validator.validate(build_switch(description="b", mtu=9000), PROFILE) == []


def test_a_validator_forgets_what_exceeds_its_limit(monkeypatch):
    validator, rendered = RepeatedValidator(limit=10), []
    validator.validate(build_switch(), PROFILE)
    monkeypatch.setattr(repeated, "validate_configuration", lambda *found, **_: rendered.append(found[0]) or [])
    for second in ("1/0/2", "1/0/3", "1/0/2"):
        validator.validate(build_switch(second=second), PROFILE)
    assert rendered == [build_switch(second="1/0/3"), build_switch()]


@pytest.mark.parametrize(
    ("configuration", "options"),
    [
        (build_switch(mtu=1), {}),
        (build_switch(description="a\nb"), {}),
        (build_switch(description=SECRET_PLACEHOLDER), {}),
        (build_switch(second="1/0/1"), {}),
        (build_switch(), {"secret_pointers": ["/interfaces/x"]}),
    ],
    ids=["range", "line break", "placeholder", "duplicate", "secret"],
)
def test_an_error_is_found_after_a_similar_configuration_was_accepted(configuration, options):
    validator = RepeatedValidator()
    validator.validate(build_switch(), PROFILE)
    assert (
        validator.validate(configuration, PROFILE, **options)
        == validate_configuration(configuration, PROFILE, **options)
        != []
    )


def test_two_values_for_one_leaf_are_compared_again():
    def build(other):
        return build_switch(ipv6={"addresses": [{"prefix": "2001:db8::/64", "eui_64": True, "eui64": other}]})

    validator = RepeatedValidator()
    for configuration in (build(True), build(False)):
        assert validator.validate(configuration, PROFILE) == validate_configuration(configuration, PROFILE)


def build_incremental_validator():
    """It remembers no similar configuration, so each key that it does not skip is rendered."""
    return IncrementalValidator(0, accepted_groups=SectionCache(2**20))


def build_vlans(*numbers):
    return {"vlan": {"vlans": [{"id": number} for number in numbers]}}


def test_a_change_of_one_key_does_not_render_the_others(monkeypatch):
    validator, rendered = build_incremental_validator(), []
    assert validator.validate(build_switch() | build_vlans(10), PROFILE) == []
    monkeypatch.setattr(repeated, "validate_configuration", lambda found, *_, **__: rendered.append(found) or [])

    validator.validate(build_switch() | build_vlans(10, 20), PROFILE)
    validator.validate(build_switch() | build_vlans(10, 20), Profile("17.15"))

    assert rendered == [build_vlans(10, 20), build_switch() | build_vlans(10, 20)]


def test_skipping_keys_changes_no_finding():
    secret = {"system": {"enable_secret": SECRET_PLACEHOLDER}}
    mistyped = {"system": {"enable_secret": "plain text", "enable_secret_type": "9"}}
    ports = [build_switch(), build_switch(mtu=1), build_switch(second="1/0/1"), {}]
    vlans = [build_vlans(10), build_vlans(10, 5000), {"vlans": []}]
    systems = [({}, []), (secret, []), (secret, ["/system/enable_secret"]), (mistyped, []), ({}, ["/vlan/x"])]
    cases = list(product(ports, vlans, systems, (None, "warning", "error"))) * 2
    Random(1).shuffle(cases)

    validator, severities = build_incremental_validator(), set()
    for port, vlan, (system, pointers), severity in cases:
        options = {"secret_pointers": pointers, "mistyped": severity}
        expected = validate_configuration(port | vlan | system, PROFILE, **options)
        assert validator.validate(port | vlan | system, PROFILE, **options) == expected
        severities.add(frozenset(diagnostic.severity for diagnostic in expected))

    assert {frozenset(), frozenset({"warning"}), frozenset({"error"})} <= severities


@pytest.mark.slow
@pytest.mark.parametrize(
    "key", [key if key in ("ntp", "line") else pytest.param(key, marks=pytest.mark.soak) for key in TABLES.keys]
)
@pytest.mark.sampled(10)
def test_every_row_agrees_with_rendering_when_one_value_changes(key):
    for case in generate_cases(key, lambda _: {}, PROFILE):
        validator, configuration = RepeatedValidator(), case.build_configuration()
        validator.validate(configuration, PROFILE, mistyped="error")
        for leaf in walk_leaves(configuration):
            name = leaf.pointer.rpartition("/")[2]
            if name not in leaf.parent:
                continue
            for other in {bool: [not leaf.value], int: [0, 7, 2**40]}.get(
                type(leaf.value), ["x", "7", "192.0.2.9", ""]
            ):
                leaf.parent[name] = other
                expected = validate_configuration(configuration, PROFILE, mistyped="error")
                assert validator.validate(configuration, PROFILE, mistyped="error") == expected, configuration
            leaf.parent[name] = leaf.value


def test_the_same_data_with_its_keys_in_another_order_is_not_rendered_again(monkeypatch):
    validator, rendered = build_incremental_validator(), []
    assert validator.validate({"vlan": {"vlans": [{"name": "users", "id": 10}]}}, PROFILE) == []
    monkeypatch.setattr(repeated, "validate_configuration", lambda found, *_, **__: rendered.append(found) or [])

    assert validator.validate({"vlan": {"vlans": [{"id": 10, "name": "users"}]}}, PROFILE) == []
    assert not any(rendered)
