"""Filter a list by the query of a page, and cut it into pages."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final, Generic, TypeVar

PAGE_SIZE: Final = 100
_MAX_DIGITS: Final = 9

T = TypeVar("T")


@dataclass(frozen=True, slots=True)
class ListPage(Generic[T]):
    """One page of the rows that match `text`. `number` starts at 1, and `total` counts the rows of all pages.

    `order` is the value of `sort` in the query, for a list that can be sorted.
    """

    rows: Sequence[T]
    text: str
    number: int
    last: int
    total: int
    order: str = ""


def select_page(rows: Sequence[T], query: Mapping[str, str], describe: Callable[[T], str]) -> ListPage[T]:
    """Return the page that `page` names, of the rows whose description contains `q`. An invalid number means 1."""
    text, requested = query.get("q", "").strip(), query.get("page", "")
    matching = [row for row in rows if text.casefold() in describe(row).casefold()] if text else rows
    last = max(1, -(-len(matching) // PAGE_SIZE))
    number = min(max(1, int(requested)), last) if requested.isdecimal() and len(requested) < _MAX_DIGITS else 1
    return ListPage(matching[(number - 1) * PAGE_SIZE : number * PAGE_SIZE], text, number, last, len(matching))
