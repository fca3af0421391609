"""Generate objects that each violate exactly one schema keyword.

They are derived from the schema, so no keyword is missed. Each replaces one value of an object that has every field
set.
"""

import copy
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from tests.support.api.device_operations import a_full_operation
from tests.support.api.devices import a_full_device
from tests.support.api.documents import (
    COMMIT,
    DIGEST,
    DUE_CONSENT,
    MOMENT,
    OTHER_COMMIT,
    a_condition,
    a_source,
    a_sync,
    an_entry,
    an_inventory,
    with_status,
)
from tests.support.api.model_deployments import build_full_deployment
from tests.support.api.network_controllers import a_full_controller, a_full_controller_config
from tests.support.api.proposals import a_full_proposal
from tests.support.api.rollouts import a_full_rollout
from tests.support.api.talos import full_talos_objects
from tests.support.api.telemetry import build_full_telemetry
from tests.support.api.topology import a_full_topology_source
from tests.support.api.upgrades import a_full_upgrade
from tests.support.devices.config.configs import a_full_config

_WRONG_TYPE = {"string": 7, "integer": "7", "boolean": "true", "array": {}, "object": []}
IGNORED = frozenset(
    {
        "description",
        "default",
        "properties",
        "items",
        "x-kubernetes-list-type",
        "x-kubernetes-list-map-keys",
        "x-kubernetes-map-type",
        "x-kubernetes-preserve-unknown-fields",
        "additionalProperties",
        "maxProperties",
        "format",
    }
)
"""Keywords that say nothing, are walked into, or are proven by the table of cases."""


LARGE = frozenset({"CiscoDevice", "IOSXEConfig", "IOSXESoftwareRollout", "IOSXESoftwareUpgrade"})
"""Kinds with hundreds of keywords: each is tried on model and schema, and servers are only shown to keep the schema whole."""


def full_objects() -> dict[str, dict[str, Any]]:
    """One object of each kind with every field that it can have (those that exclude each other aside)."""
    name = {"name": "other"}
    source = a_source(
        url="ssh://git@git.example.net/net.git",
        interval="30s",
        timeout="30s",
        credentialsSecretRef=name,
        caConfigMapRef=name,
        knownHostsConfigMapRef=name,
        trust={"policyPath": "trust.yaml", "root": {"commit": COMMIT, "policyDigest": DIGEST}},
        limits={"objects": 10, "bytes": 4096, "entries": 10, "depth": 10, "commitsPerPass": 10},
        forge={
            "provider": "gitea",
            "baseURL": "https://git.example.net",
            "project": "net/fabric",
            "credentialsSecretRef": name,
            "webhookSecretRef": name,
        },
        proposer={
            "name": "gitops-ctl",
            "email": "gitops-ctl@example.net",
            "signingKeySecretRef": name,
            "refresh": "Always",
            "completePullRequests": True,
        },
        maxTipAge="24h",
        suspend=True,
    )
    sync = a_sync(
        path="clusters/a",
        targetNamespace="net",
        render=_a_full_render(),
        decryption={"secretRef": name},
        kubeConfigSecretRef={"name": "far", "key": "kubeconfig"},
        interval="1m",
        prune={"enabled": True, "maxPercent": 50, "allowEmpty": True, "delay": "15m", "skipSafeguards": ["InUse"]},
        deletionPolicy="Delete",
        drift="Report",
        devicesAtOnce="25%",
        onDocumentError="HoldUnit",
        dryRun=True,
        dependsOn=["other"],
        wait=True,
        timeout="1m",
        ignoreFields=[
            {
                "group": "apps",
                "kind": "Deployment",
                "namespace": "a",
                "name": "b",
                "paths": ["/spec"],
                "managers": ["tuner"],
            }
        ],
        takeOverFrom=["helm"],
        syncWaves=True,
        windows=[{"kind": "Allow", "schedule": "0 22 * * *", "duration": "4h", "timeZone": "Europe/Berlin"}],
        stages=[
            {
                "name": "pilot",
                "selector": {
                    "matchLabels": {"site": "lab"},
                    "matchExpressions": [{"key": "region", "operator": "In", "values": ["eu"]}],
                },
                "soak": "2h",
                "windows": [{"kind": "Allow", "schedule": "0 8 * * *", "duration": "8h", "timeZone": "Europe/Berlin"}],
            }
        ],
        healthChecks=[
            {
                "group": "apps",
                "kind": "Deployment",
                "namespace": "net",
                "name": "a",
                "inProgress": "false",
                "failed": "false",
                "current": "true",
            }
        ],
        suspend=True,
    )
    entry = an_entry(
        group="apps",
        uid="7f",
        declaredDigest=DIGEST,
        appliedDigest=DIGEST,
        pruneDisabled=True,
        pruneBase=40,
        ignored=True,
        failed=True,
        file="a.yaml",
        line=1,
    )
    return {
        "GitSource": with_status(source, **_source_status()),
        "Sync": with_status(sync, **_sync_status()),
        "Inventory": an_inventory(shard=1, entries=[entry], hooks=_a_hook_run()),
        **full_talos_objects(),
        "Proposal": a_full_proposal(),
        "TopologySource": a_full_topology_source(),
        "ModelDeployment": build_full_deployment(),
        "CiscoDevice": a_full_device(),
        "IOSXESoftwareRollout": a_full_rollout(),
        "IOSXESoftwareUpgrade": a_full_upgrade(),
        "IOSXEConfig": a_full_config(),
        "IOSXRConfig": _a_full_config_of("IOSXRConfig", "netascode-iosxr"),
        "DeviceConfig": _a_full_config_of("DeviceConfig", "example", driver="example"),
        "NetworkController": a_full_controller(),
        "NetworkControllerConfig": a_full_controller_config(),
        "DeviceOperation": a_full_operation(),
        "IOSXETelemetry": build_full_telemetry(),
    }


def _a_full_config_of(kind: str, data_format: str, **spec: Any) -> dict[str, Any]:
    config = a_full_config()
    config["spec"]["modelSource"]["format"] = data_format
    return {**config, "kind": kind, "spec": {**config["spec"], **spec}}


def _a_full_render() -> dict[str, Any]:
    secret = {"secretRef": {"name": "charts"}}
    chart = {"repository": "oci://example.net/charts", "name": "web", "version": "1.0.0", "digest": DIGEST, **secret}
    selectors = ("group", "version", "kind", "namespace", "name", "labelSelector", "annotationSelector")
    return {
        "helm": {
            "chart": chart,
            "releaseName": "web",
            "valuesFiles": ["values.yaml"],
            "valuesYaml": "a: null",
            "values": {"a": [1]},
            "skipCrds": True,
            "kubeVersion": "1.34.0",
            "apiVersions": ["example.net/v1"],
        },
        "kustomize": {
            **dict.fromkeys(("namespace", "namePrefix", "nameSuffix"), "a"),
            "components": ["../extra"],
            "patches": [{"patch": "[]", "target": dict.fromkeys(selectors, "a")}],
            "images": [{"name": "web", "newName": "example.net/web", "newTag": "2", "digest": DIGEST}],
            "replicas": [{"name": "web", "count": 2}],
            "commonLabels": {"a": "b"},
            "commonAnnotations": {"a": "b"},
        },
        "substitute": {"variables": {"A": "b"}, "files": ["variables.yaml"], "undefined": "Empty"},
        "labels": {"a": "b"},
        "annotations": {"a": "b"},
        "exclude": [{"group": "apps", "kind": "Deployment", "namespace": "net", "name": "web"}],
        "charts": [chart],
        "remotes": [{"url": "https://git.example.net/base.git", "commit": COMMIT, **secret}],
        "jsonnet": {
            "files": ["main.jsonnet"],
            "libs": ["vendor"],
            **{name: {"a": "1"} for name in ("extVars", "extCode", "tlas", "tlaCode")},
        },
        "remote": {
            "url": "https://git.example.net/base.git",
            "ref": "v1",
            "commit": COMMIT,
            "path": "deploy",
            **secret,
            "valuesFiles": ["deploy/small.yaml"],
        },
        "ignore": ["/tests/"],
        "hooks": "Skip",
        "randomValues": "CreateOnce",
    }


def _source_status() -> dict[str, Any]:
    reviewer = {"person": "change-approver", "account": "change-approver#17", "at": MOMENT}
    evidence = {"merge": COMMIT, "head": OTHER_COMMIT, "forge": "git.example.net", "number": 7, "readAt": MOMENT}
    inspection = {
        "openedBy": "network-author#3",
        "authors": ["network-author"],
        "differences": ["a.yaml"],
        "recovers": f"{COMMIT}..{OTHER_COMMIT}",
        "recoveredBy": "network-author",
    }
    recovery = {"commit": COMMIT, "base": OTHER_COMMIT, "rejected": OTHER_COMMIT}
    return {
        "observedGeneration": 1,
        "lastHandledReconcileAt": "now",
        "observed": {"revision": COMMIT, "at": MOMENT},
        "accepted": {
            "revision": COMMIT,
            "tag": OTHER_COMMIT,
            "policyDigest": DIGEST,
            "keySetDigest": DIGEST,
            "root": COMMIT,
            "policyPath": ".gitops-ctl/trust.yaml",
            "usedPin": OTHER_COMMIT,
            "authoritySince": OTHER_COMMIT,
            "verifierVersion": "1",
            "at": MOMENT,
            "reviewEvidence": [{**evidence, "reviewers": [reviewer], "inspection": inspection}],
            "recoveries": [{**recovery, "person": "network-author", "reason": "Unsigned", "skipped": 1}],
            "emergencies": [
                {
                    **dict.fromkeys(("commit", "revert", "reverts"), COMMIT),
                    "person": "network-author",
                    "reason": "the printers are down",
                    "at": MOMENT,
                    "passesDeny": True,
                    "isRatified": True,
                }
            ],
        },
        "firstSeen": [{"tip": COMMIT, "firstSeenAt": MOMENT}],
        "restored": {"backupTime": MOMENT, "tip": COMMIT, "restoreTime": MOMENT},
        "staleFiles": {"since": MOMENT, "configs": ["access-1"]},
        "commits": [{"commit": COMMIT, "state": "success", "message": "delivered to 2 devices"}],
        "rejected": {
            "commit": COMMIT,
            "person": "network-author",
            "key": "SHA256:" + "A" * 43,
            "reason": "Unsigned",
            "cause": "author lacks the role network",
            "recoverCommand": "gitops-ctl recover revert",
            "path": "a.yaml",
            "verb": "edit",
            "rule": "rules[0]",
            "hint": "sign it",
        },
        "conditions": [a_condition()],
    }


def _a_hook_run() -> dict[str, Any]:
    return {
        "number": 1,
        "revision": COMMIT,
        "digest": DIGEST,
        "inputs": DIGEST,
        "operation": "Install",
        "phase": "Pre",
        "step": 0,
        "steps": 1,
        "startedAt": MOMENT,
        "failure": "no",
        "request": "now",
    }


def _sync_status() -> dict[str, Any]:
    counts = ("objects", "applied", "held", "drifted", "unhealthy", "kept", "terminating")
    held = {"object": "ConfigMap/a/b", "reason": "DocumentInvalid", "message": "no", "file": "a.yaml", "line": 1}
    drift = {"object": "ConfigMap/a/b", "change": "Changed", "pointers": ["/data/a"], "more": 1, "manager": "kubectl"}
    return {
        "observedGeneration": 1,
        "lastHandledReconcileAt": "now",
        "lastAttemptedRevision": COMMIT,
        "lastAppliedRevision": COMMIT,
        "counts": dict.fromkeys(counts, 1),
        "inventory": {"name": "fabric", "shards": 1, "entries": 3},
        "held": [{**held, "since": MOMENT, "recreateUid": "u-1", "consent": DUE_CONSENT}],
        "kept": [{"object": "ConfigMap/a/c", "message": "in use"}],
        "blockedPruneDigest": DIGEST,
        "drift": [{**drift, "since": MOMENT}],
        "lastPrune": {"digest": DIGEST, "count": 1, "at": MOMENT, "consentCommit": COMMIT},
        "hooks": _a_hook_run(),
        "recreated": [{"object": "ConfigMap/a/b", "uid": "u-1", "consentCommit": COMMIT, "at": MOMENT}],
        "conditions": [a_condition()],
    }


@dataclass(frozen=True)
class Violation:
    """A full object that violates one keyword at one path."""

    path: str
    keyword: str
    tree: dict[str, Any]


def violations(schema: dict[str, Any], full: dict[str, Any]) -> Iterator[Violation]:
    """One violation per keyword of `spec` and `status`."""
    for part in ("spec", "status"):
        if part in full:
            yield from _of_node(schema["properties"][part], full, (part,))


def _of_node(node: dict[str, Any], full: dict[str, Any], path: tuple[str | int, ...]) -> Iterator[Violation]:
    present = _at(full, path)
    if present is None:
        return
    for keyword in node:
        if keyword in IGNORED or keyword == "x-kubernetes-validations":
            continue
        for value in _breaking(node, keyword, present):
            yield Violation(_text(path), keyword, _replaced(full, path, value))
    for name, part in node.get("properties", {}).items():
        yield from _of_node(part, full, (*path, name))
    if "items" in node:
        yield from _of_node(node["items"], full, (*path, 0))


def _breaking(node: dict[str, Any], keyword: str, present: Any) -> list[Any]:
    return _BREAK[keyword](node, node[keyword], present)


def _too_many(node: dict[str, Any], limit: int, present: list[Any]) -> list[Any]:
    unique = node.get("x-kubernetes-list-type") == "set"
    return [[f"a{n}" for n in range(limit + 1)] if unique else [present[0]] * (limit + 1)]


def _incomplete(node: dict[str, Any], names: list[str], present: dict[str, Any]) -> list[Any]:
    return [{key: value for key, value in present.items() if key != name} for name in names]


_BREAK: dict[str, Callable[[dict[str, Any], Any, Any], list[Any]]] = {
    "type": lambda node, limit, present: [_WRONG_TYPE[limit]],
    "x-kubernetes-int-or-string": lambda node, limit, present: [True],
    "enum": lambda node, limit, present: ["Odd"],
    "pattern": lambda node, limit, present: ["\x01" * max(1, node.get("minLength", 1))],
    "minLength": lambda node, limit, present: [present[: limit - 1]],
    "maxLength": lambda node, limit, present: [present + "a" * (limit + 1 - len(present))],
    "minimum": lambda node, limit, present: [limit - 1],
    "maximum": lambda node, limit, present: [limit + 1],
    "minItems": lambda node, limit, present: [present[: limit - 1]],
    "maxItems": _too_many,
    "required": _incomplete,
}


def _at(obj: Any, path: tuple[str | int, ...]) -> Any:
    for step in path:
        obj = obj.get(step) if isinstance(obj, dict) else obj[step]
        if obj is None:
            return None
    return obj


def _replaced(obj: dict[str, Any], path: tuple[str | int, ...], value: Any) -> dict[str, Any]:
    result = copy.deepcopy(obj)
    _at(result, path[:-1])[path[-1]] = value
    return result


def _text(path: tuple[str | int, ...]) -> str:
    return "".join(f"[{step}]" if isinstance(step, int) else f".{step}" for step in path).removeprefix(".")
