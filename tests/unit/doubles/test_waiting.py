"""Nearly every slow test relies on these waits to fail when their condition never holds."""

import pytest

from tests.support.waiting import block_until, until


async def answer_no():
    return False


async def test_a_wait_returns_the_first_true_result():
    assert await until(iter([None, "ready"]).__next__) == "ready"
    assert block_until(iter([None, "ready"]).__next__) == "ready"


async def test_a_wait_returns_the_first_accepted_result():
    assert await until(iter([1, 0]).__next__, holds=lambda count: count == 0) == 0
    assert block_until(iter([1, 0]).__next__, holds=lambda count: count == 0) == 0


async def test_a_failure_names_what_was_awaited_and_the_last_result():
    with pytest.raises(AssertionError, match="the switch answers; last result: False"):
        await until(answer_no, what="the switch answers", timeout_s=0.01)
    with pytest.raises(AssertionError, match="the switch answers; last result: 0"):
        block_until(lambda: 0, what="the switch answers", timeout_s=0.01)


async def test_a_timeout_of_the_condition_is_not_taken_for_the_deadline():
    def time_out():
        raise TimeoutError("the request")

    with pytest.raises(TimeoutError, match="the request"):
        await until(time_out)


def test_a_blocking_wait_refuses_a_coroutine():
    coroutine = answer_no()
    with pytest.raises(AssertionError, match="awaitable"):
        block_until(lambda: coroutine)
    coroutine.close()
