"""Explain an error code or a reason, without a cluster."""

from collections.abc import Sequence

from gitops_ctl.cli.output import CommandResult, Table
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject


def explain_word(what: str) -> CommandResult | None:
    """Explain a code or a reason. Return None if `what` may name an object."""
    codes = [code for code in ErrorCode if what.upper() == code.label or what == code.slug]
    codes = codes or [code for code in ErrorCode if what.lower() == code.reason.lower()]
    if codes:
        return _build_code_result(codes[0]) if len(codes) == 1 else _build_codes_result(codes)
    if what.upper().startswith("GC") and what[2:].isdigit():
        raise Refused(f"{what} is not an error code", code=ErrorCode.USAGE, hint="see docs/reference/errors.md")
    return None


def _build_code_result(code: ErrorCode) -> CommandResult:
    data: JsonObject = {"code": code.label, "slug": code.slug, "reason": code.reason, "fix": code.fix}
    return CommandResult(
        "Code", data, Table(("FACT", "VALUE"), tuple((k, str(v)) for k, v in data.items())), (code.label,)
    )


def _build_codes_result(codes: Sequence[ErrorCode]) -> CommandResult:
    """Build the result for a reason that several codes share."""
    table = Table(("CODE", "SLUG", "FIX"), tuple((code.label, code.slug, code.fix) for code in codes))
    data: JsonObject = {"items": [_build_code_result(code).data for code in codes]}
    return CommandResult("CodeList", data, table, tuple(code.label for code in codes))
