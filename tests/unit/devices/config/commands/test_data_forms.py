"""Data that is valid but unusual, or that has no effect."""

import textwrap

import pytest

from gitops_ctl.documents.files.nac_data import is_data_file
from tests.support.devices.config.nac_checkout import DEVICES, PROJECT

pytestmark = pytest.mark.ci

KEPT = PROJECT[DEVICES].replace("!env OPERATOR_SECRET", '(on device)\n              secret_encryption: "9"')


@pytest.mark.parametrize("start", ["", "---\n", "# pasted\n\n", "\ufeff", "defaults: {}\n---\n"])
@pytest.mark.parametrize("line_end", ["\n", "\r\n"])
def test_an_indented_file_is_data(start, line_end):
    text = start + textwrap.indent(PROJECT[DEVICES], "   ")
    assert is_data_file(DEVICES, text.replace("\n", line_end).encode())


@pytest.mark.parametrize("text", ["  kind: Thing\n  iosxe: {}\n", "  spec:\n    iosxe: {}\n", "spec:\n  iosxe: {}\n"])
def test_an_indented_manifest_or_a_nested_key_is_not_data(text):
    assert not is_data_file(DEVICES, text.encode())


def test_check_accepts_an_indented_file(resolved):
    resolved.write({DEVICES: textwrap.indent(PROJECT[DEVICES], "  ")})
    assert resolved.check() == []


def test_a_changed_type_beside_a_secret_on_the_device_is_named_and_not_shown_as_a_write(checkout):
    checkout.write({DEVICES: KEPT})
    checkout.resolve()
    checkout.commit()
    assert checkout.check() == []
    checkout.edit(DEVICES, '"9"', '"8"')
    checkout.resolve()
    assert [found[1:3] for found in checkout.check()] == [("warning", "site/sw1.yaml")]
    (device,) = checkout.run("nac", "diff", "-o", "json").json["devices"]
    assert (device["changes"], ["secret_encryption" in note for note in device["notes"]]) == ([], [True])
    checkout.edit(DEVICES, "(on device)", "!env OPERATOR_SECRET")
    checkout.resolve()
    assert checkout.check() == []
