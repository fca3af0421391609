"""Format and parse JSON pointers (RFC 6901)."""

from collections.abc import Iterable
from functools import lru_cache
from typing import Any


def format_pointer(steps: Iterable[str | int]) -> str:
    """Format path segments as a pointer such as `/spec/ports/0`. The root is the empty string."""
    return "".join(f"/{str(step).replace('~', '~0').replace('/', '~1')}" for step in steps)


@lru_cache(maxsize=1024)
def parse_pointer(pointer: str) -> tuple[str, ...]:
    """Return the unescaped segments of a pointer. List indexes remain strings."""
    if not pointer:
        return ()
    return tuple(step.replace("~1", "/").replace("~0", "~") for step in pointer[1:].split("/"))


def read_value(data: Any, pointer: str) -> str:
    """Return the value at a pointer as text; empty if there is none."""
    try:
        for step in parse_pointer(pointer):
            data = data[int(step) if isinstance(data, list | tuple) else step]
    except LookupError, TypeError, ValueError:
        return ""
    return str(data)
