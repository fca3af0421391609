"""Command-line flags for the scheduling options.

`--reference-defaults` changes only defaults, so an explicitly given option keeps its value. Commands that query a
cluster start from the arguments of its manager, and their own flags override those.
"""

import functools
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any, Final

import click

from gitops_ctl.api.patterns import LABEL, MESSAGES
from gitops_ctl.cli.output import echo
from gitops_ctl.clusters.scheduling.deployments.names import JOINT_CHECK
from gitops_ctl.clusters.scheduling.names import WORKER_NAMESPACE
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import BlockedError, NotFound
from gitops_ctl.core.json_value import get_list, get_objects

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

MANAGER: Final = "gitops-ctl-manager"


class _Duration(click.ParamType[Any]):
    """A duration such as `15m`, converted to seconds."""

    name = "duration"

    def convert(self, value: object, param: click.Parameter | None, ctx: click.Context | None) -> int:
        try:
            return int(to_seconds(str(value)))
        except ValueError as error:
            self.fail(str(error), param, ctx)


class _Namespace(click.ParamType[Any]):
    """The name of a namespace."""

    name = "namespace"

    def convert(self, value: object, param: click.Parameter | None, ctx: click.Context | None) -> str:
        text = str(value)
        if len(text) > 63 or re.fullmatch(LABEL, text) is None or text.endswith("\n"):
            self.fail(f"{text!r} {MESSAGES[LABEL]}", param, ctx)
        return text


def _boolean_flag(name: str, text: str) -> Callable[[Any], Any]:
    return click.option(f"--{name}/--no-{name}", default=None, help=text)


_FLAGS: Final = (
    click.option(
        "--worker-namespace",
        type=_Namespace(),
        default=None,
        metavar="NAME",
        help="Namespace of the snapshots, credentials and NodeFeatures of TopologySources.  [default: "
        f"{WORKER_NAMESPACE}]",
    ),
    _boolean_flag(
        "keep-profile-while-stale", "Keep using a stale source for the profiles of its Nodes.  [default: yes]"
    ),
    click.option(
        "--snapshot-drop-percent",
        type=click.IntRange(0, 100),
        default=None,
        help="Reject a revision that removes a larger percentage of a source's NodeFeatures; 100 disables the check. "
        " [default: 50]",
    ),
    click.option(
        "--snapshot-drop-nodes",
        type=click.IntRange(min=0),
        default=None,
        help="Minimum number of removals for --snapshot-drop-percent to apply.  [default: 5]",
    ),
    _boolean_flag(
        "require-nodes", "Reject a snapshot without a nodes field; use `nodes: {}` to clear all labels.  [default: yes]"
    ),
    _boolean_flag(
        "tolerate-unknown-nodes",
        "Skip and report Nodes in a snapshot that do not exist, instead of rejecting it.  [default: no]",
    ),
    click.option(
        "--short-staleness",
        type=click.Choice(("off", "warn", "refuse")),
        default=None,
        help="How to treat a maxStaleness below the pollInterval.  [default: warn]",
    ),
    _boolean_flag("sort-fabric-tiers", "Sort fabric tiers by number instead of reversing their runs.  [default: no]"),
    _boolean_flag("hold-before-drop", "Hold a queue briefly before dropping an idle flavor.  [default: no]"),
    click.option(
        "--write-rate",
        type=click.IntRange(min=0),
        default=None,
        help="NodeFeature writes per second and source; 0 is unlimited.  [default: 0]",
    ),
    _boolean_flag(
        "require-drain-approval", "Require a consent or a drain window in Git for a drain that evicts.  [default: yes]"
    ),
    click.option(
        "--drain-warn-after",
        type=_Duration(),
        default=None,
        help="Report a drain as stuck after this time.  [default: 15m]",
    ),
    _boolean_flag("await-labels", "Report a source as Ready only while its labels are on the Nodes.  [default: yes]"),
    _boolean_flag(
        "tolerate-every-taint", "Let new flavors tolerate all taints if their queues declare none.  [default: no]"
    ),
    _boolean_flag("mixed-on-node", "Count Nodes with accelerators toward CPU flavors too.  [default: yes]"),
    click.option(
        "--admission-checks",
        multiple=True,
        metavar="NAME",
        help="AdmissionCheck to add to every queue; can be repeated, and the order is kept.  [default: none]",
    ),
    _boolean_flag("drain-when-no-flavors", "Drain a queue when all of its flavors are gone.  [default: yes]"),
    click.option(
        "--model-namespaces",
        type=_Namespace(),
        multiple=True,
        metavar="NAME",
        help="Namespace in which to create the Pods of ModelDeployments; can be repeated.  [default: none]",
    ),
    _boolean_flag("mirror-devices-profile", "Copy each Node's profile to its GPUStack Devices object.  [default: no]"),
)

_REFERENCE: Final = click.option(
    "--reference-defaults/--no-reference-defaults",
    default=None,
    help="Use the defaults of gpustack-operator: drains need no consent, new flavors tolerate every taint, a source "
    "does not wait for its labels, profiles change while it is stale, and large removals, a missing nodes field and a "
    "short maxStaleness are not checked.  [default: no]",
)


def topology_options[R](function: Callable[..., R]) -> Callable[..., R]:
    """Add all scheduling flags to a command, which receives them as the keyword argument `options`."""
    return _add_flags(function, (*_FLAGS, _REFERENCE), "options", _build_options)


@dataclass(frozen=True, slots=True)
class SchedulingOverrides:
    """The scheduling flags given to a command, before they are merged with those of the cluster's manager."""

    given: Mapping[str, Any]

    def resolve(self, arguments: Sequence[str] = ()) -> SchedulingOptions:
        """Return the scheduling options of a manager started with `arguments`, overridden by this command's flags."""
        manager = _parse_manager_args(arguments)
        given = {name: value for name, value in self.given.items() if value not in (None, ())}
        return _build_options({**manager, **given})


def override_options[R](function: Callable[..., R]) -> Callable[..., R]:
    """Add all scheduling flags to a command that queries a cluster, as the keyword argument `overrides`."""
    return _add_flags(function, (*_FLAGS, _REFERENCE), "overrides", SchedulingOverrides)


def _parse_manager_args(arguments: Sequence[str]) -> Mapping[str, Any]:
    """Parse the scheduling flags in a manager's arguments, ignoring all others."""

    def nothing() -> None:
        return

    for flag in (*_FLAGS, _REFERENCE):
        flag(nothing)
    lenient = {"ignore_unknown_options": True, "allow_extra_args": True}
    command = click.command(context_settings=lenient, add_help_option=False)(nothing)
    return command.make_context("manager", list(arguments)).params


def check_options[R](function: Callable[..., R]) -> Callable[..., R]:
    """Add `--worker-namespace` and `--reference-defaults`, the scheduling flags that affect document validation.

    The command receives them as `SchedulingOptions` in the keyword argument `options`.
    """
    return _add_flags(function, (_FLAGS[0], _REFERENCE), "options", _build_options)


def _add_flags[R](
    function: Callable[..., R], flags: Sequence[Callable[[Any], Any]], keyword: str, build: Callable[[Any], object]
) -> Callable[..., R]:
    """Add the Click options `flags` to a command, which receives `build(values)` as its one argument `keyword`."""

    @functools.wraps(function)
    def command(*args: object, **given: object) -> R:
        values = {name: given.pop(name) for name in _FLAG_NAMES if name in given}
        return function(*args, **given, **{keyword: build(values)})

    for flag in reversed(flags):
        command = flag(command)
    return command


def _build_options(given: Mapping[str, Any]) -> SchedulingOptions:
    base = SchedulingOptions.upstream_defaults() if given.get("reference_defaults") else SchedulingOptions()
    chosen = {name: value for name in _NAMES if (value := given.get(name)) is not None}
    seconds: int | None = given.get("drain_warn_after")
    if seconds is not None:
        chosen["drain_warn_after_s"] = seconds
    checks = tuple(given.get("admission_checks") or ())
    if namespaces := given.get("model_namespaces"):
        chosen["model_namespaces"] = tuple(namespaces)
        checks += () if JOINT_CHECK in checks else (JOINT_CHECK,)
    if checks:
        chosen["admission_checks"] = checks
    return replace(base, **chosen)


_NAMES: Final = (
    "worker_namespace",
    "keep_profile_while_stale",
    "snapshot_drop_percent",
    "snapshot_drop_nodes",
    "require_nodes",
    "tolerate_unknown_nodes",
    "short_staleness",
    "sort_fabric_tiers",
    "hold_before_drop",
    "write_rate",
    "require_drain_approval",
    "await_labels",
    "tolerate_every_taint",
    "mixed_on_node",
    "drain_when_no_flavors",
    "mirror_devices_profile",
)
_FLAG_NAMES: Final = frozenset(
    {*_NAMES, "reference_defaults", "drain_warn_after", "admission_checks", "model_namespaces"}
)


async def read_manager_options(client: KubeClient, overrides: SchedulingOverrides) -> SchedulingOptions:
    """Return the scheduling options of the cluster's manager, overridden by the command's flags.

    They are read from the arguments of the manager's Deployment. If it is missing or unreadable, print a note and use
    the defaults.
    """
    path = f"/apis/apps/v1/namespaces/{await client.fetch_system_namespace()}/deployments/{MANAGER}"
    try:
        deployment = await client.get(path)
        containers = get_objects(deployment, "spec", "template", "spec", "containers")
        return overrides.resolve(
            [item for each in containers for item in get_list(each, "args") if isinstance(item, str)]
        )
    except NotFound:  # as after `topology import`, which starts the manager on the user's machine
        echo("note: the manager has no Deployment in this cluster, so its default options are assumed", err=True)
        return overrides.resolve()
    except (BlockedError, click.UsageError) as error:
        echo(f"note: cannot read the manager's options, using the defaults: {error.message}", err=True)
        return overrides.resolve()
