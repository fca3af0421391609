"""Validate the spec of a TopologySource and report all of its problems.

The same function is used for documents in Git, at the start of every reconcile, and for admission. A
webhook's URL is not read with the standard library's parsers, which silently repair input that must be rejected.
"""

import re
from collections.abc import Iterator, Mapping
from typing import Final, NamedTuple

from gitops_ctl.clusters.scheduling.names import (
    HOSTNAME,
    MAX_LABEL_LENGTH,
    MAX_LEVELS,
    PROFILE,
    TOPOLOGY,
    is_blank,
    is_label_key,
    is_within_domain,
)
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.selectors import is_list, selector_problems
from gitops_ctl.core.duration import parse_nanoseconds
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object
from gitops_ctl.core.name_formats import is_subdomain

_PARTS: Final = re.compile(
    r"(?P<scheme>[A-Za-z][A-Za-z0-9+.-]*)://(?P<authority>[^/?#]*)(?P<rest>[^#]*)(?P<fragment>#.*)?"
)
_HOST: Final = re.compile(
    r"(?P<name>\[[0-9A-Fa-f:.]+(?:%25[A-Za-z0-9._~-]+)?\]|[^:\[\]\\<>\"^`{|}]*)(?::(?P<port>[0-9]*))?"
)
_BAD_ESCAPE: Final = re.compile(r"%(?![0-9A-Fa-f]{2})")
SOURCE_TYPES: Final = ("nodeLabels", "configMap", "webhook")
CREDENTIALS: Final = ("bearerTokenSecretRef", "tlsClientCertificateSecretRef")
_DURATIONS: Final = ("pollInterval", "timeout", "maxStaleness")
_SHORT: Final = "is shorter than pollInterval: one missed poll expires everything"
_NOT_DELEGATED: Final = (
    "kubernetes.io",
    "k8s.io",
    TOPOLOGY,
    "feature.gpustack.ai",
    "fabric.topograph.run",
    "accelerator.topograph.run",
)


class SpecProblem(NamedTuple):
    """An invalid field and the reason."""

    path: str
    reason: str

    def __str__(self) -> str:
        return f"{self.path}: {self.reason}"


def source_problems(source: JsonObject, *, options: SchedulingOptions) -> tuple[SpecProblem, ...]:
    """Return all problems of a TopologySource, in field order."""
    spec = source.get("spec")
    if not isinstance(spec, Mapping):
        return (SpecProblem("spec", "is missing"),)
    return tuple(SpecProblem(f"spec.{path}" if path else "spec", reason) for path, reason in _problems(spec, options))


def has_valid_selection(spec: JsonObject) -> bool:
    """Return True if the selector and the levels are valid, regardless of the rest of the spec."""
    return not [*selector_problems(spec.get("nodeSelector"), "nodeSelector"), *_level_problems(spec.get("levels"))]


def source_warnings(source: JsonObject, *, options: SchedulingOptions) -> tuple[SpecProblem, ...]:
    """Return warnings about valid but unlikely settings of a TopologySource.

    These are levels too long for a workload to request and, if `short_staleness` is `warn`, a webhook's maxStaleness
    below its pollInterval.
    """
    long = tuple(
        SpecProblem(f"spec.levels[{index}]", f"no workload can request it: more than {MAX_LABEL_LENGTH} characters")
        for index, level in enumerate(get_list(source, "spec", "levels"))
        if isinstance(level, str) and len(level) > MAX_LABEL_LENGTH
    )
    webhook = get_object(source, "spec", "webhook")
    if options.short_staleness == "warn" and _is_short(webhook):
        return (*long, SpecProblem("spec.webhook.maxStaleness", f"{_SHORT} (short-staleness)"))
    return long


def _problems(spec: JsonObject, options: SchedulingOptions) -> Iterator[tuple[str, str]]:
    if "nodeSelector" in spec:
        yield from selector_problems(spec["nodeSelector"], "nodeSelector")
    else:
        yield "nodeSelector", "is required; {} selects every Node"
    yield from _level_problems(spec.get("levels"))
    # A source type is selected by its presence: `nodeLabels: {}` is empty but present.
    types = [name for name in SOURCE_TYPES if spec.get(name) is not None]
    yield from _prefix_problems(spec.get("additionalWritePrefix"), types)
    if len(types) != 1:
        detail = f", not {' and '.join(types)}" if types else ""
        yield "", f"exactly one of {', '.join(SOURCE_TYPES)} is required{detail}"
    for name in types:
        yield from _type_problems(name, spec[name], options)


def _type_problems(name: str, config: JsonValue, options: SchedulingOptions) -> Iterator[tuple[str, str]]:
    if not isinstance(config, Mapping):
        yield name, "must be a mapping"
    elif name == "configMap":
        yield from _config_map_problems(config, options)
    elif name == "webhook":
        yield from _webhook_problems(config, options)


def _level_problems(levels: JsonValue) -> Iterator[tuple[str, str]]:
    if not is_list(levels):
        yield "levels", "must be a list of label keys"
        return
    if not 1 <= len(levels) <= MAX_LEVELS:
        yield "levels", f"must have 1 to {MAX_LEVELS} entries, not {len(levels)}"
        return
    for index, level in enumerate(levels):
        path = f"levels[{index}]"
        if not isinstance(level, str) or not is_label_key(level):
            yield path, "must be a label key"
        elif level == HOSTNAME:
            yield path, f"{HOSTNAME} is always the last level and must not be listed"
        elif level == PROFILE:
            yield path, f"{PROFILE} is derived from the levels and cannot be one of them"
        if level in levels[:index]:
            yield path, "is listed twice"


def _prefix_problems(prefix: JsonValue, types: list[str]) -> Iterator[tuple[str, str]]:
    path = "additionalWritePrefix"
    if prefix is None or prefix == "":
        return
    if "nodeLabels" in types:
        yield path, "cannot be set with nodeLabels, which writes no labels"
    if not isinstance(prefix, str) or not prefix.endswith("/") or not is_subdomain(prefix[:-1]):
        yield path, "must be a DNS subdomain followed by one slash"
        return
    for domain in _NOT_DELEGATED:
        if is_within_domain(prefix[:-1], domain):
            yield path, f"a source may not write keys of {domain}"


def _config_map_problems(config: JsonObject, options: SchedulingOptions) -> Iterator[tuple[str, str]]:
    yield from _reference_problems(config.get("configMapRef"), "configMap.configMapRef", options)
    key = config.get("key")
    if not isinstance(key, str) or is_blank(key):
        yield "configMap.key", "must name a key of the ConfigMap"
    yield from _duration_problems(config, "configMap", "maxStaleness")


def _webhook_problems(config: JsonObject, options: SchedulingOptions) -> Iterator[tuple[str, str]]:
    problem = url_problem(config.get("url"))
    if problem:
        yield "webhook.url", problem
    for name in _DURATIONS:
        yield from _duration_problems(config, "webhook", name)
    poll = get_nanoseconds(config, "pollInterval")
    timeout = get_nanoseconds(config, "timeout")
    if poll is not None and timeout is not None and timeout > poll:
        yield "webhook.timeout", "must not be longer than pollInterval"
    if options.short_staleness == "refuse" and _is_short(config):
        yield "webhook.maxStaleness", f"{_SHORT} (short-staleness)"
    for name in ("caBundleConfigMapRef", *CREDENTIALS):
        if config.get(name) is not None:
            yield from _reference_problems(config[name], f"webhook.{name}", options)
    given = [name for name in CREDENTIALS if config.get(name) is not None]
    if len(given) != 1:
        yield "webhook", f"exactly one of {' and '.join(CREDENTIALS)} is required"


def _reference_problems(reference: JsonValue, path: str, options: SchedulingOptions) -> Iterator[tuple[str, str]]:
    if not isinstance(reference, Mapping):
        yield path, "must have namespace and name"
        return
    if reference.get("namespace") != options.worker_namespace:
        yield f"{path}.namespace", f"forbidden: must be {options.worker_namespace}"
    name = reference.get("name")
    if not isinstance(name, str) or not is_subdomain(name):
        yield f"{path}.name", "must be a DNS subdomain"


def _duration_problems(config: JsonObject, type_name: str, name: str) -> Iterator[tuple[str, str]]:
    text = config.get(name)
    if not isinstance(text, str):
        yield f"{type_name}.{name}", "must be a duration string such as 30s; quote a plain number"
        return
    try:
        length = parse_nanoseconds(text)
    except ValueError as error:
        yield f"{type_name}.{name}", str(error)
        return
    if length <= 0:
        yield f"{type_name}.{name}", "must be longer than zero"


def get_nanoseconds(config: JsonObject, name: str) -> int | None:
    """Return the duration string in field `name` as nanoseconds, or None unless it is valid and longer than zero."""
    text = config.get(name)
    try:
        length = parse_nanoseconds(text) if isinstance(text, str) else 0
    except ValueError:
        return None
    return length if length > 0 else None


def _is_short(webhook: JsonObject) -> bool:
    poll = get_nanoseconds(webhook, "pollInterval")
    staleness = get_nanoseconds(webhook, "maxStaleness")
    return poll is not None and staleness is not None and staleness < poll


def url_problem(url: JsonValue) -> str:
    """Return why `url` is not a valid inventory URL; empty if it is."""
    if not isinstance(url, str) or not url:
        return "must be an https URL"
    if any(character.isspace() or not character.isprintable() for character in url):
        return "must not contain spaces or control characters"
    parts = _PARTS.fullmatch(url)
    if parts is None or _BAD_ESCAPE.search(url):
        return "cannot be read as a URL"
    if parts["scheme"].lower() != "https":
        return "must begin with https://"
    return "must not contain a fragment" if parts["fragment"] is not None else _authority_problem(parts["authority"])


def _authority_problem(authority: str) -> str:
    if "@" in authority:
        return "must not contain user info"
    host = _HOST.fullmatch(authority)
    if host is None:
        return "cannot be read as a URL"
    if not host["name"]:
        return "must name a host"
    if int((host["port"] or "").lstrip("0")[:6] or "0") > 65535:
        return "must have a port up to 65535"
    return ""
