"""The data trees of all releases and platforms as one tree."""

from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from gitops_ctl.devices.drivers.iosxe.config.facts import FACTS, PLATFORMS, RELEASES
from gitops_ctl.devices.yang.facts import Target, YangFacts
from tools.yang import release_26
from tools.yang.schema import Modules, SchemaNode

READ_RELEASES = tuple(release for release in RELEASES if release != release_26.RELEASE)
"""The releases whose facts come from their own modules."""


@dataclass(eq=False)
class MergedNode:
    """The nodes that have one path, by release, the newest first."""

    parent: MergedNode | None
    by_release: dict[str, SchemaNode]
    facts: YangFacts = FACTS

    @cached_property
    def newest(self) -> SchemaNode:
        return next(iter(self.by_release.values()))

    @property
    def name(self) -> str:
        return self.newest.name

    @cached_property
    def path(self) -> str:
        return f"{self.parent.path}/{self.name}" if self.parent else ""

    @cached_property
    def kind(self) -> str:
        return self.newest.kind

    @cached_property
    def key_sets(self) -> list[tuple[str, ...]]:
        return list(dict.fromkeys(node.keys for node in self.by_release.values()))

    @cached_property
    def targets(self) -> list[Target]:
        return [
            (release, platform)
            for release, platform in self.facts.targets
            if release in self.by_release and platform in self.by_release[release].place.platforms
        ]

    @cached_property
    def children(self) -> dict[str, MergedNode]:
        children: dict[str, MergedNode] = {}
        names: dict[tuple[str, str], str] = {}
        for release, node in self.by_release.items():
            for name, child in node.children.items():
                # A node keeps its name when a later release adds a sibling of the same name.
                merged_name = names.setdefault((child.place.module, child.name), name)
                children.setdefault(merged_name, MergedNode(self, {}, self.facts)).by_release.setdefault(release, child)
        for name, merged in children.items():
            if f"{self.path}/{name}".endswith(release_26.REMOVED):
                merged.by_release.pop(release_26.RELEASE, None)
        return children


def find_release_directories(directory: Path) -> dict[str, Path]:
    """Return the folder of each release, such as `17.9.1` for 17.9, the newest first."""
    found = {release: max(directory.glob(f"{release}.*"), default=None) for release in reversed(READ_RELEASES)}
    if missing := [release for release, path in found.items() if path is None]:
        raise SystemExit(f"{directory} has no folder for {', '.join(missing)}; see docs/develop/conformance.md")
    return {release: path for release, path in found.items() if path}


def load_releases(directory: Path) -> MergedNode:
    """Return the `native` container."""
    natives = {}
    for release, path in find_release_directories(directory).items():
        modules = Modules(path)
        if missing := set(PLATFORMS) - modules.module_sets.keys():
            raise SystemExit(f"{path} has no yang-set or capability file for {', '.join(sorted(missing))}")
        natives[release] = modules.native
    return MergedNode(None, {release_26.RELEASE: natives[release_26.BASE_RELEASE], **natives})
