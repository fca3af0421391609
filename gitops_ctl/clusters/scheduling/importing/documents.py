"""The files of an import: a TopologySource, its snapshot and the queues. Existing ones are edited in place. No I/O."""

import posixpath
from collections.abc import Iterable, Mapping
from typing import Final

from gitops_ctl.api.names import ANNOTATION_DEPENDS_ON
from gitops_ctl.clusters.scheduling.flavors.tolerations import TOLERATE_TAINTS
from gitops_ctl.clusters.scheduling.importing.editing import format_yaml, set_entries
from gitops_ctl.clusters.scheduling.importing.model import RackLayout
from gitops_ctl.clusters.scheduling.importing.node_labels import read_location
from gitops_ctl.clusters.scheduling.names import (
    ACCELERATABLE,
    DETECTED,
    RESOURCE_TYPE,
    SOURCE_KIND,
    WORKER_API_VERSION,
    fnv64,
)
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.sources.snapshot import decode
from gitops_ctl.clusters.scheduling.sources.snapshot_rules import SNAPSHOT_API_VERSION
from gitops_ctl.clusters.scheduling.topologies.plan import KUEUE_API_VERSION
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_list, get_object, get_str
from gitops_ctl.documents.loader import Document, load

SOURCE_NAME: Final = "racks"
"""The name of the TopologySource, and of its ConfigMap."""
POOL_LABELS: Final[Mapping[str, JsonObject]] = {
    "gpu": {RESOURCE_TYPE: "instancetypes", ACCELERATABLE: "true"},
    "cpu": {RESOURCE_TYPE: "instancetypes", ACCELERATABLE: "false"},
    "all": {RESOURCE_TYPE: "instancetypes", DETECTED: "true"},
}
"""The labels of a queue, by the Nodes that it has."""
_KEY: Final = "snapshot.yaml"


class TopologyFiles:
    """The files of one directory, with the edits of an import.

    Attributes:
        contents: all files, by their path in the repository.
        added: the documents that the import has added.
    """

    def __init__(self, contents: Mapping[str, bytes], *, path: str, worker_namespace: str) -> None:
        self.contents = dict(contents)
        self.added: list[JsonObject] = []
        self._path = path
        self._reference: JsonObject = {"name": SOURCE_NAME, "namespace": worker_namespace}

    def list_documents(self, kind: str) -> list[Document]:
        loaded = (load(data, file=name) for name, data in self.contents.items() if kind.encode() in data)
        return [document for item in loaded for document in item.documents if document.id.kind == kind]

    def list_open_queues(self) -> set[str]:
        """Return the names of the ClusterQueues that are meant to admit jobs."""
        queues = self.list_documents("ClusterQueue")
        return {item.id.name for item in queues if get_str(item.tree, "spec", "stopPolicy") in ("", "None")}

    def _find_own(self, kind: str) -> Document | None:
        return next((item for item in self.list_documents(kind) if item.id.name == SOURCE_NAME), None)

    def list_snapshots(self) -> list[ObjectId]:
        """Return the ConfigMap that an import writes, if the files have it."""
        names = (item.id for item in self.list_documents("ConfigMap"))
        return [item for item in names if {"name": item.name, "namespace": item.namespace} == self._reference]

    def get_source_spec(self) -> JsonObject:
        source = self._find_own(SOURCE_KIND)
        return get_object(source.tree, "spec") if source else EMPTY

    def _get_snapshot_text(self) -> str:
        config_map = self._find_own("ConfigMap")
        return get_str(config_map.tree, "data", _KEY) if config_map else ""

    def _read_snapshot(self) -> Mapping[str, Labels]:
        snapshot = decode(self._get_snapshot_text()).snapshot
        return (snapshot.nodes or {}) if snapshot else {}

    def read_layout(self) -> RackLayout | None:
        """Return the layout of an earlier import, or None. Without a snapshot, it has only the levels."""
        if not (spec := self.get_source_spec()):
            return None
        levels = tuple(map(str, get_list(spec, "levels")))
        if "nodeLabels" in spec:
            return RackLayout(levels, {}, needs_snapshot=False)

        config = get_object(spec, "configMap")
        if config.get("configMapRef") != self._reference or config.get("key") != _KEY:
            message = f"the source {SOURCE_NAME} reads an inventory that no import wrote"
            raise Refused(message, code=ErrorCode.USAGE, hint="change that inventory instead")
        nodes = {name: read_location(labels, levels) for name, labels in self._read_snapshot().items()}
        return RackLayout(levels, nodes, needs_snapshot=True)

    def write_source(self, layout: RackLayout, selector: JsonObject) -> None:
        """Add the TopologySource, or update its selector, its levels and where it reads their values."""
        old = self.get_source_spec()
        metadata: dict[str, JsonValue] = {"name": SOURCE_NAME}
        spec: dict[str, JsonValue] = {"nodeSelector": selector, "levels": list(layout.levels)}
        if layout.needs_snapshot:
            metadata["annotations"] = {ANNOTATION_DEPENDS_ON: f"ConfigMap/{self._reference['namespace']}/{SOURCE_NAME}"}
            spec["configMap"] = old.get("configMap") or {
                "configMapRef": self._reference,
                "key": _KEY,
                "maxStaleness": "24h",
            }
        else:
            spec["nodeLabels"] = {}

        if source := self._find_own(SOURCE_KIND):
            names = ("nodeSelector", "levels", "configMap", "nodeLabels")
            self._edit(source, "spec", {name: spec.get(name) for name in names if spec.get(name) != old.get(name)})
        else:
            spec["detectHardware"] = True
            self._add(
                "source.yaml",
                {"apiVersion": WORKER_API_VERSION, "kind": SOURCE_KIND, "metadata": metadata, "spec": spec},
            )

    def write_snapshot(self, layout: RackLayout) -> None:
        """Add the ConfigMap with the snapshot, or update the Nodes that differ and the revision."""
        nodes = {name: dict(zip(layout.levels, location, strict=False)) for name, location in layout.nodes.items()}
        revision = f"import-{fnv64(repr(nodes))[:12]}"
        text = format_yaml({"apiVersion": SNAPSHOT_API_VERSION, "revision": revision, "nodes": nodes}, is_compact=True)
        config_map = self._find_own("ConfigMap")
        if config_map is None:
            self._add(
                _KEY, {"apiVersion": "v1", "kind": "ConfigMap", "metadata": self._reference, "data": {_KEY: text}}
            )
            return

        old = self._read_snapshot()
        changes = {name: nodes.get(name) for name in sorted({*old, *nodes}) if nodes.get(name) != old.get(name)}
        if not changes:
            return
        if old and nodes:
            text = set_entries(self._get_snapshot_text(), "nodes", changes, file=config_map.file)
            text = set_entries(text, "", {"revision": revision}, file=config_map.file)
        # With a space at the end of a line, the snapshot could not be written as a block.
        self._edit(config_map, "data", {_KEY: "".join(f"{line.rstrip()}\n" for line in text.splitlines())})

    def add_cluster_queue(self, name: str, *, pool: str, taints: Iterable[str]) -> None:
        """Add a managed ClusterQueue for a key of `POOL_LABELS`. The manager writes its flavors and quotas."""
        metadata: dict[str, JsonValue] = {"name": name, "labels": POOL_LABELS[pool]}
        if tolerated := ", ".join(taints):
            metadata["annotations"] = {TOLERATE_TAINTS: tolerated}
        self._add(f"queue-{name}.yaml", _build_queue("ClusterQueue", metadata, {"namespaceSelector": {}}))

    def set_pool(self, queue: Document, pool: str) -> None:
        """Give a ClusterQueue the labels of this key of `POOL_LABELS`."""
        self._edit(queue, "metadata", {"labels": POOL_LABELS[pool]})

    def add_local_queue(self, queue: str, namespace: str) -> None:
        """Let the jobs of a namespace use a ClusterQueue, unless they can already."""
        for item in self.list_documents("LocalQueue"):
            if item.id.namespace == namespace and get_str(item.tree, "spec", "clusterQueue") == queue:
                return
        self._add(
            f"queue-{queue}.yaml",
            _build_queue("LocalQueue", {"name": queue, "namespace": namespace}, {"clusterQueue": queue}),
        )

    def _add(self, file: str, obj: JsonObject) -> None:
        name = posixpath.join(self._path, file)
        before = self.contents[name].rstrip() + b"\n---\n" if name in self.contents else b""
        self.contents[name] = before + format_yaml(obj).encode()
        self.added.append(obj)

    def _edit(self, document: Document, field: str, entries: Mapping[str, JsonValue]) -> None:
        text = self.contents[document.file].decode()
        self.contents[document.file] = set_entries(
            text, field, entries, file=document.file, line=document.line
        ).encode()


def _build_queue(kind: str, metadata: JsonObject, spec: JsonObject) -> JsonObject:
    return {"apiVersion": KUEUE_API_VERSION, "kind": kind, "metadata": metadata, "spec": spec}
