"""Each stage of a write is a commit, so Cisco's model must allow it with all `must` and `when` rules.

With `-s`, the test of the roles prints its table.
"""

import os
from contextlib import closing
from pathlib import Path
from random import Random

import pytest

from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from tests.support.devices.config.port_roles import (
    PAIRS,
    ROLES,
    SECURED,
    STICKY,
    LearningDatastore,
    build_data,
    build_learned,
)
from tests.support.devices.config.sequenced_lists import KINDS, build_list, generate_lists
from tests.support.devices.config.staged import StagedSwitch
from tools.conformance.apply import JUDGED_PROFILE
from tools.conformance.libyang import LibyangValidator
from tools.conformance.yang_copies import copy_for_libyang, find_platform_modules
from tools.yang.releases import READ_RELEASES, find_release_directories

YANG = Path(os.environ.get("GITOPS_CTL_YANG_RELEASES", "GITOPS_CTL_YANG_RELEASES is not set"))
WITHOUT_STICKY = {
    "key deleted": {"switchport": SECURED},
    "false": {"switchport": SECURED | dict.fromkeys(STICKY, False)},
}


@pytest.fixture(scope="module", params=READ_RELEASES)
def profile(request):
    return Profile(request.param, "C9000")


@pytest.fixture(scope="module")
def validator(profile):
    modules = find_platform_modules(find_release_directories(YANG)[profile.release], profile.platform)
    with closing(LibyangValidator(copy_for_libyang(modules))) as made:
        yield made


def change_role(profile, old, new):
    """Return the configurations after each stage of the change, and of its undo. A secured port has an address."""
    datastore = LearningDatastore(profile)
    switch = StagedSwitch(profile, datastore)
    switch.write(build_data(old))
    datastore.learn()
    written = switch.write(build_data(new))
    datastore.learn()
    return written, switch.undo()


def list_errors(validator, configurations):
    return [error for configuration in configurations if (error := validator.find_error(configuration))]


def test_each_stage_between_two_roles_of_a_port_is_valid(profile, validator):
    cells = {}
    errors = {}
    for old, new in PAIRS:
        written, undone = change_role(profile, ROLES[old], ROLES[new])
        refused = list_errors(validator, written + undone)
        cells[old, new] = f"{len(written)}+{len(undone)}, {len(refused)}"
        errors |= {(old, new): refused} if refused else {}

    print(f"\n{profile}: stages of the write + of its undo, and how many of them the model refuses")
    print("".join(f"{name:18}" for name in ("from \\ to", *ROLES)))
    for old in ROLES:
        print("".join(f"{text:18}" for text in (old, *(cells.get((old, new), "-") for new in ROLES))))
    assert errors == {}


@pytest.mark.parametrize("form", WITHOUT_STICKY)
def test_sticky_learning_is_turned_off_on_a_port_that_has_learned(profile, validator, form):
    written, undone = change_role(profile, {"switchport": SECURED | STICKY}, WITHOUT_STICKY[form])
    assert list_errors(validator, written + undone) == []


@pytest.mark.parametrize("kind", KINDS)
def test_each_stage_of_a_renumbered_list_is_valid(profile, validator, kind):
    for seed in range(8):
        old, new = generate_lists(Random(seed), kind)
        switch = StagedSwitch(profile)
        switch.write(build_list(kind, old))
        assert list_errors(validator, switch.write(build_list(kind, new))) == [], seed


@pytest.mark.parametrize(
    ("switchport", "kept"),
    [
        (SECURED, 0),
        ({key: value for key, value in (SECURED | STICKY).items() if key != "voice_vlan"}, 1),
        (SECURED | STICKY | {"mode": "trunk"}, 0),
        (SECURED | STICKY | {"port_security_maximum": 4}, 2),
    ],
    ids=["no sticky", "no voice VLAN", "trunk", "other maximum"],
)
def test_the_addresses_of_a_phone_and_a_computer_leave_with_what_they_need(netconfd, libyang, switchport, kept):
    switch = StagedSwitch(JUDGED_PROFILE, netconfd)
    switch.write(build_data({"switchport": SECURED | STICKY}))
    computer = "<hw-address>0000.5e00.5301</hw-address><sticky>sticky</sticky>"
    phone = "<hw-address>0000.5e00.5302</hw-address><vlan>vlan</vlan><voice>voice</voice><sticky>sticky</sticky>"
    netconfd.edit(
        build_learned(f"<hw-address-access>{computer}</hw-address-access><hw-address-voice>{phone}</hw-address-voice>")
    )

    written = switch.write(build_data({"switchport": switchport}))
    assert list_errors(libyang, written) == []
    assert len(written[-1].findall(".//{*}hw-address")) == kept
