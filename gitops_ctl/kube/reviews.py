"""Ask the API server who a client is, and what an account may do. A review stores nothing."""

from collections.abc import Sequence

from gitops_ctl.api.names import MANAGER_ACCOUNT
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.kube.client import KubeClient


async def fetch_user_info(client: KubeClient) -> JsonObject:
    """Return the user name, groups and extra fields of the client's credential.

    Raises:
        Unauthenticated: the API server rejects it.
    """
    review: JsonObject = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
    reply = await client.create("/apis/authentication.k8s.io/v1/selfsubjectreviews", review)
    return get_object(reply, "status", "userInfo")


async def is_allowed(client: KubeClient, *, user: str, action: JsonObject, groups: Sequence[str] = ()) -> bool:
    """Return True if `user` may do `action`, the `resourceAttributes` of a SubjectAccessReview.

    Raises:
        Forbidden: the client may not ask.
    """
    spec: JsonObject = {"user": user, "groups": list(groups), "resourceAttributes": action}
    review: JsonObject = {"apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview", "spec": spec}
    reply = await client.create("/apis/authorization.k8s.io/v1/subjectaccessreviews", review)
    return get_object(reply, "status").get("allowed") is True


async def may_manager(client: KubeClient, action: JsonObject, *, system_namespace: str) -> bool:
    """Return True if the manager that runs in `system_namespace` may do `action`."""
    return await is_allowed(client, user=f"system:serviceaccount:{system_namespace}:{MANAGER_ACCOUNT}", action=action)


async def is_allowed_as(client: KubeClient, *, account: str, action: JsonObject) -> bool:
    """Return True if the user `account`, whom the client may impersonate, may do `action`."""
    spec: JsonObject = {"resourceAttributes": action}
    review: JsonObject = {"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview", "spec": spec}
    reply = await client.create("/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", review, account=account)
    return get_object(reply, "status").get("allowed") is True
