"""Reads the manager's decision on which configs may write to the controller. No I/O."""

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.network_controller import ConfigGrants
from gitops_ctl.api.cisco.network_controller_config_status import ConfigReason
from gitops_ctl.api.names import ANNOTATION_OWNER_ID
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.network_controllers.worker.status import ReconcileVerdict


def read_grants(controller: JsonObject) -> ConfigGrants | None:
    """Return the parsed `status.grants` of a NetworkController, or None if it has none."""
    stored = get_object(controller, "status", "grants")
    return parse(ConfigGrants, stored) if stored else None


def list_declared_configs(controller: JsonObject) -> frozenset[str]:
    """Return the names of the configs whose grant in a NetworkController's status is not `Denied`.

    These are the configs in apply mode that Git declares. No other config can take a section from them.
    """
    grants = read_grants(controller)
    return frozenset(grant.name for grant in grants.configs if grant.state != "Denied") if grants else frozenset()


def find_missing_grant(
    controller: JsonObject, config: JsonObject, *, spec_digest: str, source_digest: str | None
) -> ReconcileVerdict | None:
    """Return why a config in apply mode may not write to the controller, or None if it may.

    It needs a current grant from the manager that matches both digests, unless neither it nor the controller comes from
    Git. `source_digest` is the digest of the text from its ConfigMap; None for an inline document.
    """
    grants = read_grants(controller)
    if grants is None and not any(
        ANNOTATION_OWNER_ID in get_object(obj, "metadata", "annotations") for obj in (controller, config)
    ):
        return None  # an administrator made both by hand
    is_current = grants is not None and grants.generation == get_int(controller, "metadata", "generation")
    grant = grants.find(get_str(config, "metadata", "name")) if grants is not None and is_current else None
    if grant is not None and grant.state == "Denied":
        return ReconcileVerdict("Failed", ConfigReason.NOT_DECLARED, grant.message)
    if grant is not None and grant.state == "Waiting":
        message = grant.message
    elif grant is None or grant.spec_digest != spec_digest:
        message = "waiting for the manager to compare the spec with Git"
    elif source_digest not in (None, grant.source_digest):
        message = "the source ConfigMap differs from Git; waiting for its Sync"
    else:
        return None
    return ReconcileVerdict("Pending", ConfigReason.GRANT_PENDING, message)
