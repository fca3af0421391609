"""What a Kubernetes upgrade changes in a machine configuration, and which versions run."""

from collections.abc import Iterator, Mapping, Sequence

from gitops_ctl.clusters.operations.maintenance.config_tree import ConfigMapping
from gitops_ctl.clusters.operations.maintenance.releases import REMOVED
from gitops_ctl.clusters.operations.plan.versions import parse_minor, parse_version
from gitops_ctl.clusters.operations.worker.observe.machine import MachineSnapshot
from gitops_ctl.clusters.talos.components import COMPONENTS, KubernetesComponent, parse_image_version
from gitops_ctl.clusters.talos.config_documents import LEGACY, split_documents
from gitops_ctl.clusters.talos.machine_config import parse_kube_proxy_settings
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_objects, get_str


def select_components(step: str, *, is_control_plane: bool) -> tuple[KubernetesComponent, ...]:
    """Return the Kubernetes components that an upgrade step changes on a machine: the one that it names, or else all.

    A worker has only the kubelet, so the result may be empty.
    """
    named = [component for component in COMPONENTS if component.name == step.partition("-")[2]]
    return tuple(component for component in named or COMPONENTS if is_control_plane or component.name == "kubelet")


def build_image_patches(config: bytes, components: Sequence[KubernetesComponent], version: str) -> list[ConfigMapping]:
    """Return the patches that give the components their new images, in the form that the configuration uses.

    A disabled kube-proxy only has an existing image updated, so that a later migration back does not start an old one.
    """
    documents = split_documents(config)
    patches: list[ConfigMapping] = []
    for component in components:
        is_unused = component.name == "kube-proxy" and not parse_kube_proxy_settings(config).enabled
        if is_unused and not component.find_image(documents):
            continue
        settings: ConfigMapping = {"image": component.build_image(documents, version)}
        if any(document.kind == component.kind for document in documents):
            patches.append({"apiVersion": LEGACY, "kind": component.kind, **settings})
        else:
            patches.append({component.path[0]: {component.path[1]: settings}})
    return patches


def list_new_images(active: bytes, desired: bytes) -> Iterator[tuple[str, bool]]:
    """Yield each component image that `desired` changes from `active`, and whether it is the kubelet's.

    The image of kube-proxy is left out, because the machine does not start it itself.
    """
    before = split_documents(active)
    after = split_documents(desired)
    for component in COMPONENTS:
        image = component.find_image(after)
        if image and image != component.find_image(before) and component.name != "kube-proxy":
            yield image, component.name == "kubelet"


def list_removed_settings(config: bytes, version: str) -> Iterator[str]:
    """Yield each flag, feature gate and admission plugin of a machine configuration that Kubernetes `version` removes.

    Each is formatted as `component --flag` or `component --flag=name`. Components that already have that minor version
    are skipped.
    """
    documents = split_documents(config)
    minor = parse_minor(version)
    removed = REMOVED.get(minor or 0, {})
    for component in COMPONENTS:
        if parse_minor(parse_image_version(component.find_image(documents))) == minor:
            continue
        for flag, value in get_object(component.find_settings(documents), "extraArgs").items():
            if flag in removed.get(component.name, "").split():
                yield f"{component.name} --{flag}"
            items = ",".join(map(str, value)) if isinstance(value, (list, tuple)) else str(value)
            names = {item.partition("=")[0].strip() for item in items.split(",")}
            yield from (f"{component.name} --{flag}={name}" for name in removed.get(flag, "").split() if name in names)


def list_running_versions(
    snapshot: MachineSnapshot, *, node: JsonObject, mirrors: Sequence[JsonObject]
) -> Mapping[str, str]:
    """Return the running version of a machine's kubelet and of each of its control plane components, by name.

    They are read from its `node` and from `mirrors`, the mirror Pods. An unknown version is an empty string.
    """
    pods = {get_str(pod, "metadata", "name"): pod for pod in mirrors}
    versions = {
        component.name: get_pod_version(pods.get(f"{component.name}-{snapshot.spec.node}", EMPTY))
        for component in COMPONENTS
        if component.name in snapshot.static_versions
    }
    return {**versions, "kubelet": get_str(node, "status", "nodeInfo", "kubeletVersion")}


def find_lowest_version(mirrors: Sequence[JsonObject], kube_proxy: JsonObject) -> str | None:
    """Return the lowest Kubernetes version of the control plane's Pods and kube-proxy, or None if unknown.

    `kube_proxy` is the DaemonSet, or empty if there is none.
    """
    names = tuple(f"{component.name}-" for component in COMPONENTS)
    pods = [pod for pod in mirrors if get_str(pod, "metadata", "name").startswith(names)]
    versions = map(get_pod_version, (*pods, get_object(kube_proxy, "spec", "template")) if pods else ())
    known = {parsed: version for version in versions if (parsed := parse_version(version)) is not None}
    return known[min(known)] if known else None


def get_pod_version(pod: JsonObject) -> str:
    """Return the version in the image of the first container of a Pod or Pod template."""
    container = next(iter(get_objects(pod, "spec", "containers")), EMPTY)
    return parse_image_version(get_str(container, "image"))
