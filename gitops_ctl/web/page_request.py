"""The inputs of a web page, and the filtering and pagination of lists by its query."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.jobs.state import Key, get_key
from gitops_ctl.kube.resources import SYNC, Resource
from gitops_ctl.web.reader import ClusterState, ViewReader

PAGE_SIZE: Final = 100
_MAX_DIGITS: Final = 9

_READINESS_ORDER: Final = {"False": 0, "True": 2}

Values = Mapping[str, object]


@dataclass(frozen=True, slots=True)
class ListPage[T]:
    """One page of the rows that match `text`. `number` starts at 1, and `total` counts the rows of all pages.

    `order` is the value of `sort` in the query, for a list that can be sorted.
    """

    rows: Sequence[T]
    text: str
    number: int
    last: int
    total: int
    order: str = ""


def select_matches[T](rows: Sequence[T], text: str, describe: Callable[[T], str]) -> Sequence[T]:
    """Return the rows whose description, from `describe`, contains each word of `text`, ignoring case."""
    if not (words := text.casefold().split()):
        return rows
    described = ((row, describe(row).casefold()) for row in rows)
    return [row for row, description in described if all(word in description for word in words)]


def select_page[T](rows: Sequence[T], query: Mapping[str, str], describe: Callable[[T], str]) -> ListPage[T]:
    """Filter the rows by the query's `q`, and return the page that its `page` names.

    `describe` returns the text that is searched. An invalid page number means 1, and one past the end the last page.
    """
    text = query.get("q", "").strip()
    requested = query.get("page", "")
    matching = select_matches(rows, text, describe)
    last = max(1, -(-len(matching) // PAGE_SIZE))
    number = min(max(1, int(requested)), last) if requested.isdecimal() and len(requested) < _MAX_DIGITS else 1
    return ListPage(matching[(number - 1) * PAGE_SIZE : number * PAGE_SIZE], text, number, last, len(matching))


@dataclass(frozen=True, slots=True)
class PageRequest:
    """The inputs of one page: the cluster's state, the query, and in `key` the object that the path names, if any."""

    reader: ViewReader
    state: ClusterState
    key: Key
    query: Mapping[str, str]

    def get_summary(self, resource: Resource, key: Key | None = None) -> JsonObject:
        """Return the summary of the page's object, or of the one with `key`.

        Raises:
            Forbidden: the user may not list the kind.
            NotFound: there is no such object.
        """
        snapshot = self.state.snapshot
        namespace, name = key or self.key
        if resource in snapshot.forbidden:
            raise Forbidden(f"you may not list {resource.plural}", hint="see the note above")
        if (summary := snapshot.get_summaries(resource).get((namespace, name))) is None:
            hint = "it may have been deleted, or be outside the namespace of `--namespace`"
            raise NotFound(f"there is no {resource.gvk.kind} {namespace}/{name}", hint=hint)
        return summary

    def get_object(self, resource: Resource, key: Key | None = None) -> JsonObject:
        """Return the page's object, or the one with `key`, from the snapshot. Raises Forbidden or NotFound."""
        return self.state.snapshot.get_objects(resource)[get_key(self.get_summary(resource, key))]

    def list_syncs(self, source: Key) -> list[JsonObject]:
        """Return the summaries of the Syncs of a source."""
        syncs = self.state.snapshot.list_summaries(SYNC)
        return [sync for sync in syncs if (get_str(sync, "namespace"), get_str(sync, "source")) == source]

    def select_summaries(self, items: Sequence[JsonObject]) -> ListPage[JsonObject]:
        """Return the requested page of summaries, with those that are not ready first."""
        ordered = sorted(items, key=lambda item: (_READINESS_ORDER.get(get_str(item, "ready"), 1), get_key(item)))
        return select_page(ordered, self.query, describe_summary)


def describe_summary(item: JsonObject) -> str:
    """Return the text that the list filter searches for an object's summary: its name, kind and reason."""
    return " ".join(("/".join(get_key(item)), get_str(item, "kind"), get_str(item, "reason")))
