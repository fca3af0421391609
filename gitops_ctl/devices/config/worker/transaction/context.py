"""The device that a transaction runs on: its dependencies, and the mode that its capabilities allow."""

from collections.abc import Awaitable, Callable, Collection, Iterable
from dataclasses import dataclass, field
from secrets import token_hex

from lxml import etree

from gitops_ctl.core.clock import Clock
from gitops_ctl.devices.access.netconf.client import NetconfClient, SshEndpoint
from gitops_ctl.devices.access.netconf.editor import has_capability
from gitops_ctl.devices.config.worker.transaction.model import Attempt, TransactionMode, TransactionOptions


@dataclass(frozen=True, slots=True, kw_only=True)
class TransactionContext:
    """The device and the dependencies of a transaction and of its recovery."""

    client: NetconfClient
    endpoint: SshEndpoint
    filter: etree._Element
    """`<native>` subtree filter that covers everything the edit touches."""
    record: Callable[[Attempt], Awaitable[None]]
    """Stores the record durably before the step is sent. If it raises, no step but a rollback is sent."""
    clock: Clock
    digest_key: bytes = field(repr=False)
    """Keys the digests in the record, so that they reveal no weak secret. Must survive a restart."""
    options: TransactionOptions = field(default_factory=TransactionOptions)
    list_secrets: Callable[[], Iterable[str]] = tuple
    """Returns the values to redact from the device's error text."""
    new_persist_id: Callable[[], str] = token_hex


def select_mode(capabilities: Collection[str]) -> TransactionMode:
    """Return the safest mode that a hello offers. Catalyst switches offer both datastores, and no timer."""
    if not has_capability(capabilities, "candidate:1.0"):
        return (
            TransactionMode.WRITABLE_RUNNING
            if has_capability(capabilities, "writable-running:1.0")
            else TransactionMode.READ_ONLY
        )
    if has_capability(capabilities, "confirmed-commit:1.1"):
        return TransactionMode.CONFIRMED_COMMIT
    if has_capability(capabilities, "confirmed-commit:1.0"):
        return TransactionMode.SESSION_BOUND_COMMIT
    return TransactionMode.CANDIDATE_WITHOUT_TIMER
