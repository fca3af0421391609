"""The fleet benchmark counts what it says."""

import json
from contextlib import closing

from tools.bench.fleet_change import AuditTail, describe_request, is_heartbeat

MANAGER = "system:serviceaccount:gitops-ctl-system:manager"


def format_entry(verb, resource, *, user=MANAGER, namespace="network", code=200, **others):
    entry = {"verb": verb, "stage": "ResponseComplete", "user": {"username": user}, "userAgent": "gitops-ctl/1"}
    entry |= {"objectRef": {"resource": resource, "namespace": namespace}, "responseStatus": {"code": code}}
    return json.dumps(entry | others, separators=(",", ":")) + "\n"


def test_each_request_of_the_product_is_counted_once_across_a_rotation(tmp_path):
    log = tmp_path / "audit.log"
    log.write_text(format_entry("get", "earlier"))
    lines = (
        format_entry("patch", "iosxeconfigs", impersonatedUser={"username": "system:serviceaccount:network:sync"}),
        format_entry("patch", "leases", code=409),
        format_entry("update", "leases", namespace="gitops-ctl-system"),
        format_entry("list", "pods", user="gitops-ctl:admin"),
        format_entry("watch", "nodes", stage="ResponseStarted"),
        format_entry("watch", "nodes"),
    )
    with closing(AuditTail(log)) as tail:
        with log.open("a") as stream:
            stream.writelines(lines)
        log.rename(tmp_path / "audit-1.log")
        log.write_text(format_entry("get", "secrets", code=404))
        entries = tail.read() + tail.read()
    assert [(describe_request(entry), is_heartbeat(entry)) for entry in entries] == [
        ("sync patch iosxeconfigs", False),
        ("manager patch leases (conflict)", False),
        ("manager update leases", True),
        ("manager watch nodes", False),
        ("manager get secrets (404)", False),
    ]
