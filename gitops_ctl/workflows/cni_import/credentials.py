"""Read the user's talosconfig and kubeconfig, and reduce each to what the worker needs for one cluster."""

import json
from base64 import b64decode, b64encode
from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import Final

from gitops_ctl.clusters.talos.errors import TalosconfigInvalid
from gitops_ctl.clusters.talos.talosconfig import TalosConfig, parse_talosconfig
from gitops_ctl.clusters.talos.tunnel import split_address
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.kubeconfig import DATA_FIELDS, kubeconfig_error, load_context_from_files

_ROLE: Final = "os:admin"
_HINT: Final = "pass the file that talosctl uses with --talosconfig"


def read_talosconfig(file: Path, *, context: str, endpoints: Sequence[str], now: datetime) -> TalosConfig:
    """Return one context of a talosconfig with which machines can be changed. `endpoints` replaces its addresses."""
    try:
        config = parse_talosconfig(file.read_bytes(), context=context)
        _require_administrator(config, now)
        if endpoints:
            return replace(config, endpoints=_parse_addresses(endpoints), nodes=())
        return replace(config, endpoints=_parse_addresses(config.endpoints), nodes=_parse_addresses(config.nodes))
    except OSError as error:
        message = f"the talosconfig cannot be read: {error.strerror}"
        raise TalosconfigInvalid(message, subject=str(file), hint=_HINT) from None
    except TalosconfigInvalid as error:
        raise TalosconfigInvalid(error.message, subject=str(file), hint=error.hint) from None


def _require_administrator(config: TalosConfig, now: datetime) -> None:
    if config.not_after <= now:
        message = f"the certificate of the context {config.context!r} expired on {config.not_after:%Y-%m-%d}"
        raise TalosconfigInvalid(message, hint="generate a new talosconfig from the cluster's secrets")
    if _ROLE not in config.roles:
        message = f"the context {config.context!r} has the roles {format_list(config.roles) or 'none'}, not {_ROLE}"
        raise TalosconfigInvalid(message, hint="choose an administrator's context with --talos-context")


def _parse_addresses(entries: Sequence[str]) -> tuple[str, ...]:
    words = " ".join(entries).replace(",", " ").split()
    addresses = tuple(word.removeprefix("https://").rstrip("/") for word in words)
    for address in addresses:
        try:
            split_address(address)
        except ValueError:
            hint = "correct it, or pass --endpoint HOST"
            raise TalosconfigInvalid(f"{address!r} is not a host with an optional port", hint=hint) from None
    return addresses


def require_same_ca(secret: JsonObject, talosconfig: bytes) -> None:
    """Refuse to replace the talosconfig in `secret` with that of another cluster. Two sites can share addresses."""
    stored = b64decode(get_str(secret, "data", "talosconfig"))
    if stored and parse_talosconfig(stored).ca.split() != parse_talosconfig(talosconfig).ca.split():
        message = "the stored talosconfig of this name has another CA, so it is of another cluster"
        hint = "choose another --name; after `talosctl rotate-ca`, pass --new-ca"
        raise Refused(message, code=ErrorCode.USAGE, subject=f"Secret/{get_str(secret, 'metadata', 'name')}", hint=hint)


def read_kubeconfig(file: Path, *, context: str | None) -> bytes:
    """Return a kubeconfig with one context of the file, and with the content of the files that it names."""
    try:
        selected = load_context_from_files([file], context=context)
        if selected.user.keys() & {"exec", "auth-provider", "tokenFile"}:
            message = "the kubeconfig logs in with a program or a token file, which the worker cannot use"
            raise kubeconfig_error(message, hint="omit --kubeconfig, so that Talos provides one")
    except Refused as error:
        error.subject = str(file)
        raise

    for section in (selected.cluster, selected.user):
        section.pop("extensions", None)
        for name in section.keys() & set(DATA_FIELDS):
            section[f"{name}-data"] = b64encode(Path(section.pop(name)).read_bytes()).decode()
    document = {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "worker",
        "contexts": [{"name": "worker", "context": {"cluster": "worker", "user": "worker"}}],
        "clusters": [{"name": "worker", "cluster": selected.cluster}],
        "users": [{"name": "worker", "user": selected.user}],
    }
    return json.dumps(document).encode()
