"""Registry of all custom resource kinds of gitops-ctl."""

from gitops_ctl.api.base import Model
from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.cisco.device_config import DeviceConfig
from gitops_ctl.api.cisco.device_operation import DeviceOperation
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.cisco.iosxr_config import IOSXRConfig
from gitops_ctl.api.cisco.network_controller import NetworkController
from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfig
from gitops_ctl.api.cisco.rollout import IOSXESoftwareRollout
from gitops_ctl.api.cisco.telemetry import IOSXETelemetry
from gitops_ctl.api.cisco.upgrade import IOSXESoftwareUpgrade
from gitops_ctl.api.gitops.kinds import GITOPS_KINDS
from gitops_ctl.api.gitops.model_deployment import ModelDeployment
from gitops_ctl.api.gpustack.topology_source import TopologySource
from gitops_ctl.api.schemas.crd import get_custom_kind
from gitops_ctl.api.talos.kinds import TALOS_KINDS

ALL_KINDS: tuple[type[Model], ...] = (
    *GITOPS_KINDS,
    *TALOS_KINDS,
    TopologySource,
    ModelDeployment,
    CiscoDevice,
    IOSXESoftwareRollout,
    IOSXESoftwareUpgrade,
    IOSXEConfig,
    IOSXRConfig,
    DeviceConfig,
    NetworkController,
    NetworkControllerConfig,
    DeviceOperation,
    IOSXETelemetry,
)
"""Every kind that has a CRD, in the order in which the CRDs are generated."""

OPTIONAL_KINDS: tuple[type[Model], ...] = (
    ModelDeployment,
    IOSXEConfig,
    IOSXRConfig,
    DeviceConfig,
    NetworkController,
    NetworkControllerConfig,
    DeviceOperation,
    IOSXETelemetry,
)
"""Kinds whose CRD is checked on first use, and not when the manager starts."""


def get_crd_name(model: type[Model]) -> str:
    """Return the name of a kind's CustomResourceDefinition."""
    kind = get_custom_kind(model)
    return f"{kind.plural}.{kind.group}"
