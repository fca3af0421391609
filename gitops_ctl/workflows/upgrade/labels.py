"""The two labels that `upgrade` records on a device."""

from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.devices.model.names import COHORT, IMAGE_FAMILY


def drop_upgrade_labels(obj: JsonObject) -> JsonObject:
    """Return a document without them, to see whether anything else has changed."""
    metadata = get_object(obj, "metadata")
    labels = {key: value for key, value in get_object(metadata, "labels").items() if key not in (IMAGE_FAMILY, COHORT)}
    return {**obj, "metadata": {**metadata, "labels": labels}}
