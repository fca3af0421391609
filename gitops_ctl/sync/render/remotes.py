"""Fetch pinned charts, files and Git commits once, and keep them on disk under their pins."""

import os
import shutil
import tempfile
from collections.abc import Callable
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from gitops_ctl.api.fields import SecretRef
from gitops_ctl.api.gitops.render import PinnedChart, PinnedRemote, RemoteDirectory
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.repository.remote.transport import ChildTransport, Credentials, FetchLimits, FetchRequest, Ref
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.core.tasks import run_loop
from gitops_ctl.core.url_policy import AddressRules
from gitops_ctl.sync.render.download import DEADLINE_S, Get, HttpsGet, format_url, resolve_allowed
from gitops_ctl.sync.render.errors import PinMissing, build_fetch_error, build_render_error
from gitops_ctl.sync.render.repositories import RemoteClient, RepositoryLogin, get_host, require_digest
from gitops_ctl.sync.render.trees import ArchiveTree, FileTree, GitTree

MAX_ENTRIES: Final = 256
"""The number of charts, files and commits that one directory keeps."""
PIN_HINT: Final = "`gitops-ctl render --pin` prints the pins to add to the Sync"
_GIT_LIMITS: Final = FetchLimits(bytes=256 * 2**20, timeout_s=DEADLINE_S)

LoginLookup = Callable[[SecretRef | None, str], RepositoryLogin]
"""Returns the login for a pin's Secret and host. It is called only if something must be fetched."""


@dataclass(frozen=True, slots=True)
class RemoteStore:
    """Fetches the remote charts, files and Git commits of one tenant, and caches them on disk. Thread-safe.

    Attributes:
        get: replaces the network for HTTPS requests.
        is_offline: use only what is on disk.
    """

    directory: Path
    rules: AddressRules = field(default_factory=AddressRules)
    find_login: LoginLookup = lambda _secret, _host: RepositoryLogin()
    get: Get | None = None
    is_offline: bool = False

    def get_chart(self, chart: PinnedChart) -> Path:
        """Return the local path of a pinned chart's archive, fetching it unless it is cached.

        Raises:
            GitopsError: it is not pinned, cannot be fetched, or does not match its pin.
        """
        if chart.digest is None:
            raise build_render_error(f"the chart {chart.name} {chart.version} has no digest", hint=PIN_HINT)

        def fetch(target: Path) -> None:
            target.write_bytes(self._connect(chart.repository, chart.secret_ref).download_chart(chart)[1])

        return self._get_or_fetch(chart.digest.replace(":", "-"), fetch, what=f"the chart {chart.name}")

    def get_file(self, pin: PinnedRemote) -> Path:
        """Return the local path of a pinned remote file, downloading it and checking its digest if necessary."""
        digest = pin.digest or ""
        what = format_url(pin.url)

        def fetch(target: Path) -> None:
            data = self._connect(pin.url, pin.secret_ref).download(pin.url)
            target.write_bytes(require_digest(data, digest, what=what))

        return self._get_or_fetch(digest.replace(":", "-"), fetch, what=what)

    def get_repository(self, url: str, *, commit: str, secret: SecretRef | None) -> Path:
        """Return the path of a cached bare repository that has the commit, fetching it if necessary."""

        def fetch(target: Path) -> None:
            request = self._build_git_request(url, Ref("branch", commit), secret, target)
            run_loop(ChildTransport().fetch_commit(request, commit))

        return self._get_or_fetch(f"git-{commit}", fetch, what=format_url(url))

    def open_commit(self, url: str, *, commit: str, secret: SecretRef | None, stores: ExitStack) -> GitTree:
        """Return the files of a commit, which can be read until `stores` is closed."""
        store = stores.enter_context(ObjectStore.open(self.get_repository(url, commit=commit, secret=secret)))
        return GitTree(store, store.links(commit).tree)

    def open_tree(self, pin: RemoteDirectory, *, stores: ExitStack) -> FileTree:
        """Return all files of the Git commit or OCI artifact that `pin` names, not only those under its path.

        Raises:
            GitopsError: it is not pinned, cannot be fetched, or does not match its pin.
        """
        if pin.commit is not None:
            return self.open_commit(pin.url, commit=pin.commit, secret=pin.secret_ref, stores=stores)
        if pin.digest is None:
            raise PinMissing(f"spec.render.remote does not pin {pin.url}", hint=PIN_HINT)

        def fetch(target: Path) -> None:
            target.write_bytes(self._connect(pin.url, pin.secret_ref).download_artifact(pin)[1])

        return ArchiveTree(self._get_or_fetch(_name_artifact(pin.digest), fetch, what=pin.url), what=pin.url)

    def pin_directory(self, pin: RemoteDirectory) -> RemoteDirectory:
        """Return the remote directory, pinned to the current commit or digest of its ref if it has no pin yet."""
        if pin.commit or pin.digest:
            return pin
        if not pin.is_artifact:
            return pin.model_copy(update={"commit": self.resolve_ref(pin.url, pin.ref or "", secret=pin.secret_ref)})
        digest, archive = self._connect(pin.url, pin.secret_ref).download_artifact(pin)
        self._get_or_fetch(_name_artifact(digest), lambda target: target.write_bytes(archive), what=pin.url)
        return pin.model_copy(update={"digest": digest})

    def resolve_chart(self, chart: PinnedChart) -> str:
        """Return the digest that a chart's version has at present."""
        unpinned = chart.model_copy(update={"digest": None})
        digest, archive = self._connect(chart.repository, chart.secret_ref).download_chart(unpinned)
        self._get_or_fetch(digest.replace(":", "-"), lambda target: target.write_bytes(archive), what=chart.name)
        return digest

    def list_versions(self, repository: str, name: str) -> list[str]:
        """Return the versions of a chart, in no particular order."""
        return self._connect(repository, None).list_versions(repository, name)

    def download(self, pin: PinnedRemote) -> bytes:
        """Download and return the present content of a pin's URL, without checking its digest or caching it."""
        return self._connect(pin.url, pin.secret_ref).download(pin.url)

    def resolve_ref(self, url: str, name: str, *, secret: SecretRef | None) -> str:
        """Return the present commit of a tag or branch. Without a name, that of `main` or `master`."""
        refs = [Ref("tag", name), Ref("branch", name)] if name else [Ref("branch", "main"), Ref("branch", "master")]
        for ref in refs:
            tip = run_loop(ChildTransport().resolve(self._build_git_request(url, ref, secret, self.directory)))
            if tip.commit is not None:
                return tip.commit
        raise build_fetch_error(f"{format_url(url)} has no tag or branch {name or 'main'}")

    def _connect(self, url: str, secret: SecretRef | None) -> RemoteClient:
        return RemoteClient(self.get or HttpsGet(self.rules), self._require_login(url, secret))

    def _require_login(self, url: str, secret: SecretRef | None) -> RepositoryLogin:
        """Return the login for a URL, and refuse a Secret that is meant for another host.

        The Secret names its host, so that a commit cannot send a Secret's content to a server of its choice.
        """
        if self.is_offline:
            raise build_fetch_error(f"{get_host(url)} is not contacted offline")
        login = self.find_login(secret, get_host(url))
        if secret is not None and login != RepositoryLogin() and login.host != get_host(url):
            message = f"the Secret {secret.name} is not meant for {get_host(url)}"
            raise build_fetch_error(message, hint="put that host into the Secret's key `host`")
        return login

    def _build_git_request(self, url: str, ref: Ref, secret: SecretRef | None, repository: Path) -> FetchRequest:
        parsed = parse_url(url)
        login = self._require_login(url, secret)
        resolve_allowed(parsed.host.strip("[]"), parsed.port, rules=self.rules)
        credentials = Credentials(login.username, login.password) if login.password else None
        return FetchRequest(parsed, repository, ref, credentials=credentials, ca=login.ca, limits=_GIT_LIMITS)

    def _get_or_fetch(self, name: str, fetch: Callable[[Path], object], *, what: str) -> Path:
        """Return a cache entry, and fetch it if it is missing. It is renamed into place once it is verified."""
        entry = self.directory / name
        if entry.exists():
            os.utime(entry)
            return entry
        if self.is_offline:
            raise build_fetch_error(f"{what} has not been fetched yet")
        self.directory.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(prefix=".partial-", dir=self.directory) as scratch:
            try:
                fetch(Path(scratch, name))
            except GitopsError as error:
                raise build_fetch_error(error.message, hint=error.hint) from error
            with suppress(OSError):  # another render may have fetched the same commit
                Path(scratch, name).rename(entry)
        with suppress(OSError):  # another render may be evicting too
            self._evict()
        return entry

    def _evict(self) -> None:
        for entry in sorted(self.directory.iterdir(), key=lambda path: path.stat().st_mtime)[:-MAX_ENTRIES]:
            if entry.is_dir():
                shutil.rmtree(entry)
            else:
                entry.unlink()


def _name_artifact(digest: str) -> str:
    """Return the name of an OCI artifact in the cache.

    A chart or file with the same digest has other content: one layer of several, or the manifest itself.
    """
    return f"artifact-{digest.replace(':', '-')}"
