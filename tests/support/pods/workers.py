"""What the tests of the workers share: waiting for a field, and a user's steps before the first commit."""

from collections.abc import Mapping
from typing import Any

from tests.support.pods.cluster import DEADLINE_S, PodCluster
from tests.support.pods.repository import Repository

NETWORK_WORKER = "app.kubernetes.io/part-of=managed-topology,app.kubernetes.io/component=network"
NODE_WORKER = "app.kubernetes.io/part-of=managed-topology,app.kubernetes.io/component=node"


async def wait_for_field(cluster: PodCluster, what: str, path: str, value: object = None) -> Any:
    """The object `KIND/NAME -n NAMESPACE`, once it exists and has the field, with this value if one is given."""
    condition = f"jsonpath={{{path}}}" + ("" if value is None else f"={value}")
    for each in ("create", condition):
        await cluster.kubectl(f"wait {what} --for='{each}' --timeout={DEADLINE_S:g}s")
    return await cluster.get(what)


def format_pod(pod: Mapping[str, Any]) -> str:
    return f"pod/{pod['metadata']['name']} -n {pod['metadata']['namespace']}"


def count_restarts(pod: Mapping[str, Any]) -> int:
    return sum(status["restartCount"] for status in pod["status"]["containerStatuses"])


async def add_rules(repository: Repository, *rules: str) -> None:
    """Push a commit of its own with these options of `trust add-rule`."""
    for rule in rules:
        await repository.run(f"gitops-ctl trust add-rule {rule}", code=2)
    await repository.push({}, message="Give the verbs")


async def grant_rights(repository: Repository, namespace: str) -> None:
    """Let the Sync apply the kinds of the pushed commit, as docs/tutorial-first-sync.md#prepare-a-repository says."""
    await repository.run(f"gitops-ctl reconcile gsrc/main -n {namespace} --timeout {DEADLINE_S:g}")
    await repository.run(f"gitops-ctl rights main -n {namespace} | kubectl apply --server-side --force-conflicts -f -")
    await repository.run(f"gitops-ctl reconcile gsync/main -n {namespace} --no-wait")
