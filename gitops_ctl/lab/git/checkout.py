"""A Git checkout with signing keys, from which the demos commit and push.

Each person gets a temporary SSH key. Commits are signed in this process, as `git commit -S` would sign them, so
ssh-keygen is not required. The user's Git configuration is neither read nor changed.
"""

import shlex
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.core.sandbox.interpreter import build_python_argv
from gitops_ctl.lab.git.server import GitLogin, build_git_environment, find_git
from gitops_ctl.server.certificates import write_ssh_key
from gitops_ctl.trust.signatures.signing import load_signer


@dataclass(frozen=True, slots=True)
class DemoSigner:
    """A person who signs a demo's commits, with the path of their private SSH key."""

    name: str
    key: Path

    @property
    def email(self) -> str:
        return f"{self.name}@example.net"

    @property
    def public_key(self) -> str:
        """The key as `<type> <base64>`, the form that the trust policy uses."""
        return " ".join(self.key.with_suffix(".pub").read_text(encoding="utf-8").split()[:2])


@dataclass(slots=True)
class DemoCheckout:
    """A demo's Git checkout, with an SSH signing key for each person who commits in it.

    Creating it deletes the checkout and the keys of an earlier run.

    Args:
        directory: parent directory of the keys and the checkout.
        ca_file: CA certificate of the Git server.
        login: credentials for the Git server.
    """

    directory: Path
    ca_file: Path
    login: GitLogin
    _people: dict[str, DemoSigner] = field(default_factory=dict)

    def __post_init__(self) -> None:
        # Remove the history of an earlier run that was killed. Its keys are replaced on their first use.
        shutil.rmtree(self.checkout, ignore_errors=True)

    @property
    def checkout(self) -> Path:
        return self.directory / "checkout"

    def person(self, name: str) -> DemoSigner:
        """Return the person with this name, generating a key on first use."""
        if name not in self._people:
            key = self.directory / "keys" / name
            write_ssh_key(key)
            self._people[name] = DemoSigner(name, key)
        return self._people[name]

    def start(self, url: str) -> None:
        """Initialize the checkout with the branch `main` and the remote `origin`."""
        self.checkout.mkdir(parents=True)
        self.run("init", "--quiet", "--initial-branch=main")
        self.run("remote", "add", "origin", url)

    def commit(self, message: str, *, author: str, paths: Sequence[str] = (".",)) -> str:
        """Commit the changes under `paths`, signed by `author`, and return the commit id."""
        self.run("add", "--all", "--", *paths)
        return self.run_signed("commit", "--quiet", "-m", message, author=author)

    def run_signed(self, *arguments: str, author: str) -> str:
        """Run a git command that creates one commit, replace it with a signed one, and return its id."""
        self.run(*arguments, author=author)
        payload = self.run("cat-file", "commit", "HEAD")
        signer = load_signer({"identity": self.person(author).key.read_bytes()})
        signature = signer.sign(payload.encode()).decode().rstrip("\n").replace("\n", "\n ")
        signed = self.checkout / ".git" / "SIGNED_COMMIT"
        signed.write_text(payload.replace("\n\n", f"\ngpgsig {signature}\n\n", 1), encoding="utf-8")
        commit = self.run("hash-object", "-t", "commit", "-w", str(signed)).strip()
        self.run("update-ref", "HEAD", commit)
        return commit

    def push(self, *, force: bool = False) -> None:
        """Push `main`. `force` is needed to withdraw a rejected commit."""
        self.run("push", "--quiet", *(["--force"] if force else []), "origin", "main")

    def run(self, *arguments: str, author: str = "") -> str:
        """Run git in the checkout as `author` and return its output.

        Raises:
            TerminalError: git failed. The message contains its output.
        """
        settings = self._build_settings(author)
        options = [part for name, value in settings.items() for part in ("-c", f"{name}={value}")]
        return self._run_process([find_git(), *options, *arguments], cwd=self.checkout)

    def configure_author(self, author: str) -> None:
        """Set the checkout up as `author` would, so that `gitops-ctl commit` can sign and push in it."""
        program = self.directory / "sign"
        program.write_text(f'#!/bin/sh\nexec {shlex.join(build_python_argv("gitops_ctl.lab.git.sign"))} "$@"\n')
        program.chmod(0o700)
        for name, value in (self._build_settings(author) | {"gpg.ssh.program": str(program)}).items():
            self.run("config", name, value)

    def _build_settings(self, author: str) -> dict[str, str]:
        settings = {"http.sslCAInfo": str(self.ca_file), "credential.helper": self._build_credential_helper()}
        if author:
            person = self.person(author)
            settings |= {
                "user.name": person.name,
                "user.email": person.email,
                "user.signingKey": str(person.key),
                "gpg.format": "ssh",
            }
        return settings

    def run_cli(self, *arguments: str) -> tuple[int, str]:
        """Run `gitops-ctl` in the checkout and return its exit code and output, with the checkout's path as `.`."""
        argv = build_python_argv("gitops_ctl", *arguments)
        environment: Mapping[str, str] = build_git_environment(self.directory)
        done = subprocess.run(argv, cwd=self.checkout, env=environment, capture_output=True, text=True, check=False)
        return done.returncode, (done.stdout + done.stderr).replace(str(self.checkout), ".")

    def _build_credential_helper(self) -> str:
        return f"!f() {{ echo username={self.login.user}; echo password={self.login.password}; }}; f"

    def _run_process(self, argv: Sequence[str], *, cwd: Path | None = None) -> str:
        environment: Mapping[str, str] = build_git_environment(self.directory)
        done = subprocess.run(
            argv, cwd=cwd or self.directory, env=environment, capture_output=True, text=True, check=False
        )
        if done.returncode != 0:
            what = f"{Path(argv[0]).name} failed: {done.stderr.strip() or done.stdout.strip()}"
            raise TerminalError(what, code=ErrorCode.LOCAL_SYSTEM, subject=str(cwd or self.directory))
        return done.stdout


def run_kubectl(program: Path, *arguments: str, kubeconfig: Path) -> str:
    """Run kubectl and return its output.

    Raises:
        TerminalError: kubectl failed. The message contains its output.
    """
    # Keep the cache next to the kubeconfig, so that nothing is left in the home directory.
    cache = kubeconfig.with_name("kubectl-cache")
    argv = [str(program), f"--kubeconfig={kubeconfig}", f"--cache-dir={cache}", *arguments]
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise TerminalError(f"kubectl failed: {done.stderr.strip()}", code=ErrorCode.LOCAL_SYSTEM)
    return done.stdout
