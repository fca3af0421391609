"""Presents backups and their change to the judge of outages, as two commits of a repository would."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.outages.judge import NetworkQuestion
from gitops_ctl.devices.config.outages.status import SwitchStatus
from gitops_ctl.devices.config.outages.versions import CommitEdit, ConfigVersion, ConfigWrite, SpecEdit, SwitchVersions
from gitops_ctl.devices.consequences.cabling import NetworkCabling
from gitops_ctl.devices.consequences.switch import Switch, may_worsen

_BEFORE: Final = "before"
_AFTER: Final = "after"
"""Each stands for a commit, and for the blobs that it brings."""
_ENFORCED: Final[JsonObject] = {"spec": {"driftPolicy": "revert"}}


class BackupVersions(SwitchVersions):
    """Each switch is enforced, has the version of its backup, and has no consent. `after` has those that change."""

    def __init__(self, before: Mapping[str, Switch], after: Mapping[str, Switch]) -> None:
        self._switches = {_BEFORE: before, _AFTER: after}

    def build_question(self, cabling: NetworkCabling) -> NetworkQuestion:
        before = self._switches[_BEFORE]
        after = self._switches[_AFTER]
        names = {**before, **after}
        return NetworkQuestion(
            commit=_AFTER,
            versions=[ConfigVersion(name, _AFTER if name in after else _BEFORE, name, name) for name in names],
            # A new switch is taken to have its data already.
            statuses={name: SwitchStatus(_BEFORE) for name in after if name in before},
            choose_base=lambda base: base,
            is_signed=lambda _version, _consent: False,
            ignores_window=lambda _version: False,
            read_cabling=lambda: cabling,
            with_risks=True,
        )

    def find_tree(self, commit: str) -> str:
        return commit

    def has_version(self, commit: str, version: ConfigVersion) -> bool:
        return version.blob == commit

    def find_version(self, commit: str, like: ConfigVersion, *, tree: str) -> ConfigVersion:
        return like._replace(blob=commit)

    def list_edits(self, version: ConfigVersion, *, base: str, commit: str) -> Iterator[CommitEdit]:
        yield CommitEdit(commit, self.may_worsen(ConfigWrite(version._replace(blob=base), version)))

    def read_object(self, version: ConfigVersion) -> JsonObject:
        return _ENFORCED

    def compare(self, write: ConfigWrite) -> SpecEdit:
        if write.old == write.new:
            return SpecEdit()
        before, after = (self._switches[version.blob][version.device] for version in write)
        return SpecEdit(changes_spec=True, may_worsen=may_worsen(before, after), is_enforced=True)

    def read_with_facts(self, versions: Sequence[ConfigVersion], commit: str) -> Switch:
        return self._switches[versions[0].blob][versions[0].device]
