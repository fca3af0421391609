"""Adapter descriptors, their digest, and the registry."""

from dataclasses import replace
from typing import Any

import pytest

from gitops_ctl.network_controllers.adapters.registry import AdapterRegistry, Descriptor, Registration
from tests.support.network_controllers.example import ExampleAdapter

DEMO = Descriptor(
    type="demo",
    display_name="Demo <A&B>",
    format="netascode-demo",
    stripe="demo",
    model_versions=("2", "1"),
    sections=("b", "a"),
)


def test_the_digest_is_that_of_gos_encoding_and_covers_the_right_to_apply() -> None:
    assert DEMO.digest == "186bbaa78a3083e9eff7f95561da098203b2e1abf0e6508eca625341fac9e756"
    assert replace(DEMO, apply_sections=("a",)).digest != DEMO.digest


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("type", "Demo"),
        ("type", "demo\n"),
        ("display_name", " Demo"),
        ("format", "demo"),
        ("stripe", "a-b"),
        ("model_versions", ()),
        ("sections", ("a", "a")),
        ("capabilities", ("Health",)),
        ("worker_role", "cluster-admin"),
        ("apply_sections", ("c",)),
    ],
)
def test_an_invalid_descriptor_is_refused(name: str, value: Any) -> None:
    with pytest.raises(ValueError, match=name):
        replace(DEMO, **{name: value})


def test_a_registry_finds_each_adapter_and_refuses_repeats() -> None:
    demo = Registration(DEMO, ExampleAdapter)
    registry = AdapterRegistry([demo])
    assert (registry.find("demo"), registry.find_by_format("netascode-demo"), registry.find("x")) == (demo, demo, None)
    for repeat in (replace(DEMO, type="other"), replace(DEMO, format="netascode-other")):
        with pytest.raises(ValueError, match="repeats"):
            AdapterRegistry([demo, Registration(repeat, ExampleAdapter)])
