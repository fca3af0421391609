"""Descriptors, options and stored objects for tests of the manager's side of network controllers."""

from dataclasses import replace
from typing import Any

from gitops_ctl.network_controllers.adapters.descriptor import Descriptor
from gitops_ctl.network_controllers.options import NetworkOptions
from gitops_ctl.network_controllers.roles import ADOPTION_ROLE
from tests.support.api.documents import MOMENT
from tests.support.api.network_controllers import a_controller

WRITER = Descriptor(
    type="demo",
    display_name="Demo",
    format="netascode-demo",
    stripe="demo",
    model_versions=("1",),
    sections=("wireless", "sites"),
    apply_sections=("sites",),
)
READER = replace(WRITER, type="reader", format="netascode-reader", apply_sections=(), worker_role=ADOPTION_ROLE)
DESCRIPTORS = {descriptor.type: descriptor for descriptor in (WRITER, READER)}
OPTIONS = NetworkOptions(namespaces=frozenset({"team-a"}), worker_image="gitops-ctl:test")


def a_stored_controller(name: str = "campus", *, created: str = MOMENT, **spec: Any) -> dict[str, Any]:
    """A NetworkController with the metadata that the API server adds."""
    obj = a_controller(name, **spec)
    obj["metadata"] |= {"uid": f"uid-{name}", "generation": 1, "creationTimestamp": created}
    return obj
