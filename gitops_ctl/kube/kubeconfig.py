"""Which cluster and which user a kubeconfig means: by the rules of kubectl, and refused where we cannot follow them.

The merger of the client library is not used: of several files it takes the last `current-context`, kubectl takes the first.
Sections are `Any` because the library's loader takes them.
"""

import contextlib
import ipaddress
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final

import yaml
from yarl import URL

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import cut
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.jsonvalue import text_at

KUBECONFIG_LIMIT_BYTES: Final = 1024 * 1024
DATA_FIELDS: Final = ("client-certificate", "client-key", "certificate-authority")
"""Members that name a file, or hold its content under the same name with `-data`."""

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
_TEXT_FIELDS: Final = (
    *("cluster", "user", "server", "tls-server-name", "proxy-url", "token", "username", "password"),
    *_FILE_FIELDS,
    *(f"{name}-data" for name in DATA_FIELDS),
)
_IMPERSONATION: Final = ("as", "as-uid", "as-groups", "as-user-extra")
_PROVIDERS: Final = ("oidc", "gcp")
"""The library passes over any other one, and would go on as whoever else the section names."""

Section = dict[str, Any]


@dataclass(frozen=True, slots=True)
class Chosen:
    """The two sections of one context, without their empty members; paths in them are absolute."""

    cluster: Section = field(repr=False)
    user: Section = field(repr=False)


class _TextLoader(yaml.CSafeLoader):
    """Leaves numbers and dates as texts: a kubeconfig has none, and computing `1:1:1:…` takes quadratic time."""


for _tag in ("int", "float", "timestamp"):
    _TextLoader.add_constructor(f"tag:yaml.org,2002:{_tag}", lambda _loader, node: node.value)


def of_files(paths: Sequence[Path], *, context: str | None) -> Chosen:
    """A context of a person's files, the current one for None.  The first file that says something wins.

    Raises:
        Refused: a file is no kubeconfig, something that the context names is missing, or it asks for what we cannot do.
        OSError: a file cannot be read.
    """
    trees = [_tree(path.read_bytes(), loader=yaml.CSafeLoader) for path in paths]
    for path, tree in zip(paths, trees, strict=True):
        for member in ("cluster", "user"):
            for section in _sections(tree, member=member).values():
                _resolve(section, folder=path.absolute().parent)
    return _choose(trees, context=context)


def of_secret(data: bytes) -> Chosen:
    """The current context of a kubeconfig that anybody may have written; reading it takes little time and memory.

    Raises:
        Refused: as for files; also when any entry starts a program, uses an auth provider or names a file.
    """
    _require_plain(data)
    tree = _tree(data, loader=_TextLoader)
    for member in ("cluster", "user"):
        for name, section in _sections(tree, member=member).items():
            for key in section:
                if key in ("exec", "auth-provider"):
                    raise refused(f"{member} {_shown(name)} uses {key}", hint="use a token or a certificate")
                if key in _FILE_FIELDS:
                    raise refused(f"{member} {_shown(name)} names a file ({key})", hint="embed its content")
    return _choose([tree], context=None)


def _require_plain(data: bytes) -> None:
    """Aliases, tags and directives make much of little, and depth overflows the stack of the parser: none gets that far."""
    if len(data) > KUBECONFIG_LIMIT_BYTES:
        raise refused(f"the kubeconfig is larger than {KUBECONFIG_LIMIT_BYTES} bytes")
    hint = "store what `kubectl config view --minify --flatten` prints"
    depth = 0
    try:
        for count, token in enumerate(yaml.scan(data, Loader=yaml.CSafeLoader)):
            depth = max(0, depth + isinstance(token, _OPENING) - isinstance(token, _CLOSING))
            if isinstance(token, (yaml.AliasToken, yaml.TagToken, yaml.DirectiveToken)):
                raise refused("the kubeconfig uses an alias, a tag or a directive of YAML", hint=hint)
            if depth > _DEPTH_LIMIT or count > _TOKEN_LIMIT:
                raise refused("the kubeconfig is nested too deeply or has too many entries", hint=hint)
    except (yaml.YAMLError, ValueError) as error:
        raise refused("the kubeconfig is no YAML") from error


def _tree(data: bytes, *, loader: type[yaml.CSafeLoader]) -> Section:
    try:
        tree = loader(data).get_single_data()
    except (yaml.YAMLError, ValueError) as error:
        raise refused("the kubeconfig is no YAML") from error
    if not isinstance(tree, dict | None):
        raise refused("the kubeconfig is no mapping")
    return tree or {}


def _sections(tree: Section, *, member: str) -> dict[str, Section]:
    """The clusters, users or contexts of one file by name."""
    items = tree.get(f"{member}s") or []
    if not isinstance(items, list):
        raise refused(f"{member}s of the kubeconfig is no list")
    found: dict[str, Section] = {}
    for item in items:
        name = item.get("name") if isinstance(item, dict) else None
        if not isinstance(name, str) or not isinstance(section := item.get(member) or {}, dict):
            raise refused(f"an entry in {member}s of the kubeconfig is not a name with a {member}")
        if name in found:
            raise refused(f"the kubeconfig has the {member} {_shown(name)} twice")
        for key in _TEXT_FIELDS:
            if not isinstance(section.get(key), str | None):
                raise refused(f"{key} of the {member} {_shown(name)} is no text")
        found[name] = section
    return found


def _resolve(section: Section, *, folder: Path) -> None:
    """Paths count from the folder of their file; a command without a slash is looked for in `PATH`."""
    for key in _FILE_FIELDS:
        if section.get(key):
            section[key] = str(folder / section[key])
    if "/" in (command := text_at(section, "exec", "command")):
        section["exec"]["command"] = str(folder / command)


def _choose(trees: Sequence[Section], *, context: str | None) -> Chosen:
    def named(member: str, name: str) -> Section:
        for tree in trees:
            if (section := _sections(tree, member=member).get(name)) is not None:
                return {key: value for key, value in section.items() if value}
        raise refused(f"the kubeconfig has no {member} {_shown(name)}")

    name = context or next(filter(None, (text_at(tree, "current-context") for tree in trees)), "")
    if not name:
        raise refused("the kubeconfig has no current-context")
    names = named("context", name)
    chosen = Chosen(
        named("cluster", text_at(names, "cluster")), named("user", names["user"]) if "user" in names else {}
    )
    _require_supported(chosen)
    return chosen


def _require_supported(chosen: Chosen) -> None:
    if "server" not in chosen.cluster:
        raise refused("the cluster of the kubeconfig has no server")
    if "insecure-skip-tls-verify" in chosen.cluster:
        raise refused("insecure-skip-tls-verify is not supported", hint="give certificate-authority-data")
    for key in _IMPERSONATION:
        if key in chosen.user:
            raise refused(
                f"the user of the kubeconfig acts as somebody else ({key}), which is not supported",
                hint="use a context with credentials of that account itself",
            )
    if "auth-provider" in chosen.user and (name := text_at(chosen.user, "auth-provider", "name")) not in _PROVIDERS:
        raise refused(f"the auth-provider {_shown(name)} is not supported", hint="use its exec plug-in")


def proxy_of(cluster: Section, *, environment: Mapping[str, str]) -> str | None:
    """The proxy on the way to a cluster: its `proxy-url`, else that of the environment as kubectl reads it.

    Raises:
        Refused: it is no HTTP proxy.
        ValueError: an address is none.
    """

    def variable(name: str) -> str:
        return environment.get(name.upper()) or environment.get(name, "")

    server = URL(cluster["server"])
    proxy, source = text_at(cluster, "proxy-url"), "proxy-url"
    if not proxy and not _is_direct(server, no_proxy=variable("no_proxy")):
        proxy, source = variable(f"{server.scheme}_proxy"), f"{server.scheme.upper()}_PROXY"
    if not proxy:
        return None
    address = URL(proxy if "://" in proxy else f"http://{proxy}")
    if address.scheme not in ("http", "https"):
        raise refused(
            f"{source} names a proxy of the kind {_shown(address.scheme)}, which is not supported",
            hint="use an http or https proxy, or forward a port",
        )
    return str(address)


def _is_direct(server: URL, *, no_proxy: str) -> bool:
    """Whether the server is this machine, or among the names, domains, addresses and networks of `NO_PROXY`."""
    host = server.host or ""
    for entry in ("localhost", "127.0.0.0/8", "::1", *no_proxy.lower().replace(",", " ").split()):
        name = entry.removesuffix(f":{server.port}").strip("[]").removeprefix("*")
        if entry == "*" or host == name or host.endswith(f".{name.removeprefix('.')}"):
            return True
        with contextlib.suppress(ValueError):
            if ipaddress.ip_address(host) in ipaddress.ip_network(name, strict=False):
                return True
    return False


def _shown(name: str) -> str:
    return repr(cut(name, limit=100))


def refused(message: str, *, hint: str = "") -> Refused:
    """The error of a kubeconfig that cannot be used."""
    return Refused(message, code=ErrorCode.CLUSTER_UNREACHABLE, hint=hint)
