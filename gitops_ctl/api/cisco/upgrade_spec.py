"""The immutable spec of an IOSXESoftwareUpgrade."""

from typing import Annotated, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import rule
from gitops_ctl.api.cisco.fields import (
    ByteRate,
    CiscoModel,
    NameText,
    Repetition,
    Sha256,
    SoftwareVersion,
    TimeoutSeconds,
    TimeZone,
    Window,
)

_FORMS = ("url", "configMapRef", "preinstalled", "deviceFile", "localPath")
_IgnoredName = Annotated[str, Field(min_length=1, max_length=256)]


class LocalObjectRef(CiscoModel):
    """Reference to an object in the same namespace."""

    name: NameText
    """Name of the object."""


class Preinstalled(CiscoModel):
    """Only activate a version that is already installed on the device. Set it to `{}`."""


class DeviceFile(CiscoModel):
    """An image file that is already on the device. The manager writes it as `localPath`."""

    path: Annotated[str, Field(min_length=1, max_length=128, pattern=patterns.DEVICE_FILE)]
    """Path of the file on flash:, bootflash: or harddisk:."""
    sha256: Sha256
    """SHA-256 digest of the file, in hex."""


class UpgradeImageSource(CiscoModel):
    """Source of the image: exactly one of `url`, `configMapRef`, `preinstalled`, `deviceFile` and `localPath`."""

    url: Annotated[str, Field(min_length=1, max_length=2048, pattern=patterns.ANY_IMAGE_URL)] | None = None
    """URL of the image. Rollouts use https, sftp, and `sha256:DIGEST` for the worker's image directory."""
    sha256: Sha256 | None = None
    """SHA-256 digest of the image at `url`, in hex."""
    url_secret_ref: LocalObjectRef | None = None
    """Secret with the login for `url`."""
    config_map_ref: LocalObjectRef | None = None
    """ConfigMap that holds the image. Not supported: the upgrade fails preflight."""
    preinstalled: Preinstalled | None = None
    device_file: DeviceFile | None = None
    local_path: Annotated[str, Field(min_length=1, max_length=128, pattern=patterns.DEVICE_FILE)] | None = None
    """Path of an image file that is already on the device."""
    local_path_sha256: Annotated[Sha256 | None, Field(alias="localPathSHA256")] = None
    """SHA-256 digest of the file at `localPath`. Without it, the upgrade fails preflight."""

    @rule(
        " + ".join(f"(has(self.{form}) ? 1 : 0)" for form in _FORMS) + " == 1",
        message="give exactly one of url, configMapRef, preinstalled, deviceFile and localPath",
    )
    def _has_one_source(self) -> bool:
        forms = (self.url, self.config_map_ref, self.preinstalled, self.device_file, self.local_path)
        return forms.count(None) == len(forms) - 1

    @rule("has(self.url) == has(self.sha256)", message="sha256 is needed with url, and with nothing else")
    def _has_digest_only_with_url(self) -> bool:
        return (self.url is None) == (self.sha256 is None)

    @rule(
        "!has(self.urlSecretRef) || (has(self.url) && self.url.matches('^(ftp|scp|sftp)://'))",
        message="urlSecretRef is for ftp, scp and sftp",
    )
    def _secret_matches_scheme(self) -> bool:
        if self.url_secret_ref is None:
            return True
        return self.url is not None and self.url.startswith(("ftp://", "scp://", "sftp://"))

    @rule(
        "!has(self.localPathSHA256) || has(self.localPath)",
        message="localPathSHA256 is for localPath",
    )
    def _has_local_path_if_digest(self) -> bool:
        return self.local_path_sha256 is None or self.local_path is not None


class Comparison(CiscoModel):
    """Compares a device's neighbors, interfaces and configuration before its reload and before the install commit.

    If this is omitted, the parts that can be read before the reload are compared.
    """

    enabled: bool
    """If true, a device is not reloaded until all parts can be read. If false, nothing is compared."""
    convergence_seconds: Annotated[int, Field(ge=1, le=3600)] | None = None
    """How long a loss may last after the boot before the upgrade is aborted. Defaults to 900."""
    ignore: Annotated[tuple[_IgnoredName, ...], Field(min_length=1, max_length=64)] | None = None
    """Neighbors, interfaces and configuration paths that may be lost, as the findings name them."""


class UpgradeWindow(Window):
    """The period in which changes of the device may start."""

    repeat: Repetition | None = None
    """With `Daily`, the window opens at the same hours each day, and the upgrade waits for it."""
    time_zone: TimeZone | None = None
    """IANA time zone whose clock changes a repeated window follows. The default is UTC."""


class UpgradeSpec(CiscoModel):
    """The software change to make on one device. Immutable."""

    device_ref: LocalObjectRef
    """The CiscoDevice to upgrade, in the same namespace."""
    image_source: UpgradeImageSource
    target_version: Annotated[SoftwareVersion, Field(min_length=1)]
    """Software version that the device must run afterwards."""
    max_transfer_bytes_per_second: ByteRate | None = None
    """Rate limit of the image transfer. Omitted if there is none."""
    require_network_evidence: bool = False
    """If true, no device change starts without a fresh network sample that passed the rollout's gate."""
    strategy: Literal["Reload", "ISSU", "NoReboot", "PrepareOnly"] = "Reload"
    """How the version is activated, as in the rollout's `spec.plan.strategy`.

    `ISSU` is not supported and fails preflight.
    """
    rollback_on_failure: bool = True
    """Activate the previous version again if the device boots into neither the target nor the previous version."""
    maintenance_window: UpgradeWindow | None = None
    """Period in which a device's first change and every activation may start."""
    resume_policy: Literal["Retry", "Abort"] = "Retry"
    """Deprecated and ignored."""
    max_retries: Annotated[int, Field(ge=0, le=10)] = 3
    """Deprecated and ignored."""
    install_timeout_seconds: TimeoutSeconds = 3600
    """Timeout for installing the image on one device. A transfer to it times out only after this long without progress."""
    reboot_timeout_seconds: TimeoutSeconds = 1800
    """Timeout for one device to activate and reboot. A device that is later is still committed while it can be."""
    comparison: Comparison | None = None
