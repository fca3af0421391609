"""The assumptions that a selftest tries, and its results."""

from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Final

from gitops_ctl.core.json_value import JsonObject


class SelftestVerdict(StrEnum):
    """Whether an assumption holds on the device."""

    HOLDS = "Holds"
    DIFFERS = "Differs"
    """It does not hold, and gitops-ctl can still manage the device."""
    FAILS = "Fails"
    NOT_TRIED = "NotTried"


@dataclass(frozen=True, slots=True)
class Assumption:
    """Something that gitops-ctl expects of a device. `consequence` says what the user faces if it does not hold."""

    id: str
    text: str
    consequence: str

    @property
    def skip_reason(self) -> str:
        """The reason to report for a check that is skipped because this assumption does not hold."""
        return f'it needs "{self.text}"'


LOGIN: Final = Assumption("login", "The login works", "gitops-ctl cannot reach the device")
LOGIN_REJECTED: Final = "the login was rejected; check the user name, the password or key, and the account's rights"
SECOND_SESSION: Final = Assumption(
    "second-session", "Two sessions can be open", "every change is rolled back, because a second login must prove it"
)
INTERLEAVE: Final = Assumption(
    "interleave", "A subscribed session can read", "each comparison and each sample takes a login of its own"
)
CONNECTIONS: Final = Assumption(
    "connections",
    "No login has to be repeated",
    "the worker has to repeat logins too; check the device's limits for SSH",
)
TIMER_OFFERED: Final = Assumption(
    "timer-offered", "It offers a rollback timer", "a change that cuts the device off is not undone"
)
RELEASE: Final = Assumption("release", "Its YANG models are known", "some keys may be refused")
READ: Final = Assumption("read", "The configuration can be read", "nothing can be compared or written")
TEXT: Final = Assumption("text", "All of its text is UTF-8", "these values cannot be imported or restored; retype them")
IMPORT: Final = Assumption("import", "All of it can be imported", "the rest stays on the device, and is not managed")
TEXT_ONLY: Final = Assumption(
    "text-only", "NETCONF shows every line", "these lines are neither managed nor copied to a replacement"
)
IMPORT_PLAN: Final = Assumption(
    "import-plan", "The import plans no change", "after `onboard`, enforcing would change the device"
)
SYNC_STATE: Final = Assumption("sync-state", "The datastore is up to date", "changes wait for the device")

_NO_SAMPLES: Final = "the Node and the network samples lack these values"
_NO_UPGRADE: Final = "only software upgrades need this"
SERIAL: Final = Assumption("state-serial", "State: serial number", "only the host key identifies the device")
PLATFORM: Final = Assumption("state-platform", "State: platform", _NO_SAMPLES)
CONNECTIVITY: Final = Assumption("state-connectivity", "State: interfaces, neighbors", _NO_SAMPLES)
HEALTH: Final = Assumption("state-health", "State: network checks", "network checks cannot judge these parts")
INSTALL: Final = Assumption("state-install", "State: installed software", _NO_UPGRADE)
INSTALL_HISTORY: Final = Assumption("state-install-history", "State: install history", _NO_UPGRADE)
FILES: Final = Assumption("state-files", "State: files", _NO_UPGRADE)
SAVED: Final = Assumption("state-saved", "State: unsaved changes", _NO_UPGRADE)
APPS: Final = Assumption("state-apps", "State: hosted applications", "only app hosting and upgrades need this")
STATE_TIME: Final = Assumption(
    "state-time", "State: read within 30 s", "network checks take longer; raise spec.confirmTimeoutSeconds"
)
UPGRADE: Final = Assumption("upgrade", "It could be upgraded", "see to this before `gitops-ctl upgrade`")

STATE_READS: Final = (SERIAL, PLATFORM, CONNECTIVITY, HEALTH, INSTALL, INSTALL_HISTORY, FILES, SAVED, APPS)
READS: Final = (
    LOGIN,
    SECOND_SESSION,
    INTERLEAVE,
    CONNECTIONS,
    TIMER_OFFERED,
    RELEASE,
    READ,
    TEXT,
    IMPORT,
    IMPORT_PLAN,
    TEXT_ONLY,
    SYNC_STATE,
    *STATE_READS,
    STATE_TIME,
    UPGRADE,
)

AVAILABLE: Final = Assumption("available", "Nobody else has the device", "changes wait while this lasts")
LOCKS: Final = Assumption("locks", "It grants the locks", "a command typed during a change is not held back")
LOCK_EXCLUSIVE: Final = Assumption("lock-exclusive", "A lock keeps others out", "two tools can write at the same time")
COMMIT: Final = Assumption("commit", "It takes a confirmed commit", "no change can be written safely")
COMMIT_TIME: Final = Assumption("commit-time", "A commit takes under 30 s", "raise spec.confirmTimeoutSeconds")
LOGIN_UNDER_TIMER: Final = Assumption(
    "timer-login", "Under the timer: a login", "changes are rolled back although they are right"
)
READ_UNDER_TIMER: Final = Assumption(
    "timer-read", "Under the timer: a read", "only the session that wrote a change can read it back"
)
STATE_UNDER_TIMER: Final = Assumption(
    "timer-state", "Under the timer: the state", "network checks cannot judge a change"
)
CANCEL: Final = Assumption("cancel", "A cancel rolls back", "a bad change stays until its timer ends")
FOLLOW_UP: Final = Assumption(
    "follow-up", "One timer covers two commits", "the timer may not undo all of a change that takes several commits"
)
CLOSED_SESSION: Final = Assumption(
    "closed-session", "A lost session is taken over", "after a restart of the worker, a change is lost or has to wait"
)
EXPIRY: Final = Assumption(
    "expiry", "The timer rolls back", "do not rely on the timer: a change that cuts the device off may need the console"
)
EXPIRY_LOCKED: Final = Assumption(
    "expiry-locked",
    "It does so despite the locks",
    "a change that cuts the worker off may stay, because its session keeps the locks",
)
TRANSACTION: Final = Assumption("transaction", "The worker applies a change", "gitops-ctl cannot configure the device")
CONFIRM: Final = Assumption("confirm", "A confirmed change stays", "changes are reported as applied, and then lost")
IDLE_SESSION: Final = Assumption(
    "idle-session", "An idle session stays open", "the worker has to keep its session alive"
)
UNDO: Final = Assumption("undo", "The worker undoes a change", "a change that breaks the network may stay")
SYNC: Final = Assumption("sync", "Its sync ends, and keeps it", "changes wait, or are reported as drift")
NOTIFICATION: Final = Assumption(
    "notification", "It notifies of a change", "the history sees a change only when it polls"
)
SYNC_ADDITIONS: Final = Assumption(
    "sync-additions", "What it adds to a write is known", "a write that causes these stays unsaved until someone saves"
)
SYNC_USER: Final = Assumption(
    "sync-user", "Its sync names no person", "the history names that user for what the device changes by itself"
)
FLAG: Final = Assumption(
    "unsaved-flag", "A write sets its unsaved flag", "a change by hand may be saved together with a write"
)
SAVE: Final = Assumption("save", "A save clears that flag", "writes are lost at a reload, or count as unsaved")
TABLES: Final = Assumption("tables", "Table rows can be taken back", "the other tables were not tried")
CUT_SHOWS: Final = Assumption(
    "cut-shows", "A cut fails the next login", "a change that cuts the worker off may be confirmed and saved"
)
CUT_UNDONE: Final = Assumption("cut-undone", "The timer undoes a cut", "such a change has to be taken back by hand")
RESTORED: Final = Assumption("restored", "It ends as it was found", "inspect the device; the difference is not saved")

TIMER_CHECKS: Final = (
    COMMIT,
    COMMIT_TIME,
    LOGIN_UNDER_TIMER,
    READ_UNDER_TIMER,
    STATE_UNDER_TIMER,
    CANCEL,
    FOLLOW_UP,
    EXPIRY,
    EXPIRY_LOCKED,
    CONFIRM,
    IDLE_SESSION,
)
WRITES: Final = (
    AVAILABLE,
    LOCKS,
    LOCK_EXCLUSIVE,
    COMMIT,
    COMMIT_TIME,
    LOGIN_UNDER_TIMER,
    READ_UNDER_TIMER,
    STATE_UNDER_TIMER,
    CANCEL,
    FOLLOW_UP,
    CLOSED_SESSION,
    EXPIRY,
    EXPIRY_LOCKED,
    TRANSACTION,
    CONFIRM,
    IDLE_SESSION,
    UNDO,
    SYNC,
    NOTIFICATION,
)
CUT_CHECKS: Final = (CUT_SHOWS, CUT_UNDONE)
SAVE_CHECKS: Final = (SYNC_ADDITIONS, SYNC_USER, FLAG, SAVE)
ALL_WRITES: Final = (*WRITES, *SAVE_CHECKS, TABLES, *CUT_CHECKS, RESTORED)


@dataclass(frozen=True, slots=True)
class SelftestResult:
    """One row of the report.

    Attributes:
        seen: what the device did, or why the check was not tried. It has no secret.
        items: the keys or paths that the row is about, all of them.
    """

    assumption: Assumption
    verdict: SelftestVerdict
    seen: str
    items: tuple[str, ...] = ()

    @property
    def meaning(self) -> str:
        return self.assumption.consequence if self.verdict in (SelftestVerdict.DIFFERS, SelftestVerdict.FAILS) else ""


@dataclass(slots=True)
class SelftestReport:
    """The report of a selftest: the device, its driver, release and transaction mode, and each assumption's result."""

    device: str
    driver: str = ""
    release: str = ""
    platform: str = ""
    mode: str = ""
    results: dict[str, SelftestResult] = field(default_factory=dict)

    def add(self, assumption: Assumption, verdict: SelftestVerdict, seen: str = "", items: Iterable[str] = ()) -> None:
        self.results[assumption.id] = SelftestResult(assumption, verdict, seen, tuple(items))

    def skip(self, assumptions: Iterable[Assumption], why: str) -> None:
        """Mark these assumptions as not tried, with the reason `why`. Those that already have a result keep it."""
        for assumption in assumptions:
            if assumption.id not in self.results:
                self.add(assumption, SelftestVerdict.NOT_TRIED, why)

    def skip_after(self, assumptions: Iterable[Assumption], needed: Assumption) -> None:
        """Skip these assumptions, because one that they need does not hold."""
        self.skip(assumptions, needed.skip_reason)

    def get_verdict(self, assumption: Assumption) -> SelftestVerdict:
        result = self.results.get(assumption.id)
        return result.verdict if result else SelftestVerdict.NOT_TRIED

    def list_results(self) -> list[SelftestResult]:
        """Return a result for every assumption, in report order, with `NotTried` for those that have none.

        The results of single mapping tables come just before the last one, which says whether the device was restored.
        """
        known = {
            item.id: SelftestResult(item, SelftestVerdict.NOT_TRIED, "the run ended before")
            for item in (*READS, *ALL_WRITES)
        }
        rows = known | self.results
        last = rows.pop(RESTORED.id)
        return [*rows.values(), last]

    def count(self, verdict: SelftestVerdict) -> int:
        return sum(result.verdict is verdict for result in self.list_results())

    def omit_text_lines(self) -> SelftestReport:
        """Return the report for a recording. Its anonymizer does not know the names that only the text has."""
        result = self.results.get(TEXT_ONLY.id)
        if result is None:
            return self
        return replace(self, results={**self.results, TEXT_ONLY.id: replace(result, items=())})

    def list_public_texts(self) -> set[str]:
        """Return the texts of the report that have nothing of the user's network. A recording keeps them whole."""
        results = self.list_results()
        texts = {LOGIN_REJECTED}
        for item in (result.assumption for result in results):
            texts |= {item.id, item.text, item.consequence, item.skip_reason}
        if self.get_verdict(RELEASE) is SelftestVerdict.HOLDS:
            texts.add(self.results[RELEASE.id].seen)
        return texts

    def to_json(self) -> JsonObject:
        return {
            "device": self.device,
            "driver": self.driver,
            "release": self.release,
            "platform": self.platform,
            "transactionMode": self.mode,
            "checks": [
                {
                    "id": result.assumption.id,
                    "assumption": result.assumption.text,
                    "result": result.verdict.value,
                    "seen": result.seen,
                    "meaning": result.meaning,
                    "items": list(result.items),
                }
                for result in self.list_results()
            ],
        }
