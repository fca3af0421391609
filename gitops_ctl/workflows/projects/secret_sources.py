"""Finds out which values of a device come from Secrets, for the commands that must not show them."""

from collections.abc import Iterable
from pathlib import Path
from typing import TYPE_CHECKING

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config import ConfigSecretRef, IOSXEConfig
from gitops_ctl.api.view import view_as
from gitops_ctl.core.json_value import JsonObject, get_objects
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec, read_device_specs
from gitops_ctl.devices.config.objects import list_configs
from gitops_ctl.devices.config.secret_origins import SecretOrigins, SecretPlaces, read_places
from gitops_ctl.documents.files.worktree import find_repository_root, is_root
from gitops_ctl.workflows.projects.revisions import load_documents

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient


async def fetch_origins(
    client: KubeClient, namespace: str, device: str = ""
) -> tuple[dict[str, SecretOrigins], list[str]]:
    """Read from the cluster which configuration values come from Secrets, for one device or, without one, for all.

    Return the secret values and their places by device name, and a description of each Secret key that could not be
    read.
    """
    # The Kubernetes libraries take longer to import than a file takes to convert.
    from gitops_ctl.devices.config.worker.secret_refs import read_secret_values  # noqa: PLC0415
    from gitops_ctl.devices.worker.secret_reader import SecretReader  # noqa: PLC0415

    def keep(config: JsonObject) -> JsonObject | None:
        spec = view_as(IOSXEConfig, config).spec
        return config if device in ("", spec.device_ref.name) and spec.secret_refs else None

    origins: dict[str, SecretOrigins] = {}
    problems = []
    reader = SecretReader(client, namespace=namespace)
    for config in filter(None, await list_configs(client, namespace, keep=keep)):
        refs = [parse(ConfigSecretRef, ref) for ref in get_objects(config, "spec", "secretRefs")]
        read = await read_secret_values(reader, refs)
        name = view_as(IOSXEConfig, config).spec.device_ref.name
        origins[name] = origins.get(name, SecretOrigins()).extend(read.values.values(), [read_places(config)])
        problems += [f"key {ref.key} of Secret {namespace}/{ref.name}" for ref in refs if ref.pointer in read.unread]
    return origins, list(dict.fromkeys(problems))


def select_places(specs: Iterable[DeclaredSpec], device: str) -> list[SecretPlaces]:
    """Return the places in one device's configurations that are filled from Secrets."""
    return [
        SecretPlaces(spec.driver, spec.configuration, tuple(spec.secrets))
        for spec in specs
        if spec.device == device and spec.secrets
    ]


def load_checkout_places(directory: Path, device: str) -> list[SecretPlaces]:
    """Return the places that a device's resolved files fill from Secrets; none if `directory` is in no checkout."""
    root = find_repository_root(directory)
    return select_places(read_device_specs(load_documents(root)), device) if is_root(root) else []
