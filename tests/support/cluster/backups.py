"""Backups for tests without a cluster."""

from typing import Any
from uuid import NAMESPACE_URL, uuid5

from gitops_ctl.workflows.backup.model import FORMAT, RESOURCES, Backup
from tests.support.devices.config.configs import MOMENT


def a_uid(name: str) -> str:
    return str(uuid5(NAMESPACE_URL, name))


def an_object(kind: str, name: str = "one", *, metadata: Any = None, **members: Any) -> dict[str, Any]:
    resource = RESOURCES[kind]
    scope = {"namespace": "campus"} if resource.namespaced else {}
    metadata = {"name": name, "uid": a_uid(f"{kind}/{name}"), **scope, **(metadata or {})}
    return {"apiVersion": resource.gvk.api_version, "kind": kind, "metadata": metadata, **members}


def a_backup(*objects: dict[str, Any], **members: Any) -> Backup:
    place = {"server": "https://old.example.net", "cluster_id": a_uid("cluster"), "namespace": "gitops-ctl-system"}
    return Backup(**{"format": FORMAT, "version": "0.1.0", "created": MOMENT, **place, **members}, objects=[*objects])
