"""Whom the check of a change asks, on a campus that is too large to ask every device."""

from collections import defaultdict

from gitops_ctl.devices.config.worker.network_check.scope import SiteMap, plan_scope


def build_campus():
    """Two cores and three blocks. Each has a management subnet, a pair, ten access switches, and a desk switch."""
    links = defaultdict(set)
    addresses = {"core-a": "10.0.9.1", "core-b": "10.0.9.2"}
    for block in range(3):
        pair = [f"dist-{block}{side}" for side in "ab"]
        access = [f"access-{block}{number}" for number in range(10)]
        cables = [(dist, other) for dist in pair for other in ("core-a", "core-b", *access)]
        for near, far in (*cables, (access[0], f"desk-{block}")):
            links[near].add(far)
            links[far].add(near)
        addresses |= {name: f"10.0.{block}.{host}" for host, name in enumerate((*pair, *access, f"desk-{block}"), 1)}
    return SiteMap(links, addresses)


def plan(device, *, site=None, ignored=frozenset(), is_host_change=False):
    site = site or build_campus()
    return plan_scope(site, device, neighbors=site.links[device], ignored=ignored, is_host_change=is_host_change)


def test_a_distribution_switch_asks_the_switch_behind_an_access_switch():
    assert plan("dist-0a").behind == {"desk-0"}


def test_an_access_switch_asks_one_device_of_each_management_subnet():
    scope = plan("access-05")
    assert (scope.neighbors, scope.behind) == ({"dist-0a", "dist-0b"}, set())
    assert scope.distant == {"access-00", "core-a", "dist-1a", "dist-2a"}
    assert len(scope.unsampled) == 34


def test_a_core_asks_every_block():
    scope = plan("core-a")
    assert (len(scope.neighbors | scope.behind), scope.distant) == (40, set())


def test_what_only_an_ignored_neighbor_leads_to_is_not_asked():
    scope = plan("dist-0a", ignored={"access-00"})
    assert {"access-00", "desk-0"}.isdisjoint(scope.neighbors | scope.behind | scope.distant)


def test_a_change_of_host_ports_asks_only_the_neighbors_and_devices_without_known_cables():
    site = build_campus()
    site.addresses["no-cdp"] = "10.0.0.99"
    scope = plan("access-05", site=site, is_host_change=True)
    assert (scope.neighbors, scope.behind, scope.distant) == ({"dist-0a", "dist-0b"}, set(), {"no-cdp"})
