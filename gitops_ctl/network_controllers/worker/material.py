"""Read and watch the worker's mounted credentials, CA bundle and config secrets, never through the Kubernetes API."""

import ssl
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.tls import build_client_context
from gitops_ctl.network_controllers.adapters.api import ControllerError

POLL_S: Final = 5.0
_CURRENT: Final = "..data"
"""The link that the kubelet swaps to publish a new version of a volume."""


@dataclass(frozen=True, slots=True)
class MaterialPaths:
    """The directories of a worker's volumes. `intent` holds the secrets that configs refer to.

    `ca` holds `ca.crt`, and is None to trust the system's CAs.
    """

    credentials: Path
    ca: Path | None
    intent: Path


def read_secret_file(path: Path) -> str:
    """Return a file's UTF-8 text without a BOM and trailing newlines. Raises OSError or UnicodeDecodeError."""
    return path.read_bytes().decode("utf-8-sig").rstrip("\r\n")


def read_credentials(directory: Path, required: Iterable[str]) -> dict[str, str]:
    """Return the values of the credentials Secret mounted at `directory`, by key, all from one version of it.

    Keys that cannot be read as text are left out.

    Raises:
        ControllerError: InvalidCredentials, if a required key is missing or empty.
    """
    current = (directory / _CURRENT).resolve() if (directory / _CURRENT).exists() else directory
    credentials: dict[str, str] = {}
    for path in current.glob("*"):
        try:
            credentials[path.name] = read_secret_file(path)
        except OSError, UnicodeDecodeError:
            continue  # other keys may hold anything; a required one is reported below
    if missing := [key for key in required if not credentials.get(key)]:
        raise ControllerError(
            "InvalidCredentials", f"the Secret in spec.credentialSecretRef is missing or lacks {' and '.join(missing)}"
        )
    return credentials


def build_tls_context(ca: Path | None, *, verify: bool) -> ssl.SSLContext:
    """Return a client context for TLS 1.2 or newer. `ca.crt` in the directory `ca` replaces the system's CAs.

    Without `verify`, no certificate is checked and `ca` is not read.

    Raises:
        ControllerError: CertificateRefused, if the bundle is missing or has no certificate.
    """
    try:
        context = build_trusting_context((ca / "ca.crt").read_bytes() if ca and verify else None)
    except OSError, ValueError:
        raise ControllerError(
            "CertificateRefused", "the key in spec.tls.caConfigMapRef is missing or holds no PEM certificate"
        ) from None
    if not verify:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    return context


def build_trusting_context(certificates: bytes | None) -> ssl.SSLContext:
    """Return a context that trusts these PEM certificates, or else the system's CAs. Raises OSError or ValueError.

    If none of them is a CA, they are pins: only a server with one of these very certificates is accepted. Its name then
    adds nothing, and a controller's factory certificate seldom has the right one.
    """
    context = build_client_context(certificates)
    if certificates and not context.cert_store_stats()["x509_ca"]:
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        context.check_hostname = False
    return context


class MaterialWatcher:
    """Notices when the mounted credentials, CA or secrets change, from their symlinks and without reading a value."""

    def __init__(self, paths: MaterialPaths, on_change: Callable[[], None], *, clock: Clock) -> None:
        self._links = [path / _CURRENT for path in (paths.credentials, paths.ca, paths.intent) if path]
        self._on_change = on_change
        self._clock = clock
        self._versions = self._read_versions()

    async def run(self) -> None:
        """Poll until cancelled."""
        while True:
            await self._clock.sleep(POLL_S)
            self.poll()

    def poll(self) -> None:
        """Call `on_change` if a volume has changed since the last call."""
        versions = self._read_versions()
        if versions != self._versions:
            self._versions = versions
            self._on_change()

    def _read_versions(self) -> list[Path | None]:
        return [link.readlink() if link.is_symlink() else None for link in self._links]
