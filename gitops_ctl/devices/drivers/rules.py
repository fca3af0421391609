"""The optional capabilities that need no device: which releases and Pods a driver accepts.

They are apart from `operations` so that the manager and `gitops-ctl check` load no NETCONF client.
"""

from collections.abc import Callable, Iterable
from typing import Final, Protocol

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.apps.model import AppProblem, AppSpec, PodInputs
from gitops_ctl.devices.drivers.registry import DriverCapability, list_drivers, load_capability


class ReleaseRules(Protocol):
    """Knows the software releases of a platform."""

    def find_release_problem(self, version: str) -> str:
        """Return why no upgrade to or from a version is supported, or an empty string."""

    def list_unverified(self, version: str) -> Iterable[str]:
        """Describe each device feature that an upgrade to `version` needs, and that is not verified for that release.

        Approvers see these in the plan.
        """


class PodTranslator(Protocol):
    """Turns Pods into applications. A field that the device cannot honor is refused, not ignored."""

    def translate_pod(
        self, pod: JsonObject, hosting: JsonObject, inputs: PodInputs | None = None
    ) -> AppSpec | AppProblem:
        """Return the application for a Pod on a device with this `spec.appHosting`.

        Without `inputs`, it lacks what comes from Secrets and ConfigMaps, and serves only to plan.
        """

    def list_unsupported(self, pod: JsonObject) -> Iterable[tuple[str, str]]:
        """Return the JSON pointer and a description of each feature that devices lack."""

    def check_values(self, pod: JsonObject) -> Iterable[tuple[str, str]]:
        """Return the JSON pointer and a message for each value that devices cannot take."""


RELEASES: Final[DriverCapability[ReleaseRules]] = DriverCapability("releases")
PODS: Final[DriverCapability[PodTranslator]] = DriverCapability("pods")


def list_problems[T, P](capability: DriverCapability[T], check: Callable[[T], Iterable[P]]) -> list[P]:
    """Run `check` with each driver that has the capability, for a document that names no driver.

    Return an empty list if any driver accepts the document, and otherwise the problems that the first one finds.
    """
    results = [list(check(load_capability(name, capability))) for name in list_drivers(capability.name)]
    return results[0] if results and all(results) else []
