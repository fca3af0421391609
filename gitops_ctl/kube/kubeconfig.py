"""Select the cluster and user from a kubeconfig by kubectl's rules, and reject unsupported features.

The client library's merger is not used: given several files it takes the last `current-context`, whereas kubectl takes
the first. Sections are typed `Any` because they are passed to the library's loader.
"""

import os
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final

import yaml
from yarl import URL

from gitops_ctl.core.bounded_yaml import BoundedLoader, YamlLimitError, load_one
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.proxy import bypasses_proxy, get_variable

DEFAULT_KUBECONFIG: Final = "~/.kube/config"
KUBECONFIG_LIMIT_BYTES: Final = 1024 * 1024
DATA_FIELDS: Final = ("client-certificate", "client-key", "certificate-authority")
"""Fields that hold a file path, or the file's content when suffixed with `-data`."""

_TOKEN_LIMIT: Final = 20_000
_DEPTH_LIMIT: Final = 32
_OPENING: Final = (
    yaml.BlockMappingStartToken,
    yaml.BlockSequenceStartToken,
    yaml.FlowMappingStartToken,
    yaml.FlowSequenceStartToken,
)
_CLOSING: Final = (yaml.BlockEndToken, yaml.FlowMappingEndToken, yaml.FlowSequenceEndToken)

_FILE_FIELDS: Final = (*DATA_FIELDS, "tokenFile")
_STRING_FIELDS: Final = (
    "cluster",
    "user",
    "server",
    "tls-server-name",
    "proxy-url",
    "token",
    "username",
    "password",
    *_FILE_FIELDS,
    *(f"{name}-data" for name in DATA_FIELDS),
)
_IMPERSONATION: Final = ("as", "as-uid", "as-groups", "as-user-extra")
_PROVIDERS: Final = ("oidc", "gcp")
"""The supported auth providers. The library silently ignores others and would use any other credential."""

Section = dict[str, Any]


@dataclass(frozen=True, slots=True)
class KubeContext:
    """The cluster and user sections of one context, with empty fields removed and paths made absolute."""

    cluster: Section = field(repr=False)
    user: Section = field(repr=False)
    name: str = field(default="", compare=False)


@dataclass(frozen=True, slots=True)
class ClusterAddress:
    """The URL of an API server, and the certificate authority that a kubeconfig embeds for it, if any."""

    server: str
    authority: str = field(default="", repr=False)

    def is_same_cluster(self, other: ClusterAddress) -> bool:
        """Return True for the same URL, or for another host name of a server with the same authority and path."""
        if self.server == other.server:
            return True
        has_same_path = self.server.split("/")[3:] == other.server.split("/")[3:]
        return bool(self.authority) and self.authority == other.authority and has_same_path


class _StringLoader(BoundedLoader):
    """Loads numbers and dates as strings. A kubeconfig has none."""


for _tag in ("int", "float", "timestamp"):
    _StringLoader.add_constructor(f"tag:yaml.org,2002:{_tag}", lambda _loader, node: node.value)


def list_kubeconfig_files(names: str) -> list[Path]:
    """Return the files in a `KUBECONFIG` path list that exist, with `~` expanded.

    It uses os.path because pathlib raises for a user without a home directory.
    """
    return [Path(name) for name in map(os.path.expanduser, names.split(os.pathsep)) if os.path.isfile(name)]


def load_context_from_files(paths: Sequence[Path], *, context: str | None) -> KubeContext:
    """Load a context, by default the current one, from a user's files. The first file that sets a value wins.

    Raises:
        Refused: a file is not a kubeconfig, or the context is incomplete or unsupported.
        OSError: a file cannot be read.
    """
    configs = [_parse_kubeconfig(path.read_bytes(), loader=BoundedLoader) for path in paths]
    for path, config in zip(paths, configs, strict=True):
        for entry_type in ("cluster", "user"):
            for section in _index_sections(config, entry_type=entry_type).values():
                _resolve_paths(section, directory=path.absolute().parent)
    return _select_context(configs, context=context)


def read_current_context(path: Path) -> str:
    """Return the `current-context` of a kubeconfig file, or "" if it has none or is invalid. OSError is not caught."""
    try:
        return str(_parse_kubeconfig(path.read_bytes(), loader=BoundedLoader).get("current-context") or "")
    except Refused:
        return ""


def read_cluster_addresses(paths: Iterable[Path]) -> dict[str, ClusterAddress]:
    """Return the cluster of each context, by name. The current context comes first, under the name "" too.

    It is empty if a file is unreadable or invalid. Loading that file for a connection reports why.
    """
    contexts: dict[str, Section] = {}
    clusters: dict[str, Section] = {}
    current = ""
    try:
        for path in paths:
            config = _parse_kubeconfig(path.read_bytes(), loader=BoundedLoader)
            contexts = {**_index_sections(config, entry_type="context"), **contexts}
            clusters = {**_index_sections(config, entry_type="cluster"), **clusters}
            current = current or get_str(config, "current-context")
    except Refused, OSError:
        return {}

    addresses = {}
    for name, context in {"": contexts.get(current, {}), **contexts}.items():
        cluster = clusters.get(get_str(context, "cluster"), {})
        if server := get_str(cluster, "server").rstrip("/"):
            addresses[name] = ClusterAddress(server, get_str(cluster, "certificate-authority-data"))
    return addresses


def load_context_from_secret(data: bytes) -> KubeContext:
    """Load the current context from an untrusted kubeconfig, in bounded time and memory.

    Raises:
        Refused: it is invalid, incomplete or unsupported, or an entry runs a program, uses an auth provider or refers
            to a file.
    """
    _require_simple_yaml(data)
    config = _parse_kubeconfig(data, loader=_StringLoader)
    for entry_type in ("cluster", "user"):
        for name, section in _index_sections(config, entry_type=entry_type).items():
            for key in section:
                if key in ("exec", "auth-provider"):
                    raise kubeconfig_error(
                        f"{entry_type} {_quote(name)} uses {key}", hint="use a token or a certificate"
                    )
                if key in _FILE_FIELDS:
                    raise kubeconfig_error(
                        f"{entry_type} {_quote(name)} refers to a file ({key})", hint="embed its content"
                    )
    return _select_context([config], context=None)


def _require_simple_yaml(data: bytes) -> None:
    """Raise Refused for YAML that is invalid, too large or too deep, or that has an alias, a tag or a directive.

    Those can expand enormously, and deep nesting overflows the parser.
    """
    if len(data) > KUBECONFIG_LIMIT_BYTES:
        raise kubeconfig_error(f"the kubeconfig is larger than {KUBECONFIG_LIMIT_BYTES} bytes")
    hint = "store the output of `kubectl config view --minify --flatten`"
    depth = 0
    try:
        for count, token in enumerate(yaml.scan(data, Loader=BoundedLoader)):
            depth = max(0, depth + isinstance(token, _OPENING) - isinstance(token, _CLOSING))
            if isinstance(token, (yaml.AliasToken, yaml.TagToken, yaml.DirectiveToken)):
                raise kubeconfig_error("the kubeconfig uses a YAML alias, tag or directive", hint=hint)
            if depth > _DEPTH_LIMIT or count > _TOKEN_LIMIT:
                raise kubeconfig_error("the kubeconfig is nested too deeply or has too many entries", hint=hint)
    except (yaml.YAMLError, ValueError) as error:
        raise kubeconfig_error("the kubeconfig is not valid YAML") from error


def _parse_kubeconfig(data: bytes, *, loader: type[BoundedLoader]) -> Section:
    try:
        config = load_one(data, loader=loader)
    except YamlLimitError as error:
        raise kubeconfig_error(f"the kubeconfig cannot be read: {error.problem}") from error
    except (yaml.YAMLError, ValueError) as error:
        raise kubeconfig_error("the kubeconfig is not valid YAML") from error
    if not isinstance(config, dict | None):
        raise kubeconfig_error("the kubeconfig is not a mapping")
    return config or {}


def _index_sections(config: Section, *, entry_type: str) -> dict[str, Section]:
    """Return the clusters, users or contexts of one file, by name."""
    items = config.get(f"{entry_type}s") or []
    if not isinstance(items, list):
        raise kubeconfig_error(f"{entry_type}s in the kubeconfig is not a list")
    sections: dict[str, Section] = {}
    for item in items:
        name = item.get("name") if isinstance(item, dict) else None
        if not isinstance(name, str) or not isinstance(section := item.get(entry_type) or {}, dict):
            raise kubeconfig_error(f"each entry in {entry_type}s of the kubeconfig needs a name and a {entry_type}")
        if name in sections:
            raise kubeconfig_error(f"the kubeconfig defines {entry_type} {_quote(name)} twice")
        for key in _STRING_FIELDS:
            if not isinstance(section.get(key), str | None):
                raise kubeconfig_error(f"{key} of {entry_type} {_quote(name)} is not a string")
        sections[name] = section
    return sections


def _resolve_paths(section: Section, *, directory: Path) -> None:
    """Make the file paths in a kubeconfig section absolute, in place, relative to `directory`.

    An exec command without a slash is left to `PATH`.
    """
    for key in _FILE_FIELDS:
        if section.get(key):
            section[key] = str(directory / section[key])
    if "/" in (command := get_str(section, "exec", "command")):
        section["exec"]["command"] = str(directory / command)


def _select_context(configs: Sequence[Section], *, context: str | None) -> KubeContext:
    def named(entry_type: str, name: str) -> Section:
        for config in configs:
            if (section := _index_sections(config, entry_type=entry_type).get(name)) is not None:
                return {key: value for key, value in section.items() if value}
        raise kubeconfig_error(f"the kubeconfig has no {entry_type} {_quote(name)}")

    name = context or next(filter(None, (get_str(config, "current-context") for config in configs)), "")
    if not name:
        raise kubeconfig_error("the kubeconfig has no current-context")
    names = named("context", name)
    selected = KubeContext(
        named("cluster", get_str(names, "cluster")), named("user", names["user"]) if "user" in names else {}, name
    )
    _require_supported(selected)
    return selected


def _require_supported(selected: KubeContext) -> None:
    if "server" not in selected.cluster:
        raise kubeconfig_error("the cluster in the kubeconfig has no server")
    if "insecure-skip-tls-verify" in selected.cluster:
        raise kubeconfig_error("insecure-skip-tls-verify is not supported", hint="set certificate-authority-data")
    for key in _IMPERSONATION:
        if key in selected.user:
            raise kubeconfig_error(
                f"the kubeconfig user sets impersonation ({key}), which is not supported",
                hint="use a context with that user's own credentials",
            )
    if "auth-provider" in selected.user and (name := get_str(selected.user, "auth-provider", "name")) not in _PROVIDERS:
        raise kubeconfig_error(f"the auth-provider {_quote(name)} is not supported", hint="use its exec plugin")


def resolve_proxy(cluster: Section, *, environment: Mapping[str, str]) -> str | None:
    """Return the proxy URL for a cluster: its `proxy-url`, or else the environment's as kubectl reads it, or None.

    Raises:
        Refused: the proxy is not an HTTP or HTTPS proxy.
        ValueError: a URL is malformed.
    """
    server = URL(cluster["server"])
    proxy = get_str(cluster, "proxy-url")
    source = "proxy-url"
    if not proxy and not bypasses_proxy(server.host or "", server.port, no_proxy=get_variable(environment, "NO_PROXY")):
        proxy = get_variable(environment, f"{server.scheme}_proxy")
        source = f"{server.scheme.upper()}_PROXY"
    if not proxy:
        return None
    url = URL(proxy if "://" in proxy else f"http://{proxy}")
    if url.scheme not in ("http", "https"):
        raise kubeconfig_error(
            f"{source} uses the proxy scheme {_quote(url.scheme)}, which is not supported",
            hint="use an http or https proxy, or forward a port",
        )
    return str(url)


def _quote(name: str) -> str:
    return repr(truncate(name, limit=100))


def kubeconfig_error(message: str, *, hint: str = "") -> Refused:
    """Build the error for an unusable kubeconfig."""
    return Refused(message, code=ErrorCode.CLUSTER_UNREACHABLE, hint=hint)
