"""Packing the data of a large fleet changes neither a configuration nor a position."""

import pytest

from gitops_ctl.documents.nac import packing
from gitops_ctl.documents.nac.files import ListedFiles
from gitops_ctl.documents.nac.incremental import ChangedDevices, InputDigests
from gitops_ctl.workflows.projects.resolve import resolve_files

SWITCH = """\
iosxe:
  devices:
    - name: NAME
      variables: {room: lab}
      configuration:
        system: {hostname: NAME, ip_routing: no}
        banner:
          motd: |
            Room ${room}
        vlan:
          vlans:
            - &users {id: 10, name: 010}
            - {<<: *users, id: 20}
        aaa:
          usernames:
            - {name: operator, secret: !env OPERATOR}
"""
FILES = {
    "data/a.yaml": "iosxe: {global: {configuration: {system: {hostname: all}, vlan: {vlans: [{id: 30}]}}}}",
    "data/sw1.yaml": SWITCH.replace("NAME", "sw1"),
    "data/sw2.yaml": SWITCH.replace("NAME", "sw2"),
    "data/z.yaml": "iosxe: {devices: [{name: sw2, configuration: {vlan: {vlans: [{id: 40}]}}}]}",
}


def describe(node):
    value = node.value
    if isinstance(value, dict):
        value = {key: describe(child) for key, child in value.items()}
    elif isinstance(value, list):
        value = [describe(item) for item in value]
    return value, node.origin, node.layer, node.is_block, node.overrode and describe(node.overrode)


def resolve(*, is_incremental):
    selection = ChangedDevices(InputDigests()) if is_incremental else None
    project = resolve_files(ListedFiles(FILES, lambda path: FILES[path].encode()), "", selection=selection)
    assert (project.has_errors, len(project.devices)) == (False, 2)
    devices = [(item.configuration, item.secrets, item.overrides, describe(item.tree)) for item in project.devices]
    return devices, project.problems, selection and selection.build_digests()


@pytest.mark.parametrize("is_incremental", [False, True])
def test_packed_devices_resolve_as_others_do(monkeypatch, is_incremental):
    expected = resolve(is_incremental=is_incremental)
    unpacked = []
    copy_to_layer = packing.PackedNode.copy_to_layer
    monkeypatch.setattr(packing, "_UNPACKED_FILES", 0)
    monkeypatch.setattr(packing, "_has_memory_limit", lambda: True)
    monkeypatch.setattr(packing, "_MIN_FILE_BYTES", 0)
    monkeypatch.setattr(
        packing.PackedNode, "copy_to_layer", lambda node, layer: unpacked.append(layer) or copy_to_layer(node, layer)
    )

    assert resolve(is_incremental=is_incremental) == expected
    assert "device sw1" in unpacked
