"""How a cluster is reached: address, TLS and a credential that can be read again (gitops.md, section 23.3).

The official client reads the credentials of a kubeconfig and of a pod; it is imported here only, and only when it is needed,
because that takes half a second.  Three sources: a person's kubeconfig, the pod that we run in, and the kubeconfig of a remote
cluster, which comes from a Secret and therefore may start no program and name no file of our machine.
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

from gitops_ctl.core.clock import Clock, SystemClock, from_rfc3339
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import cut
from gitops_ctl.core.errors import BlockedError, Refused
from gitops_ctl.core.jsonvalue import JsonObject, JsonValue, objects_at, text_at
from gitops_ctl.core.linux import memory_file
from gitops_ctl.core.redact import redact_text
from gitops_ctl.kube.exec_credential import EXEC_LIMIT_S, run_exec_plugin
from gitops_ctl.kube.kubeconfig import DATA_FIELDS, Chosen, Section, of_files, of_secret, proxy_of, refused

TOKEN_PERIOD_S: Final = 60.0
"""A token in a file is read again this often; the kubelet replaces that of a pod about hourly."""

_CLIENT: Final = "kubernetes.aio.client"
_KUBECONFIG: Final = "kubernetes.aio.config.kube_config"
_POD: Final = "kubernetes.aio.config.incluster_config"

_EXEC_EXTENSION: Final = "client.authentication.k8s.io/exec"


class Credentials:
    """The `Authorization` header, and how to get a newer one.  Its text is never shown.

    Durations are counted on the boot clock, so that a wall clock set back does not keep an old token (H15).
    """

    def __init__(
        self,
        authorization: str = "",
        *,
        read: Callable[[], Awaitable[str]] | None = None,
        period_s: float = math.inf,
        due_s: float = math.inf,
    ) -> None:
        """`read` gives a new header; it is called when `due_s` is reached, then every `period_s`, and after a 401."""
        self.authorization = authorization
        self.due_s = due_s
        self._read = read
        self._period_s = period_s
        self._renewing = asyncio.Lock()

    async def renew(self, *, now_s: float, seen: str) -> bool:
        """Read the credential again, unless somebody did since `seen` was used.  False when there is nothing to read."""
        if self._read is None:
            return False
        async with self._renewing:
            if self.authorization == seen:
                self.authorization = await self._read()
                self.due_s = now_s + self._period_s
        return True


@dataclass(frozen=True, slots=True)
class ClusterConfig:
    """One cluster.

    `tls` is None for plain HTTP; `server_name` replaces the host name in the TLS check; `authorities` is the SHA-256 of the
    certificates that the server is checked against, empty for those of the system.
    """

    host: str
    tls: ssl.SSLContext | None = None
    credentials: Credentials = field(default_factory=Credentials, repr=False)
    server_name: str | None = None
    proxy: str | None = field(default=None, repr=False)
    authorities: str = ""


async def load_cluster(
    kubeconfig: Path | None, context: str | None = None, *, allow_exec: bool, clock: Clock | None = None
) -> ClusterConfig:
    """The cluster of `kubeconfig`, of `KUBECONFIG`, of `~/.kube/config`, or of the pod that we run in: the order of kubectl.

    Raises:
        Refused: the kubeconfig is broken, asks for what we cannot do, or needs a program and `allow_exec` is False.
        BlockedError: there is no kubeconfig, or the plug-in failed.
    """
    named = str(kubeconfig or os.environ.get("KUBECONFIG", ""))
    names = named or "~/.kube/config"
    paths = _existing(names)
    if not paths:
        if named or context or not os.environ.get("KUBERNETES_SERVICE_HOST"):
            hint = "name one with --kubeconfig or KUBECONFIG; `gitops-ctl up` starts a local cluster and prints its `export KUBECONFIG=` line"
            raise _unreachable(f"no kubeconfig at {names}", hint=hint)
        return await _in_cluster(clock or SystemClock())
    try:
        return await _of_person(of_files(paths, context=context), allow_exec=allow_exec, clock=clock or SystemClock())
    except Exception as error:
        raise _translated(error, where=names) from error


def _existing(names: str) -> list[Path]:
    """Of paths that are separated as in `KUBECONFIG`.  Not by pathlib, which raises for a user without a usable home."""
    return [Path(name) for name in map(os.path.expanduser, names.split(os.pathsep)) if os.path.isfile(name)]


async def _library(name: str) -> Any:
    """A module of the official client, imported in a thread: that takes half a second, and the loop has renewals to send."""
    return await asyncio.to_thread(importlib.import_module, name)


async def load_remote_cluster(kubeconfig: bytes) -> ClusterConfig:
    """The cluster of a kubeconfig that came from a Secret.

    Raises:
        Refused: it is no kubeconfig, starts a program, uses an auth provider, names a file, or is not https.
    """
    where = "the kubeconfig of the Secret"
    try:
        config = await _build(of_secret(kubeconfig), environment={})
    except Exception as error:
        raise _translated(error, where=where) from error
    if config.tls is None:
        host = cut(redact_text(config.host), limit=300)
        raise refused(f"{where} names {host}, which is not https", hint="use an https address")
    return config


async def _of_person(chosen: Chosen, *, allow_exec: bool, clock: Clock) -> ClusterConfig:
    """We run the plug-in and read the token file ourselves; the library's loader sees neither."""
    user = dict(chosen.user)
    plugin: JsonObject | None = user.pop("exec", None)
    if not allow_exec and "auth-provider" in user:
        raise refused("auth-provider is not allowed here", hint="use a token or a certificate")
    if not allow_exec and plugin is not None:
        raise refused(
            f"the kubeconfig starts {text_at(plugin, 'command')!r}, which is not allowed here",
            hint="use a token or a certificate",
        )
    if token_file := user.pop("tokenFile", None):
        config = await _build(replace(chosen, user=user), environment=os.environ)
        return replace(config, credentials=_token_of(Path(token_file), clock))
    # As for kubectl, a credential in the section itself comes before the plug-in.
    if plugin is None or user.keys() & {"token", "username", "client-certificate", "client-certificate-data"}:
        return await _build(replace(chosen, user=user), environment=os.environ)
    cluster = _cluster_info(chosen.cluster) if plugin.get("provideClusterInfo") else None
    run = partial(run_exec_plugin, plugin, cluster=cluster)
    status = await run()
    config = await _build(replace(chosen, user=_exec_user(status)), environment=os.environ)
    return _with_exec_renewal(config, run, status, clock)


def _token_of(path: Path, clock: Clock) -> Credentials:
    def header() -> str:
        if not (token := path.read_text().strip()):
            raise ValueError(f"{path} is empty")
        return f"Bearer {token}"

    async def read() -> str:
        with suppress(OSError, ValueError):  # it is being replaced, and the last one may still be good
            return header()
        return credentials.authorization

    credentials = Credentials(header(), read=read, period_s=TOKEN_PERIOD_S, due_s=clock.boot_s() + TOKEN_PERIOD_S)
    return credentials


def _cluster_info(cluster: Section) -> JsonObject:
    """What a plug-in with `provideClusterInfo` is told."""
    told = ("server", "tls-server-name", "certificate-authority-data", "proxy-url", "disable-compression")
    info: dict[str, JsonValue] = {name: cluster[name] for name in told if name in cluster}
    if "certificate-authority" in cluster and "certificate-authority-data" not in cluster:
        authorities = Path(cluster["certificate-authority"]).read_bytes()
        info["certificate-authority-data"] = base64.b64encode(authorities).decode()
    for extension in objects_at(cluster, "extensions"):
        if text_at(extension, "name") == _EXEC_EXTENSION:
            info["config"] = extension.get("extension")
    return info


def _exec_user(status: JsonObject) -> dict[str, str]:
    user = {"token": text_at(status, "token")} if text_at(status, "token") else {}
    for ours, theirs in (("client-certificate-data", "clientCertificateData"), ("client-key-data", "clientKeyData")):
        if text_at(status, theirs):
            user[ours] = base64.b64encode(text_at(status, theirs).encode()).decode()
    return user


def _with_exec_renewal(
    config: ClusterConfig, run: Callable[[], Awaitable[JsonObject]], status: JsonObject, clock: Clock
) -> ClusterConfig:
    async def read() -> str:
        return f"Bearer {text_at(await run(), 'token')}"

    if not text_at(status, "token"):
        return config
    expiry = text_at(status, "expirationTimestamp")
    lifetime = _seconds_until(expiry, clock.wall()) if expiry else math.inf
    renewed = Credentials(
        config.credentials.authorization, read=read, period_s=lifetime, due_s=clock.boot_s() + lifetime
    )
    return replace(config, credentials=renewed)


def _seconds_until(moment: str, now: datetime) -> float:
    return max(TOKEN_PERIOD_S, (from_rfc3339(moment) - now).total_seconds() - TOKEN_PERIOD_S)


async def _build(chosen: Chosen, *, environment: Mapping[str, str]) -> ClusterConfig:
    """`environment` is where a proxy may be named."""
    proxy = proxy_of(chosen.cluster, environment=environment)
    library = await _library(_KUBECONFIG)
    cluster, user = dict(chosen.cluster), dict(chosen.user)
    with ExitStack() as files:
        # The library would write keys to a disk, leave them there until the process ends, and remember them.
        for section in (cluster, user):
            for name in DATA_FIELDS:
                if data := section.pop(f"{name}-data", None):
                    section[name] = files.enter_context(memory_file(base64.b64decode(data, validate=False)))
        sections = {"cluster": cluster, "user": user, "context": {"cluster": "chosen", "user": "chosen"}}
        tree = {f"{member}s": [{"name": "chosen", member: section}] for member, section in sections.items()}
        loaded = (await _library(_CLIENT)).Configuration()
        async with asyncio.timeout(EXEC_LIMIT_S):
            await library.KubeConfigLoader(tree, active_context="chosen").load_and_set(loaded)
        return replace(_config_of(loaded), proxy=proxy)


def _config_of(loaded: Any) -> ClusterConfig:
    host = str(loaded.host).rstrip("/")
    context = None
    if host.startswith("https://"):
        context = ssl.create_default_context(cafile=loaded.ssl_ca_cert or None)
        # Cluster CAs are often made without the extensions that the strict mode of newer Pythons asks for.
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        context.minimum_version = ssl.TLSVersion.TLSv1_2
        if loaded.cert_file:
            context.load_cert_chain(loaded.cert_file, loaded.key_file, password=_no_password)
    trusted = hashlib.sha256(Path(loaded.ssl_ca_cert).read_bytes().strip()).hexdigest() if loaded.ssl_ca_cert else ""
    credentials = Credentials(_authorization(loaded))
    return ClusterConfig(host, context, credentials, loaded.tls_server_name or None, authorities=trusted)


def _no_password() -> str:
    """Without this OpenSSL asks at the terminal, and the loop stands still until somebody answers."""
    raise refused("the client key is encrypted", hint="give a key without a passphrase")


def _authorization(loaded: Any) -> str:
    return str(loaded.api_key.get("BearerToken", "")).strip()


async def _in_cluster(clock: Clock) -> ClusterConfig:
    client, library = await _library(_CLIENT), await _library(_POD)

    def load() -> Any:
        loaded = client.Configuration()
        try:
            library.load_incluster_config(loaded)
        except Exception as error:
            raise _translated(error, where="the files of the pod") from error
        return loaded

    async def read() -> str:
        return _authorization(load())

    config = _config_of(load())
    credentials = Credentials(
        config.credentials.authorization, read=read, period_s=TOKEN_PERIOD_S, due_s=clock.boot_s() + TOKEN_PERIOD_S
    )
    return replace(config, credentials=credentials)


def _translated(error: Exception, *, where: str) -> Exception:
    """Ours for the library's.  Its texts may quote the section that is wrong, with the token in it: cut before that."""
    if isinstance(error, (Refused, BlockedError)):
        return error
    if isinstance(error, TimeoutError):
        return _unreachable(f"{where}: no credential within {EXEC_LIMIT_S:g} s")
    text = cut(redact_text(str(error).partition("{")[0].strip()) or type(error).__name__, limit=300)
    if isinstance(error, (ssl.SSLError, binascii.Error)):
        return refused(f"{where}: certificate or key cannot be read")
    return refused(f"{where}: {text}")


def _unreachable(message: str, *, hint: str = "") -> BlockedError:
    return BlockedError(message, code=ErrorCode.CLUSTER_UNREACHABLE, hint=hint)
