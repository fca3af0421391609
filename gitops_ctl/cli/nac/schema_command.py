"""`gitops-ctl nac schema`: prints the JSON Schema of Network as Code data files."""

import json
import sys

import click

from gitops_ctl.cli.nac.options import product_option
from gitops_ctl.devices.config.validation.raw_schema import build_raw_schema


@click.command("schema")
@product_option
def command(product: str) -> None:
    """Print the JSON Schema of raw data files, for completion and checks in an editor.

    It has the keys that this release maps, and accepts a ${...} expression for any value.
    """
    sys.stdout.write(json.dumps(build_raw_schema(product), separators=(",", ":")) + "\n")
