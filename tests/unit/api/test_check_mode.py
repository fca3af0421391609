"""A spec without `checks.mode` keeps the digest that 0.6.0 gave it, so that its consents stay valid."""

import pytest

from gitops_ctl.api.base import digest_spec
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfigSpec

WITHOUT_CHECKS = "sha256:ab1282cb1acc9d1629665084d85256e89987f89d79a79662af0452327b774b9e"
WITHOUT_MODE = "sha256:85a3d1507a0098dbc3593d254028900fed84cb71cac747717c3ec279f681644f"


@pytest.mark.parametrize(
    ("members", "digest"),
    [
        ({}, WITHOUT_CHECKS),
        ({"checks": {"ignore": ["Gi1/0/1"]}}, WITHOUT_MODE),
        ({"checks": {"ignore": ["Gi1/0/1"], "mode": "report"}}, WITHOUT_MODE),
    ],
    ids=["no checks", "in Git", "as 0.6.0 stored it"],
)
def test_the_digest_of_a_spec_is_that_of_0_6_0(members, digest):
    spec = {"deviceRef": {"name": "a"}, "source": {"inline": {}}, **members}
    assert digest_spec(IOSXEConfigSpec, {"spec": spec}) == digest
