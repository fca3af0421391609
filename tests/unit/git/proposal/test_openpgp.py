"""OpenPGP signatures are nondeterministic, so such proposal commits are compared by payload."""

from pathlib import Path

import pygit2
import pysequoia
import pytest

from gitops_ctl.core.repository.commit_builder import PayloadSigner
from gitops_ctl.git.proposal.model import ProposalRecord
from gitops_ctl.trust.signatures.signing import load_signer
from tests.support.core.repository.keys import SshKey
from tests.support.git.proposal.harness import (
    ADD,
    REPLACE,
    VALUES,
    Crash,
    ProposalHarness,
    no_point,
    require_one_of_everything,
)
from tests.unit.git.proposal.test_crashes import crash_at, points_of

pytestmark = pytest.mark.slow


def openpgp() -> PayloadSigner:
    return load_signer({"openpgp": bytes(pysequoia.Tsk.generate("gitops-ctl <gitops-ctl@example.net>"))})


@pytest.fixture(scope="module", params=["openpgp", "ecdsa"])
def signer(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> PayloadSigner:
    if request.param == "openpgp":
        return openpgp()
    drawn = SshKey.generate(tmp_path_factory.mktemp("keys"), type="ecdsa", bits=256)
    return load_signer({"identity": drawn.path.read_bytes()})


def made(directory: Path, key: SshKey, signer: PayloadSigner) -> ProposalHarness:
    harness = ProposalHarness.make(directory, key=key)
    harness.signer = signer
    return harness


def stop_before_create(call: str, when: str) -> None:
    if (call, when) == ("create", "before"):
        raise Crash("before create")


@pytest.mark.ci
def test_the_same_payload_gives_two_signatures_that_are_both_known_as_ours(signer: PayloadSigner) -> None:
    first, second = signer.sign(b"payload"), signer.sign(b"payload")
    assert first != second
    assert not signer.is_deterministic
    assert signer.has_signed(b"payload", first)
    assert signer.has_signed(b"payload", second)
    assert not signer.has_signed(b"another", first)
    assert not openpgp().has_signed(b"payload", first)


async def test_one_signed_commit_in_one_pull_request_and_then_silence(
    tmp_path: Path, key: SshKey, signer: PayloadSigner
) -> None:
    harness = made(tmp_path, key, signer)
    assert (await harness.settle()).decision.reason == "Open"
    (pull,) = harness.forge.open()
    assert pull.head.sha == harness.status.head == harness.remote.head(harness.branch)
    signature, payload = pygit2.Repository(str(harness.remote.path)).get(pull.head.sha).gpg_signature
    assert signer.has_signed(payload, signature)
    harness.remote.commit({"README.md": "# moved on\n"})
    await harness.settle()
    assert len(harness.git.pushes) == 1
    harness.edits = (REPLACE, ADD)
    await harness.settle()
    assert len(harness.git.pushes) == 2
    assert harness.commits_of(harness.branch) == 1


async def test_a_crash_at_every_step_ends_with_one_pull_request_one_commit_and_one_push(
    tmp_path: Path, key: SshKey
) -> None:
    signer = openpgp()
    points = await points_of(made(tmp_path / "dry", key, signer))
    assert {call for call, _ in points} >= {"record", "push", "create"}
    for place in range(len(points)):
        harness = made(tmp_path / str(place), key, signer)
        await crash_at(harness, place)
        where = f"crash at {points[place]}"
        require_one_of_everything(harness, where)
        assert harness.status.number == 1, where


@pytest.mark.quick
async def test_without_any_memory_our_commit_is_known_by_what_it_holds_and_by_whose_signature_it_has(
    tmp_path: Path, key: SshKey, signer: PayloadSigner
) -> None:
    harness = made(tmp_path, key, signer)
    harness.watch(stop_before_create)
    with pytest.raises(Crash):
        await harness.run()
    harness.restart()
    harness.status = ProposalRecord()  # the API server was restored from before the push
    harness.watch(no_point)
    await harness.settle()
    assert len(harness.git.pushes) == 1
    assert harness.remote.branches() == [harness.branch, "main"]
    assert [pull.head.branch for pull in harness.forge.open()] == [harness.branch]


@pytest.mark.parametrize("what", ["signature", "tree", "none"])
async def test_the_same_commit_with_anothers_signature_or_another_tree_is_not_ours(
    tmp_path: Path, key: SshKey, what: str
) -> None:
    harness = made(tmp_path, key, openpgp())
    harness.watch(stop_before_create)
    with pytest.raises(Crash):
        await harness.run()
    theirs = harness.remote.head(harness.branch)
    if what == "signature":
        harness.signer = openpgp()  # the key was rotated, so the old key's commit is not recognized
    elif what == "tree":
        theirs = harness.remote.commit_on(harness.branch, {VALUES: "kubeProxyReplacement: maybe\n"})
    else:
        text = harness.remote.git("cat-file", "commit", theirs)
        head, _, rest = text.partition("gpgsig ")
        message = rest.partition("-----END PGP SIGNATURE-----")[2].lstrip("\n ")
        unsigned = tmp_path / "unsigned"
        unsigned.write_text(f"{head}\n{message}\n")
        theirs = harness.remote.git("hash-object", "-t", "commit", "-w", str(unsigned))
        harness.remote.git("update-ref", f"refs/heads/{harness.branch}", theirs)
    harness.restart()
    harness.status = ProposalRecord()
    harness.watch(no_point)
    await harness.settle()
    assert harness.remote.head(harness.branch) == theirs
    assert [pull.head.branch for pull in harness.forge.open()] == [f"{harness.branch}-2"]
