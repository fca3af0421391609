"""Reads the cables that the topology graph of the fleet policy declares."""

from collections.abc import Iterable, Mapping, Sequence

from gitops_ctl.api.names import ANNOTATION_FACTS
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange
from gitops_ctl.core.repository.tree_entries import TreeEntry
from gitops_ctl.devices.consequences.cabling import Cable
from gitops_ctl.devices.model.graph import GRAPH_KEY, parse_graph
from gitops_ctl.devices.model.names import DEVICE_KIND, POLICY_KEY
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.documents.tree_documents import load_documents
from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE


def list_cables(documents: Sequence[Document]) -> list[Cable]:
    """Return the cables that the fleet policy's topology graph declares for the CiscoDevices among `documents`."""
    identities = read_identities(documents)
    return [cable for item in documents for cable in list_declared_cables(read_graph_text([item]), identities)]


def read_identities(documents: Iterable[Document]) -> dict[str, str]:
    """Return the name of each CiscoDevice among `documents`, by its physical identity in lower case."""
    devices = (document for document in documents if document.id.kind == DEVICE_KIND)
    return {get_str(item.tree, "spec", "physicalIdentity").strip().lower(): item.id.name for item in devices}


def read_graph_text(documents: Iterable[Document]) -> str:
    """Return the topology graph of the fleet policy among `documents`, or ""."""
    policies = (item for item in documents if item.id.kind == "ConfigMap" and get_str(item.tree, "data", POLICY_KEY))
    return next((get_str(item.tree, "data", GRAPH_KEY) for item in policies), "")


def edits_network(store: ObjectStore, files: Iterable[PathChange], cache: DocumentCache) -> bool:
    """Return True if these changes edit the declared cables or the facts of a device, which can end a hold."""

    def read(path: str, entry: TreeEntry | None) -> set[str]:
        documents = list(load_documents(store, path, entry, (DEVICE, CONFIG_MAP), cache))
        facts = (get_str(item.tree, "metadata", "annotations", ANNOTATION_FACTS) for item in documents)
        return {read_graph_text(documents), *facts}

    return any(read(file.path, file.old) != read(file.path, file.new) for file in files)


def list_declared_cables(graph: str, identities: Mapping[str, str]) -> list[Cable]:
    """Return the cables of a topology graph that start at one of these devices. An invalid graph has none."""
    try:
        links = parse_graph(graph).links if graph else ()
    except Refused:
        return []  # the rule of the ConfigMap reports it
    return [
        Cable(
            identities[link.local],
            link.interface,
            identities.get(link.peer, link.peer),
            link.remote_interface,
            is_gateway=link.is_gateway,
        )
        for link in links
        if link.local in identities and not link.protocol
    ]
