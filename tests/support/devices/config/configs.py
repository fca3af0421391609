"""IOSXEConfig documents, and the status that a worker would write."""

from typing import Any

from tests.support.api.documents import COMMIT, DUE_CONSENT, a_condition

DIGEST = "sha256:" + "a" * 64
MOMENT = "2026-02-01T00:00:00Z"


def a_config(name: str = "access-1", *, vlan: int = 10, metadata: Any = None, **spec: Any) -> dict[str, Any]:
    """The configuration of the device `name`, with one VLAN."""
    return {
        "apiVersion": "config.cisco.vk/v1alpha1",
        "kind": "IOSXEConfig",
        "metadata": {"name": name, **(metadata or {})},
        "spec": {
            "deviceRef": {"name": name},
            "source": {"inline": {"vlan": {"vlans": [{"id": vlan}]}}},
            "modelSource": {"format": "netascode-iosxe", "resolved": True},
            **spec,
        },
    }


def a_plan(generation: int = 1, **members: Any) -> dict[str, Any]:
    return {"generation": generation, "digest": DIGEST, "counts": {"create": 1}, "consentsNeeded": [], **members}


def an_outcome(result: str, generation: int = 1) -> dict[str, Any]:
    return {"generation": generation, "result": result, "at": MOMENT}


def a_checked_config(name: str = "access-1", *, spec: Any = None, **status: Any) -> dict[str, Any]:
    """An enforced configuration that its device had at the last check."""
    config = a_config(
        name, metadata={"namespace": "team-a", "generation": 1}, **{"driftPolicy": "revert", **(spec or {})}
    )
    facts = {"lastDeviceCheck": MOMENT, "deviceRelease": "17.15", "plan": a_plan(counts={})}
    state = {"observedGeneration": 1, "phase": "InSync", "conditions": [a_condition(reason="InSync")]}
    return {**config, "status": {**state, **facts, **status}}


def a_full_config() -> dict[str, Any]:
    """An object with every field that one can have."""
    counts = {"create": 1, "update": 1, "remove": 1, "move": 1, "cli": 1}
    verdict = {"generation": 1, "reason": "Canary", "message": "this device goes first"}
    origin = {"commit": COMMIT, "signer": "network-author"}
    entry = {"operation": "update", "pointer": "/vlan", "path": "/native/vlan", "desired": "a", "observed": "b"}
    entry |= {"restores": True, "unverified": True, "secret": True, "keptSteps": 1, "resent": "VrfChange"}
    tree = a_config(
        metadata={"namespace": "team-a"},
        deviceRef={"name": "access-1", "replacement": 1},
        modelSource={
            "format": "netascode-iosxe",
            "modelVersion": "1",
            "resolved": True,
            "exporter": "x",
            "digest": "y",
        },
        driftPolicy="revert",
        driftDetectInterval="30s",
        confirmTimeoutSeconds=300,
        writeStartup=False,
        checks={
            "mode": "undo",
            "settleSeconds": 30,
            "outages": "hold",
            "ignore": ["Gi1/0/1"],
            "expect": [{"type": "BGP", "name": "10.0.0.2", "vrf": "guests", "minPrefixes": 1}],
            "group": {"name": "uplink", "members": ["access-1", "access-2"]},
        },
        yangProfile={"release": "17.15", "platform": "C9000", "extraNodes": ["native/ip/dhcp/relay"]},
        removals=[{"commit": "a" * 40, "inline": {"vlan": {"vlans": [{"id": 60}]}}, "foreignEntries": ["EDGE 5 0f"]}],
        acceptUnverified=["/vlan"],
        secretRefs=[{"pointer": "/system/enable_secret", "name": "enable", "key": "secret"}],
        cli=[{"name": "banner", "content": "banner motd ^hello^"}],
    )
    tree["status"] = {
        "observedGeneration": 1,
        "lastHandledReconcileAt": "now",
        "phase": "InSync",
        "conditions": [a_condition()],
        "lastAppliedCommit": COMMIT,
        "lastAppliedHash": DIGEST,
        "lastDeviceCheck": MOMENT,
        "deviceRelease": "17.15",
        "devicePlatform": "C9000",
        "deviceExtraNodes": ["native/ip/dhcp/relay"],
        "checkGaps": {"generation": 1, "entries": [{"cause": "NoAnswer", "names": ["access-2"], "total": 1}]},
        "rewritten": [{**entry}],
        "foreign": {"ids": ["EDGE 5 0f"], "total": 1, "entries": [{**entry}]},
        "reportedLists": ["0f"],
        "undeclaredChanges": 1,
        "lastUndeclaredChange": {"entry": "7f1c", "at": MOMENT, "by": "operator"},
        "heldRepair": 2,
        "byHand": {
            "unsaved": ["vlan 30"],
            "maybeSaved": ["vlan 40"],
            "lacksFlag": True,
            "savedEntry": "7f1c",
            "declaredRemovals": ["52be"],
            "ownDigest": "90ad",
        },
        "secretValues": [{"source": "enable/secret", "applied": "1", "previous": "0", "stored": "2", "failed": "2"}],
        "unsaved": True,
        "retained": ["/native/vlan"],
        "transactionMode": "ConfirmedCommit",
        "families": [{"name": "vlan", "state": "InSync", "changes": 1}],
        "drift": {
            "total": 1,
            "entries": [entry],
            "since": MOMENT,
            "lastChangedBy": "operator",
            "repairs": 1,
            "changeDigest": DIGEST,
            "changeResends": 1,
            "appliedUnverified": True,
            "lastRepairAt": MOMENT,
            "nextRepairAt": MOMENT,
        },
        "history": [{**an_outcome("Applied"), **origin, "trigger": "Drift", "counts": {**counts}, "reason": "Applied"}],
        "earlierHistory": "1:",  # the client would merge a valid text into the history
        "cli": [{"name": "banner", "digest": DIGEST, "state": "Sent", "at": MOMENT}],
        "plan": a_plan(counts=counts, ownedEntries=9, removedEntries=6, restored=1, consentsNeeded=["MassRemoval"])
        | {"harmless": True, "savesStartup": True, "blockers": [{"reason": "SecretMissing", "message": "create it"}]}
        | {"newSecrets": ["enable/secret@2"], "absentNodes": ["0123456789ab"]}
        | {"notes": ["extended ACL EDGE is renumbered in 6 steps"]},
        "grant": {
            **verdict,
            **origin,
            "state": "Granted",
            "since": MOMENT,
            "consents": [{"type": "MassRemoval", "digest": DIGEST, "signer": "change-approver"}],
            "secrets": ["enable"],
            "allowUnconfirmedWrites": True,
            "needsSlot": True,
            "harmlessOnly": True,
            "singleUse": True,
            "stage": {
                "name": "europe",
                "waitsFor": "lab-1",
                "commit": "a" * 40,
                "notBefore": MOMENT,
                "soak": {
                    "generation": 1,
                    "inSyncSince": MOMENT,
                    "running": [{"change": "b" * 40, "since": MOMENT}],
                    "finished": ["c" * 40],
                },
            },
            "newSecrets": ["enable/secret@2"],
            "restore": "Released",
            "resumes": "Owner",
            "formerNodes": ["0123456789ab"],
            "earlierCommits": ["a" * 40],
            "commits": [{"commit": "a" * 40, "result": "Applied", "by": "b" * 40, "releasedBy": "c" * 40}],
            "releasedBy": "c" * 40,
            "baseCommit": "b" * 40,
            "waitsBehind": True,
            "outageCommits": ["a" * 40],
            "pendingOutages": [
                {"commits": ["a" * 40], "consent": "access-1:vlan-10", "lacksSample": True, "since": MOMENT}
            ],
            "defaultCheckMode": True,
            "expectedRoutes": [{"address": "0.0.0.0/0", "vrf": "guests", "mayLose": ["access-1"]}],
            "dueConsents": [DUE_CONSENT],
            "waitReason": "WindowClosed",
            "notAfter": MOMENT,
            "siblingKeys": ["ntp"],
            "halt": {
                "digest": DIGEST,
                "commit": COMMIT,
                "config": "campus/access-2",
                "content": DIGEST,
                "result": "RolledBack",
                "reason": "NetworkDegraded",
                "at": MOMENT,
                "harm": "BGP: now Idle",
                "secret": "enable/secret@2",
            },
        },
        "outcome": {
            **an_outcome("Applied"),
            **verdict,
            "pointer": "/vlan",
            "secretsVersion": "1",
            "spentGeneration": 1,
        },
        "networkCheck": {
            "generation": 1,
            "result": "Degraded",
            "at": MOMENT,
            "settleSeconds": 30,
            "compared": 2,
            "findings": ["BGP 10.0.0.2: Established, now Idle"],
            "proven": ["BGP 10.0.0.2"],
        },
        "undo": {"generation": 1, "result": "Skipped", "message": "the device was changed again", "at": MOMENT},
        "inherited": True,
        "ownership": "opaque",
        "attempt": "opaque",
    }
    return tree
