"""Stands in for the manager and the workers on the in-memory API server. It verifies nothing and contacts no switch.

Every pushed commit is accepted and applied, every switch is as in Git, and every upgrade has passed its checks.
"""

from pathlib import Path
from typing import Any

import yaml

from gitops_ctl.api.names import ANNOTATION_OWNER_ID, ANNOTATION_REQUESTED_AT
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.kube.resources import DEVICE, GIT_SOURCE, IOSXE_CONFIG, ROLLOUT, SYNC, Resource
from tests.support.api.documents import DIGEST
from tests.support.api.rollouts import MOMENT, a_frozen_plan, a_planned_target
from tests.support.cluster.memory_cluster import MemoryCluster
from tests.support.devices.config.configs import a_plan

APPLIED_KINDS = {resource.gvk.kind: resource for resource in (DEVICE, IOSXE_CONFIG, ROLLOUT)}
_READY = {"type": "Ready", "status": "True", "reason": "InSync", "message": "", "lastTransitionTime": MOMENT}


class ScriptedManager:
    """Follows the branch `main` of the bare repository `remote`.

    Attributes:
        hosted_apps: the applications that the checks of an upgrade find on each switch.
        removals: what they would remove from its flash.
        drift: the differences from Git that a comparison finds on each switch.
        outcome: the result of the last write to each switch, if any.
        rollout_status: replaces fields in the status of each rollout.
    """

    def __init__(self, cluster: MemoryCluster, remote: Path) -> None:
        self._cluster = cluster
        self._remote = remote
        self._applied = ""
        self.hosted_apps: list[str] = []
        self.removals: list[str] = []
        self.drift: list[dict[str, Any]] = []
        self.outcome = ""
        self.rollout_status: dict[str, Any] = {}

    def reconcile(self) -> None:
        for sync in self._cluster.list_objects(SYNC):
            tip = (self._remote / "refs/heads/main").read_text().strip()
            if tip != self._applied:
                self._apply(tip, sync)
            self._report(SYNC, sync, lastAppliedRevision=tip)
        for source in self._cluster.list_objects(GIT_SOURCE):
            self._report(GIT_SOURCE, source, accepted={"revision": self._applied})
        for config in self._cluster.list_objects(IOSXE_CONFIG):
            self._report_comparison(config)
        for rollout in self._cluster.list_objects(ROLLOUT):
            self._report_plan(rollout)

    def _apply(self, commit: str, sync: Any) -> None:
        owner = f"uid/{sync['metadata']['namespace']}/{sync['spec']['sourceRef']['name']}/{sync['metadata']['name']}:a/Kind:b/c"
        changed = ("diff", "--diff-filter=d", self._applied) if self._applied else ("ls-tree", "-r")
        for path in run_git(*changed, "--name-only", commit, "--", "clusters", directory=self._remote).split():
            obj = yaml.load(run_git("show", f"{commit}:{path}", directory=self._remote), yaml.CSafeLoader)
            if resource := APPLIED_KINDS.get(obj["kind"]):
                metadata = obj["metadata"]
                metadata.setdefault("annotations", {})[ANNOTATION_OWNER_ID] = owner
                live = self._cluster.find(resource, metadata["namespace"], metadata["name"]) or obj
                self._cluster.put(resource, {**live, **obj, "metadata": live["metadata"] | metadata})
        self._applied = commit

    def _report(self, resource: Resource, obj: Any, **status: Any) -> None:
        metadata = obj["metadata"]
        handled = {
            "observedGeneration": metadata["generation"],
            "lastHandledReconcileAt": metadata.get("annotations", {}).get(ANNOTATION_REQUESTED_AT, ""),
            "conditions": [_READY],
        }
        self._cluster.put(resource, {**obj, "status": handled | status})

    def _report_comparison(self, config: Any) -> None:
        plan = a_plan(config["metadata"]["generation"], counts={"update": len(self.drift)})
        drift = {"total": len(self.drift), "entries": self.drift}
        status = {"phase": "Drifted" if self.drift else "InSync", "plan": plan, "drift": drift}
        if self.outcome:
            status["outcome"] = {"generation": config["metadata"]["generation"], "result": self.outcome, "at": MOMENT}
        self._report(IOSXE_CONFIG, config, **status)

    def _report_plan(self, rollout: Any) -> None:
        """Freeze the plan, and give each of its switches the result of the checks."""
        metadata = rollout["metadata"]
        preflight = {
            "rolloutUID": metadata["uid"],
            "planHash": DIGEST,
            "result": "Passed",
            "runningVersion": "17.12.01",
            "hostedApps": self.hosted_apps,
            "removals": self.removals,
        }
        targets = []
        for name in rollout["spec"]["plan"]["targets"]["devices"]:
            device = self._cluster.find(DEVICE, metadata["namespace"], name)
            self._cluster.put(DEVICE, {**device, "status": {"preflight": [preflight]}})
            targets.append(a_planned_target(deviceName=name, deviceUID=device["metadata"]["uid"], deviceGeneration=1))

        frozen = a_frozen_plan(targets=targets)
        planned = {
            "phase": "Executing" if "approval" in rollout["spec"] else "AwaitingApproval",
            "frozenPlan": frozen,
            "effectivePolicy": {"epoch": 1, "policy": frozen["policy"]},
            "expectedWaves": len({target["wave"] for target in targets}),
        }
        self._report(ROLLOUT, rollout, **planned | self.rollout_status)
