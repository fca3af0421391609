"""The record of a Sync's hooks, which its Inventory stores and its status shows."""

from typing import Literal

from gitops_ctl.api.base import Model
from gitops_ctl.api.fields import CommitId, Count, Digest, LongText, ShortText, Timestamp

HookOperation = Literal["Install", "FinishInstall", "Upgrade"]
HookPhase = Literal["Pre", "During", "Post", "Done"]


class HookRun(Model):
    """The latest run of a Sync's hooks. There is one run for each version of the rendered objects."""

    number: Count
    """Number of the run, from 1."""
    revision: CommitId
    """The commit that started the run."""
    digest: Digest
    """Digest of the rendered objects and hooks."""
    inputs: Digest
    """Digest of the latest commit and Sync generation that rendered them."""
    operation: HookOperation
    """Which Helm hooks run. `FinishInstall` runs `pre-upgrade` and `post-install`, after an unfinished install."""
    phase: HookPhase
    """Whether the run is before (`Pre`), among (`During`) or after (`Post`) the applies, or `Done`."""
    step: Count
    """Number of finished steps in this phase."""
    steps: Count
    """Number of steps in this phase."""
    started_at: Timestamp | None = None
    """Time at which the hooks of the current step were created."""
    failure: LongText | None = None
    """The hook that failed, and why."""
    request: ShortText | None = None
    """Value of `gitops-ctl.dev/requested-at` at the failure. Another value runs the hook again."""
