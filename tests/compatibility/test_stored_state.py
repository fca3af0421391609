"""State written by a release is read in full and never rewritten (see README.md)."""

import json
import shutil
from pathlib import Path
from typing import Any

import pytest
import yaml

from gitops_ctl.api.base import parse
from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.trust_policy import TrustPolicyDocument
from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.app.sharding import leases
from gitops_ctl.app.sharding.plan import get_shard
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.access.journal.store import ClaimJournal
from gitops_ctl.devices.model.ledger.codec import decode_ledger, encode_ledger
from gitops_ctl.git.source.restore import parse_acceptance
from gitops_ctl.kube.runtime.leader_election import LeaseTiming
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.sync.inventory.store import decode_entry, encode_entry
from gitops_ctl.trust.chain import Root
from gitops_ctl.trust.policy.parser import load_policy
from tests.compatibility.releases import FIXTURES, RELEASES, clone_repository, read_json
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.runner.cli import run_cli
from tests.support.trust.scenario import TrustScenario

STATE = FIXTURES / "0f9a7593" / "state"
LATER = FIXTURES / "1b339986"
MODELS = {model.__name__: model for model in ALL_KINDS}


def drop_new_empty_fields(value: Any, stored: Any) -> Any:
    """Return `value` without the fields that were added since the baseline and default to an empty value."""
    if isinstance(value, dict) and isinstance(stored, dict):
        keys = (key for key in value if key in stored or value[key] not in ("", [], {}))
        return {key: drop_new_empty_fields(value[key], stored.get(key)) for key in keys}
    if isinstance(value, list) and isinstance(stored, list):
        return [drop_new_empty_fields(*pair) for pair in zip(value, stored, strict=True)]
    return value


def snapshot_files(directory: Path) -> dict[str, tuple[bytes, int, int]]:
    """Return the content, inode and modification time of every file except the lock."""
    files = (path for path in directory.rglob("*") if path.is_file() and path.name != "lock")
    return {path.name: (path.read_bytes(), path.stat().st_ino, path.stat().st_mtime_ns) for path in files}


@pytest.mark.parametrize(
    "path", sorted(FIXTURES.glob("*/state/objects/*")), ids=lambda path: f"{path.parts[-4]} {path.stem}"
)
def test_custom_resource_round_trips(path: Path):
    stored = read_json(path)
    assert drop_new_empty_fields(parse(MODELS[stored["kind"]], stored).to_dict(), stored) == stored


def test_trust_policy_round_trips_and_keeps_its_digests():
    data = (STATE / "trust.yaml").read_bytes()
    stored = yaml.safe_load(data)
    assert parse(TrustPolicyDocument, stored).to_dict(minimal=True) == stored
    policy = load_policy(data)
    assert sorted(policy.people) == sorted(person["name"] for person in stored["people"])
    assert len(policy.rules) == len(stored["rules"])
    assert policy.digest == "sha256:576c949e344ecc39b287d9a7f0c402d166748d3fdac481babc97d51a743e6f7a"
    assert policy.key_set_digest == "sha256:2279ec651584f5699401c6fe5be9326b0846281ade92ac64ce48ed75cf1bd0ee"


def test_inventory_entries_round_trip():
    stored = read_json(STATE / "inventory.json")
    parse(MODELS["Inventory"], stored)
    entries = stored["spec"]["entries"]
    assert [encode_entry(decode_entry(entry)) for entry in entries] == entries


@pytest.mark.parametrize("indent", [None, 2], ids=["as stored", "reformatted"])
def test_ledger_is_encoded_to_the_same_bytes(indent: int | None):
    stored = (STATE / "ledger.json").read_text()
    # Reformatted text bypasses the fast decoder and goes through the strict one.
    source = stored if indent is None else json.dumps(json.loads(stored), indent=indent)
    assert encode_ledger(decode_ledger(source, json.loads(stored)["uid"])) == stored


def test_claim_journal_is_read_in_full_and_left_untouched(tmp_path: Path):
    directory = shutil.copytree(STATE / "journal", tmp_path / "journal")
    before = snapshot_files(directory)
    journal = ClaimJournal.open(directory, new_id="unused")
    claims = list(journal.claims.values())
    journal.close()
    assert journal.id == "00000000-0000-0000-0000-000000000001"
    assert [(claim.key.stage, claim.step.value, claim.sequence) for claim in claims] == [
        ("PrimaryInstall", "settled", 3),
        ("PrimaryActivation", "claimed", 5),
        ("InstallCommit", "intent", 6),
    ]
    assert snapshot_files(directory) == before

    replay = ClaimJournal.open(tmp_path / "replay", new_id=journal.id)
    for claim in claims:
        replay.record_intent(claim)
        if claim.step.value != "intent":
            replay.record_claim(claim.key)
        if claim.step.value == "settled":
            replay.record_settled(claim.key)
    replay.close()
    assert (tmp_path / "replay" / "claims.log").read_bytes() == before["claims.log"][0]


@pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)
def test_local_state_is_read_in_full_and_left_untouched(release: Path, tmp_path: Path):
    directory = shutil.copytree(release / "state" / "up", tmp_path / "up")
    before = snapshot_files(directory)
    system = SystemDirectory(directory)
    with system.lock():
        state = system.state()
    assert state is not None
    assert system.ports() == (6443, 2379, 2380)
    assert system.last_failure() == "etcd exited with status 1"
    assert snapshot_files(directory) == before

    system.write_state(state)
    assert read_json(directory / "system.json").items() >= read_json(release / "state" / "up" / "system.json").items()


@pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)
def test_purging_local_state_keeps_files_that_were_there_before(release: Path, tmp_path: Path):
    directory = shutil.copytree(release / "state" / "up", tmp_path / "up")
    SystemDirectory(directory).remove()
    assert [path.name for path in directory.iterdir()] == ["notes.txt"]


@pytest.mark.ci
@pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)
async def test_the_repository_is_valid_and_its_commits_keep_their_verdicts(release: Path, tmp_path: Path):
    checkout = clone_repository(release, tmp_path / "checkout")
    commands = (("check", "--no-cache"), ("verify", "commits"))
    codes = [(await run_cli(*words, cwd=checkout, kubeconfig=tmp_path / "missing")).code for words in commands]
    has_unauthorized_commit = release == STATE.parent
    assert codes == [0, int(has_unauthorized_commit)]


def test_a_recovery_is_verified_to_the_record_that_was_stored(tmp_path: Path):
    stored = parse_acceptance(parse(GitSource, read_json(LATER / "state" / "objects" / "GitSource.json")).status)
    assert stored is not None
    repository = RepoBuilder(clone_repository(LATER, tmp_path))
    verdict = TrustScenario(repository, Root(stored.root, stored.policy_digest)).verify()
    assert (verdict.accepted, verdict.key_set_digest) == (stored.revision, stored.key_set_digest)
    assert (verdict.recoveries, len(stored.recoveries)) == (stored.recoveries, 1)


def test_replicas_of_two_releases_agree_on_shards_and_leases():
    stored = read_json(LATER / "state" / "shards.json")
    count = stored["count"]
    sources = {NamespacedName(*name.split("/")): shard for name, shard in stored["sources"].items()}
    assert {source: get_shard(source, count=count) for source in sources} == sources
    assert leases.format_group_identity(count, LeaseTiming()) == stored["groupIdentity"]
    assert [leases.format_replica_lease(number) for number in range(count)] == stored["replicaLeases"]
    assert stored["fleetLease"] == leases.FLEET_LEASE
    shards = leases.parse_listing(stored["leases"], count=count).shards
    assert [leases.get_holder(shards[number]) for number in range(count)] == ["manager-a", "manager-b", ""]
    assert leases.parse_polls(shards[1]) == {source for source, shard in sources.items() if shard == 1} != set()
