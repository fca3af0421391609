"""What `onboard` is asked to do, and what it learns about each device."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from lxml import etree

from gitops_ctl.api.cisco.device import DeviceSpec
from gitops_ctl.api.view import view_as
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.devices.access.credentials import SshEndpoint
from gitops_ctl.devices.drivers.model import TransactionMode
from gitops_ctl.devices.onboarding.communities import DeviceCommunities
from gitops_ctl.devices.onboarding.lists.model import ListedDevice
from gitops_ctl.devices.yang.encoding.coverage import ImportCoverage
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.importer import ImportResult

StoredSecrets = Mapping[str, Mapping[str, bytes]]
"""The data of the credential Secrets that the cluster has, by name."""


@dataclass(frozen=True, slots=True, kw_only=True)
class AccessOptions:
    """How the devices are reached.

    Attributes:
        confirmed: --yes was given.
        is_replacement: the device is a new chassis, so an earlier host key does not count against it.
    """

    username: str = ""
    password_file: str | None = None
    private_key: Path | None = None
    known_hosts: Path | None = None
    allow_ssh_sha1: bool = False
    jump_host: str = ""
    jump_private_key: Path | None = None
    confirmed: bool = False
    is_replacement: bool = False

    @property
    def uses_stored_login(self) -> bool:
        """True if a replacement chassis is to be tried with the old one's login, because no other was given."""
        return self.is_replacement and not (self.username or self.password_file or self.private_key)


@dataclass(frozen=True, slots=True)
class DeviceFacts:
    """What one read of a device shows. `serial` and `model` are empty if it has no hardware inventory.

    `running` holds secrets and is large, so it is kept only on request. `imported` lacks the `communities`.
    `unsaved_digest` is that of the configuration, if the device reports unsaved changes.
    """

    driver: str
    serial: str
    profile: DeviceProfile
    mode: TransactionMode
    imported: ImportResult
    coverage: ImportCoverage
    model: str = ""
    running: etree._Element | None = None
    communities: DeviceCommunities = field(default_factory=DeviceCommunities)
    unsaved_digest: str = ""

    @property
    def product(self) -> str:
        return self.profile.dialect.data_key


@dataclass(frozen=True, slots=True)
class Comparison:
    """The result of a worker's first comparison of a device with its data: the number of differences, or a problem."""

    differences: int = 0
    problem: str = ""
    notes: tuple[str, ...] = ()


@dataclass(slots=True)
class OnboardedDevice:
    """A listed device. Each step fills in its field, or sets `error`, which takes the device out of later steps.

    Attributes:
        declared: the spec of its CiscoDevice, if the repository has one.
        data_driver: the driver that the repository's data is for, if that has the device.
        login_name: the Secret for its login, if it has no CiscoDevice yet.
        secret_keys: the key of each of its communities, by pointer, if this run writes its data.
        is_imported: this run writes its data. Otherwise the repository's data is kept.
        text_source: the backup or the command whose text NETCONF was compared with, if any.
        text_problem: why there was no such text.
        keeps_running: its `facts` get the running configuration too.
        is_saved, save_problem: this run has saved its unsaved changes; why that failed.
    """

    listed: ListedDevice
    declared: JsonObject = field(default_factory=lambda: EMPTY)
    endpoint: SshEndpoint | None = None
    facts: DeviceFacts | None = None
    is_imported: bool = False
    comparison: Comparison | None = None
    error: GitopsError | None = None
    data_driver: str = ""
    login_name: str = ""
    keeps_running: bool = False
    text_source: str = ""
    text_problem: str = ""
    secret_keys: Mapping[str, str] = field(default_factory=dict)
    is_saved: bool = False
    save_problem: str = ""

    @property
    def is_unsaved(self) -> bool:
        return self.facts is not None and bool(self.facts.unsaved_digest) and not self.is_saved

    @property
    def name(self) -> str:
        return self.listed.name

    @property
    def spec(self) -> DeviceSpec:
        """A typed view of `declared`. Its fields are empty if the repository has no CiscoDevice."""
        return view_as(DeviceSpec, self.declared)

    @property
    def port(self) -> int:
        assert self.listed.port is not None, "combine_lists fills it in"
        return self.listed.port

    @property
    def address(self) -> str:
        """Host and port, for messages."""
        host = self.listed.host
        return f"[{host}]:{self.port}" if ":" in host else f"{host}:{self.port}"


def get_login_secret(spec: DeviceSpec) -> str:
    """Return the name of the Secret with a device's login, or "" if its CiscoDevice names none."""
    return spec.credential_secret_ref.name if spec.credential_secret_ref else ""
