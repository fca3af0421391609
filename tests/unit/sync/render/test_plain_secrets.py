"""Encrypted Secrets of a Sync that does not render: what is read as one, and who may change it.

No test needs a key, so the ciphertexts are made up.
"""

import json
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.gitops.kinds import parse_sync
from gitops_ctl.cli.main import run
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.loader import load
from gitops_ctl.documents.revision_cache import DocumentCache, load_set
from gitops_ctl.documents.sops.marking import add_encrypted_secrets
from gitops_ctl.sync.render.accepted import AcceptedRenderer, AuditedRender
from gitops_ctl.sync.render.programs import Programs
from gitops_ctl.sync.render.renderer import SyncRenderer
from tests.support.trust.sites import RULES, SOURCE, Sites, a_device, a_secret, a_switch_config, a_sync

pytestmark = pytest.mark.ci

SYNC = a_sync("main", "app", decryption={"secretRef": {"name": "age"}})
GUARDED = ({"kinds": ["Secret"], "verbs": ["edit", "delete"], "roles": ["admin"]}, *RULES)
METADATA = {"sops": {"mac": "ENC[AES256_GCM,data:bWFj,iv:aXY=,tag:dGFn,type:str]"}}


def encrypted(name: str, data: str = "YQ==") -> dict[str, Any]:
    return a_secret(name, password=f"ENC[AES256_GCM,data:{data},iv:aXY=,tag:dGFn,type:str]") | METADATA


def commit(sites: Sites, by: str, files: Any = None, **more: Any) -> AuditedRender:
    sites.commit(by, files, **more)
    revision = sites.revisions.get(SOURCE)
    assert revision is not None
    cache = DocumentCache()
    auditor = AcceptedRenderer(
        SyncRenderer(Programs()), documents=cache, open_store=lambda revision: ObjectStore.open(revision.store_path)
    )
    with ObjectStore.open(revision.store_path) as store:
        documents = load_set(store, tree=revision.tree, path="app", cache=cache, decrypts=True)
    return auditor.audit_secrets(parse_sync(SYNC), revision, documents)


def list_held(audit: AuditedRender) -> dict[str, ErrorCode]:
    return {name.name: problem.code for name, problem in audit.documents.held.items()}


@pytest.mark.parametrize(
    "document",
    [
        a_switch_config("sw1", "sw1") | METADATA,
        a_secret("plain", password="text") | METADATA,
        encrypted("map") | {"kind": "ConfigMap"},
    ],
    ids=["a config", "no ciphertext", "not a Secret"],
)
def test_sops_metadata_takes_no_other_document_past_the_verifier(document: Any) -> None:
    data = f"---\n{json.dumps(document)}\n".encode()
    loaded = add_encrypted_secrets(load(data, file="a.yaml"), lambda: data)
    assert (loaded.documents, [(item.code, item.object) for item in loaded.problems]) == (
        (),
        [(ErrorCode.ENCRYPTED, None)],
    )


def test_the_rules_for_secrets_decide_who_changes_and_deletes_an_encrypted_one(tmp_path: Path) -> None:
    sites = Sites(tmp_path, GUARDED)
    first = commit(sites, "adm", {"app/a/one.yaml": encrypted("one"), "app/a/two.yaml": encrypted("two")})
    assert ([bool(item.encrypted) for item in first.documents.documents], first.documents.problems) == ([True] * 2, ())
    changed = commit(sites, "ann", {"app/a/one.yaml": encrypted("one", "Yg==")})
    assert list_held(changed) == {"one": ErrorCode.AUTHORITY_MISSING}
    assert list_held(commit(sites, "ann", {"app/a/one.yaml": encrypted("one")})) == {}

    sites.commit("adm", {"app/a/two.yaml": None, "app/a/moved.yaml": encrypted("two")})
    assert [name.name for name in commit(sites, "ann", {"app/a/moved.yaml": None}).undeletable] == ["two"]
    assert commit(sites, "adm", message="review\n\nEndorse-Input: app/a").undeletable == {}
    assert commit(sites, "adm", {"app/a/one.yaml": None}).undeletable == {}


@pytest.mark.parametrize("rival", [encrypted("sw1-login", "Yg=="), a_secret("sw1-login", password="other")])
def test_another_site_neither_replaces_nor_holds_the_encrypted_login_of_a_device(tmp_path: Path, rival: Any) -> None:
    sites = Sites(tmp_path)
    sites.commit("bob", {"app/b/sw1.yaml": a_device("sw1"), "app/b/login.yaml": encrypted("sw1-login")})
    audit = commit(sites, "ann", {"app/a/login.yaml": rival})
    files = [item.file for item in audit.documents.documents if item.id.kind == "Secret"]
    assert (files, list_held(audit)) == (["app/b/login.yaml"], {})


@pytest.mark.slow
def test_check_accepts_an_encrypted_secret_that_is_decrypted_and_predicts_its_hold(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def check(*arguments: str) -> list[tuple[str, str]]:
        run(["check", "-o", "json", *arguments])
        return [(item["code"], item["severity"]) for item in json.loads(capsys.readouterr().out)["problems"]]

    sites = Sites(tmp_path, GUARDED)
    monkeypatch.chdir(sites.repo.path)
    sites.sign("adm", {"app/a/one.yaml": encrypted("one"), "sync.yaml": a_sync("main", "app")})
    assert [code for code, severity in check() if severity == "error"] == ["GC1011"]
    accepted = sites.sign("adm", {"sync.yaml": SYNC})
    others = check()
    assert [code for code, severity in others if severity == "error"] == []
    sites.sign("ann", {"app/a/one.yaml": encrypted("one", "Yg==")})
    assert set(check()) - set(others) == {("GC1047", "warning")}
    assert ("GC1047", "error") in check("--against", accepted)
