"""Decoders and schemas use the same field names: a complete object decodes with nothing missing."""

from dataclasses import fields, is_dataclass

from msgspec import Struct

from gitops_ctl.api.schemas.manifests import find_manifest
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.network_gate import parse_sample
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.documents.loader import load
from tests.support.api.devices import a_full_device, a_sample
from tests.support.api.upgrades import a_full_upgrade

OF_THE_SERVER = {".uid", ".generation", ".resource_version", ".annotations", ".labels", ".deleting"}


def missing(value, path=""):
    """Paths of members that are empty; a list is judged by its entries."""
    if is_dataclass(value) or isinstance(value, Struct):
        for name in [field.name for field in fields(value)] if is_dataclass(value) else value.__struct_fields__:
            yield from missing(getattr(value, name), f"{path}.{name}")
    elif isinstance(value, tuple) and value:
        for entry in value:
            yield from missing(entry, path)
    elif value in (None, "", 0, (), {}, False):
        yield path


def test_a_device_with_every_member_is_read_with_every_member():
    zeros = {".conditions.message", ".session.control_revision"}
    from_annotations = {".is_node_optional"}
    assert set(missing(decode_device(a_full_device()))) - OF_THE_SERVER == zeros | from_annotations


def test_an_upgrade_with_every_member_is_read_with_every_member():
    result = set(missing(decode_upgrade(a_full_upgrade()))) - OF_THE_SERVER
    zeros = {".admission.revocation_reason", ".claims.control_revision", ".manager_control.pause"}
    others = {".created", ".finalizers", ".is_preinstalled", ".settled"}
    assert {path for path in result if not path.startswith(".binding.")} == zeros | others


def test_a_sample_of_the_schema_is_read_whole():
    sample = parse_sample(a_sample())
    assert set(missing(sample)) == {".unknown_reason", ".invalid_reason"}
    assert sample.interfaces[0].headroom == 90


def test_the_order_of_a_sample_names_exactly_the_members_of_the_schema():
    text = (find_manifest("crds") / "cisco.vk_ciscodevices.yaml").read_bytes()
    (document,) = load(text, file="crd.yaml").documents
    obj = document.tree["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["status"]["properties"]
    sample = obj["healthObservation"]["properties"]["network"]["properties"]
    # No gate reads the other fields, so the hash leaves them out.
    assert set(sample) == {*names.SAMPLE_FIELDS, "otherDownPorts", "learnedVlans", "sessionSource", "routing"}
    assert set(sample["interfaces"]["items"]["properties"]) == set(names.SAMPLE_INTERFACE_FIELDS)
    assert set(sample["neighbors"]["items"]["properties"]) == {
        *names.SAMPLE_NEIGHBOR_FIELDS,
        "remoteInterface",
        "capability",
    }
