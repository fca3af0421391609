"""The fleet policy that an installation comes with."""

from gitops_ctl.api.names import ANNOTATION_OWNER_ID
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.model.names import MANAGED, POLICY_KEY
from gitops_ctl.devices.model.policy.evaluate import parse_policy


def build_local_policy(default: JsonObject) -> JsonObject:
    """Return the chart's default policy ConfigMap with `healthFreshnessSeconds` raised from 300 to 3600.

    It is for a system that runs on one machine, where no rollout runs. At the chart's value, network samples cost more
    than everything else that the idle system does.
    """
    text = get_str(default, "data", POLICY_KEY)
    relaxed = text.replace('"healthFreshnessSeconds": 300,', '"healthFreshnessSeconds": 3600,')
    return {**default, "data": {**get_object(default, "data"), POLICY_KEY: relaxed}}


def is_default_policy(config_map: JsonObject) -> bool:
    """Return True if the chart made this policy ConfigMap, no Sync owns it, and it has the default disruption limits.

    Those are one unavailable device, and no risk groups or protections. An invalid policy gives False.
    """
    annotations = get_object(config_map, "metadata", "annotations")
    if "helm.sh/resource-policy" not in annotations or ANNOTATION_OWNER_ID in annotations:
        return False
    try:
        policy = parse_policy(get_str(config_map, "data", POLICY_KEY))
    except Refused:  # the topology controller reports it
        return False
    limits = (policy.max_unavailable, policy.domain_unavailable, policy.risk_groups, policy.protections)
    return limits == (1, {MANAGED: 1}, (), ())
