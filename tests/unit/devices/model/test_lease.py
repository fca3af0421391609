"""The one rule by which the manager and both workers decide that a hold on the mutation Lease has expired."""

import pytest

from gitops_ctl.devices.model.lease import is_expired
from tests.support.devices.model.objects import NOW, before


@pytest.mark.parametrize(
    ("holder", "expires"),
    [
        ("device-write/uid-1", True),
        ("app-write/gitops_1/Install", True),
        ("software-upgrade/uid-1", False),
        ("worker-rotation", False),
        ("another-program", False),
    ],
)
def test_only_a_write_or_an_application_step_expires_and_only_after_its_duration(holder, expires):
    def held(renewed):
        return {"spec": {"holderIdentity": holder, "leaseDurationSeconds": 60, "renewTime": renewed}}

    assert is_expired(held(before(60)), now=NOW) is expires
    assert not is_expired(held(before(59)), now=NOW)
    assert not is_expired(held(None), now=NOW)
