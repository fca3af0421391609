"""Shell completion for `kubectl gitops-ctl`.

kubectl runs this program as `kubectl_complete-gitops_ctl` and passes the words typed so far; the last one is
incomplete. The output is one candidate per line, followed by a directive for the shell.
"""

import sys
from collections.abc import Sequence

from click.shell_completion import ShellComplete

from gitops_ctl.cli.main import PROGRAM, cli

# Do not fall back to file names.
_NO_FILES = ":4"


def list_completions(words: Sequence[str]) -> list[str]:
    """Return the shell completions of the last word, each followed by a tab and its help text if it has one."""
    *before, incomplete = words or [""]
    result = ShellComplete(cli, {}, PROGRAM, "_GITOPS_CTL_COMPLETE").get_completions(before, incomplete)
    return [f"{item.value}\t{item.help}" if item.help else str(item.value) for item in result]


def main() -> None:
    """Print the completions for the process arguments."""
    sys.stdout.writelines(f"{line}\n" for line in [*list_completions(sys.argv[1:]), _NO_FILES])
