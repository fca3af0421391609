"""Reads the worker's ServiceAccount and Pod from the API server's view of its token.

The token is bound to the Pod, so no environment variable can make one Pod impersonate another.
"""

from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.reviews import fetch_user_info

_POD_EXTRA_PREFIX: Final = "authentication.kubernetes.io/pod-"


@dataclass(frozen=True, slots=True)
class WorkerIdentity:
    """The username of the worker's ServiceAccount, and its Pod."""

    username: str
    pod_name: str
    pod_uid: str


class TokenWithoutPod(BlockedError):
    """The token is not bound to a Pod, so the manager would ignore this worker's reports."""

    code = ErrorCode.WORKER_WITHOUT_POD


async def fetch_identity(client: KubeClient) -> WorkerIdentity:
    """Return the identity of the client's token, from a SelfSubjectReview.

    Raises:
        TokenWithoutPod: the token is not bound to a Pod.
        GitopsError: the request failed.
    """
    user = await fetch_user_info(client)
    identity = WorkerIdentity(get_str(user, "username"), _get_pod_extra(user, "name"), _get_pod_extra(user, "uid"))
    if not identity.pod_name or not identity.pod_uid:
        raise TokenWithoutPod(f"the token of {identity.username or 'this worker'} is not bound to a Pod")
    return identity


def _get_pod_extra(user: JsonObject, field_name: str) -> str:
    values = get_list(get_object(user, "extra"), f"{_POD_EXTRA_PREFIX}{field_name}")
    return values[0] if values and isinstance(values[0], str) else ""
