"""Plans what an upgrade removes from a device's flash, and recognizes an image that was staged earlier.

The preflight and the upgrade worker both use it, so the worker removes only what the approver saw:

- The copies that earlier upgrades have left are always removed.
- The packages of a version that does not run are removed if they are in the way, and the approval names them.
- An image or patch that somebody else has copied is never removed.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from gitops_ctl.devices.access.images.flash_copy import is_gnoi_copy, is_own_copy, list_source_paths, list_whole_copies
from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.operational.model import (
    DeviceReading,
    FlashFile,
    InstallState,
    Platform,
    SoftwareFile,
    SoftwareVersion,
    VersionState,
    find_installed,
)
from gitops_ctl.devices.access.preflight import PreflightCheck
from gitops_ctl.devices.drivers.operations import INSTALL, UpgradeDriver, require_capability
from gitops_ctl.devices.model.versions import matches_target


@dataclass(frozen=True, slots=True)
class FlashRequest:
    """The image that an upgrade wants to install.

    Attributes:
        path: its file on flash, which may not exist yet. Empty if it is sent over gNOI.
        is_copied: the worker copies it there.
        prepares: the version is activated later, so it must be proven to come from this image.
        has_separate_standby: the standby supervisor gets its own install, of which the active one's file says nothing.
    """

    target: str
    size: int
    path: str = ""
    is_copied: bool = False
    prepares: bool = False
    has_separate_standby: bool = False


@dataclass(frozen=True, slots=True)
class FlashContents:
    """What was read from a device. `image` is the file at the request's path."""

    platform: DeviceReading[Platform]
    install: DeviceReading[InstallState]
    files: tuple[SoftwareFile, ...]
    image: FlashFile


@dataclass(frozen=True, slots=True)
class FlashRemoval:
    """One of our own copies, or the packages of one version.

    Attributes:
        name: the path or the version, as an approval lists it.
        paths: the files to remove one by one. If empty, the device is asked to remove the version.
    """

    name: str
    size: int
    paths: tuple[str, ...] = ()

    @property
    def needs_approval(self) -> bool:
        return not is_own_copy(self.name)


@dataclass(frozen=True, slots=True)
class FlashPlan:
    """What to remove, and the check `FlashSpace` after that.

    Attributes:
        unproven: the target version, if it stays added from an unknown file although the request `prepares`.
    """

    removals: tuple[FlashRemoval, ...]
    space: PreflightCheck
    unproven: str = ""

    @property
    def is_feasible(self) -> bool:
        return not self.space.is_blocking and not self.unproven


async def read_flash_contents(driver: str, session: NetconfSession, path: str) -> DeviceReading[FlashContents]:
    """Read what `plan_flash` needs. The gaps are those of the file at `path`. Raises GitopsError if the session is lost."""
    reader = require_capability(driver, INSTALL)
    install = await reader.read_install_state(session)
    platform = await reader.read_platform_info(session)
    image = await reader.read_flash_file(session, path) if path else DeviceReading(FlashFile())
    files = await reader.read_software_files(session)
    return DeviceReading(FlashContents(platform, install, files.value, image.value), image.gaps)


def plan_flash(
    driver: UpgradeDriver, contents: FlashContents, request: FlashRequest, *, accepted: Collection[str] | None = None
) -> FlashPlan:
    """Plan the fewest removals that make room for an image. Only `accepted` versions are removed; None accepts all."""
    removals = list(_list_leftovers(contents, request))
    offered = [item for item in _list_inactive(contents) if accepted is None or item.name in accepted]

    # A device adds a version only once, so an unusable one must go first.
    obstacle = _find_obstacle(contents, request)
    cleared = [item for item in offered if obstacle is not None and item.name == obstacle.name]
    removals += cleared
    stays = obstacle.name if obstacle is not None and not cleared and request.prepares else ""

    def check_space() -> PreflightCheck:
        return driver.check_flash_space(
            contents.platform,
            contents.install,
            needed=request.size,
            target="" if cleared else request.target,
            present_on=list_whole_copies(contents.image, request.size),
            freed=sum(item.size for item in removals),
        )

    for item in offered:
        if item not in removals and check_space().is_blocking:
            removals.append(item)
    return FlashPlan(tuple(removals), check_space(), stays)


def find_staged_image(contents: FlashContents, request: FlashRequest) -> str:
    """Return the file from which the added target version came, if it can be an earlier copy of this image, or "".

    Only its digest proves that, so the caller must read it back.
    """
    added = _find_added(contents.install.value, request.target)
    if added is None or request.has_separate_standby or not find_installed(contents.install, request.target):
        return ""
    whole = {file.path for file in contents.files if file.size == request.size}
    sources = [path for path in list_source_paths(added) if path in whole]
    return next((path for path in sources if path == request.path or (not request.path and is_gnoi_copy(path))), "")


def _find_added(install: InstallState, target: str) -> SoftwareVersion | None:
    return next((item for item in install.list_matching(target) if item.state is VersionState.ADDED), None)


def _find_obstacle(contents: FlashContents, request: FlashRequest) -> SoftwareVersion | None:
    """Return the added target version if a preparation cannot prove where it came from."""
    if not request.prepares or not contents.install.is_complete or find_staged_image(contents, request):
        return None
    return _find_added(contents.install.value, request.target)


def _list_leftovers(contents: FlashContents, request: FlashRequest) -> Iterator[FlashRemoval]:
    """Yield our own copies of other images, and one of this image that broke off."""
    for file in contents.files:
        is_needed = file.path == request.path and (file.size == request.size or not request.is_copied)
        if is_own_copy(file.path) and not is_needed:
            yield FlashRemoval(file.path, file.size, (file.path,))


def _list_inactive(contents: FlashContents) -> list[FlashRemoval]:
    """Return the versions that can be removed: first those that ran earlier, then those that wait to be activated.

    There are none while a version is uncommitted, because the auto-abort timer returns to the previous one.
    """
    state = contents.install.value
    if not contents.install.is_complete or not state.committed or state.timer or state.pending:
        return []
    inactive = [item for item in state.versions if item.state in (VersionState.PRESENT, VersionState.ADDED)]
    inactive.sort(key=lambda item: item.state is VersionState.ADDED)
    return [removal for item in inactive if (removal := _plan_version(item, contents.files))]


def _plan_version(version: SoftwareVersion, files: Sequence[SoftwareFile]) -> FlashRemoval | None:
    """Return how to remove a version's packages, or None if it has none or that would harm somebody's file."""
    sources = list_source_paths(version)
    own = [file for file in files if matches_target(file.version, version.name) or file.path in sources]
    packages = [file for file in own if file.path.endswith((".pkg", ".conf")) or is_gnoi_copy(file.path)]
    size = sum(file.size for file in packages)
    if not packages:
        return None
    if all(file in packages or is_own_copy(file.path) for file in own):
        return FlashRemoval(version.name, size)

    # Removing the version would take somebody's image with it. An added version needs each of its packages.
    if version.state is VersionState.ADDED:
        return None
    return FlashRemoval(version.name, size, tuple(file.path for file in packages))
