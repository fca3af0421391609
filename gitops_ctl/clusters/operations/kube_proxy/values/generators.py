"""Name the tools in a repository that generate Talos machine configuration.

A migration edits the machines themselves, so the next run of such a tool would undo it. Many of their inputs are
templates, so this searches text. It cannot tell which patches a tool applies, and therefore names the tool in any case.
"""

import posixpath
import re
from dataclasses import dataclass
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.values.files import RepositoryFiles
from gitops_ctl.core.conditions import format_list

_YAML: Final = r"\.ya?ml(\.(j2|jinja2?|tpl|tftpl|tmpl|gotmpl))?$"
_SCRIPTS: Final = r"(\.(sh|bash|just|mk|nu|toml|ya?ml)|Makefile|[Jj]ustfile)$"
_PATCH: Final = "a patch for the control planes"


@dataclass(frozen=True, slots=True)
class ConfigGenerator:
    """A tool, the patterns for the path and the text of its input, and the `place` for a setting in that input."""

    name: str
    path: str
    text: str
    place: str = _PATCH


GENERATORS: Final = (
    ConfigGenerator("talhelper", rf"talconfig[^/]*{_YAML}", r"\S", "controlPlane.patches"),
    ConfigGenerator("talhelper", _YAML, r"^ +(- )?installDisk(Selector)?:", "controlPlane.patches"),
    ConfigGenerator("TOPF", rf"(^|/)topf{_YAML}", r"\S", "a patch in control-plane/"),
    ConfigGenerator("Talm", r"\.(ya?ml|tpl)$", r'include "talm\.|include "talos\.config"', "its templates"),
    ConfigGenerator("Omni", _YAML, r"^kind: ControlPlane\s*$", "the patches of the cluster template"),
    ConfigGenerator("Cluster API", _YAML, r"^kind: TalosControlPlane(Template)?\s*$", "its strategicPatches"),
    ConfigGenerator(
        "Terraform or OpenTofu",
        r"\.(tf|tofu|hcl)$",
        r'"talos_machine_configuration(_apply|_controlplane)?"|source *= *"[\w-]+/talos/\w+"',
        "config_patches",
    ),
    ConfigGenerator("Pulumi", r"\.(ts|js|py|go)$", r"machine\.(New)?ConfigurationApply\b", "configPatches"),
    ConfigGenerator("talosctl", _SCRIPTS, r"talosctl\b.{0,200}\b(gen config|machineconfig (gen|patch))"),
    ConfigGenerator("talosctl apply-config", _YAML, r"^ {2,4}type: [\"']?controlplane\b", "that file"),
)

_DISABLES: Final = re.compile(
    r"^( *)proxy: *\n(?:\1 .*\n| *\n){0,20}?\1 +disabled: *true"  # YAML
    r"|\bproxy\\?\"? *[:=] *\{\s*\\?\"?disabled\\?\"? *[:=] *[Tt]rue"  # JSON, HCL and flow style
    r"|/cluster/proxy\b.*\s+value:\s*(?:disabled: *)?true"  # a JSON patch
    r"|kind: KubeProxyConfig *\n(?:(?! *---).*\n){0,20}? *enabled: *false",
    re.MULTILINE,
)


def describe_generators(repository: RepositoryFiles, *, target: str) -> list[str]:
    """Return a note for each directory of a generator, with what it needs so that it keeps the mode `target`.

    Each directory may belong to another cluster, so only a setting in or below it counts.
    """
    inputs: dict[tuple[str, str, str], list[str]] = {}
    for file in repository.paths:
        for generator in GENERATORS:
            if not re.search(generator.path, file):
                continue
            if re.search(generator.text, repository.read_uncommented(file), re.MULTILINE):
                directory = posixpath.join(posixpath.dirname(file), "")
                inputs.setdefault((generator.name, generator.place, directory), []).append(file)
                break

    disabling = _find_disabling(repository) if inputs else []
    notes = []
    for (name, place, directory), files in inputs.items():
        action = _describe_action(place, [item for item in disabling if item.startswith(directory)], target=target)
        notes.append(
            f"{name} takes machine configuration from {_format_files(files)}, which the migration does not edit; "
            f"if that is for this cluster: {action}"
        )
    return notes


def _find_disabling(repository: RepositoryFiles) -> list[str]:
    """Return the place of each setting that disables kube-proxy, as `file:line`."""
    places = []
    for file in repository.list_sources("roxy"):
        text = repository.read_uncommented(file)
        if match := _DISABLES.search(text):
            line = text.count("\n", 0, match.end()) + 1
            places.append(f"{file}:{line}")
    return places


def _describe_action(place: str, disabling: list[str], *, target: str) -> str:
    if target == "enabled":
        return f"stop disabling kube-proxy in {_format_files(disabling) or place}, or its next apply disables it again"
    if disabling:
        return (
            f"kube-proxy is disabled in {_format_files(disabling)}; make sure that each control plane gets "
            "that setting, or the next apply brings kube-proxy back"
        )
    return (
        f"its next apply brings kube-proxy back, unless you set cluster.proxy.disabled: true in {place} "
        "(enabled: false if the machines have a KubeProxyConfig); apply that only after the migration"
    )


def _format_files(files: list[str]) -> str:
    # A pull request cuts long lines, and the action comes last.
    return format_list(files, limit=2)
