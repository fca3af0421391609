"""Decides which transcripts are kept, and finds the secrets that must be masked in them."""

import asyncio
from collections.abc import Iterable

import structlog

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.secret_origins import SecretOrigins
from gitops_ctl.devices.config.worker.decision import find_failure
from gitops_ctl.devices.config.worker.device_access import DeviceAccess
from gitops_ctl.devices.config.worker.model import ConfigBlocked, WriteRecord
from gitops_ctl.devices.config.worker.store import ConfigStore
from gitops_ctl.devices.config.worker.transaction.model import TransactionOutcome, TransactionResult
from gitops_ctl.devices.config.worker.transcript import Transcript
from gitops_ctl.devices.drivers.message_masking import MessageMasker
from gitops_ctl.devices.yang.secret_mask import SecretMask

log = structlog.get_logger(__name__)


class TranscriptKeeper:
    """Collects the requests and replies of one device transaction, and stores them, masked, unless it succeeds."""

    def __init__(self, store: ConfigStore, device: DeviceAccess, record: WriteRecord) -> None:
        self._store = store
        self._device = device
        self._record = record
        self._name = device.context.key.name
        self._files = device.deps.transcripts
        self.transcript = Transcript(device.endpoint.name, device.deps.worker.clock)

    async def keep(self, outcome: TransactionOutcome, *, key: bytes, secrets: Iterable[str]) -> None:
        """Mask and store the transcript, unless the write succeeded or would only hide an earlier failure.

        `secrets` are the values that the planner has seen, and `key` is that of their fingerprints. It never raises,
        because the caller still has to record the outcome.
        """
        try:
            if self._is_worth_keeping(outcome):
                origins = await self._device.deps.fetch_origins(self._name)
                await asyncio.to_thread(self._write, outcome, self._build_masker(origins, key, secrets))
            if outcome.attempt is None:
                self._files.remove_unfinished(self._name)
        except Exception as error:  # noqa: BLE001  the text of an unknown error could quote a secret
            cause = str(error) if isinstance(error, OSError | GitopsError | ConfigBlocked) else type(error).__name__
            log.warning("transcript not kept", device=self._name, cause=cause)

    def _is_worth_keeping(self, outcome: TransactionOutcome) -> bool:
        """Return True unless the write succeeded, or was blocked without effect while status shows an older failure."""
        if outcome.result is TransactionResult.BLOCKED and not outcome.was_live:
            return find_failure(self._store.status, self._record.generation) is None
        return outcome.reason not in (TransactionReason.APPLIED, TransactionReason.NO_CHANGE)

    def _build_masker(self, origins: SecretOrigins, key: bytes, secrets: Iterable[str]) -> MessageMasker:
        mask = SecretMask(key)
        profile = self._store.get_profile()
        driver = self._store.driver
        mask.add_referenced((*origins.values, *self._device.endpoint.login.secrets))
        for secret in secrets:
            mask.remember(secret)
        return MessageMasker(
            self._device.driver, profile, mask, lambda payload: origins.list_placed(payload, driver, profile)
        )

    def _write(self, outcome: TransactionOutcome, masker: MessageMasker) -> None:
        record = self._record
        store = self._store
        commit = f", commit {record.commit}" if record.commit else ""
        title = f"# {store.kind} {store.key}, generation {record.generation}{commit}, trigger {record.trigger}\n"
        # A recovery continues the transcript of its attempt, if the worker was not killed before it could store that.
        earlier = self._files.read(self._name, is_unfinished=True) if record.transaction else ""
        text = (earlier if earlier.startswith(title) else title) + self.transcript.format(masker)
        if outcome.attempt is not None:
            self._files.write(self._name, text, is_unfinished=True)
        if outcome.result is not TransactionResult.PENDING:
            self._files.write(self._name, text)
