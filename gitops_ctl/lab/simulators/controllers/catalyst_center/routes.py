"""Route types of the simulated API, and the standard handlers that list, create, update and delete objects."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any, Final, NamedTuple

from gitops_ctl.lab.simulators.controllers.catalyst_center.design import Record
from gitops_ctl.lab.simulators.controllers.catalyst_center.shapes import BadRequest, Shape, list_values, require_members
from gitops_ctl.lab.simulators.controllers.catalyst_center.store import V1, ObjectTable, SimulatedObjects, TableStyle

MAX_LIMIT: Final = 500
_OTHER_LIMITS: Final = {f"{V1}/lan-automation/status": 10, f"{V1}/global-pool": 25}
"""From Cisco's SDK. For `global-pool` it gives only a default."""


class ObjectNotFound(Exception):
    """Raised when a request's URL names an object that does not exist. The reply is a 404."""


@dataclass(frozen=True, slots=True)
class ApiCall:
    """A request to the simulated API, as its handler receives it, with the store of all objects.

    `body` has passed the route's schema. `ids` are the variable parts of the URL path.
    """

    store: SimulatedObjects
    path: str
    ids: Mapping[str, str]
    query: Mapping[str, str]
    body: Any

    def find(self, table: str, part: str = "id") -> Record:
        """Return the object of `table` whose id is the URL's variable `part`. Raises ObjectNotFound."""
        records = self.store.select(table, id=self.ids[part])
        if not records:
            raise ObjectNotFound
        return records[0]

    def is_set(self, parameter: str) -> bool:
        return self.query.get(parameter, "").lower() == "true"

    def filter(self, records: list[Record], members: str) -> list[Record]:
        """Return the records that match the request's query parameters. Only the space-separated `members` count."""
        for member in self.query.keys() & members.split():
            records = [record for record in records if self.query[member] in map(str, list_values(record, member))]
        return records

    def reply_page(self, records: list[Record]) -> Record:
        return wrap(select_page(self.path, self.query, records))


class Route(NamedTuple):
    """One route of the simulated API. `shape` is the schema of its request body, or None for no body.

    `handle` returns the reply or, for a change, a function that an asynchronous task calls later. That function returns
    the task's `data`, or a dict of the task's members.
    """

    method: str
    path: str
    handle: Callable[[ApiCall], object]
    shape: Shape = None


def wrap(response: object) -> Record:
    """Wrap a value in the `response` and `version` envelope that most replies of Catalyst Center have."""
    return {"response": response, "version": "1.0"}


def get_page_limit(path: str) -> int:
    """Return the largest `limit` that the list at this API path accepts."""
    return _OTHER_LIMITS.get(path, MAX_LIMIT)


def select_page(path: str, query: Mapping[str, str], records: list[Record]) -> list[Record]:
    """Return the page of `records` that the query's `offset` (from 1) and `limit` ask for.

    Raises BadRequest if either is invalid. `path` decides the largest limit, which is also the default.
    """
    most = get_page_limit(path)
    offset = query.get("offset", "1")
    limit = query.get("limit", str(most))
    if not (offset.isdecimal() and limit.isdecimal() and int(offset) >= 1 and 1 <= int(limit) <= most):
        raise BadRequest(f"offset starts at 1, and limit is from 1 to {most}")
    return records[int(offset) - 1 :][: int(limit)]


def build_routes(table: ObjectTable) -> list[Route]:
    """Return the standard routes to list, count, read, create, update and delete one type of object.

    A table that is not editable has no update, and one of style LIST has no read by id. Style CUSTOM has no routes.
    """
    if table.style is TableStyle.CUSTOM:
        return []
    item = f"{table.path}/{{id}}"
    is_list = table.style is TableStyle.LIST
    routes = [
        Route("GET", table.path, partial(list_objects, table)),
        Route("GET", f"{table.path}/count", lambda call: wrap({"count": len(_select(table, call))})),
        Route("POST", table.path, partial(save_objects, table, ""), [table.shape] if is_list else table.shape),
        Route("DELETE", item, partial(delete_object, table.name)),
    ]
    if not is_list:
        routes.append(Route("GET", item, lambda call: wrap(call.store.render(table.name, call.find(table.name)))))
    if table.is_editable:
        path, shape = (
            (item, table.shape) if table.style is TableStyle.ID_IN_PATH else (table.path, table.shape | {"id": str})
        )
        routes.append(Route("PUT", path, partial(save_objects, table, "id"), [shape] if is_list else shape))
    return routes


def list_objects(table: ObjectTable, call: ApiCall) -> Record:
    """Reply with a page of the objects that the query selects."""
    page = select_page(call.path, call.query, _select(table, call))
    return wrap([call.store.render(table.name, record) for record in page])


def save_objects(table: ObjectTable, also_required: str, call: ApiCall) -> Callable[[], object]:
    """Validate a POST or PUT, and return the function that saves its objects when the task runs.

    `also_required` lists required members beyond the table's, separated by spaces. The function returns the object's
    id, or "" if the table takes lists. Raises BadRequest or ObjectNotFound.
    """
    items = call.body if isinstance(call.body, list) else [call.body]
    if not 1 <= len(items) <= table.most:
        raise BadRequest(f"A request has from 1 to {table.most} items")
    if "id" in call.ids:
        call.find(table.name)
    items = [{**item, **call.ids} for item in items]
    for item in items:
        require_members(item, f"{table.required} {also_required}")

    def save() -> str:
        identifier = call.store.save(table.name, *items)
        return "" if table.style is TableStyle.LIST else identifier

    return save


def delete_object(name: str, call: ApiCall) -> Callable[[], object]:
    """Return the function that deletes, from the table `name`, the object whose id is in the request's URL."""
    return partial(call.store.delete, name, call.find(name)["id"])


def delete_selected(table: ObjectTable, call: ApiCall) -> Callable[[], object]:
    """Return the function that deletes all objects of `table` that the request's query selects.

    Without a query, that is all of them. Raises BadRequest if a parameter that the table requires is missing.
    """
    return partial(call.store.delete, table.name, *(record["id"] for record in _select(table, call)))


def _select(table: ObjectTable, call: ApiCall) -> list[Record]:
    require_members(dict(call.query), table.scope)
    return call.filter(call.store.select(table.name, **call.ids), " ".join(("id", *table.shape)))
