"""Loads the inputs of `plan rollout` from kubectl output or from a checkout."""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.devices.model.names import DEVICE_KIND
from gitops_ctl.devices.upgrades.explain.preview_inputs import (
    PreviewInputs,
    filter_kind,
    parse_secrets,
    require_one_policy,
    set_default_namespace,
)
from gitops_ctl.documents.document_set import load_directory
from gitops_ctl.documents.files.worktree import find_repository_root
from gitops_ctl.documents.kubectl_output import load_objects


@dataclass(frozen=True, slots=True)
class InputFiles:
    """Files of kubectl output that `plan rollout` reads in place of a cluster. Each field is named after its flag."""

    devices: Path | None
    nodes: Path | None
    policy: Path | None
    secrets: Path | None
    leaves: Path | None


def load_from_files(files: InputFiles, *, near: Path, namespace: str) -> PreviewInputs:
    """Load the inputs of a rollout's preview from files. Devices and policy default to the checkout around `near`.

    Args:
        namespace: the default for devices that have none.

    Raises:
        Refused: a file is unusable, or there is not exactly one policy.
    """
    documents: Sequence[JsonObject] = ()
    if files.devices is None or files.policy is None:
        documents = [document.tree for document in load_directory(find_repository_root(near.parent)).documents]
    devices = (
        filter_kind(documents, DEVICE_KIND) if files.devices is None else load_objects(files.devices, kind=DEVICE_KIND)
    )
    policies = documents if files.policy is None else load_objects(files.policy, kind="ConfigMap")
    devices = tuple(set_default_namespace(obj, namespace) for obj in devices)
    return PreviewInputs(
        policy=require_one_policy(policies, "pass --policy FILE"),
        devices=devices,
        nodes=() if files.nodes is None else load_objects(files.nodes, kind="Node"),
        upgrades=() if files.leaves is None else load_objects(files.leaves, kind="IOSXESoftwareUpgrade"),
        secrets=None if files.secrets is None else parse_secrets(load_objects(files.secrets, kind="Secret")),
        observed=files.nodes is not None and any(get_object(obj, "status") for obj in devices),
    )
