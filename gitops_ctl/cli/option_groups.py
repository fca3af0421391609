"""Pass several options to a command as one dataclass, so that their names and types are checked where they are used."""

import functools
from collections.abc import Callable
from dataclasses import fields
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from _typeshed import DataclassInstance


def group_options[T](
    keyword: str, group: type[DataclassInstance], *, prefix: str = ""
) -> Callable[[Callable[..., T]], Callable[..., T]]:
    """Return a decorator that replaces the options named as the fields of `group` with one argument `keyword`.

    A field with a default needs no option. A field can take the argument that a decorator further up has made.

    Args:
        prefix: what the name of each option has before the name of its field.
    """

    def decorate(function: Callable[..., T]) -> Callable[..., T]:
        @functools.wraps(function)
        def run(*arguments: object, **given: object) -> T:
            names = [field.name for field in fields(group) if prefix + field.name in given]
            values = {name: given.pop(prefix + name) for name in names}
            return function(*arguments, **given, **{keyword: group(**values)})

        return run

    return decorate
