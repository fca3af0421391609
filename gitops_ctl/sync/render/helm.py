"""Collect the inputs of a chart, and build the `helm template` command for it."""

import gzip
import io
import itertools
import posixpath
import re
import stat
import tarfile
import zlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import ClassVar, Final

from gitops_ctl.api.gitops.render import HelmOptions, PinnedChart
from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.json_value import get_objects, get_str
from gitops_ctl.sync.render.errors import build_render_error
from gitops_ctl.sync.render.pins import PinResolver, is_same_version
from gitops_ctl.sync.render.programs import HELM
from gitops_ctl.sync.render.remotes import PIN_HINT
from gitops_ctl.sync.render.trees import MAX_BYTES, MAX_FILES
from gitops_ctl.sync.render.workspace import Mount, Workspace, join_path

_RANDOM_FUNCTION: Final = re.compile(
    rb"rand(?:Alpha|Ascii|Numeric|Bytes|Int)|uuidv4|shuffle|gen(?:CA|SelfSignedCert|SignedCert|PrivateKey)"
    rb"|htpasswd|bcrypt|encryptAES|now *[|)}]"
)
_VERSION: Final = re.compile(rb"""^version: *["']?([^\s"']+)""", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class HelmTemplateRun:
    """The arguments of one run of `helm template`. All paths are relative to the render's workspace directory.

    Attributes:
        output: the file that gets the output, for Kustomize to read. Empty if the output is final.
    """

    chart: str
    release: str
    namespace: str
    values: tuple[str, ...]
    flags: tuple[str, ...]
    output: str = ""
    program: ClassVar[str] = HELM

    @property
    def arguments(self) -> tuple[str, ...]:
        # Helm splits the argument at commas, unless it is quoted as in CSV.
        values = (f'--values="./{file.replace(chr(34), chr(34) * 2)}"' for file in self.values)
        return (
            "template",
            f"--namespace={self.namespace}",
            # Reading the empty stdin makes Helm wait for its limits; see `run_program`.
            "--values=-",
            *values,
            *self.flags,
            "--",
            self.release,
            f"./{self.chart}",
        )


class ChartCollector:
    """Adds charts and their dependencies to a workspace."""

    def __init__(self, workspace: Workspace, pins: PinResolver) -> None:
        self._workspace = workspace
        self._pins = pins
        self._visited: set[str] = set()
        self.archives: dict[str, PinnedChart] = {}
        """The pinned archives, by place."""

    def add_release(
        self, options: HelmOptions, *, source: tuple[Mount, str], release: str, namespace: str, output: str
    ) -> HelmTemplateRun:
        """Add the chart and values of `spec.render.helm` to the workspace, and return the Helm run for them.

        `source` is the tree and directory that the Sync reads. `release` is the default release name.
        """
        chart = self.add_archive(options.chart) if options.chart else self.add_directory(*source)
        files = []
        if remote := self._pins.settings.remote:
            files += [(source[0], file) for file in remote.values_files]
        files += [(self._workspace.repository, file) for file in options.values_files]
        values = [mount.locate(mount.require_file(file).path) for mount, file in files]
        values += [self.add_values(options.values_yaml.encode())] if options.values_yaml else []
        values += [self.add_values(canonical_json(options.to_dict()["values"]))] if options.values else []
        flags = build_flags(
            has_crds=not options.skip_crds, kube_version=options.kube_version or "", api_versions=options.api_versions
        )
        return HelmTemplateRun(chart, options.release_name or release, namespace, tuple(values), flags, output)

    def add_values(self, text: bytes) -> str:
        """Add a generated Helm values file to the workspace and return its path there."""
        place = f"values/{len(self._workspace.generated)}.yaml"
        self._workspace.generated[place] = text
        return place

    def add_archive(self, chart: PinnedChart, *, directory: str = "charts") -> str:
        """Fetch a pinned chart archive unless it is cached, add it to the workspace, and return its path there."""
        place = f"{directory}/pinned-{len(self._workspace.fetched)}.tgz"
        self._workspace.fetched[place] = self._pins.get_chart(chart)
        self.archives[place] = chart
        return place

    def add_directory(self, mount: Mount, path: str) -> str:
        """Add a chart directory and its dependencies to the workspace, and return its path there."""
        file = mount.require_file(posixpath.join(path, "Chart.yaml"))
        found = mount.find(path)
        assert found is not None
        directory = found.path
        if mount.locate(directory) not in self._visited:
            self._visited.add(mount.locate(directory))
            mount.add_directory(directory)
            legacy = mount.find(posixpath.join(directory, "requirements.yaml"))
            source = legacy if legacy is not None and stat.S_ISREG(legacy.mode) else file
            dependencies = get_objects(mount.parse(source), "dependencies")
            # A chart can be listed under several aliases.
            keys = (tuple(get_str(item, key) for key in ("repository", "name", "version")) for item in dependencies)
            for dependency in dict.fromkeys(keys):
                self._add_dependency(mount, directory, dependency, source=source.path)
        return mount.locate(directory)

    def _add_dependency(self, mount: Mount, directory: str, dependency: Sequence[str], *, source: str) -> None:
        repository, name, version = dependency
        charts = posixpath.join(directory, "charts")
        found = mount.find(charts)
        if found is not None and not stat.S_ISDIR(found.mode):
            return
        vendored = mount.tree.list_directory(found.path) if found is not None else ()
        if not repository or any(re.fullmatch(rf"{re.escape(name)}(-v?[0-9].*\.tgz)?", item) for item in vendored):
            return
        place = mount.locate(found.path if found is not None else charts)
        if not repository.startswith("file://"):
            self.add_archive(self._pins.find_chart(repository, name, version, source=source), directory=place)
        elif (target := join_path(directory, repository.removeprefix("file://"))) is None:
            raise build_render_error(f"{source} depends on {repository}, which is outside the repository")
        else:
            chart = self.add_directory(mount, target)
            self._workspace.aliases[f"{place}/local-{len(self._workspace.aliases)}"] = chart


def build_flags(*, has_crds: bool, kube_version: str, api_versions: Sequence[str]) -> tuple[str, ...]:
    """Return the flags of `helm template` for these options."""
    return (
        *(["--include-crds"] if has_crds else []),
        *([f"--kube-version={kube_version}"] if kube_version else []),
        *(f"--api-versions={version}" for version in api_versions),
    )


def require_version(archive: Path, chart: PinnedChart) -> None:
    """Raise Refused if the version in a chart archive differs from the pinned `chart.version`.

    Changing a pin's version without its digest would otherwise have no effect.
    """
    files = (data for name, data in _read_archive(archive) if name.partition("/")[2] == "Chart.yaml")
    found = _VERSION.search(next(files, b""))
    if found is not None and not is_same_version(version := found[1].decode(errors="replace"), chart.version):
        message = f"the pinned digest of the chart {chart.name} is that of version {version}, not {chart.version}"
        raise build_render_error(message, hint=f"remove the digest; {PIN_HINT}")


def may_be_random(root: Path) -> bool:
    """Return True if a file in the workspace names a template function whose result differs between runs."""
    return any(_RANDOM_FUNCTION.search(text) for text in _read_templates(root))


def list_upgrade_aware_templates(root: Path) -> list[bytes]:
    """Return the content of each Helm template under `root` that mentions `IsInstall` or `IsUpgrade`."""
    return [text for text in _read_templates(root) if b"IsInstall" in text or b"IsUpgrade" in text]


def _read_templates(root: Path) -> Iterator[bytes]:
    for file in root.rglob("*"):
        if file.is_file():
            texts = (data for _, data in _read_archive(file)) if file.suffix == ".tgz" else (file.read_bytes(),)
            yield from (text for text in texts if b"{{" in text)


def _read_archive(archive: Path) -> Iterator[tuple[str, bytes]]:
    """Yield the name and content of each file in a `.tgz` chart. A damaged one just ends; Helm reports the error."""
    try:
        with gzip.open(archive) as stream:
            data = stream.read(MAX_BYTES + 1)
        if len(data) > MAX_BYTES:
            raise build_render_error(f"a chart archive has more than {MAX_BYTES // 2**20} MiB of content")
        with tarfile.open(fileobj=io.BytesIO(data), mode="r:") as tar:
            for member in itertools.islice(tar, MAX_FILES):
                if member.isfile():
                    yield member.name, data[member.offset_data : member.offset_data + member.size]
    except OSError, EOFError, tarfile.TarError, zlib.error:
        return
