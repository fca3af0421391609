"""What the chart value `shards` adds."""

from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.app.sharding.leases import FLEET_LEASE, format_replica_lease, format_shard_lease
from gitops_ctl.app.sharding.plan import MAX_SHARDS
from tests.support.cluster.rbac import Permission, rights_of
from tools.render_install import chart_objects


def list_arguments(objects):
    deployment = next(obj for obj in objects if obj["kind"] == "Deployment")
    return deployment["spec"]["template"]["spec"]["containers"][0]["args"]


def test_shards_add_one_option_and_access_to_exactly_their_leases():
    plain, sharded = chart_objects(), chart_objects({"shards": MAX_SHARDS, "replicas": 3})
    renewed = [FLEET_LEASE, *map(format_replica_lease, range(MAX_SHARDS))]
    needs = [
        ("list", ""),
        *((verb, name) for verb in ("get", "update") for name in renewed),
        *(("update", format_shard_lease(shard)) for shard in range(MAX_SHARDS)),
    ]
    assert rights_of(sharded) ^ rights_of(plain) == {
        Permission(verb, "coordination.k8s.io", "leases", name, SYSTEM_NAMESPACE) for verb, name in needs
    }
    assert set(list_arguments(sharded)) ^ set(list_arguments(plain)) == {f"--shards={MAX_SHARDS}"}
