"""Give each command that only sets an annotation its twin for kubectl, for a person who lacks gitops-ctl. No I/O."""

import shlex
from dataclasses import replace
from typing import Final

from gitops_ctl.api.names import ANNOTATION_PAUSES, ANNOTATION_REOPEN_AT, ANNOTATION_REQUESTED_AT, REQUEST_WITH_LOGIN
from gitops_ctl.api.write_holds import WRITES_PAUSED, get_owning_sync
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.next_step import NextStep
from gitops_ctl.jobs.state import Finding, get_key
from gitops_ctl.kube.resources import SYNC

_NEW_VALUE: Final = "$(date +%s)"
"""A request counts if its value differs from the last one."""


def add_kubectl_steps(finding: Finding, obj: JsonObject) -> Finding:
    """Return a finding of `obj` whose steps have their `kubectl` form, where there is one."""
    steps = tuple(replace(step, kubectl=_describe_twin(step, finding.reason, obj)) for step in finding.steps)
    return replace(finding, steps=steps)


def _describe_twin(step: NextStep, reason: str, obj: JsonObject) -> str:
    namespace, name = get_key(obj)
    kind = get_str(obj, "kind")
    match step.words:
        case ("gitops-ctl", "reconcile", target, *options):
            target = target if "/" in target else f"{kind.lower()}/{target}"
            if "--retry-login" in options:
                command = _format_annotate(
                    namespace, target, f"{ANNOTATION_REQUESTED_AT}={_NEW_VALUE}{REQUEST_WITH_LOGIN}"
                )
                return f"to try the stored login again with kubectl (another failure can lock the account): {command}"
            command = _format_annotate(namespace, target, f"{ANNOTATION_REQUESTED_AT}={_NEW_VALUE}")
            return f"to try the same again with kubectl: {command}"
        case ("gitops-ctl", "proposal", "reopen", *_):
            command = _format_annotate(namespace, f"prop/{name}", f"{ANNOTATION_REOPEN_AT}={_NEW_VALUE}")
            return f"an administrator can reopen it with kubectl: {command}"
        case ("gitops-ctl", "resume", *_) if reason == WRITES_PAUSED:
            sync = NamespacedName(namespace, name) if kind == SYNC.gvk.kind else get_owning_sync(obj)
            if sync is None:
                return ""
            command = _format_annotate(sync.namespace, f"gsync/{sync.name}", f"{ANNOTATION_PAUSES}-")
            return f"to end all pauses of the Sync with kubectl: {command}"
    return ""


def _format_annotate(namespace: str, target: str, change: str) -> str:
    return f"`{shlex.join(('kubectl', '-n', namespace, 'annotate', '--overwrite', target))} {change}`"
