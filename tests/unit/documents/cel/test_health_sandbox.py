"""The sandbox stops any runaway CEL condition, and its caller keeps working."""

import functools
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.core.sandbox.function import Sandbox
from gitops_ctl.documents.cel.expressions import EvaluationError, compile_condition
from gitops_ctl.documents.cel.health_sandbox import HealthSandbox

pytestmark = pytest.mark.library("cel-expr-python")


@pytest.fixture(scope="module")
def guard() -> Iterator[HealthSandbox]:
    made = HealthSandbox()
    yield made
    made.close()


def test_the_first_condition_that_is_true_is_named(guard: HealthSandbox) -> None:
    binding = {"object": {"status": {"phase": "Ready"}}}
    conditions = ["object.status.phase == 'Failed'", "object.status.phase == 'Ready'", "true"]
    assert guard.find_first_true(conditions, binding) == 1
    assert guard.find_first_true(conditions[:1], binding) is None


def test_a_condition_that_fails_is_no_answer(guard: HealthSandbox) -> None:
    with pytest.raises(EvaluationError):
        guard.find_first_true(["object.missing == 1"], {"object": {}})


@pytest.mark.parametrize("value", ["prod\0", {"deep": ["\0"]}, {"k\0": 1}], ids=["text", "deep", "key"])
def test_a_null_character_is_no_end_of_a_text(value: JsonValue) -> None:
    """The engine would cut the text there, and judge another value than the API server stores."""
    expression = compile_condition("object.x == 'prod'", variables={"object"})
    with pytest.raises(EvaluationError, match=r"U\+0000"):
        expression.is_true({"object": {"x": value}})


@pytest.mark.ci
@pytest.mark.parametrize(
    "condition",
    [
        "object.x.replace('a', object.x).size() > 0",
        "[object.x]" + ".map(a, a + a)" * 25 + ".size() > 0",
    ],
    ids=["texts that grow by replacement", "texts that double"],
)
def test_guarantee_10_a_condition_without_end_ends_and_the_next_one_is_answered(condition: str) -> None:
    guard = HealthSandbox(deadline_s=1.0)
    try:
        assert guard.find_first_true(["true"], {"object": {}}) == 0
        with pytest.raises(EvaluationError, match="time limit"):
            guard.find_first_true([condition], {"object": {"x": "a" * 60_000}})
        assert guard.find_first_true(["object.x == 'b'"], {"object": {"x": "b"}}) == 0
    finally:
        guard.close()


def test_the_first_question_has_no_more_time_than_any_other() -> None:
    confined = Sandbox(functools.partial, time.sleep, deadline_s=0.01)
    assert confined.call(5) is None


@pytest.mark.ci
def test_nothing_is_imported_from_the_current_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "multiprocessing.py").write_text("raise SystemExit")
    monkeypatch.chdir(tmp_path)
    assert Sandbox(functools.partial, abs, deadline_s=30).call(-1) == (1,)
