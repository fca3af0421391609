"""Answer about deleted values for devices that an earlier commit has enforced without an answer."""

from collections.abc import Collection, Mapping

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.cli.commit.flow import read_cluster
from gitops_ctl.cli.commit.removals import choose_removal
from gitops_ctl.cli.connection import ClusterTarget
from gitops_ctl.core.json_value import get_str
from gitops_ctl.devices.config.explain.commit_specs import load_changed_specs
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.workflows.changes.deleted_values import find_held, find_unanswered, is_unanswered
from gitops_ctl.workflows.changes.draft import require_plain_head
from gitops_ctl.workflows.changes.forecast import list_enforced
from gitops_ctl.workflows.projects.trees import open_work_tree


def plan_late_answer(
    checkout: Checkout, devices: Collection[str], choice: str | None, target: ClusterTarget
) -> Mapping[str, bytes]:
    """Return the files with the answer `choice`, for those of the `devices` that HEAD enforces and that need one."""
    if not devices or choice is None:
        return {}

    from gitops_ctl.workflows.changes.removals import plan_leaving, plan_removals  # noqa: PLC0415 - the YAML editor

    head = require_plain_head(checkout)
    names = {build_object_name(name) for name in devices}
    declared = load_changed_specs(checkout.store, "", head, cache=checkout.documents)
    named = {key: spec for key, spec in list_enforced(declared, target.namespace).items() if key.name in names}
    if not named:
        return {}

    # A device that is being enforced already has no question left, even if Git has no answer.
    view = read_cluster(target, checkout, [(key, spec.device) for key, spec in named.items()], ())
    for key, live in view.configs.items():
        is_applied = get_str(live, "spec", "driftPolicy") == "revert" and get_str(live, "status", "lastAppliedCommit")
        if is_applied and not is_unanswered(live):
            named.pop(key, None)

    # A held device may have values from before an earlier enforcing, which it never had.
    held = [(named[key], live) for key, live in view.configs.items() if key in named and is_unanswered(live)]
    diffs = find_unanswered(checkout.store, head, [*named.values()]) | find_held(checkout.store, head, held)
    specs = [spec for spec in named.values() if spec.id in diffs]
    files = open_work_tree(checkout.path).files
    if choose_removal([*diffs.values()], choice, may_ask=False):
        return plan_removals(files, specs, {(diff.namespace, diff.name): diff.removals for diff in diffs.values()})
    return plan_leaving(files, specs, head, {})
