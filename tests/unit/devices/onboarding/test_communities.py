"""The import of SNMP communities, and the keys under which they are stored."""

import json

import pytest
from lxml import etree

from gitops_ctl.devices.config.driver import build_profile
from gitops_ctl.devices.onboarding.communities import DeviceCommunities
from gitops_ctl.devices.onboarding.community_keys import CommunityKeys
from gitops_ctl.devices.onboarding.conversion import convert_configuration
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.plan.changes import diff_trees
from gitops_ctl.devices.yang.tables.engine import render_configuration

FIRST = "/snmp_server/snmp_communities/0/name"
HOST = {"ip": "192.0.2.9", "community": "alpha", "version": "2c"}


def convert(driver, snmp):
    profile = build_profile(driver)
    running = build_xml(render_configuration({"snmp_server": snmp}, profile), redact=False)
    return convert_configuration(driver, etree.tostring(running), profile)


def having(*values):
    return DeviceCommunities("snmp_communities", [{"name": value, "permission": "ro"} for value in values])


def declaring(device, key):
    references = [{"pointer": FIRST, "name": "nac-secrets", "key": key}]
    inline = having("any").add_to({})
    return {"spec": {"deviceRef": {"name": device}, "secretRefs": references, "source": {"inline": inline}}}


@pytest.mark.parametrize(
    ("driver", "key", "entries"),
    [
        ("XE", "snmp_communities", [{"name": "alpha", "permission": "rw"}, {"name": "beta", "ipv4_acl": "NMS"}]),
        ("XR", "communities", [{"name": "alpha", "ro": True, "ipv4_acl": "NMS"}]),
    ],
)
def test_communities_are_imported_whole_and_the_data_has_no_value(driver, key, entries):
    imported, coverage, communities = convert(driver, {key: entries[::-1]})
    assert (communities.key, list(communities.entries)) == (key, entries)
    assert coverage.percent == 100
    assert "alpha" not in f"{communities.add_to(imported.configuration)} {communities}"


XR_TRAP = {"community": "alpha", "version": "v2c", "encryption_type": "unencrypted"}
XR_HOST = {"address": "192.0.2.9", "traps": [XR_TRAP]}


@pytest.mark.parametrize(
    ("driver", "snmp"),
    [
        ("XE", {"snmp_communities": [{"name": "alpha"}], "hosts": [HOST, {**HOST, "ip": "192.0.2.8", "vrf": "OOB"}]}),
        ("XR", {"communities": [{"name": "alpha"}], "hosts": [XR_HOST], "vrfs": [{"vrf": "oob", "hosts": [XR_HOST]}]}),
    ],
)
def test_a_trap_host_shares_the_key_of_its_community(driver, snmp):
    imported, coverage, communities = convert(driver, snmp)
    data = communities.add_to(imported.configuration)
    keys = CommunityKeys([], {}).choose(communities)
    assert (list(keys.values()), coverage.percent) == (["SNMP_COMMUNITY_1"] * 3, 100)
    assert "alpha" not in f"{data} {communities}"

    profile = build_profile(driver)
    rotated = render_configuration(data, profile, secrets=dict.fromkeys(keys, "beta"))
    expected = render_configuration({"snmp_server": json.loads(json.dumps(snmp).replace("alpha", "beta"))}, profile)
    assert not diff_trees(expected, rotated)


@pytest.mark.parametrize("words", [{"version": "3", "security_level": "priv"}, {"encryption": "7"}])
def test_a_host_without_a_community_in_clear_text_stays_out_of_the_data(words):
    imported, coverage, communities = convert("XE", {"hosts": [HOST | words]})
    assert (communities.add_to(imported.configuration), coverage.imported) == ({}, 0)


def test_switches_share_the_key_of_a_community_and_no_key_is_used_for_another():
    keys = CommunityKeys([declaring("old", "SNMP_COMMUNITY_2")], {"nac-secrets": {"SNMP_COMMUNITY_1": b"stored"}})
    chosen = [keys.choose(having(value))[FIRST] for value in ("stored", "new", "other", "new")]
    assert chosen == ["SNMP_COMMUNITY_1", "SNMP_COMMUNITY_3", "SNMP_COMMUNITY_4", "SNMP_COMMUNITY_3"]


@pytest.mark.parametrize(("values", "expected"), [(["alpha"], {"SNMP_COMMUNITY_1": "alpha"}), (["alpha", "beta"], {})])
def test_a_second_run_finds_the_values_that_the_first_did_not_store(values, expected):
    keys = CommunityKeys([declaring("sw1", "SNMP_COMMUNITY_1")], {})
    keys.recognize("sw1", having(*values))
    assert keys.values == expected
