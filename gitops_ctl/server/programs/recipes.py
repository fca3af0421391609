"""Recipes for the programs that are built from Go modules.

Each directory under `modules/` pins one project with its own go.mod and go.sum, so that their dependencies never have
to agree. `-mod=readonly` rejects any module whose checksum is not listed there.

Compiling client-go takes minutes. The lab's Kueue and Node Feature Discovery therefore pin the same versions of it and
of its dependencies, so that Go's build cache serves the second.
"""

import hashlib
import json
import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

_MODULES = Path(__file__).with_name("modules")
_GIB = 1024**3

# Pin every setting that affects the output, regardless of the caller's environment.
GO_ENVIRONMENT: Mapping[str, str] = {
    "CGO_ENABLED": "0",
    "GO111MODULE": "on",
    "GOFLAGS": "-mod=readonly -trimpath -buildvcs=false",
    "GOWORK": "off",
}


@dataclass(frozen=True, slots=True, eq=False)
class Recipe:
    """How to build the programs of one module.

    Attributes:
        name: its directory under `modules`.
        module: import path of the required module, whose version is the recipe's version.
        programs: main package by program name.
        version_variables: packages whose gitVersion is set to the version, as in the upstream build.
        main_version: set `main.Version` to the version without the leading v.
        version_symbol: a variable that is set to the version.
        tags: build tags.
        needs_c: the build needs a C compiler.
        disk_bytes: free space needed for a clean build, including Go's caches.
        memory_bytes: memory needed to link the largest program.
    """

    name: str
    module: str
    programs: Mapping[str, str]
    version_variables: tuple[str, ...] = ()
    main_version: bool = False
    version_symbol: str = ""
    tags: tuple[str, ...] = ()
    needs_c: bool = False
    disk_bytes: int = 2 * _GIB
    memory_bytes: int = _GIB
    modules: Path = _MODULES

    @property
    def directory(self) -> Path:
        return self.modules / self.name

    @property
    def version(self) -> str:
        """The version pinned in go.mod."""
        text = (self.directory / "go.mod").read_text()
        result = re.search(rf"^(?:require )?\s*{re.escape(self.module)} (v\S+)", text, re.MULTILINE)
        assert result, f"{self.directory}/go.mod does not require {self.module}"
        return result[1]

    @property
    def linker_flags(self) -> str:
        values = []
        for package in self.version_variables:
            major, minor, _ = self.version.lstrip("v").split(".", 2)
            known = {"gitVersion": self.version, "gitMajor": major, "gitMinor": minor, "gitTreeState": "clean"}
            values += [f"-X {package}.{variable}={value}" for variable, value in known.items()]
        if self.main_version:
            values.append(f"-X main.Version={self.version.lstrip('v')}")
        if self.version_symbol:
            values.append(f"-X {self.version_symbol}={self.version}")
        return " ".join(["-s", "-w", *values])

    @property
    def environment(self) -> Mapping[str, str]:
        return {**GO_ENVIRONMENT, "CGO_ENABLED": "1"} if self.needs_c else GO_ENVIRONMENT

    @property
    def tag_arguments(self) -> tuple[str, ...]:
        return ("-tags", ",".join(self.tags)) if self.tags else ()

    def key(self) -> str:
        """Return a cache key from the recipe's name, go.mod, go.sum and build settings. It excludes the Go version."""
        digest = hashlib.sha256()
        for part in ((self.directory / "go.mod").read_bytes(), (self.directory / "go.sum").read_bytes()):
            digest.update(hashlib.sha256(part).digest())
        settings = {
            "environment": dict(self.environment),
            "ldflags": self.linker_flags,
            "programs": dict(self.programs),
        }
        if self.tags:
            settings["tags"] = ",".join(self.tags)
        digest.update(json.dumps(settings, sort_keys=True).encode())
        return f"{self.name}-{digest.hexdigest()[:16]}"


KUBERNETES = Recipe(
    name="kubernetes",
    module="k8s.io/kubernetes",
    programs={
        name: f"k8s.io/kubernetes/cmd/{name}"
        for name in ("kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl")
    },
    version_variables=("k8s.io/component-base/version", "k8s.io/client-go/pkg/version"),
    disk_bytes=8 * _GIB,
    memory_bytes=5 * _GIB // 2,
)
ETCD = Recipe(name="etcd", module="go.etcd.io/etcd/server/v3", programs={"etcd": "go.etcd.io/etcd/server/v3"})
KWOK = Recipe(name="kwok", module="sigs.k8s.io/kwok", programs={"kwok": "sigs.k8s.io/kwok/cmd/kwok"})
GITEA = Recipe(
    name="gitea",
    module="code.gitea.io/gitea",
    programs={"gitea": "code.gitea.io/gitea"},
    main_version=True,
    tags=("sqlite", "sqlite_unlock_notify"),
    needs_c=True,
    disk_bytes=4 * _GIB,
    memory_bytes=2 * _GIB,
)


# For platforms without a pinned package. A test holds them to the versions of the packages.
KUSTOMIZE_RECIPE = Recipe(
    name="kustomize",
    module="sigs.k8s.io/kustomize/kustomize/v5",
    programs={"kustomize": "sigs.k8s.io/kustomize/kustomize/v5"},
    version_symbol="sigs.k8s.io/kustomize/api/provenance.version",
)
HELM_RECIPE = Recipe(
    name="helm",
    module="helm.sh/helm/v4",
    programs={"helm": "helm.sh/helm/v4/cmd/helm"},
    version_symbol="helm.sh/helm/v4/internal/version.version",
    disk_bytes=3 * _GIB,
)

CONTROL_PLANE = (ETCD, KUBERNETES)
