"""Compute the desired configuration of each machine, and the status that describes a machine.

The reconciler approves the hashes and paths in an observation. When it requests an apply with those hashes, the same
functions compute the configuration again.
"""

from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Final, Literal

from gitops_ctl import __version__
from gitops_ctl.api.talos.cluster import DEFAULT_PROXY_IMAGE
from gitops_ctl.api.talos.fields import PendingConfigPath
from gitops_ctl.api.talos.machine import MachineObservation
from gitops_ctl.api.talos.observed import Gate, KubePrismObservation, OperationMachine, ProxyPodObservation
from gitops_ctl.clusters.operations.plan.versions import parse_version
from gitops_ctl.clusters.operations.worker.drain import is_cordoned_by_us
from gitops_ctl.clusters.operations.worker.edits import MaintenanceEdit, find_duplicate_files
from gitops_ctl.clusters.operations.worker.observe.machine import (
    MachineConfigs,
    MachineSnapshot,
    MachineSpec,
    error_to_problem,
)
from gitops_ctl.clusters.operations.worker.upgrade import (
    list_removed_settings,
    list_running_versions,
    select_components,
)
from gitops_ctl.clusters.talos.config_diff import PendingPath, diff_paths, list_changed_paths, needs_reboot
from gitops_ctl.clusters.talos.machine_config import (
    KubeProxySettings,
    config_hash,
    detect_contract,
    set_kube_proxy_mode,
)
from gitops_ctl.clusters.talos.model import Contract, Mode
from gitops_ctl.clusters.talos.static_pods import check_static_pods
from gitops_ctl.core.conditions import MESSAGE_LIMIT, is_true, truncate
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str

MAX_VERSION_LENGTH: Final = 128
MAX_NAME_LENGTH: Final = 253
"""Length limits for strings that a machine reports about itself."""

_MAX_LISTED: Final = 20
"""Limit on the changed paths and etcd members in the observation of each machine during maintenance."""

_FORMS: Mapping[str, Contract] = {"document": "v1.14", "legacy": "v1.13"}


@dataclass(frozen=True, slots=True)
class DesiredMode:
    """What an operation wants in the machines' configurations: a kube-proxy mode, or a maintenance edit.

    Attributes:
        contract: the configuration format in the cluster's spec; None to use the one that the machines have.
        image: the kube-proxy image if a configuration has none; empty if the Kubernetes version is unknown.
        edit: the change of a maintenance operation, which ignores the other attributes.
    """

    mode: Mode
    contract: Contract | None
    image: str
    edit: MaintenanceEdit | None = None


def build_desired_mode(
    cluster: JsonObject, *, mode: Mode, kubernetes: str, edit: MaintenanceEdit | None = None
) -> DesiredMode:
    """Return what an operation wants on the machines: `mode` or `edit`, with the TalosCluster's format and image.

    `kubernetes` is the running version, which completes the name of the kube-proxy image; empty if unknown.
    """
    template = get_str(cluster, "spec", "cni", "proxyImage", default=DEFAULT_PROXY_IMAGE)
    version = kubernetes.removeprefix("v")
    image = template.replace("{version}", version) if version or "{version}" not in template else ""
    named = get_str(cluster, "spec", "contract")
    contract: Contract | None = "v1.13" if named == "v1.13" else "v1.14" if named == "v1.14" else None
    return DesiredMode(mode, contract, image, edit)


def resolve_contract(desired_mode: DesiredMode, snapshots: Iterable[MachineSnapshot]) -> Contract:
    """Return the Talos configuration format, `v1.13` or `v1.14`, in which all machines get their kube-proxy setting.

    It is that of `desired_mode`, or else detected from the machines' configurations and their oldest Talos version.

    Raises:
        ConfigRefused: it cannot be determined.
    """
    if desired_mode.contract is not None:
        return desired_mode.contract
    known = [snapshot for snapshot in snapshots if snapshot.configuration is not None]
    versions = [snapshot.identity.version for snapshot in known if snapshot.identity is not None]
    # Every machine must support the form, so the oldest version decides. An unparsable one counts as oldest.
    oldest = min(versions, key=lambda version: parse_version(version) or (-1, 0, 0), default="")
    return detect_contract(
        [snapshot.configuration.base for snapshot in known if snapshot.configuration], version=oldest
    )


def build_desired_config(
    configuration: MachineConfigs,
    spec: MachineSpec,
    *,
    talos: str,
    desired_mode: DesiredMode,
    snapshots: Iterable[MachineSnapshot],
) -> bytes:
    """Return a machine's desired configuration: with the maintenance edit, or else with the kube-proxy mode set.

    It contains the machine's secrets. `talos` is the machine's version.

    Raises:
        ConfigRefused, PatchRefused, ProxyImageUnknown: it cannot be built.
    """
    if desired_mode.edit is not None:
        return desired_mode.edit.build(configuration.active, spec, talos=talos)
    contract = resolve_contract(desired_mode, snapshots)
    return set_kube_proxy_mode(
        configuration.base, mode=desired_mode.mode, contract=contract, role=spec.role, image=desired_mode.image
    )


def build_machine_observation(snapshot: MachineSnapshot, *, at: str) -> MachineObservation | None:
    """Return `TalosMachine.status.observed`, or None if the machine's configuration is unknown."""
    configuration = snapshot.configuration
    if configuration is None or snapshot.identity is None:
        return None
    pending: tuple[PendingPath, ...] = ()
    if configuration.supplied:
        with suppress(GitopsError):
            pending = diff_paths(configuration.active, configuration.base, version=snapshot.identity.version)
    return MachineObservation(
        at=at,
        release=__version__,
        version=truncate(snapshot.identity.version, limit=MAX_VERSION_LENGTH),
        type=snapshot.identity.machine_type,
        hash=configuration.hash_active,
        kube_proxy=_proxy_state(configuration.kube_proxy),
        renders_kube_proxy=snapshot.proxy_enabled,
        pending=_to_pending(pending),
    )


def with_contract(desired_mode: DesiredMode, snapshots: Iterable[MachineSnapshot]) -> DesiredMode:
    """Return `desired_mode` with the configuration form that all machines get, or unchanged if that is unknown."""
    try:
        return replace(desired_mode, contract=resolve_contract(desired_mode, snapshots))
    except GitopsError:
        return desired_mode


def build_operation_machine(
    snapshot: MachineSnapshot,
    *,
    desired_mode: DesiredMode,
    snapshots: Iterable[MachineSnapshot],
    nodes: Mapping[str, JsonObject],
    mirrors: Sequence[JsonObject],
    proxy_pod: ProxyPodObservation | None = None,
) -> OperationMachine:
    """Return a machine's entry of `TalosOperation.status.observed.machines`: its state, hashes and health checks.

    `snapshots` are those of all machines, `nodes` the Nodes by name, and `mirrors` the mirror Pods of the static Pods.
    An error in computing the desired configuration becomes the entry's `problem`.
    """
    configuration = snapshot.configuration
    identity = snapshot.identity
    problem = snapshot.problem
    node = nodes.get(snapshot.spec.node, EMPTY)
    hash_desired: str | None = None
    pending: tuple[PendingConfigPath, ...] = ()
    if configuration is not None and identity is not None:
        try:
            desired = build_desired_config(
                configuration, snapshot.spec, talos=identity.version, desired_mode=desired_mode, snapshots=snapshots
            )
            hash_desired = config_hash(desired)
            if desired_mode.edit is not None:
                pending = _list_edited_paths(configuration.active, desired)
            elif configuration.supplied:
                pending = _to_pending(diff_paths(configuration.active, desired, version=identity.version))
        except GitopsError as error:
            problem = problem or error_to_problem(error)
    return OperationMachine(
        name=snapshot.spec.name,
        reachable=snapshot.reachable,
        problem=problem,
        version=truncate(identity.version, limit=MAX_VERSION_LENGTH) if identity is not None else "",
        type=snapshot.type,
        node_name=truncate(identity.nodename, limit=MAX_NAME_LENGTH) if identity is not None else "",
        contract=_FORMS.get(configuration.kube_proxy.form) if configuration is not None else None,
        kube_proxy=_proxy_state(configuration.kube_proxy) if configuration is not None else None,
        hash_active=configuration.hash_active if configuration is not None else None,
        hash_persistent=configuration.hash_persistent if configuration is not None else None,
        hash_wanted=hash_desired,
        pending=pending,
        removed_settings=_list_removed(configuration, desired_mode.edit) or None,
        duplicate_files=_list_duplicates(configuration) or None,
        etcd_voters=tuple(name[:MAX_NAME_LENGTH] for name in snapshot.etcd_voters[:_MAX_LISTED]) or None,
        cordoned=is_cordoned_by_us(node) or None,
        drain=snapshot.drain,
        proxy_pod=proxy_pod,
        kube_prism=KubePrismObservation(healthy=snapshot.prism.healthy, port=snapshot.prism.port or None)
        if snapshot.prism
        else None,
        gates=_evaluate_gates(snapshot, desired_mode, node=node, mirrors=mirrors),
    )


def _list_removed(configuration: MachineConfigs | None, edit: MaintenanceEdit | None) -> tuple[str, ...]:
    if configuration is None or edit is None or not edit.version:
        return ()
    return tuple(list_removed_settings(configuration.active, edit.version))[:_MAX_LISTED]


def _list_duplicates(configuration: MachineConfigs | None) -> tuple[str, ...]:
    paths = find_duplicate_files(configuration.active) if configuration is not None else ()
    return tuple(path[:MAX_NAME_LENGTH] for path in paths[:_MAX_LISTED])


def _list_edited_paths(active: bytes, desired: bytes) -> tuple[PendingConfigPath, ...]:
    """Return up to 20 paths at which two machine configurations differ, each classed as `reboot` or `safe`.

    Those that need a reboot come first, because they decide how to apply.
    """
    paths = sorted(list_changed_paths(active, desired), key=lambda path: not needs_reboot(path))[:_MAX_LISTED]
    return tuple(PendingConfigPath(path=path, cls="reboot" if needs_reboot(path) else "safe") for path in paths)


def _evaluate_gates(
    snapshot: MachineSnapshot, desired_mode: DesiredMode, *, node: JsonObject, mirrors: Sequence[JsonObject]
) -> tuple[Gate, ...]:
    """Return the result of each health check that applies to a machine, such as `api`, `services` and `node`.

    For a machine that could not be observed, only `api` and `node` are reported.
    """
    if not snapshot.reachable or snapshot.problem is not None:
        return (_gate("api", "" if snapshot.reachable else "the Talos API does not respond"), _node_gate(node))
    gates = [_gate("api", ""), _gate("services", _format_names("not running and healthy", snapshot.failing))]
    if snapshot.spec.is_control_plane and desired_mode.edit is None:
        enabled = desired_mode.mode == "enabled"
        is_set = snapshot.proxy_enabled is enabled
        is_rendered = bool(snapshot.rendered) is enabled
        gates += [
            _gate("proxy", "" if is_set else "the bootstrap kube-proxy setting does not match the mode yet"),
            _gate("manifest", "" if is_rendered else "the kube-proxy manifest does not match the mode yet"),
        ]
    if snapshot.spec.is_control_plane:
        static = check_static_pods(
            snapshot.static_pods, versions=snapshot.static_versions, node=snapshot.spec.node, mirrors=mirrors
        )
        gates.append(_gate("static-pods", static))
    if (edit := desired_mode.edit) is not None and edit.version:
        running = list_running_versions(snapshot, node=node, mirrors=mirrors)
        components = select_components(edit.step, is_control_plane=snapshot.spec.is_control_plane)
        behind = tuple(item.name for item in components if running.get(item.name, edit.version) != edit.version)
        gates.append(_gate("version", _format_names(f"not running {edit.version} yet", behind)))
    return (*gates, _node_gate(node, boot_id=snapshot.boot_id))


def _gate(name: str, problem: str) -> Gate:
    return Gate.model_validate({"name": name, "passed": not problem, "message": truncate(problem, limit=MESSAGE_LIMIT)})


def _node_gate(node: JsonObject, *, boot_id: str = "") -> Gate:
    # A Node stays Ready for most of a minute after its kubelet has stopped, which can outlast a reboot.
    if boot_id and get_str(node, "status", "nodeInfo", "bootID") not in ("", boot_id):
        return _gate("node", "the kubelet has not reported since the reboot")
    ready = is_true(get_object(node, "status"), "Ready")
    return _gate(
        "node", "" if ready else "the Node is not Ready" if node else "the Node does not exist or cannot be read"
    )


def _format_names(description: str, names: tuple[str, ...]) -> str:
    return f"{description}: {', '.join(names)}" if names else ""


def _proxy_state(settings: KubeProxySettings) -> Literal["enabled", "disabled"]:
    return "enabled" if settings.enabled else "disabled"


def _to_pending(paths: Iterable[PendingPath]) -> tuple[PendingConfigPath, ...]:
    return tuple(PendingConfigPath(path=item.path, cls=item.cls) for item in paths)
