"""The entry point: imports only the requested command and maps every failure to one error format.

Exit codes: 0 for success or no difference, 1 for an error, 2 for differences (as in `diff`), 130 when interrupted.
Usage errors exit with 1, so that they cannot be taken for differences.
"""

import gc
import importlib
import os
import sys
from collections.abc import Mapping, Sequence
from importlib.util import resolve_name
from types import ModuleType

import click
from click.shell_completion import CompletionItem

from gitops_ctl import __version__
from gitops_ctl.api.names import ENV_RENDER_PLUGINS
from gitops_ctl.cli.help_options import build_help_all_option, is_all_asked, prepare_help
from gitops_ctl.cli.output import report_error, report_internal, report_os_error, report_usage
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.system.gc_pause import pause_gc

PROGRAM = "gitops-ctl"
EXIT_ERROR = 1
EXIT_INTERRUPTED = 130

# Import path (from this package) and summary of each command. Summaries are here so that `--help` imports no command.
COMMANDS: Mapping[str, tuple[str, str]] = {
    "backup": (".commands.backup:backup", "Save everything that is not in Git to one encrypted file."),
    "bootstrap": (".commands.bootstrap:bootstrap", "Tell the controller which repository to follow and trust."),
    "check": (".commands.check:check", "Validate the data and documents of a checkout, offline."),
    "cni": (".commands.cni:cni", "Prepare a migration between kube-proxy and Cilium."),
    "commit": (".commit.command:commit", "Resolve, check and show edited data, and sign a commit."),
    "completion": (".commands.completion:completion", "Print a shell completion script."),
    "consent": (".commands.consent:consent", "Agree to a risky change that waits, for you to sign."),
    "credentials": (".commands.credentials:credentials", "List the passwords and keys that an uninstall leaves."),
    "demo": ("gitops_ctl.lab.demo.command:demo", "Run a demo on this machine."),
    "device": (".device.command:device_group", "Replace, retire, rename or group a switch, or change its login."),
    "transcript": (".commands.transcript:transcript", "Print the last failed transaction of a device."),
    "diagnose": (".commands.diagnose:diagnose", "Run ping, traceroute or a show command on a switch."),
    "diff": (".commands.diff:diff", "Show which Kubernetes objects a checkout would change."),
    "doctor": (".commands.doctor:doctor", "Check an installation, and name the fix of each problem."),
    "down": (".commands.up:down", "Stop the local system that `up` started."),
    "events": (".commands.events:events", "Show the Events of the controllers."),
    "explain": (".commands.explain:explain", "Explain a device, an IOS command, an error code or a rollout."),
    "follow": (".commands.follow:follow", "Follow a commit device by device until it has landed."),
    "forge": (".commands.forge:forge", "Move the repository to a forge, to work by pull request."),
    "history": (".commands.history:history", "List who changed what on the switches, also by hand."),
    "init": (".setup.init:init", "Create a repository with a trust policy and a signed first commit."),
    "lab": ("gitops_ctl.lab.cli.command:lab", "Start simulated switches, to try or rehearse without hardware."),
    "manager": (".run.manager:manager", "Run the controllers."),
    "migrate": (".migrate.command:migrate", "Write Syncs for the Flux and Argo CD objects of a checkout."),
    "nac": (".nac.command:nac", "Compare, resolve and import Network as Code data."),
    "notify-test": (".commands.notify_test:notify_test", "Send a test message to notification endpoints."),
    "onboard": (".onboard.command:onboard", "Read existing switches into a repository, and compare them."),
    "pause": (".commands.pause:pause", "Stop all writes to some devices or all, without a commit."),
    "plan": (".commands.plan:plan", "Show what `commit` would send to each switch; change nothing."),
    "proposal": (".commands.proposal:proposal", "Reopen a pull request that was declined or reverted."),
    "reconcile": (".commands.control:reconcile", "Fetch a repository, apply a Sync or compare a switch now."),
    "recover": (".commands.recover:recover", "Revert or ratify rejected commits, without a force push."),
    "render": (".render.command:render", "Print the objects that Kustomize or Helm build for a Sync."),
    "report": (".commands.report:report", "Write the current state as a self-contained HTML page."),
    "restore": (".commands.backup:restore", "Restore a backup into a new installation."),
    "resume": (".commands.resume:resume", "End a pause, or resume a suspended GitSource or Sync."),
    "review": (".review.command:review", "Have a colleague approve each change."),
    "crds": (".commands.crds:crds", "Bring the CRDs of a cluster to this release."),
    "rights": (".commands.rights:rights", "Print the minimal RBAC objects for a Sync's ServiceAccount."),
    "rollout": (".rollout.command:rollout", "Approve, pause or cancel a software rollout, for you to sign."),
    "schema": (".commands.schema:schema", "Print the JSON Schema of the documents, for an editor."),
    "search": (".commands.history:search", "Search the running configurations of all switches."),
    "secret": (".commands.secret:secret", "Store the value of a password that the data refers to."),
    "selftest": (".commands.selftest:selftest", "Try on one real switch what gitops-ctl assumes of it."),
    "server": (".commands.server:server", "Run the controller as a service, and give people access."),
    "status": (".commands.status:status", "Show the state of repositories, switches and rollouts."),
    "suspend": (".commands.control:suspend", "Suspend a GitSource or Sync."),
    "ticket": (".commands.ticket:ticket", "Edit the data of switches with IOS commands."),
    "topology": (".scheduling.import_command:topology", "Import the racks of a cluster, and create its job queues."),
    "trust": (".commands.trust:trust", "Add people, keys and rules; show and test the trust policy."),
    "try": (
        "gitops_ctl.cli.trial.command:try_change",
        "Say who would lose the network by a change, from your backups.",
    ),
    "ui": (".commands.ui:ui", "Serve a live, read-only web view, to you or to a team."),
    "up": (".commands.up:up", "Run the controller on this machine, without a cluster."),
    "upgrade": (".upgrade.command:upgrade", "Upgrade switches to an IOS-XE image, canaries first."),
    "verify": (".commands.verify:verify", "Verify the commits of a checkout, or the hashes of a rollout plan."),
    "version": (".commands.version:version", "Print the version."),
    "worker": (".run.cluster_worker:worker", "Run a worker, which holds device or cluster credentials."),
}

# The sections of `--help`, with their commands in the order of use.
EVERYDAY: Mapping[str, tuple[str, ...]] = {
    "Get started": ("try", "demo", "lab", "onboard", "up", "down"),
    "Change switches": ("ticket", "plan", "commit", "follow", "review", "upgrade", "pause", "resume"),
    "See what happens": ("status", "history", "explain", "doctor"),
}

# The sections of `--help-all`.
SECTIONS: Mapping[str, tuple[str, ...]] = {
    "Get started": ("try", "demo", "lab", "selftest", "onboard", "up", "down", "server"),
    "Change switches": (
        "ticket",
        "plan",
        "commit",
        "follow",
        "device",
        "pause",
        "resume",
        "nac",
        "check",
        "secret",
        "consent",
    ),
    "See what happens": (
        "status",
        "history",
        "search",
        "doctor",
        "diagnose",
        "transcript",
        "ui",
        "explain",
        "events",
        "report",
    ),
    "Decide who may change what": ("review", "forge", "trust", "verify", "recover"),
    "Upgrade switch software": ("upgrade", "rollout"),
    "Sync Kubernetes objects from Git": ("init", "bootstrap", "diff", "render", "rights", "migrate", "cni", "topology"),
    "Operate": (
        "backup",
        "restore",
        "credentials",
        "crds",
        "reconcile",
        "suspend",
        "proposal",
        "notify-test",
        "manager",
        "worker",
    ),
    "Set up your tools": ("schema", "completion", "version"),
}


class LazyGroup(click.Group):
    """A group that imports a command's module only when the command is used."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        return list(COMMANDS)

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        if cmd_name not in self.list_commands(ctx):
            return None
        module, _, attribute = COMMANDS[cmd_name][0].partition(":")
        command = getattr(_import_command_module(module), attribute)
        assert isinstance(command, click.Command)
        prepare_help(command)
        return command

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        name = args[0]
        if name not in COMMANDS and not name.startswith("-") and not ctx.resilient_parsing:
            raise _build_unknown_error(name)
        return super().resolve_command(ctx, args)

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        sections = SECTIONS if is_all_asked(ctx) else EVERYDAY
        width = max(len(name) for names in sections.values() for name in names)
        for title, names in sections.items():
            with formatter.section(title):
                formatter.write_dl([(name.ljust(width), COMMANDS[name][1]) for name in names])

        if sections is EVERYDAY:
            formatter.write_paragraph()
            formatter.write_text(
                "`gitops-ctl --help-all` lists every command, also those for a server, the trust policy, Kubernetes "
                "objects, Cilium and job queues."
            )

    def shell_complete(self, ctx: click.Context, incomplete: str) -> list[CompletionItem]:
        names = [name for name in self.list_commands(ctx) if name.startswith(incomplete)]
        items = [CompletionItem(name, help=COMMANDS[name][1]) for name in names]
        # Complete the options directly; Group.shell_complete would import every command for its help line.
        return [*items, *click.Command.shell_complete(self, ctx, incomplete)]


def _build_unknown_error(name: str) -> Refused:
    """Return the error for a command that does not exist, with those of a similar name."""
    from difflib import get_close_matches  # noqa: PLC0415 - only a typo needs it

    message = f"No such command {name!r}."
    if name in ("revert", "rollback", "undo"):
        hint = "to take a commit back, run `git revert --no-commit COMMIT`, then `gitops-ctl commit`"
        return Refused(message, code=ErrorCode.USAGE, hint=hint)

    if name == "approve":
        hint = (
            "for a colleague's change, run `gitops-ctl review approve`; "
            "for a rollout, `gitops-ctl upgrade --approve`, or `gitops-ctl rollout approve FILE` to edit its file"
        )
        return Refused(message, code=ErrorCode.USAGE, hint=hint)

    if similar := get_close_matches(name, COMMANDS):
        message += f" Did you mean {' or '.join(map(repr, similar))}?"
    return Refused(message, code=ErrorCode.USAGE, hint="see `gitops-ctl --help-all`")


@click.group(cls=LazyGroup, name=PROGRAM, context_settings={"help_option_names": ["-h", "--help"]})
@click.version_option(__version__, prog_name=PROGRAM)
@click.option("--no-color", is_flag=True, help="Disable colored output, as NO_COLOR does.")
@click.option(
    "--render-plugins",
    type=click.Path(exists=True, file_okay=False, resolve_path=True),
    help=f"Directory of render plugins, also for `manager` and `up`. Default: {ENV_RENDER_PLUGINS}, or none.",
)
def cli(no_color: bool, render_plugins: str | None) -> None:
    """Configure switches, and the Kubernetes clusters next to them, from signed Git commits.

    \b
    Start here; it touches nothing. Then name your own backups in place of `example`:
      gitops-ctl try example dist-1 'interface Te1/0/2' 'switchport trunk allowed vlan 30'

    \b
    To manage switches, in an empty directory:
      gitops-ctl onboard sw1=192.0.2.1  # read your switches; changes nothing
      gitops-ctl commit --enforce       # review and sign an edit of data/
      gitops-ctl follow                 # watch it reach each switch

    \b
    After `gitops-ctl forge connect`, a team needs only Git and the forge:
    edit data/, open a pull request, and have a colleague approve it.
    To practice that without hardware:
      gitops-ctl lab site  # a forge, the controller and simulated switches
    """  # noqa: D301 - click needs the backspace character
    if no_color:
        os.environ["NO_COLOR"] = "1"
    if render_plugins:
        os.environ[ENV_RENDER_PLUGINS] = render_plugins


cli.params.append(build_help_all_option("List every command and exit."))


def run(arguments: Sequence[str] | None = None) -> int:
    """Run one command line and return its exit code. Errors are written to stderr."""
    try:
        result = cli.main(args=None if arguments is None else list(arguments), prog_name=PROGRAM, standalone_mode=False)
    except GitopsError as error:
        report_error(error)
    except click.exceptions.Exit as end:
        return end.exit_code
    except click.Abort:
        return EXIT_INTERRUPTED
    except click.exceptions.NoArgsIsHelpError as error:
        error.show()
    except click.ClickException as error:
        report_usage(error)
    except BrokenPipeError:
        # The reader closed the pipe. Without this, Python reports the error again at exit.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
    except OSError as error:
        report_os_error(error)
    except Exception as error:  # noqa: BLE001 - report any bug in the standard error format
        report_internal(error)
    else:
        return result if isinstance(result, int) else 0
    return EXIT_ERROR


def _import_command_module(module: str) -> ModuleType:
    """Import a module with garbage collection paused.

    Imported objects are long-lived, and scanning them would take a third of the manager's startup time.
    """
    module = resolve_name(module, __package__)
    if module in sys.modules:
        return sys.modules[module]
    with pause_gc():
        imported = importlib.import_module(module)
        gc.freeze()
    return imported
