"""`gitops-ctl onboard`: parses its options into an `OnboardRequest`, runs it, and prints the result."""

import os
import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final

import click
from click.core import ParameterSource

from gitops_ctl.api import patterns
from gitops_ctl.api.object_names import validate_namespace
from gitops_ctl.cli.commands.bootstrap import parse_image
from gitops_ctl.cli.onboard.access import login_options, require_usable_access
from gitops_ctl.cli.onboard.controller_onboarding import ControllerRequest, onboard_controller
from gitops_ctl.cli.onboard.onboarding import Onboarding, OnboardRequest
from gitops_ctl.cli.onboard.report import is_compared, write_report
from gitops_ctl.cli.onboard.setup import SetupRequest
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.cli.output import OutputFormat, echo, output_option
from gitops_ctl.cli.setup.options import git_options
from gitops_ctl.cli.tenant_options import GitAccess
from gitops_ctl.devices.access.config_text.backups import read_backups
from gitops_ctl.devices.onboarding.lists.arguments import read_arguments
from gitops_ctl.devices.onboarding.lists.files import read_device_file
from gitops_ctl.devices.onboarding.lists.model import DeviceList
from gitops_ctl.devices.onboarding.model import AccessOptions
from gitops_ctl.network_controllers.model import normalize_endpoint
from gitops_ctl.workflows.checkout.cluster import require_no_rehearsal
from gitops_ctl.workflows.onboarding.repository import open_draft

_FILE: Final = click.Path(exists=True, dir_okay=False, path_type=Path)
_CONTROLLER_OPTIONS: Final = ("controller_type", "project", "ca_file", "login_domain", "owns")
_SWITCH_OPTIONS: Final = (
    *("files", "netbox", "netbox_filter", "port", "groups", "backups", "image", "nodes", "saves"),
    *("private_key", "known_hosts", "allow_ssh_sha1", "jump_host", "jump_private_key"),
)


@dataclass(frozen=True, slots=True)
class _OnboardOptions:
    """The options of `onboard`, before they are checked and the lists of devices are read."""

    devices: tuple[str, ...]
    files: tuple[Path, ...]
    netbox: str | None
    netbox_filter: tuple[str, ...]
    port: int
    groups: tuple[str, ...]
    backups: Path | None
    access: AccessOptions
    key: Path | None
    timeout: float
    path: str | None
    namespace: str
    kubeconfig: Path | None
    context: str | None
    url: str
    image: str
    nodes: str | None
    git_access: GitAccess
    controller_type: str
    project: Path | None
    ca_file: Path | None
    login_domain: str
    owns: bool | None
    saves: bool | None


@click.command()
@click.argument("devices", nargs=-1, metavar="[NAME=HOST[:PORT]... | NAME=URL]")
@click.option(
    "--csv",
    "--inventory",
    "files",
    multiple=True,
    type=click.Path(exists=True, path_type=Path),
    help="A CSV file with the columns name and host, or an Ansible inventory. Repeatable.",
)
@click.option("--netbox", metavar="URL", help="List the devices of this NetBox. The token is NETBOX_TOKEN.")
@click.option("--netbox-filter", multiple=True, metavar="NAME=VALUE", help="Such as site=ams. Repeatable.")
@click.option("--port", type=click.IntRange(1, 65535), default=830, show_default=True, help="Default NETCONF port.")
@click.option(
    "--group", "groups", multiple=True, help="Put the new switches into this group, and take its values. Repeatable."
)
@click.option(
    "--backups",
    type=click.Path(exists=True, path_type=Path),
    help="Find what NETCONF hides in the saved texts of this folder. Default: run `show running-config`.",
)
@login_options
@click.option("--type", "controller_type", default="", help="Type of the controller. Default: that of the data.")
@click.option(
    "--project", type=click.Path(exists=True, path_type=Path), help="The controller's project, if there are several."
)
@click.option(
    "--ca-file", type=_FILE, help="Trust only these PEM certificates for the controller. They replace stored ones."
)
@click.option("--login-domain", default="", help="Login domain on Nexus Dashboard. Default: local.")
@click.option(
    "--own/--no-own",
    "owns",
    default=None,
    help="Once enforced, delete on the controller what leaves the data. Default: ask; with --yes, no.",
)
@click.option(
    "--save/--no-save",
    "saves",
    default=None,
    help="Save the switches that report unsaved changes to startup. Default: ask; with --yes, no.",
)
@click.option("--key", type=_FILE, help="SSH key to sign commits with. Default: that of Git, or else a new one.")
@click.option(
    "-y",
    "--yes",
    "confirmed",
    is_flag=True,
    help="Do not ask, except about a new host key or certificate. A script pins those with --known-hosts or --ca-file.",
)
@click.option(
    "--timeout", type=click.FloatRange(1), default=120.0, show_default=True, help="Seconds to wait for a comparison."
)
@click.option(
    "-C",
    "directory",
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    default=Path(),
    help="Directory of the repository.",
)
@click.option("--path", help="Directory of the generated files. Default: where they are, or clusters/NAMESPACE.")
@click.option("-n", "--namespace", default="", help="Namespace of the devices. Default: the one in use, or network.")
@click.option("--kubeconfig", type=_FILE, help="Use this cluster instead of the local system. KUBECONFIG is ignored.")
@click.option("--context", help="Context in that kubeconfig.")
@click.option("--url", default="", help="Where the cluster reads the repository. The commit is pushed there.")
@click.option("--image", default="", help="Install gitops-ctl from this image if the cluster does not have it.")
@click.option(
    "--nodes",
    type=click.Choice(["always", "when-needed"]),
    help="When each new switch is a Node. Default in a cluster: when-needed, for upgrades and app hosting.",
)
@git_options
@output_option
@group_options("options", _OnboardOptions)
def onboard(*, directory: Path, output: OutputFormat, options: _OnboardOptions) -> int:
    """Read existing switches into a Git repository, and compare them with it. No switch is configured.

    List the switches as arguments, in a file or from NetBox. Without a list, those of the repository are taken, such as
    the host entries of Network as Code data, which is kept as it is. The command shows the host keys, asks for the
    login, says what it will set up, and makes a signed commit. Run it again to add switches or to complete a run.

    NAME=https://HOST onboards a network controller, with the Terraform or Ansible project in this directory. Without a
    project, the command lists what the controller has.

    Exit code: 0 if the controller or every listed switch was compared with Git, 1 otherwise or if a save failed.
    """
    require_no_rehearsal(directory)
    if any("://" in argument for argument in options.devices):
        return _onboard_controller(directory, options, output)
    request = _build_request(options)
    with open_draft(directory) as repository:
        onboarding = Onboarding(repository, request)
        commit = onboarding.run()
    write_report(onboarding.devices, commit=commit, namespace=onboarding.layout.namespace, form=output)
    echo(*(f"note: {advice}" for advice in onboarding.advice), err=True)
    return 0 if all(is_compared(device) and not device.save_problem for device in onboarding.devices) else 1


def _onboard_controller(directory: Path, options: _OnboardOptions, output: OutputFormat) -> int:
    _refuse_options(_SWITCH_OPTIONS, "a network controller")
    require_usable_access(options.access)
    name, endpoint = _parse_controller(options.devices)
    request = ControllerRequest(
        name=name,
        endpoint=endpoint,
        type=options.controller_type,
        project=options.project,
        ca_file=options.ca_file,
        domain=options.login_domain,
        owns=options.owns,
        access=options.access,
        setup=_build_setup(options),
    )
    return onboard_controller(directory, request, output)


def _parse_controller(arguments: Sequence[str]) -> tuple[str, str]:
    """Return the name and the endpoint in `NAME=URL`. An error omits the URL, which may have a password."""
    if len(arguments) > 1:
        raise click.UsageError("onboard one network controller at a time, and switches in a run of their own")
    name, _, endpoint = arguments[0].partition("=")
    if not re.fullmatch(r"[a-z]([a-z0-9-]{0,38}[a-z0-9])?", name):
        raise click.UsageError("write NAME=URL, with a NAME of up to 40 lower-case letters, digits and '-'")
    if not re.fullmatch(patterns.CONTROLLER_ENDPOINT, endpoint) or normalize_endpoint(endpoint) is None:
        raise click.UsageError("write the URL as https://HOST or https://HOST:PORT, without a login")
    return name, endpoint.rstrip("/")


def _refuse_options(names: Collection[str], subject: str) -> None:
    context = click.get_current_context()
    for option in context.command.params:
        if option.name in names and context.get_parameter_source(option.name) is ParameterSource.COMMANDLINE:
            raise click.UsageError(f"{option.opts[0]} does not apply to {subject}")


def _build_setup(options: _OnboardOptions) -> SetupRequest:
    if options.context and not options.kubeconfig:
        raise click.UsageError("--context needs --kubeconfig")
    return SetupRequest(
        key=options.key,
        timeout_s=options.timeout,
        path=None if options.path is None else patterns.normalize_directory(options.path),
        namespace=validate_namespace(options.namespace),
        kubeconfig=options.kubeconfig,
        context=options.context,
        url=options.url,
        image=parse_image(options.image),
        git_access=options.git_access,
    )


def _build_request(options: _OnboardOptions) -> OnboardRequest:
    _refuse_options(_CONTROLLER_OPTIONS, "switches; a network controller is given as NAME=https://HOST")
    setup = _build_setup(options)
    if options.netbox_filter and not options.netbox:
        raise click.UsageError("--netbox-filter needs --netbox")
    require_usable_access(options.access)

    return OnboardRequest(
        lists=_read_lists(options),
        list_files=options.files,
        port=options.port,
        groups=options.groups,
        nodes=options.nodes,
        saves=options.saves,
        backups=read_backups(options.backups) if options.backups else None,
        access=options.access,
        setup=setup,
    )


def _read_lists(options: _OnboardOptions) -> tuple[DeviceList, ...]:
    lists = [read_arguments(options.devices)] if options.devices else []
    lists += map(read_device_file, options.files)
    if options.netbox:
        from gitops_ctl.devices.onboarding.lists.netbox import read_netbox  # noqa: PLC0415 - slow to import

        lists.append(read_netbox(options.netbox, options.netbox_filter, os.environ))
    named = sorted({device.jump_host for listed in lists for device in listed.devices} - {""})
    if options.access.jump_host and named not in ([], [options.access.jump_host]):
        lists.append(DeviceList((), (f"--jump-host replaces the jump hosts of the inventory: {', '.join(named)}",)))
    return tuple(lists)
