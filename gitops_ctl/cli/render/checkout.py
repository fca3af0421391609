"""Builds the renderer for a checkout's Syncs, with the user's Helm, Kustomize, download cache and logins."""

import netrc
from contextlib import suppress
from pathlib import Path
from typing import Final

from gitops_ctl.api.fields import SecretRef
from gitops_ctl.core.url_policy import AddressRules
from gitops_ctl.server.programs.cache import get_programs_cache
from gitops_ctl.server.programs.renderers import locate_renderer
from gitops_ctl.sync.render.checkout import CheckoutRenderer
from gitops_ctl.sync.render.remotes import RemoteStore
from gitops_ctl.sync.render.repositories import RepositoryLogin

_ANY_NETWORK: Final = ("0.0.0.0/0", "::/0")
"""A user's own servers may be private. Link-local and metadata addresses stay refused."""


def open_checkout_renderer(root: Path, remotes: RemoteStore | None = None) -> CheckoutRenderer:
    """Return a renderer for the Syncs of the checkout at `root`. It downloads Helm and Kustomize on first use.

    `remotes` caches remote charts and repositories. The default is the user's cache.
    """
    return CheckoutRenderer(root, remotes or open_user_remotes(), locate_renderer)


def open_user_remotes() -> RemoteStore:
    """Return the user's cache of remote charts and repositories. It downloads with the logins in ~/.netrc."""
    directory = get_programs_cache().with_name("remotes")
    return RemoteStore(directory, AddressRules.from_cidrs(_ANY_NETWORK), _find_netrc_login)


def _find_netrc_login(_secret: SecretRef | None, host: str) -> RepositoryLogin:
    """Return the login for a host from ~/.netrc, or an empty one. The `default` entry never counts."""
    with suppress(OSError, netrc.NetrcParseError):
        if entry := netrc.netrc().hosts.get(host.partition(":")[0]):
            return RepositoryLogin(host, entry[0], entry[2] or "")
    return RepositoryLogin()
