"""The account of a Sync cannot change the installation of gitops-ctl, even with every right of RBAC."""

import secrets
from contextlib import closing

import pytest

from tests.support.cluster.chart_install import installed_chart
from tests.support.cluster.plain_api import CRDS_PATH, PlainApi, install_crds
from tests.support.waiting import block_until

pytestmark = [pytest.mark.cluster, pytest.mark.slow]

CORE = "/api/v1/namespaces/{namespace}"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
APPS, BATCH = (f"/apis/{group}/v1/namespaces/{{namespace}}" for group in ("apps", "batch"))
MANAGER, WORKER = "gitops-ctl-manager", "gitops-ctl-worker"
LABEL = {"metadata": {"labels": {"example.net/note": "x"}}}


def named(name="x", **members):
    return {"metadata": {"name": name}, **members}


def pod(account):
    return {"serviceAccountName": account, "containers": [{"name": "x", "image": "example.net/x"}]}


def deployment(account):
    template = {"metadata": {"labels": {"app": "x"}}, "spec": pod(account)}
    return named(spec={"selector": {"matchLabels": {"app": "x"}}, "template": template})


def cron_job(account):
    template = {"spec": {**pod(account), "restartPolicy": "Never"}}
    return named(spec={"schedule": "0 0 1 1 *", "jobTemplate": {"spec": {"template": template}}})


def token_secret(account):
    metadata = {"name": "x", "annotations": {"kubernetes.io/service-account.name": account}}
    return {"metadata": metadata, "type": "kubernetes.io/service-account-token"}


CLOSED = {
    "the lists": ("PATCH", f"{CORE}/configmaps/gitops-ctl-admission", {"data": {"writers": "author@example.net"}}),
    "pruning the lists": ("DELETE", f"{CORE}/configmaps/gitops-ctl-admission", None),
    "the worker namespace": ("PATCH", f"{CORE}/configmaps/gitops-ctl-topology", LABEL),
    "the ledger": ("PATCH", f"{CORE}/configmaps/gitops-ctl-topology-ledger", LABEL),
    "the namespace": ("DELETE", CORE, None),
    "a definition": ("PATCH", f"{CRDS_PATH}/ciscodevices.cisco.vk", LABEL),
    "pruning a definition": ("DELETE", f"{CRDS_PATH}/syncs.gitops-ctl.dev", None),
    "a cluster role": ("PATCH", f"{RBAC}/clusterroles/{MANAGER}{{suffix}}", LABEL),
    "a binding": ("DELETE", f"{RBAC}/namespaces/{{namespace}}/rolebindings/gitops-ctl-tenant", None),
    "the manager's account": ("DELETE", f"{CORE}/serviceaccounts/{MANAGER}", None),
    "a token": ("POST", f"{CORE}/serviceaccounts/{MANAGER}/token", {"spec": {}}),
    "a token in a Secret": ("POST", f"{CORE}/secrets", token_secret(MANAGER)),
    "a Pod as the manager": ("POST", f"{CORE}/pods", named(spec=pod(MANAGER))),
    "a Deployment as a worker": ("POST", f"{APPS}/deployments", deployment(WORKER)),
    "a CronJob as the manager": ("POST", f"{BATCH}/cronjobs", cron_job(MANAGER)),
    "the Lease": ("POST", "/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases", named(MANAGER)),
    "a record of Helm": ("POST", f"{CORE}/secrets", named(type="helm.sh/release.v1")),
}
OPEN = {
    "the fleet policy": ("PATCH", f"{CORE}/configmaps/gitops-ctl-topology-policy", LABEL),
    "a ConfigMap": ("POST", f"{CORE}/configmaps", named()),
    "a generated name": ("POST", f"{CORE}/configmaps", {"metadata": {"generateName": "x-"}}),
    "a Secret": ("POST", f"{CORE}/secrets", named()),
    "a Service": ("POST", f"{CORE}/services", named(spec={"clusterIP": "None"})),
    "an account": ("POST", f"{CORE}/serviceaccounts", named()),
    "a Deployment": ("POST", f"{APPS}/deployments", deployment("other")),
    "a CronJob": ("POST", f"{BATCH}/cronjobs", cron_job("other")),
    "another cluster role": ("PATCH", f"{RBAC}/clusterroles/view", LABEL),
}


@pytest.fixture(scope="module")
def send(control_plane):
    """Sends a request as a dry run, as a ServiceAccount of the chart's namespace that has every right."""
    namespace = f"installation-{secrets.token_hex(4)}"
    values = {
        "tenants": [{"namespace": namespace, "serviceAccounts": ["applier"]}],
        "workers": [{"namespace": namespace, "clusters": [{"name": "north", "talosconfig": "north"}]}],
        "managedTopology": {"enabled": True, "createFleetPolicy": True},
    }
    with closing(PlainApi(control_plane)) as admin:
        install_crds(admin)
        assert admin.post("/api/v1/namespaces", named(namespace)).status == 201
        with installed_chart(admin, namespace, values) as chart:

            def send(account, method, path, body):
                place = f"{path.format(namespace=namespace, suffix=chart.suffix)}?dryRun=All"
                kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
                with closing(admin.acting_as(f"system:serviceaccount:{namespace}:{account}", "system:masters")) as api:
                    return api.request(method, place, body, content_type=kind)

            block_until(
                lambda: "gitops-ctl-installation" in send("applier", *CLOSED["the lists"]).message, timeout_s=20
            )
            yield send


@pytest.mark.parametrize("what", CLOSED)
def test_the_installation_is_closed_to_the_account_of_a_sync_only(send, what):
    refused = send("applier", *CLOSED[what])
    assert (refused.status, "gitops-ctl-installation" in refused.message) == (403, True), refused.message
    assert send("installer", *CLOSED[what]).message == ""


@pytest.mark.parametrize("what", OPEN)
def test_everything_else_stays_open_to_it(send, what):
    assert send("applier", *OPEN[what]).message == ""
