"""The scripts of action.yml and of the GitLab job in docs/howto/review.md, with the variables that each forge sets."""

import re
import sys
from dataclasses import replace
from pathlib import Path

import pytest
import yaml

from tests.support.cli.terminal import open_terminal
from tests.support.core.repository.keys import SshKey
from tests.support.core.repository.repositories import RepoBuilder

pytestmark = [pytest.mark.e2e, pytest.mark.slow]

ROOT = Path(__file__).parents[2]
STEPS = {step["name"]: step for step in yaml.safe_load((ROOT / "action.yml").read_text())["runs"]["steps"]}
GITLAB_SECTION = (ROOT / "docs/howto/review.md").read_text().split("### GitLab CI\n")[1]
GITLAB_JOB = yaml.safe_load(re.findall(r"```yaml\n(.*?)```", GITLAB_SECTION, re.DOTALL)[0])
CONFIG_MAP = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, namespace: b}\n"


class Project:
    """A repository whose main branch has moved on since the branch `change` started."""

    def __init__(self, directory):
        self.directory = directory
        self.repo = RepoBuilder(directory / "a checkout")
        self.key = SshKey.generate(directory)
        self.terminal = open_terminal(directory, self.repo.path.name)

    def start(self):
        for name, value in (("gpg.format", "ssh"), ("user.signingkey", str(self.key.path))):
            self.repo.git("config", name, value)
        self.repo.git("config", "user.email", "network-author@example.net")
        self.terminal.run("trust", "init")
        self.fork_point = self.repo.commit(signer=self.key)
        self.main = self.repo.commit({"README.md": "text"}, signer=self.key)
        self.repo.point("refs/remotes/origin/main", self.main)
        self.repo.branch("change", at=self.fork_point)
        self.repo.switch("change")
        (self.directory / "gitops-ctl").symlink_to(sys.prefix)

    def run(self, script, cwd, **variables):
        terminal = replace(self.terminal, directory=cwd)
        variables["RUNNER_TEMP"] = str(self.directory)
        return terminal.execute("bash", "-eo", "pipefail", "-c", script, code=None, environment=variables)

    def run_step(self, name, **variables):
        defaults = dict.fromkeys(STEPS[name]["env"], "") | {"CHECKOUT": self.repo.path.name}
        assert variables.keys() <= defaults.keys()
        return self.run(STEPS[name]["run"], self.directory, **defaults | variables)


@pytest.fixture
def project(tmp_path):
    result = Project(tmp_path)
    result.start()
    return result


def test_the_action_installs_with_the_uv_of_the_lock_file_and_expands_no_input_in_a_script():
    (version,) = re.findall(r"^UV_VERSION=(\S+)$", (ROOT / "tools/setup.sh").read_text(), re.MULTILINE)
    assert f" uv=={version}\n" in STEPS["Install"]["run"]
    assert not [name for name, step in STEPS.items() if "${{" in step["run"]]


def test_the_action_annotates_an_invalid_document(project):
    project.repo.commit({"a.yaml": CONFIG_MAP}, signer=project.key)
    assert project.run_step("Check", STRICT="false").code == 0
    project.repo.commit({"a.yaml": CONFIG_MAP + "dta: {}\n"}, signer=project.key)
    result = project.run_step("Check", STRICT="true")
    assert result.code == 1
    assert re.search(r"^::error file=.*a\.yaml,line=4", result.out, re.MULTILINE)


@pytest.mark.parametrize("is_new_branch", [False, True])
def test_the_action_verifies_the_commits_of_the_branch(project, is_new_branch):
    variables = {"BASE": "0" * 40 if is_new_branch else project.main, "DEFAULT_BRANCH": "main"}
    signed = project.repo.commit({"a.yaml": CONFIG_MAP}, signer=project.key)
    unsigned = project.repo.commit(delete=["a.yaml"])
    accepted = project.run_step("Verify", TIP=signed, ROOT=project.fork_point, **variables)
    rejected = project.run_step("Verify", TIP=unsigned, **variables)
    assert (accepted.code, rejected.code) == (0, 1), accepted.err
    assert signed[:7] in accepted.out
    assert unsigned[:7] in rejected.out


def test_the_gitlab_job_fails_on_an_unsigned_commit(project):
    script = "\n".join(GITLAB_JOB["gitops-ctl"]["script"])
    variables = {"CI_PROJECT_DIR": str(project.repo.path), "CI_MERGE_REQUEST_DIFF_BASE_SHA": project.fork_point}
    commits = [project.repo.commit({"a.yaml": CONFIG_MAP}, signer=project.key), project.repo.commit({"b.md": ""})]
    results = [project.run(script, project.repo.path, CI_COMMIT_SHA=commit, **variables) for commit in commits]
    assert [result.code for result in results] == [0, 1], results[0].err
    assert commits[1][:7] in results[1].out


@pytest.mark.parametrize("before", ["0" * 40, "1" * 40], ids=["first push", "force push"])
def test_the_action_verifies_the_whole_default_branch_if_its_earlier_tip_is_unknown(project, before):
    signed = project.repo.commit({"a.yaml": CONFIG_MAP}, signer=project.key)
    unsigned = project.repo.commit(delete=["a.yaml"])
    for tip, code in ((signed, 0), (unsigned, 1)):
        project.repo.point("refs/remotes/origin/main", tip)
        result = project.run_step("Verify", BASE=before, TIP=tip, DEFAULT_BRANCH="main", REF="refs/heads/main")
        assert result.code == code, result.err
        assert tip[:7] in result.out
