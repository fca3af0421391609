"""The models of the kinds that hold the configuration of a device."""

from typing import Final, cast

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.device_config import DeviceConfig
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig, IOSXEConfigSpec
from gitops_ctl.api.cisco.iosxr_config import IOSXRConfig
from gitops_ctl.core.json_value import JsonObject, get_str

CONFIG_MODELS: Final[dict[str, type[IOSXEConfig]]] = {
    "IOSXEConfig": IOSXEConfig,
    "IOSXRConfig": IOSXRConfig,
    "DeviceConfig": DeviceConfig,
}
CONFIG_SPECS: Final = {
    kind: cast("type[IOSXEConfigSpec]", model.model_fields["spec"].annotation) for kind, model in CONFIG_MODELS.items()
}
"""The model of each kind's spec."""


def parse_config(obj: JsonObject) -> IOSXEConfig:
    """Parse a device configuration with the model of its `kind`, by default IOSXEConfig. Raises Refused if invalid."""
    return parse(CONFIG_MODELS.get(get_str(obj, "kind"), IOSXEConfig), obj)
