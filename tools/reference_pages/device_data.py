"""Render the keys and template functions that Network as Code data may use."""

import itertools
import re
import textwrap
from pathlib import Path

from click.testing import CliRunner

from gitops_ctl.cli.main import cli
from gitops_ctl.devices.drivers.iosxe.config.lookup.forms import describe_command
from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES
from gitops_ctl.devices.drivers.iosxr.config.profile import TABLES as XR_TABLES
from gitops_ctl.devices.yang.tables.catalog import list_leaves, list_own_leaves, list_unsupported
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.documents.nac.hcl.functions import catalog, containers, encoding, numeric, strings

ROOT = Path(__file__).resolve().parents[2]


def render_configuration_keys() -> str:
    keys = CliRunner().invoke(cli, ["nac", "coverage", "-o", "name"], catch_exceptions=False).stdout.split()
    lines = ["# Configuration keys", ""]
    lines += [
        "These keys may appear below `configuration` in [Network as Code data](network-as-code.md) for IOS XE.",
        "`gitops-ctl nac schema` has their types, and some need a",
        "[newer release or another platform](supported-systems.md#ios-xe-releases-and-platforms).",
        "",
        "The IOS command of a key follows it. [`gitops-ctl explain`](network-as-code.md#find-the-key-for-a-command) prints the YAML for a command.",
        "`(own)` marks a key that version 1.0.0 of Cisco's Terraform module does not have.",
        "",
    ]
    for family, members in itertools.groupby(sorted(keys), key=lambda key: key.partition(".")[0]):
        own = set(list_own_leaves(TABLES, family))
        lines += [f"## {family}", "", "```text", *(_format_key(key, is_own=key in own) for key in members), "```", ""]
    return "\n".join(lines)


def _format_key(key: str, *, is_own: bool) -> str:
    name = f"{key} (own)" if is_own else key
    # The command of a set of VLANs is that of the key above its parts.
    command = describe_command(key) or describe_command(re.sub(r"\.(?:ids|ranges\.from|ranges\.to)$", "", key))
    return f"{name:<62}  {command}".rstrip()


def render_iosxr_keys() -> str:
    lines = ["# Configuration keys of IOS-XR", ""]
    lines += ["These keys may appear below `configuration` in the data of an [IOS-XR router](iosxr.md#keys).", ""]
    refused = {path: why for key in XR_TABLES.keys for path, why in list_unsupported(XR_TABLES, key).items()}
    for key in XR_TABLES.keys:
        by_parent: dict[str, list[str]] = {}
        for leaf in list_leaves(XR_TABLES, key):
            parent, _, name = leaf.rpartition(".")
            by_parent.setdefault(parent, []).append(name)
        blocks = [
            textwrap.fill(
                f"{parent or 'configuration'}: {' '.join(names)}", 116, subsequent_indent="    ", break_long_words=False
            )
            for parent, names in sorted(by_parent.items())
        ]
        lines += [f"## {key}", "", "```text", *blocks, "```", ""] if blocks else []
    lines += ["## Refused keys", "", "| Key | Why |", "|---|---|"]
    return "\n".join([*lines, *(f"| `{path}` | {why} |" for path, why in refused.items()), ""])


def render_template_functions() -> str:
    groups = {
        "Strings": strings.FUNCTIONS.keys(),
        "Collections and conversions": containers.FUNCTIONS.keys(),
        "Numbers and prefixes": numeric.FUNCTIONS.keys(),
        "Encoding": encoding.FUNCTIONS.keys(),
    }
    groups["Files"] = catalog.build_functions(DirectoryFiles(ROOT), "").keys() - set().union(*groups.values())
    lines = ["# Template functions", ""]
    lines += [
        "[Network as Code templates](data-rules.md#hcl) may call `can`, `try` and these functions of Terraform.",
        "",
    ]
    lines += ["| Kind | Functions |", "|---|---|"]
    lines += [f"| {title} | {' '.join(f'`{name}`' for name in sorted(names))} |" for title, names in groups.items()]
    return "\n".join((*lines, ""))
