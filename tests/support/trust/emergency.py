"""A repository with review on, the data of one switch, and a person on call."""

from dataclasses import dataclass, field
from datetime import timedelta
from pathlib import Path

import yaml

from gitops_ctl.trust.chain import RangeVerdict
from gitops_ctl.trust.verify.reviews import PullInspection, Review, ReviewEvidence
from tests.support.trust.scenario import NOW, POLICY_PATH, TrustScenario, person, ssh_line, usual_team

DATA = "network/data/access.nac.yaml"
CONFIG = "clusters/configs/access-1.yaml"
NAMES = ("adm", "ann", "bob", "eve")
ON_CALL = {"paths": ["**"], "verbs": ["emergency"], "roles": ["on-call"]}
MESSAGE = "Revert\n\nGitops-Emergency: the printers are down"


def build_policy(*rules, on_call=ON_CALL, **fields) -> str:
    """Return a policy in which everyone has every usual verb, and eve is on call. `rules` come first."""
    team = usual_team()
    verbs = ["edit", "delete", "enforce", "secret", "cli", "consent"]
    return team.policy(
        {"admin": ["adm"], "engineer": NAMES, "on-call": ["eve"]},
        rules=[
            {"paths": [POLICY_PATH], "verbs": ["trust"], "roles": ["admin"]},
            *rules,
            {"paths": ["**"], "verbs": verbs, "roles": ["engineer"]},
            {"verbs": ["merge"], "roles": ["engineer"]},
            *filter(None, [on_call]),
        ],
        people=[person(name, team[name], forgeAccounts=[name]) for name in NAMES],
        merges={"forgeKeys": [{"ssh": ssh_line(team["forge"])}], "allowSquash": True},
        proposers=[{"name": "robot", "keys": [{"ssh": ssh_line(team["robot"])}], "paths": ["clusters/**"]}],
        **{"requireReview": True, "allowBranchUpdates": True, **fields},
    )


def build_files(*vlans: int, inline=None, annotations=None, **spec) -> dict[str, str]:
    """Return the data and the resolved file of a switch whose ports have these VLANs."""
    ports = [
        {"type": "GigabitEthernet", "id": f"1/0/{number}", "switchport": {"access_vlan": vlan, "mode": "access"}}
        for number, vlan in enumerate(vlans, start=1)
    ]
    configuration = {**(inline or {}), "interfaces": {"ethernets": ports}}
    config = {
        "apiVersion": "config.cisco.vk/v1alpha1",
        "kind": "IOSXEConfig",
        "metadata": {"name": "access-1", "namespace": "campus", "annotations": {"note": "x", **(annotations or {})}},
        "spec": {
            "deviceRef": {"name": "access-1"},
            "driftPolicy": "revert",
            **spec,
            "source": {"inline": configuration},
        },
    }
    data = {"iosxe": {"devices": [{"name": "access-1", "configuration": configuration}]}}
    return {DATA: yaml.safe_dump(data, sort_keys=False), CONFIG: yaml.safe_dump(config, sort_keys=False)}


@dataclass
class Night:
    """A repository, and what its forge reports about each merge."""

    scenario: TrustScenario
    reviews: dict = field(default_factory=dict)

    @classmethod
    def begin(cls, path: Path, policy: str = "", files=None) -> Night:
        return cls(TrustScenario.begin(path / "repo", policy or build_policy(), files=files or build_files(10, 10)))

    @property
    def repo(self):
        return self.scenario.repo

    def land(self, files, *, author="ann", reviewer="bob", date=None, **options) -> str:
        """Merge a reviewed change, and let the manager accept it."""
        self.start_branch()
        self.repo.commit(files, signer=usual_team()[author], **options)
        merge = self.merge(reviewer, date=date)
        assert self.verify().verdict == "Accepted"
        return merge

    def start_branch(self) -> None:
        self.repo.git("switch", "--quiet", "-C", "work", "main")

    def merge(self, *reviewers: str, **options) -> str:
        """Let the forge merge the branch. Without reviewers, the forge is not asked about it."""
        head = self.repo.head("work")
        self.repo.switch("main")
        merge = self.repo.merge("work", signer=usual_team()["forge"], **options)
        if reviewers:
            self.report(merge, head, *reviewers)
        return merge

    def report(self, merge: str, head: str, *reviewers: str) -> None:
        reviews = tuple(Review(name, 0, head, True, NOW) for name in reviewers)
        self.reviews[merge] = ReviewEvidence(merge, head, reviews, 7, PullInspection())

    def revert(self, commit: str, files=None, *, signer="eve", message=MESSAGE, **options) -> str:
        """Revert a commit with Git on the current branch. `files` are written on top."""
        self.repo.git("revert", "-m", "1", "--no-commit", commit)
        return self.repo.commit(files, signer=usual_team()[signer], message=message, **options)

    def push(self, files, **options) -> str:
        """Commit files as an emergency."""
        return self.repo.commit(files, signer=usual_team()["eve"], message=MESSAGE, **options)

    def wait(self, **time: float) -> None:
        self.scenario.now += timedelta(**time)

    def verify(self, **members) -> RangeVerdict:
        return self.scenario.verify(reviews=self.reviews, **members)
