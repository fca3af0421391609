"""Third-party manifests, taken from the Go modules of Kueue and Node Feature Discovery."""

import asyncio
import json
import shutil
import subprocess
from pathlib import Path

from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.server.programs.golang import ensure_go

KUEUE = "sigs.k8s.io/kueue@v0.17.0"
NFD = "sigs.k8s.io/node-feature-discovery@v0.19.0"

KUEUE_CRDS = "config/components/crd/bases"
NFD_CRDS = "deployment/base/nfd-crds"
NFD_RBAC = "deployment/base/rbac"


def module_folder(module: str) -> Path:
    """Where the sources of a Go module lie, fetched first when they are not in the module cache."""
    go = asyncio.run(ensure_go(progress=stderr_progress()))
    # Outside any module, so that no go.mod is read.
    done = subprocess.run([go, "mod", "download", "-json", module], check=True, capture_output=True, cwd="/")
    return Path(json.loads(done.stdout)["Dir"])


def copy_published(module: str, directory: str, *, into: Path) -> list[Path]:
    """Copy the YAML files of one directory of a module; what has to be rendered first is left out."""
    into.mkdir(parents=True, exist_ok=True)
    copied = []
    for file in sorted((module_folder(module) / directory).glob("*.yaml")):
        if file.name != "kustomization.yaml":
            copied.append(into / file.name)
            shutil.copyfile(file, copied[-1])
    return copied


def published_manifests(into: Path) -> list[Path]:
    """All of them, in one directory for each project."""
    return [
        *copy_published(KUEUE, KUEUE_CRDS, into=into / "kueue"),
        *copy_published(NFD, NFD_CRDS, into=into / "nfd"),
        *copy_published(NFD, NFD_RBAC, into=into / "nfd"),
    ]
