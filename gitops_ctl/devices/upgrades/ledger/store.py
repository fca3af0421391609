"""Stores the ledger in a ConfigMap and updates it by compare-and-swap.

Each attempt reads the ConfigMap uncached, checks its identity, decodes it strictly, runs the callback, validates the
result, and patches with the resourceVersion. Only a 409 is retried. The callback then runs again and repeats its checks
of other objects, so no decision rests on an earlier attempt. Nothing is written if the callback changes nothing or
returns a blocker.

Only the absolute size limit applies here. The policy's limit applies to new reservations, so a stricter policy never
keeps a cancelled rollout from releasing its devices.
"""

from collections.abc import Awaitable
from dataclasses import dataclass
from typing import Final, Protocol

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import InternalError, Refused
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.model.ledger.codec import Ledger, decode_ledger, encode_ledger
from gitops_ctl.devices.model.names import LEDGER_KEY
from gitops_ctl.devices.upgrades.blockers import Blocker
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CONFIG_MAP
from gitops_ctl.kube.retry import retry_on_conflict, with_preconditions

FIELD_MANAGER: Final = "gitops-ctl-rollout"


@dataclass(frozen=True, slots=True)
class LedgerRef:
    """Namespace, name and UID of a ledger ConfigMap."""

    namespace: str
    name: str
    uid: str

    @property
    def path(self) -> str:
        return CONFIG_MAP.path(self.namespace, self.name)


@dataclass(frozen=True, slots=True)
class LedgerUpdate:
    """The stored ledger after an update. `written` is True if the update changed it."""

    ledger: Ledger
    written: bool


class LedgerCallback(Protocol):
    """Computes the next ledger. Called once per attempt, and must re-read whatever it depends on."""

    def __call__(self, ledger: Ledger) -> Awaitable[Ledger | Blocker]: ...


@dataclass(slots=True)
class LedgerSize:
    """The last observed size of the ledger, for metrics."""

    reservations: int = 0
    size: int = 0


class LedgerStore:
    """Reads and updates one ledger."""

    def __init__(self, client: KubeClient, ref: LedgerRef, *, size: LedgerSize | None = None) -> None:
        """Create a store for the ledger at `ref`. `size` is updated on every read and write."""
        self._client = client
        self._ref = ref
        self._size = size or LedgerSize()

    @property
    def uid(self) -> str:
        return self._ref.uid

    async def read(self) -> Ledger:
        """Read the ledger uncached.

        Raises:
            Refused: the ConfigMap is not the bound one, or its content is invalid.
            NotFound: it does not exist.
        """
        _, ledger = await self._read()
        return ledger

    async def update(self, callback: LedgerCallback) -> LedgerUpdate | Blocker:
        """Store the ledger that `callback` returns, or return its blocker.

        Raises:
            Conflict: all four attempts conflicted with another write.
            Refused: as for `read`, or the result is invalid or too large.
            TransientError: the server did not respond. Repeat the update to find out whether it was written.
        """

        async def attempt() -> LedgerUpdate | Blocker:
            obj, ledger = await self._read()
            after = await callback(ledger)
            if isinstance(after, Blocker):
                return after
            if after.uid != self._ref.uid:
                raise InternalError("a callback changed the identity of the ledger", subject=str(self._ref.name))
            text = encode_ledger(after)
            if text == get_str(get_object(obj, "data"), LEDGER_KEY):
                return LedgerUpdate(after, written=False)
            await self._client.patch_merge(
                self._ref.path, with_preconditions(obj, {"data": {LEDGER_KEY: text}}), manager=FIELD_MANAGER
            )
            self._record_size(after, text)
            return LedgerUpdate(after, written=True)

        return await retry_on_conflict(self._client, attempt)

    async def _read(self) -> tuple[JsonObject, Ledger]:
        obj = await self._client.get(self._ref.path)
        uid = get_str(obj, "metadata", "uid")
        if uid != self._ref.uid or not get_str(obj, "metadata", "resourceVersion"):
            raise LedgerIdentity(
                f"has UID {uid or 'none'}, but the bound ledger has {self._ref.uid}", subject=self._subject
            )
        text = get_str(get_object(obj, "data"), LEDGER_KEY)
        if not text.strip():
            raise LedgerIdentity(f"has no {LEDGER_KEY} although it is bound", subject=self._subject)
        ledger = decode_ledger(text, self._ref.uid)
        self._record_size(ledger, text)
        return obj, ledger

    def _record_size(self, ledger: Ledger, text: str) -> None:
        self._size.reservations = len(ledger.reservations)
        self._size.size = len(text.encode())

    @property
    def _subject(self) -> str:
        return f"ConfigMap {self._ref.namespace}/{self._ref.name}"


class LedgerIdentity(Refused):
    """The ledger is not the bound one. Nothing is reserved, granted or released until a user fixes it."""

    code = ErrorCode.LEDGER_IDENTITY
