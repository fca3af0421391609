"""Render the values of the Helm chart."""

from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def render_chart_values() -> str:
    values = (ROOT / "charts/gitops-ctl/values.yaml").read_text(encoding="utf-8")
    return f"# Chart values\n\nThe values of the Helm chart `charts/gitops-ctl`, with their defaults.\n\n```yaml\n{values}```\n"
