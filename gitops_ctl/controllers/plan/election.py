"""Elect the one NetworkController of a namespace that may run a worker for an endpoint."""

from collections.abc import Iterable

from gitops_ctl.controllers.model import normalize_endpoint
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str


def rank_claimants(controller: JsonObject, controllers: Iterable[JsonObject]) -> list[JsonObject]:
    """Return the objects with the namespace and the exact endpoint of `controller`, the owner first.

    An object competes until it is gone, even if it is paused, invalid or being deleted.
    """
    claimants = (other for other in controllers if _get_claim(other) == _get_claim(controller))
    return sorted(
        claimants, key=lambda obj: [get_str(obj, "metadata", name) for name in ("creationTimestamp", "name", "uid")]
    )


def find_lookalikes(controller: JsonObject, controllers: Iterable[JsonObject]) -> list[NamespacedName]:
    """Return the objects that the election ignores although they probably name the same endpoint."""
    address = normalize_endpoint(get_str(controller, "spec", "endpoint"))
    return sorted(
        NamespacedName.from_object(other)
        for other in controllers
        if address is not None
        and _get_claim(other) != _get_claim(controller)
        and normalize_endpoint(get_str(other, "spec", "endpoint")) == address
    )


def _get_claim(obj: JsonObject) -> tuple[str, str]:
    return get_str(obj, "metadata", "namespace"), get_str(obj, "spec", "endpoint")
