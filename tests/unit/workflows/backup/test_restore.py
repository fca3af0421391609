"""A restore waits until the admission policies know its account."""

from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.kube.errors import ServerRefused
from gitops_ctl.workflows.backup.restore import _retry_denied

pytestmark = pytest.mark.ci


@pytest.mark.parametrize(
    "error", [Forbidden("denied"), ServerRefused("denied", status=403), ServerRefused("denied", status=422)]
)
async def test_a_denied_write_is_repeated(error):
    denials = [error]

    async def write():
        if denials:
            raise denials.pop()
        return {"kind": "Sync"}

    assert await _retry_denied(SimpleNamespace(clock=SystemClock()), write) == {"kind": "Sync"}


@pytest.mark.parametrize("details", [{"status": 422, "fields": ("spec.path",)}, {"status": 400}])
async def test_an_invalid_object_is_not_sent_again(details):
    write = AsyncMock(side_effect=[ServerRefused("invalid", **details), {"kind": "Sync"}])

    with pytest.raises(ServerRefused):
        await _retry_denied(SimpleNamespace(clock=SystemClock()), write)
