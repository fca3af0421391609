"""Downloads images over https (without credentials) or sftp (with credentials).

Each attempt resolves the host name again and checks every address with `url_policy`. An attempt never resumes an
earlier one.
"""

import asyncio
import socket
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.url_policy import AddressRules, ImageEndpoint, Resolver, resolve_allowed_addresses
from gitops_ctl.devices.access.credentials import SshEndpoint
from gitops_ctl.devices.access.images.download import MAX_IMAGE_BYTES, ImageDownload
from gitops_ctl.devices.access.images.https import open_https_download
from gitops_ctl.devices.access.images.sftp import open_sftp_download

_RESOLVE_S: Final = 10.0


async def resolve_host(host: str, port: int) -> tuple[str, ...]:
    """Resolve a host name with the system resolver.

    Raises:
        OSError: the name is unknown, or the lookup timed out.
    """
    loop = asyncio.get_running_loop()
    async with asyncio.timeout(_RESOLVE_S):
        infos = await loop.getaddrinfo(host, port, type=socket.SOCK_STREAM)
    return tuple(str(entry[4][0]) for entry in infos)


@dataclass(frozen=True, slots=True)
class ImageSources:
    """Downloads software images from https and sftp servers, with the settings of one worker.

    Attributes:
        rules: the allowed addresses.
        resolve: looks up the addresses of a host name; replaced in tests.
        ca_bundle: PEM that replaces the system's root CAs for https; None keeps them.
        max_bytes: the maximum size of one image.
        ca_file: further CAs for https. It is read at each attempt, and may be missing.
    """

    rules: AddressRules = field(default_factory=AddressRules)
    resolve: Resolver = resolve_host
    ca_bundle: bytes | None = None
    max_bytes: int = MAX_IMAGE_BYTES
    ca_file: Path | None = None

    @asynccontextmanager
    async def download(self, endpoint: ImageEndpoint, login: SshEndpoint | None) -> AsyncIterator[ImageDownload]:
        """Start one download attempt.

        Args:
            endpoint: the parsed URL.
            login: from the Secret; required for sftp and forbidden for https.

        Raises:
            Unavailable: IMAGE_SOURCE_UNREACHABLE: a retry may help.
            BlockedError: IMAGE_SOURCE_REFUSED or IMAGE_ADDRESS_REFUSED: the source or the worker's settings need a fix.
            Refused: IMAGE_CREDENTIAL_INVALID: https has a Secret, or sftp has none.
        """
        if (endpoint.scheme == "sftp") != (login is not None):
            detail = "sftp needs a Secret" if login is None else "https does not take a Secret"
            raise Refused(
                f"invalid Secret for the image source: {detail}",
                code=ErrorCode.IMAGE_CREDENTIAL_INVALID,
                subject=str(endpoint),
            )
        addresses = await resolve_allowed_addresses(endpoint, resolve=self.resolve, rules=self.rules)
        if login is None:
            attempt = open_https_download(
                endpoint, addresses=addresses, max_bytes=self.max_bytes, ca_bundle=self.ca_bundle, ca_file=self.ca_file
            )
        else:
            attempt = open_sftp_download(endpoint, login, addresses=addresses, max_bytes=self.max_bytes)
        async with attempt as download:
            yield download
