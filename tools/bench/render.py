"""Benchmark rendering: what a commit renders among many Syncs, and one render against the bare program.

A render runs from opening the repository until the objects are parsed. An overlay has four objects, a patch and a
generator.
"""

import subprocess
import time
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.server.programs.renderers import locate_renderer
from gitops_ctl.sync.render.programs import HELM, KUSTOMIZE, Programs
from gitops_ctl.sync.render.remotes import RemoteStore
from gitops_ctl.sync.render.renderer import SyncRenderer
from gitops_ctl.sync.render.trees import GitTree
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.sync.render.inputs import chart, kustomization, make_sync, manifest
from tools.bench.documents import application
from tools.bench.figures import Figure, Report, Target

_RUNS_PER_ROUND = 10


def _build_overlay(number: int, *, replicas: int = 1) -> dict[str, str]:
    """A base with four objects, and an overlay with a patch, an image and a generator."""
    name = f"app-{number:05d}"
    overlay = kustomization(
        f"../../bases/{name}",
        namespace=name,
        patches=[{"path": "replicas.yaml"}],
        images=[{"name": "example.net/web", "newTag": "2"}],
        configMapGenerator=[{"name": name, "literals": ["LEVEL=info"]}],
    )
    return {
        f"bases/{name}/kustomization.yaml": kustomization("app.yaml"),
        f"bases/{name}/app.yaml": application(number),
        f"apps/{name}/kustomization.yaml": overlay,
        f"apps/{name}/replicas.yaml": manifest("Deployment", name, api_version="apps/v1", spec={"replicas": replicas}),
    }


def _time(action: Callable[[], object]) -> float:
    began = time.monotonic()
    action()
    return time.monotonic() - began


def _render_all(renderer: SyncRenderer, repo: RepoBuilder, tree: str, syncs: Sequence[Sync]) -> None:
    remotes = RemoteStore(repo.path / "unused", is_offline=True)
    for sync in syncs:
        with ObjectStore.open(repo.git_dir) as store:
            assert renderer.render(sync, GitTree(store, tree), remotes=remotes).documents.documents


def measure_render(directory: Path, report: Report, *, count: int, rounds: int) -> None:
    """A render lasts from opening the repository until its objects are parsed."""
    repo = RepoBuilder(directory / "repo")
    files = {name: text for number in range(count) for name, text in _build_overlay(number).items()}
    text = application(0).replace("app-00000", "{{ .Release.Name }}")
    repo.commit(
        files
        | chart("chart", {"app.yaml": text})
        | {"listed/app.yaml": application(0), "listed/kustomization.yaml": kustomization("app.yaml")}
    )
    syncs = [
        make_sync({"kustomize": {}}, name=f"app-{number}", path=f"apps/app-{number:05d}") for number in range(count)
    ]
    _measure_commit(report, repo, syncs, rounds=rounds)
    cases = (
        ("a Kustomize overlay", syncs[0], (KUSTOMIZE, "build", syncs[0].spec.path)),
        (
            "a kustomization that lists one file",
            make_sync({"kustomize": {}}, path="listed"),
            (KUSTOMIZE, "build", "listed"),
        ),
        ("a Helm chart", make_sync({"helm": {}}, path="chart"), (HELM, "template", "app", "./chart")),
    )
    for what, sync, command in cases:
        report.add(_compare(f"render {what}", repo, sync, command, runs=rounds * _RUNS_PER_ROUND))


def _measure_commit(report: Report, repo: RepoBuilder, syncs: Sequence[Sync], *, rounds: int) -> None:
    renderer = SyncRenderer(Programs(locate_renderer))
    cold = _time(partial(_render_all, renderer, repo, repo.tree(), syncs))
    counts = []
    times = []
    for number in range(rounds):
        repo.commit(_build_overlay(number % len(syncs), replicas=number + 2))
        before = renderer.renders
        times.append(_time(partial(_render_all, renderer, repo, repo.tree(), syncs)))
        counts.append(float(renderer.renders - before))
    what = f"a commit to one of {len(syncs)} Kustomize Syncs"
    report.add(
        Figure(f"{what}, renders", "", tuple(counts), target=Target(1)),
        Figure(f"{what}, until all have their objects", "s", tuple(times), (cold,), "rendering all", inverse=True),
    )


def _compare(name: str, repo: RepoBuilder, sync: Sync, command: Sequence[str], *, runs: int) -> Figure:
    argv = (locate_renderer(command[0]), *command[1:])
    tree = repo.tree()
    # As in the manager, where the GitSource controller has already parsed the input files.
    documents = DocumentCache()
    ours = []
    bare = []
    for _ in range(runs):
        ours.append(
            1000
            * _time(
                partial(_render_all, SyncRenderer(Programs(locate_renderer), documents=documents), repo, tree, [sync])
            )
        )
        bare.append(1000 * _time(partial(subprocess.run, argv, cwd=repo.path, check=True, capture_output=True)))
    return Figure(name, "ms", tuple(ours), tuple(bare), " ".join(command[:2]), target=Target(1.3, of_ratio=True))
