"""Turns an answer about the history into parts that each fit into a DeviceOperation, and back. No I/O.

A part has a line with the digest of the answer and the number of parts, and then base64.
"""

import base64
import zlib
from collections.abc import Sequence
from typing import Final

import msgspec

from gitops_ctl.api.cisco.device_operation import MAX_OUTPUT_BYTES
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.devices.config.history.model import HistoryAnswer

PART_LENGTH: Final = MAX_OUTPUT_BYTES - 1024
MAX_PARTS: Final = 100


def split_answer(answer: HistoryAnswer) -> list[str]:
    """Return the parts of an answer; raises BlockedError if there would be too many."""
    text = base64.b64encode(zlib.compress(msgspec.msgpack.encode(answer))).decode()
    if len(starts := range(0, len(text), PART_LENGTH)) > MAX_PARTS:
        raise BlockedError("the answer is too large to be sent; push the history to a Git server, and read it there")
    header = f"{digest_bytes(text.encode())} {len(starts)}\n"
    return [header + text[start : start + PART_LENGTH] for start in starts]


def parse_header(part: str) -> tuple[str, int]:
    """Return the digest of the answer that a part belongs to, and the number of its parts."""
    digest, _, count = part.partition("\n")[0].partition(" ")
    return digest, int(count) if count.isdecimal() else 1


def join_parts(parts: Sequence[str]) -> HistoryAnswer:
    """Decode the answer from the parts that `split_answer` made; raises BlockedError if they are damaged."""
    try:
        data = zlib.decompress(base64.b64decode("".join(part.partition("\n")[2] for part in parts)))
        return msgspec.msgpack.decode(data, type=HistoryAnswer)
    except (ValueError, zlib.error, msgspec.DecodeError) as error:
        hint = "use the same release of gitops-ctl as the system"
        raise BlockedError(f"the answer of the network worker cannot be read: {error}", hint=hint) from None
