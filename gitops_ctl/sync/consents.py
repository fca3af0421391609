"""The consents for which a Sync holds a document, as its status lists them."""

from gitops_ctl.api.fields import DueConsent, build_due_consent
from gitops_ctl.core.json_value import get_str
from gitops_ctl.sync.model import DesiredManifest


def build_missing_consent(desired: DesiredManifest, annotation: str, value: str) -> DueConsent:
    """Return a consent that a document lacks, with the value that it has instead."""
    given = get_str(desired.manifest, "metadata", "annotations", annotation)
    return build_due_consent(annotation, value, given=given, file=desired.file, on=str(desired.id))
