"""The syntax of `${NAME}`, which is that of Flux."""

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.sync.render.substitute import Substituter

VARIABLES = {"host": "web.eu.example.net", "empty": "", "lines": "a\nb", "nested": "${host}"}


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("https://${host}/", "https://web.eu.example.net/"),
        ("$host $$host $${host} $", "$host $host ${host} $"),
        ("${missing:=a:b} ${empty:-b} ${missing=c} ${host:=d}", "a:b b c web.eu.example.net"),
        ("${missing:=${empty:=x}-y}", "x-y"),
        ("${host:4} ${host:0:3} ${host:4:-4}", "eu.example.net web eu.example"),
        ("${host/./-} ${host//./-} ${host/web/}", "web-eu.example.net web-eu-example-net .eu.example.net"),
        (r"${host/#web/a\/b} ${host/%net/org}", "a/b.eu.example.net web.eu.example.org"),
        ("${host#*.} ${host##*.} ${host%.*} ${host%%.*}", "eu.example.net net web.eu.example web"),
        ("${host^} ${host^^} ${#host}", "Web.eu.example.net WEB.EU.EXAMPLE.NET 18"),
        ("${lines} ${nested}", "ab ${host}"),
    ],
)
def test_expression(text: str, expected: str) -> None:
    assert Substituter(VARIABLES, True, 10_000).substitute(text) == expected


def test_an_undefined_variable_is_empty_only_on_request() -> None:
    assert Substituter({}, False, 100).substitute("<${missing}>") == "<>"


@pytest.mark.parametrize("text", ["${missing}", "${}", "${host", "${a.b}", "${host/x}", "${a:=" * 50, "${host}" * 1000])
def test_an_invalid_or_excessive_expression_fails_the_render(text: str) -> None:
    with pytest.raises(Refused) as caught:
        Substituter(VARIABLES, True, 10_000).substitute(text)
    assert caught.value.code is ErrorCode.RENDER_FAILED


@pytest.mark.parametrize("line_break", ["\r\n", "\r", "\x85", "\u2028", "\u2029"])
def test_no_line_break_in_a_value_starts_another_key(line_break: str) -> None:
    substituter = Substituter({"CONTACT": f"desk{line_break}phone"}, is_strict=True, remaining=100)
    assert substituter.substitute("contact: ${CONTACT}") == "contact: deskphone"
