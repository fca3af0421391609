"""Reads a controller from the command line, without a worker: its certificate, its release and its objects."""

import socket
import ssl
import tempfile
from collections.abc import AsyncIterator, Mapping
from contextlib import ExitStack, asynccontextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.network_controller import NetworkControllerSpec
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.core.system.linux import memory_file
from gitops_ctl.network_controllers.adapters.base import Adapter, ConfigAdapter
from gitops_ctl.network_controllers.adapters.model import Key, ObserveScope
from gitops_ctl.network_controllers.model import normalize_endpoint
from gitops_ctl.network_controllers.worker.client import ControllerClient, translate_adapter_errors
from gitops_ctl.network_controllers.worker.material import MaterialPaths, build_tls_context, build_trusting_context

_CONNECT_S: Final = 15.0


@dataclass(frozen=True, slots=True)
class ControllerAccess:
    """How a controller is reached.

    Attributes:
        ca: the PEM certificates to trust; empty for the system's.
        login: the keys of the credentials Secret.
        settings: further fields of a NetworkController's spec, such as `connection`.
    """

    endpoint: str
    ca: bytes
    login: Mapping[str, bytes] = field(repr=False)
    settings: JsonObject = field(default_factory=lambda: EMPTY)


def fetch_certificate(endpoint: str) -> bytes:
    """Return the certificate that an endpoint presents, as PEM. It is not verified, and nothing is sent."""
    return ssl.DER_cert_to_PEM_cert(_shake_hands(endpoint, build_tls_context(None, verify=False))).encode()


def find_certificate_fault(endpoint: str, ca: bytes) -> str:
    """Return why a worker that trusts `ca`, or else the system's CAs, would refuse an endpoint; "" if it would not."""
    try:
        _shake_hands(endpoint, build_trusting_context(ca or None))
    except ssl.SSLCertVerificationError as error:
        return error.verify_message.rstrip(".")
    return ""


def _shake_hands(endpoint: str, context: ssl.SSLContext) -> bytes:
    address = normalize_endpoint(endpoint)
    assert address is not None
    host, port, _ = address
    try:
        with (
            socket.create_connection((host, port), _CONNECT_S) as connection,
            context.wrap_socket(connection, server_hostname=host) as tls,
        ):
            return tls.getpeercert(binary_form=True) or b""
    except ssl.SSLCertVerificationError:
        raise
    except OSError as error:
        message = f"no TLS connection can be opened: {error.strerror or 'there is no answer'}"
        hint = f"check the address, and that its port {port} is reachable from here"
        raise Unavailable(message, subject=endpoint, hint=hint) from None


@asynccontextmanager
async def open_client(access: ControllerAccess, adapter: Adapter) -> AsyncIterator[ControllerClient]:
    """Yield the client that a worker would use. It logs in with its first request."""
    required: JsonObject = {"type": "direct", "endpoint": access.endpoint, "credentialSecretRef": {"name": "direct"}}
    spec = parse(NetworkControllerSpec, {**required, **access.settings})
    with ExitStack() as stack:
        # The client reads files. These are links to files in memory, so that no password is written to a disk.
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="gitops-ctl-login-")))
        for name, data in {**access.login, "ca.crt": access.ca}.items():
            (directory / name).symlink_to(stack.enter_context(memory_file(data)))
        paths = MaterialPaths(directory, directory if access.ca else None, directory)
        client = ControllerClient(spec, adapter, paths, clock=SystemClock())
        try:
            yield client
        finally:
            await client.close()


async def read_release(client: ControllerClient, adapter: Adapter) -> str:
    """Log in, and return the controller's release; "" if it does not tell."""
    with translate_adapter_errors("read the release"):
        return (await adapter.probe(client)).controller_version


async def list_objects(client: ControllerClient, adapter: ConfigAdapter) -> list[Key]:
    """Return the controller's objects of every kind that the adapter can create, in the order of its kinds."""
    names = [kind.name for kind in adapter.kinds if "Add" in kind.changes]
    kinds = frozenset(kind.name for kind in adapter.kinds)
    with translate_adapter_errors("list the objects"):
        observed = await adapter.observe(client, ObserveScope(kinds, {}, is_complete=True, owned_kinds=kinds))
    return sorted((key for key in observed if key.kind in names), key=lambda key: (names.index(key.kind), key.name))
