"""A rollout's spec blocks as the accepted revision declares them, and who authorized each.

Provenance decides, never the live spec. A live value is authorized only while it equals the value in Git.
"""

from dataclasses import dataclass, field

from gitops_ctl.api.write_holds import SyncHolds
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.trust.provenance import FieldOrigin

NOT_FROM_GIT = "NotFromGit"
HALTED = "RevisionRefused"
"""The reason reported while a rollout has no accepted revision, whatever the cause."""


@dataclass(frozen=True, slots=True)
class GitBlock:
    """One spec block in the accepted revision.

    Attributes:
        known: False after a restart, until a revision has been read. Nothing may be decided then.
        declared: the block in the document; empty if the block or the document is missing.
        introduced: who introduced its current value; None if it authorizes nothing.
        message: explains why it authorizes nothing.
        revoked: the key or commit that introduced it has been revoked.
        halted: no accepted revision backs it (see `message`). Accepted approvals stay valid, but nothing new starts.
        is_reverted: it is halted because an accepted commit took it back, and not because Git is in doubt.
    """

    known: bool = True
    declared: JsonObject = field(default_factory=lambda: EMPTY)
    introduced: FieldOrigin | None = None
    message: str = ""
    revoked: bool = False
    halted: bool = False
    is_reverted: bool = False

    def get_author(self, live: JsonObject, *, verb: str, fields: tuple[str, ...]) -> FieldOrigin | None:
        """Return who introduced the live block, if they have `verb` and `fields` match Git, else None."""
        same = all(self.declared.get(name) == live.get(name) for name in fields)
        person = self.introduced
        return person if person is not None and person.verb == verb and same and not self.revoked else None


@dataclass(frozen=True, slots=True)
class RolloutAuthorization:
    """The Git state of all authorizing blocks of one rollout, and the holds of its Sync."""

    control: GitBlock = field(default_factory=GitBlock)
    approval: GitBlock = field(default_factory=GitBlock)
    recovery: GitBlock = field(default_factory=GitBlock)
    activation: GitBlock = field(default_factory=GitBlock)
    invalidation: GitBlock = field(default_factory=GitBlock)
    holds: SyncHolds = field(default_factory=SyncHolds)

    @property
    def is_reverted(self) -> bool:
        """True if an accepted commit has removed the rollout or one of its approvals."""
        return self.approval.is_reverted or self.activation.is_reverted

    @property
    def halt_message(self) -> str:
        """Why nothing new may start if no accepted Git revision contains the rollout, or else ""."""
        messages = (block.message for block in (self.approval, self.activation) if block.halted)
        return next(
            (f"nothing new starts until an accepted revision contains the rollout: {message}" for message in messages),
            "",
        )
