"""Starts a rehearsal: a clone of the repository, a simulated switch for each IOS-XE device, and a controller for them.

The clone keeps the real addresses, so a commit made in it is valid for the real network. The rehearsal's worker ignores
them (see `devices.access.lab_clients`), and has neither the real logins nor the real host keys.

The clone has no remote, and nothing is written to the user's checkout or system, so the real system sees a commit only
once the user pulls it.
"""

import os
import secrets
import shlex
import shutil
import sys
from base64 import b64encode
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from gitops_ctl.api.cisco.iosxe_config import CONFIG_SECRET_TYPE
from gitops_ctl.api.names import HISTORY_LOCAL
from gitops_ctl.cli.connection import ClusterTarget, connect, run_async
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.json_value import JsonObject, get_bool, get_object, get_str
from gitops_ctl.core.progress import open_progress
from gitops_ctl.core.repository.git_cli import read_git_config, run_git
from gitops_ctl.devices.access.lab_clients import LAB_ADDRESS
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.model import TransactionMode
from gitops_ctl.devices.drivers.registry import DEFAULT_DRIVER
from gitops_ctl.devices.model.jump_host import list_secret_names
from gitops_ctl.devices.onboarding.lists.model import ListedDevice
from gitops_ctl.devices.onboarding.model import OnboardedDevice
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration
from gitops_ctl.lab.cli.observed import ObservedDevice, fetch_observed
from gitops_ctl.lab.cli.show import build_login
from gitops_ctl.lab.devices.control import start_switches
from gitops_ctl.lab.devices.state import LabDirectory, LabPlan, LabSwitch
from gitops_ctl.server.lab_processes import stop_lab
from gitops_ctl.server.system import Provider, UpRequest, bring_up
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.bootstrap.install import Tenant
from gitops_ctl.workflows.checkout.cluster import CheckoutCluster, record_checkout_cluster
from gitops_ctl.workflows.onboarding.comparison import wait_for_comparisons
from gitops_ctl.workflows.onboarding.installation import LiveState, follow_repository
from gitops_ctl.workflows.onboarding.layout import DEFAULT_NAMESPACE, choose_layout
from gitops_ctl.workflows.onboarding.repository import DraftRepository, RepositoryContents
from gitops_ctl.workflows.twins.seed import invent_secrets, render_seed

_NEWEST_RELEASE: Final = "17.18"
_WAIT_S: Final = 120.0
_GIT_SETTINGS: Final = (
    "user.name",
    "user.email",
    "user.signingKey",
    "commit.gpgSign",
    "gpg.format",
    "gpg.program",
    "gpg.ssh.program",
    "gpg.ssh.defaultKeyCommand",
)


@dataclass(frozen=True, slots=True)
class Rehearsal:
    """The plan for trying a repository on simulated switches: the switches, and the GitSource and Sync (`tenant`).

    `login_secrets` names the credential Secrets to create. `values` has invented secret values, by Secret and key.
    """

    plan: LabPlan
    tenant: Tenant
    login_secrets: frozenset[str]
    values: Mapping[str, Mapping[str, bytes]] = field(repr=False)


def plan_rehearsal(repository: DraftRepository, lab: LabDirectory) -> Rehearsal:
    """Plan a simulated switch for each IOS-XE device of the repository, with its configuration and invented secrets.

    Releases and transaction modes are read from the real cluster, if it answers. Nothing is changed.
    """
    contents = repository.contents
    layout = choose_layout(contents, namespace="", path=None, fallback=DEFAULT_NAMESPACE)
    tenant = Tenant(
        namespace=layout.namespace,
        source=layout.source,
        sync=layout.sync,
        url=lab.checkout.resolve().as_uri(),
        branch=repository.branch,
        path=layout.path,
        service_account=layout.service_account,
        root="",
        policy_digest="",
        interval="5s",
    )
    values: dict[str, dict[str, bytes]] = {}
    switches = tuple(_plan_switches(contents, run_async(fetch_observed(layout.namespace)), values))
    plan = LabPlan(switches, secrets.token_urlsafe(18), secrets.token_hex(32), str(repository.checkout))
    logins = (name for item in contents.devices.values() for name in list_secret_names(get_object(item.tree, "spec")))
    return Rehearsal(plan, tenant, frozenset(logins), values)


def _plan_switches(
    contents: RepositoryContents, observed: Mapping[str, ObservedDevice], values: dict[str, dict[str, bytes]]
) -> Iterator[LabSwitch]:
    specs = {spec.device: spec for spec in (read_device_spec(item.tree, file=item.file) for item in contents.configs)}
    for number, (name, document) in enumerate(sorted(contents.devices.items()), 1):
        device = get_object(document.tree, "spec")
        spec = specs.get(name) or read_device_spec({})
        if get_str(device, "driver").upper() not in ("", DEFAULT_DRIVER):
            continue  # only switches are simulated
        seen = observed.get(name, ObservedDevice())
        profile = Profile(
            seen.release or spec.profile.release or _NEWEST_RELEASE, seen.platform or spec.profile.platform
        ).add_nodes(spec.profile.extra_nodes)
        try:
            invented = invent_secrets(spec.configuration, spec.secrets, profile)
            native = render_seed(spec.configuration, profile, invented)
        except InvalidConfiguration as error:
            hint = "run `gitops-ctl check`, and commit the correction"
            raise Refused(error.message, code=error.code, subject=spec.file, hint=hint) from None
        for pointer, reference in spec.secrets.items():
            secret, _, key = reference.partition("/")
            values.setdefault(secret, {})[key] = invented[pointer].encode()
        serial = get_str(device, "physicalIdentity") or f"LAB{number:08}"
        # Git does not say what a device supports, but the opt-in is given to those without confirmed commit.
        is_opted_in = get_bool(device, "allowUnconfirmedWrites")
        mode = seen.mode or (TransactionMode.WRITABLE_RUNNING if is_opted_in else TransactionMode.CONFIRMED_COMMIT)
        yield LabSwitch(name, serial, profile.release, profile.platform, mode, native)


def require_nothing_to_keep(lab: LabDirectory) -> None:
    """Refuse to replace an earlier rehearsal's clone if it has uncommitted edits, or commits that its source lacks."""
    if not (lab.checkout / ".git").exists() or (plan := lab.read_plan()) is None:
        return
    source = Path(plan.source)
    head = run_git("rev-parse", "HEAD", directory=lab.checkout)
    try:
        is_kept = source.is_dir() and bool(run_git("for-each-ref", "--count=1", "--contains", head, directory=source))
    except GitopsError:  # the source does not have that commit
        is_kept = False
    if not is_kept or run_git("status", "--porcelain", directory=lab.checkout):
        raise Refused(
            f"the last rehearsal has commits or edits that {source} does not have",
            code=ErrorCode.USAGE,
            subject=str(lab.checkout),
            hint=f"keep its commits with `{format_keep_command(lab)}`, or drop it all with --discard",
        )


def format_keep_command(lab: LabDirectory) -> str:
    """Return the command that brings the commits of the rehearsal into the user's checkout."""
    plan = lab.read_plan()
    assert plan is not None
    return shlex.join(("git", "-C", plan.source, "pull", "--ff-only", str(lab.checkout)))


async def start_rehearsal(rehearsal: Rehearsal, lab: LabDirectory) -> list[OnboardedDevice]:
    """Clone the repository, and start the simulated switches and a local controller that follows the clone.

    Any earlier rehearsal is replaced. Returns the devices with their first comparison with Git. On a failure, the lab
    is stopped.
    """
    clock = SystemClock()
    namespace = rehearsal.tenant.namespace
    await stop_lab(lab)
    try:
        with open_progress(sys.stderr) as progress:
            _clone(Path(rehearsal.plan.source), lab, rehearsal.tenant)
            progress.update("starting the simulated switches")
            server = await start_switches(lab, rehearsal.plan, clock=clock)
            # Before the system first starts, so that it never has a worker that uses the real addresses.
            lab.system.create()
            lab.system.devices.mkdir(mode=0o700)
            shutil.copyfile(lab.ports_file, lab.system.lab_switches)
            request = UpRequest(
                lab.system.path,
                provider=Provider.PROCESSES,
                manager=True,
                devices=namespace,
                owner=server,
                history=HISTORY_LOCAL,
            )
            await bring_up(request, progress=progress, clock=clock)
            devices = [OnboardedDevice(ListedDevice(item.name, LAB_ADDRESS)) for item in rehearsal.plan.switches]
            async with connect(ClusterTarget(lab.system.admin_kubeconfig, None, "")) as client:
                with open_checkout(lab.checkout) as checkout:
                    head = checkout.commit("HEAD")
                    tenant = rehearsal.tenant
                    await follow_repository(client, checkout, tenant, LiveState(), _build_secrets(rehearsal, lab))
                await wait_for_comparisons(client, tenant, devices, head=head, limit_s=_WAIT_S, progress=progress)
    except BaseException:
        await stop_lab(lab)
        raise
    return devices


def _clone(source: Path, lab: LabDirectory, tenant: Tenant) -> None:
    shutil.rmtree(lab.checkout, ignore_errors=True)
    lab.path.mkdir(parents=True, exist_ok=True, mode=0o700)
    # Unlike `git clone`, this leaves no remote to push to.
    run_git("init", "--quiet", f"--initial-branch={tenant.branch}", str(lab.checkout), directory=lab.path)
    run_git("pull", "--quiet", "--ff-only", str(source), f"refs/heads/{tenant.branch}", directory=lab.checkout)
    # Also the settings that apply only to the directory of the source, through includeIf.
    for name in _GIT_SETTINGS:
        if value := read_git_config(name, directory=source):
            is_file = name == "user.signingKey" and os.path.isfile(source / value)
            run_git("config", "--local", name, str(source / value) if is_file else value, directory=lab.checkout)
    record_checkout_cluster(
        lab.checkout, CheckoutCluster(lab.system.admin_kubeconfig, "", tenant.namespace, is_rehearsal=True)
    )


def _build_secrets(rehearsal: Rehearsal, lab: LabDirectory) -> list[JsonObject]:
    login = build_login(lab, rehearsal.plan)
    contents = (
        *((name, "Opaque", login) for name in sorted(rehearsal.login_secrets)),
        *((name, CONFIG_SECRET_TYPE, data) for name, data in rehearsal.values.items()),
    )
    return [
        {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": name, "namespace": rehearsal.tenant.namespace},
            "type": kind,
            "data": {key: b64encode(value).decode() for key, value in data.items()},
        }
        for name, kind, data in contents
    ]
