"""The checks that bind a worker to one NetworkController before any adapter code runs.

The Pod's arguments, the immutable bootstrap document and the live object must agree. The generation ties the live spec to
the Pod's volumes: an old Pod exits instead of pairing its credentials or CA with a newer spec.
"""

import asyncio
import enum
from pathlib import Path
from typing import Final

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import NETWORK_CONTROLLER
from gitops_ctl.network_controllers.adapters.registry import AdapterRegistry, Registration
from gitops_ctl.network_controllers.model import (
    MAX_BOOTSTRAP_BYTES,
    WorkerBinding,
    parse_controller_spec,
    render_bootstrap,
)

_READ_TIMEOUT_S: Final = 15.0


class StartFailure(enum.IntEnum):
    """Why a worker did not start. The value is its exit code."""

    BOOTSTRAP_UNREADABLE = 12
    BOOTSTRAP_MISMATCH = 14
    ADAPTER_NOT_REGISTERED = 15
    DESCRIPTOR_MISMATCH = 16
    CONTROLLER_UNREADABLE = 19
    CONTROLLER_MISMATCH = 20


class StartRefusedError(Exception):
    """A start-up check failed. Nothing was sent to the controller."""

    def __init__(self, failure: StartFailure, message: str) -> None:
        super().__init__(message)
        self.failure = failure


def verify_pod(binding: WorkerBinding, *, bootstrap: Path, adapters: AdapterRegistry) -> Registration:
    """Check that the bootstrap file and this image's adapter match the Pod's arguments, and return that adapter.

    `binding` holds the arguments. Only the manager writes the file, so it must equal byte for byte what the manager
    renders.

    Raises:
        StartRefusedError: the file cannot be read, the adapter is missing, or either differs.
    """
    try:
        with bootstrap.open("rb") as stream:
            document = stream.read(MAX_BOOTSTRAP_BYTES)
    except OSError as error:
        message = f"cannot read {bootstrap}: {error.strerror}"
        raise StartRefusedError(StartFailure.BOOTSTRAP_UNREADABLE, message) from error
    if document != render_bootstrap(binding.controller).encode():
        message = f"{bootstrap} does not describe the NetworkController in the arguments"
        raise StartRefusedError(StartFailure.BOOTSTRAP_MISMATCH, message)
    registration = adapters.find(binding.controller.type)
    if registration is None:
        message = f"this image has no adapter of type {binding.controller.type}; use the manager's image"
        raise StartRefusedError(StartFailure.ADAPTER_NOT_REGISTERED, message)
    if registration.descriptor.digest != binding.descriptor_digest:
        message = "the adapter in this image differs from the manager's; use the manager's image"
        raise StartRefusedError(StartFailure.DESCRIPTOR_MISMATCH, message)
    return registration


async def fetch_bound_controller(client: KubeClient, binding: WorkerBinding) -> JsonObject:
    """Read the NetworkController, and return it if it is valid and is the one that the Pod was built for.

    Raises:
        StartRefusedError: it cannot be read, is invalid, or has another UID, type or generation.
    """
    try:
        async with asyncio.timeout(_READ_TIMEOUT_S):
            obj = await client.get(NETWORK_CONTROLLER.path(binding.controller.namespace, binding.controller.name))
    except (GitopsError, TimeoutError) as error:
        message = f"cannot read the NetworkController: {error.message if isinstance(error, GitopsError) else 'timeout'}"
        raise StartRefusedError(StartFailure.CONTROLLER_UNREADABLE, message) from error
    if WorkerBinding.from_object(obj, binding.descriptor_digest) != binding:
        message = "the NetworkController changed after this Pod was created; the manager replaces the Pod"
        raise StartRefusedError(StartFailure.CONTROLLER_MISMATCH, message)
    try:
        parse_controller_spec(obj)
    except GitopsError as error:
        raise StartRefusedError(StartFailure.CONTROLLER_MISMATCH, f"invalid spec: {error.message}") from error
    return obj
