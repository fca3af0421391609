"""Each kind's stop is recognized at the field that its schema has for it."""

from types import SimpleNamespace

import pytest

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.git.source.checks.stops import only_stops
from gitops_ctl.kube.resources import IOSXE_CONFIG, NETWORK_CONTROLLER, SYNC, TALOS_CLUSTER

FILE = "clusters/object.yaml"


@pytest.mark.parametrize(
    ("resource", "old", "new", "is_stop"),
    [
        (SYNC, {}, {"suspend": True}, True),
        (SYNC, {"suspend": True}, {}, False),
        (NETWORK_CONTROLLER, {}, {"paused": True}, True),
        (IOSXE_CONFIG, {"driftPolicy": "revert"}, {"driftPolicy": "pause"}, True),
        (TALOS_CLUSTER, {"cni": {}}, {"cni": {"operation": {"cancel": True}}}, True),
        (TALOS_CLUSTER, {"cni": {}}, {"cni": {"operation": {"cancel": True, "breakLock": True}}}, False),
    ],
)
def test_only_a_pause_or_cancel_is_a_stop(resource, old, new, is_stop):
    name = ObjectId(resource.gvk.group, resource.gvk.kind, "site", "north")
    base, head = (SimpleNamespace(by_id={name: SimpleNamespace(tree={"spec": spec}, file=FILE)}) for spec in (old, new))
    assert only_stops(base, head, [name], [FILE]) is is_stop
