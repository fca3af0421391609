"""What a user should know from a checkout before signing the consent to a kube-proxy migration."""

from collections.abc import Mapping
from typing import Literal

from gitops_ctl.clusters.operations.decode import parse_cluster
from gitops_ctl.clusters.operations.kube_proxy.conflicts import find_precautions
from gitops_ctl.clusters.operations.kube_proxy.values.files import RepositoryFiles
from gitops_ctl.clusters.operations.kube_proxy.values.generators import describe_generators
from gitops_ctl.clusters.operations.kube_proxy.values.locate import (
    DesiredValues,
    ValuesLocator,
    ValuesRefused,
    plan_values,
)
from gitops_ctl.core.json_value import JsonObject


def list_repository_notes(
    files: Mapping[str, bytes], *, target: Literal["enabled", "replaced"], cluster: JsonObject
) -> list[str]:
    """Return what a migration of the TalosCluster `cluster` would break, and the generators that would undo it."""
    parsed = parse_cluster(cluster)
    if parsed.helm is not None:
        possible = parsed.helm.possible_conflicts if target == "replaced" else ()
        precautions = find_precautions(possible, ignored=parsed.ignored_features, found=())
        notes = [f"the migration stops until spec.cni.helm.values decides on {item.describe()}" for item in precautions]
        return [*notes, *describe_generators(RepositoryFiles(files), target=target)]

    desired = DesiredValues(target, ignored_features=parsed.ignored_features)
    try:
        plan = plan_values(files, locator=ValuesLocator.from_json(parsed.locator or {}), desired=desired)
    except ValuesRefused as error:
        if error.reason == "NoCandidate":  # the values may be in another repository
            return list(error.findings)
        if error.reason == "ReplacementBreaksFeature":
            return [f"the migration stops for {error.message}; {error.manual_steps}", *error.findings]
        return [f"Cilium's values cannot be edited automatically: {error.message}", *error.findings]
    return list(plan.findings)
