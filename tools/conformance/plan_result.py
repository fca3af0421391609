"""The check of a plan's result that tests, benchmarks and the judges share."""

from gitops_ctl.devices.yang.plan.diff import plan_remainder
from gitops_ctl.devices.yang.plan.forms import apply_forms
from gitops_ctl.devices.yang.plan.model import ConfigPlan
from gitops_ctl.devices.yang.tree import ConfigNode


def is_applied(plan: ConfigPlan, observed: ConfigNode) -> bool:
    """Return True if the device shows the result of the plan, exactly as it was planned.

    The worker uses `WriteReview.is_applied`, which also counts what a write drops and the forms that it has learned.
    """
    seen = apply_forms(plan.declared, observed, plan.pending_ownership.forms).observed
    return not plan_remainder(plan, seen).children
