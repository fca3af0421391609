"""The search of earlier specs renders parts of them, and finds what a comparison of the whole specs does."""

import random

import pytest

from gitops_ctl.devices.config.explain.device_diff import compare_specs
from gitops_ctl.devices.config.explain.removed_values import _hash_path, list_removed_values
from tests.support.devices.config.random_specs import KEYS, add_rows, build_spec, edit, is_valid, move_to_secret


def list_keys(*configurations, sibling_keys=()):
    current, *earlier = (build_spec("a", configuration) for configuration in configurations)
    return [value.key for value in list_removed_values(earlier, current, sibling_keys)]


def with_servers(*numbers):
    return {"ntp": {"servers": [{"ip": f"192.0.2.{number}"} for number in numbers]}}


def with_list(name, *sequences):
    entries = [{"sequence": sequence, "remark": "a"} for sequence in sequences]
    return {"access_lists": {"standard": [{"name": name, "entries": entries}]}}


def test_a_value_is_found_behind_one_that_was_removed_and_added_again():
    (key,) = list_keys(with_servers(1), *[with_servers(3), {}] * 20, with_servers(1, 2))[1:]
    assert "192.0.2.2" in key


def test_a_value_that_another_object_has_taken_is_left_out():
    assert list_keys({}, with_servers(1), sibling_keys=["ntp"]) == []


def test_equal_entries_of_a_renamed_list_are_found():
    keys = list_keys(with_list("new", 10), with_list("new", 10, 20), with_list("old", 10, 20))
    assert [("old" in key, "20" in key) for key in keys] == [(False, True), (True, False), (True, True)]


def test_an_invalid_spec_does_not_hide_what_it_shares_with_an_older_one():
    (key,) = list_keys({}, with_servers(1) | {"vlan": {"vlans": [{"id": "x"}]}}, with_servers(1))
    assert "192.0.2.1" in key


def test_a_value_that_a_member_got_from_its_port_channel_is_found():
    levels = {"broadcast_level_threshold": 1}
    channel = {"id": 1, "storm_control": levels | {"multicast_level_threshold": 2}}
    member = {"type": "GigabitEthernet", "id": "1/0/1", "port_channel_id": 1, "port_channel_mode": "active"}
    new, old = ({"port_channels": [channel], "ethernets": [member | own]} for own in ({"storm_control": levels}, {}))
    keys = list_keys({"interfaces": new}, {"interfaces": old})
    assert {("1/0/1" in key, "multicast" in key) for key in keys} == {(True, True)}


def test_a_list_that_was_empty_at_first_is_found():
    keys = list_keys({}, with_list("old", 10), with_list("old"))
    assert [("old" in key, "10" in key) for key in keys] == [(True, True), (True, False)]


@pytest.mark.parametrize(
    "configuration",
    [
        {"snmp_server": {"snmp_communities": [{"name": "Old-Example", "permission": "ro"}]}},
        {"snmp_server": {"users": [{"name": "monitor", "group": "readers"}]}},
        {"vtp": {"password": "Old-Example"}},
    ],
)
def test_no_read_rules_out_what_a_switch_does_not_show(configuration):
    removed = list_removed_values([build_spec("a", configuration)], build_spec("a", {}), ())
    assert {value.node for value in removed} == {""}


def compare_whole(earlier, current):
    changes = [change for spec in earlier for change in compare_specs(spec, current).changes]
    paths = {change.path for change in changes if change.operation == "remove" and not change.pointer}
    return {_hash_path(path, current.profile) for path in paths}


@pytest.mark.ci
@pytest.mark.parametrize("seed", range(20))
@pytest.mark.parametrize("driver", KEYS)
def test_the_search_agrees_with_comparing_each_whole_spec(driver, seed):
    rng = random.Random(seed)
    spec = build_spec("a", {}, driver=driver)
    keys = (*KEYS[driver], "interfaces") if seed % 2 else rng.sample(sorted(spec.profile.dialect.tables.keys), 3)
    specs = [add_rows(spec, keys, 12, rng)]
    for _ in range(12):
        specs.append(edit(specs[-1], keys, rng))

    valid = list(filter(is_valid, (move_to_secret(item, rng) for item in reversed(specs))))
    current, *earlier = valid or [spec]
    found = {value.node for value in list_removed_values(earlier, current, ())}
    assert found == compare_whole(earlier, current)
