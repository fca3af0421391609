"""Find the Argo CD plugins that a checkout defines as nothing but a Kustomize build."""

import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Final

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_str
from gitops_ctl.documents.loader import split_texts
from gitops_ctl.sync.migrate.checkout import Checkout, parse_text

_MARKER: Final = "generate:"
_BUILD: Final = re.compile(
    r"((/bin/)?(ba)?sh -c )?kustomize build( \.| --enable-helm| --load-restrictor[ =]LoadRestrictionsNone)*"
)


def find_plain_plugins(checkout: Checkout) -> set[str]:
    """Return the names of which every definition only runs `kustomize build`."""
    texts = (data for file in checkout.files if _MARKER.encode() in (data := checkout.read(file)))
    plugins = [plugin for data in texts for plugin in _parse_definitions(data)]
    return {name for name, _ in plugins} - {name for name, plugin in plugins if not _is_plain(plugin)} - {""}


def _is_plain(plugin: JsonObject) -> bool:
    words = " ".join(str(word) for part in ("command", "args") for word in get_list(plugin, "generate", part))
    return not plugin.get("init") and _BUILD.fullmatch(words.strip()) is not None


def _parse_definitions(data: bytes) -> Iterator[tuple[str, JsonObject]]:
    for text in split_texts(data):
        with suppress(ValueError):
            # A text that is not YAML parses as itself.
            if isinstance(value := parse_text(text), (Mapping, list)):
                yield from _find_definitions(value, key="")


def _find_definitions(value: JsonValue, *, key: str) -> Iterator[tuple[str, JsonObject]]:
    """A definition is a ConfigManagementPlugin, an item in `argocd-cm`, or an entry in the values of Argo CD's chart."""
    if isinstance(value, str) and _MARKER in value:
        yield from _parse_definitions(value.encode())
    elif isinstance(value, list):
        yield from (plugin for item in value for plugin in _find_definitions(item, key=""))
    elif isinstance(value, Mapping):
        is_object = value.get("kind") == "ConfigManagementPlugin"
        plugin = get_object(value, "spec") if is_object else value
        if get_object(plugin, "generate"):
            name, version = get_str(value, "metadata", "name") or get_str(value, "name") or key, plugin.get("version")
            yield f"{name}-{version}" if version else name, plugin
        else:
            yield from (found for name, child in value.items() for found in _find_definitions(child, key=name))
