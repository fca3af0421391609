"""Parses the files of a static Ansible inventory into hosts, groups and variables.

Nothing is run or decrypted, and no error quotes the text, which may hold passwords.
"""

import ast
import re
import shlex
import string
import warnings
from collections import defaultdict
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

import yaml

from gitops_ctl.core.bounded_yaml import YamlLimitError, compose_one
from gitops_ctl.devices.onboarding.lists.model import MAX_DEVICES, build_refusal, require_within_limit
from gitops_ctl.devices.onboarding.lists.text import read_list_text

YAML_SUFFIXES: Final = (".yml", ".yaml", ".json")
_MAX_MENTIONS: Final = 10 * MAX_DEVICES
"""Of hosts and groups together. A host can be in several groups, and a YAML alias repeats all below it."""
_MAX_PATTERN_LENGTH: Final = 300
_SECTION: Final = re.compile(r"\[([^:\]\s]+)(?::(\w+))?\]\s*(?:#.*)?")
_RANGE: Final = re.compile(r"\[(\w*):(\w+)(?::([1-9][0-9]*))?\]")
_EXPORT_HINT: Final = "export it with `ansible-inventory -i INVENTORY --list --yaml > hosts.yml`, and pass that file"
_SYNTAX_HINT: Final = "correct the line; `ansible-inventory -i INVENTORY --graph` shows what Ansible reads"


@dataclass(slots=True)
class AnsibleEntry:
    """A host or a group. `parents` are the groups that list it; only variables with a scalar value are kept."""

    place: str = ""
    parents: set[str] = field(default_factory=set)
    variables: dict[str, str] = field(default_factory=dict)


@dataclass(slots=True)
class AnsibleInventory:
    """What the inventory files say, without `group_vars` and `host_vars`."""

    hosts: dict[str, AnsibleEntry] = field(default_factory=dict)
    groups: dict[str, AnsibleEntry] = field(default_factory=lambda: defaultdict(AnsibleEntry))
    mentions: int = 0

    def count_mentions(self, count: int, place: str) -> None:
        """Add `count` to the number of hosts and groups named so far, and refuse the inventory if it exceeds the limit.

        Ranges and aliases can make an inventory with few hosts take too long to read.
        """
        self.mentions += count
        if self.mentions > _MAX_MENTIONS:
            message = f"the inventory names hosts and groups more than {_MAX_MENTIONS:,} times"
            raise build_refusal(message, place, "check its ranges and aliases, or onboard it in parts")

    def add_hosts(self, pattern: str, group: str, variables: dict[str, str], place: str) -> None:
        if match := re.fullmatch(r"\[([0-9a-fA-F:]*:[0-9a-fA-F:]*:[0-9a-fA-F:]*)\]:([0-9]+)", pattern) or re.fullmatch(
            r"((?:[^:\[]|\[[^\]]*\])+):([0-9]+)", pattern
        ):
            pattern = match[1]
            variables = {"ansible_port": match[2], **variables}
        names = _expand_ranges(pattern, place)
        self.count_mentions(len(names), place)
        require_within_limit(len(self.hosts) + sum(name not in self.hosts for name in names), place)
        for name in names:
            host = self.hosts.setdefault(name, AnsibleEntry(place))
            host.parents.add(group)
            host.variables |= variables
            if "ansible_host" in variables:
                host.place = place


def add_inventory_file(inventory: AnsibleInventory, path: Path) -> None:
    """Add the hosts and groups of an INI or YAML file. Without a YAML suffix, the content decides which it is.

    A script, an encrypted file and a dynamic inventory are refused.
    """
    text = read_list_text(path)
    if text.startswith(("#!", "$ANSIBLE_VAULT")):
        raise build_refusal("the inventory is a script, or is encrypted", str(path), _EXPORT_HINT)
    if path.suffix.lower() not in YAML_SUFFIXES and not is_yaml_inventory(text):
        _add_ini(inventory, text, path)
        return
    groups = _read_mapping(parse_yaml(text, path), path)
    if groups.keys() & {"plugin", "_meta"}:
        raise build_refusal("the inventory is dynamic", str(path), _EXPORT_HINT)
    for name, body in groups.items():
        _add_yaml_group(inventory, name, body, path, ())


def is_yaml_inventory(text: str) -> bool:
    """Return True if the first line that is neither blank nor a comment starts with a YAML key, `---` or `{`."""
    return re.match(r"(?:[ \t]*(?:#.*)?\n)*[ \t]*(?:---|\{|[\w.-]+:(?:\s|$))", text) is not None


def _expand_ranges(pattern: str, place: str) -> list[str]:
    match = _RANGE.search(pattern)
    if match is None:
        return [pattern]
    if len(pattern) > _MAX_PATTERN_LENGTH:
        raise build_refusal("the range of host names is too long", place, _SYNTAX_HINT)
    first = match[1] or "0"
    last = match[2]
    step = int(match[3] or 1)
    values: list[str] = []
    if first.isdecimal() and last.isdecimal() and len(last) < 10 and int(last) - int(first) < MAX_DEVICES:
        width = len(first) if first.startswith("0") else 0
        values = [str(number).zfill(width) for number in range(int(first), int(last) + 1, step)]
    elif len(first + last) == 2 and {first, last} <= set(letters := string.ascii_letters):
        values = list(letters[letters.index(first) : letters.index(last) + 1 : step])
    tails = _expand_ranges(pattern[match.end() :], place)
    if not 0 < len(values) * len(tails) <= MAX_DEVICES:
        hint = f"write it like [01:20] or [a:f], for at most {MAX_DEVICES:,} hosts"
        raise build_refusal("the range of host names is not valid", place, hint)
    return [f"{pattern[: match.start()]}{value}{tail}" for value in values for tail in tails]


def _add_ini(inventory: AnsibleInventory, text: str, path: Path) -> None:
    group = "ungrouped"
    kind = "hosts"
    for number, line in enumerate(map(str.strip, text.split("\n")), 1):
        place = f"{path}:{number}"
        if not line or line[0] in "#;":
            continue
        if section := _SECTION.fullmatch(line):
            group = section[1]
            kind = section[2] or "hosts"
            if kind not in ("hosts", "vars", "children"):
                raise build_refusal("a section is [GROUP], [GROUP:vars] or [GROUP:children]", place, _SYNTAX_HINT)
        elif line.startswith("[") and line.endswith("]"):
            raise build_refusal("the name of a group cannot have spaces", place, _SYNTAX_HINT)
        elif kind == "vars":
            inventory.groups[group].variables |= _parse_assignments([line], place)
        elif words := _split_words(line, place):
            if kind == "children":
                inventory.groups[words[0]].parents.add(group)
            else:
                inventory.add_hosts(words[0], group, _parse_assignments(words[1:], place), place)


def _split_words(line: str, place: str) -> list[str]:
    try:
        return shlex.split(line, comments=True)
    except ValueError:
        raise build_refusal("a quote is not closed", place, _SYNTAX_HINT) from None


def _parse_assignments(words: list[str], place: str) -> dict[str, str]:
    variables = {}
    for word in words:
        key, equals, value = (part.strip() for part in word.partition("="))
        if not key or not equals:
            raise build_refusal("a variable must be written as NAME=VALUE", place, _SYNTAX_HINT)
        with suppress(ValueError, SyntaxError, TypeError), warnings.catch_warnings(action="ignore"):
            value = str(ast.literal_eval(value))
        variables[key] = value
    return variables


def parse_yaml(text: str, path: Path) -> yaml.Node | None:
    """Return the nodes of a document, so that tags such as `!vault` need no meaning and scalars stay as typed."""
    try:
        return compose_one(text)
    except (yaml.YAMLError, UnicodeError) as error:
        mark = getattr(error, "problem_mark", None)
        place = f"{path}:{mark.line + 1}" if mark else str(path)
        if isinstance(error, YamlLimitError):
            raise build_refusal(f"the file cannot be read: {error.problem}", place, _EXPORT_HINT) from None
        raise build_refusal("the file is not valid YAML", place, "check the indentation, tabs and quotes") from None


def _list_pairs(node: yaml.Node | None, path: Path) -> Iterator[tuple[yaml.Node, yaml.Node]]:
    if node is None or node.tag.endswith(":null"):
        return
    place = f"{path}:{node.start_mark.line + 1}"
    if isinstance(node, yaml.ScalarNode):  # Ansible reads one name like a mapping with that key
        yield node, yaml.ScalarNode("tag:yaml.org,2002:null", "")
        return
    if not isinstance(node, yaml.MappingNode):
        raise build_refusal("a mapping is required here, not a list", place, "write `NAME:` instead of `- NAME`")
    try:
        yaml.constructor.SafeConstructor().flatten_mapping(node)
    except yaml.YAMLError:
        raise build_refusal("a merge key (<<) needs a mapping", place, _SYNTAX_HINT) from None
    yield from ((key, value) for key, value in node.value if isinstance(key, yaml.ScalarNode))


def _read_mapping(node: yaml.Node | None, path: Path) -> dict[str, yaml.Node]:
    return {key.value: value for key, value in _list_pairs(node, path)}


def read_variables(node: yaml.Node | None, path: Path) -> dict[str, str]:
    """Return the scalar variables of a mapping. An encrypted one is given as a template that cannot be filled in."""
    return {
        name: "{{ !vault }}" if value.tag == "!vault" else "" if value.tag.endswith(":null") else value.value
        for name, value in _read_mapping(node, path).items()
        if isinstance(value, yaml.ScalarNode)
    }


def _add_yaml_group(
    inventory: AnsibleInventory, name: str, body: yaml.Node, path: Path, above: tuple[str, ...]
) -> None:
    if name in above:
        raise build_refusal(f"the group {name} contains itself", str(path), _SYNTAX_HINT)
    inventory.count_mentions(1, str(path))
    inventory.groups[name].parents.update(above[-1:])
    for key, value in _list_pairs(body, path):
        if key.value == "vars":
            inventory.groups[name].variables |= read_variables(value, path)
        elif key.value == "children":
            for child, child_body in _read_mapping(value, path).items():
                _add_yaml_group(inventory, child, child_body, path, (*above, name))
        elif key.value == "hosts":
            for host, variables in _list_pairs(value, path):
                place = f"{path}:{host.start_mark.line + 1}"
                inventory.add_hosts(host.value, name, read_variables(variables, path), place)
        else:
            # Ansible warns and goes on, and the hosts below the key are lost.
            place = f"{path}:{key.start_mark.line + 1}"
            message = f"the group {name} has a key other than hosts, children and vars"
            raise build_refusal(message, place, "indent it below one of these")
