"""The commands that are put together from single sections are those of the whole data."""

import re

import pytest

from gitops_ctl.devices.drivers.iosxe.config import commands
from gitops_ctl.devices.drivers.iosxe.config.commands import build_commands, load_command_table
from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES
from gitops_ctl.devices.drivers.iosxe.config.tickets import sections
from gitops_ctl.devices.drivers.iosxe.config.tickets.sections import build_all_commands
from gitops_ctl.devices.yang.data.tree import build_data_tree
from gitops_ctl.devices.yang.sections import SectionCache
from tests.unit.devices.drivers.iosxe.config.tickets.test_random_tickets import RandomData

pytestmark = pytest.mark.ci


def describe(built):
    return [(name, item.text, item.keys, describe(item.children or {})) for name, item in built.items()]


def assert_same_as_whole(configuration):
    whole = build_commands(build_data_tree(TABLES, configuration))
    assert describe(build_all_commands(configuration)) == describe(whole)


def test_sections_give_the_commands_of_the_whole_in_their_order():
    for seed in range(10):
        assert_same_as_whole(RandomData(seed).configuration())


def test_two_sections_may_enter_one_mode(monkeypatch):
    table = {
        "system": [{"$mode": "shared", "hostname": [{"$line": "host | {.}"}]}],
        "vtp": [{"$mode": "shared", "domain": [{"$line": "domain | {.}"}]}],
    }
    for module in (commands, sections):
        monkeypatch.setattr(module, "load_command_table", lambda: table)
    monkeypatch.setattr(sections, "_KNOWN", SectionCache(0))

    (mode,) = build_all_commands({"vtp": {"domain": "b"}, "system": {"hostname": "a"}}).values()

    assert [item.text for item in mode.children.values()] == ["host a", "domain b"]


def test_an_edit_of_the_data_is_seen():
    configuration = {"system": {"ip_routing": True}}
    build_all_commands(configuration)

    configuration["system"]["ip_routing"] = False

    assert "no ip routing" in [item.text for item in build_all_commands(configuration).values()]


def list_outside_templates(rules, depth):
    """Yield the templates with a variable that goes up to the whole configuration."""
    for rule in rules:
        own = depth if "$line" in rule else depth + 1
        for key, value in rule.items():
            if key == "$inner":
                yield from list_outside_templates(value, own - 1)
            elif key == "$command" or not key.startswith("$"):
                yield from list_outside_templates(value, own)
            elif isinstance(value, str) and any(len(up) >= own for up in re.findall(r"\^+(?=[a-z])", value)):
                yield value


def test_no_template_reads_another_section():
    tables = [rules for key, rules in load_command_table().items() if not key.startswith("$")]

    assert [template for rules in tables for template in list_outside_templates(rules, 0)] == []
