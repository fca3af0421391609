"""A repository with an accepted base and pull request heads, for tests of pull request checks."""

import subprocess
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from gitops_ctl.core.repository.commit_builder import create_alternate_repository
from gitops_ctl.git.source.checks.model import PullCheckRequest
from tests.support.core.repository.repositories import Signer
from tests.support.trust.scenario import (
    NOW,
    POLICY_PATH,
    URL,
    Team,
    TrustScenario,
    config_map,
    person,
    ssh_line,
    usual_team,
)

MACHINE: Mapping[str, Any] = {
    "apiVersion": "ichor.maesh.dev/v1alpha1",
    "kind": "TalosMachine",
    "metadata": {"name": "site-1-cp-1", "namespace": "demo"},
    "spec": {"clusterRef": {"name": "site-1"}, "address": "192.0.2.11", "role": "controlplane"},
}


_KINDS = {"040000": "tree", "160000": "commit"}


def build_forge_settings(*, review: bool = False, **merges: object) -> dict[str, Any]:
    """The members of a policy that trusts the forge's key. With `review`, bob is a second author."""
    team = usual_team()
    settings: dict[str, Any] = {"merges": {"forgeKeys": [{"ssh": ssh_line(team["forge"])}], **merges}}
    if review:
        settings["requireReview"] = True
        settings["people"] = [person(name, team[name], forgeAccounts=[name]) for name in ("ann", "bob", "eve", "adm")]
        settings["roles"] = {"author": ["ann", "bob"], "approver": ["bob"], "admin": ["adm", "bob"]}
    return settings


@dataclass
class CheckHarness:
    """A repository history, in which `base` is the accepted commit."""

    directory: Path
    team: Team
    scenario: TrustScenario
    base: str
    orders: int = 0

    @classmethod
    def make(cls, directory: Path, **policy: Any) -> CheckHarness:
        team = usual_team()
        files = {"clusters/a.yaml": config_map("a", v="1"), "clusters/b.yaml": config_map("b", v="1")}
        scenario = TrustScenario.begin(directory / "repo", team.policy(**policy), files=files)
        return cls(directory, team, scenario, scenario.repo.head("main"))

    def head(
        self,
        files: Mapping[str, str | bytes] | None = None,
        *,
        signer: Signer | None = None,
        delete: tuple[str, ...] = (),
        at: str = "",
        branch: str = "topic",
    ) -> str:
        """A commit on a branch of its own that starts at the base."""
        repo = self.scenario.repo
        repo.branch(branch, at=at or self.base)
        commit = repo.commit(files, delete=delete, signer=signer, message="change")
        repo.switch("main")
        return commit

    def accept(self, files: Mapping[str, str], *, by: str = "ann") -> str:
        """The base moves on."""
        self.scenario.repo.switch("main")
        self.base = self.scenario.repo.commit(files, signer=self.team[by], message="base")
        return self.base

    def order(self, head: str, **members: Any) -> PullCheckRequest:
        """The order to check it, with a repository of its own."""
        self.orders += 1
        repository = create_alternate_repository(
            self.directory / f"order-{self.orders}.git", origin=self.scenario.repo.git_dir
        )
        least = PullCheckRequest(
            repository=str(repository),
            base=self.base,
            head=head,
            url=URL,
            ref="refs/heads/main",
            root=self.scenario.root.commit,
            root_digest=self.scenario.root.policy_digest,
            policy_path=POLICY_PATH,
            source=("demo", "network"),
            first_seen=((self.base, NOW),),
            now=NOW,
            entries=200_000,
            depth=64,
            is_fork=False,
        )
        return replace(least, **members)

    def write_head(self, *entries: tuple[str, str, str]) -> str:
        """An unsigned commit on the base whose tree has these (mode, id, name) entries beside the base's; made by plumbing."""
        repo = self.scenario.repo
        listed = repo.git("ls-tree", self.base).splitlines()
        lines = [
            *listed,
            *(f"{mode} {_KINDS.get(mode, 'blob')} {oid}\t{name}" for mode, oid, name in entries),
        ]
        obj = self.plumb("mktree", data="\n".join(lines) + "\n")
        return repo.git("commit-tree", obj, "-p", self.base, "-m", "hostile").strip()

    def plumb(self, *arguments: str, data: str) -> str:
        done = subprocess.run(
            ["git", *arguments], cwd=self.scenario.repo.git_dir, input=data, text=True, capture_output=True, check=True
        )
        return done.stdout.strip()
