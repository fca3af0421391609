"""Offline validation of Catalyst Center documents."""

import pytest

from gitops_ctl.network_controllers.adapters.model import Key
from tests.support.network_controllers.catalyst_center import BUILDING, POOLS, build_sections, edit, parse

RESERVATION = f"{POOLS}/0/ip_pools_reservations/0"


@pytest.mark.parametrize(
    ("pointer", "value", "problem"),
    [
        ("/sites/areas", {"name": "Europe"}, "/sites/areas"),
        ("/sites/areas/0", "Europe", "/sites/areas/0"),
        ("/sites/areas/0/name", None, "/sites/areas/0"),
        ("/sites/areas/0/name", False, "/sites/areas/0/name"),
        ("/sites/areas/0/name", "Europe ", "/sites/areas/0/name"),
        ("/sites/areas/1/parent_name", "Europe", "/sites/areas/1/parent_name"),
        ("/sites/areas/1/parent_name", "Global/Europe/", "/sites/areas/1/parent_name"),
        ("/sites/floors/0/parent_name", "Global/Europe", "/sites/floors/0/parent_name"),
        ("/sites/floors/0/floor_number", 1.5, "/sites/floors/0/floor_number"),
        ("/sites/floors/0/floor_number", True, "/sites/floors/0/floor_number"),
        ("/sites/floors/0/width", "nan", "/sites/floors/0/width"),
        ("/sites/floors/0/rf_model", "Cubes", "/sites/floors/0/rf_model"),
        (f"{BUILDING}/latitude", "52,09", f"{BUILDING}/latitude"),
        (f"{BUILDING}/latitude", 91, f"{BUILDING}/latitude"),
        (f"{BUILDING}/ip_pools_reservations", "users", f"{BUILDING}/ip_pools_reservations"),
        (f"{BUILDING}/ip_pools_reservations/0", "nobody", f"{BUILDING}/ip_pools_reservations/0"),
        ("/sites/areas/0/ip_pools_reservations", ["users"], f"{BUILDING}/ip_pools_reservations/0"),
        ("/sites/global", {"ip_pools_reservations": ["users"]}, "/sites/global/ip_pools_reservations/0"),
        ("/sites/global", {"network_settings": {"network": "none"}}, "/sites/global/network_settings/network"),
        (f"{POOLS}/0/ip_pool_cidr", "10.40.0.1/16", f"{POOLS}/0/ip_pool_cidr"),
        (f"{POOLS}/0/name", "my pool", f"{POOLS}/0/name"),
        (f"{POOLS}/0/type", "tunnel", f"{POOLS}/0/ip_pools_reservations"),
        (f"{POOLS}/1/ip_address_space", "IPv4", f"{POOLS}/1"),
        (f"{POOLS}/1", {"name": "inner", "ip_pool_cidr": "10.40.128.0/17"}, f"{POOLS}/1"),
        (f"{RESERVATION}/subnet", "10.41.0.0", f"{RESERVATION}/subnet"),
        (f"{RESERVATION}/subnet", "2001:d00::", f"{RESERVATION}/subnet"),
        (f"{RESERVATION}/subnet", "10.40.0.1", f"{RESERVATION}/subnet"),
        (f"{RESERVATION}/prefix_length", 16, f"{POOLS}/0/ip_pools_reservations/1"),
        (f"{RESERVATION}/gateway", "10.40.9.1", f"{RESERVATION}/gateway"),
        (f"{RESERVATION}/name", "voice", f"{POOLS}/0/ip_pools_reservations/1"),
        (f"{RESERVATION}/dhcp_servers", ["dhcp.example.net"], f"{RESERVATION}/dhcp_servers"),
    ],
)
def test_a_mistake_is_one_problem_at_its_place(pointer, value, problem):
    problems = parse(edit(build_sections(), {pointer: value})).problems

    assert [item.pointer for item in problems] == [problem]


@pytest.mark.parametrize(
    ("location", "warnings"),
    [({}, [BUILDING]), ({"latitude": 1, "address": " "}, [BUILDING]), ({"address": "1 Example Street"}, [])],
)
def test_a_building_without_an_address_or_both_coordinates_is_a_warning(location, warnings):
    sections = build_sections()
    sections["sites"]["buildings"][0] |= {"latitude": None, "longitude": None, **location}

    intent = parse(sections)

    assert ([item.pointer for item in intent.warnings], intent.problems) == (warnings, [])


def test_two_sites_of_different_types_cannot_share_a_path():
    twin = {"name": "Headquarters", "parent_name": "Global/Europe/Netherlands"}

    problems = parse(edit(build_sections(), {"/sites/areas/1": twin})).problems

    assert BUILDING in [item.pointer for item in problems]


def test_other_spellings_give_the_same_entries():
    spellings = {
        "/sites/floors/0/name": 1,
        "/sites/floors/0/floor_number": "1",
        "/sites/floors/0/address": None,
        f"{BUILDING}/latitude": "52.090700",
        f"{RESERVATION}/prefix_length": 22.0,
        f"{RESERVATION}/type": "management",
        f"{POOLS}/1/ip_pool_cidr": "2001:0DB8:0::/48",
    }

    assert parse(edit(build_sections(), spellings)) == parse(build_sections())


def test_keys_that_are_not_covered_are_named():
    extra = {
        "/sites/floors/0/image_path": "plan.png",
        "/sites/a~1b": 1,
        "/network_settings/sp_profiles": [],
        f"{RESERVATION}/gatway": "10.40.0.1",
        "/pnp": {},
    }

    intent = parse(edit(build_sections(), extra))

    assert (intent.problems, set(intent.unsupported)) == ([], set(extra))


def test_a_reservation_that_no_site_lists_is_not_declared():
    intent = parse(edit(build_sections(), {f"{BUILDING}/ip_pools_reservations": ["voice"]}))

    assert [entry.key.name for entry in intent.entries if entry.key.kind == "ip_pool_reservation"] == ["voice"]


def test_a_misspelled_key_of_a_site_does_not_look_like_removed_reservations():
    typo = {f"{BUILDING}/ip_pools_reservations": ["users"], f"{BUILDING}/ip_pool_reservations": ["voice"]}

    assert f"{POOLS}/0/ip_pools_reservations/1" in parse(edit(build_sections(), typo)).unsupported


def test_a_lost_sites_section_does_not_look_like_removed_reservations():
    problems = parse({"network_settings": build_sections()["network_settings"]}).problems

    assert [item.pointer for item in problems] == [POOLS]


def test_references_without_their_section_are_unsupported():
    assert parse({"sites": build_sections()["sites"]}).unsupported == [f"{BUILDING}/ip_pools_reservations"]
    assert parse(build_sections(), managed=["sites"]).unsupported == []


def test_an_area_named_global_is_the_root():
    root = {"name": "Global", "parent_name": "Global", "network_settings": {"network": "all"}}
    network = [{"name": "all", "timezone": "GMT"}]

    intent = parse({"sites": {"areas": [root]}, "network_settings": {"network": network}})

    assert [(entry.key, entry.values) for entry in intent.entries] == [(Key("timezone", "Global"), {"timezone": "GMT"})]
