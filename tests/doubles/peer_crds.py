"""The CRDs of Kueue v0.17.0 and Node Feature Discovery v0.19.0, for the in-memory API server.

`python -m tests.doubles.peer_crds` extracts `peer_crds.json` from the pinned Go modules. It has the kinds that
gitops-ctl or its tests use, without descriptions and with a Workload's Pod template left open. A test compares the file
with the modules.
"""

import asyncio
import json
from pathlib import Path
from typing import Any

import yaml

from gitops_ctl.lab.programs.kueue import KUEUE_CRDS
from gitops_ctl.lab.programs.nfd import NFD_CRDS
from gitops_ctl.server.programs.manifests import fetch_module_files
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.request import Request

FILE = Path(__file__).with_name("peer_crds.json")
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
KINDS = (
    "AdmissionCheck",
    "ClusterQueue",
    "LocalQueue",
    "ResourceFlavor",
    "Topology",
    "Workload",
    "NodeFeature",
    "NodeFeatureRule",
)


def peer_crds() -> list[dict[str, Any]]:
    """The definitions of both projects, in the order of their names."""
    trees: list[dict[str, Any]] = json.loads(FILE.read_bytes())
    return trees


def kueue_crds() -> list[dict[str, Any]]:
    """Those of Kueue."""
    return [obj for obj in peer_crds() if obj["spec"]["group"] == "kueue.x-k8s.io"]


def nfd_crds() -> list[dict[str, Any]]:
    """Those of Node Feature Discovery."""
    return [obj for obj in peer_crds() if obj["spec"]["group"] == "nfd.k8s-sigs.io"]


def install(api: ApiServer, trees: list[dict[str, Any]] | None = None) -> None:
    """Create definitions on a server in memory; without any, those of both projects."""
    for obj in peer_crds() if trees is None else trees:
        response = api.handle(Request("POST", DEFINITIONS, {}, {"content-type": "application/json"}, _encoded(obj)))
        assert response.code == 201, response.body


def reduced(obj: dict[str, Any]) -> dict[str, Any]:
    """A published definition as the file has it."""
    result: dict[str, Any] = _without_descriptions(obj)
    for version in result["spec"]["versions"]:
        if result["spec"]["names"]["kind"] == "Workload":
            sets = version["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]["podSets"]
            sets["items"]["properties"]["template"] = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    metadata = {"name": result["metadata"]["name"], "annotations": result["metadata"].get("annotations", {})}
    return {**result, "metadata": metadata}


async def published() -> list[dict[str, Any]]:
    """What the file should hold today.

    Raises:
        GitopsError: as `fetch_module_files`.
    """
    result = []
    for source in (KUEUE_CRDS, NFD_CRDS):
        for path in (await fetch_module_files(source)).values():
            result += list(yaml.load_all(path.read_bytes(), yaml.CSafeLoader))
    desired = [reduced(obj) for obj in result if obj and obj.get("spec", {}).get("names", {}).get("kind") in KINDS]
    return sorted(desired, key=_name)


def rendered(trees: list[dict[str, Any]]) -> str:
    """The text of the file: one definition a line."""
    return "[\n" + ",\n".join(json.dumps(obj, sort_keys=True) for obj in trees) + "\n]\n"


def _without_descriptions(obj: Any) -> Any:
    if isinstance(obj, dict):
        return {
            name: _without_descriptions(item)
            for name, item in obj.items()
            if not (name == "description" and isinstance(item, str))
        }
    return [_without_descriptions(item) for item in obj] if isinstance(obj, list) else obj


def _name(obj: dict[str, Any]) -> str:
    return str(obj["metadata"]["name"])


def _encoded(obj: Any) -> bytes:
    return json.dumps(obj).encode()


if __name__ == "__main__":
    FILE.write_text(rendered(asyncio.run(published())))
