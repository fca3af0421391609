"""gNMI paths, what is asked of a device, and the numbers that it sends. No I/O."""

import re
from dataclasses import dataclass
from typing import Final, NamedTuple, TypeAlias

_ELEMENT: Final = re.compile(r"/((?:[A-Za-z_][\w.-]*:)?[A-Za-z_][\w.-]*)((?:\[[\w.:-]+=(?:[^\]\\]|\\.)+\])*)", re.ASCII)
_KEY: Final = re.compile(r"\[([^=]+)=((?:[^\]\\]|\\.)+)\]")


class PathElement(NamedTuple):
    """A YANG node, which may have its module in front, and for a list the names and values of its keys."""

    name: str
    keys: tuple[tuple[str, str], ...] = ()

    @property
    def local_name(self) -> str:
        return self.name.rpartition(":")[2]


GnmiPath: TypeAlias = tuple[PathElement, ...]


class Sample(NamedTuple):
    """The value of one leaf."""

    path: GnmiPath
    value: int | float


@dataclass(frozen=True, slots=True)
class SubscriptionRequest:
    """Paths to sample at one interval. With an empty `origin`, each path has the one that IOS XE expects for it."""

    paths: tuple[GnmiPath, ...]
    interval_s: float
    origin: str = ""


def parse_path(text: str) -> GnmiPath:
    """Parse a path such as `/interfaces/interface[name=Gi1/0/1]/state`. Raises ValueError."""
    text = f"/{text.removeprefix('/').removesuffix('/')}"
    elements = []
    position = 0
    while position < len(text):
        if (found := _ELEMENT.match(text, position)) is None:
            raise ValueError(f"it is no gNMI path from character {position + 1} on")
        keys = ((name, _unquote(value)) for name, value in _KEY.findall(found[2]))
        elements.append(PathElement(found[1], tuple(keys)))
        position = found.end()
    return tuple(elements)


def _unquote(value: str) -> str:
    """Return the value of a key. XPath has it in quotes, which a device would take as a part of the name."""
    if len(value) > 1 and value[0] == value[-1] and value[0] in "'\"":
        value = value[1:-1]
    return re.sub(r"\\(.)", r"\1", value)
