"""The full manager of Kueue with its webhooks, for the rules that only they enforce.

It makes its certificates itself, puts them into a Secret, and writes their authority into the webhook configurations and the definitions, so
all of them must be there before it starts, under the names that it expects; then it waits until the Secret is mounted as files.  The API server calls it as the Service `kueue-webhook-service`, whose address is in a
range of Services that are loopback addresses: the published configurations are used as they are.
"""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Final

import yaml

from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.lab.programs.kueue import KUEUE, KUEUE_CRDS
from gitops_ctl.server.processes import ProcessSpec
from gitops_ctl.server.programs.builder import ProgramBuilder
from gitops_ctl.server.programs.manifests import ModuleFiles, fetch_module_files
from gitops_ctl.server.programs.recipes import Recipe


@dataclass(frozen=True, slots=True)
class KueueRelease:
    """The programs and published files of one release. `minimal` builds the program without webhooks and integrations."""

    minimal: Recipe

    @property
    def manager(self) -> Recipe:
        return replace(self.minimal, programs={"kueue": "sigs.k8s.io/kueue/cmd/kueue"}, memory_bytes=2 * 1024**3)

    @property
    def crds(self) -> ModuleFiles:
        return replace(KUEUE_CRDS, directory=self.minimal.directory, version=self.minimal.version)

    @property
    def webhooks(self) -> ModuleFiles:
        return replace(self.crds, patterns=("config/components/webhook/manifests.yaml",))


OLDEST_KUEUE: Final = KueueRelease(KUEUE)
NEWEST_KUEUE: Final = KueueRelease(replace(KUEUE, name="kueue-newest", modules=Path(__file__).with_name("modules")))
"""A module proxy may not list this version, but serves it by its exact number."""
NAMESPACE: Final = "kueue-system"
SERVICE: Final = "kueue-webhook-service"
SECRET: Final = "kueue-webhook-server-cert"
SERVICE_RANGE: Final = "127.97.0.0/24"
ADDRESS = "127.97.0.10"
PORT = 9443
POD_ADDRESS: Final = "127.97.0.11"
"""The address with the Pod integration. Tests with and without it may run at the same time."""

_GROUPS: Final = frozenset({"kueue.x-k8s.io", "batch"})
_CONVERTED: Final = ("clusterqueues", "cohorts", "localqueues", "multikueueclusters", "workloads")
_TARGET: Final = {"namespace": NAMESPACE, "name": SERVICE, "port": PORT}


async def find_kueue_program(recipe: Recipe, *, progress: ProgressDisplay) -> Path:
    """The recipe's program from the cache, built first when it is missing.

    Raises:
        GitopsError: as `Builder.programs`.
    """
    (program,) = (await ProgramBuilder(progress=progress).ensure_programs((recipe,))).values()
    return program


def manager_process(
    program: Path, *, kubeconfig: Path, directory: Path, pods: bool = False, gates: Sequence[str] = ()
) -> ProcessSpec:
    """Its process; configuration and certificates are written into `directory`. `pods` adds the Pod integration.

    `gates` are feature gates to turn on.
    """
    configuration = {
        "apiVersion": "config.kueue.x-k8s.io/v1beta2",
        "kind": "Configuration",
        "namespace": NAMESPACE,
        "health": {"healthProbeBindAddress": "0"},
        "metrics": {"bindAddress": "0"},
        "webhook": {"host": POD_ADDRESS if pods else ADDRESS, "port": PORT, "certDir": str(directory / "certificates")},
        "leaderElection": {"leaderElect": False},
        "integrations": {"frameworks": ["batch/job", *(["pod"] if pods else [])]},
    }
    file = directory / "kueue.yaml"
    file.write_text(yaml.safe_dump(configuration))
    features = ",".join(["VisibilityOnDemand=false", "MultiKueue=false", *(f"{gate}=true" for gate in gates)])
    flags = (f"--config={file}", f"--kubeconfig={kubeconfig}", f"--feature-gates={features}", "--zap-log-level=2")
    return ProcessSpec("kueue-manager", (str(program), *flags), directory / "kueue-manager.log")


def manager_objects(release: KueueRelease, *, pods: bool = False) -> list[dict[str, Any]]:
    """What has to be there before it starts, in the order in which it can be applied.

    Raises:
        GitopsError: as `fetch_module_files`.
    """
    metadata = {"name": SERVICE, "namespace": NAMESPACE}
    port = {"name": "webhook", "port": PORT, "targetPort": PORT}
    service = {"clusterIP": POD_ADDRESS if pods else ADDRESS, "ports": [port]}
    return [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}},
        {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": SECRET, "namespace": NAMESPACE},
        },
        {"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": service},
        *[_converting(tree) for tree in _load_objects(release.crds)],
        *[_configured(tree, _GROUPS | {""} if pods else _GROUPS) for tree in _load_objects(release.webhooks)],
    ]


def _load_objects(published: ModuleFiles) -> list[dict[str, Any]]:
    files = asyncio.run(fetch_module_files(published)).values()
    return [tree for path in files for tree in yaml.load_all(path.read_bytes(), yaml.CSafeLoader) if tree]


def _converting(definition: dict[str, Any]) -> dict[str, Any]:
    """The definition with the conversion that the manager looks for."""
    if definition["spec"]["names"]["plural"] in _CONVERTED:
        client = {"service": {**_TARGET, "path": "/convert"}}
        webhook = {"clientConfig": client, "conversionReviewVersions": ["v1"]}
        definition["spec"]["conversion"] = {"strategy": "Webhook", "webhook": webhook}
    return definition


def _configured(configuration: dict[str, Any], groups: frozenset[str]) -> dict[str, Any]:
    """The configuration under its real name, with what concerns the kinds that are served here."""
    configuration["metadata"]["name"] = f"kueue-{configuration['metadata']['name']}"
    configuration["webhooks"] = [
        webhook
        for webhook in configuration["webhooks"]
        if {group for rule in webhook["rules"] for group in rule["apiGroups"]} <= groups
    ]
    for webhook in configuration["webhooks"]:
        webhook["clientConfig"]["service"].update(_TARGET)
    return configuration
