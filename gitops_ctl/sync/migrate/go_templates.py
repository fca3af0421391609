"""Evaluate the Go templates of ApplicationSets and ResourceSets with Helm, which has that language and Sprig."""

import json
from collections.abc import Sequence
from typing import Final

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.sync.migrate.context import ClusterContext

_EVALUATOR: Final = """{{- $input := .Files.Get "input.json" | fromJson }}{{ $rows := list }}
{{- range $parameters := $input.parameters }}{{ $row := list }}
{{- range $input.texts }}{{ $row = append $row (tpl . $parameters) }}{{ end }}{{ $rows = append $rows $row }}{{ end }}
{"apiVersion": "example.net/v1", "kind": "Output", "metadata": {"name": "output"}, "rows": {{ toJson $rows }}}
"""
_SPEC: Final[JsonObject] = {
    "sourceRef": {"name": "none"},
    "serviceAccountName": "none",
    "path": "chart",
    "render": {"helm": {}},
}


def evaluate_templates(
    context: ClusterContext, texts: Sequence[str], rows: Sequence[JsonObject], *, definitions: str = ""
) -> list[list[str]]:
    """Return, for each row of parameters, the result of each text. `definitions` are named templates for them.

    Raises:
        ValueError: a template fails.
    """
    files = {
        "chart/Chart.yaml": "{apiVersion: v2, name: templates, version: 1.0.0}",
        "chart/input.json": json.dumps({"texts": texts, "parameters": rows}),
        "chart/templates/_definitions.tpl": definitions,
        "chart/templates/output.yaml": _EVALUATOR,
    }
    try:
        output = context.render_files(files, _SPEC)
    except GitopsError as error:
        raise ValueError(error.message) from error
    result = output.documents[0].tree.get("rows") if output.documents else None
    if not isinstance(result, list):
        raise ValueError(output.problems[0].message if output.problems else "its template has no output")  # noqa: TRY004
    return [[str(text) for text in row] for row in result if isinstance(row, list)]
