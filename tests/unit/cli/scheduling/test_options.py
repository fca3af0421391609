"""The scheduling flags: names, defaults and the effect of `--reference-defaults`."""

from dataclasses import fields

import click
import pytest
from click.testing import CliRunner

from gitops_ctl.cli.scheduling.options import check_options, override_options, topology_options
from gitops_ctl.clusters.scheduling.options import SchedulingOptions


def taken(*flags, decorate=topology_options):
    """Return the options that a command receives."""
    matches: list[SchedulingOptions] = []

    @click.command()
    @decorate
    def probe(*, options):
        matches.append(options)

    result = CliRunner().invoke(probe, list(flags))
    assert result.exit_code == 0, result.output
    return matches[0]


def refused(*flags):
    @click.command()
    @topology_options
    def probe(*, options):
        raise AssertionError(options)

    result = CliRunner().invoke(probe, list(flags))
    assert result.exit_code == 2
    return result.output


def beside(arguments, *flags):
    """Return the options of a command that queries a cluster whose manager has these arguments."""
    matches = []

    @click.command()
    @override_options
    def probe(*, overrides):
        matches.append(overrides.resolve(arguments))

    result = CliRunner().invoke(probe, list(flags))
    assert result.exit_code == 0, result.output
    return matches[0]


def test_what_the_manager_has_counts_and_what_is_given_takes_precedence():
    manager = [
        "manager",
        "--namespace=$(POD_NAMESPACE)",
        "--worker-namespace=topology",
        "--no-mixed-on-node",
        "--drain-warn-after=1h",
        "--admission-checks=b",
        "--admission-checks=a",
        "--log-level=info",
    ]
    result = beside(manager)
    assert result == SchedulingOptions(
        worker_namespace="topology", mixed_on_node=False, drain_warn_after_s=3600, admission_checks=("b", "a")
    )
    given = beside(manager, "--worker-namespace=here", "--mixed-on-node", "--admission-checks=c")
    assert (given.worker_namespace, given.mixed_on_node, given.admission_checks) == ("here", True, ("c",))
    assert given.drain_warn_after_s == 3600
    assert beside([]) == SchedulingOptions()
    assert beside(["manager", "--reference-defaults"]) == SchedulingOptions.upstream_defaults()
    assert beside(["manager", "--reference-defaults"], "--no-reference-defaults") == SchedulingOptions()


def test_without_flags_the_defaults_are_those_of_the_controller():
    assert taken() == taken(decorate=check_options) == SchedulingOptions()


def test_reference_defaults_turn_off_what_differs_from_the_reference():
    assert (
        taken("--reference-defaults")
        == taken("--reference-defaults", decorate=check_options)
        == SchedulingOptions.upstream_defaults()
    )
    assert taken("--no-reference-defaults") == SchedulingOptions()


def test_an_option_that_is_given_by_name_keeps_its_value_under_reference_defaults():
    result = taken("--reference-defaults", "--keep-profile-while-stale", "--snapshot-drop-percent=30")
    assert (result.keep_profile_while_stale, result.snapshot_drop_percent) == (True, 30)
    assert (result.require_nodes, result.short_staleness) == (False, "off")


def test_every_option_can_be_given():
    result = taken(
        "--worker-namespace=topology",
        "--no-keep-profile-while-stale",
        "--snapshot-drop-percent=10",
        "--snapshot-drop-nodes=7",
        "--no-require-nodes",
        "--tolerate-unknown-nodes",
        "--short-staleness=refuse",
        "--sort-fabric-tiers",
        "--hold-before-drop",
        "--no-require-drain-approval",
        "--no-await-labels",
        "--tolerate-every-taint",
        "--drain-warn-after=1h",
        "--no-mixed-on-node",
        "--admission-checks=b",
        "--admission-checks=a",
        "--no-drain-when-no-flavors",
        "--write-rate=20",
        "--model-namespaces=serving",
        "--mirror-devices-profile",
    )
    assert result == SchedulingOptions(
        worker_namespace="topology",
        keep_profile_while_stale=False,
        snapshot_drop_percent=10,
        snapshot_drop_nodes=7,
        require_nodes=False,
        tolerate_unknown_nodes=True,
        short_staleness="refuse",
        sort_fabric_tiers=True,
        hold_before_drop=True,
        require_drain_approval=False,
        await_labels=False,
        tolerate_every_taint=True,
        drain_warn_after_s=3600,
        mixed_on_node=False,
        admission_checks=("b", "a", "gitops-ctl-joint-admission"),
        drain_when_no_flavors=False,
        write_rate=20,
        model_namespaces=("serving",),
        mirror_devices_profile=True,
    )
    default = SchedulingOptions()
    assert all(getattr(result, field.name) != getattr(default, field.name) for field in fields(SchedulingOptions))


@pytest.mark.parametrize(
    "flag",
    [
        "--snapshot-drop-percent=101",
        "--snapshot-drop-nodes=-1",
        "--write-rate=-1",
        "--short-staleness=loud",
        "--drain-warn-after=soon",
        "--worker-namespace=Two Words",
        "--worker-namespace=",
    ],
)
def test_a_value_that_means_nothing_is_refused_with_its_flag(flag):
    assert flag.partition("=")[0] in refused(flag)
