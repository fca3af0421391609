"""A stand-in for Flux: it deploys Cilium whenever its values change on the main branch."""

from base64 import b64decode
from collections.abc import Callable
from typing import Final

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.lab.demo.cni.repository import VALUES_FILE
from gitops_ctl.lab.demo.cni.scenario import parse_cilium_values
from gitops_ctl.lab.demo.forge import DemoForgeRepository
from gitops_ctl.lab.simulators.target_cluster import deploy_cilium

_POLL_S: Final = 2.0


class ValuesDeployer:
    """Follows the forge, not the controller. So, like Flux, it also deploys a commit that gitops-ctl has rejected."""

    def __init__(self, repository: DemoForgeRepository, target: KubeClient, *, log: Callable[[str], None]) -> None:
        self._repository = repository
        self._target = target
        self._log = log
        self._deployed: bytes | None = None
        self._problem = ""

    async def run(self) -> None:
        """Deploy each change of the values, until cancelled."""
        while True:
            await self.deploy_change()
            await self._target.clock.sleep(_POLL_S)

    async def deploy_change(self) -> None:
        """Deploy the values if they have changed. If they are missing or invalid, Cilium stays as it is."""
        try:
            file = await self._repository.call_forge("GET", f"/contents/{VALUES_FILE}")
            text = b64decode(get_str(file, "content"))
            if text == self._deployed:
                return
            await deploy_cilium(self._target, parse_cilium_values(text))
        except GitopsError as error:
            if error.message != self._problem:
                self._log(f"cannot deploy {VALUES_FILE}, retrying: {error.message}")
            self._problem = error.message
            return
        self._deployed = text
        self._problem = ""
        self._log(f"deployed {VALUES_FILE}")
