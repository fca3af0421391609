"""Reads from the output of `follow` why a commit has stopped."""

import re

from tests.support.devices.campus.system import CommandResult


def list_held(followed: CommandResult) -> list[str]:
    return re.findall(r"^(\S+): Blocked \(ConsentRequired\)", followed.text, re.MULTILINE)


def is_held(followed: CommandResult) -> bool:
    return followed.code != 0 and bool(list_held(followed))


def is_unreachable(followed: CommandResult) -> bool:
    return followed.code != 0 and "Blocked (DeviceUnreachable)" in followed.text
