"""The HCL language: agreement with OpenTofu, error positions and limits."""

import json

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.nac.hcl.expressions import Scope
from gitops_ctl.documents.nac.hcl.functions.catalog import build_functions
from gitops_ctl.documents.nac.hcl.parser import parse_template
from gitops_ctl.documents.nac.hcl.values import Budget, HclError, LimitError, UnsupportedError
from tests.support.devices.config.nac import HCL_CASES, build_data, build_files, find_error

FILES = {
    "root/part.tftpl": "<${x}>",
    "root/self.tftpl": '${templatefile("self.tftpl", {})}',
    "root/data/a.yaml": "a",
    "root/data/site/b.yml": "b",
    "root/data/c.txt": "c",
}


def render(text):
    scope = Scope(HCL_CASES["variables"], build_functions(build_files(FILES), "root"), Budget(50_000))
    return parse_template(text).template.evaluate(scope)


def evaluate(expression):
    return render(f"${{jsonencode({expression})}}")


@pytest.mark.parametrize(("expression", "expected"), HCL_CASES["expressions"])
def test_expression(expression, expected):
    assert json.dumps(json.loads(evaluate(expression))) == json.dumps(expected)


@pytest.mark.parametrize(("template", "expected"), HCL_CASES["templates"])
def test_template(template, expected):
    assert render(template) == expected


@pytest.mark.parametrize(
    "template", [*HCL_CASES["invalid_templates"], *(f"${{{item}}}." for item in HCL_CASES["invalid_expressions"])]
)
def test_invalid_input_is_an_error_with_an_offset(template):
    with pytest.raises(HclError) as caught:
        render(template)
    assert caught.value.offset is not None


def test_file_functions_read_relative_to_the_root():
    expression = (
        '[templatefile("part.tftpl", {x = n}), file("data/c.txt"), fileexists("x"), fileset("data", "**/*.{yml,yaml}")]'
    )
    assert json.loads(evaluate(expression)) == ["<7>", "c", False, ["a.yaml", "site/b.yml"]]


@pytest.mark.parametrize(
    "expression", ["uuid()", "provider::utils::merge([])", 'file("../../x")', 'file("/x")', "1 / 0"]
)
def test_try_does_not_hide_what_is_unsupported(expression):
    with pytest.raises(UnsupportedError):
        evaluate(f"try({expression}, 1)")


def double(seed, step, times):
    """Apply `step` to `v` repeatedly, without a loop that costs steps."""
    expression = "v"
    for _ in range(times):
        expression = f"[for v in [{step}] : {expression}][0]"
    return f"[for v in [{seed}] : {expression}][0]"


@pytest.mark.parametrize(
    "expression",
    [
        "[for a in range(1000) : [for b in range(1000) : 1]]",
        "range(1e12)",
        "setproduct(range(500), range(500), range(500))",
        'format("%999999999d", 1)',
        'indent(1e10, "a\\nb")',
        'replace(format("%9000s", ""), " ", format("%9000s", ""))',
        'join(format("%9000s", ""), range(9000))',
        'regexall(" *x| ", format("%90000s", ""))',
        'templatefile("self.tftpl", {})',
        double("1", "[v, v, v, v]", 20),
        double('"ab"', '"${v}${v}${v}${v}"', 20),
        double("9", "v * v", 20),
        "(" * 60 + "1" + ")" * 60,
    ],
)
def test_evaluation_is_bounded(expression):
    with pytest.raises(LimitError):
        evaluate(f"try({expression}, 1)")


def test_a_pattern_that_backtracking_never_finishes():
    assert evaluate('can(regex("^( +)+x$", format("%5000s", "")))') == "false"


@pytest.mark.parametrize(
    ("template", "code", "line", "column"),
    [
        ("a: 1\nb: ${hostnam}\n", ErrorCode.NAC_TEMPLATE_INVALID, 2, 6),
        ("a: 1\n%{ for x in [1] }\nb: 2\n", ErrorCode.NAC_TEMPLATE_INVALID, 2, 1),
        ("a: ${hostname\nb: 2\n", ErrorCode.NAC_TEMPLATE_INVALID, 1, 4),
        ("a: 1\nb: ${uuid()}\n", ErrorCode.NAC_TEMPLATE_INVALID, 2, 6),
        ("%{ for x in [1, 2] ~}\n\n\na: ${x}\n%{ endfor ~}\n", ErrorCode.NAC_TEMPLATE_INVALID, 4, 1),
        ("- a\n", ErrorCode.NAC_TEMPLATE_INVALID, 1, 1),
        ("a: 1\nb: $${x} ${1}\n", ErrorCode.NAC_TEMPLATE_INVALID, 2, 4),
        ("a: 1\nb: ${range(1e9)}\n", ErrorCode.NAC_LIMIT, 2, 6),
        ("a: ${1" + " + 1" * 5000 + "}", ErrorCode.NAC_LIMIT, 1, 1),
    ],
    ids=range(9),
)
def test_an_error_in_a_file_template_has_its_place(template, code, line, column):
    device = {"templates": ["t"], "variables": {"hostname": "a"}}
    data = build_data(device, templates=[{"name": "t", "type": "file", "file": "t.tftpl"}])
    error = find_error({"data/a.yaml": data, "t.tftpl": template})
    assert (error.code, error.file, error.line, error.column) == (code, "t.tftpl", line, column)
