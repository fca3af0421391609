"""Render the pages of keys of the adapters that have one."""

from importlib import import_module
from importlib.util import find_spec

from gitops_ctl.api.names import PRODUCT_BY_ADAPTER


def render_controller_keys() -> dict[str, str]:
    """Return each page by its file name. An adapter's renderer is found by name, so that the adapter stays removable."""
    pages = {}
    for adapter in PRODUCT_BY_ADAPTER:
        module = f"{__package__}.{adapter}"
        if find_spec(module):
            pages[f"{adapter.replace('_', '-')}-keys.md"] = import_module(module).render_keys()
    return pages
