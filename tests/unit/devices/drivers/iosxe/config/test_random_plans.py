"""Seeded sequences of configurations, edits by hand and interrupted writes, for every table."""

import random

import pytest

from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.partial_trunks import is_partial_list, list_unknown_edits
from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES, Profile
from gitops_ctl.devices.drivers.iosxe.config.trunk_vlans import is_trunk_vlans
from gitops_ctl.devices.selftest.rows.cases import generate_cases
from tests.support.devices.config.engine import render_configuration, validate_configuration
from tests.support.devices.config.plans import ManagedDevice
from tests.support.devices.config.random_specs import merge, vary
from tests.unit.devices.drivers.iosxe.config.test_plans import Datastore

pytestmark = pytest.mark.ci


def draw_configuration(rows, rng):
    configuration = {}
    for row in rng.choices(rows, k=4):
        merged = merge(configuration, vary(row, rng), rng)
        if not any(diagnostic.severity == "error" for diagnostic in validate_configuration(merged)):
            configuration = merged
    return configuration


def list_nodes(node, path=()):
    nodes = {}
    for node_id, child in node.children.items():
        nodes |= {(*path, node_id): child} | list_nodes(child, (*path, node_id))
    return nodes


def read_nodes(device):
    return list_nodes(parse_native(device.datastore.read()))


def draw_sequences(key):
    # An MST instance has 4,093 VLANs by default, which is slow and shows nothing more.
    cases = [
        case
        for case in generate_cases(key, lambda _: {}, Profile("17.18"))
        if not case.problem and "mst_" not in case.name
    ]
    rng = random.Random(key)
    for start in rng.sample(range(len(cases)), min(3, len(cases))):
        rows = [case.build_configuration() for case in cases[max(0, start - 4) : start + 4]]
        yield [draw_configuration(rows, rng) for _ in range(5)]


def check_successful_writes(configurations):
    """Each one can be reversed, and in the end only what is never deleted is left."""
    device, kept = ManagedDevice(Datastore()), set()
    for configuration in configurations:
        before = device.snapshot()
        plan = device.apply(configuration)
        reverted = ManagedDevice(Datastore())
        reverted.datastore.tree = device.datastore.tree
        reverted.reverse(plan)
        assert reverted.snapshot() == before
        kept |= {path[:n] for path, node in list_nodes(plan.desired).items() if node.keep for n in range(len(path) + 1)}
    device.apply({})
    assert read_nodes(device).keys() <= kept


def check_failed_writes(by_hand, ours, *failed):
    """What was there and was never part of a successful write stays."""
    device = ManagedDevice(Datastore())
    device.edit_by_hand(by_hand)
    device.apply(ours)
    declared = list_nodes(render_configuration(ours))
    whole = {path for path, node in declared.items() if node.atomic or is_trunk_vlans(node.schema)}
    foreign = {
        (path, node.value)
        for path, node in read_nodes(device).items()
        if path not in declared and not any(path[:n] in whole for n in range(len(path)))
    }
    for configuration in failed:
        device.interrupt(configuration, applied=False)
    device.apply({})
    assert foreign <= {(path, node.value) for path, node in read_nodes(device).items()}


def check_restores(by_hand, *ours):
    """Every value that was set by hand is there in the end, unless the data declared it as it was."""
    device = ManagedDevice(Datastore())
    device.apply({"system": {"hostname": "owned"}} if "system" not in by_hand else {"cdp": {"holdtime": 30}})
    owned = read_nodes(device)
    device.edit_by_hand(by_hand)
    first = {path: node.value for path, node in read_nodes(device).items() if not node.children and path not in owned}
    has_partial_list = any(
        is_trunk_vlans(node.schema) and is_partial_list(node) for node in read_nodes(device).values()
    )
    imported = set()
    for configuration in ours:
        present = read_nodes(device)
        plan = device.apply(configuration)
        edited = {id(edit.desired) for edit in list_edits(plan.edit) if not (edit.node.secret or edit.node.write_only)}
        for path, node in list_nodes(plan.desired).items():
            is_same = path in present and id(node) not in edited and not node.restored
            imported |= (
                {path} if is_same and (node.schema.kind != "container" or is_trunk_vlans(node.schema)) else set()
            )
    if list(list_unknown_edits(device.plan({}).edit)):
        # The driver refuses this write, since only a part of the earlier VLAN list is known.
        assert has_partial_list
        return
    device.apply({})
    last = read_nodes(device)
    for path, value in first.items():
        if not any(path[:n] in imported for n in range(len(path) + 1)):
            assert (path in last and last[path].value) == value, path


def list_edits(edit):
    return [below for child in edit.children for below in (child, *list_edits(child))]


@pytest.mark.parametrize("key", TABLES.keys)
def test_only_what_is_owned_changes(key):
    for configurations in draw_sequences(key):
        check_successful_writes(configurations)
        check_failed_writes(*configurations)
        check_restores(*configurations[:3])
