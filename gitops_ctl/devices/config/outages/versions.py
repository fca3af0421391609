"""The versions of device configurations that the judge compares, and what it asks of their source."""

from abc import ABC, abstractmethod
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.consequences.switch import Switch


class ConfigVersion(NamedTuple):
    """One version of a device configuration: its file, the blob of that, its name, and its CiscoDevice."""

    path: str
    blob: str
    name: str
    device: str


class ConfigWrite(NamedTuple):
    """The version of a configuration that its device has, and the one that it is to get."""

    old: ConfigVersion
    new: ConfigVersion


class SpecEdit(NamedTuple):
    """How two versions of a configuration differ.

    Attributes:
        may_worsen: False if the write can make nothing worse, whatever the rest of the network is like.
        is_enforced, group: of the newer version. `group` is the name of its `checks.group`.
    """

    changes_spec: bool = False
    may_worsen: bool = False
    is_enforced: bool = False
    group: str = ""


class CommitEdit(NamedTuple):
    """One commit's own change of a spec. One that starts to enforce it also answers for the edits before it."""

    commit: str
    may_worsen: bool


class WriteStage(NamedTuple):
    """What is left of some writes once the earlier commits are written. `later` are the commits that are left."""

    writes: Sequence[ConfigWrite]
    later: frozenset[str]


class SwitchVersions(ABC):
    """All that the judge reads: from a repository, or from backups and their change."""

    @abstractmethod
    def find_tree(self, commit: str) -> str: ...

    @abstractmethod
    def has_version(self, commit: str, version: ConfigVersion) -> bool: ...

    @abstractmethod
    def find_version(self, commit: str, like: ConfigVersion, *, tree: str) -> ConfigVersion | None: ...

    @abstractmethod
    def list_edits(self, version: ConfigVersion, *, base: str, commit: str) -> Iterator[CommitEdit]:
        """Yield the commits after `base` and up to `commit` that changed the spec of a configuration, newest first."""

    @abstractmethod
    def read_object(self, version: ConfigVersion) -> JsonObject: ...

    @abstractmethod
    def compare(self, write: ConfigWrite) -> SpecEdit: ...

    @abstractmethod
    def read_with_facts(self, versions: Sequence[ConfigVersion], commit: str) -> Switch | None:
        """Return the switch that the configurations of one device make, with the facts that `commit` has of it."""

    def is_return(self, write: ConfigWrite, written: Sequence[str]) -> bool:
        """Return True if a write brings back the data from before the last one. `written` is as in `SwitchStatus`."""
        return False

    def list_same_change(
        self, versions: Sequence[ConfigVersion], *, commits: Iterable[str], newest: str
    ) -> Iterable[ConfigWrite]:
        """Return the versions whose file one of `commits` changed, and whose spec has not changed after `newest`.

        Each comes with the version from before `newest`.
        """
        return ()

    def list_stages(self, writes: Sequence[ConfigWrite], commit: str) -> Iterable[WriteStage]:
        """Return the stage before each commit of the writes that may make something worse, but for the first."""
        return ()

    def may_worsen(self, write: ConfigWrite) -> bool:
        """Return False if a write can make nothing worse, whatever the rest of the network is like."""
        return self.compare(write).may_worsen

    def read_states(
        self, versions: Iterable[ConfigVersion], writes: Iterable[ConfigWrite], commit: str
    ) -> tuple[dict[str, Switch], dict[str, Switch]]:
        """Return all switches of a network before some writes, and the written ones after them.

        `versions` has each configuration of the network as it is after the writes, in `commit`.
        """
        old_versions = {write.new.name: write.old for write in writes}
        by_device: dict[str, list[ConfigVersion]] = defaultdict(list)
        for version in versions:
            by_device[version.device].append(version)

        before = {device: [old_versions.get(item.name, item) for item in own] for device, own in by_device.items()}
        after = {device: own for device, own in by_device.items() if own != before[device]}
        return self._read_switches(before, commit), self._read_switches(after, commit)

    def _read_switches(self, versions: Mapping[str, Sequence[ConfigVersion]], commit: str) -> dict[str, Switch]:
        switches = {device: self.read_with_facts(own, commit) for device, own in versions.items()}
        return {device: switch for device, switch in switches.items() if switch is not None}
