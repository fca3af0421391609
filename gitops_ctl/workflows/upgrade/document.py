"""Builds the IOSXESoftwareRollout that `upgrade` commits. No I/O."""

from collections.abc import Collection
from dataclasses import dataclass
from itertools import chain, count
from typing import Final

from gitops_ctl.api.cisco.fields import DEFAULT_MAX_TARGETS
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.devices.model.reload_window import ReloadWindow
from gitops_ctl.devices.model.upgrade import PREPARE_ONLY
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import API_VERSION
from gitops_ctl.devices.upgrades.explain.settings_text import NPE_SOURCE
from gitops_ctl.documents.nac.writer import format_yaml
from gitops_ctl.documents.single_upgrade import ROLLOUT
from gitops_ctl.workflows.upgrade.image import SoftwareImage
from gitops_ctl.workflows.upgrade.targets import TargetChoice

HEADER: Final = b"# Written by `gitops-ctl upgrade`, which also removes it.\n"
_REBOOT_TIMEOUT_S: Final = 5400
"""A stack that also updates its firmware can take over half an hour."""


@dataclass(frozen=True, slots=True)
class UpgradeSettings:
    """How the user wants an image rolled out. Without `url`, the image is read from the server's image directory.

    Without `at_once`, it goes at the pace of configuration changes.
    """

    url: str = ""
    window: ReloadWindow | None = None
    pauses: bool = True
    soak_s: int | None = None
    at_once: int | None = None
    ignored: tuple[str, ...] = ()


def build_plan(image: SoftwareImage, choice: TargetChoice, settings: UpgradeSettings) -> JsonObject:
    """Build `spec.plan`, in waves and with the network check on."""
    at_once = settings.at_once or choice.at_once
    names = [device.name for device in choice.devices]
    limit: JsonObject = {"maxTargets": len(names)} if len(names) > DEFAULT_MAX_TARGETS else {}
    location: JsonObject = {"url": settings.url} if settings.url else {"stored": True}
    ignored: JsonObject = {"ignore": list(settings.ignored)} if settings.ignored else {}
    health: dict[str, JsonValue] = {"comparison": {"enabled": True, **ignored}}
    if settings.soak_s:
        health |= {"canarySoakSeconds": settings.soak_s, "waveSoakSeconds": settings.soak_s}

    plan: dict[str, JsonValue] = {
        "targetVersion": image.version,
        "image": {
            "sha256": image.sha256,
            "imageFamily": image.family,
            "sources": [{"name": NPE_SOURCE if image.is_npe else "server", "priority": 100, **location}],
        },
        "targets": {"selector": {}, "devices": list(names), **limit},
        "canaries": [{"name": cohort, "devices": list(first)} for cohort, first in choice.canaries.items()],
        **({"untried": list(choice.untried)} if choice.untried else {}),
        "pauseAfterCanary": settings.pauses,
        "rebootTimeoutSeconds": _REBOOT_TIMEOUT_S,
        "budgets": {
            "maxConcurrentTransfers": at_once,
            "maxUnavailable": at_once,
            "keepRedundantApart": True,
            "inWaves": True,
        },
        "health": health,
    }
    if settings.window:
        plan |= {"strategy": PREPARE_ONLY, "activationWindow": settings.window.to_json()}
    return plan


def choose_name(version: str, taken: Collection[str]) -> str:
    """Return a free name such as `to-17-15-04`. A plan is immutable, so each new one needs its own."""
    name = f"to-{version.replace('.', '-')}"
    return next(text for text in chain([name], (f"{name}-{number}" for number in count(2))) if text not in taken)


def format_rollout(key: NamespacedName, plan: JsonObject) -> bytes:
    """Return the file of a new rollout."""
    metadata = {"name": key.name, "namespace": key.namespace}
    document = {"apiVersion": API_VERSION, "kind": ROLLOUT.kind, "metadata": metadata, "spec": {"plan": plan}}
    return HEADER + format_yaml(document).encode()
