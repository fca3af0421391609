"""Each key in the schema of Cisco's module 1.1 is read in the shape that it has there, or is refused as not supported."""

import jsonschema_rs

from gitops_ctl.devices.config.validation.raw_schema import build_raw_schema
from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES
from gitops_ctl.documents.nac import inventory
from gitops_ctl.documents.nac.iosxe_keys import IOSXE_KEYS
from gitops_ctl.documents.nac.model import NacError, Node, Origin
from gitops_ctl.documents.nac.templates import build_node
from gitops_ctl.documents.nac.translation import translate_keys
from tools.conformance.module_keys import read_leaves

RESOLVER_KEYS = {"interface_groups[]", "interface_group_policy"}
LEAVES = [
    leaf
    for leaf in read_leaves()
    if not leaf.startswith(("interfaces.ranges.", "iosxe."))
    and not (leaf.startswith("interfaces.") and leaf.rpartition(".")[2] in RESOLVER_KEYS)
]


def build_data(leaf):
    value = "Vlan1" if leaf.endswith(".interface_name") else 1
    for step in reversed(leaf.split(".")):
        value = {step.removesuffix("[]"): [value] if step.endswith("[]") else value}
    return value


def judge_value(value, shape):
    if shape is None:
        return "unknown"
    if shape.unsupported:
        return "unsupported"
    kinds = shape.kinds or {"value"}
    if shape.ignored or "converted" in kinds:
        return "read"

    kind = "mapping" if isinstance(value, dict) else "value"
    if isinstance(value, list):
        [value] = value
        kind = "mappings" if isinstance(value, dict) else "values"
    if kind not in kinds:
        return "other shape"
    if not isinstance(value, dict):
        return "read"
    verdicts = {judge_value(child, shape.children.get(key)) for key, child in value.items()}
    return min(verdicts - {"read"}, default="read")


def judge_leaf(leaf):
    try:
        data = translate_keys(build_node(build_data(leaf), Node(None, Origin("data.yaml"))), IOSXE_KEYS).to_plain()
    except NacError:
        return "unsupported"
    [(key, value)] = data.items()
    return judge_value(value, TABLES.load(key).shape if key in TABLES.keys else None)


def test_each_key_of_the_module_is_read_or_not_supported(capsys):
    verdicts = {leaf: judge_leaf(leaf) for leaf in LEAVES}
    read = [leaf for leaf, verdict in verdicts.items() if verdict == "read"]
    with capsys.disabled():
        print(f"\n{len(read)} of {len(LEAVES)} leaves of module 1.1 are read")

    assert {leaf: verdict for leaf, verdict in verdicts.items() if verdict not in ("read", "unsupported")} == {}
    assert len(read) >= 0.8 * len(LEAVES)


def test_the_schema_for_editors_accepts_each_key_that_is_read():
    validator = jsonschema_rs.validator_for(build_raw_schema("iosxe"))
    read = (leaf for leaf in LEAVES if judge_leaf(leaf) == "read")
    assert [
        leaf for leaf in read if not validator.is_valid({"iosxe": {"global": {"configuration": build_data(leaf)}}})
    ] == []


def test_the_keys_around_the_configuration_are_known_unless_they_configure_nothing():
    known = {
        "iosxe.global": inventory._GLOBAL_KEYS,
        "iosxe.devices": inventory._DEVICE_KEYS,
        "iosxe.devices.cli_templates": inventory.CLI_KEYS,
        "iosxe.device_groups": inventory._GROUP_KEYS,
        "iosxe.interface_groups": inventory._INTERFACE_GROUP_KEYS,
        "iosxe.templates": inventory._TEMPLATE_KEYS,
    }
    leaves = (leaf.replace("[]", "").rpartition(".") for leaf in read_leaves() if leaf.startswith("iosxe."))
    assert {f"{path}.{key}" for path, _, key in leaves if key not in known[path]} == {
        "iosxe.global.version",
        "iosxe.devices.version",
        "iosxe.device_groups.version",
        "iosxe.interface_groups.variables",
    }
