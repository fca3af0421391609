"""Finds which device products, such as `iosxe`, a Network as Code project has data for, and the inputs of each."""

import re
from contextlib import suppress
from dataclasses import replace

from gitops_ctl.documents.files.nac_data import KIND_BY_PRODUCT
from gitops_ctl.documents.nac.files import ProjectFiles, read_text
from gitops_ctl.documents.nac.loader import YamlLoader
from gitops_ctl.documents.nac.model import NacError
from gitops_ctl.documents.nac.terraform import ProjectInputs, find_inputs, read_module_blocks


def list_device_inputs(files: ProjectFiles, root: str) -> dict[str, ProjectInputs]:
    """Return the data files and settings of the project at `root` for every device product, such as `iosxe`.

    A product without a Terraform module block of its own gets the files of another block, or else those found under
    `root`.

    Raises:
        NacError: there is no data, or a module block is not valid.
    """
    blocks = read_module_blocks(files, root, tuple(KIND_BY_PRODUCT))
    other = next(iter(blocks.values()), None) or find_inputs(files, root)
    other = replace(
        other, version="", is_unpinned=False, allows_newer=False, managed_devices=(), managed_device_groups=()
    )
    return {product: blocks.get(product, other) for product in KIND_BY_PRODUCT}


def find_device_inputs(files: ProjectFiles, root: str) -> dict[str, ProjectInputs]:
    """Return the data files and settings for each device product, such as `iosxe`, that the project has data for.

    If it has none, the result has the first known product.
    """
    inputs = list_device_inputs(files, root)
    first, *later = inputs
    found = [product for product in later if _has_product(files, inputs[product], product)]
    if not found or _has_product(files, inputs[first], first):
        found.insert(0, first)
    return {product: inputs[product] for product in found}


def _has_product(files: ProjectFiles, inputs: ProjectInputs, product: str) -> bool:
    """Return True if the data has the product as a top-level key, or if a data file cannot be read.

    Resolving then reports that file, and removes no device.
    """
    if inputs.model is not None and inputs.model.find_child(product) is not None:
        return True
    key = re.compile(rf"""{product}["']?\s*:""")
    for path in inputs.data_files:
        with suppress(NacError):
            text = read_text(files, path)
            if not key.search(text):
                continue
            documents = YamlLoader(path, []).load_documents(text)
            if not any(document.find_child(product) for document in documents):
                continue
        return True
    return False
