"""Read the `kubeProxyReplacement` and the version of Cilium that a repository would deploy."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.git_mode import GitMode
from gitops_ctl.clusters.operations.kube_proxy.image_version import read_deployed_version
from gitops_ctl.clusters.operations.kube_proxy.values.edits import KEY, LayerStack
from gitops_ctl.clusters.operations.kube_proxy.values.files import RepositoryFiles, RepositoryOrigin
from gitops_ctl.clusters.operations.kube_proxy.values.locate import choose_deployment
from gitops_ctl.clusters.operations.kube_proxy.values.model import CiliumDeployment, ValuesLocator, ValuesRefused
from gitops_ctl.clusters.operations.model import Mode
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.documents.edit.editor import MaybeValue

_ON: Final = frozenset({"true", "strict", "yes", "y", "on"})
"""Helm reads YAML 1.1, and charts before 1.14 say `strict`."""


def read_git_mode(
    files: Mapping[str, bytes], *, locator: ValuesLocator, origin: RepositoryOrigin | None = None
) -> GitMode:
    """Return the mode that Cilium's values ask for, or why that is not known. They need not be editable."""
    repository = RepositoryFiles(files, origin)
    try:
        deployment = choose_deployment(repository, locator)
    except ValuesRefused as error:
        return GitMode(detail=error.message)
    layers = LayerStack(repository, deployment)

    def look_up(name: str) -> JsonValue:
        return next((patch[name] for patch in deployment.patched if name in patch), None) or layers.lookup(name)

    found = GitMode(detail=deployment.refusal[1]) if _is_set_elsewhere(deployment) else _read_layers(deployment, layers)
    return replace(found, version=read_deployed_version(look_up, deployment.version))


def _is_set_elsewhere(deployment: CiliumDeployment) -> bool:
    """Return True if something other than the deployment's layers decides the value."""
    if deployment.refusal[0] == "PatchedRelease":  # often only for the address of each cluster's API server
        return any(KEY in name.split(".") for patch in deployment.patched for name in patch)
    return bool(deployment.refusal[0])


def _read_layers(deployment: CiliumDeployment, layers: LayerStack) -> GitMode:
    setters = layers.setters(layers.mode_key)
    if override := layers.find_agent_override():
        return _parse_mode(override[1], f"{override[0]} of {deployment.title}")
    if not setters:
        whole = (layer for layer in deployment.layers if layer.form != "single")
        if blocked := [message for _, message in map(layers.get_blocker, whole) if message]:
            return GitMode(detail=blocked[0])
        return GitMode(Mode.ENABLED, f"{deployment.title}, which leaves it at the chart's default")

    # A Secret above this layer rarely has the key. If it has, the same value here does no harm.
    layer = setters[0].layer
    if layer.blocked_reason:  # Git does not show the value, or the file is deployed from a tag
        return GitMode(detail=layer.blocked_message)
    found = _parse_mode(setters[0].value, layer.file)

    # The replacement counts as on only if it is so for each release of the tool.
    rivals = [_parse_mode(other.value, "").mode for other in setters if other.layer == layer.kept_equal]
    if found.mode is Mode.REPLACED and any(mode is not Mode.REPLACED for mode in rivals):
        return GitMode(detail=f"{layer.description} and the inline values of {deployment.title} differ in {KEY}")
    return found


def _parse_mode(value: MaybeValue, place: str) -> GitMode:
    text = str(value).strip().lower()
    if "$" in text or "{" in text:
        return GitMode(detail=f"{KEY} in {place} is substituted later")
    return GitMode(Mode.REPLACED if text in _ON else Mode.ENABLED, place)
