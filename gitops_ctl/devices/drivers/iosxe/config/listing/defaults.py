"""Finds the commands that a device has by default. NETCONF does not report them, so no stored line shows them."""

import re
from collections.abc import Iterator, Mapping
from functools import lru_cache
from typing import Final

from gitops_ctl.devices.drivers.iosxe.config.commands import Rule, load_command_table
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.listing import LinePath

_INTERFACE: Final = r"\ninterface (?:Port-channel-subinterface )?(\S+ [0-9]\S*)"
_SWITCH_LINE: Final = re.compile(r"\n(?:switch [0-9]+ provision |policy policy-map system-cpp-policy)")


def list_implied(text: str, lines: str, release: str, platform: str) -> Iterator[LinePath]:
    """Yield the default command that a search text ends with, in each place where a device with these lines has it."""
    for command, rule in _select_rules(text).items():
        stored = f"\n{lines}"
        if "default" in rule and not _has_model_default(rule["default"], release, platform):
            continue
        if rule.get("switch") and not _is_switch(stored, platform):
            continue

        if "interfaces" in rule:
            yield from ((f"interface {name}", command) for name in _list_interfaces(rule, stored))
        elif not re.search(f"\n(?:{rule['unless']})", stored):
            yield (command,)


@lru_cache(maxsize=16)
def _select_rules(text: str) -> Mapping[str, Rule]:
    # Only a whole command counts. Otherwise `aaa new-model` would find each device that lacks it.
    words = f" {text}".replace("-", " ")
    rules = load_command_table()["$implied"][0]
    return {name: rule for name, rule in rules.items() if words.endswith(f" {name}".lower().replace("-", " "))}


@lru_cache(maxsize=256)
def _has_model_default(default: str, release: str, platform: str) -> bool:
    profile = Profile(release, platform)
    if profile.is_older:  # its own model is not known
        return False

    path, _, value = default.partition("=")
    node = profile.schema
    for name in path.split("/"):
        if name not in node.children:
            return False
        node = node.children[name]
    return node.default == value


def _is_switch(stored: str, platform: str) -> bool:
    if platform:
        return platform == "C9000"
    return _SWITCH_LINE.search(stored) is not None


def _list_interfaces(rule: Rule, stored: str) -> list[str]:
    excluded = set(re.findall(f"{_INTERFACE} (?:{rule['unless']})", stored))
    present = dict.fromkeys(re.findall(_INTERFACE, stored))
    names = (name.replace(" ", "") for name in present if name not in excluded)
    return [name for name in names if re.fullmatch(rule["interfaces"], name)]
