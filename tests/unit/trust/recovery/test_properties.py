"""Random histories with recoveries, compared with the same changes as ordinary commits."""

import random
from dataclasses import dataclass, field, replace

import pytest

from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.chain import RangeRequest, Root, VerdictCache
from gitops_ctl.trust.history_report import report_history
from tests.support.core.repository.repositories import START, RepoBuilder
from tests.support.trust.random_history import History
from tests.support.trust.recovery import recovery_message
from tests.support.trust.scenario import NOW, URL, TrustScenario
from tests.support.trust.software_keys import SoftKey

STEPS = 25


@dataclass
class Model:
    """Knows no recoveries: `plain` is a branch on which each accepted change is an ordinary commit."""

    history: History
    plain: TrustScenario
    accepted: str
    line: list[str] = field(default_factory=list)

    def write(self, tree: str, parent: str, *, key: SoftKey, message: str) -> str:
        stamp = f"ann <ann@example.net> {int(START.timestamp()) + len(self.line)} +0000"
        payload = f"tree {tree}\nparent {parent}\nauthor {stamp}\ncommitter {stamp}\n\n{message}"
        return self.history.repo.signed_object(payload.encode(), key)

    def push(self, tree: str, *, key: SoftKey, base: str = "") -> None:
        parent = self.line[-1]
        commit = self.write(tree, parent, key=key, message=recovery_message(base, parent) if base else "change\n")
        self.line.append(commit)
        if (base or parent) == self.accepted:
            same = self.write(tree, self.plain.accepted or self.history.root, key=key, message="plain\n")
            if self.plain.verify(same).accepted == same:
                self.accepted = commit


def run_history(repo: RepoBuilder, seed: int) -> int:
    """Check one history after every push, and return how many recoveries were accepted."""
    draw, keys = random.Random(seed), (SoftKey.ed25519(), SoftKey.ed25519())
    history = History(repo, draw, keys)
    history.begin()
    root = Root(history.root, digest_bytes(history.policy.encode()))
    model, running = Model(history, TrustScenario(repo, root), root.commit, [root.commit]), TrustScenario(repo, root)
    recovered = 0
    with ObjectStore.open(repo.git_dir) as store:
        for _ in range(STEPS):
            source = draw.choice((history.grow(model.line[-1]), model.line[-1], model.accepted, model.accepted))
            base = draw.choice(("", "", model.accepted, model.accepted, draw.choice(model.line)))
            model.push(store.links(source).tree, key=draw.choice((keys[0], *keys)), base=base)
            running = replace(running, cache=VerdictCache()) if draw.random() < 0.3 else running
            verdict = running.verify(model.line[-1])
            assert verdict.accepted == model.accepted
            recovered += len(verdict.recoveries)
        assert TrustScenario(repo, root).verify(model.line[-1]).accepted == model.accepted
        again = replace(running, cache=VerdictCache()).verify(model.accepted, accepted_verifier_version="6")
        assert (again.verdict, again.effects_allowed) == ("Accepted", True)
        request = RangeRequest(URL, "main", root, None, model.accepted, running.first_seen, NOW)
        assert not any(report.refused for report in report_history(store, request=request, cache=VerdictCache()))
    return recovered


@pytest.mark.slow
@pytest.mark.parametrize("count", [12, pytest.param(300, marks=pytest.mark.soak)])
def test_a_recovery_is_accepted_exactly_if_its_tree_would_be_on_the_last_accepted_commit(tmp_path, count) -> None:
    repo = RepoBuilder(tmp_path / "repo")
    assert sum(run_history(repo, seed) for seed in range(count)) >= count
