"""Read the annotations of Helm hooks and Argo CD hooks. No I/O.

The defaults follow pkg/action/hooks.go of https://github.com/helm/helm and pkg/sync/hook of
https://github.com/argoproj/gitops-engine.
"""

import re
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import ANNOTATION_APPLY, ANNOTATION_HOOK
from gitops_ctl.core.json_value import JsonObject, get_object, get_str

HELM_HOOK: Final = "helm.sh/hook"
ARGO_HOOK: Final = "argocd.argoproj.io/hook"

ARGO_EVENTS: Final = frozenset({"PreSync", "Sync", "PostSync"})
INSTALL_EVENTS: Final = frozenset({"pre-install", "post-install"})
UPGRADE_EVENTS: Final = frozenset({"pre-upgrade", "post-upgrade"})
RUN_EVENTS: Final = ARGO_EVENTS | INSTALL_EVENTS | UPGRADE_EVENTS
UNSUPPORTED_EVENTS: Final = frozenset({"pre-delete", "post-delete", "PreDelete", "PostDelete", "SyncFail"})
"""Events that happen to a Sync, but for which it runs no hook."""
IDLE_EVENTS: Final = frozenset({"test", "test-success", "test-failure", "pre-rollback", "post-rollback", "Skip"})
"""Events that never happen to a Sync."""

_WEIGHTS: Final = ("argocd.argoproj.io/sync-wave", "helm.sh/hook-weight")
_NUMBER: Final = re.compile(r"[-+]?[0-9]{1,18}")
_KNOWN_POLICIES: Final = ("hooksucceeded", "hookfailed", "beforehookcreation")
_POLICIES: Final = ("argocd.argoproj.io/hook-delete-policy", "helm.sh/hook-delete-policy")


@dataclass(frozen=True, slots=True)
class HookSettings:
    """When a hook runs, and when it is deleted.

    Attributes:
        is_replaceable: it has the policy `before-hook-creation`, which is the default of both tools.
        is_random: the chart renders it differently each time.
    """

    events: frozenset[str]
    weight: int
    deletes_on_success: bool
    deletes_on_failure: bool
    is_replaceable: bool
    is_random: bool

    @property
    def is_argo(self) -> bool:
        return self.events <= ARGO_EVENTS

    def describe(self) -> str:
        """Return the sorted events, and the weight or Argo CD wave unless it is 0, for a message."""
        weight = f", {'wave' if self.is_argo else 'weight'} {self.weight}" if self.weight else ""
        return ", ".join(sorted(self.events)) + weight


def list_hook_events(obj: JsonObject) -> frozenset[str]:
    """Return the events in an object's Argo CD hook annotation, or else in its Helm hook annotation.

    The set is empty for an ordinary object, and for one with the annotation `gitops-ctl.dev/apply`.
    """
    annotations = get_object(obj, "metadata", "annotations")
    if ANNOTATION_APPLY in annotations:
        return frozenset()
    # `crd-install` is a Helm 2 hook that only applied a CRD first.
    argo, helm = (_split(annotations, name) - {"false", "crd-install"} for name in (ARGO_HOOK, HELM_HOOK))
    return argo or helm


def parse_hook(obj: JsonObject) -> HookSettings | None:
    """Return the settings of a Helm or Argo CD hook that a Sync is to run, or None for any other object.

    Such a hook has the annotation `gitops-ctl.dev/hook`, which rendering adds, and an install, upgrade or sync event.
    """
    annotations = get_object(obj, "metadata", "annotations")
    if ANNOTATION_HOOK not in annotations or not (events := list_hook_events(obj) & RUN_EVENTS):
        return None
    policies = {word.replace("-", "").lower() for name in _POLICIES for word in _split(annotations, name)}
    # Both tools ignore a weight that is not a number, so charts that have one exist.
    weights = (get_str(annotations, name).strip() for name in _WEIGHTS)
    return HookSettings(
        events,
        weight=next((int(text) for text in weights if _NUMBER.fullmatch(text)), 0),
        deletes_on_success="hooksucceeded" in policies,
        deletes_on_failure="hookfailed" in policies,
        is_replaceable=not policies or "beforehookcreation" in policies,
        is_random=annotations[ANNOTATION_HOOK] == "Random",
    )


def list_unknown_values(obj: JsonObject) -> list[str]:
    """Return the unrecognized events, weights and delete policies in a hook's annotations, sorted. They are ignored."""
    annotations = get_object(obj, "metadata", "annotations")
    policies = (word for name in _POLICIES for word in _split(annotations, name))
    weights = (get_str(annotations, name).strip() for name in _WEIGHTS)
    return sorted(
        {
            *(list_hook_events(obj) - RUN_EVENTS - UNSUPPORTED_EVENTS - IDLE_EVENTS),
            *(word for word in policies if word.replace("-", "").lower() not in _KNOWN_POLICIES),
            *(text for text in weights if text and not _NUMBER.fullmatch(text)),
        }
    )


def _split(annotations: JsonObject, name: str) -> frozenset[str]:
    return frozenset(word.strip() for word in get_str(annotations, name).split(",")) - {""}
