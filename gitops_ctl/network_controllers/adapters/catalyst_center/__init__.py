"""The adapter for Cisco Catalyst Center. docs/reference/network-controllers.md#catalyst-center lists what it covers.

In this package, *the module* is Cisco's Network as Code Terraform module, and *the provider* is the Terraform provider
below it. *Facts* are the provider's resource definitions in `resources.json`.
"""

from typing import TYPE_CHECKING, Final

from gitops_ctl.network_controllers.adapters.registry import Descriptor, Registration

if TYPE_CHECKING:
    from gitops_ctl.network_controllers.adapters.base import Adapter

_APPLIED: Final = (
    "sites",
    "network_settings",
    "network_profiles",
    "fabric",
    "templates",
    "inventory",
    "wireless",
    "lan_automation",
    "system_settings",
    "authentication_templates",
)


def _create_adapter() -> Adapter:
    from gitops_ctl.network_controllers.adapters.catalyst_center.adapter import CatalystCenterAdapter  # noqa: PLC0415

    return CatalystCenterAdapter()


REGISTRATION: Final = Registration(
    Descriptor(
        type="catalyst-center",
        display_name="Catalyst Center",
        format="netascode-catalyst-center",
        stripe="catalyst_center",
        # Documents for Cisco Virtual Kubelet name the model 0.5.0. The last version, a release of the Terraform
        # module, is the one that `nac resolve` writes unless the project pins another.
        model_versions=("0.5.0", "0.6.0", "0.4.5"),
        sections=(*_APPLIED, "feature_templates", "pnp"),
        capabilities=("health", "inventory"),
        apply_sections=_APPLIED,
    ),
    _create_adapter,
)
