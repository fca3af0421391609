"""What a pause covers of a network controller."""

import pytest

from gitops_ctl.kube.resources import NETWORK_CONTROLLER
from gitops_ctl.workflows.pause.scope import read_scope
from tests.support.network_controllers.engine import start_on_double
from tests.support.network_controllers.sdwan import EXAMPLE

pytestmark = pytest.mark.quick


@pytest.mark.parametrize(("mode", "is_paused", "gaps"), [("apply", False, 1), ("apply", True, 0), ("report", False, 0)])
async def test_a_config_without_a_sync_is_no_gap_while_it_cannot_write(tmp_path, mode, is_paused, gaps):
    async with start_on_double(EXAMPLE, tmp_path) as engine:
        await engine.put_config(EXAMPLE.sections, mode=mode)
        (controller,) = (await read_scope(engine.admin, engine.namespace)).controllers
        await engine.admin.patch_merge(NETWORK_CONTROLLER.path(*controller), {"spec": {"paused": is_paused}})

        assert len((await read_scope(engine.admin, engine.namespace)).list_gaps([])) == gaps
