"""A worker starts only if its arguments, its bootstrap document, its image and the live object agree."""

from dataclasses import replace

import pytest

from gitops_ctl.core.errors import NotFound
from gitops_ctl.network_controllers.adapters.registry import AdapterRegistry, Registration
from gitops_ctl.network_controllers.model import WorkerBinding, render_bootstrap
from gitops_ctl.network_controllers.worker.startup import StartRefusedError, fetch_bound_controller, verify_pod
from tests.support.network_controllers.manager import READER, WRITER, a_stored_controller
from tests.support.runner.cli import run_cli

BINDING = WorkerBinding.from_object(a_stored_controller(), WRITER.digest)
DOCUMENT = render_bootstrap(BINDING.controller)


def verify(tmp_path, text, descriptor):
    (tmp_path / "controller.yaml").write_text(text)
    adapters = AdapterRegistry([Registration(descriptor, lambda: pytest.fail("the factory ran"))])
    return verify_pod(BINDING, bootstrap=tmp_path / "controller.yaml", adapters=adapters)


class OneObject:
    def __init__(self, obj):
        self.obj = obj

    async def get(self, path):
        if self.obj is None:
            raise NotFound("no such object", subject=path)
        return self.obj


def changed(**metadata):
    obj = a_stored_controller()
    return {**obj, "metadata": obj["metadata"] | metadata}


async def test_views_that_agree_give_the_adapter_and_the_object(tmp_path):
    assert verify(tmp_path, DOCUMENT, WRITER).descriptor == WRITER
    assert await fetch_bound_controller(OneObject(a_stored_controller()), BINDING) == a_stored_controller()


@pytest.mark.parametrize(
    ("text", "descriptor", "code"),
    [
        (render_bootstrap(replace(BINDING.controller, uid="other")), READER, 14),
        (f"{DOCUMENT}endpoint: https://other.example.net\n", WRITER, 14),
        ("", WRITER, 14),
        (DOCUMENT, READER, 15),
        (DOCUMENT, replace(WRITER, apply_sections=()), 16),
    ],
)
def test_another_document_or_image_is_refused_in_this_order(tmp_path, text, descriptor, code):
    with pytest.raises(StartRefusedError) as raised:
        verify(tmp_path, text, descriptor)
    assert raised.value.failure == code


@pytest.mark.parametrize(
    ("obj", "code"),
    [
        (None, 19),
        (changed(uid="other"), 20),
        (changed(generation=2), 20),
        (a_stored_controller(type="reader"), 20),
        (a_stored_controller(endpoint="https://a:port"), 20),
    ],
)
async def test_another_live_object_is_refused(obj, code):
    with pytest.raises(StartRefusedError) as raised:
        await fetch_bound_controller(OneObject(obj), BINDING)
    assert raised.value.failure == code


async def test_the_command_exits_with_the_code_before_it_looks_for_a_cluster(tmp_path):
    names = ("namespace", "name", "uid", "type", "generation", "descriptor-digest")
    done = await run_cli("worker", "controller", f"--root={tmp_path}", *(f"--controller-{name}=1" for name in names))
    assert (done.code, "BOOTSTRAP_UNREADABLE" in done.err) == (12, True)
