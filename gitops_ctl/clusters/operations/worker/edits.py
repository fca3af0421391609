"""Compute the configuration that a maintenance operation wants on a machine. The results hold its secrets."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import lru_cache

from gitops_ctl.clusters.operations.maintenance.config_tree import ConfigMapping, PatchRefused, format_tree, parse_trees
from gitops_ctl.clusters.operations.maintenance.patches import get_identity, is_same_tree, merge_patches, parse_patch
from gitops_ctl.clusters.operations.maintenance.spec import (
    ConfigPatch,
    ConfigRollout,
    KubernetesUpgrade,
    MaintenanceRequest,
)
from gitops_ctl.clusters.operations.model import ClusterOperation, Mode
from gitops_ctl.clusters.operations.worker.observe.machine import MachineSpec
from gitops_ctl.clusters.operations.worker.upgrade import build_image_patches, select_components
from gitops_ctl.clusters.talos.components import KubernetesComponent, list_component_versions
from gitops_ctl.clusters.talos.config_diff import is_kube_prism_path, list_changed_paths
from gitops_ctl.clusters.talos.config_documents import split_documents
from gitops_ctl.clusters.talos.errors import ConfigRefused
from gitops_ctl.clusters.talos.machine_config import parse_kube_proxy_settings
from gitops_ctl.core.conditions import format_list


@dataclass(frozen=True, slots=True)
class MaintenanceEdit:
    """Computes the machine configuration that a patch rollout, or one `step` of a Kubernetes upgrade, wants.

    `mode` is the kube-proxy mode that the change must keep.
    """

    request: MaintenanceRequest
    mode: Mode
    step: str = ""

    @property
    def version(self) -> str:
        """The version of Kubernetes that an upgrade goes to; empty for other operations."""
        return self.request.version if isinstance(self.request, KubernetesUpgrade) else ""

    def build(self, active: bytes, spec: MachineSpec) -> bytes:
        """Return the desired configuration, which is `active` itself if the machine needs no change.

        Raises:
            PatchRefused, ConfigRefused: the change is not possible or not allowed.
        """
        if not isinstance(self.request, ConfigRollout):
            components = select_components(self.step, is_control_plane=spec.is_control_plane)
            return _upgrade_config(active, components, self.version)
        patches = tuple(patch for patch in self.request.patches if patch.selects(spec.name, spec.role))
        return _patch_config(active, patches, self.mode)


def find_edit(operation: ClusterOperation) -> MaintenanceEdit | None:
    """Return the configuration change of a maintenance operation in its current step, or None for a migration."""
    request = operation.maintenance
    return MaintenanceEdit(request, operation.target, operation.state.step) if request is not None else None


@lru_cache(maxsize=512)  # every observation of any machine computes the desired configuration of all
def _patch_config(active: bytes, patches: tuple[ConfigPatch, ...], mode: Mode) -> bytes:
    try:
        desired = merge_config(active, [document for patch in patches for document in parse_patch(patch.patch)])
        _require_allowed(active, desired, mode)
    except PatchRefused as error:
        names = format_list([patch.name for patch in patches])
        raise PatchRefused(f"its patches ({names}) are refused: {error.message}") from None
    return desired


@lru_cache(maxsize=512)
def _upgrade_config(active: bytes, components: tuple[KubernetesComponent, ...], version: str) -> bytes:
    return merge_config(active, build_image_patches(active, components, version))


def merge_config(active: bytes, patches: Sequence[ConfigMapping]) -> bytes:
    """Return the patched configuration. Documents that do not change keep their bytes; the others lose comments.

    Raises:
        PatchRefused, ConfigRefused: the patches do not fit, or the configuration cannot be read.
    """
    if not patches:
        return active
    texts = [(tree, part.text) for part in split_documents(active) for tree in parse_trees(part.text)]
    before = {get_identity(tree): (tree, text) for tree, text in texts if isinstance(tree, dict)}
    if len(before) != len(texts):
        raise ConfigRefused("the machine configuration has a document twice, or one that is not a mapping")
    trees = [tree for tree, _ in before.values()]
    merged = merge_patches(trees, patches)
    if is_same_tree(list(merged), list(trees)):
        return active
    parts: list[bytes] = []
    for tree in merged:
        old, text = before.get(get_identity(tree), ({}, b""))
        text = text if is_same_tree(old, tree) else format_tree(tree)
        marker = b"---\n" if parts and not text.startswith(b"---") else b""
        parts.append(marker + text + (b"" if text.endswith(b"\n") else b"\n"))
    return b"".join(parts)


def _require_allowed(active: bytes, desired: bytes, mode: Mode) -> None:
    """Raise PatchRefused if `desired` turns kube-proxy on or off, or changes a Kubernetes component's version.

    While Cilium replaces kube-proxy, a change of KubePrism is refused too. The result of the patches is checked,
    because a new KubeProxyConfig document enables kube-proxy without naming the field.
    """
    if parse_kube_proxy_settings(active).enabled != parse_kube_proxy_settings(desired).enabled:
        raise PatchRefused("they change whether kube-proxy runs, which only a migration may; use spec.cni.kubeProxy")
    if mode is Mode.REPLACED and any(map(is_kube_prism_path, list_changed_paths(active, desired))):
        raise PatchRefused("they change KubePrism, through which Cilium reaches the API server without kube-proxy")
    before = list_component_versions(active)
    after = list_component_versions(desired)
    if changed := [name for name, version in before.items() if after[name] != version]:
        raise PatchRefused(f"they change the version of {format_list(changed)}, which only an upgrade may")
