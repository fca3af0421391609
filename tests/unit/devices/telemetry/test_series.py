"""From a spec to requests, and from a gNMI notification to series."""

import json

import pytest
from prometheus_client.parser import text_string_to_metric_families

from gitops_ctl.api.proto.gnmi.gnmi import gnmi_pb2
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.access.gnmi.model import PathElement, parse_path
from gitops_ctl.devices.access.gnmi.samples import list_samples
from gitops_ctl.devices.telemetry.requests import plan_requests
from gitops_ctl.devices.telemetry.series import SeriesStore
from tests.support.api.telemetry import COUNTERS, build_telemetry


def notify(path, value):
    elements = [gnmi_pb2.PathElem(name=item.name, key=dict(item.keys)) for item in parse_path(path)]
    typed = (
        value
        if isinstance(value, gnmi_pb2.TypedValue)
        else gnmi_pb2.TypedValue(json_ietf_val=json.dumps(value).encode())
    )
    update = gnmi_pb2.Update(path=gnmi_pb2.Path(elem=elements[1:]), val=typed)
    return list(list_samples(gnmi_pb2.Notification(prefix=gnmi_pb2.Path(elem=elements[:1]), update=[update])))


def scrape(store):
    families = text_string_to_metric_families(store.render().decode())
    return {(item.name, *item.labels.values()): item.value for family in families for item in family.samples}


def serve(*samples):
    store = SeriesStore()
    store.add(store.open("sw"), samples, stale_at_s=1)
    return scrape(store)


def test_the_form_of_a_catalyst_9300_gives_a_series_for_each_number():
    # The form of the reply in the README of https://github.com/jeremycohoe/cisco-ios-xe-mdt.
    state = {"name": "Vlan1", "enabled": True, "ifindex": 53, "oper-status": "UP", "counters": {"in-octets": "3550"}}
    entry = {
        "name": "Vlan1",
        "config": {"mtu": 1500},
        "state": state | {"openconfig-platform-port:hardware-port": "Vlan1"},
    }
    assert serve(*notify("/oc-if:interfaces/interface[name=Vlan1]", entry)) == {
        ("interfaces_interface_state_ifindex", "sw", "Vlan1"): 53,
        ("interfaces_interface_state_counters_in_octets", "sw", "Vlan1"): 3550,
    }


def test_each_kind_of_number_is_read():
    values = (gnmi_pb2.TypedValue(uint_val=2**63), gnmi_pb2.TypedValue(double_val=1.5), "-2.50", 7)
    others = (gnmi_pb2.TypedValue(double_val=float("nan")), True, "1e5", None, [1, 2], "9" * 400)
    assert [item.value for value in (*values, *others) for item in notify("/a/b", value)] == [2**63, 1.5, -2.5, 7]
    with pytest.raises(ValueError, match="JSON"):
        notify("/a/b", gnmi_pb2.TypedValue(json_ietf_val=b"{"))


def test_the_entries_of_a_list_in_a_value_keep_apart():
    processes = [{"pid": 1, "name": "a", "five-seconds": "0.5"}, {"pid": 2, "name": "a", "five-seconds": "1.5"}]
    subinterfaces = [{"index": 0, "state": {"index": 0}}]
    assert serve(*notify("/cpu/usage", {"process": processes}), *notify("/ports/subinterface", subinterfaces)) == {
        ("cpu_usage_process_five_seconds", "sw", "1"): 0.5,
        ("cpu_usage_process_five_seconds", "sw", "2"): 1.5,
        ("ports_subinterface_state_index", "sw", "0"): 0,
    }


def test_a_key_stays_text_and_no_secret_is_served():
    name = 'a"} 1\nup{b="\\'
    secrets = {"community": [{"name": "n0c", "requests": 5}], "password": "1234", "shared-key": 99}
    assert serve(*notify("/a/b", {"entry": [{"name": name, "count": 1}], **secrets})) == {
        ("a_b_entry_count", "sw", name): 1
    }


def test_past_a_limit_new_series_are_dropped_until_old_ones_are_stale():
    store = SeriesStore(limit=2, worker_limit=3)
    first, second = store.open("one"), store.open("two")
    store.add(first, notify("/a/b", {"x": 1, "y": 1, "z": 1}), stale_at_s=10)
    store.add(second, notify("/a/b", {"x": 1, "y": 1}), stale_at_s=10)
    store.add(first, notify("/a/b", {"z": 2, "y": 2}), stale_at_s=20)
    assert scrape(store) == {("a_b_x", "one"): 1, ("a_b_y", "one"): 2, ("a_b_x", "two"): 1}
    assert (first.drops_until_s, second.drops_until_s) == (20, 10)

    store.expire(first, 10)
    store.close(second)
    store.add(first, notify("/a/b", {"z": 3}), stale_at_s=30)
    assert scrape(store) == {("a_b_y", "one"): 2, ("a_b_z", "one"): 3}


@pytest.mark.parametrize(("given", "seconds"), [(30_000_000_000, 30), ("1m30s", 90), (None, 30)])
def test_an_interval_is_nanoseconds_or_a_duration(given, seconds):
    (request,) = plan_requests(build_telemetry({"paths": [COUNTERS], "sampleInterval": given})).values()
    assert request.interval_s == seconds


def test_a_key_may_have_slashes_and_quotes():
    expected = (PathElement("m:a"), PathElement("b", (("name", "Gi1/0/1"), ("id", "]"))))
    assert parse_path("m:a/b[name='Gi1/0/1'][id=\\]]/") == expected


@pytest.mark.parametrize(
    ("subscription", "place"),
    [
        ({"paths": [COUNTERS], "sampleInterval": 30}, "sampleInterval"),
        ({"paths": [COUNTERS], "sampleInterval": "2h"}, "sampleInterval"),
        ({"paths": [COUNTERS], "sampleInterval": "often"}, "sampleInterval"),
        ({"paths": [COUNTERS, "/interfaces//state"]}, "paths/1"),
        ({"paths": ["/interfaces/interface[name=x"]}, "paths/0"),
        ({"paths": ["/Cisco-IOS-XE-native:native/username"]}, "paths/0"),
    ],
)
def test_bad_input_is_refused_at_its_place(subscription, place):
    with pytest.raises(Refused) as refusal:
        plan_requests(build_telemetry(subscription))
    assert refusal.value.subject == f"/spec/subscriptions/0/{place}"
