"""The Secret of a device's jump host, which the manager and the workers treat like the device's other Secrets."""

from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.model.encoding import sha256_json
from gitops_ctl.devices.model.worker_revision import get_device_secrets


def get_jump_secret(spec: JsonObject) -> str:
    """Return the name of the jump host's Secret in a CiscoDevice spec, or "" without a jump host."""
    return get_str(spec, "jumpHost", "credentialSecretRef", "name")


def list_secret_names(spec: JsonObject) -> tuple[str, ...]:
    """Return every Secret that a worker reads for a device, sorted."""
    return tuple(sorted({*get_device_secrets(spec), get_jump_secret(spec)} - {""}))


def add_jump_version(revision: str, version: str) -> str:
    """Return a hash of a worker revision and the resourceVersion of the jump host's Secret.

    If `version` is empty, the revision is returned unchanged.
    """
    return sha256_json({"revision": revision, "jumpHost": version}) if version else revision
