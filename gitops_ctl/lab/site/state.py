"""The state directory of the practice site, which also has the files of any lab of switches.

checkout/    the user's clone; `earlier/` has those of sites that have ended
keys/        the signing key of each person of the trust policy
rollouts/    documents that name the site's images, to copy into the checkout
kubeconfig   the user's access to both clusters; bin/ has kubectl
system/      the controller's cluster, with the forge
north/       the Talos cluster's control plane
.simulators/ the Talos machines and the image server
site.json    what the user needs to work there; written once all is ready
"""

import json
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from typing import Final

from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.lab.devices.state import LabDirectory
from gitops_ctl.server.state import find_lock_holder

SIMULATORS: Final = ".simulators"
"""It is deleted whole, so its name is none that a user would choose."""


@dataclass(frozen=True, slots=True)
class SiteForge:
    """The address of the site's repository, the CA of its forge, and the password of each person."""

    url: str
    ca_file: str
    passwords: Mapping[str, str] = field(repr=False)


@dataclass(frozen=True, slots=True)
class ReadySite:
    """What is known only once a site has started."""

    forge: SiteForge
    has_queues: bool
    has_review: bool = False


class SiteDirectory(LabDirectory):
    """Provides access to the files of the practice site."""

    def __init__(self) -> None:
        super().__init__("site")
        self.earlier = self.path / "earlier"
        self.rollouts = self.path / "rollouts"
        self.kubeconfig = self.path / "kubeconfig"
        self.kubectl = self.path / "bin" / "kubectl"
        self.site_log = self.path / "site.log"
        self.ready_file = self.path / "site.json"

    def is_running(self) -> bool:
        """Return True while the site's process runs, even if it is still starting."""
        return bool(find_lock_holder(self.site_lock))

    def read_ready(self) -> ReadySite | None:
        """Return the description of the site, or None unless it has finished starting."""
        with suppress(FileNotFoundError):
            data = json.loads(self.ready_file.read_bytes())
            return ReadySite(SiteForge(**data["forge"]), data["has_queues"], data.get("has_review", False))
        return None

    def write_ready(self, site: ReadySite) -> None:
        write_private(self.ready_file, json.dumps(asdict(site)).encode())
