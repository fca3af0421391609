"""The rule that `upgrade` adds, and which edits `upgrade --approve` merges."""

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.documents.single_upgrade import ROLLOUT
from gitops_ctl.trust.policy.editing import add_person
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.policy.public_keys import NamedKey
from gitops_ctl.trust.policy.template import render_initial_policy
from gitops_ctl.workflows.forge.policy import add_forge_key
from gitops_ctl.workflows.upgrade.proposals import is_upgrade_edit
from gitops_ctl.workflows.upgrade.rule import add_upgrade_rule, build_missing_rule

FILE = "clusters/network/upgrades/up.yaml"
PLAN = b"apiVersion: ops.cisco.vk/v1alpha1\nkind: IOSXESoftwareRollout\nmetadata: {name: up}\nspec:\n  plan: {}\n"
DEVICE = b"apiVersion: cisco.vk/v1alpha1\nkind: CiscoDevice\nspec: {address: a}\nmetadata:\n  name: s1\n"
CONFIG = b"apiVersion: config.cisco.vk/v1alpha1\nkind: IOSXEConfig\nmetadata: {name: s1}\n"


def make_key():
    return {
        "ssh": Ed25519PrivateKey.generate().public_key().public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH).decode()
    }


@pytest.mark.parametrize(("names", "is_distinct"), [(["author"], False), (["author", "colleague"], True)])
def test_only_a_sole_person_approves_their_own_plan(names, is_distinct):
    people = [(NamedKey(name, ""), make_key()) for name in names]
    old = add_forge_key(render_initial_policy(people, policy_path=POLICY_PATH).encode(), make_key())
    before = load_policy(old, path=POLICY_PATH)
    new = add_upgrade_rule(old, before, build_missing_rule(before, path=FILE))

    after = load_policy(new, path=POLICY_PATH)
    assert after.find_rule(path=FILE, verb="approve", kind=ROLLOUT).is_distinct("approve") is is_distinct
    assert after.merges.allow_verbs == {"approve"}
    assert build_missing_rule(after, path=FILE) is None
    assert is_upgrade_edit(POLICY_PATH, old, new, policy_path=POLICY_PATH)
    assert not is_upgrade_edit(POLICY_PATH, old, add_person(new, "third", keys=[make_key()]), policy_path=POLICY_PATH)


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        (b"", PLAN, True),
        (PLAN, b"", True),
        (DEVICE, DEVICE + b"  labels: {operations.cisco.vk/image-family: cat9k}\n", True),
        (DEVICE, DEVICE.replace(b"address: a", b"address: b"), False),
        (DEVICE, b"", False),
        (CONFIG, b"", False),
        (b"", PLAN + b"---\n" + CONFIG, False),
        (PLAN, PLAN + b"  recovery: {}\n", False),
        (b"iosxe: {}\n", b"iosxe: {devices: []}\n", False),
        (b"", b"#!/bin/sh\n", False),
    ],
)
def test_any_other_edit_needs_an_ordinary_review(old, new, expected):
    assert is_upgrade_edit(FILE, old, new, policy_path=POLICY_PATH) is expected
