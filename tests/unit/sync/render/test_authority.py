"""A render gives nobody a right that the trust policy does not give them (ADR 27).

`ann` may edit everything but ClusterRoles, Syncs in `syncs/` and the directories named `prod`. `adm` may edit all.
Every commit here is accepted by the verifier, so only the Sync can refuse its effect.
"""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.names import ENV_RENDER_PLUGINS, POLICY_PATH
from gitops_ctl.cli.main import run
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.server.programs.renderers import locate_renderer
from gitops_ctl.sync.desired.build import SyncScope, build_desired_state
from gitops_ctl.sync.desired.rendered import hold_unauthorized
from gitops_ctl.sync.model import InventoryEntry, OwnerId, RenderGuard
from gitops_ctl.sync.render.accepted import AcceptedRenderer
from gitops_ctl.sync.render.programs import Programs
from gitops_ctl.sync.render.remotes import RemoteStore
from gitops_ctl.sync.render.renderer import SyncRenderer
from gitops_ctl.trust.chain import RangeRequest
from gitops_ctl.trust.provenance import AcceptedRevision, Provenance
from tests.support.sync.render.inputs import (
    chart,
    config_map,
    install_plugin,
    kustomization,
    make_sync,
    manifest,
    patch,
    sync_document,
    template,
)
from tests.support.trust.recovery import ratify
from tests.support.trust.scenario import URL, TrustScenario, usual_team
from tests.support.trust.sites import a_source

pytestmark = pytest.mark.ci

KUSTOMIZE: Any = {"kustomize": {}}
DENIED = ErrorCode.RENDER_NOT_AUTHORIZED
ROLES = {"author": ["ann", "adm", "bob"], "admin": ["adm", "bob"]}
ORDINARY = ["edit", "delete"]


def build_policy(*, threshold: int = 1, roles: Mapping[str, Sequence[str]] = ROLES) -> str:
    rules: list[dict[str, object]] = [
        {"paths": [POLICY_PATH], "verbs": ["trust"], "roles": ["admin"]},
        {
            "kinds": ["ClusterRole.rbac.authorization.k8s.io"],
            "verbs": ORDINARY,
            "roles": ["admin"],
            "threshold": threshold,
        },
        {"paths": ["syncs/**", "**/prod/**"], "verbs": ORDINARY, "roles": ["admin"]},
        {"paths": ["**"], "verbs": ["consent"], "roles": ["admin"]},
        {"paths": ["**"], "verbs": ORDINARY, "roles": ["author"]},
        {"verbs": ["merge"], "roles": ["author"]},
    ]
    return usual_team().policy(roles, rules=rules)


def role(name: str = "role", verb: str = "get") -> str:
    rules = [{"apiGroups": [""], "resources": ["pods"], "verbs": [verb]}]
    return manifest("ClusterRole", name, api_version="rbac.authorization.k8s.io/v1", rules=rules)


WIDEN = patch("ClusterRole", "/rules/0/verbs", ["*"])
APP = {
    "app/role.yaml": role(),
    "app/map.yaml": config_map("map"),
    "app/kustomization.yaml": kustomization("role.yaml", "map.yaml"),
}


@dataclass
class Site:
    """A source, one Sync and the inventory of what it applied."""

    scenario: TrustScenario
    settings: Any
    path: str
    entries: dict[ObjectId, InventoryEntry] = field(default_factory=dict)
    messages: list[str] = field(default_factory=list)

    def __post_init__(self) -> None:
        self.restart()
        assert self.apply() == {}

    def restart(self) -> None:
        renderer = SyncRenderer(Programs(locate_renderer))
        self._renderer = AcceptedRenderer(
            renderer, documents=DocumentCache(), open_store=lambda revision: ObjectStore.open(revision.store_path)
        )

    def commit(self, by: str, files: Mapping[str, str] | None = None, **more: Any) -> dict[str, ErrorCode]:
        self.scenario.repo.commit(files, signer=usual_team()[by], **more)
        return self.apply()

    def apply(self) -> dict[str, ErrorCode]:
        """Verify the history and apply its tip. Return the held objects by name."""
        scenario, repo = self.scenario, self.scenario.repo
        verdict = scenario.verify()
        assert verdict.accepted == repo.head("main"), verdict.message
        request = RangeRequest(URL, "main", scenario.root, None, verdict.accepted, scenario.first_seen, scenario.now)
        source, provenance = NamespacedName("team", "network"), Provenance(request=request)
        revision = AcceptedRevision(
            source, "uid", URL, "main", request.tip, repo.tree("main"), repo.git_dir, provenance, 1, True, True
        )
        remotes = RemoteStore(repo.path / "unused", is_offline=True)
        result = self._renderer.render(make_sync(self.settings, path=self.path), revision, parent=None, remotes=remotes)
        scope = SyncScope(OwnerId("cluster", "team", "network", "app"), "team")
        state = build_desired_state(
            result.documents, sync_scope=scope, provenance=provenance, is_namespaced=lambda _: True
        )
        guarded = replace(
            state, guard=RenderGuard(result.find_denial, result.plain_names, unauthorized=result.unauthorized)
        )
        state = hold_unauthorized(guarded, self.entries, prunes=True)
        kept = {name: entry for name, entry in self.entries.items() if name in state.declared_ids or not state.complete}
        applied = {
            name: InventoryEntry(name, "v1", "uid", item.digest, file=item.file) for name, item in state.objects.items()
        }
        self.entries, self.messages = kept | applied, [item.message for item in state.held]
        return {item.id.name: item.code for item in state.held}


def begin(
    directory: Path, files: Mapping[str, str], settings: Any = KUSTOMIZE, *, path: str = "app", **policy: Any
) -> Site:
    declared = {"syncs/app.yaml": sync_document(settings, path=path), **files}
    return Site(TrustScenario.begin(directory, build_policy(**policy), files=declared), settings, path)


def test_a_patch_cannot_change_a_kind_that_its_signer_may_not_change(tmp_path: Path) -> None:
    site = begin(tmp_path, APP)
    widened = {"app/kustomization.yaml": kustomization("role.yaml", "map.yaml", patches=[WIDEN])}
    assert site.commit("ann", widened) == {"role": DENIED}
    assert all(word in site.messages[0] for word in ("ann", "app/kustomization.yaml", site.scenario.repo.head()[:12]))
    assert site.commit("ann", {"app/kustomization.yaml": APP["app/kustomization.yaml"]}) == {}
    assert site.commit("adm", widened) == {}


@pytest.mark.slow
def test_an_import_of_jsonnet_is_an_input_like_any_other(tmp_path: Path) -> None:
    files = {"app/main.jsonnet": "import '../lib/role.libsonnet'", "lib/role.libsonnet": role().removeprefix("---")}
    site = begin(tmp_path, files, {"kustomize": {}, "jsonnet": {"files": ["app/main.jsonnet"]}})
    assert site.commit("ann", {"lib/role.libsonnet": role(verb="*").removeprefix("---")}) == {"role": DENIED}


@pytest.mark.slow
def test_every_file_that_a_plugin_can_read_is_an_input(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(ENV_RENDER_PLUGINS, str(install_plugin(tmp_path / "plugins", "cat $(ls ../lib/* | head -1)")))
    files = {"app/notes": "", "lib/a": role(), "lib/b": role(verb="*")}
    site = begin(tmp_path, files, {"plugin": {"name": "tool", "inputs": ["lib"]}})
    assert site.commit("ann", {"other/notes": "unseen"}) == {}
    assert site.commit("adm", {"lib/a": role(verb="list")}) == {}
    assert site.commit("ann", delete=["lib/a"]) == {"role": DENIED}


@pytest.mark.parametrize(("target", "read"), [("../lib/a", "override"), ("../lib", "override/a")])
def test_to_delete_the_target_of_a_symlink_is_to_change_an_input(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, target: str, read: str
) -> None:
    monkeypatch.setenv(ENV_RENDER_PLUGINS, str(install_plugin(tmp_path / "plugins", f"cat {read} || cat default")))
    site = begin(tmp_path / "site", {"app/default": role(verb="*"), "lib/a": role()}, {"plugin": {"name": "tool"}})
    (tmp_path / "site/app/override").symlink_to(target)
    assert site.commit("adm") == {}
    assert site.commit("ann", delete=["lib/a"]) == {"role": DENIED}


def test_a_later_edit_or_a_restart_does_not_approve_the_patch(tmp_path: Path) -> None:
    site = begin(tmp_path, APP)
    text = kustomization("role.yaml", "map.yaml", patches=[WIDEN])
    site.commit("ann", {"app/kustomization.yaml": text})
    assert site.commit("adm", {"app/kustomization.yaml": f"{text}\n# tidy\n"}) == {"role": DENIED}
    assert site.commit("adm", {POLICY_PATH: build_policy(roles={"author": ["adm"], "admin": ["adm"]})}) == {
        "role": DENIED
    }
    site.restart()
    assert site.apply() == {"role": DENIED}


def test_a_dormant_patch_is_not_triggered_by_an_administrator(tmp_path: Path) -> None:
    site = begin(tmp_path, {"app/roles.yaml": config_map("map"), "app/kustomization.yaml": kustomization("roles.yaml")})
    assert site.commit("ann", {"app/kustomization.yaml": kustomization("roles.yaml", patches=[WIDEN])}) == {}
    assert site.commit("adm", {"app/roles.yaml": config_map("map") + role()}) == {"role": DENIED}


def test_a_patch_cannot_turn_an_object_into_a_guarded_kind(tmp_path: Path) -> None:
    site = begin(tmp_path, APP)
    edits = '[{"op": "replace", "path": "/kind", "value": "ClusterRole"}, {"op": "replace", "path": "/apiVersion", "value": "rbac.authorization.k8s.io/v1"}]'
    text = kustomization("role.yaml", "map.yaml", patches=[{"target": {"name": "map"}, "patch": edits}])
    assert site.commit("ann", {"app/kustomization.yaml": text}) == {"map": DENIED}


def test_a_guarded_document_is_neither_listed_nor_unlisted_by_another_signer(tmp_path: Path) -> None:
    site = begin(tmp_path, APP | {"app/retired.yaml": role("retired")})
    text = kustomization("retired.yaml", "map.yaml")
    assert site.commit("ann", {"app/kustomization.yaml": text}) == {"retired": DENIED, "role": DENIED}


def test_plain_documents_in_one_kustomization_keep_their_own_rules(tmp_path: Path) -> None:
    site = begin(tmp_path, {"app/role.yaml": role(), "app/map.yaml": config_map("map")})
    assert site.commit("ann", {"app/map.yaml": config_map("map", "2")}) == {}
    assert site.commit("adm", {"app/role.yaml": role(verb="list")}) == {}
    assert site.commit("adm", delete=["app/role.yaml"]) == {}
    assert [name.name for name in site.entries] == ["map"]


def test_deleting_a_kustomization_does_not_prune_a_guarded_kind(tmp_path: Path) -> None:
    files = {"app/map.yaml": config_map("map"), "app/rbac/kustomization.yaml": kustomization("../../base")}
    site = begin(tmp_path, files | {"base/kustomization.yaml": kustomization("role.yaml"), "base/role.yaml": role()})
    assert site.commit("ann", delete=["app/rbac"]) == {"role": DENIED}


def test_a_base_does_not_change_a_stricter_overlay_but_an_overlay_may_patch_a_stricter_base(tmp_path: Path) -> None:
    files = {"base/kustomization.yaml": kustomization("map.yaml"), "base/map.yaml": config_map("map")}
    site = begin(tmp_path / "a", files | {"app/prod/kustomization.yaml": kustomization("../../base")}, path="app/prod")
    assert site.commit("ann", {"base/map.yaml": config_map("map", "2")}) == {"map": DENIED}

    files = {f"base/prod/{name.removeprefix('base/')}": text for name, text in files.items()}
    site = begin(tmp_path / "b", files | {"app/kustomization.yaml": kustomization("../base/prod")})
    text = kustomization("../base/prod", patches=[patch("ConfigMap", "/data/value", "2")])
    assert site.commit("ann", {"app/kustomization.yaml": text}) == {}


def test_a_generator_does_not_replace_a_document_of_a_stricter_path(tmp_path: Path) -> None:
    site = begin(
        tmp_path, {"app/prod/map.yaml": config_map("map"), "app/kustomization.yaml": kustomization("prod/map.yaml")}
    )
    generator = {"name": "map", "literals": ["value=2"], "options": {"disableNameSuffixHash": True}}
    assert site.commit("ann", {"app/kustomization.yaml": kustomization(configMapGenerator=[generator])}) == {
        "map": DENIED
    }


@pytest.mark.slow
def test_a_patch_that_is_a_whole_document_is_no_plain_document(tmp_path: Path) -> None:
    files = {"app/prod/map.yaml": config_map("map"), "app/patch.yaml": config_map("map")}
    text = kustomization("prod/map.yaml", patches=[{"path": "patch.yaml"}])
    site = begin(tmp_path, files | {"app/kustomization.yaml": text})
    assert site.commit("ann", {"app/patch.yaml": config_map("map", "2")}) == {"map": DENIED}


def test_a_generator_cannot_produce_the_fleet_policy(tmp_path: Path) -> None:
    site = begin(tmp_path, APP)
    generator = {
        "name": "a-topology-policy",
        "literals": ["policy.json={}"],
        "options": {"disableNameSuffixHash": True},
    }
    text = kustomization("role.yaml", "map.yaml", configMapGenerator=[generator])
    assert site.commit("adm", {"app/kustomization.yaml": text}) == {"a-topology-policy": DENIED}


def test_a_consent_counts_only_on_a_document_that_the_render_leaves_unchanged(tmp_path: Path) -> None:
    consent = {"gitops-ctl.dev/recreate": "1234"}
    site = begin(tmp_path, APP)
    listed = ("role.yaml", "map.yaml")
    added = kustomization(*listed, patches=[patch("ConfigMap", "/metadata/annotations", consent)])
    assert site.commit("adm", {"app/kustomization.yaml": added}) == {"map": DENIED}
    assert site.commit("adm", APP | {"app/map.yaml": config_map("map", annotations=consent)}) == {}
    changed = kustomization(*listed, patches=[patch("ConfigMap", "/data/value", "2")])
    assert site.commit("adm", {"app/kustomization.yaml": changed}) == {"map": DENIED}


def test_a_chart_cannot_produce_an_approval_or_a_kind_with_verbs(tmp_path: Path) -> None:
    site = begin(tmp_path, chart("app", {"map.yaml": template("map", "1")}), {"helm": {}})
    kinds = {
        "IOSXESoftwareRollout": "ops.cisco.vk/v1alpha1",
        "CiscoDevice": "cisco.vk/v1alpha1",
        "NetworkControllerConfig": "config.cisco.vk/v1alpha1",
        "TalosCluster": "ichor.maesh.dev/v1alpha1",
    }
    text = "".join(
        manifest(kind, kind.lower(), api_version=version, spec={"approval": {}}) for kind, version in kinds.items()
    )
    assert site.commit("ann", {"app/templates/hidden.txt": text}) == {kind.lower(): DENIED for kind in kinds}


@pytest.mark.slow
def test_templates_and_values_do_not_change_a_guarded_kind(tmp_path: Path) -> None:
    files = chart("app", {"role.txt": role(verb="{{ .Values.verb }}"), "map.yaml": template("map", ".Values.text")})
    site = begin(tmp_path, files | {"values.yaml": "verb: get\ntext: a\n"}, {"helm": {"valuesFiles": ["values.yaml"]}})
    assert site.commit("ann", {"values.yaml": "verb: get\ntext: b\n"}) == {}
    assert site.commit("ann", {"values.yaml": "verb: delete\ntext: c\n"}) == {"role": DENIED}
    assert site.commit("ann", {"values.yaml": "verb: get\ntext: a\n", "app/templates/new.txt": role("new")}) == {
        "new": DENIED
    }
    assert site.commit("ann", delete=["app/templates/new.txt", "app/templates/role.txt"]) == {"role": DENIED}


def test_a_variable_does_not_change_a_guarded_kind(tmp_path: Path) -> None:
    files = {"app/role.yaml": role(verb="${value}"), "variables.yaml": config_map("variables", "get")}
    site = begin(tmp_path, files, {**KUSTOMIZE, "substitute": {"files": ["variables.yaml"]}})
    assert site.commit("ann", {"variables.yaml": config_map("variables", "delete")}) == {"role": DENIED}


def test_inline_settings_are_an_input_of_their_author(tmp_path: Path) -> None:
    site = begin(tmp_path, APP)
    site.settings = {"kustomize": {"patches": [WIDEN]}}
    with pytest.raises(Refused) as caught:
        site.apply()
    assert caught.value.code is DENIED
    assert site.commit("ann", {"own/sync.yaml": sync_document(site.settings)}) == {"role": DENIED}
    assert site.commit("adm", {"syncs/app.yaml": sync_document(site.settings)}) == {}


def test_other_fields_of_the_sync_are_no_input(tmp_path: Path) -> None:
    settings = {"kustomize": {"namePrefix": "a-"}}
    site = begin(tmp_path, APP | {"own/sync.yaml": sync_document(settings), "syncs/app.yaml": ""}, settings)
    site.commit("ann", {"own/sync.yaml": sync_document(settings, interval="1h")})
    assert site.commit("adm", {"app/role.yaml": role(verb="list")}) == {}


def test_an_endorsement_needs_the_right_the_path_and_the_threshold(tmp_path: Path) -> None:
    site = begin(tmp_path, APP, threshold=2)
    held = {"role": DENIED}
    assert site.commit("adm", {"app/kustomization.yaml": kustomization("role.yaml", patches=[WIDEN])}) == held
    for person, path in (("ann", "app"), ("adm", "app"), ("bob", "ap")):
        assert site.commit(person, message=f"review\n\nEndorse-Input: {path}") == held
    assert site.commit("bob", message="review\n\nEndorse-Input: ./app/") == {}


@pytest.mark.slow
@pytest.mark.parametrize(
    "later", [{"roles": ROLES | {"admin": ["adm"]}}, {"threshold": 2}], ids=["role withdrawn", "threshold raised"]
)
def test_an_endorsement_does_not_count_under_an_earlier_policy(tmp_path: Path, later: Any) -> None:
    site = begin(tmp_path, APP)
    site.commit("ann", {"app/kustomization.yaml": kustomization("role.yaml", "map.yaml", patches=[WIDEN])})
    site.commit("adm", {POLICY_PATH: build_policy(**later)})
    assert site.commit("bob", message="review\n\nEndorse-Input: app") == {"role": DENIED}
    assert site.commit("adm", message="review\n\nEndorse-Input: app") == {}


def test_a_trailer_with_a_long_run_of_blanks_is_read_like_any_other(tmp_path: Path) -> None:
    site = begin(tmp_path, APP)
    site.commit("ann", {"app/kustomization.yaml": kustomization("role.yaml", "map.yaml", patches=[WIDEN])})
    assert site.commit("adm", message=f"review\n\nEndorse-Input: a{' ' * 60_000}b\nEndorse-Input: app \r\n") == {}


def test_a_merge_hides_no_author_and_an_endorsement_covers_only_its_ancestors(tmp_path: Path) -> None:
    site, team = begin(tmp_path, APP), usual_team()
    repo = site.scenario.repo
    repo.branch("endorsement")
    repo.commit(signer=team["adm"], message="review\n\nEndorse-Input: .")
    repo.branch("patch", at="main")
    repo.commit({"app/kustomization.yaml": kustomization("role.yaml", "map.yaml", patches=[WIDEN])}, signer=team["ann"])
    repo.switch("main")
    repo.merge("patch", signer=team["adm"])
    repo.merge("endorsement", signer=team["ann"])
    assert site.apply() == {"role": DENIED}


def test_a_merge_that_changes_an_input_is_the_mergers_change(tmp_path: Path) -> None:
    site, team = begin(tmp_path, APP), usual_team()
    repo = site.scenario.repo
    repo.branch("side")
    repo.commit({"README.md": "text"}, signer=team["adm"])
    repo.switch("main")
    repo.merge(
        "side", signer=team["ann"], resolve={"app/kustomization.yaml": kustomization("role.yaml", patches=[WIDEN])}
    )
    assert site.apply() == {"role": DENIED}


def test_a_rejected_commit_lends_no_authority_to_the_recovery(tmp_path: Path) -> None:
    site, team = begin(tmp_path, APP), usual_team()
    repo = site.scenario.repo
    base = repo.head()
    repo.commit({POLICY_PATH: build_policy(roles={"author": ["ann"], "admin": ["ann"]})}, signer=team["ann"])
    repo.commit({"app/kustomization.yaml": kustomization("role.yaml", patches=[WIDEN])}, signer=team["ann"])
    ratify(repo, base, signer=team["ann"], files={POLICY_PATH: build_policy()})
    assert site.apply() == {"role": DENIED}


def test_a_render_brings_no_trust_root_from_someone_without_trust(tmp_path: Path) -> None:
    site = begin(tmp_path, APP)
    source = json.dumps(a_source("own"))
    files = {
        "base/own.yaml": source,
        "app/kustomization.yaml": kustomization("role.yaml", "../base/own.yaml", "map.yaml"),
    }
    assert site.commit("ann", files)["own"] is ErrorCode.AUTHORITY_MISSING
    assert site.commit("adm", message="reviewed\n\nEndorse-Input: .") == {}


@pytest.mark.slow
def test_check_predicts_a_hold_only_for_an_object_that_would_change(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def predict(*arguments: str) -> list[str]:
        run(["check", "--no-cache", "-o", "json", *arguments])
        problems = json.loads(capsys.readouterr().out)["problems"]
        return [item["severity"] for item in problems if item["code"] == "GC1051" and "ann" in item["message"]]

    site = begin(tmp_path, APP | {"syncs/app.yaml": sync_document(KUSTOMIZE, prune={"enabled": True})})
    repo, listed = site.scenario.repo, ("role.yaml", "map.yaml")
    monkeypatch.chdir(repo.path)
    assert (site.commit("adm", {"app/role.yaml": role(verb="list")}), predict()) == ({}, [])
    harmless = {"app/kustomization.yaml": kustomization(*listed, patches=[patch("ConfigMap", "/data/value", "2")])}
    assert (site.commit("ann", harmless), predict()) == ({}, [])

    accepted = repo.head()
    assert site.commit("adm", {"app/role.yaml": role(verb="watch")}) == {"role": DENIED}
    assert (predict(), predict("--against", accepted), predict("--against", "HEAD")) == (["warning"], ["error"], [])
    assert (site.commit("adm", message="review\n\nEndorse-Input: app"), predict()) == ({}, [])

    assert site.commit("ann", {"app/kustomization.yaml": kustomization("map.yaml")}) == {"role": DENIED}
    assert predict() == ["warning"]


@pytest.mark.slow
def test_check_predicts_the_hold_of_an_unchanged_hook_that_would_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    hook = role().replace('"name": "role"', '"name": "role", "annotations": {"helm.sh/hook": "pre-upgrade"}')
    files = chart("app", {"hook.yaml": hook, "map.yaml": template("map", ".Values.text")}, values="text: a")
    declared = {"syncs/app.yaml": sync_document({"helm": {}, "hooks": "Run"}, targetNamespace="team")}
    repo = TrustScenario.begin(tmp_path, build_policy(), files=files | declared).repo
    monkeypatch.chdir(repo.path)
    repo.commit({"app/values.yaml": "text: b"}, signer=usual_team()["ann"])
    assert (run(["check", "--against", "HEAD~1"]), "GC1051" in capsys.readouterr().out) == (1, True)
