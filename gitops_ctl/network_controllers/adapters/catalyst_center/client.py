"""The base paths, paging and create, update and delete requests that Catalyst Center's resources share."""

from collections.abc import Collection
from typing import Any, Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.network_controllers.adapters.api import Paging, Request, join_path
from gitops_ctl.network_controllers.adapters.definitions.model import ProviderResource
from gitops_ctl.network_controllers.adapters.definitions.unknown_members import keep_unknown_members
from gitops_ctl.network_controllers.adapters.model import Observed

V1: Final = "/dna/intent/api/v1"
V2: Final = "/dna/intent/api/v2"
PAGING: Final = Paging(items="response", first_offset=1)
"""The paging of most lists, with up to 500 items. Cisco's SDK names the exceptions in its description of `limit`."""
_READ_ONLY: Final = (
    *("id", "instanceUuid", "instanceTenantId", "createTime", "lastUpdateTime"),
    *("inheritedSiteId", "inheritedSiteName", "inheritedSiteNameHierarchy", "inheritedSiteUUID"),
)
"""The members that replies of any kind have, and that are no settings."""


def keep_other_settings(
    resource: ProviderResource, sent: Any, held: Any, *, container: str = "0", read_only: Collection[str] = ()
) -> None:
    """Copy the settings of the object `held` that Cisco's provider does not know into `sent`, its update.

    `container` is the path of `sent` in the request, if it is not the whole body.
    """
    prefixes = (f"{container}.0.", f"{container}.", "response.0.", "response.")
    keep_unknown_members(resource.attributes, sent, held, read_only=(*_READ_ONLY, *read_only), prefixes=prefixes)


def build_change(collection: str, current: Observed | None, body: JsonObject | None, fallback: str = "") -> Request:
    """Return a POST to `collection` if `current` is None, else a PUT to that object or, without `body`, a DELETE.

    `fallback` is the path to which the POST is sent if `collection` answers 404.
    """
    if current is None:
        assert body is not None
        return Request("POST", collection, body, fallback_path=fallback)
    return Request("DELETE" if body is None else "PUT", join_path(collection, current.id), body)
