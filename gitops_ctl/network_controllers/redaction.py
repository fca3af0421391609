"""Hides the secrets in the inline documents of NetworkControllerConfigs, so that a diff of them can be shown.

Secrets have names such as `key` and `name`, which only the adapter can tell from other fields. What the adapter does
not understand is hidden too.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.network_controllers.adapters.api import ControllerError
from gitops_ctl.network_controllers.adapters.base import ConfigAdapter
from gitops_ctl.network_controllers.adapters.intent import parse_intent
from gitops_ctl.network_controllers.adapters.registry import AdapterRegistry
from gitops_ctl.network_controllers.worker.client import translate_adapter_errors
from gitops_ctl.network_controllers.worker.plan.diff import find_write_only


@dataclass(frozen=True, slots=True)
class _Secrets:
    """What to hide in a document: values with these texts, and everything below these pointers and keys.

    The default hides the whole document.
    """

    texts: frozenset[str] = frozenset()
    pointers: frozenset[str] = frozenset({""})
    keys: frozenset[str] = frozenset()


def redact_sources(specs: Sequence[JsonObject], adapters: AdapterRegistry) -> list[JsonObject]:
    """Return the `source` of each NetworkControllerConfig spec, with the secrets of its inline document hidden.

    Each distinct secret becomes `[redacted N]`, so a changed one still differs. Lists of mappings without `name` become
    mappings by id or position, which keeps a diff short.
    """
    numbers: dict[str, int] = {}

    def redact(node: JsonValue, pointer: str, secrets: _Secrets, *, is_hidden: bool) -> JsonValue:
        is_hidden = is_hidden or pointer in secrets.pointers
        if isinstance(node, Mapping):
            return {
                key: redact(
                    child, pointer + format_pointer((key,)), secrets, is_hidden=is_hidden or key in secrets.keys
                )
                for key, child in node.items()
            }
        if isinstance(node, (list, tuple)):
            return _label_items(
                [redact(child, f"{pointer}/{index}", secrets, is_hidden=is_hidden) for index, child in enumerate(node)]
            )
        if node is None or not (is_hidden or str(node) in secrets.texts):
            return node
        return f"[redacted {numbers.setdefault(repr(node), len(numbers) + 1)}]"

    # One set for all versions: an unchanged value that only one of them hides would be shown as a difference.
    found = [_find_secrets(spec, adapters) for spec in specs]
    secrets = _Secrets(
        frozenset().union(*(item.texts for item in found)),
        frozenset().union(*(item.pointers for item in found)),
        frozenset().union(*(item.keys for item in found)),
    )
    sources = [get_object(spec, "source") for spec in specs]
    return [
        {**source, "inline": redact(source["inline"], "", secrets, is_hidden=False)} if "inline" in source else source
        for source in sources
    ]


def _label_items(items: list[JsonValue]) -> JsonValue:
    """Turn a list of mappings without `name` into a mapping by id or position. Return other lists unchanged.

    A diff would otherwise print the whole list, such as all sites.
    """
    mappings = [item for item in items if isinstance(item, Mapping) and "name" not in item]
    if not items or len(mappings) < len(items):
        return items
    by_id = {f"id={item['id']}": item for item in mappings if "id" in item}
    return by_id if len(by_id) == len(items) else {str(index): item for index, item in enumerate(items)}


def _find_secrets(spec: JsonObject, adapters: AdapterRegistry) -> _Secrets:
    document = get_object(spec, "source").get("inline")
    if document is None:
        return _Secrets(pointers=frozenset())
    registration = adapters.find_by_format(get_str(spec, "modelSource", "format"))
    adapter = registration.factory() if registration else None
    if registration is None or not isinstance(adapter, ConfigAdapter):
        return _Secrets()
    stripe = registration.descriptor.stripe
    aliases = {
        f"/{get_str(ref, 'section')}{get_str(ref, 'path')}": get_str(ref, "source")
        for ref in get_objects(spec, "secretRefs")
    }
    try:
        with translate_adapter_errors("parse the document"):
            intent = parse_intent(
                adapter, stripe, document, list(get_object(spec, "source", "inline", stripe)), aliases
            )
    except ControllerError:
        return _Secrets()
    if intent.problems:
        return _Secrets()
    kinds = {kind.name: kind for kind in adapter.kinds if kind.write_only}
    values = [
        value
        for entry in intent.entries
        if entry.key.kind in kinds
        for _, value in find_write_only(kinds[entry.key.kind], entry.values)
    ]
    pointers = frozenset(f"/{stripe}{pointer}" for pointer in (*intent.unsupported, *aliases))
    return _Secrets(frozenset(_list_texts(values)), pointers, adapter.private_keys)


def _list_texts(value: JsonValue) -> Iterator[str]:
    if isinstance(value, (Mapping, list, tuple)):
        for child in value.values() if isinstance(value, Mapping) else value:
            yield from _list_texts(child)
    else:
        yield str(value)
