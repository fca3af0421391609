"""Collection functions and type conversions."""

import itertools
import math
from collections.abc import Callable, Iterator
from typing import Any, Final

from gitops_ctl.documents.nac.hcl.functions.signature import Builtin, Converter, keep, to_texts
from gitops_ctl.documents.nac.hcl.values import (
    HclError,
    HclSet,
    LimitError,
    Number,
    build_identity,
    build_set,
    format_value,
    get_element,
    normalize_number,
    to_bool,
    to_integer,
    to_list,
    to_mapping,
    to_number,
    to_text,
    unify_elements,
)

MAX_GENERATED_ELEMENTS: Final = 100_000


def _check_count(count: int) -> None:
    if count > MAX_GENERATED_ELEMENTS:
        raise LimitError(f"the result has more than {MAX_GENERATED_ELEMENTS:,} elements")


def _allow_null(convert: Converter) -> Converter:
    return lambda value: None if value is None else convert(value)


def _build_range(*bounds: Number) -> list[Number]:
    if len(bounds) > 3:
        raise HclError("takes one, two or three arguments")
    start, end = (0, bounds[0]) if len(bounds) == 1 else bounds[:2]
    step = bounds[2] if len(bounds) == 3 else 1 if end >= start else -1
    if step == 0 or (end - start) * step < 0:
        raise HclError("the step does not lead from the start to the end")
    count = -((start - end) // step)
    _check_count(count)
    return [normalize_number(start + index * step) for index in range(count)]


def _split_into_chunks(elements: list[Any], size: int) -> list[list[Any]]:
    if size < 0:
        raise HclError("the size is negative")
    size = size or len(elements) or 1
    return [elements[start : start + size] for start in range(0, len(elements), size)]


def find_first(values: Any, predicate: Callable[[Any], bool]) -> Any:
    """Return the first of `values` that is not null and satisfies `predicate`; raise HclError if there is none."""
    for value in values:
        if value is not None and predicate(value):
            return value
    raise HclError("every argument is null or empty")


def _flatten(elements: list[Any]) -> Iterator[Any]:
    for element in elements:
        if isinstance(element, list):
            yield from _flatten(element)
        else:
            yield element


def _find_index(elements: list[Any], value: Any) -> int:
    identities = [build_identity(element) for element in elements]
    if build_identity(value) not in identities:
        raise HclError("the list does not contain the value")
    return identities.index(build_identity(value))


def _count_elements(value: Any) -> int:
    return len(value) if isinstance(value, (list, dict)) else len(to_text(value) if type(value) is str else value)


def _look_up(mapping: dict[str, Any], key: str, *default: Any) -> Any:
    return mapping.get(key, *default) if default else get_element(mapping, key)


def _get_only(elements: list[Any]) -> Any:
    if len(elements) > 1:
        raise HclError("the list has more than one element")
    return elements[0] if elements else None


def _slice(elements: list[Any], start: int, end: int) -> list[Any]:
    if not 0 <= start <= end <= len(elements):
        raise HclError(f"{start} to {end} is outside a list of {len(elements)} elements")
    return elements[start:end]


def _multiply_sets(*lists: list[Any]) -> list[Any]:
    _check_count(math.prod(map(len, lists)) * (len(lists) - 1))
    product = [list(row) for row in itertools.product(*map(unify_elements, lists))]
    return HclSet(product) if any(isinstance(item, HclSet) for item in lists) else product


def _filter_set(first: list[Any], others: tuple[list[Any], ...], *, shared: bool) -> HclSet:
    unified = iter(unify_elements(itertools.chain(first, *others)))
    elements = list(itertools.islice(unified, len(first)))
    for other in others:
        identities = set(map(build_identity, itertools.islice(unified, len(other))))
        elements = [element for element in elements if (build_identity(element) in identities) == shared]
    return build_set(elements)


def _transpose(mapping: dict[str, Any]) -> dict[str, list[str]]:
    result: dict[str, list[str]] = {}
    for key in sorted(mapping):
        for value in to_texts(mapping[key]):
            result.setdefault(value, []).append(key)
    return result


def _match_keys(values: list[Any], keys: list[Any], search_set: list[Any]) -> list[Any]:
    identities = set(map(build_identity, search_set))
    return [value for value, key in zip(values, keys, strict=True) if build_identity(key) in identities]


def _merge(*mappings: dict[str, Any] | None) -> dict[str, Any]:
    return {key: value for mapping in mappings for key, value in (mapping or {}).items()}


_LIST: Final = (to_list,)

FUNCTIONS: Final = {
    "alltrue": Builtin(lambda values: all(value is not None and to_bool(value) for value in values), _LIST),
    "anytrue": Builtin(lambda values: any(value is not None and to_bool(value) for value in values), _LIST),
    "chunklist": Builtin(_split_into_chunks, (to_list, to_integer), cost="shallow"),
    "coalesce": Builtin(
        lambda *values: find_first(unify_elements(values), lambda item: item != ""), (), keep, "constant"
    ),
    "coalescelist": Builtin(lambda *lists: find_first(lists, bool), (), _allow_null(to_list), "constant"),
    "compact": Builtin(lambda values: [format_value(value) for value in values if value not in (None, "")], _LIST),
    "concat": Builtin(lambda *lists: list(itertools.chain(*lists)), _LIST, to_list, "shallow"),
    "contains": Builtin(lambda values, value: build_identity(value) in map(build_identity, values), (to_list, keep)),
    "distinct": Builtin(lambda values: list({build_identity(v): v for v in unify_elements(values)}.values()), _LIST),
    "element": Builtin(lambda values, index: values[index % len(values)], (to_list, to_integer), cost="constant"),
    "flatten": Builtin(lambda values: list(_flatten(values)), _LIST),
    "index": Builtin(_find_index, (to_list, keep)),
    "keys": Builtin(sorted, (to_mapping,), cost="shallow"),
    "length": Builtin(_count_elements, (keep,), cost="constant"),
    "lookup": Builtin(_look_up, (to_mapping, to_text), keep, "constant"),
    "matchkeys": Builtin(_match_keys, (to_list, to_list, to_list)),
    "merge": Builtin(_merge, (), _allow_null(to_mapping), "shallow"),
    "nonsensitive": Builtin(keep, (keep,), cost="constant"),
    "one": Builtin(_get_only, _LIST, cost="constant"),
    "range": Builtin(_build_range, (to_number,), to_number),
    "reverse": Builtin(lambda values: values[::-1], _LIST, cost="shallow"),
    "setintersection": Builtin(lambda first, *others: _filter_set(first, others, shared=True), _LIST, to_list),
    "setproduct": Builtin(_multiply_sets, (to_list, to_list), to_list, "shallow"),
    "setsubtract": Builtin(lambda first, other: _filter_set(first, (other,), shared=False), (to_list, to_list)),
    "setunion": Builtin(lambda *lists: build_set(itertools.chain(*lists)), _LIST, to_list),
    "slice": Builtin(_slice, (to_list, to_integer, to_integer), cost="shallow"),
    "sort": Builtin(sorted, (to_texts,)),
    "tobool": Builtin(keep, (_allow_null(to_bool),)),
    "tolist": Builtin(unify_elements, _LIST, cost="shallow"),
    "tomap": Builtin(lambda item: dict(zip(item, unify_elements(item.values()), strict=True)), (to_mapping,)),
    "tonumber": Builtin(keep, (_allow_null(to_number),)),
    "toset": Builtin(build_set, _LIST),
    "tostring": Builtin(keep, (_allow_null(format_value),)),
    "transpose": Builtin(_transpose, (to_mapping,)),
    "values": Builtin(lambda mapping: [mapping[key] for key in sorted(mapping)], (to_mapping,), cost="shallow"),
    "zipmap": Builtin(lambda keys, values: dict(zip(keys, values, strict=True)), (to_texts, to_list)),
}
