"""Small repositories of Cilium values, written as one string with `=== path` before each file."""

from collections.abc import Sequence
from dataclasses import dataclass

import pytest

from gitops_ctl.clusters.operations.kube_proxy.values.locate import (
    DesiredValues,
    ValuesLocator,
    ValuesPlan,
    ValuesRefused,
    plan_values,
)
from gitops_ctl.documents.edit.editor import YamlEdit, splice
from tests.support.documents.edits import changed_lines, text

REPLACED = DesiredValues("replaced", ignored_features=("podSockets", "hostStack"))
"""Without the precautions, which would add the same lines to every layout."""

ENABLED = DesiredValues("enabled")


def files(block: str) -> dict[str, bytes]:
    """The files of a repository; the first `===` line begins the first one."""
    result: dict[str, bytes] = {}
    for part in text(block).split("=== ")[1:]:
        path, _, body = part.partition("\n")
        result[path.strip()] = body.encode()
    return result


def planned(repository: dict[str, bytes], desired: DesiredValues = REPLACED, **locator: object) -> ValuesPlan:
    return plan_values(repository, locator=ValuesLocator(**locator) if locator else None, desired=desired)


def refused(repository: dict[str, bytes], desired: DesiredValues = REPLACED, **locator: object) -> ValuesRefused:
    with pytest.raises(ValuesRefused) as caught:
        planned(repository, desired, **locator)
    return caught.value


def diff(repository: dict[str, bytes], edits: Sequence[tuple[str, YamlEdit]]) -> dict[str, list[str]]:
    """Changed lines of each file that changes, without their indentation after the sign."""
    result = {}
    for file in dict.fromkeys(file for file, _ in edits):
        fresh = splice(repository[file], [edit for name, edit in edits if name == file])
        result[file] = changed_lines(repository[file].decode(), fresh.decode())
    return result


def after(repository: dict[str, bytes], plan: ValuesPlan) -> dict[str, bytes]:
    """The repository with the edits made."""
    fresh = dict(repository)
    for file, edit in plan.edits:
        fresh[file] = splice(fresh[file], [edit])
    return fresh


@dataclass(frozen=True, slots=True)
class Public:
    """A layout seen in a public repository, and a small invented repository that reproduces it.

    Attributes:
        repository: where the form and its quirk were seen.
        shape: letter of the form, `K` for what is refused.
        quirk: what a careless edit would get wrong.
        text: our own files with the same form and quirk.
        expected: changed lines of the one file that changes, sorted; or the word of the refusal.
        file: the one that changes.
        note: a piece of a warning or of the refusal that must be there.
    """

    repository: str
    shape: str
    quirk: str
    text: str
    expected: tuple[str, ...] | str
    file: str = ""
    note: str = ""


def require_row(row: Public) -> None:
    """Exactly the wanted lines change, or the refusal has its reason; a second run finds nothing to do."""
    repository = files(row.text)
    if isinstance(row.expected, str):
        refusal = refused(repository)
        assert refusal.reason == row.expected
        assert row.note in "\n".join((refusal.message, *refusal.candidates))
        assert "kubeProxyReplacement" in refusal.manual_steps
        return
    plan = planned(repository)
    assert plan.shape == row.shape
    assert {name: tuple(sorted(lines)) for name, lines in diff(repository, plan.edits).items()} == (
        {row.file: tuple(sorted(row.expected))} if row.expected else {}
    )
    assert row.note in "\n".join(plan.warnings)
    assert planned(after(repository, plan)).edits == ()

    if any("kubeProxyReplacement" in line for line in row.expected):
        careful = diff(repository, planned(repository, DesiredValues("replaced")).edits)
        assert any("hostNamespaceOnly" in line for line in careful[row.file])
