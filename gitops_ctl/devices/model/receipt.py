"""Hashing and validation of the receipt for a prepared device.

The worker writes the receipt and the manager validates it. It proves that an image is installed but not running.
"""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.core.name_formats import is_hash
from gitops_ctl.devices.model.encoding import drop_empty, order_fields, sha256_json
from gitops_ctl.devices.model.versions import matches_target

PREPARE_PROTOCOL: Final = "prepare-v1"
CONTENT_BINDING: Final = "source-digest-install-claim-v1"
READ_BACK_BINDING: Final = "source-digest-read-back-v1"
"""The version was added before, from a file on the device that has the digest. So the receipt has no claim."""
PREPARING_STAGES: Final = ("Staging", "PrimaryInstall", "StandbyInstall")
_FIRST_STAGES: Final = frozenset({"Staging", "PrimaryInstall"})

_REQUEST_FIELDS: Final = (
    "receiptHash",
    "planHash",
    "campaignUID",
    "controlRevision",
    "requestedBy",
    "requestedAt",
    "reason",
)
_FIELDS: Final = (
    "protocolVersion",
    "upgradeUID",
    "deviceUID",
    "nodeUID",
    "physicalIdentity",
    "deviceGeneration",
    "campaignUID",
    "planHash",
    "managedProtocolVersion",
    "policyUID",
    "policyResourceVersion",
    "policyEpoch",
    "workerRevision",
    "sourceDigest",
    "sourceSize",
    "sourceIdentityHash",
    "sourceSecretUID",
    "trustIdentityHash",
    "contentBinding",
    "targetVersion",
    "validatedVersion",
    "runningVersion",
    "individualSupervisorInstall",
    "primarySupervisorInstalled",
    "standbySupervisorInstalled",
    "standbySupervisorID",
    "standbyRunningVersion",
    "installStartedAt",
    "stagingOperationID",
    "managedMutationClaims",
    "preparedAt",
    "receiptHash",
)
_ALWAYS_HASHED: Final = (
    "protocolVersion",
    "upgradeUID",
    "deviceUID",
    "sourceDigest",
    "sourceIdentityHash",
    "contentBinding",
    "targetVersion",
    "validatedVersion",
    "runningVersion",
    "primarySupervisorInstalled",
    "installStartedAt",
    "preparedAt",
    "receiptHash",
)
"""Hashed even when empty or false."""
_CLAIM_FIELDS: Final = ("stage", "reservationID", "policyEpoch", "controlRevision", "claimedAt")
_REQUIRED: Final = (
    "upgradeUID",
    "deviceUID",
    "sourceDigest",
    "sourceIdentityHash",
    "targetVersion",
    "runningVersion",
    "nodeUID",
    "physicalIdentity",
    "managedProtocolVersion",
    "policyUID",
    "policyResourceVersion",
    "workerRevision",
    "trustIdentityHash",
)


def receipt_hash(receipt: JsonObject) -> str:
    """Compute a receipt's hash, ignoring its current `receiptHash`."""
    return sha256_json(receipt_hash_input(receipt))


def receipt_hash_input(receipt: JsonObject) -> JsonObject:
    """Return the hash input of a receipt: its known fields in fixed order, with the claims sorted by stage.

    `receiptHash` is blanked, and empty optional fields are dropped.
    """
    claims = sorted(get_objects(receipt, "managedMutationClaims"), key=lambda claim: get_str(claim, "stage"))
    obj: dict[str, JsonValue] = {
        **receipt,
        "managedMutationClaims": [order_fields(claim, _CLAIM_FIELDS) for claim in claims],
        "receiptHash": "",
    }
    return drop_empty(order_fields(obj, _FIELDS), keep=_ALWAYS_HASHED)


def invalidation_hash(request: JsonObject) -> str:
    """Hash a request to invalidate a receipt."""
    return sha256_json(order_fields(request, _REQUEST_FIELDS))


def source_identity_hash(image_source: JsonObject) -> str:
    """Hash the location, checksum and Secret name in an upgrade's `spec.imageSource`, omitting empty fields."""
    file = get_object(image_source, "deviceFile")
    obj: dict[str, JsonValue] = {
        "url": get_str(image_source, "url"),
        "sha256": get_str(image_source, "sha256"),
        "urlSecretName": get_str(image_source, "urlSecretRef", "name"),
        "configMapName": get_str(image_source, "configMapRef", "name"),
        "deviceFilePath": get_str(file, "path"),
        "deviceFileSHA256": get_str(file, "sha256"),
        "legacyLocalPath": get_str(image_source, "localPath"),
        "legacyLocalSHA256": get_str(image_source, "localPathSHA256"),
        "preinstalledIntent": "preinstalled" in image_source,
    }
    return sha256_json(drop_empty(obj))


def trust_identity_hash(*, credential: str, tls: str, provisioning: str) -> str:
    """Hash the resourceVersions of the Secrets used to reach the device. An unused Secret is ""."""
    return sha256_json({"credential": credential, "tls": tls, "provisioning": provisioning})


def validate_receipt(receipt: JsonObject) -> str:
    """Return the receipt's first problem, or "" if it proves a prepared device."""
    return next(_iter_problems(receipt), "")


def _iter_problems(receipt: JsonObject) -> Iterator[str]:
    missing = [name for name in _REQUIRED if not get_str(receipt, name)]
    if missing:
        yield f"the receipt lacks {', '.join(missing)}"
    is_bound = get_str(receipt, "contentBinding") in (CONTENT_BINDING, READ_BACK_BINDING)
    if get_str(receipt, "protocolVersion") != PREPARE_PROTOCOL or not is_bound:
        yield "the receipt uses an unsupported protocol"
    if not is_hash(get_str(receipt, "receiptHash")) or get_str(receipt, "receiptHash") != receipt_hash(receipt):
        yield "the receipt was modified: its hash does not match"
    started = get_time(receipt, "installStartedAt")
    prepared = get_time(receipt, "preparedAt")
    if started is None or prepared is None or prepared < started:
        yield "the receipt is dated before the installation started"
    target = get_str(receipt, "targetVersion")
    validated = get_str(receipt, "validatedVersion")
    if not matches_target(validated, target):
        yield f"{validated or 'nothing'} was validated, but the target is {target}"
    if matches_target(get_str(receipt, "runningVersion"), target):
        yield f"the device already runs {target}"
    yield from _check_supervisors(receipt)
    yield from _check_managed(receipt)


def _check_supervisors(receipt: JsonObject) -> Iterator[str]:
    if not get_bool(receipt, "primarySupervisorInstalled"):
        yield "the primary supervisor was not installed"
    standby = get_bool(receipt, "standbySupervisorInstalled") and bool(get_str(receipt, "standbySupervisorID"))
    mentions_standby = get_bool(receipt, "standbySupervisorInstalled") or bool(get_str(receipt, "standbySupervisorID"))
    if get_bool(receipt, "individualSupervisorInstall") and not standby:
        yield "the standby supervisor was not installed"
    if not get_bool(receipt, "individualSupervisorInstall") and mentions_standby:
        yield "the receipt names a standby supervisor, but individualSupervisorInstall is not set"


def _check_managed(receipt: JsonObject) -> Iterator[str]:
    if get_int(receipt, "deviceGeneration") < 1 or get_int(receipt, "policyEpoch") < 1:
        yield "the receipt lacks the device generation or the policy epoch"
    stages = {get_str(claim, "stage") for claim in get_objects(receipt, "managedMutationClaims")}
    is_read_back = get_str(receipt, "contentBinding") == READ_BACK_BINDING
    if not stages <= set(PREPARING_STAGES) or not (stages & _FIRST_STAGES or is_read_back):
        yield "the receipt's claims are not those of a preparation"
