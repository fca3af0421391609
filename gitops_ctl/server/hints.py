"""The commands that hints about a local system name."""

import shlex

from gitops_ctl.server.state import SystemDirectory


def format_admin_command(directory: SystemDirectory, arguments: str) -> str:
    """Return a command line that acts on this system, whichever cluster KUBECONFIG or a checkout names."""
    program = "sudo gitops-ctl" if directory.is_server else "gitops-ctl"
    return f"{program} {arguments} --directory {shlex.quote(str(directory.path))}"


def format_restart_hint(directory: SystemDirectory) -> str:
    """Return the advice to restart this system."""
    if directory.is_server:
        return "run `sudo systemctl restart gitops-ctl`"
    return f"run `{directory.format_command('down')}`, then `{directory.format_command('up')}`"
