"""`gitops-ctl nac render`: prints the configuration of one device as NETCONF XML."""

import re
import sys
from pathlib import Path

import click
from lxml import etree

from gitops_ctl.api import patterns
from gitops_ctl.cli.nac.options import load_device, path_argument
from gitops_ctl.cli.output import echo
from gitops_ctl.devices.config.driver import add_declared_nodes, read_profile
from gitops_ctl.devices.drivers.iosxe.config.facts import PLATFORMS
from gitops_ctl.devices.drivers.iosxe.config.roots import split_roots
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.engine import render_configuration


def _check_release(_context: click.Context, _parameter: click.Parameter, value: str) -> str:
    if value and not re.fullmatch(patterns.RELEASE, value):
        raise click.BadParameter("write it like 17.15 or 17.15.1")
    return value


release_option = click.option(
    "--release",
    default="",
    metavar="VERSION",
    callback=_check_release,
    help="Release, such as 17.15 or 24.4. Default: that of the device, if known.",
)
platform_option = click.option(
    "--platform",
    type=click.Choice(PLATFORMS),
    help="Platform of an IOS-XE device. Default: that of the device, if known.",
)


def override_profile(profile: DeviceProfile, release: str, platform: str | None) -> DeviceProfile:
    """Return a device profile with its release and platform replaced by `--release` and `--platform`, where given.

    Raises UsageError if the profile's product has no such platform.
    """
    if platform and platform not in profile.platform_names:
        raise click.UsageError(f"--platform {platform} does not apply to {profile.product}")
    return add_declared_nodes(type(profile)(release or profile.release, platform or profile.platform), profile)


@click.command("render")
@path_argument
@click.option("--device", required=True, metavar="NAME", help="The device to render.")
@release_option
@platform_option
def command(path: Path, device: str, release: str, platform: str | None) -> None:
    """Print the XML that a device without any configuration would get.

    PATH is what `nac resolve` takes. Secrets are redacted, and CLI blocks are only named. The root is <native>
    for IOS-XE. For IOS-XR, and with telemetry subscriptions, <config> holds several roots.
    """
    resolved = load_device(path, device, validate=True)
    profile = override_profile(read_profile(resolved.driver, resolved.declared_profile), release, platform)
    tree = render_configuration(resolved.configuration, profile, secret_pointers=resolved.secret_pointers)
    sys.stdout.write(etree.tostring(split_roots(build_xml(tree)), pretty_print=True, encoding="unicode"))
    if profile.release_note:
        echo(f"Note: {profile.release_note}.", err=True)
    if resolved.cli:
        echo(f"Not part of the XML: the CLI blocks {', '.join(block.name for block in resolved.cli)}", err=True)
