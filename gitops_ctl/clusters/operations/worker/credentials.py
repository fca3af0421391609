"""Read credentials from mounted files. The worker has no permission to read Secrets.

    clusters/<TalosCluster>/talosconfig         key `talosconfig` of spec.talosconfigSecretRef
    clusters/<TalosCluster>/kubeconfig          key `kubeconfig` of spec.kubeconfigSecretRef
    machines/<TalosMachine>/machineconfig.yaml  key `machineconfig.yaml` of spec.configSecretRef

A file is read each time it is needed, so a replaced Secret takes effect without a restart. File contents are never
shown.
"""

from pathlib import Path
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.json_value import JsonObject, get_str

MAX_BYTES: Final = 4 * 1024 * 1024


class CredentialNotMounted(BlockedError):
    """The file of a Secret that a TalosCluster or TalosMachine refers to is missing, unreadable, empty or too large."""

    code = ErrorCode.CREDENTIAL_NOT_MOUNTED


class MountedCredentials:
    """Reads the talosconfigs, kubeconfigs and machine configurations that are mounted below one directory."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory

    def talosconfig(self, cluster: JsonObject) -> bytes:
        """Return the talosconfig of a TalosCluster.

        Raises:
            CredentialNotMounted: the file is missing.
        """
        secret = get_str(cluster, "spec", "talosconfigSecretRef", "name")
        return self._read("clusters", cluster, key="talosconfig", secret=secret)

    def kubeconfig(self, cluster: JsonObject) -> bytes | None:
        """Return the kubeconfig of a TalosCluster, or None if it names no Secret and Talos must provide one.

        Raises:
            CredentialNotMounted: it names a Secret, but the file is missing.
        """
        secret = get_str(cluster, "spec", "kubeconfigSecretRef", "name")
        return self._read("clusters", cluster, key="kubeconfig", secret=secret) if secret else None

    def base(self, machine: JsonObject) -> bytes | None:
        """Return the externally rendered base configuration of a TalosMachine, or None if it names no Secret.

        Raises:
            CredentialNotMounted: it names a Secret, but the file is missing.
        """
        secret = get_str(machine, "spec", "configSecretRef", "name")
        return self._read("machines", machine, key="machineconfig.yaml", secret=secret) if secret else None

    def _read(self, kind: str, obj: JsonObject, *, key: str, secret: str) -> bytes:
        path = self._directory / kind / get_str(obj, "metadata", "name") / key
        try:
            with path.open("rb") as stream:
                data = stream.read(MAX_BYTES + 1)
        except OSError as error:
            raise _not_mounted(secret, key, path, error.strerror or "") from None
        if not data.strip() or len(data) > MAX_BYTES:
            raise _not_mounted(
                secret, key, path, "it is empty" if not data.strip() else f"larger than {MAX_BYTES} bytes"
            )
        return data


def _not_mounted(secret: str, key: str, path: Path, reason: str) -> CredentialNotMounted:
    return CredentialNotMounted(
        f"the key {key} of the Secret {secret} is not mounted at {path}: {reason}",
        hint=f"mount the key {key} of the Secret {secret} into the cluster worker, read-only, at {path}",
    )
