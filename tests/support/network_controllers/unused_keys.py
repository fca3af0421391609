"""Finds the keys that an adapter records as having no effect."""

from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.network_controllers.adapters.intent import parse_intent, replace_leaf
from gitops_ctl.network_controllers.installed_adapters import ADAPTERS


def parse(product, sections):
    adapter = next(item for item in ADAPTERS if item.descriptor.stripe == product).factory()
    intent = parse_intent(adapter, product, {product: sections}, list(sections), {})
    assert intent.problems == []
    return intent


def list_newly_unused(product, sections, changes):
    """Return the pointers of the keys that have no effect once the value at each pointer of `changes` is set."""
    before = {item.pointer for item in parse(product, sections).unused}
    for pointer, value in changes.items():
        sections = replace_leaf(sections, parse_pointer(pointer), value)
    return {item.pointer for item in parse(product, sections).unused} - before
