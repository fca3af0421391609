"""Load the URL, TLS settings and renewable credentials of a cluster.

There are three sources: a user's kubeconfig, the pod's ServiceAccount, and the kubeconfig of a remote cluster. The last
comes from a Secret, so it may neither run a program nor refer to a local file.

The official client library handles auth providers and passwords. It takes half a second to import and holds 18 MiB, so
tokens and certificates do without it.
"""

import asyncio
import base64
import binascii
import hashlib
import importlib
import math
import os
import ssl
from collections.abc import Awaitable, Callable, Mapping
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import Any, Final

from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.errors import BlockedError, Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_objects, get_str
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.system.linux import memory_file
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.core.tls import PRIVATE_CA_FLAGS, build_client_context
from gitops_ctl.kube.exec_credential import EXEC_LIMIT_S, run_exec_plugin
from gitops_ctl.kube.kubeconfig import (
    DATA_FIELDS,
    DEFAULT_KUBECONFIG,
    KubeContext,
    Section,
    kubeconfig_error,
    list_kubeconfig_files,
    load_context_from_files,
    load_context_from_secret,
    resolve_proxy,
)

TOKEN_PERIOD_S: Final = 60.0
"""How often a token file is reloaded. The kubelet rotates a pod's token about hourly."""

_GET_ACCESS: Final = (
    "ask its administrator for a kubeconfig, which `sudo gitops-ctl server grant NAME --role operator` writes, and "
    "name that in KUBECONFIG or --kubeconfig; if you set it up yourself, run this in the checkout of `onboard`, or "
    "repeat the `export KUBECONFIG=` line of its start. Reviewing a pull request needs only the forge"
)

_CLIENT: Final = "kubernetes.aio.client"
_KUBECONFIG: Final = "kubernetes.aio.config.kube_config"
_POD_FILES: Final = Path("/var/run/secrets/kubernetes.io/serviceaccount")

_EXEC_EXTENSION: Final = "client.authentication.k8s.io/exec"


class ClusterCredentials:
    """The `Authorization` header and a way to renew it. The value is never logged.

    Durations use the boot clock, so setting the wall clock back does not keep an old token in use.
    """

    def __init__(
        self,
        authorization: str = "",
        *,
        read: Callable[[], Awaitable[str]] | None = None,
        period_s: float = math.inf,
        due_s: float = math.inf,
    ) -> None:
        """Hold the header `authorization`. `read` returns a new one, or is None if the credential is static.

        A renewal is due at `due_s` on the boot clock, then every `period_s`, and after a 401.
        """
        self.authorization = authorization
        self.due_s = due_s
        self._read = read
        self._period_s = period_s
        self._renewing = asyncio.Lock()

    async def renew(self, *, now_s: float, used: str) -> bool:
        """Reload the header, unless another caller has already replaced `used`, the one that this caller sent.

        Returns False if the credential is static and cannot be reloaded, and otherwise True.
        """
        if self._read is None:
            return False
        async with self._renewing:
            if self.authorization == used:
                self.authorization = await self._read()
                self.due_s = now_s + self._period_s
        return True


@dataclass(frozen=True, slots=True)
class ClusterConfig:
    """Connection settings of one cluster.

    Attributes:
        tls: None for plain HTTP.
        server_name: overrides the host name in TLS verification.
        ca_digest: SHA-256 of the trusted CA certificates; empty for the system trust store.
        client_certificate: the content of its PEM file, if there is one.
        is_login_renewed: a plugin, an auth provider or a token file supplies the login, so its expiry needs no person.
        context: its name in a user's kubeconfig.
    """

    host: str
    tls: ssl.SSLContext | None = None
    credentials: ClusterCredentials = field(default_factory=ClusterCredentials, repr=False)
    server_name: str | None = None
    proxy: str | None = field(default=None, repr=False)
    ca_digest: str = ""
    client_certificate: bytes = field(default=b"", repr=False)
    is_login_renewed: bool = False
    context: str = ""


async def load_cluster(
    kubeconfig: Path | None,
    context: str | None = None,
    *,
    allow_exec: bool,
    clock: Clock | None = None,
    with_credentials: bool = True,
) -> ClusterConfig:
    """Load the cluster settings in kubectl's order: `kubeconfig`, `KUBECONFIG`, `~/.kube/config`, in-cluster.

    If `with_credentials` is False, they only say where the cluster is and how to verify it.

    Raises:
        Refused: the kubeconfig is invalid or unsupported, or has an exec plugin or auth provider and `allow_exec` is
            False.
        BlockedError: there is no kubeconfig, or the exec plugin failed.
    """
    named = str(kubeconfig or os.environ.get("KUBECONFIG", ""))
    names = named or DEFAULT_KUBECONFIG
    paths = list_kubeconfig_files(names)
    if not paths:
        if named or context or not os.environ.get("KUBERNETES_SERVICE_HOST"):
            raise _unreachable_error(
                f"this command needs the server, but there is no kubeconfig at {names}", hint=_GET_ACCESS
            )
        config = _load_in_cluster(clock or SystemClock())
        return config if with_credentials else replace(config, credentials=ClusterCredentials())
    try:
        chosen = load_context_from_files(paths, context=context)
        chosen = chosen if with_credentials else replace(chosen, user={})
        config = await _load_user_config(chosen, allow_exec=allow_exec, clock=clock or SystemClock())
        return replace(config, context=chosen.name)
    except Exception as error:
        raise _translate_error(error, source=names) from error


async def _import_in_thread(name: str) -> Any:
    """Import a client library module in a thread, so that half a second of import does not delay Lease renewal."""
    return await asyncio.to_thread(importlib.import_module, name)


async def load_remote_cluster(kubeconfig: bytes) -> ClusterConfig:
    """Load the cluster settings from a kubeconfig stored in a Secret.

    Raises:
        Refused: the kubeconfig is invalid, runs a program, uses an auth provider, refers to a file, or does not use
            https.
    """
    source = "the Secret's kubeconfig"
    try:
        config = await _build(load_context_from_secret(kubeconfig), environment={})
    except Exception as error:
        raise _translate_error(error, source=source) from error
    if config.tls is None:
        host = truncate(redact_text(config.host), limit=300)
        raise kubeconfig_error(f"{source} points to {host}, which is not https", hint="use an https URL")
    return config


async def _load_user_config(context_config: KubeContext, *, allow_exec: bool, clock: Clock) -> ClusterConfig:
    """Build the cluster settings for a context of a user's kubeconfig, with credentials that renew where possible.

    Exec plugins and token files are handled here, and never passed to the client library. Unless `allow_exec` is set,
    an exec plugin or auth provider raises Refused.
    """
    user = dict(context_config.user)
    plugin: JsonObject | None = user.pop("exec", None)
    if not allow_exec and "auth-provider" in user:
        raise kubeconfig_error("auth-provider is not allowed here", hint="use a token or a certificate")
    if not allow_exec and plugin is not None:
        raise kubeconfig_error(
            f"the kubeconfig runs {get_str(plugin, 'command')!r}, which is not allowed here",
            hint="use a token or a certificate",
        )
    if token_file := user.pop("tokenFile", None):
        config = await _build(replace(context_config, user=user), environment=os.environ)
        return replace(config, credentials=_load_token_file(Path(token_file), clock), is_login_renewed=True)
    # As in kubectl, an inline credential takes precedence over the plugin.
    if plugin is None or user.keys() & {"token", "username", "client-certificate", "client-certificate-data"}:
        return await _build(replace(context_config, user=user), environment=os.environ)
    cluster = _build_cluster_info(context_config.cluster) if plugin.get("provideClusterInfo") else None
    run = partial(run_exec_plugin, plugin, cluster=cluster)
    status = await run()
    config = await _build(replace(context_config, user=_build_exec_user(status)), environment=os.environ)
    return _add_exec_renewal(replace(config, is_login_renewed=True), run, status, clock)


def _load_token_file(path: Path, clock: Clock) -> ClusterCredentials:
    def header() -> str:
        if not (token := path.read_text().strip()):
            raise ValueError(f"{path} is empty")
        return f"Bearer {token}"

    async def read() -> str:
        with suppress(OSError, ValueError):  # the file is being replaced; the previous token may still be valid
            return header()
        return credentials.authorization

    credentials = ClusterCredentials(
        header(), read=read, period_s=TOKEN_PERIOD_S, due_s=clock.boot_s() + TOKEN_PERIOD_S
    )
    return credentials


def _build_cluster_info(cluster: Section) -> JsonObject:
    """Return the description of a kubeconfig's cluster that is passed to an exec plugin with `provideClusterInfo`."""
    keys = ("server", "tls-server-name", "certificate-authority-data", "proxy-url", "disable-compression")
    info: dict[str, JsonValue] = {name: cluster[name] for name in keys if name in cluster}
    if "certificate-authority" in cluster and "certificate-authority-data" not in cluster:
        ca_data = Path(cluster["certificate-authority"]).read_bytes()
        info["certificate-authority-data"] = base64.b64encode(ca_data).decode()
    for extension in get_objects(cluster, "extensions"):
        if get_str(extension, "name") == _EXEC_EXTENSION:
            info["config"] = extension.get("extension")
    return info


def _build_exec_user(status: JsonObject) -> dict[str, str]:
    user = {"token": get_str(status, "token")} if get_str(status, "token") else {}
    for config_key, status_key in (
        ("client-certificate-data", "clientCertificateData"),
        ("client-key-data", "clientKeyData"),
    ):
        if get_str(status, status_key):
            user[config_key] = base64.b64encode(get_str(status, status_key).encode()).decode()
    return user


def _add_exec_renewal(
    config: ClusterConfig, run: Callable[[], Awaitable[JsonObject]], status: JsonObject, clock: Clock
) -> ClusterConfig:
    async def read() -> str:
        return f"Bearer {get_str(await run(), 'token')}"

    if not get_str(status, "token"):
        return config
    expiry = get_str(status, "expirationTimestamp")
    lifetime = _seconds_until(expiry, clock.wall()) if expiry else math.inf
    renewed = ClusterCredentials(
        config.credentials.authorization, read=read, period_s=lifetime, due_s=clock.boot_s() + lifetime
    )
    return replace(config, credentials=renewed)


def _seconds_until(timestamp: str, now: datetime) -> float:
    return max(TOKEN_PERIOD_S, (from_rfc3339(timestamp) - now).total_seconds() - TOKEN_PERIOD_S)


async def _build(context_config: KubeContext, *, environment: Mapping[str, str]) -> ClusterConfig:
    """Build the URL, TLS settings, proxy and static credentials of a kubeconfig context.

    `environment` supplies the proxy variables.
    """
    proxy = resolve_proxy(context_config.cluster, environment=environment)
    cluster = dict(context_config.cluster)
    user = dict(context_config.user)
    with ExitStack() as files:
        # The ssl module reads keys only from files, and these must not be on disk.
        for section in (cluster, user):
            for name in DATA_FIELDS:
                if data := section.pop(f"{name}-data", None):
                    section[name] = files.enter_context(memory_file(base64.b64decode(data, validate=False)))
        if user.keys() & {"auth-provider", "username"}:
            authorization = await _load_library_authorization(cluster, user)
        else:
            authorization = f"Bearer {user['token']}".strip() if "token" in user else ""
        return replace(
            _build_tls_config(cluster, user),
            credentials=ClusterCredentials(authorization),
            proxy=proxy,
            is_login_renewed="auth-provider" in user,
        )


async def _load_library_authorization(cluster: Section, user: Section) -> str:
    """Return the `Authorization` header of a user with an auth provider or a password."""
    library = await _import_in_thread(_KUBECONFIG)
    sections = {"cluster": cluster, "user": user, "context": {"cluster": "chosen", "user": "chosen"}}
    kubeconfig = {
        f"{entry_type}s": [{"name": "chosen", entry_type: section}] for entry_type, section in sections.items()
    }
    loaded = (await _import_in_thread(_CLIENT)).Configuration()
    async with asyncio.timeout(EXEC_LIMIT_S):
        await library.KubeConfigLoader(kubeconfig, active_context="chosen").load_and_set(loaded)
    return str(loaded.api_key.get("BearerToken", "")).strip()


def _build_tls_config(cluster: Section, user: Section) -> ClusterConfig:
    """Return a cluster's URL and TLS settings, with any client certificate but no `Authorization` header.

    The kubeconfig sections `cluster` and `user` must give certificates and keys as file paths.
    """
    host = str(cluster["server"]).rstrip("/")
    server_name = cluster.get("tls-server-name")
    if not host.startswith("https://"):
        return ClusterConfig(host, server_name=server_name)
    ca = cluster.get("certificate-authority")
    certificate = user.get("client-certificate")
    key = user.get("client-key")
    for path in filter(None, (ca, certificate, key)):
        if not os.path.isfile(path):
            raise FileNotFoundError(f"{path} does not exist")
    context = build_client_context(Path(ca) if ca else None, flags=PRIVATE_CA_FLAGS)
    if certificate:
        context.load_cert_chain(certificate, key, password=_reject_encrypted_key)
    ca_digest = hashlib.sha256(Path(ca).read_bytes().strip()).hexdigest() if ca else ""
    pem = Path(certificate).read_bytes() if certificate else b""
    return ClusterConfig(host, context, server_name=server_name, ca_digest=ca_digest, client_certificate=pem)


def _reject_encrypted_key() -> str:
    """Raise the error for an encrypted client key. OpenSSL calls this to get a passphrase.

    Without this callback, OpenSSL prompts on the terminal and blocks the event loop.
    """
    raise kubeconfig_error("the client key is encrypted", hint="use a key without a passphrase")


def _load_in_cluster(clock: Clock) -> ClusterConfig:
    host, port = (os.environ.get(f"KUBERNETES_SERVICE_{name}", "") for name in ("HOST", "PORT"))
    if not port:
        raise kubeconfig_error("KUBERNETES_SERVICE_HOST is set, but KUBERNETES_SERVICE_PORT is not")
    server = f"https://[{host}]:{port}" if ":" in host else f"https://{host}:{port}"
    try:
        config = _build_tls_config({"server": server, "certificate-authority": str(_POD_FILES / "ca.crt")}, {})
        return replace(config, credentials=_load_token_file(_POD_FILES / "token", clock), is_login_renewed=True)
    except (OSError, ValueError) as error:
        raise _translate_error(error, source="the pod's ServiceAccount files") from error


def _translate_error(error: Exception, *, source: str) -> Exception:
    """Return an error from loading `source`, a kubeconfig, as Refused or BlockedError. Those two pass unchanged.

    A library's message may quote a section that holds a token, so it is cut before the first `{` and redacted.
    """
    if isinstance(error, (Refused, BlockedError)):
        return error
    if isinstance(error, TimeoutError):
        return _unreachable_error(f"{source}: no credential within {EXEC_LIMIT_S:g} s")
    text = truncate(redact_text(str(error).partition("{")[0].strip()) or type(error).__name__, limit=300)
    if isinstance(error, (ssl.SSLError, binascii.Error)):
        return kubeconfig_error(f"{source}: certificate or key cannot be read")
    return kubeconfig_error(f"{source}: {text}")


def _unreachable_error(message: str, *, hint: str = "") -> BlockedError:
    return BlockedError(message, code=ErrorCode.CLUSTER_UNREACHABLE, hint=hint)
