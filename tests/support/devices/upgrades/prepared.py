"""Builders for a PrepareOnly rollout: its frozen plan, receipts and activation approval."""

import json

from gitops_ctl.devices.model.receipt import receipt_hash, source_identity_hash, trust_identity_hash
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.upgrades.plan.freeze import freeze
from tests.support.devices.upgrades.planning import NOW, SHA256, ago, fleet, given, rollout

URL = "https://images.example.net/cat9k.bin"


def build_prepared_rollout(strategy="PrepareOnly"):
    """A frozen rollout of two devices that is prepared."""
    obj = rollout(strategy=strategy)
    plan = freeze(given(fleet(2), plan=obj)).to_json(created_at=NOW)
    effective = {"epoch": 1, "policy": plan["policy"], "updatedAt": ago(0)}
    return json.loads(json.dumps({**obj, "status": {"frozenPlan": plan, "effectivePolicy": effective}}))


def a_receipt(target, plan_hash, **changed):
    """The receipt of a prepared target."""
    obj = {
        "protocolVersion": "prepare-v1",
        "upgradeUID": f"{target['deviceName']}-leaf",
        "deviceUID": target["deviceUID"],
        "nodeUID": target["nodeUID"],
        "physicalIdentity": target["physicalIdentity"],
        "deviceGeneration": 3,
        "campaignUID": "rollout-uid",
        "planHash": plan_hash,
        "managedProtocolVersion": "rollout-staged-activation-v1",
        "policyUID": "policy-uid",
        "policyResourceVersion": "900",
        "policyEpoch": 1,
        "workerRevision": f"sha256:{'5' * 64}",
        "sourceDigest": f"sha256:{SHA256}",
        "sourceSize": 1_249_368_115,
        "sourceIdentityHash": source_identity_hash({"url": URL, "sha256": SHA256}),
        "trustIdentityHash": trust_identity_hash(credential="5", tls="", provisioning=""),
        "contentBinding": "source-digest-install-claim-v1",
        "targetVersion": "17.18.03",
        "validatedVersion": "17.18.03.0.5496",
        "runningVersion": "17.12.04.0.1",
        "primarySupervisorInstalled": True,
        "installStartedAt": ago(600),
        "managedMutationClaims": [
            {"stage": "PrimaryInstall", "reservationID": "r", "policyEpoch": 1, "claimedAt": ago(599)}
        ],
        "preparedAt": ago(300),
    }
    obj |= changed
    return {**{name: value for name, value in obj.items() if value is not None}, "receiptHash": receipt_hash(obj)}


def build_prepared_upgrades(obj, **changed):
    """The upgrades; `changed` is about the receipt of the first one."""
    result = {}
    for place, target in enumerate(obj["status"]["frozenPlan"]["targets"]):
        made = a_receipt(target, obj["status"]["frozenPlan"]["hash"], **(changed if place == 0 else {}))
        result[target["deviceUID"]] = decode_upgrade(
            {
                "metadata": {"name": target["childName"], "uid": made["upgradeUID"]},
                "status": {"phase": "Prepared", "preparedReceipt": made},
            }
        )
    return result


def activation_approval(obj, upgrades, **changed):
    """An approval of everything that is prepared."""
    receipts = [
        {"deviceUID": uid, "upgradeUID": upgrade.uid, "receiptHash": upgrade.receipt["receiptHash"]}
        for uid, upgrade in upgrades.items()
    ]
    block = {
        "planHash": obj["status"]["frozenPlan"]["hash"],
        "receipts": receipts,
        "notBefore": ago(60),
        "notAfter": ago(-3600),
        "approvedBy": "gitops-ctl:window-owner",
        "approvedAt": ago(30),
    }
    return {**block, **changed}
