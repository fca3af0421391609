"""Stand in for the kubelet of Cilium's Helm Job: run its Pod's command on this machine, with the pinned Helm.

No simulated Node has the control plane label, so such a Pod stays Pending until it is run here. The Job controller, the
admission of the Pod and the permissions of its ServiceAccount are real. The image and the Pod's isolation are not.
"""

import asyncio
import re
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gitops_ctl.core.json_value import EMPTY, JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.kube.client import KubeClient

_SYSTEM: Final = "/api/v1/namespaces/kube-system"
_RBAC: Final = "rbac.authorization.k8s.io"
_ANNOTATION: Final = re.compile(r"metadata\.annotations\['(.+)'\]")


@dataclass(frozen=True, slots=True)
class PodResult:
    """The exit code and the output of a Pod's command."""

    code: int
    output: str


@dataclass(frozen=True, slots=True)
class HelmPodRunner:
    """Runs the command of a pending Pod of Cilium's Helm Job on this machine, in place of a kubelet.

    Attributes:
        client: an administrator's client.
        helm: the path of the Helm program.
        issue_kubeconfig: returns a kubeconfig for a user. It takes the place of the mounted ServiceAccount token.
        ca_path: the CA of the chart repository.
    """

    client: KubeClient
    helm: Path
    issue_kubeconfig: Callable[[str], Path]
    ca_path: Path

    async def run_pending(self) -> PodResult | None:
        """Run one pending Pod of Cilium's Helm Job to its end, and write the result into the Pod's status.

        Returns the exit code and output, or None if no such Pod is pending.
        """
        pods = await self.client.list_all(f"{_SYSTEM}/pods", label_selector="batch.kubernetes.io/job-name")
        for pod in pods.items:
            name = get_str(pod, "metadata", "name")
            if name.startswith("cilium-helm-") and get_str(pod, "status", "phase") == "Pending":
                with tempfile.TemporaryDirectory(prefix="helm-pod-") as root:
                    result = await self._run(pod, Path(root))
                await self.client.patch_merge(
                    f"{_SYSTEM}/pods/{name}", _build_status(pod, result), subresource="status"
                )
                return result
        return None

    async def _run(self, pod: JsonObject, root: Path) -> PodResult:
        [container] = get_objects(pod, "spec", "containers")
        mounts = _mount_volumes(pod, container, root)

        def relocate(text: str) -> str:
            """Prefix a path inside a volume mount with the Pod's temporary root, also in `--option=PATH`.

            Other text is returned unchanged.
            """
            option, equals, path = text.rpartition("=")
            is_mounted = any(Path(path).is_relative_to(mount) for mount in mounts)
            return f"{option}{equals}{root}{path}" if is_mounted else text

        variables = {name: relocate(value) for name, value in (await self._read_variables(container)).items()}
        account = f"system:serviceaccount:kube-system:{get_str(pod, 'spec', 'serviceAccountName')}"
        variables |= {
            "PATH": str(self.helm.parent),
            "KUBECONFIG": str(self.issue_kubeconfig(account)),
            "SSL_CERT_FILE": str(self.ca_path),
        }
        argv = [
            str(item).replace("$$", "$") for item in (*get_list(container, "command"), *get_list(container, "args"))
        ]
        process = await asyncio.create_subprocess_exec(
            *map(relocate, argv),
            cwd=relocate(get_str(container, "workingDir")),
            env=variables,
            stdin=asyncio.subprocess.DEVNULL,
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.STDOUT,
        )
        try:
            output, _ = await process.communicate()
        finally:
            if process.returncode is None:
                process.kill()
        return PodResult(await process.wait(), output.decode(errors="replace"))

    async def _read_variables(self, container: JsonObject) -> dict[str, str]:
        """Return the container's environment variables, with references to ConfigMaps resolved.

        A literal `KUBERNETES_SERVICE_*` is left out: it names Talos's local API proxy, which does not listen here.
        """
        variables: dict[str, str] = {}
        for variable in get_objects(container, "env"):
            name = get_str(variable, "name")
            reference = get_object(variable, "valueFrom", "configMapKeyRef")
            if reference:
                config = await self.client.find(f"{_SYSTEM}/configmaps/{get_str(reference, 'name')}") or EMPTY
                variables[name] = get_str(config, "data", get_str(reference, "key"))
            elif not name.startswith("KUBERNETES_SERVICE_"):
                variables[name] = get_str(variable, "value")
        return variables


def build_installer_rbac(account: str) -> tuple[JsonObject, JsonObject]:
    """Return the Helm Job's ServiceAccount in kube-system, and its binding to cluster-admin."""
    return (
        {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": account, "namespace": "kube-system"}},
        {
            "apiVersion": f"{_RBAC}/v1",
            "kind": "ClusterRoleBinding",
            "metadata": {"name": account},
            "roleRef": {"apiGroup": _RBAC, "kind": "ClusterRole", "name": "cluster-admin"},
            "subjects": [{"kind": "ServiceAccount", "name": account, "namespace": "kube-system"}],
        },
    )


def _mount_volumes(pod: JsonObject, container: JsonObject, root: Path) -> list[str]:
    """Create a directory below `root` for each volume mount, and return the mount paths as the container sees them.

    Files that the downward API takes from the Pod's annotations are written into them.
    """
    volumes = {get_str(volume, "name"): volume for volume in get_objects(pod, "spec", "volumes")}
    mounts = {get_str(mount, "mountPath"): get_str(mount, "name") for mount in get_objects(container, "volumeMounts")}
    for path, name in mounts.items():
        directory = Path(f"{root}{path}")
        directory.mkdir(parents=True, exist_ok=True)
        for item in get_objects(volumes[name], "downwardAPI", "items"):
            if match := _ANNOTATION.fullmatch(get_str(item, "fieldRef", "fieldPath")):
                text = get_str(pod, "metadata", "annotations", match[1])
                (directory / get_str(item, "path")).write_text(text, encoding="utf-8")
    return list(mounts)


def _build_status(pod: JsonObject, result: PodResult) -> JsonObject:
    [container] = get_objects(pod, "spec", "containers")
    status: JsonObject = {
        "name": container["name"],
        "image": container["image"],
        "imageID": "",
        "ready": False,
        "restartCount": 0,
        "state": {"terminated": {"exitCode": result.code}},
    }
    return {"status": {"phase": "Failed" if result.code else "Succeeded", "containerStatuses": [status]}}
