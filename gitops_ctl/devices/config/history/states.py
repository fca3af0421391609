"""Reads the stored states of a device: as lines to compare, and as data. No I/O."""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache, cached_property

import structlog

from gitops_ctl.devices.config.driver import build_profile, load_driver
from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.config.history.model import HistoryEntry, StateOrigin
from gitops_ctl.devices.drivers.base import CommandLister
from gitops_ctl.devices.yang.data.tree import DataNode, DataStep, build_data_tree, format_key
from gitops_ctl.devices.yang.listing import ListedLine, diff_listings
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.secret_mask import SecretMask, has_masked
from gitops_ctl.devices.yang.tables.importer import ImportResult
from gitops_ctl.devices.yang.tree import ConfigNode

log = structlog.get_logger(__name__)


@dataclass(frozen=True)
class StoredState:
    """An entry of a device's history, and the running configuration that it stores, with secrets masked.

    `stored_lines` saves deriving `lines` from `content`, if they were read too.
    """

    entry: HistoryEntry
    content: bytes
    stored_lines: str = ""

    @cached_property
    def profile(self) -> DeviceProfile:
        origin = self.entry.origin
        running = load_driver(origin.driver).decode(self.content)
        return build_profile(origin.driver, origin.release, origin.platform).add_shown_nodes(running)

    @cached_property
    def lines(self) -> list[str]:
        return self.stored_lines.splitlines() or list_lines(self.content, self.entry.origin)

    @cached_property
    def imported(self) -> ImportResult:
        return import_resolvable(self.parse(), self.profile)

    @cached_property
    def data(self) -> DataNode:
        return build_data_tree(self.profile.dialect.tables, self.imported.configuration)

    def parse(self) -> ConfigNode:
        """Parse the stored configuration into a YANG tree. Each call gives a new one, because an import changes it."""
        driver = load_driver(self.entry.origin.driver)
        return driver.parse(driver.decode(self.content), SecretMask(b""), self.profile)

    def build_listing(self, unlike: StoredState | None = None) -> list[ListedLine]:
        """Return the configuration as people read it. Sections that are the same in `unlike` may be left out."""
        lister = find_lister(self.entry.origin.driver)
        if lister is None:
            return _list_as_stored(self)
        decode = load_driver(self.entry.origin.driver).decode
        return lister.build_listing(
            decode(self.content), self.profile, unlike=decode(unlike.content) if unlike else None
        )


@cache
def find_lister(driver_name: str) -> CommandLister | None:
    """Return the driver with this name if it can list a configuration as commands."""
    driver = load_driver(driver_name)
    return driver if isinstance(driver, CommandLister) else None


def try_listing(state: StoredState, unlike: StoredState | None = None) -> list[ListedLine] | None:
    """Return the listing of a state, or None if that fails. One unexpected configuration must not hide all others."""
    try:
        return state.build_listing(unlike)
    except (AttributeError, LookupError, TypeError, ValueError) as error:
        log.warning("commands not listed", entry=state.entry.id, error=type(error).__name__)
        return None


def diff_commands(old: StoredState | None, new: StoredState) -> list[str]:
    """Return the `-` and `+` commands that differ between two stored configurations, below their parent lines."""
    if old is None:
        return diff_listings([], try_listing(new) or _list_as_stored(new))

    before = try_listing(old, unlike=new)
    after = try_listing(new, unlike=old)
    if before is None or after is None:
        return diff_states(old, new)
    # Two states can have the same commands, for example in other nodes. The difference is then shown as it is stored.
    return diff_listings(before, after) or diff_states(old, new)


def list_lines(content: bytes, origin: StateOrigin) -> list[str]:
    """Return a stored configuration with one line for each value."""
    driver = load_driver(origin.driver)
    return driver.list_lines(driver.decode(content), build_profile(origin.driver, origin.release, origin.platform))


def diff_states(old: StoredState, new: StoredState) -> list[str]:
    """Return the `-` and `+` lines that differ between two stored configurations, which may be of two devices.

    All stored values are compared, whether or not Git declares them.
    """
    return diff_listings(_list_as_stored(old), _list_as_stored(new))


def _list_as_stored(state: StoredState) -> list[ListedLine]:
    return [ListedLine((line,), (line,)) for line in state.lines]


def list_differences_without_data(old: StoredState, new: StoredState) -> Iterator[tuple[str, str]]:
    """Yield the path and the cause of each difference between two states that cannot be written into the data files.

    Those are secrets, YANG nodes without a Network as Code key, and the order of list entries.
    """
    yield from _find_values_without_data(old, new).items()
    for key in _list_reordered_lists(old, new):
        yield key, "the order of its entries is not edited"


def _find_values_without_data(old: StoredState, new: StoredState) -> dict[str, str]:
    """Return the cause for each YANG path whose changed value the data cannot take."""
    before, after = (dict(_list_values(state.parse(), "", is_secret=False)) for state in (old, new))
    unmapped = {*old.imported.unmapped, *new.imported.unmapped}
    found: dict[str, str] = {}
    for path in before | after:
        if before.get(path) == after.get(path):
            continue
        # The history has only a secret's fingerprint, which shows that it changed, but not its value.
        is_secret, _ = after.get(path) or before[path]
        if is_secret:
            found[path] = "the history does not have secrets"
        # All changes below a node without a key are named once, by the topmost such node.
        elif above := [item for item in unmapped if f"{path}/".startswith(f"{item}/")]:
            found[min(above)] = "the data has no key for it"
    return found


def _list_reordered_lists(old: StoredState, new: StoredState) -> Iterator[str]:
    """Yield the key of each list in the data whose entries have changed their order."""
    for node in (new.data, *new.data.walk()):
        if not node.members:
            continue
        earlier = old.data.find(node.key) or node
        for name in dict.fromkeys(member.name for member in node.members.values() if member.kind == "entry"):
            # An entry that was added or removed is no change of the order, so only those in both states count.
            shared = {step for step, member in node.members.items() if member.name == name and step in earlier.members}
            new_order = [step for step in node.members if step in shared]
            old_order = [step for step in earlier.members if step in shared]
            if new_order != old_order:
                yield format_key((*node.key, DataStep(name)))


def list_masked_lists(node: ConfigNode, path: str) -> Iterator[str]:
    """Yield `<path>[`, the prefix of its entries' paths, for each YANG list that has an entry with a masked key.

    `path` is that of `node`.
    """
    for child in node.children.values():
        if any(map(has_masked, child.keys)):
            yield f"{path}/{child.schema.name}["
        yield from list_masked_lists(child, f"{path}/{child.format_step()}")


def _list_values(node: ConfigNode, path: str, *, is_secret: bool) -> Iterator[tuple[str, tuple[bool, object]]]:
    for tag, elements in (node.unmapped or {}).items():
        yield f"{path}/{tag.rpartition('}')[2]}", (False, elements)
    steps: dict[str, list[ConfigNode]] = {}
    for child in node.children.values():
        # Entries that a secret names share one step.
        steps.setdefault(f"{path}/{child.format_step()}", []).append(child)
    for below, children in steps.items():
        hides = is_secret or children[0].secret
        if children[0].schema.kind != "container":
            yield below, (hides, [(child.keys, child.value) for child in children])
        for child in children:
            yield from _list_values(child, below, is_secret=hides)
