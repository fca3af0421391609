"""The libraries that an installation may lack, because they have no wheel for the newest supported Python.

The markers in `pyproject.toml` leave them out there. A feature calls `require` before it imports its library.
"""

import sys
from dataclasses import dataclass
from importlib.util import find_spec
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused


@dataclass(frozen=True, slots=True)
class OptionalLibrary:
    """A library by the names of its package and module. `features` lists what needs it."""

    package: str
    module: str
    features: str

    @property
    def is_installed(self) -> bool:
        return find_spec(self.module) is not None

    def require(self, feature: str, *, subject: str = "") -> None:
        """Raise Refused with the code LIBRARY_MISSING if the library that `feature` needs is not installed."""
        if not self.is_installed:
            raise Refused(self.describe_need(feature), code=ErrorCode.LIBRARY_MISSING, subject=subject)

    def describe_need(self, feature: str) -> str:
        python = f"{sys.version_info.major}.{sys.version_info.minor}"
        return f"{feature} needs the library {self.package}, which is not installed for Python {python}"


CEL_LIBRARY: Final = OptionalLibrary(
    "cel-expr-python", "cel_expr_python", "health check expressions, and policies and CRD rules in `check`"
)
JSONNET_LIBRARY: Final = OptionalLibrary("gojsonnet", "_gojsonnet", "Syncs that render Jsonnet")


def list_missing_libraries() -> list[OptionalLibrary]:
    """Return the optional libraries that are not installed."""
    return [library for library in (CEL_LIBRARY, JSONNET_LIBRARY) if not library.is_installed]
