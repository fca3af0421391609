"""The cluster that `onboard` used for a checkout, and the one rule by which every command chooses its cluster.

The record is kept in the section `gitops-ctl` of the checkout's Git configuration, which a clone does not copy.
"""

import os
import ssl
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Final
from urllib.parse import urlsplit

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Refused, Unavailable
from gitops_ctl.core.repository.git_cli import read_local_git_section, run_git

if TYPE_CHECKING:
    from gitops_ctl.kube.kubeconfig import ClusterAddress

_SECTION: Final = "gitops-ctl"


@dataclass(frozen=True, slots=True)
class CheckoutCluster:
    """A kubeconfig file with its context, and the namespace of the checkout's devices.

    If `is_pinned`, KUBECONFIG does not override it. After `cni import`, that variable usually names the Talos cluster.
    """

    kubeconfig: Path
    context: str
    namespace: str
    is_rehearsal: bool = False
    is_pinned: bool = False

    def require_kubeconfig(self) -> Path:
        """Return the kubeconfig's path. If it is gone, raise BlockedError, so that no other cluster is used."""
        if self.is_rehearsal and not os.path.isfile(self.kubeconfig):
            hint = "pull its commits into your own checkout, or start a new one there with `gitops-ctl lab`"
            raise BlockedError(
                "the rehearsal of this checkout has ended", code=ErrorCode.CLUSTER_UNREACHABLE, hint=hint
            )
        if not os.path.isfile(self.kubeconfig):
            command = "cni import" if self.is_pinned else "onboard"
            raise BlockedError(
                f"the system that `{command}` used for this checkout no longer exists",
                code=ErrorCode.CLUSTER_UNREACHABLE,
                subject=str(self.kubeconfig),
                hint=f"run `gitops-ctl {command}` again, or forget it with `git config --remove-section {_SECTION}`",
            )
        return self.kubeconfig


def read_checkout_cluster(directory: Path) -> CheckoutCluster | None:
    """Return the cluster that is recorded in the checkout that contains `directory`, or None."""
    values = read_local_git_section(_SECTION, directory=directory)
    if not values.get("kubeconfig"):
        return None
    names = values.get("context", ""), values.get("namespace", "")
    return CheckoutCluster(
        Path(values["kubeconfig"]), *names, is_rehearsal="rehearsal" in values, is_pinned="pinned" in values
    )


def require_no_rehearsal(directory: Path) -> None:
    """Raise Refused if `directory` is in the checkout of a rehearsal, whose devices `gitops-ctl lab` simulates.

    It guards the commands that would themselves connect to the real address of a device.
    """
    if (recorded := read_checkout_cluster(directory)) and recorded.is_rehearsal:
        hint = "run it in your own checkout; `gitops-ctl lab show NAME` reads a simulated switch"
        raise Refused("this command reads real devices, and this is a rehearsal", code=ErrorCode.USAGE, hint=hint)


def record_checkout_cluster(directory: Path, cluster: CheckoutCluster) -> None:
    """Save the cluster in the local Git configuration of the checkout that contains `directory`."""
    values = {"kubeconfig": str(cluster.kubeconfig), "context": cluster.context, "namespace": cluster.namespace}
    values |= {"rehearsal": "true"} if cluster.is_rehearsal else {}
    values |= {"pinned": "true"} if cluster.is_pinned else {}
    for name, value in values.items():
        run_git("config", "--local", f"{_SECTION}.{name}", value, directory=directory)


@dataclass(frozen=True, slots=True)
class ClusterChoice:
    """The kubeconfig and the context that a command uses.

    Attributes:
        kubeconfig: None for the files of KUBECONFIG, or else ~/.kube/config.
        context: None for the current one.
        recorded: the checkout's record, if this is its cluster.
        warning: set if KUBECONFIG and the checkout disagree in a way that the user may not expect.
        is_foreign: KUBECONFIG leads to another cluster than the checkout's, and no option asked for that.
    """

    kubeconfig: Path | None = None
    context: str | None = None
    recorded: CheckoutCluster | None = None
    warning: str = ""
    is_foreign: bool = False

    def require_kubeconfig(self) -> Path | None:
        """Return `kubeconfig`. If it is the recorded file and that is gone, raise BlockedError."""
        if self.recorded and self.kubeconfig == self.recorded.kubeconfig:
            return self.recorded.require_kubeconfig()
        return self.kubeconfig


def choose_cluster(directory: Path, kubeconfig: Path | None, context: str | None) -> ClusterChoice:
    """Return the cluster of a command that has these options, and runs in `directory`. No cluster is contacted.

    1. An option wins.
    2. Then comes the recorded cluster, whichever context is current. If KUBECONFIG has a context for that cluster, its
       login is used.
    3. A KUBECONFIG without such a context is followed as kubectl would, so that scripts keep working.
    """
    recorded = read_checkout_cluster(directory)
    if recorded is None:
        return ClusterChoice(kubeconfig, context)
    own = ClusterChoice(recorded.kubeconfig, recorded.context or None, recorded)

    if kubeconfig:
        # The file alone names no context, and its current one may have been switched since.
        is_own = os.path.realpath(kubeconfig) == os.path.realpath(recorded.kubeconfig)
        return own if is_own and context in (None, recorded.context) else ClusterChoice(kubeconfig, context)
    variable = os.environ.get("KUBECONFIG", "")
    if context:
        return _choose_context(context, variable, own)

    # A variable that is left over in the shell must not point a rehearsal at the real cluster.
    if not variable or recorded.is_rehearsal or recorded.is_pinned:
        return own
    return _choose_from_variable(variable, recorded)


def _choose_context(context: str, variable: str, own: ClusterChoice) -> ClusterChoice:
    """Return the choice for `--context`. kubectl's files come first, and then the recorded one."""
    offered = _read_addresses(variable).get(context)
    in_record = _read_addresses(str(own.kubeconfig)).get(context)

    is_own = context == own.context and in_record is not None and (offered or in_record).is_same_cluster(in_record)
    kubeconfig = own.kubeconfig if in_record and not offered else None
    return ClusterChoice(kubeconfig, context, own.recorded if is_own else None)


def _choose_from_variable(variable: str, recorded: CheckoutCluster) -> ClusterChoice:
    """Return the choice for a checkout with a record, when KUBECONFIG is set and no option is."""
    name = recorded.context
    offered = _read_addresses(variable)
    wanted = _read_addresses(str(recorded.kubeconfig)).get(name)
    if wanted is None:
        # The recorded file is gone, or no longer has the context. Only its name is left to go by.
        if name and name in offered:
            return ClusterChoice(None, name, recorded)
    elif (found := _find_context(offered, name, wanted)) is not None:
        return ClusterChoice(None, found or None, recorded)
    elif name and name in offered:
        # Installers give all their clusters one context name, such as `default`.
        warning = (
            f"the context {name!r} of KUBECONFIG is not the cluster of this checkout, so {recorded.kubeconfig} "
            "is used; --kubeconfig chooses another"
        )
        return ClusterChoice(recorded.kubeconfig, name, recorded, warning)

    cluster = wanted.server if wanted else str(recorded.kubeconfig)
    warning = (
        f"KUBECONFIG has no context for the cluster of this checkout ({cluster}), so its current context is used; "
        "unset it to reach the checkout's cluster"
    )
    return ClusterChoice(warning=warning, is_foreign=True)


def _find_context(offered: Mapping[str, ClusterAddress], name: str, wanted: ClusterAddress) -> str | None:
    """Return the context of `offered` that reaches the recorded cluster: "" for the current one, or None."""
    if name in offered and offered[name].is_same_cluster(wanted):
        return name
    # Some gateways serve many clusters under one certificate authority, so another name needs the same address.
    return next((other for other, address in offered.items() if address.server == wanted.server), None)


def _read_addresses(names: str) -> Mapping[str, ClusterAddress]:
    """Return the cluster of each context in a list of files such as KUBECONFIG; without one, in the default file."""
    from gitops_ctl.kube import kubeconfig  # noqa: PLC0415 - slow to import

    files = kubeconfig.list_kubeconfig_files(names or kubeconfig.DEFAULT_KUBECONFIG)
    return kubeconfig.read_cluster_addresses(files)


def build_unreachable_hint(error: Unavailable, host: str) -> str:
    """Return what a person can do if the API server at the URL `host` does not answer."""
    if isinstance(error.__cause__, ssl.SSLCertVerificationError):
        return (
            "it answers with a certificate that this kubeconfig does not accept; check the address and the "
            "clock, and if the server was installed anew, get a new kubeconfig with `gitops-ctl server grant`"
        )
    if urlsplit(host).hostname in ("127.0.0.1", "::1", "localhost"):
        return "check that the cluster is running (`gitops-ctl up` starts a local one), or use another kubeconfig"
    return "check your network path to the server, or ask its administrator whether it runs"
