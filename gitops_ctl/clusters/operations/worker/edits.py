"""Compute the configuration that a maintenance operation wants on a machine. The results hold its secrets."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from functools import lru_cache

from gitops_ctl.api.talos.limits import MAX_ADDED_SETTINGS
from gitops_ctl.clusters.operations.maintenance.added import AddedSettings, Overwritten, OverwrittenValue
from gitops_ctl.clusters.operations.maintenance.config_tree import ConfigMapping, PatchRefused, format_tree, parse_trees
from gitops_ctl.clusters.operations.maintenance.decoding import keep_spelling
from gitops_ctl.clusters.operations.maintenance.files import list_duplicate_files, require_no_new_duplicate
from gitops_ctl.clusters.operations.maintenance.overwritten import list_lost, list_overwritten, restore_values
from gitops_ctl.clusters.operations.maintenance.patches import (
    get_identity,
    is_same_config,
    is_same_document,
    merge_patches,
    parse_patch,
)
from gitops_ctl.clusters.operations.maintenance.replaced_paths import NEWEST_RULES
from gitops_ctl.clusters.operations.maintenance.settings import (
    DELETED_PREFIX,
    add_older_forms,
    list_added,
    list_settings,
    remove_settings,
    replace_items,
    restore_order,
)
from gitops_ctl.clusters.operations.maintenance.spec import (
    ConfigPatch,
    ConfigRollout,
    KubernetesUpgrade,
    MaintenanceRequest,
)
from gitops_ctl.clusters.operations.model import ClusterOperation, Mode
from gitops_ctl.clusters.operations.plan.versions import Triple, parse_version
from gitops_ctl.clusters.operations.worker.observe.machine import MachineSpec
from gitops_ctl.clusters.operations.worker.upgrade import build_image_patches, select_components
from gitops_ctl.clusters.talos.components import KubernetesComponent, list_component_versions
from gitops_ctl.clusters.talos.config_diff import is_kube_prism_path, list_changed_paths
from gitops_ctl.clusters.talos.config_documents import split_documents
from gitops_ctl.clusters.talos.errors import ConfigRefused
from gitops_ctl.clusters.talos.machine_config import parse_kube_proxy_settings
from gitops_ctl.core.conditions import format_list


@dataclass(frozen=True, slots=True)
class PatchedConfig:
    """A machine's desired configuration, with the settings that only our patches put there, and what they replace."""

    desired: bytes
    added: AddedSettings = field(default_factory=dict)
    overwritten: Sequence[OverwrittenValue] = ()


@dataclass(frozen=True, slots=True)
class MaintenanceEdit:
    """Computes the machine configuration that a patch rollout, or one `step` of a Kubernetes upgrade, wants.

    Attributes:
        mode: the kube-proxy mode that the change must keep.
        machines: the only machines to change; empty for all.
        added: by machine, the settings that earlier rollouts added.
        overwritten: by machine, the values that they replaced.
    """

    request: MaintenanceRequest
    mode: Mode
    step: str = ""
    machines: tuple[str, ...] = ()
    added: Mapping[str, AddedSettings] = field(default_factory=dict)
    overwritten: Overwritten = field(default_factory=dict)

    @property
    def version(self) -> str:
        """The version of Kubernetes that an upgrade goes to; empty for other operations."""
        return self.request.version if isinstance(self.request, KubernetesUpgrade) else ""

    def build(self, active: bytes, spec: MachineSpec, *, talos: str) -> bytes:
        """Return the desired configuration, which is `active` itself if the machine needs no change.

        `talos` is the version that the machine reports.

        Raises:
            PatchRefused, ConfigRefused: the change is not possible or not allowed.
        """
        if not isinstance(self.request, ConfigRollout):
            components = select_components(self.step, is_control_plane=spec.is_control_plane)
            return _upgrade_config(active, components, self.version)
        return self.patch(active, spec, talos=talos).desired

    def patch(self, active: bytes, spec: MachineSpec, *, talos: str) -> PatchedConfig:
        """Return what a rollout makes of a configuration. Other operations patch nothing. It raises as `build`."""
        if not isinstance(self.request, ConfigRollout) or (self.machines and spec.name not in self.machines):
            return PatchedConfig(active)
        patches = tuple(patch for patch in self.request.patches if patch.selects(spec.name, spec.role))
        added = frozenset(self.added.get(spec.name, ()))
        known = frozenset(self.overwritten.get(spec.name, ()))
        return _patch_config(active, patches, self.mode, added, known, parse_version(talos))


def find_edit(operation: ClusterOperation) -> MaintenanceEdit | None:
    """Return the configuration change of a maintenance operation in its current step, or None for a migration."""
    request = operation.maintenance
    if request is None:
        return None
    return MaintenanceEdit(request, operation.target, operation.state.step, operation.machines)


@lru_cache(maxsize=512)  # every observation of any machine computes the desired configuration of all
def _patch_config(
    active: bytes,
    patches: tuple[ConfigPatch, ...],
    mode: Mode,
    earlier: frozenset[str],
    known: frozenset[OverwrittenValue],
    release: Triple | None,
) -> PatchedConfig:
    """Return the configuration with the `patches` in place of the `earlier` settings and the `known` overwrites."""
    if not patches and not earlier and not known:
        return PatchedConfig(active)
    if release is None:
        raise PatchRefused("its version of Talos cannot be read, and the rules of a merge depend on it")
    try:
        documents = [document for patch in patches for document in parse_patch(patch.patch)]
        desired = merge_config(active, documents, without=earlier, restoring=known, release=release)
        _require_allowed(active, desired, mode)
        base = _undo_patches(_parse_config(active), earlier, known)
        merged = _parse_config(desired)
        overwritten = (*list_overwritten(base, merged, known, release), *list_lost(base, merged, documents, release))
        return PatchedConfig(desired, _name_added(base, merged, release), overwritten)
    except PatchRefused as error:
        names = format_list([patch.name for patch in patches]) or "none, after earlier ones"
        raise PatchRefused(f"its patches ({names}) are refused: {error.message}") from None


def _undo_patches(
    documents: Sequence[ConfigMapping], added: Collection[str], overwritten: Collection[OverwrittenValue]
) -> list[ConfigMapping]:
    return remove_settings(restore_values(documents, overwritten), added)


def _name_added(base: Sequence[ConfigMapping], desired: Sequence[ConfigMapping], release: Triple) -> AddedSettings:
    added = list_added(base, desired, release)
    if len(added) > MAX_ADDED_SETTINGS:
        raise PatchRefused(f"they add more than {MAX_ADDED_SETTINGS} settings")
    return {setting.id: "" if setting.is_container else setting.label for setting in added}


@lru_cache(maxsize=512)
def list_outdated_ids(config: bytes, recorded: frozenset[str]) -> frozenset[str]:
    """Return the `recorded` IDs of settings that a configuration lacks, and of deleted ones that a person has put back."""
    settings = add_older_forms(list_settings(_parse_config(config)))
    present = {id for setting in settings for id in setting.ids}
    own = {setting.deleted_id for setting in settings if not setting.is_among(recorded)}
    return frozenset(id for id in recorded if (id in own if id.startswith(DELETED_PREFIX) else id not in present))


@lru_cache(maxsize=512)
def find_duplicate_files(config: bytes) -> tuple[str, ...]:
    """Return the paths of the files that a machine configuration creates more than once."""
    return tuple(list_duplicate_files([document.content for document in split_documents(config)]))


def _parse_config(config: bytes) -> list[ConfigMapping]:
    return [tree for tree in parse_trees(config) if isinstance(tree, dict)]


@lru_cache(maxsize=512)
def _upgrade_config(active: bytes, components: tuple[KubernetesComponent, ...], version: str) -> bytes:
    return merge_config(active, build_image_patches(active, components, version))


def merge_config(
    active: bytes,
    patches: Sequence[ConfigMapping],
    *,
    without: Collection[str] = (),
    restoring: Collection[OverwrittenValue] = (),
    release: Triple = NEWEST_RULES,
) -> bytes:
    """Return the patched configuration. Documents that do not change keep their bytes; the others lose comments.

    The settings with the IDs in `without` are removed, and the values in `restoring` put back, before the patches are
    applied by the rules of that `release` of Talos.

    Raises:
        PatchRefused, ConfigRefused: the patches do not fit, or the configuration cannot be read.
    """
    if not patches and not without and not restoring:
        return active
    texts = [(tree, part.text) for part in split_documents(active) for tree in parse_trees(part.text)]
    before = {get_identity(tree): (tree, text) for tree, text in texts if isinstance(tree, dict)}
    if len(before) != len(texts):
        raise ConfigRefused("the machine configuration has a document twice, or one that is not a mapping")
    trees = [tree for tree, _ in before.values()]
    merged = merge_patches(replace_items(_undo_patches(trees, without, restoring), patches), patches, release)
    if without:
        merged = restore_order(trees, merged, without, release)
    if is_same_config(merged, trees):
        return active
    require_no_new_duplicate(trees, merged)

    parts: list[bytes] = []
    for tree in merged:
        old, text = before.get(get_identity(tree), ({}, b""))
        if not is_same_document(tree, old):
            text = format_tree(keep_spelling(str(tree.get("kind", "")), old, tree))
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
