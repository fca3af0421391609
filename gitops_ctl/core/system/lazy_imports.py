"""Lets a short command load each module only when it uses a name from it. Python 3.15 can do that (PEP 810)."""

import sys

_EAGER_IMPORTERS = "gitops_ctl.api.proto."
"""Generated modules import each other only to register their messages."""
_EAGER_LIBRARY = "aiohttp"
"""It must be loaded inside `defer_system_cas`."""


def make_imports_lazy() -> None:
    """Make the later imports of our modules lazy, if this Python can. Libraries import as their authors tested them."""
    if sys.version_info >= (3, 15):
        sys.set_lazy_imports_filter(_is_lazy)
        sys.set_lazy_imports("all")


def _is_lazy(importer: str | None, imported: str, _names: tuple[str, ...] | None) -> bool:
    if importer is None:  # code outside a module, such as a compiled template
        return False
    is_ours = importer.startswith("gitops_ctl.") and not importer.startswith(_EAGER_IMPORTERS)
    return is_ours and imported != _EAGER_LIBRARY
