"""A repository with review on, whose merges a forge signs, and notes that any key can sign."""

import json
from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.core.repository.remote.fetch import NOTES_REF
from gitops_ctl.git.source.note_format import sign_record
from gitops_ctl.trust.signatures.signing import load_signer
from tests.support.git.source.checks import CheckHarness, build_forge_settings
from tests.support.trust.scenario import config_map, ssh_line, usual_team

MOMENT = "2026-03-01T09:00:00Z"


def build_settings(*proposers, **more):
    keys = [{"ssh": ssh_line(usual_team()[name])} for name in proposers or ("robot",)]
    proposer = {"name": "robot", "keys": keys, "paths": ["clusters/**"]}
    return {**build_forge_settings(review=True), "proposers": [proposer], **more}


def sign_as(name, entry):
    return sign_record(entry, load_signer({"identity": usual_team()[name].path.read_bytes()}))


@dataclass
class ReviewedRepository:
    """ann and bob may write and approve. `robot` is the proposer's key."""

    harness: CheckHarness
    pulls: int = 0

    @classmethod
    def make(cls, directory: Path, **settings):
        return cls(CheckHarness.make(directory, **build_settings(**settings)))

    @property
    def repo(self):
        return self.harness.scenario.repo

    def merge(self, files=None, *, author="ann", merger="forge", **more):
        """Merge one commit of `author`, and return the merge."""
        self.pulls += 1
        branch = f"topic-{self.pulls}"
        files = files or {"clusters/sw1.yaml": config_map("sw1", v=str(self.pulls))}
        self.harness.head(files, signer=usual_team()[author], at="main", branch=branch)
        return self.repo.merge(branch, signer=usual_team()[merger], **more)

    def build_entry(self, merge, *approvers, authors=("ann",), number=7):
        return {
            "merge": merge,
            "head": self.repo.head(f"{merge}^2"),
            "forge": "gitea",
            "number": number,
            "readAt": MOMENT,
            "reviewers": [{"person": name, "account": name, "at": MOMENT} for name in approvers],
            "inspection": {"openedBy": authors[0], "authors": list(authors)},
        }

    def record(self, merge, *approvers, key="robot", **more):
        self.put_note(merge, sign_as(key, self.build_entry(merge, *approvers, **more)))

    def put_note(self, merge, text):
        blob = self.repo.write_object("blob", text)
        self.repo.git("notes", f"--ref={NOTES_REF.name}", "add", "--force", "-C", blob, merge)


def read_records(repo, merge):
    """Return the content of each record of a merge's note, as Git shows it."""
    text = repo.git("notes", f"--ref={NOTES_REF.name}", "show", merge)
    return [json.JSONDecoder().raw_decode("{\n" + part)[0] for part in f"\n{text}".split("\n{\n")[1:]]
