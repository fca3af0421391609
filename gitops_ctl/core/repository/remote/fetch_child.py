"""The child process that runs one fetch.

libgit2's settings are global to a process, so each child has the CA file, known hosts and limits of exactly one
GitSource.

A host is accepted only if libgit2 accepts it, and credentials are offered only once.
"""

import os
import ssl
from dataclasses import asdict
from pathlib import Path
from typing import Final

import pygit2
from pygit2.enums import ConfigLevel, CredentialType, Option
from pygit2.remotes import TransferProgress

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, InternalError, NotFound, TerminalError, TransientError
from gitops_ctl.core.host_key import find_pinned_keys, format_known_hosts_line
from gitops_ctl.core.json_value import JsonObject, get_list, get_str
from gitops_ctl.core.repository.clones.gc import collect_garbage
from gitops_ctl.core.repository.clones.layout import INCOMING, lock_repository, prepare_repository
from gitops_ctl.core.repository.remote.deepen import FetchRoundRunner, update_clone
from gitops_ctl.core.repository.remote.discovery import USER_AGENT, build_authorization, discover_tip, get_tip
from gitops_ctl.core.repository.remote.errors import error_from_libgit2, host_verification_error
from gitops_ctl.core.repository.remote.fetch import Credentials, FetchRequest, FetchResult, RemoteTip
from gitops_ctl.core.repository.remote.serve import serve
from gitops_ctl.core.repository.remote.tunnel import RELAY_HOST, GitServerRoute

WINDOW_BYTES: Final = 32 * 1024 * 1024
MAPPED_BYTES: Final = 256 * 1024 * 1024
MILLISECONDS: Final = 1000
SSH_PORT: Final = 22


class StrictCallbacks(pygit2.RemoteCallbacks):
    """Callbacks that enforce host verification, a single login attempt and the size limits.

    pygit2 accepts every SSH host key unless `certificate_check` is overridden.
    """

    def __init__(self, request: FetchRequest, *, received_bytes: int = 0) -> None:
        super().__init__()
        self.host_refused = False
        self._request = request
        self._earlier_bytes = received_bytes
        self._credential_requests = 0

    def custom_headers(self) -> list[str]:
        """Return the https credentials as a header, which is sent with every request to this remote."""
        value = build_authorization(self._request.credentials) if self._request.url.scheme == "https" else ""
        return [f"Authorization: {value}"] if value else []

    def certificate_check(self, certificate: None, valid: bool, host: bytes) -> bool:
        self.host_refused = not valid
        return valid

    def credentials(
        self, url: str, username_from_url: str | None, allowed_types: CredentialType
    ) -> pygit2.KeypairFromMemory:
        self._credential_requests += 1
        key = self._request.credentials
        # libgit2 would retry 15 times.
        if self._credential_requests > 1 or key is None or not key.ssh_private_key:
            raise TransientError(
                f"{self._request.url.display} rejected the credentials",
                code=ErrorCode.AUTHENTICATION_FAILED,
                subject=self._request.url.display,
            )
        return pygit2.KeypairFromMemory(self._request.url.user, "", key.ssh_private_key, key.passphrase)

    def transfer_progress(self, stats: TransferProgress) -> None:
        limits = self._request.limits
        for unit, count, limit in (
            ("objects", stats.total_objects, limits.objects),
            ("bytes", self._earlier_bytes + stats.received_bytes, limits.bytes),
        ):
            if count > limit:
                raise TransientError(
                    f"the fetch from {self._request.url.display} exceeds the limit of {limit} {unit}",
                    code=ErrorCode.FETCH_TOO_LARGE,
                    subject=self._request.url.display,
                )


class Libgit2Download(FetchRoundRunner):
    """Fetches from one server into one repository with libgit2."""

    def __init__(self, request: FetchRequest, repository: pygit2.Repository) -> None:
        self.received_bytes = 0
        self._request = request
        self._route = GitServerRoute(request)
        self._remote = repository.remotes.create_anonymous(self._route.url)

    def list_refs(self) -> RemoteTip:
        callbacks = StrictCallbacks(self._request)
        try:
            heads = self._remote.list_heads(callbacks=callbacks, proxy=self._route.proxy_url)
        except (pygit2.GitError, KeyError, ValueError) as error:
            raise self._convert_error(error, callbacks) from error
        return get_tip({head.name or "": str(head.oid) for head in heads}, self._request.ref.full)

    def run(self, depth: int) -> None:
        self.fetch(self._request.ref.full, depth=depth)

    def fetch(self, source: str, *, depth: int) -> None:
        """Fetch `source`, a full ref name or a commit ID, into the temporary ref `INCOMING`. Depth 0 is all history."""
        callbacks = StrictCallbacks(self._request, received_bytes=self.received_bytes)
        try:
            refspecs = [f"+{source}:{INCOMING}"]
            stats = self._remote.fetch(refspecs, callbacks=callbacks, depth=depth, proxy=self._route.proxy_url)
        except (pygit2.GitError, KeyError, ValueError, MemoryError) as error:
            raise self._convert_error(error, callbacks) from error
        self.received_bytes += stats.received_bytes

    def _convert_error(self, error: Exception, callbacks: StrictCallbacks) -> GitopsError:
        return self._route.failure or error_from_libgit2(
            "out of memory" if isinstance(error, MemoryError) else str(error),
            url=self._request.url.display,
            has_credentials=self._request.credentials is not None,
            certificate_refused=callbacks.host_refused,
            is_ssh=self._request.url.scheme == "ssh",
        )


def main() -> None:
    """Serve one resolve, fetch, commit or collect request."""
    serve(run_task, local_error="the local clone of {url} cannot be used", code=ErrorCode.FETCH_FAILED)


def run_task(message: JsonObject, request: FetchRequest) -> JsonObject:
    """Run the `resolve`, `fetch`, `commit` or `collect` task that `message` names, and return its result as JSON.

    All but `collect` change libgit2's global settings.
    """
    match get_str(message, "task"):
        case "resolve":
            configure_libgit2(request, Path(get_str(message, "scratch")))
            return asdict(_resolve(request, Path(get_str(message, "scratch"))))
        case "fetch":
            configure_libgit2(request, Path(get_str(message, "scratch")))
            with lock_repository(request.repository):
                prepare_repository(request.repository)
                return asdict(fetch(request))
        case "commit":
            configure_libgit2(request, Path(get_str(message, "scratch")))
            with lock_repository(request.repository):
                prepare_repository(request.repository)
                _fetch_commit(request, get_str(message, "commit"))
            return {}
        case "collect":
            keep = tuple(oid for oid in get_list(message, "keep") if isinstance(oid, str))
            with lock_repository(request.repository):
                collect_garbage(request.repository, keep=keep, into=Path(get_str(message, "into")))
            return {}
        case task:
            raise InternalError(f"no task {task!r}")


def _resolve(request: FetchRequest, scratch: Path) -> RemoteTip:
    if request.url.scheme == "https":
        return discover_tip(request)
    empty = pygit2.init_repository(scratch / "empty.git", bare=True)
    return Libgit2Download(request, empty).list_refs()


def fetch(request: FetchRequest) -> FetchResult:
    """Fetch into a prepared repository. The caller must hold its lock and have configured libgit2.

    Raises:
        NotFound, TransientError, Refused: with a 30xx code.
    """
    repository = pygit2.Repository(str(request.repository))
    download = Libgit2Download(request, repository)
    remote_tip = discover_tip(request) if request.url.scheme == "https" else download.list_refs()
    if request.ref.kind == "commit":
        remote_tip = RemoteTip(request.ref.name, None)
    if remote_tip.commit is None:
        raise _missing_ref_error(request)
    return update_clone(request, remote_tip, download)


def _fetch_commit(request: FetchRequest, commit: str) -> None:
    discover_tip(request)  # rejects redirects, and reports HTTP errors better than libgit2
    repository = pygit2.Repository(str(request.repository))
    Libgit2Download(request, repository).fetch(commit, depth=1)
    if commit not in repository:
        raise NotFound(f"{request.url.display} has no commit {commit}", code=ErrorCode.REF_NOT_FOUND)


def configure_libgit2(request: FetchRequest, scratch: Path) -> None:
    """Apply the request's settings to libgit2 globally, using files in `scratch`."""
    _require_ssh_material(request)
    home = scratch / ".ssh"
    home.mkdir(mode=0o700)
    (home / "known_hosts").write_text(_build_known_hosts(request), encoding="ascii")
    settings = pygit2.settings
    settings.homedir = str(scratch)
    for level in (ConfigLevel.SYSTEM, ConfigLevel.XDG, ConfigLevel.GLOBAL, ConfigLevel.PROGRAMDATA):
        settings.search_path[level] = str(scratch)
    if request.url.scheme == "file":
        # A service reads repositories of other users. libgit2 runs no hooks or commands of a repository's configuration.
        pygit2.option(Option.SET_OWNER_VALIDATION, False)
    if request.ca:
        ca_file = scratch / "ca.pem"
        ca_file.write_bytes(request.ca)
        try:
            settings.set_ssl_cert_locations(str(ca_file), None)
        except pygit2.GitError as error:
            raise host_verification_error(
                request.url.display, is_ssh=False, detail="ca.crt contains no certificate"
            ) from error
    elif request.url.scheme == "https":
        _use_system_cas()
    settings.user_agent = USER_AGENT
    settings.user_agent_product = USER_AGENT
    settings.server_timeout = int(request.limits.timeout_s * MILLISECONDS)
    settings.server_connect_timeout = int(request.limits.timeout_s * MILLISECONDS)
    settings.mwindow_size = WINDOW_BYTES
    settings.mwindow_mapped_limit = MAPPED_BYTES


def _build_known_hosts(request: FetchRequest) -> str:
    """Return known_hosts lines with only the keys pinned for the request's ssh server; empty for other schemes.

    libssh2 does not support `@revoked` or patterns, and lets a line without a port override one with a port.
    """
    url = request.url
    if url.scheme != "ssh":
        return ""
    host = url.host.strip("[]")
    try:
        keys = find_pinned_keys((request.known_hosts or b"").decode(errors="replace"), host=host, port=url.port)
    except TerminalError as error:
        raise TransientError(error.message, code=ErrorCode.HOST_KEY_REFUSED, subject=url.display) from error
    # Behind a proxy, libgit2 knows only the relay. Its port is not chosen yet, and a line without one matches any.
    host, port = (RELAY_HOST, SSH_PORT) if request.proxy else (host, url.port)
    return "".join(f"{format_known_hosts_line(key, host=host, port=port)}\n" for key in keys)


def _use_system_cas() -> None:
    """Restore the system CAs that the child's environment hides, for libgit2 and for `ssl`."""
    for name in ("SSL_CERT_FILE", "SSL_CERT_DIR"):
        os.environ.pop(name, None)
    system = ssl.get_default_verify_paths()
    if system.cafile or system.capath:
        pygit2.settings.set_ssl_cert_locations(system.cafile, system.capath)


def _require_ssh_material(request: FetchRequest) -> None:
    if request.url.scheme != "ssh":
        return
    if not request.known_hosts:
        raise NotFound(
            f"no known_hosts are configured for {request.url.display}",
            code=ErrorCode.HOST_KEY_REFUSED,
            subject=request.url.display,
        )
    if not (request.credentials or Credentials()).ssh_private_key:
        raise NotFound(
            f"no ssh key is configured for {request.url.display}",
            code=ErrorCode.CREDENTIALS_MISSING,
            subject=request.url.display,
        )


def _missing_ref_error(request: FetchRequest) -> NotFound:
    message = f"{request.url.display} has no {request.ref.kind} {request.ref.name!r}"
    return NotFound(message, code=ErrorCode.REF_NOT_FOUND, subject=request.url.display)


if __name__ == "__main__":
    main()
