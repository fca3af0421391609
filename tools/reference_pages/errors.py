"""Render the index of the error codes."""

from gitops_ctl.core.codes import ErrorCode

_FAMILIES = {
    10: "Documents",
    11: "Commit verification and authorization",
    20: "The API server",
    21: "Syncs and held objects",
    22: "Shards",
    30: "Git servers and forges",
    40: "Talos machines",
    41: "Network devices",
    90: "The CLI and the local system",
}


def render_errors() -> str:
    lines = [
        "# Errors",
        "",
        "`gitops-ctl explain GC1003` prints the meaning, the reason and the fix for a code. Each code links to its page.",
        "",
    ]
    for family, title in _FAMILIES.items():
        lines += [f"## {title}", "", "| Code | Slug | Reason | Fix |", "|---|---|---|---|"]
        for code in sorted(ErrorCode, key=lambda code: code.value.number):
            if code.value.number // 100 == family:
                page = f"[{code.label}](../errors/{code.label}.md)"
                lines.append(f"| {page} | {code.slug} | `{code.reason}` | {code.fix} |")
        lines.append("")
    return "\n".join(lines)
