"""`nac render`, `nac coverage` and `nac schema`."""

import jsonschema
import pytest
import yaml
from lxml import etree

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.config.validation.raw_schema import build_raw_schema
from tests.support.devices.config.nac_checkout import GROUP, PROJECT


def test_render_prints_the_native_tree_without_secrets(checkout):
    native = etree.fromstring(checkout.run("nac", "render", "nac", "--device", "sw1").out)
    assert etree.QName(native).localname == "native"
    assert {entry.findtext("{*}id"): entry.findtext("{*}name") for entry in native.iter("{*}vlan-list")} == {
        "10": "users",
        "20": None,
    }
    assert native.findtext("{*}username/{*}secret/{*}secret") == REDACTED


def test_coverage_counts_the_leaves_of_each_key(checkout):
    result = checkout.run("nac", "coverage", "-o", "json").json
    leaves = {item["key"]: item["leaves"] for item in result["keys"]}
    assert "vlan.vlans.name" in leaves["vlan"]
    assert result["total"] == sum(map(len, leaves.values()))


def test_coverage_of_a_file_names_the_missing_leaves(checkout):
    checkout.write({"leaves.txt": "\ufeff# wanted\r\nvlan.vlans.id\r\nvlan.vlans.id\r\n\r\nvlan.nothing\r\n"})
    result = checkout.run("nac", "coverage", "leaves.txt", "-o", "json").json
    assert (result["total"], result["share"], result["missing"]) == (2, 0.5, [{"path": "vlan.nothing", "reason": ""}])


def test_coverage_refuses_a_file_of_another_kind_at_its_line(checkout):
    done = checkout.run("nac", "coverage", GROUP)
    assert done.code == 1
    assert f"{GROUP}:1" in done.err


def test_the_printed_schema_is_a_schema_and_accepts_a_project(checkout):
    schema = checkout.run("nac", "schema").json
    assert schema["$schema"] == jsonschema.Draft7Validator.META_SCHEMA["$id"]
    jsonschema.Draft7Validator(schema).validate(yaml.safe_load(PROJECT[GROUP]))


@pytest.mark.ci
@pytest.mark.parametrize(
    ("product", "is_valid"),
    [
        ("global: {configuration: {vlan: {vlans: '${vlans}'}}}", True),
        ("global: {configuration: {vlan: {vlans: text}}}", False),
        ("global: {configuration: {vlan: {vlans: [{nmae: a}]}}}", False),
        ("global: {configuration: {interfaces: {ethernets: [{interface_groups: [a]}]}}}", True),
        ("global: {configuration: {interfaces: {ranges: {ethernets: [{from: 1/0/1, to: 1/0/4}]}}}}", True),
        ("interface_groups: [{name: a, configuration: {switchport: {mode: access}}}]", True),
        ("interface_groups: [{name: a, configuration: {swichport: {}}}]", False),
        ("templates: [{name: a, type: jinja}]", False),
        ("devices: [{host: a}]", False),
    ],
)
def test_the_schema_knows_expressions_and_the_keys_that_the_resolver_expands(product, is_valid):
    validator = jsonschema.Draft7Validator(build_raw_schema("iosxe"))
    assert validator.is_valid({"iosxe": yaml.safe_load(product)}) is is_valid
