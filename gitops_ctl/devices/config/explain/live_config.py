"""Read a live device configuration by typed fields, for the code that judges its status. No I/O.

The manager and the worker write their parts of the status at different times, so a grant, a plan or an outcome may
still be about an earlier generation of the spec. `grant`, `plan`, `outcome` and `undo` are empty in that case. The
properties that start with `last_` return the stored part of whichever generation.

`gitops-ctl secret` changes no spec, so no generation tells whether a device has a new value. The command sets a request
annotation instead. The worker repeats the request in the status once it has compared the device with the new value.
The device then lacks the value for as long as it is not Ready and a secret is among its differences.
"""

from functools import cached_property
from typing import Final

from gitops_ctl.api.base import Model
from gitops_ctl.api.cisco.iosxe_config_status import DriftStatus, Grant, Outcome, PublishedPlan
from gitops_ctl.api.cisco.network_checks import UndoStatus
from gitops_ctl.api.fields import ConditionEntry
from gitops_ctl.api.names import REQUEST_FOR_SECRET, RETRY_FOR_SECRET
from gitops_ctl.api.predicates import get_reconcile_request
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.objects import view_config

_NO_GRANT: Final = view_as(Grant, None)
_NO_PLAN: Final = view_as(PublishedPlan, None)
_NO_OUTCOME: Final = view_as(Outcome, None)
_NO_UNDO: Final = view_as(UndoStatus, None)
_NO_DRIFT: Final = view_as(DriftStatus, None)
_STEPS_AFTER_EDIT: Final = ("Verifying", "Checking", "Confirming", "Saving")


def is_present(part: Model | None) -> bool:
    """Return True if a view has any field, and False for the empty view that stands for an absent part."""
    return bool(get_json(part))


def has_secret_request(config: JsonObject) -> bool:
    """Return True if a configuration's reconcile request annotation has the mark of `gitops-ctl secret`."""
    return get_reconcile_request(config).startswith((REQUEST_FOR_SECRET, RETRY_FOR_SECRET))


class LiveConfig:
    """Typed views of a device configuration of any kind. An absent part of the status is an empty view, never None."""

    def __init__(self, obj: JsonObject) -> None:
        view = view_config(obj)
        self.json = obj
        self.kind = view.kind
        self.metadata = view.metadata
        self.spec = view.spec
        self.status = view.status
        self.generation = self.metadata.generation
        self.last_grant = self.status.grant or _NO_GRANT
        self.grant = self.last_grant if self.last_grant.generation == self.generation else _NO_GRANT

    @property
    def is_enforced(self) -> bool:
        return self.spec.drift_policy == "revert"

    @property
    def last_plan(self) -> PublishedPlan:
        return self.status.plan or _NO_PLAN

    @property
    def plan(self) -> PublishedPlan:
        plan = self.last_plan
        return plan if plan.generation == self.generation else _NO_PLAN

    @property
    def last_outcome(self) -> Outcome:
        return self.status.outcome or _NO_OUTCOME

    @property
    def outcome(self) -> Outcome:
        outcome = self.last_outcome
        return outcome if outcome.generation == self.generation else _NO_OUTCOME

    @property
    def undo(self) -> UndoStatus:
        undo = self.status.undo
        return undo if undo and undo.generation == self.generation else _NO_UNDO

    @property
    def drift(self) -> DriftStatus:
        return self.status.drift or _NO_DRIFT

    @cached_property
    def last_ready(self) -> ConditionEntry:
        """The Ready condition that the worker reported last."""
        return view_as(ConditionEntry, get_condition(get_json(self.status), "Ready"))

    @property
    def has_blocker(self) -> bool:
        """True if the worker last found that it cannot write. The grant follows that with a delay."""
        return self.outcome.result == "Blocked" or bool(self.last_plan.blockers)

    @property
    def is_proving_write(self) -> bool:
        """True while a write is on the device, and only its checks, its confirmation or its save are left."""
        return bool(self.status.attempt) and self.last_ready.reason in _STEPS_AFTER_EDIT

    @property
    def awaits_save(self) -> bool:
        """True if the last write should be saved to the startup configuration, and is not yet."""
        return bool(self.status.unsaved) and self.spec.write_startup

    @property
    def has_uncompared_secret(self) -> bool:
        """True from `gitops-ctl secret` until the worker has compared the device with the new value."""
        handled = self.status.last_handled_reconcile_at
        return has_secret_request(self.json) and get_reconcile_request(self.json) != handled

    @property
    def lacks_secret(self) -> bool:
        """True if the drift policy is `revert` and the device may lack the value that `gitops-ctl secret` stored.

        That is so until the worker has compared it, and then while a secret differs and the object is not Ready.
        """
        if not has_secret_request(self.json) or not self.is_enforced:
            return False
        differs = any(entry.secret for entry in self.drift.entries)
        return self.has_uncompared_secret or (differs and self.last_ready.status != "True")

    @property
    def has_unsent_secret(self) -> bool:
        """True if the device may lack the value from `gitops-ctl secret`, and no pending spec change explains that.

        That is `lacks_secret`, where the current generation already has an outcome or the value is not compared yet.
        """
        return self.lacks_secret and (self.last_outcome.generation == self.generation or self.has_uncompared_secret)
