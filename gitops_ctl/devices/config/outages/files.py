"""Reads the switches of a network from the blobs of a repository. Each blob is summarized once."""

import posixpath
import stat
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from itertools import islice
from typing import Final

from msgspec import Struct, field

from gitops_ctl.api.names import ANNOTATION_TAKES_OVER
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.json_fields import get_str_map
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_objects, get_str
from gitops_ctl.core.repository.file_history import list_file_commits, walk_first_parents
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange, diff_trees, find_entry, walk_tree
from gitops_ctl.core.repository.tree_entries import DIRECTORY, FILE, TreeEntry
from gitops_ctl.devices.config.declared_cables import read_graph_text, read_identities
from gitops_ctl.devices.config.declared_facts import read_declared_facts
from gitops_ctl.devices.config.objects import get_driver_name, get_inline, view_config
from gitops_ctl.devices.config.outages.consent import is_guarded
from gitops_ctl.devices.config.outages.versions import (
    CommitEdit,
    ConfigVersion,
    ConfigWrite,
    SpecEdit,
    SwitchVersions,
    WriteStage,
)
from gitops_ctl.devices.consequences.facts import NO_FACTS, HiddenFacts, add_facts
from gitops_ctl.devices.consequences.switch import Switch, may_worsen
from gitops_ctl.documents.files.selection import is_document_name
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.documents.tree_documents import load_documents, read_if_named
from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE, DEVICE_CONFIGS

_RESOURCES: Final = (*DEVICE_CONFIGS.values(), DEVICE, CONFIG_MAP)
_MAX_COMMITS_READ: Final = 1000
_PORTS_KEY: Final = "interfaces"
_KEYS_WITHOUT_PORTS: Final = frozenset({"vlan", "ntp", "logging", "snmp_server", "banner", "clock"})
"""Top-level keys of the data whose part in a summary does not depend on the interfaces."""


class ConfigSummary(Struct, frozen=True, gc=False):
    """A device configuration in a file. `switch` is None if its driver has no model."""

    namespace: str
    name: str
    device: str
    switch: Switch | None


class DeviceSummary(Struct, frozen=True):
    """A CiscoDevice in a file. `facts` is None if they are missing."""

    namespace: str
    name: str
    facts: HiddenFacts | None
    labels: dict[str, str]


class FileSummary(Struct, frozen=True, omit_defaults=True, gc=False):
    """What the model needs of one file.

    Attributes:
        identities: the name of each CiscoDevice, by its physical identity.
        graph: the text of the fleet policy's declared links.
    """

    configs: tuple[ConfigSummary, ...] = ()
    identities: dict[str, str] = field(default_factory=dict)
    graph: str = ""
    devices: tuple[DeviceSummary, ...] = ()


class FileCache:
    """What was learnt from blobs, so that none has to be parsed again: summaries, names and comparisons."""

    def __init__(self) -> None:
        self.summaries: dict[str, FileSummary] = {}
        self.names: dict[str, frozenset[tuple[str, str]]] = {}
        self.edits: dict[ConfigWrite, SpecEdit] = {}
        self.devices: dict[str, tuple[DeviceSummary, ...]] = {}
        self.changes: dict[tuple[str, str], list[PathChange]] = {}

    def keep(self, versions: Set[ConfigVersion]) -> None:
        """Forget all but what concerns these versions."""
        blobs = {version.blob for version in versions}
        self.summaries = {blob: summary for blob, summary in self.summaries.items() if blob in blobs}
        self.names = {blob: names for blob, names in self.names.items() if blob in blobs}
        self.edits = {write: edit for write, edit in self.edits.items() if write.new in versions}
        self.changes = {}


class NetworkFiles(SwitchVersions):
    """Reads versions of device configurations from one repository. `summaries` keeps the results by blob."""

    def __init__(self, store: ObjectStore, documents: DocumentCache, cache: FileCache | None = None) -> None:
        self.store = store
        self._cache = cache or FileCache()
        self.summaries = self._cache.summaries
        self._documents = documents
        self._listings: dict[tuple[str, str], dict[bytes, str]] = {}
        self._devices: dict[str, Mapping[str, Sequence[tuple[str, DeviceSummary]]]] = {}

    def preload(self, files: Iterable[tuple[str, str]]) -> None:
        """Parse, on several cores, those of the files that have no summary yet. Each is a path and a blob."""
        unknown = ((path, blob) for path, blob in files if blob not in self.summaries)
        unparsed = [(path, blob) for path, blob in unknown if self._documents.get(file=path, blob=blob) is None]
        texts = ((path, blob, read_if_named(self.store, path, _to_entry(blob), _RESOURCES)) for path, blob in unparsed)
        self._documents.preload(item for item in texts if item[2])

    def summarize(self, path: str, blob: str) -> FileSummary:
        if (summary := self.summaries.get(blob)) is None:
            documents = self._load(path, blob)
            configs = tuple(_summarize_config(item) for item in documents if item.id.kind in DEVICE_CONFIGS)
            summary = FileSummary(
                configs, read_identities(documents), read_graph_text(documents), _list_devices(documents)
            )
            self.summaries[blob] = summary
        return summary

    def read_switch(self, versions: Sequence[ConfigVersion]) -> Switch | None:
        """Return the switch that the configurations of one device make; None if its driver has no model."""
        if len(versions) == 1:
            (version,) = versions
            configs = self.summarize(version.path, version.blob).configs
            return next((item.switch for item in configs if item.name == version.name), None)

        return self._read_merged(versions, NO_FACTS)

    def _read_merged(self, versions: Sequence[ConfigVersion], facts: HiddenFacts) -> Switch | None:
        # Each has top-level keys of its own.
        objects = [document.tree for version in versions if (document := self.find_document(version))]
        merged = {key: value for obj in objects for key, value in get_inline(view_config(obj)).items()}
        return _read_switch(objects[0], merged, facts) if objects else None

    def read_with_facts(self, versions: Sequence[ConfigVersion], commit: str) -> Switch | None:
        facts = self._find_facts(versions[0], commit)
        switch = self._read_merged(versions, facts) if facts and facts.ports else self.read_switch(versions)
        return add_facts(switch, facts) if switch is not None else None

    def _find_facts(self, version: ConfigVersion, commit: str) -> HiddenFacts | None:
        device = self.find_device(version, tree=self.find_tree(commit))
        return device.facts if device else NO_FACTS

    def find_device(self, version: ConfigVersion, *, tree: str) -> DeviceSummary | None:
        """Return a configuration's CiscoDevice. If several clusters have its name, the one in the nearest file counts."""
        if tree not in self._devices:
            self._devices[tree] = self._index_devices(tree)
        configs = self.summarize(version.path, version.blob).configs
        namespace = next((item.namespace for item in configs if item.name == version.name), "")

        def rank(found: tuple[str, DeviceSummary]) -> tuple[bool, int]:
            path, device = found
            return device.namespace == namespace, len(posixpath.commonpath([path, version.path]))

        candidates = self._devices[tree].get(version.device)
        return max(candidates, key=rank)[1] if candidates else None

    def _index_devices(self, tree: str) -> Mapping[str, Sequence[tuple[str, DeviceSummary]]]:
        """Return the CiscoDevices of a tree by their name, each with its path."""
        by_name = defaultdict(list)
        by_blob = {}
        for entry in walk_tree(self.store, tree):
            if not stat.S_ISREG(entry.mode) or not is_document_name(entry.path):
                continue
            summary = self.summaries.get(entry.id)
            devices = summary.devices if summary else self._cache.devices.get(entry.id)
            if devices is None:
                documents = load_documents(self.store, entry.path, _to_entry(entry.id), (DEVICE,), self._documents)
                devices = _list_devices(documents)
            by_blob[entry.id] = devices
            for device in devices:
                by_name[device.name].append((entry.path, device))
        self._cache.devices = by_blob
        return by_name

    def find_tree(self, commit: str) -> str:
        return self.store.links(commit).tree

    def list_edits(self, version: ConfigVersion, *, base: str, commit: str) -> Iterator[CommitEdit]:
        commits = list_file_commits(self.store, version.path, old=base, new=commit)
        if not commits:  # without the history of a moved file, the whole revision counts as one commit
            yield CommitEdit(commit, may_worsen=True)

        for own in commits:
            links = self.store.links(own)
            new = self.find_version(own, version, tree=links.tree)
            old = self.find_version(links.parents[0], version, tree=links.tree)
            if old is None or new is None:
                yield CommitEdit(own, may_worsen=True)
            elif (edit := self.compare(ConfigWrite(old, new))).changes_spec:
                yield CommitEdit(own, edit.may_worsen or self._enforces_harm(ConfigWrite(old, new), base, own))

    def _enforces_harm(self, edit: ConfigWrite, base: str, commit: str) -> bool:
        """Return True if a commit enforces earlier edits that may make something worse. Nothing held those so far."""
        if is_guarded(self.read_object(edit.old)) or not is_guarded(self.read_object(edit.new)):
            return False
        present = self.find_version(base, edit.new, tree=self.find_tree(commit))
        return present is None or self.may_worsen(ConfigWrite(present, edit.new))

    def list_stages(self, writes: Sequence[ConfigWrite], commit: str) -> list[WriteStage]:
        # Go back along the first parents. A write is traced once the commit has what its device has.
        pending = {write: write.new for write in writes}
        traced = set()
        states = []
        later = set()
        for child, parent in islice(walk_first_parents(self.store, commit), _MAX_COMMITS_READ):
            if not pending:
                break
            later.add(child)
            steps = self._step_back(pending, parent, tree=self.find_tree(child))

            pending = {write: step.old for write, step in steps.items() if self._differs(write.old, step.old)}
            traced |= steps.keys() - pending.keys()
            if pending and any(map(self.may_worsen, steps.values())):
                states.append((pending, frozenset(later)))

        stages = (WriteStage(self._list_rest(versions, traced), commits) for versions, commits in states)
        return [stage for stage in stages if stage.writes]

    def _list_rest(self, versions: Mapping[ConfigWrite, ConfigVersion], traced: Set[ConfigWrite]) -> list[ConfigWrite]:
        """Return what is left of the writes from these versions on, without the versions that no device will get.

        That is one which is only compared, or may be older than what its device has from a merged branch.
        """
        return [
            write._replace(old=version)
            for write, version in versions.items()
            if write in traced and self.compare(write._replace(new=version)).is_enforced
        ]

    def _step_back(
        self, versions: Mapping[ConfigWrite, ConfigVersion], parent: str, *, tree: str
    ) -> dict[ConfigWrite, ConfigWrite]:
        """Return the edit from `parent` to each of these versions, unless it lacks the configuration."""
        steps = {}
        for write, version in versions.items():
            old = version if self.has_version(parent, version) else self.find_version(parent, version, tree=tree)
            if old is not None:
                steps[write] = ConfigWrite(old, version)
        return steps

    def _differs(self, old: ConfigVersion, new: ConfigVersion) -> bool:
        return self.compare(ConfigWrite(old, new)).changes_spec

    def list_same_change(
        self, versions: Sequence[ConfigVersion], *, commits: Iterable[str], newest: str
    ) -> Iterator[ConfigWrite]:
        paths = {path for commit in commits for path in self._list_changed_paths(commit)}
        tree = self.find_tree(newest)
        for version in versions:
            if version.path not in paths:
                continue
            before = self.find_version(self.store.links(newest).parents[0], version, tree=tree)
            after = self.find_version(newest, version, tree=tree)
            if before and after and not self.compare(ConfigWrite(after, version)).changes_spec:
                yield ConfigWrite(before, version)

    def _list_changed_paths(self, commit: str) -> list[str]:
        links = self.store.links(commit)
        if not links.parents or not self.store.contains(links.parents[0]):
            return []
        return [change.path for change in diff_trees(self.store, self.find_tree(links.parents[0]), links.tree)]

    def is_return(self, write: ConfigWrite, written: Sequence[str]) -> bool:
        if not written or not self.store.contains(written[0]):
            return False
        if len(written) > 1:
            earlier = self.find_version(written[1], write.old, tree=self.find_tree(written[0]))
        else:
            earlier = self._find_unenforced(write.old, written[0])
        return earlier is not None and self._read_data(earlier) == self._read_data(write.new)

    def _find_unenforced(self, like: ConfigVersion, commit: str) -> ConfigVersion | None:
        """Return what a device had before its first write, in `commit`: the last version that was only compared.

        An enforced version between the two was held, or differed in nothing that is written.
        """
        found = None
        for count, (_, parent) in enumerate(walk_first_parents(self.store, commit)):
            if count == _MAX_COMMITS_READ:
                return None
            entry = find_entry(self.store, self.find_tree(parent), like.path)
            if entry is None:
                break
            if found is None or found.blob != entry.id:
                found = like._replace(blob=entry.id)
                if get_str(self.read_object(found), "spec", "driftPolicy") != "revert":
                    return found
        return found  # it was enforced from its start

    def _read_data(self, version: ConfigVersion) -> JsonObject:
        return get_object(self.read_object(version), "spec", "source")

    def find_document(self, version: ConfigVersion) -> Document | None:
        documents = self._load(version.path, version.blob)
        return next(
            (item for item in documents if item.id.kind in DEVICE_CONFIGS and item.id.name == version.name), None
        )

    def read_object(self, version: ConfigVersion) -> JsonObject:
        document = self.find_document(version)
        return document.tree if document else EMPTY

    def has_version(self, commit: str, version: ConfigVersion) -> bool:
        """Return True if a commit has the very file of a version. That is quick, even for all switches of a fleet."""
        directory, _, name = version.path.rpartition("/")
        if (commit, directory) not in self._listings:
            self._listings[commit, directory] = self._list_blobs(commit, directory)
        return self._listings[commit, directory].get(name.encode(errors="surrogatepass")) == version.blob

    def _list_blobs(self, commit: str, directory: str) -> dict[bytes, str]:
        try:
            entry = find_entry(self.store, self.store.links(commit).tree, directory)
        except NotFound:
            return {}
        if entry is None or entry.mode != DIRECTORY:
            return {}
        return {name: blob.hex() for _, name, blob in self.store.tree(entry.id)}

    def find_version(self, commit: str, like: ConfigVersion, *, tree: str) -> ConfigVersion | None:
        """Return the version in `commit` of a configuration that `tree` has as `like`, following a moved file.

        One that has taken over from another continues that one. Returns None if that commit lacks the configuration,
        or the clone lacks the commit.
        """
        if found := self._find_named(commit, like, tree):
            return found
        annotation = (
            get_str(self.read_object(like), "metadata", "annotations", ANNOTATION_TAKES_OVER) if like.blob else ""
        )
        former = annotation.partition("/")[0]
        if not former:
            return None

        # `device rename` gives the CiscoDevice the new name too.
        renamed = like._replace(name=former, blob="")
        found = self._find_named(commit, renamed, tree) or self._find_named(
            commit, renamed._replace(device=former), tree
        )
        return found and found._replace(device=like.device)

    def _find_named(self, commit: str, like: ConfigVersion, tree: str) -> ConfigVersion | None:
        try:
            old_tree = self.store.links(commit).tree
        except NotFound:
            return None
        entry = find_entry(self.store, old_tree, like.path)
        if entry and (entry.id == like.blob or self._has_config(like.path, entry, like)):
            return like._replace(blob=entry.id)

        if (old_tree, tree) not in self._cache.changes:
            self._cache.changes[old_tree, tree] = [item for item in diff_trees(self.store, old_tree, tree) if item.old]
        for change in self._cache.changes[old_tree, tree]:
            if change.old and self._has_config(change.path, change.old, like):
                return like._replace(path=change.path, blob=change.old.id)
        return None

    def _has_config(self, path: str, entry: TreeEntry, like: ConfigVersion) -> bool:
        if not entry.is_file:
            return False
        if entry.id not in self._cache.names:
            configs = (item for item in self._load(path, entry.id) if item.id.kind in DEVICE_CONFIGS)
            self._cache.names[entry.id] = frozenset((item.id.name, _get_device(item)) for item in configs)
        return (like.name, like.device) in self._cache.names[entry.id]

    def _load(self, path: str, blob: str) -> list[Document]:
        return list(load_documents(self.store, path, _to_entry(blob), _RESOURCES, self._documents))

    def compare(self, write: ConfigWrite) -> SpecEdit:
        if write.old.blob == write.new.blob:
            return SpecEdit()
        if write not in self._cache.edits:
            self._cache.edits[write] = self._compare_objects(write)
        return self._cache.edits[write]

    def _compare_objects(self, write: ConfigWrite) -> SpecEdit:
        old, new = map(self.read_object, write)
        if old.get("spec") == new.get("spec"):
            return SpecEdit()

        return SpecEdit(
            changes_spec=True,
            may_worsen=self._may_worsen(write, old, new),
            is_enforced=get_str(new, "spec", "driftPolicy") == "revert",
            group=get_str(new, "spec", "checks", "group", "name"),
        )

    def _may_worsen(self, write: ConfigWrite, old: JsonObject, new: JsonObject) -> bool:
        """Ports are most of a switch. They are read only if the edit can concern them."""
        old_data, new_data = (get_inline(view_config(obj)) for obj in (old, new))
        changed = {key for key in {*old_data, *new_data} if old_data.get(key) != new_data.get(key)}
        if not changed or (changed == {"vlan"} and _only_adds_vlans(old_data, new_data)):
            return False

        if changed <= _KEYS_WITHOUT_PORTS:
            before = _read_switch(old, {key: value for key, value in old_data.items() if key != _PORTS_KEY})
            after = _read_switch(new, {key: value for key, value in new_data.items() if key != _PORTS_KEY})
        else:
            before = self.read_switch([write.old])
            after = self.read_switch([write.new])
        return before is not None and after is not None and may_worsen(before, after)


def _only_adds_vlans(old: JsonObject, new: JsonObject) -> bool:
    """Return True if the VLAN sections of two versions differ only in further VLANs with a number and a name."""
    old_section = get_object(old, "vlan")
    new_section = get_object(new, "vlan")
    known = {str(item.get("id")) for item in get_objects(old_section, "vlans")}
    kept = [
        item
        for item in get_objects(new_section, "vlans")
        if str(item.get("id")) in known or not item.keys() <= {"id", "name"}
    ]
    return {**new_section, "vlans": kept} == {"vlans": [], **old_section}


def _to_entry(blob: str) -> TreeEntry:
    return TreeEntry("", FILE, blob)


def _summarize_config(document: Document) -> ConfigSummary:
    switch = _read_switch(document.tree, get_inline(view_config(document.tree)))
    return ConfigSummary(document.id.namespace, document.id.name, _get_device(document), switch)


def _list_devices(documents: Iterable[Document]) -> tuple[DeviceSummary, ...]:
    devices = (item for item in documents if item.id.kind == DEVICE.gvk.kind)
    return tuple(map(_summarize_device, devices))


def _summarize_device(device: Document) -> DeviceSummary:
    labels = dict(get_str_map(device.tree, "metadata", "labels"))
    return DeviceSummary(device.id.namespace, device.id.name, read_declared_facts(device), labels)


def _get_device(config: Document) -> str:
    return get_str(config.tree, "spec", "deviceRef", "name")


def _read_switch(obj: JsonObject, configuration: JsonObject, facts: HiddenFacts = NO_FACTS) -> Switch | None:
    # A manager without device configurations should not pay for the YANG engine, which this import loads.
    from gitops_ctl.devices.config.driver import build_profile, describe_unusable_driver  # noqa: PLC0415

    driver = get_driver_name(obj)
    if describe_unusable_driver(driver):
        return None
    dialect = build_profile(driver).dialect
    return dialect.read_switch(dialect.add_hidden_ports(configuration, facts.ports))
