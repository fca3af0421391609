"""What the chart renders: valid objects, a confined pod, and the least rights.

In scope: rendering without a cluster.  That the API server enforces the policies is in tests/cluster/app/test_admission_*.py.
"""

import json
from functools import cache
from typing import Any

import helm_python
import kubernetes_validate
import pytest

from gitops_ctl.api.kinds import ALL_KINDS, OPTIONAL_KINDS, get_crd_name
from gitops_ctl.api.names import ENV_RENDER_PLUGINS
from gitops_ctl.api.schemas.crd import get_custom_kind
from gitops_ctl.cli.run.manager import manager
from gitops_ctl.cli.scheduling.options import topology_options
from gitops_ctl.workflows.crds import list_needed_crds
from tools.render_install import CHART, chart_objects, install_objects, install_text

pytestmark = pytest.mark.ci

TENANTS = [
    {"namespace": "team-a", "serviceAccounts": ["applier", "reader"], "secrets": ["git"], "configMaps": ["ca"]},
    {"namespace": "team-b", "serviceAccounts": ["applier"]},
]
WORKERS = [
    {
        "namespace": "team-a",
        "clusters": [{"name": "north", "talosconfig": "north-talos", "kubeconfig": "north-kube"}],
        "machines": [{"name": "cp-1", "config": "cp-1-config"}],
    },
    {"namespace": "team-b", "clusters": [{"name": "south", "talosconfig": "south-talos"}]},
]
VALUES: dict[str, dict[str, Any]] = {
    "defaults": {},
    "tenants": {"tenants": TENANTS},
    "everything": {
        "tenants": TENANTS,
        "workers": WORKERS,
        "replicas": 2,
        "webhook": {"enabled": True, "port": 8443},
        "scheduling": {
            "workerNamespace": "topology",
            "createNamespace": False,
            "options": {"reference-defaults": True, "mixed-on-node": False, "admission-checks": ["a", "b"]},
        },
        "admission": {"restorers": ["restorer@example.net"]},
        "image": {"repository": "images.example.net/gitops-ctl", "tag": "1.2.3"},
        "imagePullSecrets": [{"name": "pull"}],
        "priorityClassName": "system-cluster-critical",
        "podLabels": {"team": "net"},
        "podAnnotations": {"note": "a"},
        "nodeSelector": {"disk": "ssd"},
        "tolerations": [{"key": "a", "operator": "Exists"}],
        "affinity": {"podAntiAffinity": {}},
        "resources": {"limits": {"memory": "2Gi"}},
    },
    "without admission and informers": {"admission": {"enabled": False}, "informers": []},
}


SCHEDULING = "gitops-ctl-scheduling"


def of_kind(objects: list[dict[str, Any]], kind: str, name: str = "") -> list[dict[str, Any]]:
    return [obj for obj in objects if obj["kind"] == kind and name in ("", obj["metadata"]["name"])]


def the(objects: list[dict[str, Any]], kind: str, name: str) -> dict[str, Any]:
    result = of_kind(objects, kind, name)
    assert len(result) == 1
    return result[0]


@cache
def rendered(values: str) -> str:
    return json.dumps(chart_objects(VALUES[values]))


@cache
def validate(text: str) -> None:
    """Once for each object: most are the same whatever the values, and the validator reads its schemas anew each time."""
    kubernetes_validate.validate(json.loads(text), "1.36", strict=True)


@pytest.fixture(params=VALUES, name="objects")
def _objects(request: pytest.FixtureRequest) -> list[dict[str, Any]]:
    objects: list[dict[str, Any]] = json.loads(rendered(request.param))
    return objects


def test_the_manager_finds_its_render_plugins_on_a_read_only_volume():
    source = {"configMap": {"name": "plugins"}}
    (deployment,) = (obj for obj in chart_objects({"render": {"plugins": source}}) if obj["kind"] == "Deployment")
    validate(json.dumps(deployment))
    pod = deployment["spec"]["template"]["spec"]
    (path,) = (item["value"] for item in pod["containers"][0]["env"] if item["name"] == ENV_RENDER_PLUGINS)
    (mount,) = (item for item in pod["containers"][0]["volumeMounts"] if item["mountPath"] == path)
    assert mount["readOnly"]
    assert {"name": mount["name"], **source} in pod["volumes"]


def test_every_object_is_valid(objects):
    for obj in objects:
        validate(json.dumps(obj))


def test_the_chart_passes_the_linter():
    warning = 2
    assert [item for item in helm_python.lint(CHART)["messages"] if item["severity"] >= warning] == []


def test_the_pod_is_confined(objects):
    pod = the(objects, "Deployment", "gitops-ctl-manager")["spec"]["template"]["spec"]
    container = pod["containers"][0]
    assert pod["securityContext"] == {
        "runAsNonRoot": True,
        "runAsUser": 65532,
        "runAsGroup": 65532,
        "fsGroup": 65532,
        "seccompProfile": {"type": "RuntimeDefault"},
    }
    assert container["securityContext"] == {
        "allowPrivilegeEscalation": False,
        "readOnlyRootFilesystem": True,
        "capabilities": {"drop": ["ALL"]},
    }
    assert len(pod["containers"]) == 1
    assert {volume["name"] for volume in pod["volumes"] if "emptyDir" in volume} == {"cache", "tmp"}
    assert len(pod["volumes"]) == 2
    assert not {"hostNetwork", "hostPID", "hostIPC"} & set(pod)
    assert "memory" in container["resources"]["limits"]


def test_the_pod_has_probes_and_hands_over_without_a_gap(objects):
    deployment = the(objects, "Deployment", "gitops-ctl-manager")["spec"]
    container = deployment["template"]["spec"]["containers"][0]
    ports = {port["name"]: port["containerPort"] for port in container["ports"]}
    for probe, path in (("startupProbe", "/healthz"), ("livenessProbe", "/healthz"), ("readinessProbe", "/readyz")):
        assert container[probe]["httpGet"] == {"path": path, "port": "health"}
    assert f"--health-address=:{ports['health']}" in container["args"]
    assert f"--metrics-address=:{ports['metrics']}" in container["args"]
    assert deployment["strategy"]["rollingUpdate"] == {"maxUnavailable": 0, "maxSurge": 1}


def test_the_selector_matches_the_pod_and_nothing_that_changes(objects):
    spec = the(objects, "Deployment", "gitops-ctl-manager")["spec"]
    chosen = spec["selector"]["matchLabels"]
    assert chosen.items() <= spec["template"]["metadata"]["labels"].items()
    assert "app.kubernetes.io/version" not in chosen


def rules_of(objects: list[dict[str, Any]]) -> list[dict[str, Any]]:
    return [rule for kind in ("ClusterRole", "Role") for obj in of_kind(objects, kind) for rule in obj["rules"]]


def test_no_rule_says_everything(objects):
    for rule in rules_of(objects):
        for part in ("verbs", "resources", "apiGroups"):
            assert "*" not in rule[part]


def test_secrets_are_read_by_name_in_a_tenant_only(objects):
    for obj in of_kind(objects, "ClusterRole"):
        assert all("secrets" not in rule["resources"] for rule in obj["rules"])
    for rule in rules_of([obj for obj in objects if obj["metadata"]["name"] != SCHEDULING]):
        if "secrets" in rule["resources"]:
            assert (rule["verbs"], rule["resourceNames"]) == (["get"], ["git"])


def test_scheduling_reads_secrets_of_the_worker_namespace_only(objects):
    role = the(objects, "Role", SCHEDULING)
    assert role["metadata"]["namespace"] in ("gpustack-system", "topology")
    assert {"secrets", "configmaps", "nodefeatures"} == {name for rule in role["rules"] for name in rule["resources"]}
    reported = {name: rule["verbs"] for rule in role["rules"] for name in rule["resources"]}
    assert reported["secrets"] == ["get", "list", "watch"]
    assert reported["configmaps"] == ["get", "list", "watch"]


def test_the_worker_namespace_is_made_kept_and_named_once():
    objects = chart_objects()
    (namespace,) = of_kind(objects, "Namespace")
    assert namespace["metadata"]["name"] == "gpustack-system"
    assert namespace["metadata"]["annotations"] == {"helm.sh/resource-policy": "keep"}
    other = chart_objects(VALUES["everything"])
    assert of_kind(other, "Namespace") == []
    assert the(other, "ConfigMap", "gitops-ctl-topology")["data"] == {"workerNamespace": "topology"}
    assert the(other, "Role", SCHEDULING)["metadata"]["namespace"] == "topology"
    assert "--worker-namespace=topology" in arguments(other)


def test_options_of_scheduling_become_flags_that_the_manager_takes():
    reported = arguments(chart_objects(VALUES["everything"]))
    assert reported[-5:] == [
        "--worker-namespace=topology",
        "--admission-checks=a",
        "--admission-checks=b",
        "--no-mixed-on-node",
        "--reference-defaults",
    ]
    with manager.make_context("manager", [text for text in reported[1:] if "$" not in text]) as context:
        assert context.params["admission_checks"] == ("a", "b")


def test_every_flag_of_scheduling_can_be_set_by_a_value():
    schema = json.loads((CHART / "values.schema.json").read_text())
    named = set(schema["properties"]["scheduling"]["properties"]["options"]["properties"])

    @topology_options
    def probe(**_: object) -> None:
        """Only its options count."""

    flags = {parameter.opts[0].removeprefix("--") for parameter in probe.__click_params__}  # type: ignore[attr-defined]
    assert named == flags - {"worker-namespace"}


def arguments(objects: list[dict[str, Any]]) -> list[str]:
    deployment = the(objects, "Deployment", "gitops-ctl-manager")
    result: list[str] = deployment["spec"]["template"]["spec"]["containers"][0]["args"]
    return result


def test_nobody_is_impersonated_but_the_accounts_of_tenants(objects):
    for obj in (*of_kind(objects, "ClusterRole"), *of_kind(objects, "Role")):
        for rule in obj["rules"]:
            if "impersonate" in rule["verbs"]:
                assert obj["metadata"]["name"] == "gitops-ctl-tenant"
                assert rule["resources"] == ["serviceaccounts"]
                assert rule["resourceNames"]


def test_no_right_reaches_rbac_or_workloads(objects):
    """The manager applies as the accounts of Syncs, so beside looking it has no right over what is applied.

    What scheduling writes is its own: the next test names it. So is the record of notifications.
    """
    record = {"resources": ["configmaps"], "resourceNames": ["gitops-ctl-notifications"], "verbs": ["get", "patch"]}
    for rule in rules_of([obj for obj in objects if obj["metadata"]["name"] != SCHEDULING]):
        ours = {"gitops-ctl.dev", "ichor.maesh.dev", "events.k8s.io", "coordination.k8s.io"}
        if not set(rule["apiGroups"]) <= ours and rule != {"apiGroups": [""], **record}:
            assert set(rule["verbs"]) <= {"get", "list", "watch", "impersonate"}


def test_the_rights_of_the_manager_are_these():
    rules = the(chart_objects(), "ClusterRole", "gitops-ctl-manager")["rules"]
    reported = {
        (group, resource): rule["verbs"]
        for rule in rules
        for group in rule["apiGroups"]
        for resource in rule["resources"]
    }
    look = ["list", "watch"]
    assert reported == {
        ("gitops-ctl.dev", "gitsources"): ["get", *look],
        ("gitops-ctl.dev", "syncs"): ["get", *look, "patch"],
        ("gitops-ctl.dev", "proposals"): [*look, "create", "patch"],
        ("gitops-ctl.dev", "proposals/status"): ["patch"],
        ("gitops-ctl.dev", "gitsources/status"): ["patch"],
        ("gitops-ctl.dev", "syncs/status"): ["patch"],
        ("gitops-ctl.dev", "modeldeployments"): look,
        ("gitops-ctl.dev", "modeldeployments/status"): ["patch"],
        ("gitops-ctl.dev", "inventories"): ["get", *look, "create", "update", "delete"],
        ("ichor.maesh.dev", "talosclusters"): ["get", *look],
        ("ichor.maesh.dev", "talosmachines"): look,
        ("ichor.maesh.dev", "talosconfigpatches"): ["list", "watch"],
        ("ichor.maesh.dev", "talosoperations"): ["get", *look, "create"],
        ("ichor.maesh.dev", "talosclusters/status"): ["patch"],
        ("ichor.maesh.dev", "talosmachines/status"): ["patch"],
        ("ichor.maesh.dev", "talosoperations/status"): ["patch"],
        ("events.k8s.io", "events"): ["create", "patch"],
        ("apiextensions.k8s.io", "customresourcedefinitions"): ["get"],
        ("", "namespaces"): ["get"],
    }


def test_the_rights_of_scheduling_are_these():
    rules = rules_of([obj for obj in chart_objects() if obj["metadata"]["name"] == SCHEDULING])
    reported = {
        (group, resource): rule["verbs"]
        for rule in rules
        for group in rule["apiGroups"]
        for resource in rule["resources"]
    }
    look = ["list", "watch"]
    assert reported == {
        ("worker.gpustack.ai", "topologysources"): ["get", *look, "patch"],
        ("worker.gpustack.ai", "topologysources/status"): ["patch"],
        ("", "nodes"): [*look, "patch"],
        ("kueue.x-k8s.io", "topologies"): ["get", *look, "create", "delete"],
        ("kueue.x-k8s.io", "resourceflavors"): [*look, "create", "update", "delete"],
        ("kueue.x-k8s.io", "clusterqueues"): ["get", *look, "patch"],
        ("kueue.x-k8s.io", "clusterqueues/status"): ["patch"],
        ("kueue.x-k8s.io", "admissionchecks"): look,
        ("kueue.x-k8s.io", "workloads"): ["list"],
        ("kueue.x-k8s.io", "localqueues"): ["list"],
        ("", "configmaps"): ["get", *look],
        ("", "secrets"): ["get", *look],
        ("nfd.k8s-sigs.io", "nodefeatures"): [*look, "create", "update", "delete"],
    }


def test_every_kind_of_ours_that_is_stored_has_rights():
    reported = {resource for rule in rules_of(chart_objects()) for resource in rule["resources"]}
    stored = {get_custom_kind(model).plural for model in ALL_KINDS}
    # Read only with managed topology or network controllers, which are off by default: an unused right is not given.
    devices = {"ciscodevices", "deviceoperations", "iosxeconfigs", "iosxesoftwarerollouts", "iosxesoftwareupgrades"}
    devices.add("iosxetelemetries")
    assert stored - reported == {
        *devices,
        "iosxrconfigs",
        "deviceconfigs",
        "networkcontrollers",
        "networkcontrollerconfigs",
    }


def test_every_binding_gives_its_role_to_the_manager_alone_or_to_the_worker_of_its_namespace(objects):
    for kind, role in (("ClusterRoleBinding", "ClusterRole"), ("RoleBinding", "Role")):
        for obj in of_kind(objects, kind):
            namespace = obj["metadata"].get("namespace")
            is_worker = obj["metadata"]["name"] == "gitops-ctl-worker"
            name = "gitops-ctl-worker" if is_worker else "gitops-ctl-manager"
            places = [namespace or "team-a", *([] if namespace else ["team-b"])] if is_worker else ["gitops-ctl-system"]
            desired = [{"kind": "ServiceAccount", "name": name, "namespace": place} for place in places]
            assert obj["subjects"] == desired
            named = of_kind(objects, role, obj["roleRef"]["name"])
            assert [item for item in named if item["metadata"].get("namespace") == namespace]


def test_a_tenant_gets_exactly_what_it_names():
    objects = chart_objects({"tenants": TENANTS})
    first, second = (obj for obj in of_kind(objects, "Role", "gitops-ctl-tenant"))
    assert (first["metadata"]["namespace"], second["metadata"]["namespace"]) == ("team-a", "team-b")
    assert [(rule["resources"], rule["resourceNames"], rule["verbs"]) for rule in first["rules"]] == [
        (["serviceaccounts"], ["applier", "reader"], ["impersonate"]),
        (["secrets"], ["git"], ["get"]),
        (["configmaps"], ["ca"], ["get"]),
    ]
    assert [rule["verbs"] for rule in second["rules"]] == [["impersonate"]]


def test_the_definitions_that_are_read_are_those_of_our_kinds():
    rules = the(chart_objects(), "ClusterRole", "gitops-ctl-manager")["rules"]
    names = next(rule["resourceNames"] for rule in rules if "customresourcedefinitions" in rule["resources"])
    # Those of the optional kinds are checked on first use, with the rights of their feature.
    # A ModelDeployment gets its verdict even without that feature.
    optional = [model for model in OPTIONAL_KINDS if model.__name__ != "ModelDeployment"]
    assert names == sorted(get_crd_name(model) for model in ALL_KINDS if model not in optional)


def test_a_worker_sees_the_talos_kinds_of_its_namespace_and_no_secret():
    objects = chart_objects({"workers": WORKERS})
    role = the([obj for obj in objects if obj["metadata"].get("namespace") == "team-a"], "Role", "gitops-ctl-worker")
    kinds = ["talosclusters", "talosmachines", "talosoperations"]
    assert [(rule["apiGroups"], rule["resources"], rule["verbs"]) for rule in role["rules"]] == [
        (["ichor.maesh.dev"], kinds, ["get", "list", "watch"]),
        (["ichor.maesh.dev"], [f"{kind}/status" for kind in kinds], ["patch"]),
        (["gitops-ctl.dev"], ["syncs", "gitsources"], ["get"]),
        (["events.k8s.io"], ["events"], ["create"]),
    ]
    assert the(objects, "ConfigMap", "gitops-ctl-admission")["data"]["workers"].split("\n") == [
        "system:serviceaccount:team-a:gitops-ctl-worker",
        "system:serviceaccount:team-b:gitops-ctl-worker",
    ]


def test_a_worker_sees_nothing_of_its_cluster_but_which_one_it_is():
    role = the(chart_objects({"workers": WORKERS}), "ClusterRole", "gitops-ctl-worker")
    assert role["rules"] == [
        {"apiGroups": [""], "resources": ["namespaces"], "resourceNames": ["kube-system"], "verbs": ["get"]}
    ]
    assert not of_kind(chart_objects({}), "ClusterRole", "gitops-ctl-worker")


def test_a_worker_starts_without_its_secrets_and_is_told_how_to_probe():
    workers = [{**WORKERS[0], "serviceProbe": "on"}]
    pod = of_kind(chart_objects({"workers": workers}), "Deployment", "gitops-ctl-worker")[0]["spec"]["template"]["spec"]
    secrets = [volume["secret"] for volume in pod["volumes"] if "secret" in volume]
    secrets += [item["secret"] for volume in pod["volumes"] for item in volume.get("projected", {}).get("sources", ())]
    assert secrets
    assert all(secret["optional"] is True for secret in secrets)
    assert "--service-probe=on" in pod["containers"][0]["args"]


def test_a_worker_has_its_credentials_mounted_and_nothing_else_has_them():
    objects = chart_objects({"workers": WORKERS})
    first, second = of_kind(objects, "Deployment", "gitops-ctl-worker")
    pod = first["spec"]["template"]["spec"]
    mounts = {mount["mountPath"]: mount.get("readOnly") for mount in pod["containers"][0]["volumeMounts"]}
    assert mounts == {
        "/tmp": None,
        "/etc/gitops-ctl/clusters/north": True,
        "/etc/gitops-ctl/machines/cp-1": True,
    }
    cluster = next(volume for volume in pod["volumes"] if volume["name"] == "cluster-0")
    assert [source["secret"]["name"] for source in cluster["projected"]["sources"]] == ["north-talos", "north-kube"]
    assert len(second["spec"]["template"]["spec"]["volumes"]) == 2
    manager = the(objects, "Deployment", "gitops-ctl-manager")["spec"]["template"]["spec"]
    assert all("secret" not in volume and "projected" not in volume for volume in manager["volumes"])


def test_informers_look_and_nothing_else():
    role = the(
        chart_objects({"informers": [{"group": "apps", "resources": ["deployments"]}]}),
        "ClusterRole",
        "gitops-ctl-informers",
    )
    assert role["rules"] == [{"apiGroups": ["apps"], "resources": ["deployments"], "verbs": ["list", "watch"]}]


@pytest.mark.parametrize(("value", "user"), [("auto", 65532), ("platform", None), (1000730000, 1000730000)])
def test_all_pods_run_as_the_named_user_or_leave_it_to_the_platform(value, user):
    values = {"runAsUser": value, "workers": WORKERS, "managedTopology": {"enabled": True}}
    deployments = of_kind(chart_objects(values), "Deployment")
    first, *others = (obj["spec"]["template"]["spec"] for obj in deployments)
    for pod in (first, *others):
        assert [pod["securityContext"].get(name) for name in ("runAsUser", "runAsGroup", "fsGroup")] == [user] * 3
        assert pod["securityContext"]["runAsNonRoot"] is True
    assert f"--worker-fs-group={user or 0}" in first["containers"][0]["args"]


@pytest.mark.parametrize(
    "values",
    [
        {"unknown": 1},
        {"replicas": 0},
        {"runAsUser": 0},
        {"informers": [{"group": "", "resources": ["secrets"]}]},
        {"informers": [{"group": "", "resources": ["*"]}]},
        {"informers": [{"group": "*", "resources": ["pods"]}]},
        {"tenants": [{"namespace": "team-a", "serviceAccounts": []}]},
        {"tenants": [{"namespace": "team-a", "serviceAccounts": ["*"]}]},
        {"tenants": [{"namespace": "Team", "serviceAccounts": ["a"]}]},
        {"workers": [{"namespace": "team-a", "clusters": []}]},
        {"workers": [{"namespace": "team-a", "clusters": [{"name": "north"}]}]},
        {"admission": {"restorers": ["two words"]}},
        {"logLevel": "loud"},
        {"scheduling": {"options": {"no-such-option": True}}},
        {"scheduling": {"workerNamespace": "Two Words"}},
        {"scheduling": {"options": {"snapshot-drop-percent": 101}}},
    ],
    ids=str,
)
def test_wrong_values_are_refused(values):
    with pytest.raises(helm_python.HelmError):
        chart_objects(values)


def test_the_manifests_come_in_an_order_that_can_be_applied_and_belong_to_no_helm_release():
    kinds = [obj["kind"] for obj in install_objects()]
    crds = list_needed_crds(["topology"])
    assert kinds[: 1 + len(crds)] == ["Namespace", *["CustomResourceDefinition"] * len(crds)]
    assert kinds[-1] == "Deployment"
    assert "managed-by" not in install_text()


def test_names_stay_texts_and_large_numbers_stay_whole():
    cluster = {"name": "no", "talosconfig": "no", "kubeconfig": "no"}
    values = {
        "tenants": [{"namespace": "no", "serviceAccounts": ["no"]}],
        "workers": [{"namespace": "no", "clusters": [cluster], "machines": [{"name": "no", "config": "no"}]}],
        "scheduling": {"workerNamespace": "no", "options": {"snapshot-drop-nodes": 1_000_000}},
        "managedTopology": {
            "enabled": True,
            "namespaces": ["no"],
            "fleetPolicy": "no",
            "ledger": "no",
            "workerAccounts": {"appHosting": "no", "networkManagement": "no"},
        },
        "priorityClassName": "no",
    }
    rendered = json.dumps(chart_objects(values, name="no", namespace="no"))
    as_text = json.dumps(
        chart_objects(json.loads(json.dumps(values).replace('"no"', '"nx"')), name="nx", namespace="nx")
    )
    assert rendered.count('"no"') == as_text.count('"nx"')
    assert "--snapshot-drop-nodes=1000000" in rendered
