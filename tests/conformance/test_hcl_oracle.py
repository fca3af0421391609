"""OpenTofu gives the results that tests/unit/documents/nac/test_hcl.py expects of our HCL implementation."""

import base64
import json
import subprocess

from tests.support.devices.config.nac import HCL_CASES
from tools.peers.opentofu import find_opentofu


def render_with_opentofu(templates, directory):
    """Return the text of each template, or None where it is an error."""
    for number, template in enumerate(templates):
        (directory / f"{number}.tftpl").write_text(template)
    (directory / "variables.json").write_text(json.dumps(HCL_CASES["variables"]))
    render = 'try(templatefile("${n}.tftpl", jsondecode(file("variables.json"))), null)'
    done = subprocess.run(
        [find_opentofu(), "console"],
        input=f"base64encode(jsonencode([for n in range({len(templates)}) : {render}]))",
        cwd=directory,
        env={"HOME": str(directory)},
        capture_output=True,
        text=True,
        check=True,
    )
    return json.loads(base64.b64decode(json.loads(done.stdout)))


def test_expressions(tmp_path):
    expressions, expected = zip(*HCL_CASES["expressions"], strict=True)
    results = render_with_opentofu([f"${{jsonencode({expression})}}" for expression in expressions], tmp_path)
    assert [json.dumps(json.loads(result)) for result in results] == [json.dumps(value) for value in expected]


def test_templates(tmp_path):
    templates, expected = zip(*HCL_CASES["templates"], strict=True)
    assert render_with_opentofu(templates, tmp_path) == list(expected)


def test_invalid_input(tmp_path):
    templates = [
        *HCL_CASES["invalid_templates"],
        *(f"${{jsonencode({item})}}" for item in HCL_CASES["invalid_expressions"]),
    ]
    assert render_with_opentofu(templates, tmp_path) == [None] * len(templates)
