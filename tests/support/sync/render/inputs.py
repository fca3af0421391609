"""Small kustomizations, charts and Syncs for the tests of rendering."""

import gzip
import io
import json
import tarfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from gitops_ctl.api.gitops.kinds import parse_sync
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.documents.document_set import DocumentSet

ENDLESS_TEMPLATE = "{{ range until 100000 }}{{ range until 100000 }}{{ end }}{{ end }}"


def manifest(kind: str, name: str, *, api_version: str = "v1", metadata: Any = None, **fields: Any) -> str:
    obj = {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, **(metadata or {})}, **fields}
    return f"---\n{json.dumps(obj, indent=1)}\n"


def config_map(name: str, value: str = "1", **metadata: Any) -> str:
    return manifest("ConfigMap", name, metadata=metadata, data={"value": value})


def kustomization(*resources: str, **fields: Any) -> str:
    return json.dumps({"resources": resources, **fields}, indent=1)


def patch(kind: str, pointer: str, value: Any, *, name: str = ".*") -> dict[str, Any]:
    """An entry of `patches` that sets one field."""
    return {
        "target": {"kind": kind, "name": name},
        "patch": json.dumps([{"op": "add", "path": pointer, "value": value}]),
    }


def chart(directory: str, templates: Mapping[str, str], *, values: str = "", **fields: Any) -> dict[str, str]:
    description = {"apiVersion": "v2", "name": directory.rpartition("/")[2], "version": "1.0.0", **fields}
    return {
        f"{directory}/Chart.yaml": "".join(f"{key}: {json.dumps(value)}\n" for key, value in description.items()),
        f"{directory}/values.yaml": values,
        **{f"{directory}/templates/{name}": text for name, text in templates.items()},
    }


def template(name: str, expression: str) -> str:
    """A template of a ConfigMap whose value is the expression."""
    return (
        f"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {name}\ndata:\n  value: {{{{ {expression} | quote }}}}\n"
    )


def pack(files: Mapping[str, str]) -> bytes:
    """A chart archive."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as tar:
        for name, text in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(text.encode())
            tar.addfile(member, io.BytesIO(text.encode()))
    return gzip.compress(buffer.getvalue(), mtime=0)


def sync_document(render: Any, *, name: str = "app", path: str = "app", metadata: Any = None, **spec: Any) -> str:
    base = {"sourceRef": {"name": "network"}, "serviceAccountName": "applier", "path": path}
    fields = {**base, **({} if render is None else {"render": render}), **spec}
    return manifest("Sync", name, api_version="gitops-ctl.dev/v1alpha1", metadata=metadata, spec=fields)


def make_sync(render: Any, **options: Any) -> Sync:
    return parse_sync(json.loads(sync_document(render, **options).removeprefix("---")))


def write_files(root: Path, files: Mapping[str, str]) -> None:
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_bytes(text.encode())


def get_values(documents: DocumentSet) -> dict[str, Any]:
    """The `value` of each ConfigMap that is not held, by name."""
    trees: list[Any] = [item.tree for item in documents.documents if item.id not in documents.held]
    return {tree["metadata"]["name"]: tree["data"].get("value") for tree in trees if tree["kind"] == "ConfigMap"}


def install_plugin(directory: Path, script: str, *, name: str = "tool", **spec: Any) -> Path:
    """Write a ConfigManagementPlugin that runs a shell script, and return its directory."""
    spec = {"generate": {"command": ["sh", "-c"], "args": [script]}, **spec}
    text = manifest("ConfigManagementPlugin", name, api_version="argoproj.io/v1alpha1", spec=spec)
    write_files(directory, {f"{name}.yaml": text.removeprefix("---")})
    return directory
