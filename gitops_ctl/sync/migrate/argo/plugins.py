"""Find the Argo CD plugins that a checkout defines, and those that only run Kustomize, or Helm and then Kustomize."""

import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from typing import Final

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_str
from gitops_ctl.documents.loader import split_texts
from gitops_ctl.sync.migrate.checkout import MigrationCheckout, parse_text
from gitops_ctl.sync.migrate.model import ChartPlugin, MigrateOptions
from gitops_ctl.sync.render.plugins import PLUGIN_KIND, get_plugin_name, list_commands

_MARKER: Final = "generate:"
_SHELL: Final = r"(?:(?:/bin/)?(?:ba)?sh -c )?"
_BUILD: Final = r"kustomize build(?: \.| --enable-helm| --load-restrictor[ =]LoadRestrictionsNone)*"
_FETCH: Final = re.compile(rf"{_SHELL}helm dep(?:endency)? (?:build|update)(?: \.)?|")
_TEMPLATE: Final = re.compile(rf"{_SHELL}helm template ([^>]*)> ?(?:\./)?([\w.-]+) ?(?:&&|;) ?{_BUILD}")
_HELM_FLAGS: Final = re.compile(
    r"(?:(?:(?P<release>(?:--name-template[ =])?\$ARGOCD_APP_NAME)|(?P<namespace>(?:-n|--namespace)[ =]\$ARGOCD_APP_NAMESPACE)"
    r"|(?P<crds>--include-crds)|--kube-version[ =]\$KUBE_VERSION|(?:-f|--values)[ =]values\.yaml|\./?) )+"
)


def add_plugins(options: MigrateOptions, checkout: MigrationCheckout) -> MigrateOptions:
    """Return the options with the Argo CD plugins that the checkout defines, and those that a Sync can replace.

    A plugin counts only if all definitions of its name agree.
    """
    definitions: dict[str, list[JsonObject]] = {}
    for data in (data for file in checkout.files if _MARKER.encode() in (data := checkout.read(file))):
        for name, plugin in _parse_definitions(data):
            definitions.setdefault(name, []).append(plugin)
    definitions.pop("", None)
    plain = (name for name, plugins in definitions.items() if all(map(_is_plain, plugins)))
    parsed = {name: set(map(_parse_chart_plugin, plugins)) for name, plugins in definitions.items()}
    charts = {name: plugin for name, plugins in parsed.items() if len(plugins) == 1 for plugin in plugins if plugin}
    # A plugin's name becomes a file name, so only simple names are accepted.
    agreed = {name: items[0] for name, items in definitions.items() if items.count(items[0]) == len(items)}
    specs = {name: spec for name, spec in agreed.items() if re.fullmatch(r"\w[\w.-]*", name) and list_commands(spec)}
    return replace(
        options, plain_plugins=(*options.plain_plugins, *plain), chart_plugins=charts, plugin_definitions=specs
    )


def _get_command(plugin: JsonObject, step: str) -> str:
    words = " ".join(str(word) for part in ("command", "args") for word in get_list(plugin, step, part)).strip()
    return re.sub(r'"?\$\{?(\w+)\}?"?', r"$\1", words)


def _is_plain(plugin: JsonObject) -> bool:
    return not plugin.get("init") and re.fullmatch(_SHELL + _BUILD, _get_command(plugin, "generate")) is not None


def _parse_chart_plugin(plugin: JsonObject) -> ChartPlugin | None:
    command = _TEMPLATE.fullmatch(_get_command(plugin, "generate"))
    flags = command and _HELM_FLAGS.fullmatch(f"{command[1].strip()} ")
    if command and flags and flags["release"] and flags["namespace"] and _FETCH.fullmatch(_get_command(plugin, "init")):
        return ChartPlugin(command[2], has_crds=bool(flags["crds"]))
    return None


def _parse_definitions(data: bytes) -> Iterator[tuple[str, JsonObject]]:
    for text in split_texts(data):
        with suppress(ValueError):
            # A text that is not YAML parses as itself.
            if isinstance(value := parse_text(text), (Mapping, list)):
                yield from _find_definitions(value, key="")


def _find_definitions(value: JsonValue, *, key: str) -> Iterator[tuple[str, JsonObject]]:
    """Yield the name and the settings of each plugin that is defined anywhere in `value`.

    A definition is a ConfigManagementPlugin, an item in `argocd-cm`, or an entry in the values of Argo CD's chart.
    """
    if isinstance(value, str) and _MARKER in value:
        yield from _parse_definitions(value.encode())
    elif isinstance(value, list):
        yield from (plugin for item in value for plugin in _find_definitions(item, key=""))
    elif isinstance(value, Mapping):
        is_object = value.get("kind") == PLUGIN_KIND
        plugin = get_object(value, "spec") if is_object else value
        if get_object(plugin, "generate"):
            yield get_plugin_name(get_str(value, "metadata", "name") or get_str(value, "name") or key, plugin), plugin
        else:
            yield from (found for name, child in value.items() for found in _find_definitions(child, key=name))
