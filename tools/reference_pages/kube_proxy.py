"""Render what Cilium's replacement of kube-proxy breaks."""

from gitops_ctl.clusters.operations.kube_proxy.conflicts import CONFLICTS, ReplacementConflict, format_value

_HEADER = ("| Name | What happens | What to do | Source |", "|---|---|---|---|")


def render_kube_proxy_conflicts() -> str:
    lines = [
        "# What the replacement breaks",
        "",
        "Before [a migration to Cilium](../howto/cilium.md), gitops-ctl looks for each of these in your repository and in the",
        "cluster. Its pull request sets the Helm value that a row names. A row without one needs your decision, and stops the",
        "migration with `ReplacementBreaksFeature`. To migrate in spite of a row, add its name to `spec.cni.ignoredFeatures`.",
        "",
        *_HEADER,
        *(_format_row(conflict) for conflict in CONFLICTS if not conflict.is_precaution),
        "",
        "## Values that keep today's behavior",
        "",
        "No list names every program that the replacement affects. So the pull request also sets these values, whatever the",
        "cluster runs. A value that you have set to `true` or `false` stays. You can also remove one from the pull request, or",
        "add its name to `spec.cni.ignoredFeatures`.",
        "",
        *_HEADER,
        *(_format_row(conflict) for conflict in CONFLICTS if conflict.is_precaution),
    ]
    return "\n".join((*lines, ""))


def _format_row(conflict: ReplacementConflict) -> str:
    effect = f"{_start_sentence(conflict.effect)}."
    if conflict.fixed_in:
        effect += f" Cilium {'.'.join(map(str, conflict.fixed_in))} fixes that."

    actions = [f"set `{format_value(*conflict.fix)}`"] if conflict.fix else []
    if conflict.advice:
        actions.append(conflict.advice)
    action = f"{_start_sentence(', '.join(actions))}."
    return f"| `{conflict.name}` | {effect} | {action} | <{conflict.source}> |"


def _start_sentence(text: str) -> str:
    return text[0].upper() + text[1:]
