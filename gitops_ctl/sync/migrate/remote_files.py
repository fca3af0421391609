"""Pin and read the other repositories, revisions and OCI artifacts from which the former tool applies objects."""

import re
import stat
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field
from functools import cached_property
from typing import Final

from gitops_ctl.api.base import parse
from gitops_ctl.api.gitops.render import RemoteDirectory
from gitops_ctl.api.patterns import COMMIT
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.documents.files.renderers import is_renderer_file
from gitops_ctl.documents.files.selection import TreeFile, is_document_name
from gitops_ctl.sync.migrate.checkout import RepositoryFiles
from gitops_ctl.sync.migrate.model import drop_empty
from gitops_ctl.sync.migrate.pins import choose_version
from gitops_ctl.sync.render.errors import build_fetch_error
from gitops_ctl.sync.render.remotes import RemoteStore
from gitops_ctl.sync.render.trees import FileTree

_MAX_ENTRIES: Final = 200_000
_MAX_FILE_BYTES: Final = 2**24
_IDENTITY: Final = ("url", "ref", "commit", "digest", "secretRef")
_GIT_URL: Final = re.compile(r"(?:(https|ssh)://)?(?:[^/@]*@)?([^/:]+)(:[0-9]+(?=/))?[:/](?!//)(.+?)/*")


class RemoteFiles(RepositoryFiles):
    """The regular files of a pinned commit or artifact."""

    def __init__(self, tree: FileTree, *, remote: JsonObject) -> None:
        self.remote = remote
        self._tree = tree
        entries = sorted(_walk(tree))
        self._directories = {"", *(entry.path for entry in entries if stat.S_ISDIR(entry.mode))}
        self._regular = {entry.path: entry for entry in entries if stat.S_ISREG(entry.mode)}
        self.files = [file for file in self._regular if is_document_name(file) or is_renderer_file(file)]

    def read(self, file: str) -> bytes:
        entry = self._regular.get(file)
        return self._tree.read(entry) if entry and self._tree.get_size(entry) <= _MAX_FILE_BYTES else b""

    def has_directory(self, path: str) -> bool:
        return path in self._directories

    def has_file(self, path: str) -> bool:
        return path in self._regular

    @cached_property
    def all_paths(self) -> tuple[list[str], list[str]]:
        directories = sorted(path for path in self._directories if path and "/." not in f"/{path}")
        return directories, [file for file in self._regular if "/." not in f"/{file.rpartition('/')[0]}"]


def _walk(tree: FileTree) -> Iterator[TreeFile]:
    pending = [""]
    count = 0
    while pending:
        entries = tree.list_directory(pending.pop()).values()
        if (count := count + len(entries)) > _MAX_ENTRIES:
            raise Refused(f"it has more than {_MAX_ENTRIES} files")
        pending += (entry.path for entry in entries if stat.S_ISDIR(entry.mode))
        yield from entries


def describe_remote(url: str, revision: str) -> JsonObject:
    """Return the `render.remote` for a URL and revision. It is pinned only if `revision` is a commit or a digest.

    Raises:
        Refused: the URL has no HTTPS form.
    """
    if url.startswith("oci://"):
        return drop_empty({"url": url.rstrip("/"), "digest" if revision.startswith("sha256:") else "ref": revision})
    if (match := _GIT_URL.fullmatch(url)) is None:
        raise Refused("a Sync fetches only over HTTPS")
    scheme, host, port, path = match.groups("")
    ref = "" if revision == "HEAD" else re.sub(r"^refs/(heads|tags)/", "", revision)
    https = f"https://{host}{port if scheme == 'https' else ''}/{path}"
    return drop_empty({"url": https, "commit" if re.fullmatch(COMMIT, ref) else "ref": ref})


@dataclass
class RemoteOpener:
    """Pins and opens remote Git revisions and OCI artifacts, each once. `stores` keeps the repositories open."""

    remotes: RemoteStore
    stores: ExitStack
    _results: dict[RemoteDirectory, RemoteFiles | GitopsError] = field(default_factory=dict)

    def open(self, remote: JsonObject, *, earlier: Sequence[JsonObject] = ()) -> RemoteFiles:
        """Return the files of a `render.remote` at its commit or digest.

        If it has neither, use the pin of the same URL and ref in `earlier`, or else resolve the ref now.

        Raises:
            GitopsError: it cannot be fetched.
        """
        if not _get_pin(remote):
            same = (pin for pin in earlier if all(pin.get(name) == remote.get(name) for name in ("url", "ref")))
            remote = {**remote, **next(map(_get_pin, same), {})}
        wanted = parse(RemoteDirectory, {name: remote.get(name) for name in _IDENTITY})
        if wanted not in self._results:
            try:
                pinned = self.remotes.pin_directory(wanted)
                tree = self.remotes.open_tree(pinned, stores=self.stores)
                self._results[wanted] = self._results[pinned] = RemoteFiles(tree, remote=pinned.to_dict(minimal=True))
            except GitopsError as error:
                self._results[wanted] = error
        if isinstance(result := self._results[wanted], GitopsError):
            raise result
        return result

    def choose_tag(self, url: str, constraint: str, *, earlier: Sequence[JsonObject]) -> str:
        """Return the tag of an artifact for a range of versions: that of an earlier run, or else the highest.

        Raises:
            GitopsError: there is none.
        """
        repository, _, name = url.rstrip("/").rpartition("/")
        pinned = [get_str(pin, "ref") for pin in earlier if pin.get("url") == url.rstrip("/")]
        tag = choose_version(pinned, constraint) or choose_version(
            self.remotes.list_versions(repository, name), constraint
        )
        if not tag:
            raise build_fetch_error("no version matches")
        return tag


def _get_pin(remote: JsonObject) -> JsonObject:
    return drop_empty({name: remote.get(name) for name in ("commit", "digest")})
