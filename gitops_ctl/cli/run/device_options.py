"""The manager's flags for managed topology, which creates a Node for each CiscoDevice and runs the device workers.

It is off unless `--managed-topology` is given, because it changes who may write Nodes.
"""

import functools
import ipaddress
import re
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Final

import click
import msgspec

from gitops_ctl.cli.history_option import history_option, history_sessions_option
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.devices.drivers.registry import DRIVERS, list_driver_paths
from gitops_ctl.devices.nodes.options import MAX_NETWORK_WORKERS, ManagedTopologyOptions, WorkerAccess
from gitops_ctl.kube.worker_pod import WorkerPodSettings

_DEFAULTS: Final = ManagedTopologyOptions()
_MAX_NETWORKS: Final = 16
"""The number of networks that fit into a worker's report."""


class NetworkType(click.ParamType[Any]):
    """A CIDR range such as 10.0.0.0/8."""

    name = "cidr"

    def convert(self, value: object, param: click.Parameter | None, ctx: click.Context | None) -> str:
        try:
            return str(ipaddress.ip_network(str(value)))
        except ValueError as error:
            self.fail(str(error), param, ctx)


def _limit_networks(_context: click.Context, _option: click.Parameter, allowed: tuple[str, ...]) -> tuple[str, ...]:
    """Return the values of `--image-source-allow`, or raise a usage error if there are too many."""
    if len(allowed) > _MAX_NETWORKS:
        raise click.UsageError(f"--image-source-allow was given {len(allowed)} times; the limit is {_MAX_NETWORKS}")
    return allowed


def _parse_worker_counts(_context: click.Context, _option: click.Parameter, texts: tuple[str, ...]) -> dict[str, int]:
    counts: dict[str, int] = {}
    for text in texts:
        match = re.fullmatch(r"([a-z0-9-]+)=([0-9]{1,2})", text)
        if match is None or not 1 <= int(match[2]) <= MAX_NETWORK_WORKERS:
            raise click.BadParameter(f"{text!r} is not NAMESPACE=COUNT with a count from 1 to {MAX_NETWORK_WORKERS}")
        if match[1] in counts:
            raise click.BadParameter(f"namespace {match[1]} is given twice")
        counts[match[1]] = int(match[2])
    return counts


def _parse_pod_settings(_context: click.Context, _option: click.Parameter, text: str) -> WorkerPodSettings:
    try:
        return msgspec.json.decode(text or "{}", type=WorkerPodSettings)
    except msgspec.DecodeError as error:
        raise click.BadParameter(str(error)) from None


def _access_option(plane: str, what: str) -> Callable[[Any], Any]:
    choices = [access.value for access in WorkerAccess]
    return click.option(
        f"--{plane}-access",
        type=click.Choice(choices),
        default=WorkerAccess.READ_WRITE.value,
        show_default=True,
        help=f"Access level of the ServiceAccount for {what}, in every namespace with devices.",
    )


image_source_allow_option: Final = click.option(
    "--image-source-allow",
    type=NetworkType(),
    multiple=True,
    callback=_limit_networks,
    help="Private network that may host image servers. Repeatable up to 16 times.",
)
unsaved_configuration_option: Final = click.option(
    "--unsaved-configuration",
    type=click.Choice(["block", "warn"]),
    default="block",
    show_default=True,
    help="Whether an unsaved running configuration blocks an upgrade or only warns.",
)
"""The manager passes this flag and the one above on to its workers, which declare the same."""

_FLAGS: Final = (
    click.option(
        "--managed-topology", is_flag=True, help="Create a Node for each CiscoDevice and run software rollouts."
    ),
    click.option(
        "--fleet-policy", default=_DEFAULTS.policy, show_default=True, help="ConfigMap with the fleet policy."
    ),
    _access_option("app-hosting", "Node status"),
    _access_option("network", "device sessions"),
    click.option(
        "--node-worker-on-demand",
        is_flag=True,
        help="Run a node worker only while its namespace has an unfinished rollout. Devices then take no Pods.",
    ),
    click.option(
        "--network-workers",
        metavar="NAMESPACE=COUNT",
        multiple=True,
        callback=_parse_worker_counts,
        help=f"Split the devices of a namespace among up to {MAX_NETWORK_WORKERS} network workers. Repeatable.",
    ),
    click.option(
        "--devices-per-worker",
        type=click.IntRange(min=0),
        default=0,
        help="Run only as many of the --network-workers as the devices need, one for each so many. Default: all.",
    ),
    click.option("--worker-image", default="", help="Image of the workers. Without it, no workers are created."),
    click.option(
        "--worker-pull-secret",
        multiple=True,
        help="Image pull Secret for the workers, in each of their namespaces. Repeatable.",
    ),
    click.option(
        "--worker-storage-class",
        default="",
        help="StorageClass for the network worker's journal volume. Default: the cluster's default class.",
    ),
    click.option(
        "--worker-fs-group",
        type=click.IntRange(min=0, max=2**31 - 1),
        default=_DEFAULTS.worker_fs_group,
        show_default=True,
        help="fsGroup of the workers. 0 leaves it to the platform, as OpenShift requires.",
    ),
    click.option(
        "--worker-pod",
        metavar="JSON",
        default="",
        callback=_parse_pod_settings,
        help="nodeSelector, tolerations, labels, priorityClassName and resources of the workers' Pods.",
    ),
    click.option(
        "--worker-quarantine",
        is_flag=True,
        help="Replace a worker's ServiceAccount at once if it has a foreign binding, token or Pod.",
    ),
    image_source_allow_option,
    click.option(
        "--image-source-ca",
        default="",
        help="ConfigMap in each device namespace whose key ca.crt has the private CAs of image servers.",
    ),
    unsaved_configuration_option,
    history_option,
    history_sessions_option,
    click.option(
        "--packed-storage/--no-packed-storage",
        default=None,
        help="Store the data and the older history of each device configuration packed. Large changes get faster.",
    ),
    click.option(
        "--topology-resync",
        type=click.FloatRange(min=0.1),
        default=_DEFAULTS.resync_s,
        show_default=True,
        help="Maximum seconds between reconciles of a device that is not ready.",
    ),
    click.option(
        "--worker-poll",
        type=click.FloatRange(min=0.1),
        default=_DEFAULTS.worker_poll_s,
        show_default=True,
        help="Maximum seconds between polls of a waiting device worker.",
    ),
)


@dataclass(frozen=True, slots=True)
class _DeviceFlags:
    """The values of `_FLAGS`."""

    managed_topology: bool
    fleet_policy: str
    app_hosting_access: str
    network_access: str
    node_worker_on_demand: bool
    network_workers: dict[str, int]
    devices_per_worker: int
    worker_image: str
    worker_pull_secret: tuple[str, ...]
    worker_storage_class: str
    worker_fs_group: int
    worker_pod: WorkerPodSettings
    worker_quarantine: bool
    image_source_allow: tuple[str, ...]
    image_source_ca: str
    unsaved_configuration: str
    history: str
    history_sessions: int
    packed_storage: bool | None
    topology_resync: float
    worker_poll: float


def device_options[R](function: Callable[..., R]) -> Callable[..., R]:
    """Add the manager's flags for devices and their workers to a command, which receives them as `devices`.

    `devices` is None without `--managed-topology`. The command's `namespace` locates the fleet policy, and its
    `preflight_interval` also applies to the workers.
    """

    @group_options("flags", _DeviceFlags)
    @functools.wraps(function)
    def wrapped(*, flags: _DeviceFlags, namespace: str, preflight_interval: float, **others: object) -> R:
        options = ManagedTopologyOptions(
            namespace=namespace,
            policy=flags.fleet_policy,
            app_hosting=WorkerAccess(flags.app_hosting_access),
            network=WorkerAccess(flags.network_access),
            node_worker_on_demand=flags.node_worker_on_demand,
            network_workers=flags.network_workers,
            devices_per_worker=flags.devices_per_worker,
            worker_image=flags.worker_image,
            worker_pull_secrets=flags.worker_pull_secret,
            worker_storage_class=flags.worker_storage_class,
            worker_fs_group=flags.worker_fs_group,
            worker_pod=flags.worker_pod,
            quarantine=flags.worker_quarantine,
            image_source_allow=flags.image_source_allow,
            image_source_ca=flags.image_source_ca,
            unsaved_blocks=flags.unsaved_configuration == "block",
            drivers=tuple(name for name in list_driver_paths() if name not in DRIVERS),
            history=flags.history,
            history_sessions=flags.history_sessions,
            packed_storage=flags.packed_storage,
            resync_s=flags.topology_resync,
            worker_poll_s=flags.worker_poll,
            preflight_s=preflight_interval,
        )
        devices = options if flags.managed_topology else None
        return function(devices=devices, namespace=namespace, preflight_interval=preflight_interval, **others)

    for flag in reversed(_FLAGS):
        wrapped = flag(wrapped)
    return wrapped
