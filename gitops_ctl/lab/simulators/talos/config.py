"""Parse and validate the parts of a machine configuration that the tests need.

Sources: pkg/machinery/config/types/k8s/proxy.go and pkg/machinery/config/container/validate.go.
"""

import re
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import yaml

from gitops_ctl.core.bounded_yaml import load_all

CONTROL_PLANE_ONLY = ("KubeProxyConfig", "KubeFlannelCNIConfig", "KubeAPIServerConfig", "KubeSchedulerConfig")
MODES = ("iptables", "ipvs", "nftables")
DEFAULT_IMAGE = "registry.k8s.io/kube-proxy:v1.36.3"
_READ_AT_BOOT = ("type", "token", "env", "files", "udev", "disks", "systemDiskEncryption")
"""Fields of `machine` that CanApplyImmediate does not exempt (machined/pkg/runtime/v1alpha1/v1alpha1_runtime.go, 1.13)."""
_CONFLICT = "{what} config in v1alpha1 config ({path}) can't be used with {document} document, please remove it to avoid conflicts"


class ParseError(Exception):
    """The text cannot be parsed as a configuration."""


class InvalidError(Exception):
    """The configuration is invalid. The message lists all errors."""

    def __init__(self, errors: list[str]) -> None:
        noun = "error" if len(errors) == 1 else "errors"
        super().__init__(f"{len(errors)} {noun} occurred:\n" + "".join(f"\t* {error}\n" for error in errors) + "\n")


@dataclass(frozen=True)
class ProxySettings:
    """The effective kube-proxy settings."""

    enabled: bool
    image: str
    mode: str
    config: dict[str, Any] | None
    extra_args: dict[str, Any]

    @cached_property
    def file(self) -> str:
        """The YAML text of kube-proxy's configuration file. Cached, because many responses include its checksum."""
        head = {"apiVersion": "kubeproxy.config.k8s.io/v1alpha1", "kind": "KubeProxyConfiguration", "mode": self.mode}
        return yaml.safe_dump({**head, **(self.config or {})})


class SimulatedConfig:
    """A parsed Talos machine configuration. Creating it raises ParseError for bad YAML or a duplicate document."""

    def __init__(self, text: bytes) -> None:
        try:
            documents = [obj for obj in load_all(text.decode()) if obj is not None]
        except (yaml.YAMLError, UnicodeDecodeError) as error:
            line = getattr(getattr(error, "problem_mark", None), "line", 0) + 1
            raise ParseError(f"yaml: line {line}: {getattr(error, 'problem', 'not UTF-8')}") from None
        if not all(isinstance(obj, dict) for obj in documents):
            raise ParseError("yaml: unmarshal errors: cannot unmarshal into a document")
        self.text = text
        self.legacy: dict[str, Any] | None = None
        self.documents: dict[str, dict[str, Any]] = {}
        for obj in documents:
            kind = obj.get("kind")
            if kind is None and obj.get("version") == "v1alpha1":
                self._require_unique(self.legacy is None, "v1alpha1")
                self.legacy = obj
            else:
                self._require_unique(str(kind) not in self.documents or "name" in obj, str(kind))
                self.documents[str(kind) if "name" not in obj else f"{kind}/{obj['name']}"] = obj

    @staticmethod
    def _require_unique(condition: bool, kind: str) -> None:
        if not condition:
            raise ParseError(f"not a valid config document: duplicate document: {kind}")

    @cached_property
    def proxy(self) -> ProxySettings:
        document = self.documents.get("KubeProxyConfig")
        if document is not None:
            return ProxySettings(
                enabled=document.get("enabled", True) is True,
                image=document.get("image", ""),
                mode=document.get("mode", "nftables"),
                config=document.get("config") or {},
                extra_args=document.get("extraArgs") or {},
            )
        block = self.get_block("cluster", "proxy") or {}
        return ProxySettings(
            enabled=not block.get("disabled", False),
            image=block.get("image") or DEFAULT_IMAGE,
            mode=block.get("mode", "nftables"),
            config=None,
            extra_args=block.get("extraArgs") or {},
        )

    @property
    def kubeprism_port(self) -> int | None:
        """The KubePrism port, or None if it is disabled."""
        document = self.documents.get("KubePrismConfig")
        if document is not None:
            return int(document.get("port", 7445))
        block = self.get_block("machine", "features", "kubePrism") or {}
        return int(block.get("port", 7445)) if block.get("enabled") else None

    @property
    def boot_settings(self) -> dict[str, Any]:
        """The settings that Talos before 1.14 changes only with a reboot."""
        return {name: value for name, value in (self.get_block("machine") or {}).items() if name in _READ_AT_BOOT}

    def get_block(self, *path: str) -> dict[str, Any] | None:
        """Return the mapping at `path` in the legacy v1alpha1 document, or None if there is none."""
        result: Any = self.legacy or {}
        for step in path:
            result = result.get(step) if isinstance(result, dict) else None
        return result if isinstance(result, dict) else None

    def validate(self, machine_type: str) -> list[str]:
        """Validate the configuration and return its warnings.

        Raises:
            InvalidError: it has errors.
        """
        errors = list(self._list_errors(machine_type))
        if errors:
            raise InvalidError(errors)
        warnings = []
        document = self.documents.get("KubeProxyConfig", {})
        if document.get("enabled", True) and document.get("mode", "nftables") in ("iptables", "ipvs"):
            mode = document["mode"]
            warnings.append(f'proxy mode "{mode}" is not recommended, please switch to nftables if possible')
        if document.get("enabled", True) and document.get("extraArgs"):
            warnings.append("extra arguments for kube-proxy may not work as expected, please use configuration instead")
        return warnings

    def _list_errors(self, machine_type: str) -> Any:
        proxy = self.documents.get("KubeProxyConfig")
        prism = self.documents.get("KubePrismConfig")
        if proxy is not None and self.get_block("cluster", "proxy") is not None:
            yield _CONFLICT.format(what="cluster proxy", path=".machine.cluster.proxy", document="KubeProxyConfig")
        if prism is not None and self.get_block("machine", "features", "kubePrism") is not None:
            yield _CONFLICT.format(what="KubePrism", path=".machine.features.kubePrism", document="KubePrismConfig")
        if machine_type == "worker":
            kinds = sorted(kind for kind in self.documents if kind in CONTROL_PLANE_ONLY)
            if kinds:
                yield f"the following document kinds are only allowed on control plane machines: [{' '.join(kinds)}]"
        if proxy is not None and proxy.get("enabled", True):
            if not proxy.get("image"):
                yield "proxy image cannot be empty"
            if proxy.get("mode", "nftables") not in MODES:
                yield f'invalid proxy mode "{proxy["mode"]}": supported modes are iptables, ipvs and nftables'
        declared = (self.legacy or {}).get("machine", {}).get("type")
        if declared is not None and not re.fullmatch("controlplane|worker|init", str(declared)):
            yield f'machine type is invalid: "{declared}"'
