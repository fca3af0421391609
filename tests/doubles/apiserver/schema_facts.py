"""Cache properties of schemas and other immutable values that take a full walk to compute."""

from collections.abc import Callable, Mapping
from typing import Any, TypeAlias

Schema: TypeAlias = Mapping[str, Any]
MOST = 20_000
ANY: Schema = {}
"""The schema that says nothing: one for all, so that it is known too."""


class Fact[T]:
    """Caches the result of `find` by object identity. It keeps the object alive, so that its id is not reused."""

    def __init__(self, find: Callable[[Schema], T], *, most: int = MOST) -> None:
        self._find, self._most = find, most
        self._known: dict[int, tuple[Schema, T]] = {}

    def __call__(self, schema: Schema) -> T:
        known = self._known.get(id(schema))
        if known is None:
            if len(self._known) >= self._most:
                self._known.clear()
            known = self._known[id(schema)] = (schema, self._find(schema))
        return known[1]
