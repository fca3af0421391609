"""A store of remote inputs that contacts no server: it has local copies of charts and repositories, and nothing else."""

import gzip
import io
import re
import subprocess
import tarfile
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import NoReturn

import yaml

from gitops_ctl.api.gitops.render import PinnedChart, PinnedRemote
from gitops_ctl.cli.migrate.command import describe_repository
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.sync.migrate.context import normalize_url
from gitops_ctl.sync.render.errors import build_fetch_error
from gitops_ctl.sync.render.remotes import RemoteStore

UNREACHABLE = "no local copy"
_RAW_FILE = re.compile(r"https://raw\.githubusercontent\.com/([^/]+/[^/]+)/([^/]+)/(.+)")


def find_chart_sources(directories: list[Path]) -> dict[str, Path]:
    """Return the chart directories below these, by name. Of two with one name, the one higher up wins."""
    files = sorted(
        (file for path in directories for file in path.rglob("Chart.yaml")), key=lambda file: -len(file.parts)
    )
    return {yaml.safe_load(file.read_text())["name"]: file.parent for file in files}


def find_repositories(clones: list[Path]) -> dict[str, Path]:
    """Return Git clones by the URLs of their remotes."""
    return {normalize_url(url): clone for clone in clones for url in describe_repository(clone)[0]}


@dataclass(frozen=True, slots=True)
class LocalChartStore(RemoteStore):
    """Packs the source of a chart under whichever version is requested. Both sides of a comparison use that archive."""

    sources: Mapping[str, Path] = field(default_factory=dict)
    repositories: Mapping[str, Path] = field(default_factory=dict)

    def run_git(self, url: str, *arguments: str) -> bytes:
        """Return the output of Git in the clone of a repository."""
        clone = self.repositories.get(normalize_url(url))
        done = clone and subprocess.run(["git", "-C", clone, *arguments], capture_output=True, check=False)
        if not done or done.returncode:
            raise build_fetch_error(f"{UNREACHABLE} of {url} for `git {' '.join(arguments)}`")
        return done.stdout

    def resolve_ref(self, url: str, name: str, *, secret: object = None) -> str:
        """A clone has tags under their names, and branches under those of its remote."""
        refs = (f"refs/tags/{name}", f"refs/remotes/origin/{name}") if name else ("HEAD",)
        listed = self.run_git(url, "show-ref", "--head" if not name else "--hash", *refs).split()
        return self.run_git(url, "rev-parse", f"{listed[0].decode()}^{{commit}}").decode().strip()

    def get_repository(self, url: str, *, commit: str, secret: object) -> Path:
        self.run_git(url, "cat-file", "-e", commit)
        return Path(self.run_git(url, "rev-parse", "--absolute-git-dir").decode().strip())

    def download(self, pin: PinnedRemote) -> bytes:
        if (raw := _RAW_FILE.fullmatch(pin.url)) is None:
            self._require_login(pin.url, None)
        url = f"https://github.com/{raw[1]}"
        return self._keep(self.run_git(url, "show", f"{self.resolve_ref(url, raw[2])}:{raw[3]}"))

    def list_versions(self, repository: str, name: str) -> list[str]:
        return [f"{major}.{minor}.0" for major in range(100) for minor in range(30)]

    def resolve_chart(self, chart: PinnedChart) -> str:
        return digest_bytes(self._keep(self.pack(chart.name, chart.version)))

    def _keep(self, data: bytes) -> bytes:
        self.directory.mkdir(parents=True, exist_ok=True)
        (self.directory / digest_bytes(data).replace(":", "-")).write_bytes(data)
        return data

    def pack(self, name: str, version: str) -> bytes:
        """Return the archive of a chart, with its dependencies."""
        stream = io.BytesIO()
        with tarfile.open(fileobj=stream, mode="w") as tar:
            for path, data in self._list_files(name, version, self.sources.get(name)):
                member = tarfile.TarInfo(path)
                member.size = len(data)
                tar.addfile(member, io.BytesIO(data))
        return gzip.compress(stream.getvalue(), compresslevel=1, mtime=0)

    def _list_files(self, name: str, version: str, source: Path | None) -> Iterator[tuple[str, bytes]]:
        if source is None:
            raise build_fetch_error(f"{UNREACHABLE} of the chart {name}")
        chart = yaml.safe_load((source / "Chart.yaml").read_text()) | {"version": version}
        for dependency in chart.get("dependencies") or ():
            dependency["version"] = "1.0.0"
        for child in {dependency["name"] for dependency in chart.get("dependencies") or ()}:
            vendored = source / "charts" / child
            files = self._list_files(child, "1.0.0", vendored if vendored.is_dir() else self.sources.get(child))
            yield from ((f"{name}/charts/{path}", data) for path, data in files)
        yield f"{name}/Chart.yaml", yaml.safe_dump(chart).encode()
        for file in sorted(source.rglob("*")):
            path = file.relative_to(source)
            # The schema belongs to another version than the values do.
            if file.is_file() and path.parts[0] not in ("Chart.yaml", "Chart.lock", "charts", "values.schema.json"):
                yield f"{name}/{path}", file.read_bytes()

    def _require_login(self, url: str, secret: object) -> NoReturn:
        """Every request for the network starts here."""
        raise build_fetch_error(f"{UNREACHABLE} of {url}")
