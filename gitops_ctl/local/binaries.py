"""Which programs make the control plane: those that `KUBEBUILDER_ASSETS` names, else those that we build."""

import os
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.local.build import Builder
from gitops_ctl.local.progress import Progress
from gitops_ctl.local.recipes import CONTROL_PLANE

PROGRAMS = tuple(program for recipe in CONTROL_PLANE for program in recipe.programs)
ASSETS_VARIABLE = "KUBEBUILDER_ASSETS"


@dataclass(frozen=True, slots=True)
class Binaries:
    """Absolute paths of the programs."""

    etcd: Path
    kube_apiserver: Path
    kube_controller_manager: Path
    kube_scheduler: Path
    kubectl: Path


def from_assets(environment: Mapping[str, str] = os.environ) -> Binaries | None:
    """The programs in the folder that `KUBEBUILDER_ASSETS` names; None when it names none, or one that lacks any of them.

    That of envtest has no controller-manager and no scheduler, and ours would be of another release than its API server.
    """
    folder = environment.get(ASSETS_VARIABLE, "")
    if not folder or _absent_in(folder):
        return None
    return _binaries({name: Path(folder).absolute() / name for name in PROGRAMS})


async def find_binaries(*, progress: Progress) -> Binaries:
    """The programs of `KUBEBUILDER_ASSETS`, else ours from the cache, built first where they are missing.

    Raises:
        GitopsError: as `Builder.programs`.
    """
    return from_assets() or _binaries(await Builder(progress=progress).programs(CONTROL_PLANE))


def assets_warnings(environment: Mapping[str, str] = os.environ) -> list[str]:
    """Why the folder of `KUBEBUILDER_ASSETS` is passed over; no line when it is not."""
    folder = environment.get(ASSETS_VARIABLE, "")
    absent = _absent_in(folder) if folder else []
    return [f"warning: {ASSETS_VARIABLE} is not used: {folder} lacks {', '.join(absent)}"] if absent else []


def _absent_in(folder: str) -> list[str]:
    return [name for name in PROGRAMS if not os.access(Path(folder) / name, os.X_OK)]


def _binaries(paths: Mapping[str, Path]) -> Binaries:
    return Binaries(**{name.replace("-", "_"): paths[name] for name in PROGRAMS})
