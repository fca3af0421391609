"""The adapter for Cisco Catalyst SD-WAN Manager.

In this package, *the Manager* is that product, and *the module* is Cisco's Network as Code Terraform module for it.
"""

from typing import TYPE_CHECKING, Final

from gitops_ctl.network_controllers.adapters.registry import Descriptor, Registration

if TYPE_CHECKING:
    from gitops_ctl.network_controllers.adapters.base import Adapter

_SECTIONS: Final = (
    "centralized_policies",
    "configuration_groups",
    "edge_device_templates",
    "edge_feature_templates",
    "feature_profiles",
    "localized_policies",
    "policy_groups",
    "policy_objects",
    "security_policies",
    "sites",
)


def _create_adapter() -> Adapter:
    from gitops_ctl.network_controllers.adapters.sdwan.adapter import SdwanAdapter  # noqa: PLC0415 - the manager never loads it

    return SdwanAdapter()


REGISTRATION: Final = Registration(
    Descriptor(
        type="sdwan",
        display_name="Catalyst SD-WAN",
        format="netascode-sdwan",
        stripe="sdwan",
        model_versions=("1.4.0",),
        sections=_SECTIONS,
        capabilities=("health", "inventory"),
        apply_sections=_SECTIONS,
    ),
    _create_adapter,
)
