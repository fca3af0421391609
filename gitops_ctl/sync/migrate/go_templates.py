"""Evaluate the Go templates of ApplicationSets and ResourceSets with Helm, which has that language and Sprig."""

import json
from collections.abc import Mapping, Sequence
from typing import Final

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.sync.migrate.context import ClusterContext

_EVALUATOR: Final = """{{- $texts := .Files.Get "texts.json" | fromJsonArray }}{{ $rows := list }}
{{- range $parameters := $inputs }}{{ $row := list }}
{{- range $texts }}{{ $row = append $row (tpl . $parameters) }}{{ end }}{{ $rows = append $rows $row }}{{ end }}
{"apiVersion": "example.net/v1", "kind": "Output", "metadata": {"name": "output"}, "rows": {{ toJson $rows }}}
"""
_SPEC: Final[JsonObject] = {
    "sourceRef": {"name": "none"},
    "serviceAccountName": "none",
    "path": "chart",
    "render": {"helm": {}},
}


def evaluate_templates(
    context: ClusterContext,
    texts: Sequence[str],
    rows: Sequence[JsonObject],
    *,
    definitions: str = "",
    integers: bool = False,
) -> list[list[str]]:
    """Evaluate each Go template in `texts` with each row of parameters, and return one list of results per row.

    `definitions` holds named templates that they may use. Without `integers`, every number is a float, as it is for
    Argo CD, and ten million is printed as 1e+07.

    Raises:
        ValueError: a template fails.
    """
    files = {
        "chart/Chart.yaml": "{apiVersion: v2, name: templates, version: 1.0.0}",
        "chart/texts.json": json.dumps(texts),
        "chart/templates/_definitions.tpl": definitions,
        "chart/templates/output.yaml": "{{ $inputs := " + _format_literal(rows, integers=integers) + " }}" + _EVALUATOR,
    }
    try:
        output = context.render_files(files, _SPEC)
    except GitopsError as error:
        raise ValueError(error.message) from error
    result = output.documents[0].tree.get("rows") if output.documents else None
    if not isinstance(result, list):
        raise ValueError(output.problems[0].message if output.problems else "its template has no output")  # noqa: TRY004
    return [[str(text) for text in row] for row in result if isinstance(row, list)]


def _format_literal(value: JsonValue, *, integers: bool) -> str:
    """Write a value as a template expression. Helm's `fromJson` would turn every integer into a float."""
    if isinstance(value, Mapping):
        parts = ["dict", *(_format_literal(part, integers=integers) for item in value.items() for part in item)]
    elif isinstance(value, Sequence) and not isinstance(value, str):
        parts = ["list", *(_format_literal(item, integers=integers) for item in value)]
    else:
        scalar = float(value) if type(value) is int and not integers else value
        return "nil" if scalar is None else json.dumps(scalar, ensure_ascii=False)
    return f"({' '.join(parts)})"
