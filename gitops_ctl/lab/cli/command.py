"""`gitops-ctl lab` and its subcommands."""

import secrets
import shlex
from pathlib import Path

import click

from gitops_ctl.cli.connection import run_async
from gitops_ctl.cli.default_group import DefaultGroup
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.devices.access.config_text.backups import is_text_backup
from gitops_ctl.devices.access.lab_clients import LAB_ADDRESS, LAB_USERNAME
from gitops_ctl.devices.drivers.model import TransactionMode
from gitops_ctl.devices.drivers.netconf import select_mode
from gitops_ctl.devices.recording.file import read_recording, write_report
from gitops_ctl.documents.files.worktree import find_repository_root
from gitops_ctl.lab.cli import failures
from gitops_ctl.lab.cli.backups import connect_twin, describe_twins, load_twins
from gitops_ctl.lab.cli.controller_command import controller
from gitops_ctl.lab.cli.rehearsal import format_keep_command, plan_rehearsal, require_nothing_to_keep, start_rehearsal
from gitops_ctl.lab.cli.show import print_configuration
from gitops_ctl.lab.cli.site_command import site
from gitops_ctl.lab.devices.control import start_switches
from gitops_ctl.lab.devices.example import EXAMPLE_CABLES, EXAMPLE_PASSWORD, EXAMPLE_VERSION, build_example_switches
from gitops_ctl.lab.devices.state import LabDirectory, LabPlan, LabSwitch
from gitops_ctl.lab.own_files import delete_own_files
from gitops_ctl.lab.simulators.gnoi.package import write_image
from gitops_ctl.lab.simulators.recorded import DEVICE_NAME, require_servable
from gitops_ctl.server.lab_processes import LAB_KINDS, LabKind, stop_lab
from gitops_ctl.workflows.onboarding.repository import open_draft, read_contents
from gitops_ctl.workflows.twins.cabling.records import Cable
from gitops_ctl.workflows.twins.cabling.report import describe_cabling


class _LabGroup(DefaultGroup):
    default = "start"


@click.group(
    cls=_LabGroup, commands=[controller, site, failures.configure, failures.down, failures.up, failures.replace]
)
def lab() -> None:
    """Start simulated switches or a controller here, to try things without hardware. `lab` alone is `lab start`."""


@lab.command()
@click.option("--example", is_flag=True, help="Start the example switches, also inside a repository with devices.")
@click.option("--discard", is_flag=True, help="Drop the commits and edits of the last rehearsal.")
@click.option(
    "--from",
    "source",
    type=click.Path(path_type=Path),
    help="Serve a switch for each `show running-config` in this folder or file, cabled as its CDP and LLDP "
    "neighbors or a CSV file there say. Or serve the device that `selftest --record` wrote to this file. They replace the last such ones.",
)
@output_option
def start(example: bool, discard: bool, source: Path | None, output: OutputFormat) -> int:
    """Start five configured example switches to onboard, or, in a repository with devices, a rehearsal.

    A rehearsal has a clone of the repository, a simulated switch for each device, and a controller of its own. Use
    `commit` and `follow` in that clone; no real device can be reached from it. Pull the commits that you want to keep.
    """
    if source is not None:
        _start_from(source, output, has_other_option=example or discard)
        return 0
    root = find_repository_root(Path())
    directory = LabDirectory("rehearsal")
    if example or not (root / ".git").exists() or not read_contents(root).devices:
        _start_example(output)
        return 0
    if root == directory.checkout.resolve():
        hint = "run the command in your own checkout, to start a new one"
        raise Refused("this is the checkout of a rehearsal", code=ErrorCode.USAGE, subject=str(root), hint=hint)
    with open_draft(root) as repository:
        if repository.adopted:
            raise Refused("no device is committed yet", code=ErrorCode.USAGE, hint="commit the CiscoDevices first")
        if not discard:
            require_nothing_to_keep(directory)
        rehearsal = plan_rehearsal(repository, directory)
    if run_git("status", "--porcelain", directory=root):
        echo("note: the rehearsal starts from the last commit, without your uncommitted changes", err=True)
    devices = run_async(start_rehearsal(rehearsal, directory))
    _report(directory, {"checkout": str(directory.checkout)}, output)
    problems: dict[str, list[str]] = {}
    for device in devices:
        if device.comparison and device.comparison.problem:
            problems.setdefault(device.comparison.problem, []).append(device.name)
    echo(*(f"warning: {format_list(names)}: {problem}" for problem, names in problems.items()), err=True)
    if output in (OutputFormat.TABLE, OutputFormat.WIDE):
        echo(
            "",
            "rehearse in this clone, which reaches only the switches above:",
            f"  cd {shlex.quote(str(directory.checkout))}",
            "  gitops-ctl commit --enforce -m MESSAGE  # after an edit of the data",
            "  gitops-ctl follow",
            "",
            "to keep the commits, which then go to the real switches like any other:",
            f"  {format_keep_command(directory)}",
            "  gitops-ctl lab stop rehearsal",
        )
    return 1 if problems else 0


def _start_example(output: OutputFormat) -> None:
    directory = LabDirectory("example")
    if not directory.find_server():
        _serve_switches(directory, build_example_switches(), EXAMPLE_CABLES)
    image = write_image(directory.path, EXAMPLE_VERSION)
    _report_login(directory, output, "gitops-ctl lab show access-1  # its running configuration", image=image.path)


def _start_from(path: Path, output: OutputFormat, *, has_other_option: bool) -> None:
    if has_other_option:
        raise click.UsageError("--from cannot be combined with --example or --discard")
    if path.is_dir() or is_text_backup(path):
        _start_backups(path, output)
    else:
        _start_recording(path, output)


def _start_backups(path: Path, output: OutputFormat) -> None:
    twins, cabling, report = load_twins(path)
    directory = LabDirectory("backups")
    earlier = directory.read_plan()
    run_async(stop_lab(directory))
    _serve_switches(directory, tuple(connect_twin(twin, cabling) for twin in twins), cabling.cables)
    if earlier is not None and set(map(tuple, earlier.cables)) != set(cabling.cables):
        advice = "run `gitops-ctl reconcile SWITCH` for those at their ends, or wait up to 20 minutes"
        echo(f"note: the cables have changed; if these twins are onboarded, {advice}", err=True)
    if output.is_table:
        echo(*describe_twins(twins), *describe_cabling([twin.ports for twin in twins], cabling), "")
    suggestion = f"gitops-ctl ticket {twins[0].backup.name} 'vlan 30' 'name printers'  # then commit --enforce"
    _report_login(directory, output, suggestion, more=report)


def _start_recording(path: Path, output: OutputFormat) -> None:
    recording = read_recording(path)
    directory = LabDirectory("recording")
    require_servable(recording, str(path))
    echo(*(f"note: in the recording, {gap}" for gap in recording.gaps), err=True)
    run_async(stop_lab(directory))
    write_report(directory.recording, recording)
    mode = select_mode(recording.hello)
    switch = LabSwitch(DEVICE_NAME, "", recording.release, recording.platform, mode, "", driver=recording.driver)
    _serve_switches(directory, (switch,))
    address = f"{LAB_ADDRESS}:{directory.read_ports()[DEVICE_NAME]}"
    _report_login(directory, output, f"gitops-ctl selftest {address} --username {LAB_USERNAME}")


def _serve_switches(directory: LabDirectory, switches: tuple[LabSwitch, ...], cables: tuple[Cable, ...] = ()) -> None:
    """Start the simulated switches in the background.

    They keep the host key and the ports of the last start, so that a repository that has onboarded them still works.
    """
    earlier = directory.read_plan()
    seed = earlier.host_key_seed if earlier else secrets.token_hex(32)
    plan = LabPlan(switches, EXAMPLE_PASSWORD, seed, cables=cables)
    run_async(start_switches(directory, plan, clock=SystemClock()))


def _report_login(
    directory: LabDirectory,
    output: OutputFormat,
    suggestion: str,
    *,
    image: Path | None = None,
    more: JsonObject = EMPTY,
) -> None:
    """Write the lab's device list and password file for `onboard`, and print the switches with the next commands.

    `suggestion` is one more command line to suggest, and `image` is one that the switches can be upgraded to. `more`
    has further keys for the JSON output.
    """
    device_list = directory.path / "switches.csv"
    password_file = directory.password_file
    rows = (f"{name},{LAB_ADDRESS},{port},{LAB_USERNAME}\n" for name, port in directory.read_ports().items())
    device_list.write_text("".join(("name,host,port,username\n", *rows)))
    password_file.write_text(f"{EXAMPLE_PASSWORD}\n")
    files = {
        "deviceList": str(device_list),
        "passwordFile": str(password_file),
        "knownHosts": str(directory.known_hosts),
    }
    suggestions = [f"  {suggestion}"]
    if image is not None:
        files["image"] = str(image)
        suggestions.append(f"  gitops-ctl upgrade {shlex.quote(str(image))} --soak 1s")
    _report(directory, {**files, **more}, output)
    if output in (OutputFormat.TABLE, OutputFormat.WIDE):
        echo(
            "",
            f"Login: {LAB_USERNAME}, password {EXAMPLE_PASSWORD}",
            "",
            "next, in an empty directory:",
            f"  gitops-ctl onboard --csv {shlex.quote(str(device_list))}",
            *suggestions,
            "  gitops-ctl lab stop",
        )


def _describe_rollback(switch: LabSwitch) -> str:
    return "yes" if TransactionMode(switch.mode).has_rollback_timer else "no"


def _report(directory: LabDirectory, more: JsonObject, output: OutputFormat) -> None:
    plan = directory.read_plan()
    ports = directory.read_ports()
    assert plan is not None
    switches: list[JsonObject] = [
        {
            "name": switch.name,
            "host": LAB_ADDRESS,
            "port": ports[switch.name],
            "release": switch.release,
            "serial": switch.serial,
            "hasCandidate": TransactionMode(switch.mode).has_candidate,
        }
        for switch in plan.switches
    ]
    rows = tuple(
        (item.name, f"{LAB_ADDRESS}:{ports[item.name]}", item.release, item.serial, _describe_rollback(item))
        for item in plan.switches
    )
    table = Table(("SWITCH", "NETCONF", "RELEASE", "SERIAL", "ROLLBACK"), rows)
    data: JsonObject = {"lab": directory.kind, "switches": switches, **more}
    write_result(CommandResult("Lab", data, table, tuple(ports)), form=output)


@lab.command()
@click.argument("name")
@click.option(
    "-o",
    "--output",
    type=click.Choice(["data", "cli", "xml"]),
    default="data",
    show_default=True,
    help="Network as Code data, a rendering as commands, or all of the XML. Secrets are hidden.",
)
def show(name: str, output: str) -> None:
    """Print the running configuration of the simulated switch NAME.

    It is printed as Network as Code data, in YAML. For IOS-XE commands, add `-o cli`.

    If two labs have a switch of that name, the rehearsal is meant inside its checkout, and the example elsewhere.
    """
    print_configuration(name, form=output)


@lab.command()
@click.argument("kind", type=click.Choice(LAB_KINDS), required=False)
@click.option("--purge", is_flag=True, help="Also delete the files that the named lab made, with its checkout.")
def stop(kind: LabKind | None, purge: bool) -> None:
    """Stop one lab, or by default all. Their switches and the controller forget their configuration.

    The checkout of a rehearsal or a site is kept, with its commits.
    """
    if purge and kind is None:
        raise click.UsageError("--purge needs the name of a lab, as in `gitops-ctl lab stop site --purge`")
    stopped = [name for name in LAB_KINDS if kind in (None, name) and run_async(stop_lab(LabDirectory(name)))]
    echo(f"stopped the {' and the '.join(stopped)}" if stopped else "no such lab was running", err=True)
    if kind and purge and LabDirectory(kind).path.exists():
        _purge(LabDirectory(kind))


def _purge(directory: LabDirectory) -> None:
    delete_own_files(directory)
    if others := sorted(path.name for path in directory.path.iterdir()):
        echo(f"removed the lab's files from {directory.path}, and left {format_list(others)}", err=True)
    else:
        directory.path.rmdir()
        echo(f"removed {directory.path}", err=True)
