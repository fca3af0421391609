"""Values of app hosting: what a Pod asks for, what a device has, and the steps between the two."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from enum import Enum, StrEnum, auto
from typing import Final, NamedTuple

from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.devices.model.apps import AppNetwork, is_app_name

STEP_TIMEOUT_S: Final = 180
"""How long a step may take to show its effect, unless the Pod asks for more."""
NODE_LABEL: Final = "gitops-ctl.dev/node"
"""Docker label in an application's configuration that marks it as ours."""
FLASH_LABEL: Final = "gitops-ctl.dev/flash"
"""Docker label of an application for which files may have been put on flash."""
CONFIG_ERROR: Final = "CreateContainerConfigError"
DAEMON_SET: Final = "DaemonSetNotSupported"


class AppStep(StrEnum):
    """One request that changes an application on the device, such as an install or a start."""

    CONFIGURE = "Configure"
    CONFIGURE_WITHOUT_SAVE = "ConfigureWithoutSave"
    """The device had unsaved changes of someone else, which a save would make permanent."""
    TRANSFER = "Transfer"
    INSTALL = "Install"
    ACTIVATE = "Activate"
    COPY_FILES = "CopyFiles"
    START = "Start"
    STOP = "Stop"
    DEACTIVATE = "Deactivate"
    UNINSTALL = "Uninstall"
    DELETE_FILES = "DeleteFiles"
    UNCONFIGURE = "Unconfigure"
    UNCONFIGURE_WITHOUT_SAVE = "UnconfigureWithoutSave"
    SAVE = "Save"


CONFIGURING: Final = frozenset({AppStep.CONFIGURE, AppStep.CONFIGURE_WITHOUT_SAVE})
UNCONFIGURING: Final = frozenset({AppStep.UNCONFIGURE, AppStep.UNCONFIGURE_WITHOUT_SAVE})
FILE_STEPS: Final = frozenset({AppStep.TRANSFER, AppStep.COPY_FILES, AppStep.DELETE_FILES})
"""The inventory does not show their effect, so the device's reply is recorded."""


class AppStepOutcome(StrEnum):
    """The outcome of a request that changes an application. The values are those of a Pod condition's status."""

    SENT = "Unknown"
    REJECTED = "False"
    DONE = "True"
    """The application was seen running after the step, or the device confirmed one of `FILE_STEPS`."""


@dataclass(frozen=True, slots=True)
class StepRecord:
    """The latest request that changes an application, with its outcome and time. It is stored before it is sent.

    `message` says why it was rejected. For an edit that is to be saved, it is the digest of the saved configuration.
    """

    step: AppStep
    outcome: AppStepOutcome
    at: datetime
    message: str = ""

    @property
    def is_start(self) -> bool:
        """True if this record says that the application was seen running. `at` is then the time of its start."""
        return self.outcome is AppStepOutcome.DONE and self.step not in FILE_STEPS


class SaveResult(Enum):
    """What became of the save after an application's edit."""

    SENT = auto()
    HELD = auto()
    WITH_FOREIGN_CHANGE = auto()
    """Someone changed the device between the reads before and after the save."""


class AppProblem(NamedTuple):
    """Why an application does not run."""

    reason: str
    message: str


class AppResources(NamedTuple):
    """CPU units, and megabytes of memory and disk. One CPU unit counts as one millicore."""

    cpu: int = 0
    memory: int = 0
    disk: int = 0


class PackageSource(NamedTuple):
    """Where the worker fetches a package, and the digest that it must have."""

    url: str
    sha256: str


@dataclass(frozen=True, slots=True, kw_only=True)
class PodInputs:
    """The variables of a Pod by name, and its files by their path in the container. They may be secret."""

    variables: Mapping[str, str] = field(repr=False)
    files: Mapping[str, bytes] = field(repr=False)


@dataclass(frozen=True, slots=True, kw_only=True)
class AppProbe:
    """The timing of an application's health probe, in seconds.

    Attributes:
        period_s: the interval between probes.
        ready_after_s: how long after a start the probe begins to decide readiness; None for never.
        restart_after_s: how long after a start a failed probe may cause a restart; None for never.
    """

    period_s: int
    ready_after_s: int | None
    restart_after_s: int | None


@dataclass(frozen=True, slots=True, kw_only=True)
class AppSpec:
    """The application that a device should run for one Pod.

    Attributes:
        package: the path on the device.
        options: the lines of Docker run options. They and `files` are complete only once the Pod's Secrets and
            ConfigMaps are resolved.
    """

    package: str
    resources: AppResources
    vcpus: int
    options: tuple[str, ...] = field(repr=False)
    interface: str
    vlan: int
    source: PackageSource | None = None
    probe: AppProbe | None = None
    has_files: bool = False
    files: Mapping[str, bytes] = field(default_factory=dict, repr=False)


@dataclass(frozen=True, slots=True, kw_only=True)
class AppWorkload:
    """An application that should run on a device or be removed from it, with its Pod and its latest step.

    Attributes:
        pod: empty if the application has outlived its Pod.
        spec: an AppProblem if the device must not run the Pod.
        failure: why the Pod was given up. It fails once its application is removed.
        is_ending: the application is to be removed.
        is_unsaved: its last edit was not saved, and the device has not been saved since.
        may_have_saved_change: a save for it may have kept a change by hand.
        network: as the device has it configured; None until that is read.
    """

    name: str
    pod: JsonObject = field(default_factory=lambda: EMPTY)
    spec: AppSpec | AppProblem | None = None
    record: StepRecord | None = None
    failure: AppProblem | None = None
    is_ending: bool = True
    was_ready: bool = False
    may_have_saved_change: bool = False
    is_unsaved: bool = False
    restarts: int = 0
    timeout_s: int = STEP_TIMEOUT_S
    network: AppNetwork | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class DeviceApp:
    """An application as the device reports it.

    Attributes:
        state: empty unless it is installed.
        node, uses_flash: from `NODE_LABEL` and `FLASH_LABEL`.
        is_healthy: True if its latest probe passed, False if the device counts it as failed, otherwise None.
    """

    state: str = ""
    is_configured: bool = False
    node: str = ""
    uses_flash: bool = False
    is_healthy: bool | None = None
    address: str = ""
    reserved: AppResources = field(default_factory=AppResources)
    network: AppNetwork | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class AppInventory:
    """The applications and resources of a device.

    Attributes:
        quota, available: None unless IOx is enabled and reports its resources.
        failed_installs: the device's message by application, from its latest notifications.
    """

    apps: Mapping[str, DeviceApp]
    is_saved: bool = False
    quota: AppResources | None = None
    available: AppResources | None = None
    failed_installs: Mapping[str, str] = field(default_factory=dict)

    def list_late_installs(self) -> set[str]:
        """Return the applications that have one of our generated names and are DEPLOYED, but have no configuration.

        Their install ended after their configuration, and with it our label, was removed. Only the name marks them as
        ours, so one that someone has configured or activated since is left out.
        """
        return {
            name
            for name, app in self.apps.items()
            if is_app_name(name) and not app.is_configured and app.state == "DEPLOYED"
        }
