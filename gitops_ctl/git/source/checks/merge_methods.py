"""Ask the forge which merge methods it offers for a GitSource's branch, and whether a merge needs our check."""

from collections.abc import Awaitable, Callable, Collection
from typing import TypeAlias

import structlog

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.core.errors import GitopsError, TransientError
from gitops_ctl.core.http import HttpClient
from gitops_ctl.git.forge.address import ForgeAddress
from gitops_ctl.git.forge.credentials import read_ca_bundle, read_forge_token
from gitops_ctl.git.forge.github_app import GithubAppTokens
from gitops_ctl.git.forge.settings.readers import SettingsReader, build_settings_reader
from gitops_ctl.kube.client import KubeClient

ReadMethods: TypeAlias = Callable[[GitSource], Awaitable[Collection[str]]]

log = structlog.get_logger(__name__)


async def read_methods(source: GitSource, *, client: KubeClient, http: HttpClient, apps: GithubAppTokens) -> set[str]:
    """Return the methods, or none if the forge does not tell. Raises TransientError if it cannot be reached."""
    assert source.spec.forge is not None
    reader = await _open_reader(source, client, http, apps)
    try:
        methods = await reader.read_methods(source.spec.ref.branch or "")
    except TransientError:
        raise
    except GitopsError as error:
        log.warning("merge methods not read", project=source.spec.forge.project, error=error.message)
        return set()
    return {method.value for method in (methods or {}).values()}


async def is_check_required(
    source: GitSource, check: str, *, client: KubeClient, http: HttpClient, apps: GithubAppTokens
) -> bool:
    """Return True if the forge is known to merge into the followed branch only with the status `check`."""
    reader = await _open_reader(source, client, http, apps)
    settings = await reader.read(source.spec.ref.branch or "", check=check)
    return settings.protection.requires_check is True


async def _open_reader(
    source: GitSource, client: KubeClient, http: HttpClient, apps: GithubAppTokens
) -> SettingsReader:
    assert source.spec.forge is not None
    token = await read_forge_token(client, source=source, apps=apps)
    ca = await read_ca_bundle(client, source=source)
    return build_settings_reader(ForgeAddress.from_spec(source.spec.forge), token=token, http=http, ca=ca)
