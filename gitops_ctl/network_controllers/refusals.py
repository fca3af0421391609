"""Carries a controller's own words about a failure from its worker to the person who asks for them.

They may quote the request, so neither status nor a log has them. The command sends a new public key as a request to
reconcile, and the worker puts the words into `status.sealedRefusals`, encrypted to that key.
"""

import base64
from collections.abc import Sequence
from contextlib import suppress
from typing import Final

import msgspec
import pyrage

from gitops_ctl.api.names import REQUEST_WITHOUT_RETRY
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.reconcile_requests import request_comparisons
from gitops_ctl.kube.resources import NETWORK_CONTROLLER_CONFIG

REQUEST_FOR_REFUSALS: Final = f"{REQUEST_WITHOUT_RETRY}refusals-"
"""The prefix of such a request. The public key follows."""
ANSWER_WAIT_S: Final = 60.0
_POLL_S: Final = 0.5


class Refusal(msgspec.Struct, frozen=True):
    """What a controller said about one failed operation.

    Attributes:
        operation: such as `Update device_variables EDGE-1`.
        message: what status says about it.
        text: the controller's words with the secrets masked; empty if the worker does not have them.
    """

    operation: str
    message: str
    text: str


def seal_refusals(refusals: Sequence[Refusal], request: str) -> str:
    """Return the refusals encrypted to the key in a request, or an empty string if it has no valid key."""
    try:
        recipient = pyrage.x25519.Recipient.from_str(request.removeprefix(REQUEST_FOR_REFUSALS))
    except pyrage.RecipientError:
        return ""
    return base64.b64encode(pyrage.encrypt(msgspec.json.encode(refusals), [recipient])).decode()


async def fetch_refusals(client: KubeClient, namespace: str, name: str) -> list[Refusal]:
    """Ask the worker of a NetworkControllerConfig what the controller said about each failure. Nothing is sent again.

    Raises:
        NotFound: there is no such config.
        Refused: the worker did not answer in time.
    """
    path = NETWORK_CONTROLLER_CONFIG.path(namespace, name)
    identity = pyrage.x25519.Identity.generate()
    await request_comparisons(client, [path], f"{REQUEST_FOR_REFUSALS}{identity.to_public()}")

    deadline_s = client.clock.boot_s() + ANSWER_WAIT_S
    while client.clock.boot_s() < deadline_s:
        sealed = get_str(await client.get(path), "status", "sealedRefusals")
        with suppress(pyrage.DecryptError, ValueError):  # no answer yet, or one to an earlier request
            return msgspec.json.decode(pyrage.decrypt(base64.b64decode(sealed), [identity]), type=list[Refusal])
        await client.clock.sleep(_POLL_S)
    message = f"the worker of NetworkControllerConfig {namespace}/{name} has not answered within a minute"
    hint = f"`gitops-ctl explain nccfg/{name} -n {namespace}` shows whether it is paused or its spec is refused"
    raise Refused(message, code=ErrorCode.USAGE, hint=hint)
