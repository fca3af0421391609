"""Small Flux and Argo CD repositories, and a chart repository in memory."""

import gzip
import io
import tarfile
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import yaml

from gitops_ctl.cli.migrate.command import build_tools
from gitops_ctl.core.http import HttpResponse
from gitops_ctl.sync.migrate.files import write_files
from gitops_ctl.sync.migrate.model import MigrateOptions
from gitops_ctl.sync.migrate.run import Migration, plan_migration
from gitops_ctl.sync.render.remotes import RemoteStore
from tools.migration.charts import LocalChartStore, find_repositories

URL = "https://git.example.net/platform/clusters"
CHARTS = "https://charts.example.net"
TEMPLATE = """apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }}}
data: {values: {{ toJson .Values | quote }}}
"""


def build_object(api_version: str, kind: str, name: str, *, namespace: str = "", **fields: Any) -> dict[str, Any]:
    metadata = {"name": name, **({"namespace": namespace} if namespace else {}), **fields.pop("metadata", {})}
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **fields}


def build_config_map(name: str, *, namespace: str = "shop", **fields: Any) -> dict[str, Any]:
    return build_object("v1", "ConfigMap", name, namespace=namespace, **{"data": {"key": "value"}, **fields})


def build_kustomization(name: str, path: str, **spec: Any) -> dict[str, Any]:
    spec = {"path": path, "sourceRef": {"kind": "GitRepository", "name": "flux-system"}, "interval": "10m", **spec}
    return build_object("kustomize.toolkit.fluxcd.io/v1", "Kustomization", name, namespace="flux-system", spec=spec)


def build_release(name: str = "web", *, version: str = "1.2.0", **spec: Any) -> list[dict[str, Any]]:
    """Return a HelmRelease and its repository."""
    chart = {"spec": {"chart": "web", "version": version, "sourceRef": {"kind": "HelmRepository", "name": name}}}
    return [
        build_object("source.toolkit.fluxcd.io/v1", "HelmRepository", name, namespace="shop", spec={"url": CHARTS}),
        build_object("helm.toolkit.fluxcd.io/v2", "HelmRelease", name, namespace="shop", spec={"chart": chart, **spec}),
    ]


def build_application(name: str, source: Mapping[str, Any], **spec: Any) -> dict[str, Any]:
    common = {
        "source": {"repoURL": URL, **source},
        "destination": {"server": "https://kubernetes.default.svc", "namespace": "shop"},
        "syncPolicy": {"automated": {"prune": True, "selfHeal": True}},
    }
    metadata = spec.pop("metadata", {})
    return build_object(
        "argoproj.io/v1alpha1", "Application", name, namespace="argocd", metadata=metadata, spec=common | spec
    )


def pack_chart(version: str) -> bytes:
    stream = io.BytesIO()
    files = {"Chart.yaml": f"apiVersion: v2\nname: web\nversion: {version}\n", "templates/map.yaml": TEMPLATE}
    with tarfile.open(fileobj=stream, mode="w") as tar:
        for name, text in files.items():
            member = tarfile.TarInfo(f"web/{name}")
            member.size = len(text)
            tar.addfile(member, io.BytesIO(text.encode()))
    return gzip.compress(stream.getvalue(), mtime=0)


@dataclass(frozen=True, kw_only=True)
class _HarnessStore(RemoteStore):
    """Reads Git repositories from local clones, so that no name is looked up."""

    git: RemoteStore

    def resolve_ref(self, url: str, name: str, *, secret: Any) -> str:
        return self.git.resolve_ref(url, name, secret=secret)

    def get_repository(self, url: str, *, commit: str, secret: Any) -> Path:
        return self.git.get_repository(url, commit=commit, secret=secret)


@dataclass
class MigrateHarness:
    """A checkout to migrate. `requests` records what was asked of the chart repository, and of what is `served`."""

    root: Path
    versions: list[str] = field(default_factory=lambda: ["1.2.0", "1.3.0", "2.0.0"])
    requests: list[str] = field(default_factory=list)
    served: dict[str, bytes] = field(default_factory=dict)
    clones: list[Path] = field(default_factory=list)

    def write(self, files: Mapping[str, Any]) -> None:
        """Write text as it is, and one object or a list of them as YAML."""
        for name, content in files.items():
            documents = content if isinstance(content, list) else [content]
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            text = content if isinstance(content, str) else yaml.safe_dump_all(documents, sort_keys=False)
            (self.root / name).write_text(text)

    def _get(self, url: str, _headers: Mapping[str, str], _ca: bytes | None) -> HttpResponse:
        self.requests.append(url)
        if url in self.served:
            return HttpResponse(200, {}, self.served[url])
        if url == f"{CHARTS}/index.yaml":
            entries = [{"version": version, "urls": [f"web-{version}.tgz"]} for version in self.versions]
            return HttpResponse(200, {}, yaml.safe_dump({"entries": {"web": entries}}).encode())
        return HttpResponse(200, {}, pack_chart(url.removeprefix(f"{CHARTS}/web-").removesuffix(".tgz")))

    def migrate(self, *paths: str, offline: bool = False, force: bool = False, **options: Any) -> Migration:
        git = LocalChartStore(self.root.with_name("remotes"), repositories=find_repositories(self.clones))
        remotes = _HarnessStore(git.directory, get=self._get, is_offline=offline, git=git)
        chosen = replace(MigrateOptions(urls=(f"{URL}.git",)), **options)
        tools = build_tools(self.root, remotes)
        migration = plan_migration(self.root, paths=paths, options=chosen, tools=tools, force=force)
        write_files(self.root, migration.files)
        return migration

    def read_specs(self) -> dict[str, Any]:
        """Return the spec of each Sync that is written and not pending."""
        files = (file for file in self.root.glob("gitops-ctl/[!_]*/*.yaml") if not file.name.startswith("_"))
        return {file.stem: yaml.safe_load(file.read_text())["spec"] for file in files}


def list_places(migration: Migration, severity: str) -> set[tuple[str, int]]:
    """Return the file and line of each finding with a severity."""
    findings = [*migration.findings, *(item for cluster in migration.clusters for item in cluster.findings)]
    return {(item.file, item.line) for item in findings if item.severity == severity}


def find_line(harness: MigrateHarness, file: str, text: str) -> tuple[str, int]:
    lines = (harness.root / file).read_text().splitlines()
    return file, next(number for number, line in enumerate(lines, start=1) if text in line)
