"""What happens to a renderer when its container runs out of memory."""

from pathlib import Path

import pytest

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.sandbox.child import ChildOutput
from gitops_ctl.render import programs
from gitops_ctl.render.programs import HELM, Programs


def test_a_killed_renderer_names_the_memory_of_the_container_and_not_its_last_warning(tmp_path, monkeypatch):
    monkeypatch.setattr(programs, "run_program", lambda *_, **__: ChildOutput(-9, b"", b"WARNING: deprecated"))
    with pytest.raises(Refused, match="memory limit of the container"):
        Programs(Path).run(HELM, (), root=tmp_path)
