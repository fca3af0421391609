"""The default fleet policy of a system that runs on one machine.

No rollout runs there, so only `verify graph` reads the network samples, and the longest permitted age is enough. At the
chart's limit, samples cost more than everything else that the idle system does.
"""

from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.model.names import POLICY_KEY


def build_local_policy(default: JsonObject) -> JsonObject:
    """Return the local form of the chart's default policy ConfigMap."""
    text = get_str(default, "data", POLICY_KEY)
    relaxed = text.replace('"healthFreshnessSeconds": 300,', '"healthFreshnessSeconds": 3600,')
    return {**default, "data": {**get_object(default, "data"), POLICY_KEY: relaxed}}
