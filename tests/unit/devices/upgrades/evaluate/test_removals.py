"""An approval lists each removal from flash, and accepts it only for the devices that it names."""

from gitops_ctl.core.json_fields import decode_record
from gitops_ctl.devices.model.device import Preflight
from gitops_ctl.devices.model.upgrade import list_accepted_removals
from gitops_ctl.devices.upgrades.evaluate.removals import build_accepted_removals, describe_removals

COPY = "flash:gitops-ctl-0123456789abcdef.bin"
VERSION = "17.15.01.0.1.1"


def test_each_device_gets_what_its_preflight_lists():
    listed = {"access-1": [VERSION, COPY], "access-2": [VERSION], "access-3": []}
    accepted = build_accepted_removals({name: decode_record(Preflight, {"removals": listed[name]}) for name in listed})
    rollout = {"spec": {"approval": {"acceptedRemovals": accepted}}}
    assert {name: list_accepted_removals(rollout, name) for name in listed} == listed

    packages, copy = describe_removals(accepted)
    assert all(word in packages for word in (VERSION, "access-1", "access-2"))
    assert (COPY in copy, "access-2" in copy) == (True, False)
