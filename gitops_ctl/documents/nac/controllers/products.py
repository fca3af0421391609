"""Detects which products, such as `iosxe`, a Network as Code project has data for, without parsing its YAML."""

import posixpath
import re
from collections.abc import Collection
from contextlib import suppress
from typing import Final

from gitops_ctl.documents.files.nac_data import CONTROLLER_PRODUCTS, KIND_BY_PRODUCT, PRODUCTS
from gitops_ctl.documents.nac.files import ProjectFiles, RecordingFiles, read_text
from gitops_ctl.documents.nac.model import NacError
from gitops_ctl.documents.nac.terraform import find_inputs, guess_root

_KEY: Final = r"""(?:\{\s*)?["']?(\w+)["']?[ \t]*:"""
_TOP_LEVEL_KEY: Final = re.compile(f"^( *){_KEY}", re.MULTILINE)


def list_file_products(files: ProjectFiles, path: str) -> set[str]:
    """Return the products among the top-level keys of a data file; none if it cannot be read."""
    try:
        text = read_text(files, path)
    except NacError:
        return set()
    first = _TOP_LEVEL_KEY.search(text)
    if first is None or not any(product in text for product in PRODUCTS):
        return set()
    return set(re.findall(f"\n{first[1]}{_KEY}", f"\n{text}")).intersection(PRODUCTS)


def list_products(files: ProjectFiles, root: str) -> list[str]:
    """Return the products that the project at `root` has data for, in the order of PRODUCTS."""
    recorded = RecordingFiles(files)
    by_file: dict[str, set[str]] = {}
    products = []
    for product in PRODUCTS:
        with suppress(NacError):  # resolving reports it
            inputs = find_inputs(recorded, root, product=product)
            by_file |= {path: list_file_products(recorded, path) for path in inputs.data_files if path not in by_file}
            is_inline = inputs.model is not None and inputs.model.find_child(product) is not None
            if is_inline or any(product in by_file[path] for path in inputs.data_files):
                products.append(product)
    return products


def select_device_files(files: ProjectFiles, data_files: Collection[str]) -> list[str]:
    """Return those of `data_files` that may hold data for devices, as opposed to network controllers.

    A file with a device product as a top-level key is kept. A file without any product, such as one with only
    `defaults`, is kept unless it or its project has data for controllers alone.
    """
    products = {path: list_file_products(files, path) for path in data_files}
    directories = {posixpath.dirname(path) for path in data_files}
    roots = {
        guess_root(files, path, directories)
        for path, keys in products.items()
        if not keys.isdisjoint(CONTROLLER_PRODUCTS)
    }
    roots = {root for root in roots if KIND_BY_PRODUCT.keys().isdisjoint(list_products(files, root))}
    return [
        path
        for path, keys in products.items()
        if keys & KIND_BY_PRODUCT.keys()
        or not (
            keys or (roots and guess_root(files, path, directories) in roots) or _names_only_controllers(files, path)
        )
    ]


def _names_only_controllers(files: ProjectFiles, path: str) -> bool:
    """Return True for a file such as one with `defaults`, whose products at any depth are all network controllers."""
    try:
        keys = {key for _, key in _TOP_LEVEL_KEY.findall(read_text(files, path))}
    except NacError:
        return False
    return "defaults" in keys and keys.isdisjoint(KIND_BY_PRODUCT) and not keys.isdisjoint(CONTROLLER_PRODUCTS)
