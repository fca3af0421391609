"""A team that works by pull request: lab switches, the local system, a project on real Gitea, and a clone each.

Only users' commands set it up, and the project has Gitea's default settings.

    with start_team(gitea, tmp_path) as team:
        team.set_up({})
        team.junior.edit("data/global.nac.yaml", "users", "staff")
        number = team.open_pull(team.junior, team.junior.enter("gitops-ctl commit --yes"))
        team.approve(team.peer, number)
        merge = team.merge(team.junior, number)
"""

import re
import secrets
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import unquote

from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.lab.devices.example import EXAMPLE_PASSWORD
from gitops_ctl.server.forge.gitea import BOT, OWNER
from gitops_ctl.server.state import SystemDirectory
from tests.support.cli.terminal import YES, Terminal, open_terminal
from tests.support.cluster.site import open_empty_site
from tests.support.git.forge.gitea import GiteaHandle, GiteaRepo
from tests.support.waiting import block_until

_METHOD_SETTINGS = {
    "merge": "allow_merge_commits",
    "squash": "allow_squash_merge",
    "rebase": "allow_rebase",
    "rebase-merge": "allow_rebase_explicit",
    "fast-forward-only": "allow_fast_forward_only_merge",
}


@dataclass
class Member:
    """One person's workstation. `name` is theirs in the trust policy, and `login` at the forge."""

    name: str
    login: str
    home: Path
    terminal: Terminal

    @property
    def checkout(self) -> Path:
        return self.terminal.directory

    @property
    def public_key(self) -> Path:
        return self.home / "key.pub"

    def enter(self, line: str, *, code: int | None = 0) -> str:
        return self.terminal.enter(line, code=code)

    def edit(self, path: str, old: str, new: str) -> None:
        file = self.checkout / path
        assert old in file.read_text()
        file.write_text(file.read_text().replace(old, new, 1))


class PullTeam:
    """After `set_up`, `lead` and `peer` have every role, and `junior` is an author. Only `lead` has the controller."""

    def __init__(self, gitea: GiteaHandle, directory: Path, programs: Path | None = None) -> None:
        self.repo = GiteaRepo(gitea, OWNER, f"network-{secrets.token_hex(4)}")
        self.token = gitea.limited_token(BOT, "write:repository", "write:issue", "read:user")
        self.lead = self._create_member(directory / "lead", OWNER, programs)
        self.peer = self._create_member(directory / "peer", "change-approver", programs)
        self.junior = self._create_member(directory / "junior", "network-author", programs)
        self.state = self.lead.home / ".local/state/gitops-ctl"
        self.kubeconfig = self.state / "local/admin.kubeconfig"

        assert gitea.call("POST", "/user/repos", {"name": self.repo.name, "private": True}).status == 201
        for login in (BOT, self.peer.login, self.junior.login):
            self.call(self.lead, "PUT", f"/collaborators/{login}", {"permission": "write"})

    def _create_member(self, home: Path, login: str, programs: Path | None) -> Member:
        gitea = self.repo.server
        terminal = open_terminal(home, programs=programs, answers={**YES, "Token of .*: ": self.token})
        terminal.environment[PASSWORD_VARIABLE] = EXAMPLE_PASSWORD
        terminal.enter("ssh-keygen -q -t ed25519 -N '' -f ~/key")
        (home / ".gitconfig").write_text(
            f"[user]\nname = {home.name}\nemail = {login}@example.net\nsigningKey = {home}/key.pub\n"
            "[gpg]\nformat = ssh\n[commit]\ngpgSign = true\n"
            f'[http "{gitea.url}"]\nsslCAInfo = {gitea.ca_file}\nextraHeader = Authorization: {gitea.login_of(login)}\n'
            f"sslCAPath = {gitea.ca_file.parent}\n"  # or else Git reads all of the system's CAs
        )
        return Member(home.name, login, home, terminal)

    def start_switches(self, names: Sequence[str]) -> None:
        """Start the example lab, and list these switches in the lead's `~/switches.csv`."""
        self.lead.enter("gitops-ctl lab start --example")
        rows = (self.state / "lab/example/switches.csv").read_text().splitlines(keepends=True)
        (self.lead.home / "switches.csv").write_text(
            "".join(row for row in rows if row.split(",")[0] in ("name", *names))
        )

    def set_up(self, files: Mapping[str, str]) -> None:
        """Onboard the switches, enforce them with these further files, turn review on, and then connect the forge."""
        lead = self.lead
        lead.enter("gitops-ctl onboard --csv ~/switches.csv --yes")
        for path, text in files.items():
            (lead.checkout / path).write_text(text)
        lead.enter(f"gitops-ctl trust add-person junior --role author --key {self.junior.public_key}", code=2)
        lead.enter("gitops-ctl commit --enforce --yes")
        lead.enter(f"gitops-ctl review on peer --key {self.peer.public_key} --yes")
        lead.enter("gitops-ctl follow HEAD~2..HEAD")

        accounts = f"--account {lead.login} --account peer={self.peer.login} --account junior={self.junior.login}"
        access = f"{self.repo.clone_url} --ca-file {self.repo.server.ca_file}"
        lead.enter(f"gitops-ctl forge connect {access} {accounts} --allow-squash --yes")
        for member in (self.peer, self.junior):
            member.enter(f"git clone --quiet {self.repo.clone_url} .")

        # The forge's key is not trusted before this approval.
        self.peer.enter("gitops-ctl review approve connect-the-forge --yes")
        lead.enter("gitops-ctl reconcile gsrc/main")

    def turn_completion_off(self) -> None:
        kubectl = SystemDirectory(self.kubeconfig.parent).state().kubectl
        patch = '{"spec": {"proposer": {"completePullRequests": false}}}'
        self.lead.enter(
            f"{kubectl} --kubeconfig {self.kubeconfig} -n network patch gsrc/main --type merge -p '{patch}'"
        )

    def offer_methods(self, *methods: str) -> None:
        """Allow exactly these merge methods."""
        settings = {setting: method in methods for method, setting in _METHOD_SETTINGS.items()}
        self.call(self.lead, "PATCH", "", {"has_pull_requests": True, "default_merge_style": methods[0], **settings})

    def protect_branch(self, **settings: object) -> None:
        """Allow only merge commits, each with an approval and a green check."""
        self.offer_methods("merge")
        approvals = {"required_approvals": 1, "dismiss_stale_approvals": True}
        checks = {"enable_status_check": True, "status_check_contexts": ["gitops-ctl/check"]}
        self.call(self.lead, "POST", "/branch_protections", {"rule_name": "main", **approvals, **checks, **settings})

    def call(self, member: Member, method: str, path: str, body: object = None) -> Any:
        response = self.repo.api(method, path, body, user=member.login)
        assert response.status < 300, response
        return response.body

    def open_pull(self, member: Member, shown: str) -> int:
        """Open the pull request whose link a command has shown, and return its number."""
        link = re.search(rf"{self.repo.project}/(?:pulls/new/|compare/main\.\.\.)(\S+)", shown)
        assert link, shown
        branch = unquote(link[1])
        return int(self.call(member, "POST", "/pulls", {"head": branch, "base": "main", "title": branch})["number"])

    def get_head(self, number: int) -> str:
        return str(self.call(self.lead, "GET", f"/pulls/{number}")["head"]["sha"])

    def approve(self, member: Member, number: int) -> None:
        self.call(member, "POST", f"/pulls/{number}/reviews", {"event": "APPROVED"})

    def merge(self, member: Member, number: int, method: str = "merge") -> str:
        """Press the merge button once Gitea offers it, and return the new commit."""
        path = f"/pulls/{number}"

        def press() -> int:
            # Gitea can leave a pull request in "checking" after a push, until somebody looks at it.
            self.call(member, "GET", path)
            return self.repo.api("POST", f"{path}/merge", {"Do": method}, user=member.login).status

        wait_for(press, 200)
        return str(self.call(member, "GET", path)["merge_commit_sha"])

    def get_status(self, commit: str, name: str) -> tuple[str, str]:
        """Return the state and description of a commit's `check` or `verdict`; empty if it has none."""
        statuses = self.call(self.lead, "GET", f"/commits/{commit}/status")["statuses"] or ()
        named = (item for item in statuses if item["context"] == f"gitops-ctl/{name}")
        return next(((item["status"], item["description"]) for item in named), ("", ""))

    def get_state(self, commit: str, name: str) -> str:
        return self.get_status(commit, name)[0]

    def show_switch(self, name: str) -> str:
        return self.lead.enter(f"gitops-ctl lab show {name}")


def wait_for(read: Callable[[], object], expected: object, *, timeout_s: float = 150) -> None:
    block_until(read, holds=lambda value: value == expected, timeout_s=timeout_s, what=f"the value is {expected!r}")


@contextmanager
def start_team(
    gitea: GiteaHandle,
    directory: Path,
    *,
    switches: Sequence[str] = ("access-1", "dist-1"),
    programs: Path | None = None,
) -> Iterator[PullTeam]:
    """Yield a team with running switches and an empty project. `programs` is as in `open_terminal`."""
    team = PullTeam(gitea, directory, programs)
    with open_empty_site(team.lead.terminal):
        team.start_switches(switches)
        yield team
