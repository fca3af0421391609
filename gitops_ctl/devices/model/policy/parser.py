"""Strict parser for the fleet policy."""

from collections.abc import Callable, Iterable
from typing import Final

from gitops_ctl.api.cisco.fields import DEFAULT_MAX_TARGETS, MAX_TARGETS
from gitops_ctl.core.name_formats import is_dns_label, is_printable, is_subdomain
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.policy.model import FleetPolicy, Protection, RiskGroup, WorkloadDrain
from gitops_ctl.devices.model.selector import Selector, check_key, parse_selector
from gitops_ctl.devices.model.strict_json import MalformedError, StrictReader, decode_object, pointer_to

MAX_KEYS: Final = 16
MAX_RESERVATIONS: Final = 256
MIN_LEDGER_BYTES: Final = 4096
MAX_LEDGER_BYTES: Final = 262144
MAX_POLICY_BYTES: Final = 1 << 20
"""The size limit of a ConfigMap."""
MAX_RATE: Final = 2**63 - 1
MAX_PROTECTIONS: Final = 256
"""An arbitrary bound that only limits the size of the document."""
DRAIN_MARGIN_S: Final = 120

_PREFIXES: Final = (names.TOPOLOGY, names.OPERATIONS, names.DISTRIBUTION)
_NEVER_PROJECTED: Final = (names.OPERATIONS, names.DISTRIBUTION)


def read_policy(text: str) -> FleetPolicy:
    """Parse and validate a policy.

    Raises:
        MalformedError: points at the first invalid field.
    """
    reader = StrictReader(decode_object(text, max_bytes=MAX_POLICY_BYTES), "", nulls=True)
    version = reader.read_str("version")
    if version != "v1":
        raise MalformedError("/version", f"version must be 'v1', not {version[:64]!r}")
    app, network = _read_accounts(reader)
    required = _read_required_keys(reader)
    # Every domain key is a required key, so both maps together also have at most 16 keys.
    transfers, unavailable = (_read_domains(reader, name, required) for name in _DOMAINS)
    policy = FleetPolicy(
        version=version,
        app_hosting_account=app,
        network_management_account=network,
        config_lease_namespace=_read_lease_namespace(reader),
        fleet_selector=_read_fleet_selector(reader),
        required_keys=required,
        projected_keys=_read_projected_keys(reader, required),
        max_concurrent_transfers=reader.read_int("globalMaxConcurrentTransfers", 1, 100),
        max_unavailable=reader.read_int("globalMaxUnavailable", 1, 100),
        domain_transfers=transfers,
        domain_unavailable=unavailable,
        health_freshness_s=reader.read_int("healthFreshnessSeconds", 30, 3600),
        max_campaign_targets=reader.read_int(
            "maxCampaignTargets", 1, MAX_TARGETS, default=DEFAULT_MAX_TARGETS, zero=DEFAULT_MAX_TARGETS
        ),
        max_active_reservations=_read_limit(reader, "maxActiveReservations", 1, MAX_RESERVATIONS),
        max_ledger_bytes=_read_limit(reader, "maxLedgerBytes", MIN_LEDGER_BYTES, MAX_LEDGER_BYTES),
        ledger_name=_read_ledger_name(reader),
        drain=_read_drain(reader),
        protections=_read_named_list(reader, "disruptionProtections", MAX_PROTECTIONS, _read_protection, required),
        risk_groups=_read_named_list(reader, "riskGroups", MAX_KEYS, _read_risk_group, required),
    )
    reader.end()
    return policy


_DOMAINS: Final = ("domainMaxConcurrentTransfers", "domainMaxUnavailable")


def _read_limit(reader: StrictReader, name: str, minimum: int, maximum: int) -> int:
    """Read a limit that defaults to its maximum when absent or 0."""
    return reader.read_int(name, minimum, maximum, default=maximum, zero=maximum)


def _read_accounts(reader: StrictReader) -> tuple[str, str]:
    fields = ("appHostingServiceAccountName", "networkManagementServiceAccountName")
    for name in fields:
        if not is_dns_label(reader.read_str(name)):
            raise MalformedError(reader.pointer_for(name), f"{name} must be a DNS label")
    app, network = (reader.read_str(name) for name in fields)
    if app == network:
        raise MalformedError(reader.pointer_for(fields[1]), f"{fields[1]} must differ from {fields[0]}")
    return app, network


def _read_lease_namespace(reader: StrictReader) -> str:
    text = reader.read_str("configLeaseNamespace", default="")
    if text and not is_dns_label(text):
        raise MalformedError("/configLeaseNamespace", "configLeaseNamespace must be empty or a DNS label")
    return text


def _read_ledger_name(reader: StrictReader) -> str:
    text = reader.read_str("ledgerName")
    if not is_subdomain(text):
        raise MalformedError("/ledgerName", "ledgerName must be a DNS subdomain")
    return text


def _read_fleet_selector(reader: StrictReader) -> Selector:
    selector = parse_selector(reader.take("fleetSelector"), "/fleetSelector")
    if selector.is_empty:
        raise MalformedError("/fleetSelector", "fleetSelector must not be empty: it would enroll every device")
    unknown = [key for key in sorted(selector.keys) if not key.startswith(names.TOPOLOGY)]
    if unknown:
        raise MalformedError(
            "/fleetSelector", f"fleetSelector may only use keys that start with {names.TOPOLOGY}, not {unknown[0]!r}"
        )
    return selector


def _read_required_keys(reader: StrictReader) -> tuple[str, ...]:
    keys = reader.read_strings("requiredTopologyKeys", minimum=1, maximum=MAX_KEYS)
    for index, key in enumerate(keys):
        pointer = pointer_to("/requiredTopologyKeys", index)
        check_key(key, pointer)
        if key not in (names.REGION, names.ZONE) and not key.startswith(_PREFIXES):
            raise MalformedError(
                pointer,
                f"{key!r} is not a topology key; use region, zone or one of the prefixes {', '.join(_PREFIXES)}",
            )
    return keys


def _read_projected_keys(reader: StrictReader, required: tuple[str, ...]) -> tuple[str, ...]:
    keys = reader.read_strings("projectedTopologyKeys", minimum=0, maximum=MAX_KEYS)
    for index, key in enumerate(keys):
        pointer = pointer_to("/projectedTopologyKeys", index)
        if key.startswith(_NEVER_PROJECTED):
            raise MalformedError(pointer, f"{key!r} cannot be projected onto a Node")
        if key not in required:
            raise MalformedError(pointer, f"{key!r} is not among requiredTopologyKeys")
    return keys


def _read_domains(reader: StrictReader, name: str, required: tuple[str, ...]) -> dict[str, int]:
    domains = StrictReader(reader.read_map(name, minimum=1, maximum=MAX_KEYS), reader.pointer_for(name))
    limits: dict[str, int] = {}
    for key in reader.read_map(name, minimum=1, maximum=MAX_KEYS):
        if key not in required:
            raise MalformedError(domains.pointer_for(key), f"{key!r} is not among requiredTopologyKeys")
        limits[key] = domains.read_int(key, 1, 100)
    return limits


def _read_drain(reader: StrictReader) -> WorkloadDrain | None:
    if not reader.has("workloadDrain"):
        return None
    drain = StrictReader(reader.take("workloadDrain"), "/workloadDrain", nulls=True)
    if not drain.read_bool("enabled", default=False):
        # A disabled block counts as absent, but unknown fields in it are still rejected.
        for name in ("allowedNamespaces", "maxTimeoutSeconds", "maxPods", "maxTerminationGraceSeconds"):
            if drain.has(name):
                drain.take(name)
        drain.end()
        return None
    namespaces = drain.read_strings("allowedNamespaces", minimum=1, maximum=MAX_KEYS)
    for index, name in enumerate(namespaces):
        if not is_dns_label(name):
            raise MalformedError(
                pointer_to(drain.pointer_for("allowedNamespaces"), index), f"{name[:64]!r} must be a DNS label"
            )
    caps = WorkloadDrain(
        allowed_namespaces=namespaces,
        max_timeout_s=drain.read_int("maxTimeoutSeconds", 300, 7200),
        max_pods=drain.read_int("maxPods", 1, 32),
        max_grace_s=drain.read_int("maxTerminationGraceSeconds", 30, 600),
    )
    drain.end()
    if caps.max_timeout_s < caps.max_grace_s + DRAIN_MARGIN_S:
        rule = f"maxTimeoutSeconds must be at least maxTerminationGraceSeconds + {DRAIN_MARGIN_S}"
        raise MalformedError(drain.pointer_for("maxTimeoutSeconds"), rule)
    return caps


def _read_named_list[T: (Protection, RiskGroup)](
    reader: StrictReader,
    name: str,
    maximum: int,
    read: Callable[[StrictReader, Iterable[str]], T],
    required: Iterable[str],
) -> tuple[T, ...]:
    """Read a list whose entries have unique names."""
    items: list[T] = []
    for index, value in enumerate(reader.read_list(name, minimum=0, maximum=maximum)):
        entry = StrictReader(value, pointer_to(reader.pointer_for(name), index), nulls=True)
        item = read(entry, required)
        entry.end()
        if any(other.name == item.name for other in items):
            raise MalformedError(entry.pointer_for("name"), f"{item.name!r} appears twice in {name}")
        items.append(item)
    return tuple(items)


def _read_protection(entry: StrictReader, required: Iterable[str]) -> Protection:
    name = entry.read_str("name")
    if len(name) > 63 or not is_printable(name):
        raise MalformedError(
            entry.pointer_for("name"), f"{name[:64]!r} must be 1 to 63 printable ASCII characters without spaces"
        )
    reason = entry.read_str("reason")
    if reason not in names.PROTECTION_REASONS:
        known = " or ".join(names.PROTECTION_REASONS)
        raise MalformedError(entry.pointer_for("reason"), f"reason must be {known}, not {reason[:64]!r}")
    return Protection(name, reason, _read_selector(entry, required))


def _read_risk_group(entry: StrictReader, required: Iterable[str]) -> RiskGroup:
    name = entry.read_str("name")
    if not is_dns_label(name):
        raise MalformedError(entry.pointer_for("name"), f"{name[:64]!r} must be a DNS label")
    selector = _read_selector(entry, required)
    transfers = entry.read_int("maxConcurrentTransfers", 1, 100)
    unavailable = entry.read_int("maxUnavailable", 1, 100)
    rate = entry.read_int("maxAggregateTransferBytesPerSecond", 1, MAX_RATE, default=0, zero=0)
    if rate and rate < transfers:
        rule = "maxAggregateTransferBytesPerSecond must be at least maxConcurrentTransfers"
        raise MalformedError(entry.pointer_for("maxAggregateTransferBytesPerSecond"), rule)
    return RiskGroup(name, selector, transfers, unavailable, rate)


def _read_selector(entry: StrictReader, required: Iterable[str]) -> Selector:
    selector = parse_selector(entry.take("selector"), entry.pointer_for("selector"))
    if selector.is_empty:
        raise MalformedError(entry.pointer_for("selector"), "selector must not be empty: it would match every device")
    unknown = sorted(selector.keys - set(required))
    if unknown:
        raise MalformedError(entry.pointer_for("selector"), f"{unknown[0]!r} is not among requiredTopologyKeys")
    return selector
