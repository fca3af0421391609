"""Request ServiceAccount tokens for local processes, which have no kubelet to mount them."""

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.client import KubeClient


async def request_token(
    client: KubeClient, *, account: NamespacedName, lifetime_s: int, bound_to: JsonObject | None = None
) -> str:
    """Request a token for the ServiceAccount `account` that lasts `lifetime_s` seconds, and return it.

    With the object reference `bound_to`, it is valid only while that object exists.

    Raises:
        GitopsError: the server rejects the request.
    """
    binding = {"boundObjectRef": bound_to} if bound_to else {}
    request: JsonObject = {
        "apiVersion": "authentication.k8s.io/v1",
        "kind": "TokenRequest",
        "spec": {"audiences": [], "expirationSeconds": lifetime_s, **binding},
    }
    path = f"/api/v1/namespaces/{account.namespace}/serviceaccounts/{account.name}/token"
    return get_str(await client.create(path, request), "status", "token")
