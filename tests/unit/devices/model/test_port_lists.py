import json
from datetime import UTC, datetime, timedelta

from gitops_ctl.api.cisco.device_status import LearnedVlansSample
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.port_lists import (
    encode_learned_vlans,
    expand_port_ranges,
    format_port_ranges,
    read_learned_vlans,
)

NOON = datetime(2026, 11, 30, 12, 40, tzinfo=UTC)


def take_sample(previous, learned, *, hours=0, links=()):
    now = NOON + timedelta(hours=hours)
    return {
        "observedAt": to_rfc3339(now),
        "learnedVlans": encode_learned_vlans(previous, learned, links=links, now=now),
    }


def test_ports_are_stored_as_ranges():
    ports = ["Gi1/0/1", "Gi1/0/2", "Gi1/0/3", "Gi1/0/10", "Gi2/0/1", "Port-channel7"]
    assert format_port_ranges([*ports, "Gi1/0/4.10", "CPU"]) == ["Gi1/0/1-3,10", "Gi2/0/1", "Port-channel7"]
    assert list(expand_port_ranges(format_port_ranges(ports))) == ports


def test_the_desks_of_a_stack_take_one_entry():
    desks = {f"GigabitEthernet{member}/0/{port}": {10, 20} for member in (1, 2) for port in range(1, 49)}
    (entry,) = take_sample({}, desks)["learnedVlans"]
    assert entry == {"vlans": "10,20", "ports": ["Gi1/0/1-48", "Gi2/0/1-48"], "lastSeen": "2026-11-30T12:00:00Z"}
    LearnedVlansSample.model_validate_json(json.dumps(entry))


def test_a_vlan_is_kept_for_a_day_after_its_last_address():
    sample = take_sample({}, {"GigabitEthernet1/0/1": {10, 30}})
    sample = take_sample(sample, {"GigabitEthernet1/0/1": {10}}, hours=24)
    assert read_learned_vlans(sample) == {"Gi1/0/1": {10, 30}}
    sample = take_sample(sample, {}, hours=25)
    assert read_learned_vlans(sample) == {"Gi1/0/1": {10}}
    assert take_sample(sample, {}, hours=49)["learnedVlans"] == []


def test_what_a_worker_without_this_field_leaves_behind_expires_too():
    sample = take_sample({}, {"Gi1/0/1": {10}})
    assert not read_learned_vlans(sample | {"observedAt": to_rfc3339(NOON + timedelta(days=2))})


def test_a_port_that_leads_to_a_switch_loses_its_earlier_hosts_too():
    sample = take_sample({}, {"Gi1/0/1": {10}, "Gi1/0/2": {10}})
    sample = take_sample(sample, {"Gi1/0/1": {20}}, links=["GigabitEthernet1/0/1"])
    assert read_learned_vlans(sample) == {"Gi1/0/2": {10}}
