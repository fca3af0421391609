"""Reads the text of a ticket from arguments, a file or stdin."""

import sys
from collections.abc import Sequence
from typing import BinaryIO

import click

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.text_encoding import decode_text
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import MAX_TEXT_BYTES, require_small_text


def read_ticket_text(lines: Sequence[str], file: BinaryIO | None = None, *, errors: str = "strict") -> str:
    """Return the `lines`, or else the text of `file` or of stdin. `errors` is as for `bytes.decode`."""
    if lines and file:
        raise click.UsageError("give the commands as arguments or in a file, not both")
    if lines and tuple(lines) != ("-",):
        return "\n".join(lines)
    if file is None and not lines and sys.stdin.isatty():
        raise click.UsageError("give at least one command, such as 'snmp-server location basement'")

    data = (file or sys.stdin.buffer).read(MAX_TEXT_BYTES + 1)
    require_small_text(len(data))
    try:
        return decode_text(data, errors=errors)
    except UnicodeDecodeError as error:
        number = decode_text(data[: error.start], errors="replace").count("\n") + 1
        raise Refused(f"line {number} is not UTF-8", code=ErrorCode.USAGE, hint="save the text as UTF-8") from None
