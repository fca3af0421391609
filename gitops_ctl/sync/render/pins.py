"""Match what charts and kustomizations refer to with the pins of a Sync."""

import re
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final
from urllib.parse import parse_qs

from pydantic import ValidationError

from gitops_ctl.api.gitops.render import PinnedChart, PinnedRemote, Render
from gitops_ctl.api.patterns import COMMIT
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.sync.render.download import format_url
from gitops_ctl.sync.render.errors import PinMissing, build_render_error
from gitops_ctl.sync.render.remotes import PIN_HINT, RemoteStore
from gitops_ctl.sync.render.trees import GitTree
from gitops_ctl.sync.render.workspace import Mount, Workspace

REMOTE: Final = "remote"
"""The place of `spec.render.remote` in the workspace."""
_REMOTE: Final = re.compile(r"(git::)?([a-z][a-z0-9+.-]*://|[\w.-]+@[\w.-]+[:/]|github\.com[:/])", re.IGNORECASE)
_EXACT_VERSION: Final = re.compile(r"v?[0-9]+\.[0-9]+\.[0-9]+([-+][-+.\w]+)?")
_FILE_SUFFIXES: Final = (".yaml", ".yml", ".json")


@dataclass(frozen=True, slots=True)
class GitBase:
    """A directory in a remote Git repository, at a commit."""

    tree: GitTree
    commit: str
    path: str


def is_remote(reference: str) -> bool:
    """Return True if Kustomize would fetch this entry of a kustomization."""
    return _REMOTE.match(reference) is not None


def is_same_version(left: str, right: str) -> bool:
    """Return True if two chart versions are equal, ignoring a leading `v`. An OCI tag has `_` for `+`."""
    return len({version.removeprefix("v").replace("_", "+") for version in (left, right)}) == 1


def to_https(repository: str) -> str:
    """Return the URL at which a chart repository is read. A plain HTTP URL stands for the same one over HTTPS."""
    return re.sub(r"^http://", "https://", repository)


def split_git_url(reference: str) -> tuple[str, str, str]:
    """Return the HTTPS URL, directory and ref of a remote base. An SSH URL stands for the same repository."""
    location, _, query = reference.removeprefix("git::").partition("?")
    options = parse_qs(query)
    scheme, _, rest = location.rpartition("://")
    host, _, path = (rest if scheme else rest.replace(":", "/", 1)).partition("/")
    host = host if scheme == "https" else host.rpartition("@")[2].partition(":")[0]
    if marked := re.match(r"(.*?_git/[^/]+|.*?(?=//)|.*?\.git(?=/|$))/*(.*)", path):
        repository, directory = marked.groups()
    else:
        repository = "/".join(path.split("/")[:2])
        directory = "/".join(path.split("/")[2:])
    return f"https://{host}/{repository}", directory, (options.get("ref") or options.get("version") or [""])[0]


@dataclass
class PinResolver:
    """Provides the pinned charts, files and Git directories of one render. `stores` keeps the repositories open.

    With `completes`, a missing pin is looked up and recorded in `added_charts` or `added_remotes` instead of being an
    error.
    """

    settings: Render
    remotes: RemoteStore
    stores: ExitStack
    completes: bool = False
    added_charts: list[PinnedChart] = field(default_factory=list)
    added_remotes: list[PinnedRemote] = field(default_factory=list)

    def get_chart(self, chart: PinnedChart) -> Path:
        """Return the local path of a chart's archive. With `completes`, a missing digest is looked up and recorded."""
        if chart.digest is None and self.completes:
            chart = chart.model_copy(update={"digest": self.remotes.resolve_chart(chart)})
            self.added_charts.append(chart)
        return self.remotes.get_chart(chart)

    def find_chart(self, repository: str, name: str, version: str, *, source: str) -> PinnedChart:
        """Return the Sync's pin for a chart that the file `source` names. For a version range, any pin of it matches.

        If there is none, raise PinMissing. With `completes` and an exact version, return a pin without a digest
        instead.
        """
        repository = to_https(repository)
        is_exact = _EXACT_VERSION.fullmatch(version) is not None
        for pin in (*self.added_charts, *self.settings.charts):
            is_named = (pin.repository.rstrip("/"), pin.name) == (repository.rstrip("/"), name)
            if is_named and (not is_exact or is_same_version(pin.version, version)):
                return pin
        message = f"{source} needs the chart {name} {version} from {format_url(repository)}"
        if not (self.completes and is_exact):
            hint = PIN_HINT if is_exact else "add it to spec.render.charts with an exact version"
            raise PinMissing(f"{message}, which spec.render.charts does not pin", hint=hint)
        try:
            return PinnedChart(repository=repository, name=name, version=version)
        except ValidationError:
            raise build_render_error(f"{message}, which is not an https:// or oci:// repository") from None

    def get_remote(self, reference: str, *, source: str) -> Path | GitBase:
        """Return the file or the Git directory for a URL in the kustomization `source`."""
        pin = next((item for item in (*self.added_remotes, *self.settings.remotes) if item.url == reference), None)
        pin = pin or PinnedRemote.model_construct(url=reference)
        url, path, ref = split_git_url(reference)
        if pin.commit is None and pin.digest is None:
            pin = pin.model_copy(update={"commit": ref}) if re.fullmatch(COMMIT, ref) else self._complete(pin, source)
        if pin.commit is None:
            return self.remotes.get_file(pin)
        tree = self.remotes.open_commit(url, commit=pin.commit, secret=pin.secret_ref, stores=self.stores)
        return GitBase(tree, pin.commit, path)

    def mount_source(self, workspace: Workspace, path: str) -> tuple[Mount, str]:
        """Return the tree and the directory to render: `spec.path`, unless a remote directory stands in for it."""
        pin = self.settings.remote
        if pin is None:
            return workspace.repository, path
        workspace.bases[REMOTE] = Mount(REMOTE, self.remotes.open_tree(pin, stores=self.stores))
        return workspace.bases[REMOTE], pin.path

    def _complete(self, pin: PinnedRemote, source: str) -> PinnedRemote:
        if not self.completes:
            message = f"{source} lists {format_url(pin.url)}, which spec.render.remotes does not pin"
            raise PinMissing(message, hint=PIN_HINT)
        url, _, ref = split_git_url(pin.url)
        if not ref and pin.url.partition("?")[0].endswith(_FILE_SUFFIXES):
            update = {"digest": digest_bytes(self.remotes.download(pin))}
        else:
            update = {"commit": self.remotes.resolve_ref(url, ref, secret=pin.secret_ref)}
        self.added_remotes.append(pin.model_copy(update=update))
        return self.added_remotes[-1]
