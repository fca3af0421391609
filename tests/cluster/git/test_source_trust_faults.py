"""End-to-end trust faults: revocations, new roots, new verifier versions, tags and clocks.

The rules are tested in tests/unit/trust. These tests cover the status and the effects.
"""

import asyncio
import json
from typing import Any

import pytest

from gitops_ctl.api.names import POLICY_PATH
from tests.support.clocks import ShiftedClock
from tests.support.cluster.controllers import (  # noqa: F401
    ADMIN,
    AUTHOR,
    PLATFORM,
    RunningControllers,
    config_map,
    people,
    policy_text,
    running_controllers,
)
from tests.support.core.repository.keys import GpgHome, GpgKey, SshKey
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow]

LONG_AGO = "2026-01-01T00:00:00Z"


def revoking(harness: RunningControllers, person: str) -> str:
    entry = {"fingerprint": harness.keys[person].fingerprint, "from": LONG_AGO}
    return policy_text(harness.keys, revoked=[entry])


async def test_X01_a_revoked_key_of_an_accepted_commit_ends_every_effect_and_rolls_nothing_back(
    harness: RunningControllers,
) -> None:
    signed = harness.push({"site/config/a.yaml": config_map("a")}, by=AUTHOR)
    await harness.until_applied(signed)
    revoked = harness.push({POLICY_PATH: revoking(harness, AUTHOR), "site/late.yaml": config_map("late")}, by=ADMIN)
    ready = await harness.until_reason("PathNotAuthorised")
    assert "site/late.yaml" in ready["message"], "the policy and the documents have different owners"
    rejected = (await harness.source_status())["rejected"]
    assert (rejected["person"], rejected["key"]) == (ADMIN, harness.keys[ADMIN].fingerprint)
    harness.repo.git("reset", "--quiet", "--hard", signed)

    revoked = harness.push({POLICY_PATH: revoking(harness, AUTHOR)}, by=ADMIN)
    ready = await harness.until_reason("RevokedSigner")
    assert signed in ready["message"]
    assert (await harness.condition("Verified"))["status"] == "False"
    assert await harness.accepted() == revoked, "or a force push could take the revocation back"
    assert f"commit: {revoked}, policyDigest: sha256:" in ready["message"]
    await harness.until_reason("SourceNotAccepted", sync="site")
    await harness.set_config_map("a", "by hand")
    await harness.request("site")
    assert await harness.config_map("a") == "by hand", "no effect, not even a repair"
    await harness.reborn()
    await harness.request("site")
    assert await harness.config_map("a") == "by hand", "a new process remembers"
    harness.repo.git("reset", "--quiet", "--hard", signed)
    harness.poke()
    await harness.until_reason("HistoryRewritten")
    await harness.request("site")
    assert await harness.config_map("a") == "by hand", "nor does a branch without the revocation bring effects back"
    harness.repo.git("reset", "--quiet", "--hard", revoked)

    harness.root = revoked
    await harness.source()
    await harness.until_applied(revoked)

    async def repaired() -> bool:
        return bool(await harness.config_map("a") == "1")

    await until(repaired, what="effects begin again under the new root")


async def test_X01_a_new_root_inside_the_history_is_recorded_once_the_range_is_verified_again(
    harness: RunningControllers,
) -> None:
    middle = harness.commit({"site/config/a.yaml": config_map("a")}, by=AUTHOR)
    tip = harness.push({"site/b.yaml": config_map("b")})
    await harness.until_applied(tip)
    harness.root = middle
    await harness.source()

    async def recorded() -> bool:
        return bool((await harness.source_status())["accepted"]["root"] == middle)

    await until(recorded, what="the new root is recorded")
    assert await harness.accepted() == tip


async def test_X01_another_version_of_the_rules_verifies_what_was_accepted_again(
    harness: RunningControllers, monkeypatch: pytest.MonkeyPatch
) -> None:
    tip = harness.push({"site/config/a.yaml": config_map("a")}, by=AUTHOR)
    await harness.until_applied(tip)
    for module in ("gitops_ctl.trust.chain", "gitops_ctl.git.source.acceptance", "gitops_ctl.git.source.reconciler"):
        monkeypatch.setattr(f"{module}.VERIFIER_VERSION", "another")
    harness.poke()

    async def recorded() -> bool:
        return bool((await harness.source_status())["accepted"]["verifierVersion"] == "another")

    await until(recorded, what="the version is recorded")
    assert await harness.accepted() == tip


@pytest.mark.parametrize(
    ("tagged", "signed", "reason"),
    [
        (PLATFORM, True, "Succeeded"),
        (PLATFORM, False, "Unsigned"),
        ("", True, "Unsigned"),
        ("", False, "Unsigned"),
        ("lightweight", True, "Unsigned"),
    ],
    ids=["both signed", "the tag alone", "the commit alone", "neither", "a lightweight tag on a signed commit"],
)
async def test_X03_a_tag_and_its_commit_have_a_stated_verdict_together(
    harness: RunningControllers, tagged: str, signed: bool, reason: str
) -> None:
    commit = harness.commit({"site/base.yaml": config_map("base", "tagged")}, signed=signed)
    signer = harness.keys.get(tagged)
    author = f"{PLATFORM} <{PLATFORM}@example.net>"
    tag = harness.repo.tag("v1", signer=signer, annotated=tagged != "lightweight", author=author)
    await harness.source(ref={"tag": "v1"})
    ready = await harness.until_reason(reason) if reason != "Succeeded" else await _until_tag(harness, tag)
    if reason == "Succeeded":
        await harness.until_applied(commit)
    assert await harness.config_map("base") == ("tagged" if reason == "Succeeded" else "1")
    if reason == "Succeeded":
        assert f"tag object {tag}" in ready["message"]
    else:
        evaluated = commit if tagged in (PLATFORM, "lightweight") else tag
        assert (await harness.source_status())["rejected"]["commit"] == evaluated
        assert evaluated in ready["message"]


async def _until_tag(harness: RunningControllers, tag: str) -> Any:
    async def there() -> bool:
        return bool((await harness.source_status()).get("accepted", {}).get("tag") == tag)

    await until(there, what="the tag is accepted")
    return await harness.condition()


async def test_a_verdict_on_a_tag_ends_when_the_source_follows_another_name(harness: RunningControllers) -> None:
    harness.commit({"site/base.yaml": config_map("base", "tagged")})
    tag = harness.repo.tag("candidate", signer=harness.keys[PLATFORM], author=f"{PLATFORM} <{PLATFORM}@example.net>")
    harness.repo.point("refs/tags/production", tag)
    await harness.source(ref={"tag": "candidate"})
    await _until_tag(harness, tag)
    await harness.source(ref={"tag": "missing"})
    await harness.until_reason("RefNotFound")
    conditions = (await harness.source_status())["conditions"]
    assert "Verified" not in {condition["type"] for condition in conditions}
    await harness.source(ref={"tag": "production"})
    await harness.until_reason("MalformedObject")


async def test_X08_a_tag_that_is_signed_again_by_a_stranger_is_rejected_although_its_commit_is_the_same(
    harness: RunningControllers, tmp_path: Any
) -> None:
    commit = harness.commit({"site/base.yaml": config_map("base", "tagged")})
    author = f"{PLATFORM} <{PLATFORM}@example.net>"
    tag = harness.repo.tag("v1", signer=harness.keys[PLATFORM], author=author)
    await harness.source(ref={"tag": "v1"})
    await _until_tag(harness, tag)
    await harness.until_applied(commit)
    stranger = SshKey.generate(tmp_path, name="stranger")
    again = harness.repo.tag("v1", signer=stranger, author=author)
    harness.poke()
    ready = await harness.until_reason("UnknownSigner")
    assert stranger.fingerprint in ready["message"]
    status = await harness.source_status()
    assert status["rejected"]["commit"] == again
    assert (status["accepted"]["revision"], status["accepted"]["tag"]) == (commit, tag)


async def test_G06_a_moved_tag_names_the_old_and_the_new_object(harness: RunningControllers) -> None:
    author = f"{PLATFORM} <{PLATFORM}@example.net>"
    harness.commit({"site/base.yaml": config_map("base", "tagged")})
    old = harness.repo.tag("v1", signer=harness.keys[PLATFORM], author=author)
    await harness.source(ref={"tag": "v1"})
    await _until_tag(harness, old)
    commit = harness.commit({"site/base.yaml": config_map("base", "moved")})
    new = harness.repo.tag("v1", signer=harness.keys[PLATFORM], author=author)
    harness.poke()
    await _until_tag(harness, new)
    await harness.until_applied(commit)
    assert old != new


async def test_X15_the_message_names_repository_commit_key_and_rule_of_the_right_source(
    harness: RunningControllers,
) -> None:
    commit = harness.push({"site/base.yaml": config_map("base", "mine")}, by=AUTHOR)
    ready = await harness.until_reason("PathNotAuthorised")
    for part in (
        harness.repo.url,
        "refs/heads/main",
        commit,
        harness.keys[AUTHOR].fingerprint,
        "site/base.yaml",
        AUTHOR,
    ):
        assert part in ready["message"], part
    rejected = (await harness.source_status())["rejected"]
    assert rejected["rule"]
    assert rejected["rule"] in ready["message"]


@pytest.mark.parametrize(("ahead_s", "reason"), [(300, "Succeeded"), (900, "SignatureInFuture")])
async def test_H16_a_signature_from_the_future_waits_and_clears_without_a_commit(
    harness: RunningControllers, ahead_s: int, reason: str
) -> None:
    with GpgHome() as home:
        key = await asyncio.to_thread(GpgKey.generate, home, name=PLATFORM)
        line = " ".join(harness.keys[PLATFORM].public.split()[:2])
        certificate = json.dumps({"openpgp": {"fingerprint": key.fingerprint, "certificate": key.public}})
        policy = policy_text(harness.keys).replace(f'[{{ssh: "{line}"}}]', f'[{{ssh: "{line}"}}, {certificate}]')
        await harness.until_accepted(harness.push({POLICY_PATH: policy}, by=ADMIN))
        clock = ShiftedClock(wall_s=-ahead_s)
        await harness.reborn(clock)
        author = f"{PLATFORM} <{PLATFORM}@example.net>"
        commit = harness.repo.commit({"site/base.yaml": config_map("base", "2")}, author=author, signer=key)
        harness.poke()
        if reason != "Succeeded":
            await harness.until_reason(reason)
            assert (await harness.condition("Verified"))["status"] == "Unknown"
            assert await harness.config_map("base") == "1"
            clock.wall_s = 0
            harness.poke()
        await harness.until_applied(commit)
