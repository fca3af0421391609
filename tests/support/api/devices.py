"""Builders for the status records of a CiscoDevice, and a device with every field set."""

from typing import Any

from tests.support.api.documents import COMMIT, DIGEST, MOMENT, a_condition, with_status
from tests.support.api.rollouts import (
    APPROVER,
    DEVICE_UID,
    LATER,
    LOCK,
    NODE_UID,
    PLANNER,
    RESERVATION,
    ROLLOUT_UID,
    TOKEN,
    UPGRADE_UID,
    a_device,
)


def a_node_identity(**members: Any) -> dict[str, Any]:
    """The binding of the only device to its Node."""
    least = {
        "nodeName": "switch-1",
        "nodeUID": NODE_UID,
        "deviceUID": DEVICE_UID,
        "physicalIdentity": "foc0000a1b2",
    }
    return {**least, **members}


def a_lock(state: str = "Active", **members: Any) -> dict[str, Any]:
    """The lock of the only rollout."""
    least = {
        "state": state,
        "policyEpoch": 1,
        "acquisitionID": LOCK,
        "campaignNamespace": "team-a",
        "campaignName": "to-17-18",
        "campaignUID": ROLLOUT_UID,
        "planHash": DIGEST,
        "reservationID": RESERVATION,
        "deviceUID": DEVICE_UID,
        "deviceGeneration": 1,
        "nodeUID": NODE_UID,
        "projectionHash": DIGEST,
        "acquiredAt": MOMENT,
    }
    return {**least, **members}


def a_session(phase: str = "Acknowledged", **members: Any) -> dict[str, Any]:
    """The session of the only upgrade."""
    upgrade = {"namespace": "team-a", "name": "to-17-18-switch-1-55f6d2ef", "uid": UPGRADE_UID}
    lease = {"namespace": "team-a", "name": "mutation", "uid": "lease-uid", "holder": f"software-upgrade/{UPGRADE_UID}"}
    least = {
        "phase": phase,
        "protocolVersion": "rollout-v1",
        "purpose": "SoftwareMutation",
        "sessionToken": TOKEN,
        "lease": lease,
        "operation": upgrade,
        "deviceUID": DEVICE_UID,
        "nodeName": "switch-1",
        "nodeUID": NODE_UID,
        "requestedAt": MOMENT,
        "acknowledgedAt": MOMENT,
        "controlRevision": 0,
        "message": "guarded",
    }
    return {key: value for key, value in {**least, **members}.items() if value is not None}


def a_drain_session(phase: str = "Active", **members: Any) -> dict[str, Any]:
    """A session for a drain."""
    lease = {**a_session()["lease"], "holder": f"software-drain/{UPGRADE_UID}"}
    return a_session(
        phase, **{"protocolVersion": "pdb-drain-v1", "purpose": "WorkloadDrain", "lease": lease, **members}
    )


def a_retirement(**members: Any) -> dict[str, Any]:
    """A retirement attested by two people."""
    least = {
        "rolloutName": "to-17-18",
        "rolloutUID": ROLLOUT_UID,
        "leafUID": UPGRADE_UID,
        "persons": [PLANNER, APPROVER],
        "commit": COMMIT,
        "at": MOMENT,
    }
    return {**least, **members}


def a_sample(**members: Any) -> dict[str, Any]:
    """A complete network sample; fields given as None are omitted."""
    interface = {
        "name": "GigabitEthernet1/0/1",
        "operUp": True,
        "headroomPercent": 90,
        "capacityBitsPerSecond": 1000000000,
        "ingressBitsPerSecond": 1000,
        "egressBitsPerSecond": 1000,
        "rateSource": "statistics",
    }
    neighbor = {
        "identity": "cdp|core-1|GigabitEthernet1/0/1|",
        "id": "core-1",
        "interface": "GigabitEthernet1/0/1",
        "role": "Host",
        "serial": "FOC0002",
        "addresses": ["192.0.2.3"],
        "remoteInterface": "GigabitEthernet1/0/2",
        "capability": "Router",
        "routingDomain": "default",
        "state": "discovered",
        "source": "cdp",
    }
    least = {
        "workerPodUID": "pod-uid",
        "collectionStartedAt": MOMENT,
        "collectionEndedAt": MOMENT,
        "sampleSequence": 1,
        "observedAt": MOMENT,
        "complete": True,
        "producerRevision": DIGEST,
        "deviceIdentityHash": DIGEST,
        "interfaces": [interface],
        "neighbors": [neighbor],
        "otherHosts": [neighbor],
        "lastNeighbors": [neighbor],
        "addressing": {"complete": True, "hostname": "access-1", "addresses": ["192.0.2.2"], "gateways": ["192.0.2.1"]},
        "otherDownPorts": ["GigabitEthernet2/0/1-48"],
        "learnedVlans": [{"vlans": "10,20", "ports": ["Gi1/0/1-3"], "lastSeen": MOMENT}],
        "sessionSource": "192.0.2.80",
        "routing": {
            "validUntil": MOMENT,
            "protocols": ["OSPF"],
            "neighbors": [{"protocol": "OSPF", "address": "192.0.2.1"}],
            "needs": [{"vrf": "guests", "address": "0.0.0.0/0"}],
            "routes": [
                {"vrf": "guests", "prefix": "0.0.0.0/0", "protocol": "OSPF", "nextHop": "192.0.2.1", "distance": 110}
            ],
        },
    }
    return {key: value for key, value in {**least, **members}.items() if value is not None}


def a_health(**members: Any) -> dict[str, Any]:
    """A snapshot of health; fields given as None are omitted."""
    observed = {"type": "TopologyReady", "status": "True", "observedGeneration": 1, "observedAt": MOMENT}
    least = {
        "observedAt": MOMENT,
        "nodeReadyHeartbeatTime": MOMENT,
        "deviceConditionsHash": DIGEST,
        "conditionObservations": [observed],
        "network": a_sample(),
        "acceptedNetwork": a_sample(),
    }
    return {key: value for key, value in {**least, **members}.items() if value is not None}


def a_preflight(**members: Any) -> dict[str, Any]:
    """The preflight results for the only rollout."""
    least = {
        "rolloutUID": ROLLOUT_UID,
        "planHash": DIGEST,
        "observedAt": MOMENT,
        "workerPodUID": "pod-uid",
        "workerRevision": DIGEST,
        "result": "Warned",
        "imageSize": 1249368115,
        "runningVersion": "17.18.02",
        "hostedApps": ["agent"],
        "removals": ["17.15.01.0.1.1"],
        "checks": [
            {
                "name": "SavedConfiguration",
                "status": "Warn",
                "reason": "UnsavedConfiguration",
                "message": "unsaved changes",
            }
        ],
    }
    return {**least, **members}


def a_full_device() -> dict[str, Any]:
    """A retired device with every field that one can have."""
    provisioning = {"certificateID": "ca-1", "secretRef": {"name": "gnoi-identity"}, "replaceTargetCABundle": True}
    obj = a_device(
        port=443,
        username="operator",
        credentialSecretRef={"name": "switch-1"},
        tls={"enabled": True, "insecureSkipVerify": False, "secretRef": {"name": "tls"}},
        netconfPort=830,
        jumpHost={"address": "jump.example.net", "port": 22, "credentialSecretRef": {"name": "jump"}},
        allowSshSha1=True,
        allowUnconfirmedWrites=True,
        gnoi={
            "port": 9339,
            "transportSecurity": "tls",
            "tls": {"secretRef": {"name": "gnoi"}},
            "certificateProvisioning": provisioning,
        },
        xe={"gnoi": {"certificateProvisioning": provisioning}},
        physicalIdentity="FOC0000A1B2",
        nodeName="switch-1",
        maxPods=16,
        appHosting={
            "namespaces": ["shop"],
            "interface": "AppGigabitEthernet",
            "vlan": 10,
            "packageSources": ["https://images.example.net/apps/"],
        },
        taints=[{"key": "example.net/lab", "value": "true", "effect": "NoSchedule"}],
        labels={"example.net/hall": "7"},
        region="north",
        zone="zone-a",
    )
    partial = a_sample(complete=False, unknownReason="NoInterfaces")
    revision = {
        "desiredRevision": DIGEST,
        "observedRevision": DIGEST,
        "deploymentUID": "deployment-uid",
        "deploymentGeneration": 1,
        "podUID": "pod-uid",
        "podStartTime": MOMENT,
        "observedAt": MOMENT,
    }
    return with_status(
        obj,
        phase="Ready",
        conditions=[a_condition()],
        nodeIdentity=a_node_identity(),
        topologyProjection={
            "effectiveLabelHash": DIGEST,
            "sourceResourceVersion": "17",
            "lastSuccessfulTime": MOMENT,
        },
        healthObservation=a_health(network=partial, acceptedNetwork=partial),
        workerRevision={**revision, "readyHeartbeatTime": MOMENT},
        networkWorkerRevision={**revision, "podReadyTime": MOMENT},
        topologyLock=a_lock(),
        maintenanceSession=a_session(),
        workerReport={
            "podUID": "pod-uid",
            "release": "1.0.0",
            "observedRevision": DIGEST,
            "loadedAt": LATER,
            "materialValid": True,
            "message": "loaded",
            "imageSourceAllow": ["192.0.2.0/24"],
            "journal": {"id": TOKEN, "sequence": 3, "state": "Ready"},
        },
        preflight=[a_preflight(reloadSent=True)],
        certificate={
            "phase": "CertificateInstalled",
            "message": "installed",
            "materialDigest": DIGEST,
            "request": {"consent": DIGEST, "requestedAt": MOMENT},
            "fingerprint": DIGEST,
            "notAfter": LATER,
        },
        retired=a_retirement(),
        legacyHandoff={"phase": "Complete", "recordedBy": "gitops-ctl"},
        workerTopology="PerDevice",
        workerCapabilities=[{"name": "config"}],
        netAsCode={"stripe": "iosxe"},
    )
