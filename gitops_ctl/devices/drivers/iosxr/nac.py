"""The defaults and rules with which each version of the Network as Code module for IOS-XR resolves its data.

They follow `modules/model` and `defaults` of https://github.com/netascode/terraform-iosxr-nac-iosxr.
"""

import re
from typing import Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.nac.module import DeviceModule, ModuleRules

_UP: Final[JsonObject] = {"shutdown": False}
_DEFAULTS: Final[JsonObject] = {
    "interfaces": {
        "ethernets": {"shutdown": True, "subinterfaces": _UP},
        "bundle_ethernets": {**_UP, "subinterfaces": _UP},
        **dict.fromkeys(("bvis", "loopbacks", "tunnel_ips", "tunnel_tes"), _UP),
    }
}


def _select_rules(version: str) -> ModuleRules:
    number = tuple(map(int, re.findall(r"[0-9]+", version)[:3]))
    return ModuleRules(
        defaults=_DEFAULTS if not number or number > (0, 2, 0) else {},
        ignores_flat_defaults=True,
        sorts_groups=True,
        has_device_cli=number < (0, 2),
        joins_cli_lines=True,
    )


MODULE: Final = DeviceModule("iosxr", "0.2.0", _select_rules, protocol="gnmi", last_release="0.1.1")
