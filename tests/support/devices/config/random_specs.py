"""Seeded configurations and edits for both platforms, made of the rows of their tables."""

import copy
import re
from dataclasses import replace
from functools import cache

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.devices.config.driver import build_profile
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.selftest.rows.cases import generate_cases
from gitops_ctl.devices.yang.data.leaves import walk_leaves
from gitops_ctl.devices.yang.tables.engine import validate_configuration
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER

RELEASES = {"XE": "17.18", "XR": ""}
# Most of these share a branch of the YANG tree with another.
KEYS = {
    "XE": ("arp", "dhcp", "prefix_lists", "ipv6_prefix_lists", "stackwise_virtual", "ntp", "vlan", "banner"),
    "XR": ("tacacs_server", "radius_server", "usernames", "routing_sets", "route_policies", "hostname", "cdp"),
}
PORTS = {"ethernets": [{"type": "GigabitEthernet", "id": "1/0/1", "description": "a"}]}


def build_spec(name, configuration, *, driver="XE", secrets=None):
    return DeclaredSpec(
        id=ObjectId("", "Config", "net", name),
        device=name,
        file=name,
        configuration=configuration,
        secrets=secrets or {},
        settings={"driftPolicy": "revert"},
        declared_profile={"release": RELEASES[driver]},
        driver=driver,
    )


def is_valid(spec):
    found = validate_configuration(spec.configuration, spec.profile, secret_pointers=spec.secrets)
    return not any(item.severity == "error" for item in found)


def vary(value, rng):
    if isinstance(value, dict):
        return {key: vary(item, rng) for key, item in value.items()}
    if isinstance(value, list):
        return [vary(item, rng) for item in value]
    if not isinstance(value, str) or rng.random() > 0.25:
        return value
    return "false" if value == "true" else re.sub(r"\d+$", lambda number: str(int(number[0]) + 1), value)


def merge(old, new, rng):
    if isinstance(old, dict) and isinstance(new, dict):
        return old | {key: merge(old.get(key), item, rng) for key, item in new.items()}
    if isinstance(old, list) and isinstance(new, list) and old and new:
        return new + old if rng.random() < 0.4 else [merge(old[0], new[0], rng), *old[1:]]
    return new


@cache
def list_rows(driver, key):
    # An MST instance has 4,093 VLANs by default, which is slow and shows nothing more.
    cases = generate_cases(key, lambda _: {}, build_profile(driver, RELEASES[driver]))
    return [case.build_configuration() for case in cases if not case.problem and "mst_" not in case.name]


def add_rows(spec, keys, count, rng):
    """Return the spec with more rows. Now and then one of them is invalid."""
    for rows in filter(None, (list_rows(spec.driver, key) for key in rng.choices(keys, k=count))):
        larger = replace(spec, configuration=merge(spec.configuration, vary(rng.choice(rows), rng), rng))
        spec = larger if is_valid(larger) or rng.random() < 0.05 else spec
    return spec


def edit(spec, keys, rng):
    configuration = copy.deepcopy(spec.configuration)
    if configuration and rng.random() < 0.2:
        del configuration[rng.choice(list(configuration))]
    elif configuration and rng.random() < 0.3:
        key = rng.choice(list(configuration))
        configuration[key] = vary(configuration[key], rng)
    return add_rows(replace(spec, configuration=configuration), keys, rng.randrange(3), rng)


def move_to_secret(spec, rng):
    configuration = copy.deepcopy(spec.configuration)
    leaves = [leaf for leaf in walk_leaves(configuration) if leaf.pointer.rpartition("/")[2] in leaf.parent]
    if not leaves or rng.random() < 0.7:
        return spec
    leaf = rng.choice(leaves)
    leaf.parent[leaf.pointer.rpartition("/")[2]] = SECRET_PLACEHOLDER
    return replace(spec, configuration=configuration, secrets={leaf.pointer: f"secrets/{rng.choice('ab')}"})
