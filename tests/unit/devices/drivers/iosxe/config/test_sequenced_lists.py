"""The steps in which the entries of an ACL or a prefix list get other numbers."""

from itertools import combinations, pairwise
from random import Random

import pytest
from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.drivers.iosxe.config.facts import NAMESPACE_PREFIX
from gitops_ctl.devices.drivers.iosxe.config.profile import IOS_XE, Profile
from gitops_ctl.devices.drivers.iosxe.config.sequenced.bridge import Gap
from gitops_ctl.devices.drivers.iosxe.config.sequenced.lists import list_edited_lists
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.tables.engine import render_configuration
from gitops_ctl.lab.simulators.iosxe.sequenced_lists import list_ignored
from tests.support.devices.config.sequenced_lists import (
    KINDS,
    build_list,
    find_matches,
    find_permitted,
    generate_lists,
    list_probes,
    read_entries,
)
from tests.support.devices.config.staged import MemoryDatastore, StagedSwitch

PROFILE = Profile("17.15", "C9000")
ANY = {"source": {"any": True}, "destination": {"any": True}}
REPLIES = {"action": "permit", "protocol": "tcp", "established": True, **ANY}
NO_SMB = {"action": "deny", "protocol": "tcp", **ANY, "destination": {"any": True, "port_type": "equal", "port": 445}}
REST = {"action": "permit", "protocol": "ip", **ANY}
OFFICE = {"action": "permit", "prefix": "192.0.2.0", "prefix_mask": "0.0.0.255"}
NOBODY_ELSE = {"action": "deny", "any": True, "log": True}


class StrictDatastore(MemoryDatastore):
    """Fails if IOS would not take an entry."""

    def edit(self, native):
        before = self.tree
        super().edit(native)
        assert not list_ignored(before, self.tree, ())


def permit_host(number):
    return {"action": "permit", "host": f"192.0.2.{number}"}


def number(*rules, step=10):
    return {step * index: rule for index, rule in enumerate(rules, 1)}


def list_states(first, second):
    """Yield what a list can have during one commit. Of a large commit, these have one or two commands run or left."""
    changed = [key for key in {*first, *second} if first.get(key) != second.get(key)]
    assert first.keys() <= second.keys() or second.keys() <= first.keys()
    assert all(key not in first or key not in second for key in changed)
    for count in {0, 1, 2, max(len(changed) - 2, 0), max(len(changed) - 1, 0), len(changed)}:
        for done in combinations(changed, count):
            yield {key: entry for key, entry in (first | second).items() if (key in first) != (key in done)}


def find_wrong_actions(kind, lists):
    """Return the actions that a list takes, at any command between `lists`, where the first and the last do not."""
    entries = {entry for numbered in lists for entry in numbered.values()}
    probes = list_probes(kind, entries)
    matches = {entry: find_matches(kind, entry, probes) for entry in entries}
    everything = (1 << len(probes)) - 1
    old, new = (find_permitted(numbered, matches, everything) for numbered in (lists[0], lists[-1]))

    wrong = set()
    for first, second in pairwise(lists):
        for state in list_states(first, second):
            permitted = find_permitted(state, matches, everything)
            wrong |= {"permit"} if permitted & ~(old | new) else set()
            wrong |= {"deny"} if old & new & ~permitted else set()
    return wrong


def renumber(kind, old, new):
    """Return the switch after the change, and the list before it and after each stage."""
    switch = StagedSwitch(PROFILE, StrictDatastore(PROFILE))
    configurations = switch.write(build_list(kind, old)) + switch.write(build_list(kind, new))
    return switch, list(map(read_entries, configurations))


def list_notes(kind, old, new):
    return list(IOS_XE.describe_effects(build_list(kind, old), build_list(kind, new)))


def is_between_hosts(rule):
    if "source" in rule:
        return "host" in rule["source"] and "host" in rule["destination"]
    return rule.get("prefix", "").endswith("/128" if ":" in rule.get("prefix", "") else "/32")


def check_random_edits(kind, seeds):
    moves = 0
    unsafe = 0
    for seed in seeds:
        old, new = generate_lists(Random(seed), kind)
        switch, lists = renumber(kind, old, new)
        notes = list_notes(kind, old, new)
        assert lists[-1].keys() == new.keys(), seed
        assert bool(notes) == (len(lists) > 2), seed
        if not notes:
            continue

        moves += 1
        # Only an entry between two hosts, or for one host route, can lack an exact replacement.
        risks = {action for action in ("permit", "deny") if any(f"may {action}" in note for note in notes)}
        assert not risks or any(map(is_between_hosts, new.values())), seed
        unsafe += bool(risks)
        assert find_wrong_actions(kind, lists) <= risks, seed
        undone = [lists[-1], *map(read_entries, switch.undo())]
        assert undone[-1] == lists[0], seed
        if not list_notes(kind, new, old)[1:]:
            assert find_wrong_actions(kind, undone) == set(), seed

    print(f"{kind}: {moves} of {len(seeds)} edits move entries, {unsafe} of them with a risk in the preview")
    assert moves > len(seeds) / 3


@pytest.mark.ci
@pytest.mark.parametrize("kind", KINDS)
def test_no_command_of_a_random_edit_changes_a_verdict_that_both_lists_share(kind):
    check_random_edits(kind, range(25))


@pytest.mark.soak
@pytest.mark.parametrize("kind", KINDS)
def test_many_random_edits(kind):
    check_random_edits(kind, range(25, 525))


@pytest.mark.parametrize(
    ("kind", "old", "new"),
    [
        ("extended", number(REPLIES, NO_SMB, REST), number(NO_SMB, REPLIES, REST)),
        ("extended", number(REPLIES, NO_SMB, REST, step=1), number(NO_SMB, REPLIES, REST, step=1)),
        (
            "standard",
            number(permit_host(1), permit_host(2), NOBODY_ELSE),
            number(permit_host(3), permit_host(1), permit_host(2), NOBODY_ELSE),
        ),
        ("standard", {10: {"action": "deny", "host": "192.0.2.1"}}, {20: {"action": "deny", "host": "192.0.2.1"}}),
        ("standard", {2**31 - 1: permit_host(1)}, {10: permit_host(1)}),
        ("standard", {10: OFFICE}, {20: permit_host(1)}),
        ("standard", number(OFFICE, NOBODY_ELSE), {10: permit_host(1), 15: permit_host(2), 20: NOBODY_ELSE}),
    ],
    ids=["swap", "no free numbers", "insert a host", "never empty", "highest number", "to a host", "to two hosts"],
)
def test_an_everyday_edit_has_safe_steps_and_one_note(kind, old, new):
    _, lists = renumber(kind, old, new)
    assert find_wrong_actions(kind, lists) == set()
    assert len(list_notes(kind, old, new)) == 1


def test_the_judge_finds_the_fault_of_removing_first():
    _, lists = renumber("extended", number(REPLIES, NO_SMB, REST), number(NO_SMB, REPLIES, REST))
    assert find_wrong_actions("extended", [lists[0], {30: lists[0][30]}, lists[-1]]) == {"permit"}


def test_entries_that_keep_their_numbers_take_one_commit_and_no_note():
    old = number(REPLIES, REST)
    new = old | {5: NO_SMB, 20: REST | {"log": True}}
    assert len(renumber("extended", old, new)[1]) == 2
    assert list_notes("extended", old, new) == []


@pytest.mark.parametrize(("action", "other"), [("deny", "permit"), ("permit", "deny")])
def test_an_entry_between_two_groups_has_no_safe_steps_and_the_preview_says_so(action, other):
    groups = {"action": action, "protocol": "ip", "source": {"object_group": "A"}, "destination": {"object_group": "B"}}
    old = {10: groups, 30: REST | {"action": other}}
    new = {20: groups, 30: REST | {"action": other}}
    switch, _ = renumber("extended", old, new)

    (found,) = list_edited_lists(switch.last_plan.edit)
    assert found.bridge.gaps == [Gap(20, other)]
    assert f"may {other}" in list_notes("extended", old, new)[1]


def test_a_list_has_its_new_effect_before_it_is_bound_and_after_its_new_groups():
    group = {"name": "A", "hosts": ["192.0.2.1"]}
    of_group = {"action": "permit", "protocol": "ip", **ANY, "source": {"object_group": "A"}}
    binding = {"interfaces": {"vlans": [{"id": 10, "ipv4": {"access_group_in": "EDGE"}}]}}
    switch = StagedSwitch(PROFILE, StrictDatastore(PROFILE))
    switch.write(build_list("extended", number(NO_SMB, REST)))

    stages = switch.write(
        build_list("extended", number(of_group, NO_SMB, REST)) | binding | {"object_groups_network": [group]}
    )
    assert (stages[0].find("{*}object-group") is not None, list(read_entries(stages[0]))) == (True, [10, 20])
    bound = next(read_entries(stage) for stage in stages if stage.find(".//{*}access-group") is not None)
    assert min(bound) > 30
    assert ("object-group", "A") in bound[min(bound)]


def test_only_a_written_entry_asks_for_a_device_sync():
    switch = StagedSwitch(PROFILE)
    switch.write(build_list("extended", number(REPLIES, REST)))
    edits = [switch.plan(build_list("extended", new)).edit for new in (number(REPLIES, REST, NO_SMB), number(REPLIES))]
    assert [CONFIG_DRIVER.split_edit(edit).needs_sync for edit in edits] == [True, False]


def test_a_repeated_entry_is_a_warning():
    data = build_list("extended", number(NO_SMB, REST, NO_SMB | {"log": False}))
    found = [(item.pointer, item.severity) for item in IOS_XE.check_data(data, PROFILE, ())]
    assert found == [("/access_lists/extended/0/entries/2", "warning")]


def test_a_move_is_found_in_the_spelling_of_a_switch():
    """A switch shows a name for a port, and a host in a second node too."""
    words = (
        "<action>permit</action><protocol>tcp</protocol><host-address>192.0.2.1</host-address><host>192.0.2.1</host>"
    )
    rule = f"<sequence>10</sequence><ace-rule>{words}<dst-any/><dst-eq>www</dst-eq></ace-rule>"
    acl = f'<extended xmlns="{NAMESPACE_PREFIX}acl"><name>EDGE</name><access-list-seq-rule>{rule}</access-list-seq-rule></extended>'
    native = etree.fromstring(
        f'<native xmlns="{NAMESPACE_PREFIX}native"><ip><access-list>{acl}</access-list></ip></native>'
    )
    target = {"any": True, "port_type": "equal", "port": 80}
    web = {"action": "permit", "protocol": 6, "source": {"host": "192.0.2.1"}, "destination": target}

    desired = render_configuration(build_list("extended", number(NO_SMB, web)), PROFILE)
    plan = compute_plan(desired, CONFIG_DRIVER.parse(native, desired.mask, PROFILE), Ownership())
    (found,) = list_edited_lists(plan.edit)
    assert (found.has_moves, found.bridge.gaps) == (True, [])


def test_remarks_move_with_their_list():
    remark = {"remark": "guests"}
    _, lists = renumber("extended", number(remark, NO_SMB, REST), number(REPLIES, remark, NO_SMB, REST))
    assert lists[-1][20] == (("remark", "guests"),)
