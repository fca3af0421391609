"""The controller's access to a forge, for the commands that look at the forge as the controller does."""

from dataclasses import dataclass, field

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.http import HttpClient
from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.address import ForgeAddress
from gitops_ctl.git.forge.credentials import read_forge_token
from gitops_ctl.git.forge.github_app import GithubAppTokens
from gitops_ctl.git.forge.registry import build_adapter, build_rest_client
from gitops_ctl.git.forge.rest import RestClient
from gitops_ctl.git.forge.settings.readers import SettingsReader, build_settings_reader
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.reviews import may_manager


@dataclass(frozen=True, slots=True)
class ForgeAccess:
    """A project, with the token and the CA bundle for it. `is_stored` tells that the token is the GitSource's own."""

    address: ForgeAddress
    token: str = field(repr=False)
    ca: bytes | None
    is_stored: bool

    def build_reader(self, http: HttpClient) -> SettingsReader:
        return build_settings_reader(self.address, token=self.token, http=http, ca=self.ca)

    def build_rest_client(self, http: HttpClient) -> RestClient:
        address = self.address
        return build_rest_client(address.provider, base_url=address.base_url, token=self.token, http=http, ca=self.ca)

    def build_adapter(self, http: HttpClient, clock: Clock) -> ForgeAdapter:
        address = self.address
        return build_adapter(
            address.provider,
            base_url=address.base_url,
            project=address.project,
            token=self.token,
            http=http,
            clock=clock,
            ca=self.ca,
        )


def find_connected_address(source: GitSource) -> ForgeAddress | None:
    """Return the project whose API a GitSource has a token for, or None."""
    forge = source.spec.forge
    if forge is None or forge.provider == "plain" or forge.credentials_secret_ref is None:
        return None
    return ForgeAddress.from_spec(forge)


async def read_stored_token(client: KubeClient, source: GitSource, *, http: HttpClient, system_namespace: str) -> str:
    """Return the forge token of a connected GitSource.

    Raises:
        BlockedError: the manager may not read it. Otherwise whoever edits a GitSource could have an administrator's
            command send any Secret to a host of their choice.
    """
    assert source.spec.forge is not None
    assert source.spec.forge.credentials_secret_ref is not None
    name = source.spec.forge.credentials_secret_ref.name
    action = {"namespace": source.metadata.namespace, "verb": "get", "resource": "secrets", "name": name}
    if not await may_manager(client, action, system_namespace=system_namespace):
        hint = "run `gitops-ctl forge connect --token-file FILE`, or list it under the tenant's `secrets` in the chart"
        raise BlockedError(f"the manager may not read the Secret {name}", code=ErrorCode.CREDENTIALS_MISSING, hint=hint)
    return await read_forge_token(client, source=source, apps=GithubAppTokens(http, client.clock))
