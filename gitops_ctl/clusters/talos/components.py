"""Where a machine configuration names the image of each Kubernetes component."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.clusters.talos.config_documents import LEGACY, ConfigDocument, split_documents
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str


@dataclass(frozen=True, slots=True)
class KubernetesComponent:
    """A Kubernetes component, such as the kubelet, and where a Talos machine configuration has its settings.

    They are in the document of type `kind` if there is one, and otherwise at `path` in the legacy document.
    `repository` is that of Talos's default image.
    """

    name: str
    kind: str
    path: tuple[str, str]
    repository: str

    def find_settings(self, documents: Sequence[ConfigDocument]) -> JsonObject:
        contents = {document.kind: document.content for document in documents}
        return contents.get(self.kind) or get_object(contents.get(LEGACY, EMPTY), *self.path)

    def find_image(self, documents: Sequence[ConfigDocument]) -> str:
        """Return the configured image, or an empty string where Talos's default applies."""
        return get_str(self.find_settings(documents), "image")

    def build_image(self, documents: Sequence[ConfigDocument], version: str) -> str:
        """Return the image for `version`, keeping the configured repository and a `-fat` or `-slim` tag suffix."""
        image = self.find_image(documents)
        repository, tag = split_image(image)
        current = parse_image_version(image)
        return image if current == version else f"{repository or self.repository}:{version}{tag.removeprefix(current)}"


COMPONENTS: Final = (
    KubernetesComponent(
        "kube-apiserver", "KubeAPIServerConfig", ("cluster", "apiServer"), "registry.k8s.io/kube-apiserver"
    ),
    KubernetesComponent(
        "kube-controller-manager",
        "KubeControllerManagerConfig",
        ("cluster", "controllerManager"),
        "registry.k8s.io/kube-controller-manager",
    ),
    KubernetesComponent(
        "kube-scheduler", "KubeSchedulerConfig", ("cluster", "scheduler"), "registry.k8s.io/kube-scheduler"
    ),
    KubernetesComponent("kube-proxy", "KubeProxyConfig", ("cluster", "proxy"), "registry.k8s.io/kube-proxy"),
    KubernetesComponent("kubelet", "KubeletConfig", ("machine", "kubelet"), "ghcr.io/siderolabs/kubelet"),
)


def split_image(image: str) -> tuple[str, str]:
    """Return the repository and the tag of an image reference, without its digest."""
    name = image.partition("@")[0]
    repository, colon, tag = name.rpartition(":")
    return (repository, tag) if colon and "/" not in tag else (name, "")


def parse_image_version(image: str) -> str:
    """Return the tag of an image without the suffix `-fat` or `-slim` that kubelet images may have."""
    return split_image(image)[1].removesuffix("-fat").removesuffix("-slim")


def list_component_versions(config: bytes) -> Mapping[str, str]:
    """Return the version in each component's image, such as `v1.36.3`; empty where Talos's default applies.

    Raises:
        ConfigRefused: the configuration cannot be parsed.
    """
    documents = split_documents(config)
    return {component.name: parse_image_version(component.find_image(documents)) for component in COMPONENTS}
