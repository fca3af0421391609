"""Immutable values of lasting trouble."""

import enum
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.notify.model import NotificationSubject

SERVER: Final = NotificationSubject("", "Server", NamespacedName(SYSTEM_NAMESPACE, "server"), "")
"""The subject of trouble that belongs to no object."""


class TroubleReason(enum.StrEnum):
    """The kinds of lasting trouble."""

    DEVICES_UNREACHABLE = "DevicesUnreachable"
    LOGIN_REFUSED = "LoginRefused"
    FETCH_FAILING = "FetchFailing"
    NOT_READY = "NotReady"
    EXPIRING = "Expiring"
    DISK_FILLING = "DiskFilling"
    DATABASE_DOWN = "DatabaseDown"
    START_FAILED = "StartFailed"
    PROCESS_REPLACED = "ProcessReplaced"
    BACKUP_OLD = "BackupOld"


@dataclass(frozen=True, slots=True)
class Trouble:
    """One thing that is wrong now, and what to do about it.

    Attributes:
        group: what is affected, such as `site north`. Trouble of one reason, namespace and group shares a message.
        is_error: something does not work now. Otherwise it is a warning.
        interval_s: how often the subject is checked, and so how much later than others it may notice a shared cause.
        revision: if this changes while the trouble lasts, it is announced again.
    """

    reason: TroubleReason
    subject: NotificationSubject
    message: str
    fix: str
    group: str = ""
    is_error: bool = True
    interval_s: float = 0.0
    revision: str = ""

    @property
    def label(self) -> str:
        """Kind/namespace/name of the subject, or "" for the server."""
        return "" if self.subject == SERVER else f"{self.subject.kind}/{self.subject.key}"
