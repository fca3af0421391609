"""Jsonnet in a render, with the real library in its child process."""

from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.sandbox.limits import ProgramLimits
from gitops_ctl.server.programs.renderers import locate_renderer
from gitops_ctl.sync.render.programs import Programs
from gitops_ctl.sync.render.remotes import RemoteStore
from gitops_ctl.sync.render.renderer import Rendered, SyncRenderer
from gitops_ctl.sync.render.trees import WorkTree
from tests.support.sync.render.inputs import config_map, get_values, make_sync, write_files

pytestmark = pytest.mark.ci

MAP = "function(name, value) {apiVersion: 'v1', kind: 'ConfigMap', metadata: {name: name}, data: {value: value}}"


def render(root: Path, files: dict[str, str], *, limits: ProgramLimits | None = None, **options: Any) -> Rendered:
    write_files(root, files)
    sync = make_sync({"kustomize": {}, "jsonnet": {"files": ["app/main.jsonnet"], **options}})
    renderer = SyncRenderer(Programs(locate_renderer, limits or ProgramLimits()))
    return renderer.render(sync, WorkTree(root), remotes=RemoteStore(root / "unused", is_offline=True))


def test_the_objects_join_the_plain_documents_and_each_import_is_an_input(tmp_path: Path) -> None:
    main = """local map = import 'map.libsonnet';
        function(text, count) [map('a', text + std.extVar('more')), map('b', '%d' % (count + std.extVar('two')))]"""
    files = {
        "app/main.jsonnet": main,
        "app/plain.yaml": config_map("plain"),
        "app/unused.libsonnet": "error 'not read'",
        "first/map.libsonnet": "error 'hidden by the later library'",
        "second/map.libsonnet": 'import "../shared/map.libsonnet"',
        "shared/map.libsonnet": MAP,
    }
    variables = {"tlas": {"text": "ü"}, "tlaCode": {"count": "1"}, "extVars": {"more": "!"}, "extCode": {"two": "2"}}

    rendered = render(tmp_path, files, libs=["first", "second"], **variables)

    assert get_values(rendered.documents) == {"plain": "1", "a": "ü!", "b": "3"}
    assert rendered.inputs.files == files.keys() - {"app/unused.libsonnet", "first/map.libsonnet"}
    assert "app/map.libsonnet" in rendered.inputs.lists


@pytest.mark.parametrize(
    ("main", "cause"),
    [("{a: }", "main.jsonnet:1"), ("{name: 1}", "Kubernetes object"), ("importstr '../../outside.txt'", "outside.txt")],
)
def test_bad_input_fails_the_render(tmp_path: Path, main: str, cause: str) -> None:
    (tmp_path / "outside.txt").write_text("private")
    with pytest.raises(Refused) as caught:
        render(tmp_path / "repo", {"app/main.jsonnet": main})
    assert (caught.value.code, cause in caught.value.message) == (ErrorCode.RENDER_FAILED, True)


@pytest.mark.slow
def test_an_evaluation_ends_at_the_memory_limit(tmp_path: Path) -> None:
    main = "std.length(std.foldl(function(text, _) text + text, std.range(1, 40), 'x'))"
    with pytest.raises(Refused, match="out of memory"):
        render(tmp_path, {"app/main.jsonnet": main}, limits=ProgramLimits(memory_bytes=256 * 2**20))
