"""`gitops-ctl nac import`: converts the configuration of a device, or an XML file, to Network as Code data."""

import os
import sys
import tempfile
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Final

import click
from click.core import ParameterSource

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, connect, run_async
from gitops_ctl.cli.nac.render_command import override_profile, platform_option, release_option
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, write_result
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Forbidden, NotFound, Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.explain.raw_data import format_raw_data, name_secret_keys
from gitops_ctl.devices.config.secret_origins import SecretOrigins
from gitops_ctl.devices.drivers.importing import DeviceRead
from gitops_ctl.devices.onboarding.raw_import import convert_read, read_saved_xml
from gitops_ctl.devices.yang.encoding.coverage import ImportCoverage
from gitops_ctl.devices.yang.tables.diagnostics import describe_pointer
from gitops_ctl.devices.yang.tables.importer import ImportResult
from gitops_ctl.documents.nac.model import KEPT_SECRET
from gitops_ctl.workflows.checkout.cluster import require_no_rehearsal
from gitops_ctl.workflows.projects.reimport import require_no_deletion
from gitops_ctl.workflows.projects.secret_sources import fetch_origins, load_checkout_places

_FILE: Final = click.Path(exists=True, dir_okay=False, path_type=Path)


@dataclass(frozen=True, slots=True)
class _LoginOptions:
    """The options that go with `--address`, named as in `DirectAccess`."""

    port: int | None
    username: str | None
    known_hosts: Path | None
    private_key: Path | None
    allow_ssh_sha1: bool
    jump_host: str | None
    jump_private_key: Path | None


@dataclass(frozen=True, slots=True)
class _ImportSource:
    """Where the running configuration comes from, and how it is converted."""

    from_xml: Path | None
    target: ClusterTarget
    address: str | None
    login: _LoginOptions
    platform: str | None
    env_secrets: bool


@click.command("import")
@click.option("--device", required=True, metavar="NAME", help="Name of the device in the data and of its CiscoDevice.")
@click.option(
    "--write", "file", type=click.Path(dir_okay=False, path_type=Path), help="Write the data here instead of stdout."
)
@click.option("--force", is_flag=True, help="Replace the file if it exists.")
@click.option("--from-xml", type=_FILE, help="Read a saved configuration instead of a device.")
@click.option("--env-secrets", is_flag=True, help="Write each secret as an !env reference, for you to give a value.")
@release_option
@platform_option
@cluster_options
@click.option("--address", help="Connect to this address, without a cluster.")
@click.option("--port", type=click.IntRange(1, 65535), help="NETCONF port. Default: 830.")
@click.option("--username", help="User on the device.")
@click.option("--known-hosts", type=_FILE, help="Pins the host key. Default: ~/.ssh/known_hosts.")
@click.option("--private-key", type=_FILE, help="Log in with this key instead of a password.")
@click.option("--allow-ssh-sha1", is_flag=True, help="Accept SHA-1 in SSH if the device has nothing better.")
@click.option("--jump-host", metavar="USER@HOST[:PORT]", help="Connect through this jump host. --known-hosts pins it.")
@click.option("--jump-private-key", type=_FILE, help="Log in to the jump host with this key instead of a password.")
@click.option("-o", "--output", type=click.Choice(["json"]), help="Print the result and its report as JSON.")
@group_options("login", _LoginOptions)
@group_options("source", _ImportSource)
def command(
    device: str, file: Path | None, force: bool, release: str, output: str | None, source: _ImportSource
) -> None:
    """Read the running configuration of a device, and write it as raw data. The device is not changed.

    It may run IOS-XE or IOS-XR. Address, host key and credentials come from the CiscoDevice in --namespace, or from --address and its options. The
    password, or the passphrase of the key, is taken from GITOPS_CTL_DEVICE_PASSWORD, and that of a jump host from
    GITOPS_CTL_JUMP_PASSWORD; a terminal is asked for a password. Secrets are not copied and stay as the device has
    them. What no table covers is listed, and so is a key that the data fills from a Secret.
    """
    if not build_object_name(device) or not device.isprintable():
        raise click.BadParameter(
            "a name needs an ASCII letter or digit, and has at most 253 characters", param_hint="--device"
        )
    if file is not None and os.path.lexists(file) and not force:
        hint = "name another file, or add --force"
        raise Refused("the file exists", code=ErrorCode.USAGE, subject=str(file), hint=hint)
    read = _read_source(device, source)
    profile = override_profile(read.profile, release, source.platform).add_shown_nodes(read.running)
    imported, coverage = convert_read(read, profile, _find_origins(device, source), env_secrets=source.env_secrets)
    text = format_raw_data(device, imported, profile)
    keys = name_secret_keys(device, imported)
    if file is not None:
        if file.exists():
            require_no_deletion(file, build_object_name(device), read, profile, imported)
        _write_file(file, text)
    if output is not None:
        data: JsonObject = {
            "device": device,
            "file": str(file or ""),
            "configuration": imported.configuration,
            "secrets": [{"pointer": pointer, "key": key} for pointer, key in keys.items()],
            "keptSecrets": list(imported.kept_pointers),
            "release": profile.release,
            "platform": profile.platform,
            "unmapped": list(imported.unmapped),
            "notes": list(imported.partial_groups.values()),
            "coverage": {"leaves": coverage.leaves, "imported": coverage.imported, "leftOut": list(coverage.lines)},
        }
        write_result(CommandResult("NacImport", data, Table((), ())), form=OutputFormat.JSON)
        return
    if file is None:
        sys.stdout.write(text)
    echo(
        *([f"Note: {profile.release_note}."] if profile.release_note else []),
        *_describe(imported, coverage, keys),
        f"Imported {coverage} of {device}{f' into {file}' if file else ''}.",
        err=True,
    )


def _read_source(device: str, source: _ImportSource) -> DeviceRead:
    places = {
        "--from-xml": source.from_xml,
        "--namespace": source.target.namespace,
        "--address": source.address,
    }
    given = [option for option, value in places.items() if value]
    if len(given) > 1 and click.get_current_context().get_parameter_source("namespace") is ParameterSource.DEFAULT:
        given = [name for name in given if name != "--namespace"]  # it is the checkout's
    if len(given) != 1:
        raise click.UsageError("give one of --namespace (the CiscoDevice in a cluster), --address and --from-xml")
    login = asdict(source.login)
    if not source.address and (stray := [f"--{name.replace('_', '-')}" for name in login if login[name]]):
        raise click.UsageError(f"{', '.join(stray)} can be given only with --address")
    if source.from_xml:
        return read_saved_xml(source.from_xml)
    # The SSH and Kubernetes libraries take longer to import than a file takes to convert.
    from gitops_ctl.cli.nac import device_access  # noqa: PLC0415

    if source.address:
        endpoint = device_access.build_direct_endpoint(device, device_access.DirectAccess(source.address, **login))
        return run_async(device_access.read_device(endpoint))
    require_no_rehearsal(Path())
    return run_async(device_access.read_stored_device(device, source.target))


def _find_origins(device: str, source: _ImportSource) -> SecretOrigins:
    """Return which values of the device come from Secrets, so that the import leaves them out.

    The checkout is always asked, and the cluster too if the device is read through it.
    """
    name = build_object_name(device)
    target = source.target
    origins = SecretOrigins()
    if not (source.from_xml or source.address):
        origins = run_async(_fetch_origins(name, target))
    return origins.extend((), load_checkout_places(Path(), name))


async def _fetch_origins(device: str, target: ClusterTarget) -> SecretOrigins:
    async with connect(target) as client:
        try:
            origins, _ = await fetch_origins(client, target.namespace, device)
        except (Forbidden, NotFound) as error:
            echo(f"warning: the keys that come from Secrets are not known: {error.message}", err=True)
            origins = {}
    return origins.get(device, SecretOrigins())


def _write_file(file: Path, text: str) -> None:
    try:
        file.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(prefix=".nac-import-", dir=file.parent) as staging:
            Path(staging, "data").write_bytes(text.encode())
            Path(staging, "data").replace(file)
    except OSError as error:
        message = f"the file cannot be written: {error.strerror}"
        raise BlockedError(message, code=ErrorCode.LOCAL_SYSTEM, subject=str(file), hint="name another file") from None


def _describe(imported: ImportResult, coverage: ImportCoverage, keys: dict[str, str]) -> list[str]:
    lines = []
    if coverage.lines:
        lines.append("Not imported, and left alone on the device:")
        lines += [f"  {line}" for line in coverage.lines]
    lines += [f"Note: {note}." for note in imported.partial_groups.values()]
    if imported.kept_pointers:
        names = ", ".join(dict.fromkeys(map(describe_pointer, imported.kept_pointers)))
        lines.append(f"Secrets stay as the device has them until you replace {KEPT_SECRET} with !env KEY: {names}")
    if keys:
        lines.append("Secrets were not copied. The project's Secret needs these keys:")
        lines += [f"  {key}" for key in keys.values()]
    return lines
