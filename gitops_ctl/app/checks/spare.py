"""A process for the check of a pull request that is started ahead of its request.

While it waits, it loads what the check of a switch's change would otherwise load on first use. That is most of the time
of a small check.
"""

import sys
from importlib import import_module
from typing import Final

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.app.checks.pull_request import prepare
from gitops_ctl.documents.schemas.builtin import load_builtin_kinds
from gitops_ctl.git.source.checks.sandbox import serve

_LATE_IMPORTS: Final = (
    "gitops_ctl.api.kinds",
    "gitops_ctl.app.checks.device_preview",
    "gitops_ctl.app.checks.new_values",
    "gitops_ctl.app.checks.raw_data",
    "gitops_ctl.devices.config.validation.spec",
    "gitops_ctl.devices.drivers.iosxe.config.driver",
)


def prepare_ahead(settings: str) -> None:
    """Register the rules, and load the code and the schemas that most checks need."""
    prepare(settings)
    for module in _LATE_IMPORTS:
        import_module(module)
    load_builtin_kinds()
    build_crd(IOSXEConfig)  # pydantic completes its models on first use


if __name__ == "__main__":
    serve(sys.argv[1:], prepare=prepare_ahead)
