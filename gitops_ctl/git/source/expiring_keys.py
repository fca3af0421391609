"""Build the condition of a GitSource that names the signing keys which expire soon."""

from datetime import datetime

from gitops_ctl.api.gitops.git_source import GitSourceStatus
from gitops_ctl.api.summary import KEYS_EXPIRING
from gitops_ctl.core.conditions import Condition, format_list
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.policy.warnings import list_ending_keys


def build_keys_condition(policy: TrustPolicy, *, now: datetime) -> Condition | None:
    """Return the condition, or None if no key needs attention. Its message changes only with the list of keys."""
    keys = [
        f"the key {fingerprint} of {key.owner} expires at {to_rfc3339(end)}"
        for key, fingerprint, end in list_ending_keys(policy, now=now)
    ]
    return Condition(KEYS_EXPIRING, "True", KEYS_EXPIRING, format_list(keys)) if keys else None


def parse_keys_condition(status: GitSourceStatus) -> Condition | None:
    """Return the stored condition, which stands until a restarted manager has read the policy."""
    stored = next((item for item in status.conditions if item.type == KEYS_EXPIRING), None)
    return Condition(KEYS_EXPIRING, "True", KEYS_EXPIRING, stored.message) if stored else None
