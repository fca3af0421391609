"""An import lets its Sync apply the job's own kinds under any name, and nothing that guards gitops-ctl."""

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.kube.resources import CONFIG_MAP, LOCAL_QUEUE
from gitops_ctl.workflows.bootstrap.job_rights import TALOS_JOB, TOPOLOGY_JOB, build_job_rights
from gitops_ctl.workflows.bootstrap.rbac import ServiceAccountRef


def list_granted(job, namespace, objects):
    """Return the resources that are granted, by namespace."""
    rights = build_job_rights(ServiceAccountRef(namespace, "sync"), job, objects, manager_namespace="system")
    roles = [obj for obj in rights if "rules" in obj]
    assert not [rule for role in roles for rule in role["rules"] if "resourceNames" in rule]
    return {
        role["metadata"].get("namespace", ""): {name for rule in role["rules"] for name in rule["resources"]}
        for role in roles
    }


def test_a_kind_that_the_import_has_not_seen_is_granted():
    assert list_granted(TALOS_JOB, "talos", {}) == {
        "talos": {"services", "talosclusters", "talosmachines", "talosconfigpatches"}
    }


def test_only_the_namespaces_of_the_job_get_rights_and_never_that_of_the_manager():
    objects = {
        ObjectId.parse("LocalQueue.kueue.x-k8s.io/serving/gpu"): LOCAL_QUEUE,
        ObjectId.parse("LocalQueue.kueue.x-k8s.io/system/gpu"): LOCAL_QUEUE,
        ObjectId.parse("ConfigMap/snapshots/racks"): CONFIG_MAP,
    }
    assert list_granted(TOPOLOGY_JOB, "system", objects) == {
        "": {"clusterqueues", "topologysources"},
        "serving": {"services", "localqueues", "modeldeployments"},
    }
