"""What the page of a commit shows for one device."""

from gitops_ctl.api.names import ANNOTATION_TAKES_OVER
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.web.commit_changes import CommitChanges


def build_spec(name, annotations):
    data = {"system": {"hostname": name}, "vlan": {"vlans": [{"id": 10}]}}
    spec = {"deviceRef": {"name": name}, "source": {"inline": data}}
    return read_device_spec({"metadata": {"name": name, "annotations": annotations}, "spec": spec})


def test_a_renamed_device_is_compared_with_its_old_name():
    old, new = build_spec("access-1", {}), build_spec("floor-1", {ANNOTATION_TAKES_OVER: "access-1/uid"})
    (shown,) = CommitChanges(ChangedSpecs((), (old,), (new,), frozenset())).show([new])
    assert [line for line in shown.lines if not line.startswith("!")] == ["~ system.hostname: access-1 -> floor-1"]
