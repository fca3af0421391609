"""Builds the IOSXESoftwareRollout that `upgrade` commits, and the trust rules that it needs. No I/O."""

from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime
from itertools import chain, count
from typing import Final

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.upgrade import PREPARE_ONLY
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import API_VERSION
from gitops_ctl.devices.upgrades.explain.settings_text import NPE_SOURCE
from gitops_ctl.documents.nac.writer import format_yaml
from gitops_ctl.documents.single_upgrade import ROLLOUT
from gitops_ctl.trust.policy.editing import add_rule
from gitops_ctl.trust.policy.model import POLICY_KIND, TrustPolicy
from gitops_ctl.workflows.forge.policy import allow_verb
from gitops_ctl.workflows.upgrade.image import SoftwareImage
from gitops_ctl.workflows.upgrade.targets import TargetChoice

HEADER: Final = b"# Written by `gitops-ctl upgrade`, which also removes it.\n"
_REBOOT_TIMEOUT_S: Final = 5400
"""A stack that also updates its firmware can take over half an hour."""


@dataclass(frozen=True, slots=True)
class UpgradeSettings:
    """How the user wants an image rolled out. Without `url`, the image is read from the server's image directory."""

    url: str = ""
    window: tuple[datetime, datetime] | None = None
    pauses: bool = True
    soak_s: int | None = None
    at_once: int = 1
    ignored: tuple[str, ...] = ()


def build_plan(image: SoftwareImage, choice: TargetChoice, settings: UpgradeSettings) -> JsonObject:
    """Build `spec.plan`, with the network check on and redundant devices kept apart."""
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
        "targets": {"selector": {}, "devices": [device.name for device in choice.devices]},
        "canaries": [{"name": cohort, "devices": list(names)} for cohort, names in choice.canaries.items()],
        "pauseAfterCanary": settings.pauses,
        "rebootTimeoutSeconds": _REBOOT_TIMEOUT_S,
        "budgets": {
            "maxConcurrentTransfers": settings.at_once,
            "maxUnavailable": settings.at_once,
            "keepRedundantApart": True,
        },
        "health": health,
    }
    if settings.window:
        start, end = map(to_rfc3339, settings.window)
        plan |= {"strategy": PREPARE_ONLY, "activationWindow": {"notBefore": start, "notAfter": end}}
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


def build_missing_rule(policy: TrustPolicy, *, path: str) -> JsonObject | None:
    """Return the trust rule that the rollout in the file `path` lacks, or None.

    The verbs go to the roles that may change the policy. Only a sole person with these roles approves their own plan.
    """
    verbs = [
        verb for verb in ("plan", "approve", "control") if not policy.find_rule(path=path, verb=verb, kind=ROLLOUT)
    ]
    admins = policy.find_rule(path=policy.path, verb="trust", kind=POLICY_KIND)
    if not verbs or admins is None:
        return None

    rule: dict[str, JsonValue] = {"kinds": [str(ROLLOUT)], "verbs": verbs, "roles": sorted(admins.roles)}
    if "approve" in verbs and sum(policy.has_role(person, admins.roles) for person in policy.people) == 1:
        rule["distinctFromAuthor"] = False
    return rule


def needs_forge_verb(policy: TrustPolicy, rule: JsonObject) -> bool:
    """Return True if the new rule comes with the permission to approve a plan by pull request."""
    return policy.has_forge and "approve" in get_list(rule, "verbs")


def add_upgrade_rule(text: bytes, policy: TrustPolicy, rule: JsonObject) -> bytes:
    """Return the text of `policy` with the rule of `build_missing_rule`."""
    text = add_rule(text, rule, policy_path=policy.path)
    return allow_verb(text, "approve") if needs_forge_verb(policy, rule) else text
