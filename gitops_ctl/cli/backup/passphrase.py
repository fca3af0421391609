"""The passphrase of a backup."""

import sys
from typing import BinaryIO, Final

import click

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused

_MAX_LINE_BYTES: Final = 2**20


def read_passphrase(file: BinaryIO | None, *, prompt: str = "Passphrase", confirm: bool = False) -> str:
    """Return the first line of the file, or ask.

    Raises:
        Refused: USAGE, there is no terminal, or the line is empty.
    """
    if file is None and not sys.stdin.isatty():
        hint = "pass --passphrase-file"
        raise Refused("a passphrase is needed, and there is no terminal to ask in", code=ErrorCode.USAGE, hint=hint)
    if file is None:
        return str(click.prompt(prompt, hide_input=True, confirmation_prompt=confirm, err=True))
    try:
        passphrase = file.readline(_MAX_LINE_BYTES).decode("utf-8-sig").rstrip("\r\n")
    except UnicodeDecodeError:
        passphrase = ""
    if not passphrase:
        hint = "correct the first line of --passphrase-file"
        raise Refused("the passphrase is empty or not UTF-8", code=ErrorCode.USAGE, hint=hint)
    return passphrase
