"""The adapter for Cisco Catalyst SD-WAN Manager."""

from typing import TYPE_CHECKING, Final

from gitops_ctl.controllers.adapters.registry import Descriptor, Registration

if TYPE_CHECKING:
    from gitops_ctl.controllers.adapters.base import Adapter

_APPLY_SECTIONS: Final = ("configuration_groups", "feature_profiles", "sites")
# The other sections of the model. A config may list them, and they are reported as unsupported.
_OTHER_SECTIONS: Final = (
    "centralized_policies",
    "edge_device_templates",
    "edge_feature_templates",
    "localized_policies",
    "policy_groups",
    "policy_objects",
    "security_policies",
)


def _create_adapter() -> "Adapter":
    from gitops_ctl.controllers.adapters.sdwan.adapter import SdwanAdapter  # noqa: PLC0415 - the manager never loads it

    return SdwanAdapter()


REGISTRATION: Final = Registration(
    Descriptor(
        type="sdwan",
        display_name="Catalyst SD-WAN",
        format="netascode-sdwan",
        stripe="sdwan",
        model_versions=("1.4.0",),
        sections=(*_APPLY_SECTIONS, *_OTHER_SECTIONS),
        capabilities=("health", "inventory"),
        apply_sections=_APPLY_SECTIONS,
    ),
    _create_adapter,
)
