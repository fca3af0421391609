"""Every document error code has a page, and the example on that page raises the code."""

import json
import os
import re
import sys
from pathlib import Path

import pytest

from gitops_ctl.app.registry import register_domains
from gitops_ctl.cli.main import run
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.documents.document_set import load_directory
from gitops_ctl.documents.loader import load
from gitops_ctl.documents.schemas.catalog import SchemaCatalog
from tests.support.documents.checks import check_set

pytestmark = pytest.mark.ci

PAGES = Path(__file__).parents[3] / "docs/errors"
CODES = [code for code in ErrorCode if 1001 <= code.value.number < 1100]
register_domains()
NO_EXAMPLE = (
    ErrorCode.DOCUMENT_TOO_LARGE,
    ErrorCode.CHECK_ENDED,
    ErrorCode.AUTHORITY_MISSING,
    ErrorCode.HOOK_WITHOUT_STAGED,
)
"""What no document of a page can show: it would have to be as large as the limit, or have signers or a Git hook."""

REPOSITORY_CODES = [code for code in CODES if code.value.number >= 1040 and code not in NO_EXAMPLE]
"""Raw data and renders, which only the whole command checks."""

EXAMPLE = re.compile(r'^```yaml title="([^"]+)"\n(.*?)^```$', re.MULTILINE | re.DOTALL)


def write_examples(code, directory):
    examples = EXAMPLE.findall((PAGES / f"{code.label}.md").read_text())
    assert examples
    for path, text in examples:
        (directory / path).parent.mkdir(parents=True, exist_ok=True)
        (directory / path).write_text(text)


@pytest.mark.parametrize("code", REPOSITORY_CODES, ids=lambda code: code.label)
def test_check_reports_the_code_for_an_example_of_raw_data_or_a_render(code, tmp_path, capsys, monkeypatch):
    write_examples(code, tmp_path)
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)
    options = ["--nac-validate"] if code is ErrorCode.NAC_RULE_VIOLATED else []
    # Data without an error must have resolved files.
    if options or code in (ErrorCode.DEVICES_DISAGREE, ErrorCode.DEVICE_HALF_REMOVED, ErrorCode.VALUE_CUT):
        run(["nac", "resolve", str(tmp_path), "--write", str(tmp_path / "configs")])
        capsys.readouterr()
    run(["check", "--no-cache", "-o", "json", *options, str(tmp_path)])
    assert {problem["code"] for problem in json.loads(capsys.readouterr().out)["problems"]} == {code.label}


@pytest.mark.parametrize(
    "code", [code for code in CODES if code not in (*NO_EXAMPLE, *REPOSITORY_CODES)], ids=lambda code: code.label
)
def test_the_example_of_a_page_raises_its_code(code, tmp_path):
    write_examples(code, tmp_path)
    result = check_set(
        load_directory(tmp_path), catalog=SchemaCatalog(), own_source=NamespacedName("site-a", "network")
    )
    assert code in {problem.code for problem in result}
    others = {problem.code for problem in result if problem.is_error} - {code}
    assert others == set()


def test_a_document_of_5_mib_is_too_large():
    text = b"apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n" + b"".join(
        b"  k%d: %s\n" % (n, b"x" * 1000) for n in range(5200)
    )
    assert [problem.code for problem in load(text, file="a.yaml").problems] == [ErrorCode.DOCUMENT_TOO_LARGE]
