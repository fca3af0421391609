"""Suggested next steps for a user, each with the command to run.

A user pastes these commands into a shell. So they are built from single values and quoted here, and never copied out of
a status message, which can repeat text from Git or from a device.
"""

import shlex
from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import takewhile
from typing import Final, Self

FILE: Final = "FILE"
"""Stands for the file that declares the object, until `with_file` names it."""


@dataclass(frozen=True, slots=True)
class NextStep:
    """One thing that a person can do.

    Attributes:
        text: a sentence that ends with a colon, if a command follows.
        words: the command, if there is one.
        uses_cluster: the command takes `--kubeconfig` and `--context`.
        url: the pull request to open.
        then: a second command, to run if the first succeeds.
        kubectl: a phrase with the kubectl command that does the same, if there is one.
    """

    text: str
    words: tuple[str, ...] = ()
    uses_cluster: bool = False
    url: str = ""
    then: tuple[str, ...] = ()
    kubectl: str = ""

    @property
    def needs_file(self) -> bool:
        return FILE in self.words

    def is_named_in(self, cause: str) -> bool:
        """Return True if a cause has the command.

        The cause may name the file, leave out the namespace, or resume more than one device.
        """
        if not self.words:
            return False
        if self.words[1] == "resume":
            return "`gitops-ctl resume " in cause
        start = takewhile(lambda word: word not in (FILE, "-n"), self.words)
        return f"`{shlex.join(start)}" in cause

    def format_command(self, cluster_options: Sequence[str] = ()) -> str:
        """Return the shell-quoted command, with `then` after `&&`. `cluster_options` are added if `uses_cluster`."""
        first = shlex.join((*self.words, *(cluster_options if self.uses_cluster else ())))
        return f"{first} && {shlex.join(self.then)}" if self.then else first

    def describe(self) -> str:
        """Return the text and the command as one line for a terminal."""
        text = self.text[:1].lower() + self.text[1:]
        return f"{text} `{self.format_command()}`" if self.words else text.removesuffix(".")

    def with_file(self, file: str) -> Self:
        """Return the step with the `FILE` placeholder in its command replaced by the path `file`.

        The placeholder stays if the path is empty or unprintable, or stands for a rendered document, which has no file.
        """
        if not file or file.endswith("(rendered)") or not file.isprintable():
            return self
        path = f"./{file}" if file.startswith("-") else file
        return replace(self, words=tuple(path if word == FILE else word for word in self.words))


def build_checkout_step(text: str, *words: str) -> NextStep:
    """Return a step with the `gitops-ctl` arguments `words`, for a command that needs a checkout but no cluster."""
    return NextStep(text, ("gitops-ctl", *words))


def build_cluster_step(text: str, *words: str, namespace: str) -> NextStep:
    """Return a step with the `gitops-ctl` arguments `words`, for a command that uses the cluster.

    A non-empty `namespace` is appended with `-n`.
    """
    return NextStep(text, ("gitops-ctl", *words, *(("-n", namespace) if namespace else ())), uses_cluster=True)
