"""The commands that hints about a local system name."""

from gitops_ctl.server.state import SystemDirectory


def format_admin_command(directory: SystemDirectory, arguments: str) -> str:
    """Return the command line that acts on this system: with sudo on a server, and else with any --directory."""
    return f"sudo gitops-ctl {arguments}" if directory.is_server else directory.format_command(arguments)
