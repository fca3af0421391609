"""`gitops-ctl schema`: print one JSON Schema of all kinds, for an editor."""

import json
import sys

import click

from gitops_ctl.api.schemas.json_schema import combine_editor_schemas
from gitops_ctl.api.schemas.manifests import find_manifest


@click.command()
def schema() -> None:
    """Print one JSON Schema for all kinds of gitops-ctl, for completion and checks in an editor.

    It selects by apiVersion and kind, and accepts any other document. For raw Network as Code data, use `nac schema`.
    """
    schemas = [json.loads(path.read_bytes()) for path in sorted(find_manifest("json").iterdir())]
    sys.stdout.write(json.dumps(combine_editor_schemas(schemas), separators=(",", ":")) + "\n")
