"""The registry of adapters.

The manager reads descriptors only. A factory imports its product's code when it is called, which only a worker and the
document checks do. `gitops_ctl.network_controllers.installed_adapters` lists the adapters of this build.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from typing import TYPE_CHECKING

from gitops_ctl.network_controllers.adapters.descriptor import Descriptor

if TYPE_CHECKING:
    from gitops_ctl.network_controllers.adapters.base import Adapter

__all__ = ["AdapterRegistry", "Descriptor", "Registration"]


@dataclass(frozen=True, slots=True)
class Registration:
    """An adapter's descriptor and factory. The factory opens no connection and starts no task."""

    descriptor: Descriptor
    factory: Callable[[], Adapter]


class AdapterRegistry:
    """An immutable set of adapters. A repeated type or format raises ValueError."""

    def __init__(self, registrations: Iterable[Registration] = ()) -> None:
        self._by_type: dict[str, Registration] = {}
        for registration in registrations:
            descriptor = registration.descriptor
            if descriptor.type in self._by_type or self.find_by_format(descriptor.format):
                raise ValueError(f"adapter {descriptor.type!r} repeats a registered type or format")
            self._by_type[descriptor.type] = registration

    def __iter__(self) -> Iterator[Registration]:
        return iter(self._by_type.values())

    def find(self, controller_type: str) -> Registration | None:
        return self._by_type.get(controller_type)

    def find_by_format(self, model_format: str) -> Registration | None:
        return next((item for item in self if item.descriptor.format == model_format), None)
