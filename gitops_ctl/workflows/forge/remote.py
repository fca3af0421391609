"""Make a forge the remote of the user's checkout, and push the followed branch with the user's own access."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import count
from pathlib import Path
from typing import Final, Self
from urllib.parse import urlsplit

from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.git.forge.address import ForgeAddress
from gitops_ctl.trust.checkout import Checkout

_ORIGIN: Final = "origin"


@dataclass(frozen=True, slots=True)
class RemoteUpdate:
    """The changes to the remotes of one checkout.

    Attributes:
        known: the remote that already leads to the project, by HTTPS or SSH; empty if `origin` is to be added.
        former: the new name of an `origin` that leads elsewhere.
        url: the project's HTTPS URL. It is spelled as in `known`, since `onboard` compares the two.
    """

    directory: Path
    url: str
    known: str
    former: str
    ca_file: Path | None

    @classmethod
    def plan(cls, checkout: Checkout, address: ForgeAddress, *, ca_file: Path | None) -> Self:
        remotes = {str(remote.name): remote.url or "" for remote in checkout.repository.remotes}
        host = re.escape(urlsplit(address.web_url).hostname or "")
        by_ssh = rf"(ssh://)?[^@/]+@{host}(:\d+)?[:/]{re.escape(address.project)}(\.git)?"
        for name, url in remotes.items():
            if address.clone_url in (url, f"{url}.git"):
                return cls(checkout.path, url, name, "", ca_file)
            if re.fullmatch(by_ssh, url, re.IGNORECASE):
                return cls(checkout.path, address.clone_url, name, "", None)

        free = next(name for number in count(1) if (name := f"former-{number}") not in remotes)
        return cls(checkout.path, address.clone_url, "", free if _ORIGIN in remotes else "", ca_file)

    def describe(self) -> Iterator[str]:
        if self.former:
            yield f"rename the remote origin to {self.former}; colleagues run `git remote set-url origin {self.url}`"
        if not self.known:
            yield f"add {self.url} as the remote origin"
        if self.ca_file:
            yield f"have Git in this checkout check that remote with {self.ca_file}"

    def push(self, branch: str) -> None:
        """Push the branch, and only then change the remotes, so that a failed push leaves the former one in use."""
        if self.ca_file:
            self._run("config", "--local", f"http.{self.url}.sslCAInfo", str(self.ca_file.absolute()))

        ref = f"refs/heads/{branch}"
        hint = f"this push uses your own Git login, which must be allowed to push to {branch}; then run this again"
        self._run("push", "--quiet", "--", self.known or self.url, f"{ref}:{ref}", hint=hint)

        name = self.known or _ORIGIN
        if self.former:
            self._run("remote", "rename", _ORIGIN, self.former)
        if not self.known:
            self._run("remote", "add", "--", name, self.url)
        self._run("update-ref", f"refs/remotes/{name}/{branch}", ref)
        self._run("remote", "set-head", name, branch)
        self._run("branch", "--quiet", f"--set-upstream-to={name}/{branch}", branch)

    def _run(self, *arguments: str, hint: str = "") -> None:
        run_git(*arguments, directory=self.directory, hint=hint)
