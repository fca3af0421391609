"""Keeps the own configuration of each device of a large fleet as bytes until that device is resolved.

All data files are read before the first device is resolved. As nodes, those of a large switch take 2 MiB.
Packing costs CPU, so only a process with a limit on its memory does it, as the manager's checks have.
"""

import marshal
import resource
from typing import Any, Final

from gitops_ctl.documents.nac.model import Node, Origin

_UNPACKED_FILES: Final = 20
_MIN_FILE_BYTES: Final = 16 * 1024


class PackedNode(Node):
    """A mapping or a list as it was loaded from a data file. Each read of `value` builds its nodes anew."""

    __slots__ = ("_packed",)

    @property
    def value(self) -> Any:
        return self.copy_to_layer(self.layer).value

    @value.setter
    def value(self, value: Any) -> None:
        self._packed = marshal.dumps(_pack(value))

    def copy_to_layer(self, layer: str) -> Node:
        packed = marshal.loads(self._packed)  # noqa: S302 - this process wrote it
        return Node(_unpack(packed, self.origin.file, layer), self.origin, layer)


def pack_devices(documents: list[Node], product: str, *, file_bytes: int, earlier_files: int) -> None:
    """Pack the sections of each device's configuration in the documents of a file, if it is one of many large ones."""
    if file_bytes < _MIN_FILE_BYTES or earlier_files < _UNPACKED_FILES or not _has_memory_limit():
        return
    for document in documents:
        top = document.find_child(product)
        devices = top.find_child("devices") if top else None
        if devices and type(devices.value) is list:
            for device in devices.value:
                _pack_sections(device.find_child("configuration"))


def _has_memory_limit() -> bool:
    return resource.getrlimit(resource.RLIMIT_AS)[0] != resource.RLIM_INFINITY


def _pack_sections(configuration: Node | None) -> None:
    if configuration is None or type(configuration.value) is not dict:
        return
    for key, section in configuration.value.items():
        if type(section.value) in (dict, list):
            configuration.value[key] = PackedNode(section.value, section.origin)


def is_packed(configuration: Node | None) -> bool:
    """Return True if a `configuration` mapping has a packed section."""
    return configuration is not None and PackedNode in map(type, configuration.value.values())


def _pack(value: Any) -> Any:
    if type(value) is dict:
        return {key: _pack_node(child) for key, child in value.items()}
    return list(map(_pack_node, value)) if type(value) is list else value


def _pack_node(node: Node) -> tuple[Any, ...]:
    return _pack(node.value), node.origin.line, node.origin.column, node.is_block, node.spelling


def _unpack(value: Any, file: str, layer: str) -> Any:
    if type(value) is dict:
        return {key: _unpack_node(child, file, layer) for key, child in value.items()}
    return [_unpack_node(item, file, layer) for item in value] if type(value) is list else value


def _unpack_node(packed: tuple[Any, ...], file: str, layer: str) -> Node:
    value, line, column, is_block, spelling = packed
    return Node(_unpack(value, file, layer), Origin(file, line, column), layer, None, (), is_block, spelling)
