"""The committed stubs match a fresh run of the generator and the descriptors that Talos publishes."""

import json
from pathlib import Path
from types import ModuleType

import pytest
from google.protobuf import descriptor_pb2
from google.protobuf.descriptor import Descriptor, EnumDescriptor, FieldDescriptor

from gitops_ctl.api.proto.cosi import state_pb2
from gitops_ctl.api.proto.talos.common import common_pb2
from gitops_ctl.api.proto.talos.machine import machine_pb2
from gitops_ctl.api.proto.talos.resource.config import config_pb2
from gitops_ctl.api.proto.talos.resource.definitions.enums import enums_pb2
from gitops_ctl.api.proto.talos.resource.definitions.k8s import k8s_pb2
from gitops_ctl.api.proto.talos.resource.definitions.runtime import runtime_pb2
from gitops_ctl.api.proto.talos.resource.definitions.v1alpha1 import v1alpha1_pb2
from tools.generate_stubs import GNMI, GNOI, TALOS, TARGET, descriptor_set, differences, generate

pytestmark = [pytest.mark.peers, pytest.mark.slow]

STUBS = (common_pb2, machine_pb2, config_pb2, enums_pb2, k8s_pb2, runtime_pb2, v1alpha1_pb2)


@pytest.fixture(scope="module")
def published_descriptors() -> dict[str, descriptor_pb2.FileDescriptorProto]:
    """The module's own compiled descriptor, which did not go through our generator."""
    result = descriptor_pb2.FileDescriptorSet.FromString(descriptor_set())
    return {file.name: file for file in result.file}


def test_a_fresh_run_gives_what_is_committed(tmp_path: Path) -> None:
    generate(tmp_path)
    assert differences(tmp_path) == []


def test_the_manifest_says_what_they_were_made_from() -> None:
    manifest = json.loads((TARGET / "SOURCES.json").read_text())
    assert [(item["module"], item["version"]) for item in manifest["modules"]] == [
        ("github.com/siderolabs/talos", "v1.14.0"),
        ("github.com/openconfig/gnoi", "v0.5.0"),
        ("github.com/openconfig/gnmi", "v0.14.1"),
    ]
    for published in (TALOS, GNOI, GNMI):
        licences = {entry["licence"] for entry in manifest["files"] if published.module in entry["source"]}
        assert licences == {published.licence}
    assert (TARGET / "talos" / "LICENSE").read_text().startswith("Mozilla Public License Version 2.0")
    assert "Apache License" in (TARGET / "gnoi" / "LICENSE").read_text()


@pytest.mark.parametrize("stub", STUBS, ids=lambda stub: stub.__name__.rpartition(".")[2])
def test_each_generated_type_has_all_published_fields_with_their_numbers_types_and_names(
    stub: ModuleType, published_descriptors: dict[str, descriptor_pb2.FileDescriptorProto]
) -> None:
    ours = stub.DESCRIPTOR
    theirs = published_descriptors[ours.name.partition("/talos/")[2]]
    assert ours.package == theirs.package
    assert ours.message_types_by_name or ours.enum_types_by_name
    assert set(ours.services_by_name) == {service.name for service in theirs.service}
    messages = {message.name: message for message in theirs.message_type}
    for name, message in ours.message_types_by_name.items():
        assert agreeing(message, messages[name]) == fields(messages[name])
    enums = {enum.name: enum for enum in theirs.enum_type}
    for name, enum in ours.enum_types_by_name.items():
        agreeing_values(enum, enums[name])


def test_methods_and_their_messages_agree(published_descriptors: dict[str, descriptor_pb2.FileDescriptorProto]) -> None:
    service = published_descriptors["machine/machine.proto"].service[0]
    ours = machine_pb2.DESCRIPTOR.services_by_name[service.name]
    assert {f"{ours.name}.{method.name}" for method in ours.methods} == set(TALOS.used["machine/machine.proto"])
    methods = {method.name: method for method in service.method}
    for result in ours.methods:
        method = methods[result.name]
        assert f".{result.input_type.full_name}" == method.input_type
        assert f".{result.output_type.full_name}" == method.output_type
        assert (result.client_streaming, result.server_streaming) == (method.client_streaming, method.server_streaming)


def test_a_request_that_forgets_its_mode_would_ask_for_a_reboot() -> None:
    assert machine_pb2.ApplyConfigurationRequest().mode == machine_pb2.ApplyConfigurationRequest.REBOOT


def test_our_own_file_of_the_state_service_has_the_published_numbers() -> None:
    fields_of = {
        "GetRequest": {"namespace": 1, "type": 2, "id": 3, "options": 4},
        "ListRequest": {"namespace": 1, "type": 2, "options": 3},
        "WatchRequest": {"namespace": 1, "type": 2, "id": 3, "options": 4, "api_version": 5},
        "Resource": {"metadata": 1, "spec": 2},
        "Spec": {"proto_spec": 1, "yaml_spec": 2},
        "Event": {"resource": 1, "event_type": 2, "old": 3, "error": 4, "bookmark": 5},
        "Metadata": {
            "namespace": 1,
            "type": 2,
            "id": 3,
            "version": 4,
            "owner": 5,
            "phase": 6,
            "created": 7,
            "updated": 8,
            "finalizers": 9,
            "labels": 10,
            "annotations": 11,
        },
    }
    for name, numbers in fields_of.items():
        result = state_pb2.DESCRIPTOR.message_types_by_name[name]
        assert {field.name: field.number for field in result.fields} == numbers
    assert state_pb2.DESCRIPTOR.services_by_name["State"].full_name == "cosi.resource.State"


def fields(message: descriptor_pb2.DescriptorProto) -> int:
    return len(message.field) + sum(map(fields, message.nested_type))


def agreeing(ours: Descriptor, theirs: descriptor_pb2.DescriptorProto) -> int:
    """Return the number of fields compared."""
    for field in theirs.field:
        result: FieldDescriptor = ours.fields_by_number[field.number]
        is_repeated = field.label == descriptor_pb2.FieldDescriptorProto.LABEL_REPEATED
        assert (result.name, result.type, result.is_repeated) == (field.name, field.type, is_repeated)
        target = result.message_type or result.enum_type
        assert target is None or f".{target.full_name}" == field.type_name
    assert len(ours.fields) >= len(theirs.field)
    for enum in theirs.enum_type:
        agreeing_values(ours.enum_types_by_name[enum.name], enum)
    nested = sum(agreeing(ours.nested_types_by_name[message.name], message) for message in theirs.nested_type)
    return len(theirs.field) + nested


def agreeing_values(ours: EnumDescriptor, theirs: descriptor_pb2.EnumDescriptorProto) -> None:
    result = {value.name: value.number for value in ours.values}
    assert {value.name: result.get(value.name) for value in theirs.value} == {
        value.name: value.number for value in theirs.value
    }
