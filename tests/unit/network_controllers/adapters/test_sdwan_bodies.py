"""The adapter's request bodies equal those that Cisco's own code builds from the same data.

The vectors are for the projects in `tests/support/network_controllers`, on release 20.15.1: OpenTofu evaluated module 1.4.0, and
the `toBody` functions of provider 0.11.4 encoded the result. An id is `id:<resource type>:<key of the instance>`, and a
secret is its name.
"""

import json
import re
from pathlib import Path

import pytest

from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.network_controllers.adapters.definitions.codec import encode_body
from gitops_ctl.network_controllers.adapters.intent import replace_leaf
from gitops_ctl.network_controllers.adapters.model import Observed
from gitops_ctl.network_controllers.adapters.sdwan.adapter import SdwanAdapter
from gitops_ctl.network_controllers.adapters.sdwan.classic.model import RESOURCES
from gitops_ctl.network_controllers.adapters.sdwan.profiles.model import FEATURES, build_kind_name
from gitops_ctl.network_controllers.adapters.sdwan.profiles.payload import build_payload
from gitops_ctl.network_controllers.adapters.sdwan.values import resolve_values
from tests.support.network_controllers.sdwan import EXAMPLE, POLICY_GROUPS, TEMPLATES

VECTORS = json.loads((Path(__file__).parents[3] / "vectors" / "sdwan_bodies.json").read_text())
CASES = {"sdwan_project": EXAMPLE, "sdwan_templates": TEMPLATES, "sdwan_policy_groups": POLICY_GROUPS}


def format_id(kind, name):
    """The module and the adapter put different prefixes before a name."""
    return f"{build_kind_name(kind)}={re.split('[-/]', name)[-1]}"


def normalize(node):
    """Terraform sorts its sets."""
    if isinstance(node, dict):
        return {name: normalize(child) for name, child in node.items()}
    if isinstance(node, list):
        return (
            sorted(node) if all(isinstance(item, str) and ":" not in item for item in node) else [*map(normalize, node)]
        )
    return (
        re.sub(r"id:sdwan_(\w+):(\S+)", lambda found: format_id(*found.groups()), node)
        if isinstance(node, str)
        else node
    )


@pytest.mark.parametrize("project", CASES)
def test_every_body_equals_that_of_the_module_and_the_provider(project):
    sections = CASES[project].sections
    for pointer, value in CASES[project].secrets.items():
        sections = replace_leaf(sections, parse_pointer(pointer), value.removeprefix("value-of-"))
    bodies = []
    for entry in SdwanAdapter().parse(sections, list(sections)).entries:
        kind = entry.key.kind
        sent = resolve_values(entry.values, {need: Observed(format_id(*need), {}) for need in entry.needs})
        if kind in RESOURCES or kind in FEATURES:
            body = encode_body(RESOURCES[kind], sent) if kind in RESOURCES else build_payload(kind, sent, (20, 15, 1))
            bodies.append((build_kind_name(kind), normalize(body)))
    expected = [(build_kind_name(kind), normalize(body)) for kind, body in VECTORS[project]]

    def sort(items):
        return sorted(items, key=lambda item: json.dumps(item, sort_keys=True))

    assert sort(bodies) == sort(expected)
