"""Connects device configuration to the other controllers of the manager, which domains cannot import themselves."""

from collections.abc import Callable
from functools import partial

import gitops_ctl.iosxe.validation.documents  # noqa: F401 - registers the document rules that a Sync checks
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.cli.definitions import require_definition
from gitops_ctl.cli.iosxe.inventory import TopologyInventory
from gitops_ctl.core.jsonvalue import JsonObject, int_at, object_at, text_at
from gitops_ctl.iosxe.controller import ConfigController
from gitops_ctl.iosxe.dependencies import ConfigDependencies
from gitops_ctl.kube.transport import KubeClient
from gitops_ctl.sync.health import generic_health, register_health
from gitops_ctl.sync.model import CURRENT, Health, HealthStatus
from gitops_ctl.topology.room import TopologyRoom
from gitops_ctl.trust.config_verbs import IOSXE_CONFIG
from gitops_ctl.trust.declared import Read
from gitops_ctl.trust.provenance import AcceptedRevisions


def build_config_controller(
    client: KubeClient,
    topology: TopologyRoom | None,
    *,
    revisions: AcceptedRevisions,
    read: Read,
    emit: Callable[..., None],
    namespace: str,
) -> ConfigController | None:
    """Build the IOSXEConfig controller over the devices of `topology`; None for a manager without devices."""
    if topology is None:
        return None
    deps = ConfigDependencies(
        client=client,
        revisions=revisions,
        read=read,
        inventory=TopologyInventory(topology.caches, topology.options),
        emit=partial(emit, action="Grant"),
        require_definition=partial(require_definition, client, IOSXEConfig),
        namespace=namespace,
    )
    controller = ConfigController(deps, timing=topology.timing)
    topology.caches.list_config_secrets = controller.list_secrets
    controller.subscribe_to_secrets(topology.poke_workers)
    return controller


def assess_config_health(tree: JsonObject) -> Health:
    """Return an IOSXEConfig's health for a Sync. Drift under `report` or `pause` is no reason to wait."""
    if text_at(tree, "spec", "driftPolicy") != "revert":
        return CURRENT
    status = object_at(tree, "status")
    is_current = int_at(status, "grant", "generation") == int_at(tree, "metadata", "generation")
    if is_current and text_at(status, "grant", "state") in ("Denied", "Halted"):
        return Health(HealthStatus.FAILED, text_at(status, "grant", "message"))
    if "conditions" not in status:
        return Health(HealthStatus.IN_PROGRESS, "the network worker has not reported yet")
    return generic_health(tree)


register_health(IOSXE_CONFIG, assess_config_health)
