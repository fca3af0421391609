"""Field paths as the API server reports them in conflicts: `.spec.template.spec.containers[name="web"].image`."""

import json
from collections.abc import Iterator, Mapping, Sequence

from gitops_ctl.core.json_value import JsonObject, JsonValue


def declares(obj: JsonValue, path: str) -> bool:
    """Return True if a document has a value at `path`."""
    return any(True for _ in find_values(obj, path))


def find_values(obj: JsonValue, path: str) -> Iterator[JsonValue]:
    """Yield the values in `obj` at a field path such as `.spec.containers[name="web"].image`.

    A numeric index matches every list item. Names can contain dots, as label keys do, so each mapping is searched for
    keys that are a prefix of the remaining path.
    """
    if not path:
        yield obj
    elif path.startswith(".") and isinstance(obj, Mapping):
        rest = path[1:]
        for name, child in obj.items():
            if rest.startswith(name) and rest[len(name) : len(name) + 1] in ("", ".", "["):
                yield from find_values(child, rest[len(name) :])
    elif path.startswith("[") and isinstance(obj, Sequence) and not isinstance(obj, str):
        for selector, rest in _split_selectors(path):
            for item in obj:
                if _matches_selector(item, selector):
                    yield from find_values(item, rest)


def _split_selectors(path: str) -> list[tuple[str, str]]:
    """Return every way to split a path that starts with `[` into that list selector and the rest.

    There may be several, because a value in a selector may contain `]`.
    """
    return [
        (path[1:end], path[end + 1 :])
        for end, sign in enumerate(path)
        if sign == "]" and path[end + 1 : end + 2] in ("", ".", "[")
    ]


def _matches_selector(item: JsonValue, selector: str) -> bool:
    if selector.startswith("="):
        return _equals_json(item, selector[1:])
    if selector.isdecimal():
        return True
    return isinstance(item, Mapping) and _matches_keys(item, selector)


def _matches_keys(item: JsonObject, selector: str) -> bool:
    """Return True if the item matches every `key=value` in the selector. Values are JSON-encoded."""
    rest = selector
    while rest:
        name, sign, rest = rest.partition("=")
        if not sign or name not in item:
            return False
        text = json.dumps(item[name])
        if not rest.startswith(text):
            return False
        rest = rest[len(text) :].removeprefix(",")
    return True


def _equals_json(item: JsonValue, text: str) -> bool:
    return not isinstance(item, (Mapping, list, tuple)) and json.dumps(item) == text


def list_field_paths(fields: JsonObject, *, prefix: str = "") -> list[str]:
    """Return the sorted leaf paths of a `fieldsV1` tree in the server's notation."""
    paths: list[str] = []
    for key, child in fields.items():
        if key == ".":
            continue
        path = prefix + _format_step(key)
        deeper = child if isinstance(child, Mapping) else {}
        inner = list_field_paths(deeper, prefix=path)
        paths.extend(inner or [path])
    return sorted(paths)


def owns(fields: JsonObject, path: str) -> bool:
    """Return True if a `fieldsV1` tree contains the field at `path` or anything below it."""
    return any(owned == path or owned.startswith((f"{path}.", f"{path}[")) for owned in list_field_paths(fields))


def _format_step(key: str) -> str:
    kind = key[:2]
    text = key[2:]
    if kind == "f:":
        return f".{text}"
    if kind == "k:":
        keys = json.loads(text)
        return "[" + ",".join(f"{name}={json.dumps(value)}" for name, value in keys.items()) + "]"
    return f"[={text}]" if kind == "v:" else f"[{text}]"
