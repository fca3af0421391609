"""Secrets that the real sops encrypted, through the real Kustomize to a real API server."""

import base64
import json

import pytest

from gitops_ctl.api.names import ANNOTATION_DECRYPTED, API_VERSION, POLICY_PATH
from tests.support.cluster.controllers import ADMIN, PLATFORM, people, policy_text, running_controllers
from tests.support.documents.sops import SECRET_FIELDS, AgeKey
from tests.support.logs import captured_logs
from tests.support.runner.cli import run_cli
from tests.support.sync.render.inputs import config_map, kustomization, manifest
from tests.support.waiting import until

__all__ = ["people", "running_controllers"]

pytestmark = [pytest.mark.cluster, pytest.mark.slow]

KEY = AgeKey()
DECRYPTING = {"path": "app", "render": {"kustomize": {}}, "decryption": {"secretRef": {"name": "sops-age"}}}
GUARDING_RULES = (
    "rules:\n  - {kinds: [Secret], verbs: [edit, delete], roles: [policy-admin-role]}\n"
    '  - {paths: ["app/**"], verbs: [edit, delete], roles: [policy-admin-role, platform-author-role]}\n'
)


def encrypt_secret(name="radius", password="tulip-one", key=KEY):
    text = manifest("Secret", name, stringData={"password": password}, data={"token": "dHVsaXAtdHdv"})
    return key.encrypt(text, *SECRET_FIELDS)


def secret_path(harness, name):
    return f"/api/v1/namespaces/{harness.namespace}/secrets/{name}"


async def put_key(harness, key=KEY):
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "sops-age"}}
    data = {"age.agekey": base64.b64encode(key.file).decode()}
    await harness.admin.apply(secret_path(harness, "sops-age"), {**secret, "data": data}, manager="tests")


async def read_secret(harness, name="radius"):
    secret = await harness.admin.find(secret_path(harness, name)) or {}
    return {key: base64.b64decode(text) for key, text in secret.get("data", {}).items()}


async def until_held(harness, commit, reason):
    async def list_held():
        status = await harness.sync_status("app")
        held = status.get("held", ()) if status.get("lastAttemptedRevision") == commit else ()
        return {item["object"].rpartition("/")[2]: item["message"] for item in held if item["reason"] == reason}

    return await until(list_held, what=f"an object is held with {reason}")


async def start(harness, files, *, by=PLATFORM, **spec):
    commit = harness.push(files, by=by)
    await harness.until_accepted(commit)
    await harness.sync("app", **{**DECRYPTING, **spec})
    return commit


async def test_secrets_are_decrypted_and_repaired_and_no_plain_value_is_kept_or_shown(harness, control_plane):
    generator = {"name": "made", "envs": ["app.env"], "files": ["blob.bin"], "options": {"disableNameSuffixHash": True}}
    files = {
        "app/radius.yaml": encrypt_secret(),
        "app/app.env": KEY.encrypt("USER=tulip-three\n", kind="dotenv"),
        "app/blob.bin": KEY.encrypt(b"\xfftulip-four", kind="binary"),
        "app/kustomization.yaml": kustomization(
            "radius.yaml", secretGenerator=[generator], labels=[{"pairs": {"a": "b"}}]
        ),
    }
    expected = {"password": b"tulip-one", "token": b"tulip-two"}
    await put_key(harness)
    with captured_logs(may_be_empty=True) as logs:
        await harness.until_applied(await start(harness, files), "app")
        assert await read_secret(harness) == expected
        assert await read_secret(harness, "made") == {"USER": b"tulip-three", "blob.bin": b"\xfftulip-four"}
        live = await harness.admin.patch_merge(secret_path(harness, "radius"), {"data": {"password": "eA=="}})
        assert live["metadata"]["annotations"][ANNOTATION_DECRYPTED]
        await harness.request("app")  # Secrets are not watched
        assert await read_secret(harness) == expected

    (harness.repo.path / "app/radius.yaml").write_text(encrypt_secret(password="tulip-five"))
    arguments = ("diff", "app", "-n", harness.namespace, "-o", "json")
    diff = await run_cli(*arguments, kubeconfig=control_plane.kubeconfig, cwd=harness.repo.path)
    assert "radius" in diff.out, diff.err
    collections = (f"/apis/{API_VERSION}/namespaces/{harness.namespace}/{name}" for name in ("syncs", "inventories"))
    stored = [(await harness.admin.list_all(path)).items for path in collections]
    events = (await harness.admin.list_all(f"/api/v1/namespaces/{harness.namespace}/events")).items
    states = harness.rooms.syncs.deps.states.values()
    kept = [
        item.manifest for state in states for item in (*state.last_applied.values(), *state.desired.objects.values())
    ]
    cached = b"".join(path.read_bytes() for path in harness.cache.rglob("*") if path.is_file())
    everything = json.dumps([stored, events, kept, diff.out, diff.err]) + repr(logs) + repr(cached)
    assert len(kept) > 2
    assert [word for word in ("tulip", "dHVsaXAt", "AGE-SECRET-KEY") if word in everything] == []


async def test_a_secret_that_cannot_be_decrypted_is_held_alone_and_keeps_its_live_value(harness):
    commit = await start(harness, {"app/radius.yaml": encrypt_secret(), "app/map.yaml": config_map("map")})
    assert "sops-age" in (await until_held(harness, commit, "DecryptionFailed"))["radius"]
    assert await harness.config_map("map") == "1"

    await put_key(harness)
    await harness.request("app")
    await harness.until_applied(commit, "app")

    files = {
        "app/radius.yaml": encrypt_secret(password="rose", key=AgeKey()),
        "app/renamed.yaml": encrypt_secret("original").replace("original", "renamed"),
    }
    held = await until_held(harness, harness.push(files), "DecryptionFailed")
    assert ("age1" in held["radius"], "MAC" in held["renamed"]) == (True, True)
    assert ((await read_secret(harness))["password"], await read_secret(harness, "renamed")) == (b"tulip-one", {})


async def test_the_keys_are_read_with_the_rights_of_the_sync(harness):
    await put_key(harness)
    commit = await start(harness, {"app/radius.yaml": encrypt_secret()}, serviceAccountName="tenant")
    assert "tenant" in (await until_held(harness, commit, "DecryptionFailed"))["radius"]


async def test_encryption_does_not_get_around_a_rule_for_secrets(harness):
    harness.push({POLICY_PATH: policy_text(harness.keys).replace("rules:\n", GUARDING_RULES)}, by=ADMIN)
    await put_key(harness)
    await harness.until_applied(await start(harness, {"app/radius.yaml": encrypt_secret()}, by=ADMIN), "app")
    commit = harness.push({"app/radius.yaml": encrypt_secret(password="rose")}, by=PLATFORM)
    assert list(await until_held(harness, commit, "RenderNotAuthorized")) == ["radius"]
    assert (await read_secret(harness))["password"] == b"tulip-one"


async def test_a_sync_without_a_render_decrypts_and_keeps_to_the_rule_for_secrets(harness, control_plane):
    async def diff():
        arguments = ("diff", "app", "-n", harness.namespace, "-o", "json")
        done = await run_cli(*arguments, kubeconfig=control_plane.kubeconfig, cwd=harness.repo.path)
        return [item["action"] for item in done.json["items"] if item["object"].endswith("radius")]

    harness.push({POLICY_PATH: policy_text(harness.keys).replace("rules:\n", GUARDING_RULES)}, by=ADMIN)
    await put_key(harness)
    commit = harness.push({"app/radius.yaml": encrypt_secret(), "app/map.yaml": config_map("map")}, by=ADMIN)
    await harness.until_accepted(commit)
    await harness.sync("app", path="app", decryption=DECRYPTING["decryption"])
    await harness.until_applied(commit, "app")
    expected = {"password": b"tulip-one", "token": b"tulip-two"}
    assert (await read_secret(harness), await diff()) == (expected, ["same"])

    commit = harness.push(delete=["app/radius.yaml"], by=PLATFORM)
    assert list(await until_held(harness, commit, "AuthorityMissing")) == ["radius"]
    assert (await read_secret(harness), await diff()) == (expected, ["held"])

    await harness.until_applied(harness.push(by=ADMIN, message="review\n\nEndorse-Input: app"), "app")
    assert await read_secret(harness) == {}
