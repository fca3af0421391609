"""A Helm hook runs with the content that the chart has for its event, with the real Helm."""

import json
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.server.programs.renderers import locate_renderer
from gitops_ctl.sync.desired.build import SyncScope, build_desired_state
from gitops_ctl.sync.desired.loader import DocumentValidator
from gitops_ctl.sync.hooks import plan
from gitops_ctl.sync.render.programs import Programs
from gitops_ctl.sync.render.remotes import RemoteStore
from gitops_ctl.sync.render.renderer import SyncRenderer
from gitops_ctl.sync.render.trees import WorkTree
from tests.support.sync.builders import NOBODY, OWNER, is_namespaced
from tests.support.sync.render.inputs import chart, config_map, get_values, make_sync, manifest, write_files

pytestmark = pytest.mark.ci

ACTION = "{{ .Release.IsInstall | ternary `create` `migrate` }}"
BOTH = {"helm.sh/hook": "post-install,post-upgrade"}
INSTALL_FORM = "gitops-ctl.dev/hook-install"


def render(root: Path, templates: dict[str, str], **settings: Any) -> DocumentSet:
    write_files(root / "checkout", chart("app", templates))
    sync, remotes = make_sync({"helm": {}, "hooks": "Run", **settings}), RemoteStore(root / "remotes", is_offline=True)
    rendered = SyncRenderer(Programs(locate_renderer)).render(sync, WorkTree(root / "checkout"), remotes=remotes)
    return DocumentValidator().validate(rendered.documents)


def list_applied(documents: DocumentSet, operation: Any) -> dict[str, str]:
    """Return the value of each hook as a run applies it."""
    scope = SyncScope(OWNER, "team")
    state = build_desired_state(documents, sync_scope=scope, provenance=NOBODY, is_namespaced=is_namespaced)
    state = plan.split_hooks(state)
    run, applied = plan.start_run(state, operation=operation, number=1, commit="0" * 40, inputs=state.content), {}
    while run.phase != "Done":
        for hook in (hook for step in plan.list_steps(state, run) for hook in step.hooks):
            obj: Any = hook.desired.manifest
            assert INSTALL_FORM not in obj["metadata"]["annotations"]
            [applied[hook.id.name]] = obj["data"].values()
        run = plan.finish_phase(state, run)
    return applied


@pytest.mark.parametrize("settings", [{}, {"kustomize": {}}], ids=["helm", "both"])
def test_each_run_gets_the_hooks_that_helm_renders_for_it(tmp_path: Path, settings: Any) -> None:
    def only_if(condition: str, name: str) -> str:
        return f"{{{{ if .Release.{condition} }}}}\n{config_map(name, annotations=BOTH)}\n{{{{ end }}}}\n"

    templates = {
        "both.yaml": config_map("both", ACTION, annotations=BOTH),
        "before.yaml": config_map("before", ACTION, annotations={"helm.sh/hook": "pre-upgrade"}),
        "first.yaml": only_if("IsInstall", "first"),
        "later.yaml": only_if("IsUpgrade", "later"),
        "argo.yaml": config_map("argo", ACTION, annotations={"argocd.argoproj.io/hook": "PostSync"}),
        "ordinary.yaml": config_map("ordinary", ACTION),
    }
    documents = render(tmp_path, templates, **settings)
    assert (documents.problems, documents.warnings, get_values(documents)["ordinary"]) == ((), (), "create")
    assert list_applied(documents, "Install") == {"both": "create", "first": "1", "argo": "create"}
    assert list_applied(documents, "Upgrade") == {
        "before": "migrate",
        "both": "migrate",
        "later": "1",
        "argo": "create",
    }


def test_a_chart_cannot_write_the_install_form_itself(tmp_path: Path) -> None:
    forged = json.dumps({"data": {"value": "unchecked"}})
    documents = render(tmp_path, {"a.yaml": config_map("hook", annotations={**BOTH, INSTALL_FORM: forged})})
    assert list_applied(documents, "Install") == {"hook": "1"}


def test_the_values_of_a_secret_never_get_into_an_annotation(tmp_path: Path) -> None:
    secret = manifest("Secret", "hook", metadata={"annotations": BOTH}, stringData={"value": ACTION})
    documents = render(tmp_path, {"a.yaml": secret})
    tree: Any = documents.documents[0].tree
    assert INSTALL_FORM not in tree["metadata"]["annotations"]
    assert ErrorCode.NOT_RESOLVED in [warning.code for warning in documents.warnings]


def test_a_chart_that_fails_as_an_upgrade_is_refused_only_if_a_hook_asks(tmp_path: Path) -> None:
    failing = {"NOTES.txt": "{{ if .Release.IsUpgrade }}{{ fail `give the password` }}{{ end }}"}
    documents = render(tmp_path, {**failing, "a.yaml": config_map("hook", annotations=BOTH)})
    assert (documents.problems, [warning.code for warning in documents.warnings]) == ((), [ErrorCode.NOT_RESOLVED])
    with pytest.raises(Refused) as refused:
        render(tmp_path, {**failing, "a.yaml": config_map("hook", ACTION, annotations=BOTH)})
    assert refused.value.code is ErrorCode.RENDER_FAILED
