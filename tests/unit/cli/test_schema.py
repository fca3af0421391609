"""`gitops-ctl schema`."""

from pathlib import Path

import jsonschema
import yaml

from tests.support.runner.cli import run_cli

EXAMPLES = Path(__file__).parents[3] / "examples-repo"


async def test_the_schema_accepts_the_examples_and_other_kinds_and_marks_an_unknown_field():
    validator = jsonschema.Draft202012Validator((await run_cli("schema")).json)
    paths = (EXAMPLES / "clusters").rglob("*.yaml")
    documents = [document for path in paths for document in yaml.load_all(path.read_bytes(), yaml.CSafeLoader)]
    assert [error.message for document in documents for error in validator.iter_errors(document)] == []

    sync = {"apiVersion": "gitops-ctl.dev/v1alpha1", "kind": "Sync", "metadata": {"name": "a"}, "spec": {"pth": "a"}}
    assert "additionalProperties" in {error.validator for error in validator.iter_errors(sync)}
    assert validator.is_valid(sync | {"apiVersion": "example.net/v1"})
