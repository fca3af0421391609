"""The steps of `gitops-ctl onboard`. Start at `Onboarding.run`.

All files are first written into a temporary draft of the repository. The checkout and the cluster's objects change only
after the devices are read and the user has confirmed the plan. Each later step skips what is done already, so running
the command again completes an interrupted run.
"""

import os
import shlex
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

import click

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.cli.connection import connect, run_async
from gitops_ctl.cli.nac.options import report_problems
from gitops_ctl.cli.onboard.access import get_parallel_sessions, prepare_access
from gitops_ctl.cli.onboard.publishing import DeviceCommitPlan
from gitops_ctl.cli.onboard.setup import SetupRequest, SystemSetup
from gitops_ctl.cli.onboard.system import choose_system
from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.core.progress import open_progress
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.devices.access.config_text.backups import BackupFolder
from gitops_ctl.devices.config.declared_facts import is_onboarded
from gitops_ctl.devices.config.unsaved import describe_first_unsaved
from gitops_ctl.devices.onboarding.cluster_objects import decode_secret, plan_login_secrets, plan_value_secrets
from gitops_ctl.devices.onboarding.community_keys import CommunityKeys
from gitops_ctl.devices.onboarding.host_keys import KnownHosts
from gitops_ctl.devices.onboarding.identity import list_declared_devices, match_devices, require_distinct_chassis
from gitops_ctl.devices.onboarding.lists.model import DeviceList, combine_lists
from gitops_ctl.devices.onboarding.lists.nac_project import read_project_hosts
from gitops_ctl.devices.onboarding.model import AccessOptions, OnboardedDevice
from gitops_ctl.devices.onboarding.reading import read_devices
from gitops_ctl.devices.onboarding.running_text import TextReader
from gitops_ctl.devices.onboarding.saving import save_devices
from gitops_ctl.documents.files.nac_data import KIND_BY_PRODUCT
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.server.cluster_install import install_product
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.bootstrap.install import build_sync
from gitops_ctl.workflows.onboarding.comparison import wait_for_comparisons, wait_for_neighbors
from gitops_ctl.workflows.onboarding.device_files import (
    DraftEditor,
    ignore_inventories,
    stop_enforcing,
    update_text_only,
)
from gitops_ctl.workflows.onboarding.editor import EditorSetup, plan_editor_setup, write_editor_files
from gitops_ctl.workflows.onboarding.installation import follow_repository
from gitops_ctl.workflows.onboarding.layout import DEFAULT_NAMESPACE, choose_layout
from gitops_ctl.workflows.onboarding.repository import DraftRepository
from gitops_ctl.workflows.onboarding.storage import make_packing_default


@dataclass(frozen=True, slots=True, kw_only=True)
class OnboardRequest:
    """The options of `onboard` for switches. `saves` is None if no option says whether to save unsaved changes."""

    lists: tuple[DeviceList, ...]
    list_files: tuple[Path, ...]
    port: int
    access: AccessOptions
    setup: SetupRequest
    groups: tuple[str, ...] = ()
    nodes: str | None = None
    backups: BackupFolder | None = None
    saves: bool | None = None


class Onboarding:
    """One run of `onboard`, which imports devices into Git and has a controller compare them with it.

    The constructor checks the options and the repository, and contacts no device or cluster.
    """

    def __init__(self, repository: DraftRepository, request: OnboardRequest) -> None:
        self._repository = repository
        self._request = request
        options = request.setup
        system = choose_system(repository.checkout, kubeconfig=options.kubeconfig, context=options.context)
        running = system.get_running_state()
        fallback = ((running.devices or running.controllers) if running else "") or DEFAULT_NAMESPACE
        self.layout = choose_layout(
            repository.contents, namespace=options.namespace, path=options.path, fallback=fallback
        )
        self._commits = DeviceCommitPlan(
            repository, inventory=self.layout.inventory, configs=self.layout.configs, key=options.key
        )
        self._setup = SystemSetup(repository, options, system, self.layout)
        # The local system has no workloads that Nodes could disturb.
        self._has_lasting_nodes = request.nodes == "always" if request.nodes else system.local is not None
        self._released: list[str] = []
        self.advice: list[str] = []
        report = partial(report_problems, base=repository.checkout)
        self._editor = DraftEditor(repository, report, show=lambda lines: echo(*lines, err=True))
        self._in_data = self._editor.list_data_devices()
        self.devices = self._list_devices()

    def _list_devices(self) -> list[OnboardedDevice]:
        repository = self._repository
        lists = self._request.lists
        contents = repository.contents
        if not lists and contents.roots:
            # A CiscoDevice is more exact than the host in the data, which may be a RESTCONF URL.
            lists = (self._list_managed_devices(),)
            for root in contents.list_roots():
                hosts = read_project_hosts(DirectoryFiles(repository.draft), root)
                new = tuple(device for device in hosts.devices if device.object_name not in contents.devices)
                lists += (DeviceList(new, hosts.notes if self._in_data.keys() - contents.devices.keys() else ()),)
        listed = combine_lists(lists, default_port=self._request.port)
        echo(*(f"note: {note}" for note in listed.notes), err=True)
        devices = match_devices(listed.devices, contents.devices)
        imported = [device for device in devices if device.listed.object_name not in self._in_data]
        if self._request.groups and (known := [device.name for device in devices if device not in imported]):
            command = shlex.join(("gitops-ctl", "device", "group", known[0], self._request.groups[0]))
            echo(f"note: --group is only for new switches; for {format_list(known)}, use `{command}`", err=True)
        if imported and contents.roots:
            repository.require_committed_data([device.listed.object_name for device in imported])
        for device in devices:
            device.is_imported = device.listed.object_name not in self._in_data
            device.data_driver = self._in_data.get(device.listed.object_name, "")
        return devices

    def _list_managed_devices(self) -> DeviceList:
        """List the repository's CiscoDevices, except onboarded ones whose Network as Code data was deleted.

        Importing those again would undo the deletion, so the list's note suggests `device retire` for them.
        """
        devices = self._repository.contents.devices
        gone = [name for name, device in devices.items() if name not in self._in_data and is_onboarded(device)]
        listed = list_declared_devices({name: device for name, device in devices.items() if name not in gone})
        command = f"gitops-ctl device retire {' '.join(gone)}"
        note = f"Skipped, because the data no longer has it: {format_list(gone)}. `{command}` removes the rest."
        return replace(listed, notes=(note,)) if gone else listed

    def run(self) -> str:
        """Read the devices, ask for confirmation, commit their files, and wait for the controller to compare them.

        Returns the commit that they are compared with, or "" if no device could be read.
        """
        if not self._request.access.confirmed and not sys.stdin.isatty():
            raise click.UsageError("there is no terminal to ask in: pass --yes, and pin host keys with --known-hosts")
        # 1. Read the stored host keys. A system that has never run is not started yet, since the login may fail.
        if self._setup.system.has_stored_state():
            run_async(self._setup.inspect())
        # 2. Read the devices.
        if not (read := self.read_devices()):
            return ""
        # 3. Plan the commit and the Secrets, and ask. So far, only the draft has been written to.
        self._commits.permit(self._list_kinds())
        communities = self._name_communities(read)
        files = self.draft_files(read)
        secrets = self._plan_secrets(read, communities)
        schemas = self._plan_schemas()
        self._setup.choose_storage()
        if steps := [*self._describe_steps(files, secrets), *schemas.describe()]:
            echo("", "This will:", *(f"  - {step}" for step in steps), "", err=True)
            if not self._request.access.confirmed:
                confirm("Go on?", hint="in a script, pass --yes", err=True)
        # 4. Save the devices if that is wanted, start the system, and commit.
        self._offer_save()
        run_async(self._setup.system.start(self.layout.namespace))
        head = self.commit(files, read)
        self._setup.record()
        self._write_schemas(schemas)
        self._setup.push()
        # 5. Have the system follow the repository, and wait for its comparisons.
        run_async(self._compare(read, secrets, head))
        self._setup.warn_of_other_kubeconfig()
        return head

    def read_devices(self) -> list[OnboardedDevice]:
        """Verify the host keys, ask for the login, and return the devices that could be read."""
        access = self._request.access
        prepare_access(
            self.devices, access, {name: decode_secret(item) for name, item in self._setup.live.secrets.items()}
        )
        parallel = get_parallel_sessions(access)
        texts = TextReader(self._request.backups, KnownHosts(access.known_hosts), parallel=parallel)
        self._note_missing_backups()
        with open_progress(sys.stderr) as progress:
            run_async(read_devices(self.devices, parallel=parallel, progress=progress, texts=texts))
        require_distinct_chassis(self.devices, self._repository.contents.devices)
        return [device for device in self.devices if device.facts is not None]

    def _offer_save(self) -> None:
        """Save the devices with unsaved changes, if the option or a person says so. --yes is no answer."""
        access = self._request.access
        unsaved = [device for device in self.devices if device.is_unsaved]
        saves = self._request.saves
        if saves and not unsaved:
            echo("note: --save has no effect, because no switch reports unsaved changes", err=True)
        if not unsaved:
            return

        notice = describe_first_unsaved([device.name for device in unsaved])
        if saves is None and not access.confirmed:
            echo(notice, err=True)
            saves = click.confirm("Save them now? A reload then no longer takes those changes back.", err=True)
        elif not saves:
            self.advice.append(f"{notice} `gitops-ctl onboard --save` does that.")
        if saves:
            run_async(save_devices(unsaved, parallel=get_parallel_sessions(access)))

    def _note_missing_backups(self) -> None:
        if (backups := self._request.backups) is None:
            return
        if missing := [device.name for device in self.devices if not backups.find(device.name, device.listed.host)]:
            echo(f"note: --backups has no IOS text with the file name or hostname of {format_list(missing)}", err=True)

    def _list_kinds(self) -> list[str]:
        drivers = {*self._in_data.values(), *(device.facts.driver for device in self.devices if device.facts)}
        return [kind for kind, driver in DRIVER_BY_CONFIG_KIND.items() if driver and driver in drivers]

    def _name_communities(self, devices: Sequence[OnboardedDevice]) -> dict[str, str]:
        """Give the SNMP communities of the new devices their keys, and return the value of each key."""
        stored = {name: decode_secret(item) for name, item in self._setup.live.secrets.items()}
        keys = CommunityKeys(self._repository.list_secret_users(self.layout.configs), stored)
        for device in devices:
            assert device.facts is not None
            if device.is_imported:
                device.secret_keys = keys.choose(device.facts.communities)
            else:
                keys.recognize(device.listed.object_name, device.facts.communities)
        return keys.values

    def draft_files(self, devices: Sequence[OnboardedDevice]) -> dict[str, bytes]:
        """Write the devices' files into a temporary copy of the repository, and return the changed files by path.

        A new trust policy is not among them. It is added when they are committed.
        """
        self._released = stop_enforcing(self._repository, devices)
        self._editor.write_device_files(
            self.layout,
            devices,
            sync=build_sync(self._setup.tenant),
            groups=self._request.groups,
            has_lasting_nodes=self._has_lasting_nodes,
        )
        update_text_only(self._repository, devices)
        ignore_inventories(self._repository, self._request.list_files)
        return self._repository.list_changes()

    def _plan_secrets(self, devices: Sequence[OnboardedDevice], communities: Mapping[str, str]) -> list[JsonObject]:
        namespace = self.layout.namespace
        live = self._setup.live.secrets
        configs = self._repository.list_secret_users(self.layout.configs)
        values = plan_value_secrets(configs, live, {**os.environ, **communities}, namespace=namespace)
        return [*plan_login_secrets(devices, live, namespace=namespace), *values]

    def _plan_schemas(self) -> EditorSetup:
        products = [product for product, kind in KIND_BY_PRODUCT.items() if kind in self._list_kinds()]
        return plan_editor_setup(self._repository.checkout, products, refresh=False)

    def _write_schemas(self, schemas: EditorSetup) -> None:
        try:
            write_editor_files(self._repository.checkout, schemas)
        except OSError as error:
            echo(f"warning: the editor is not set up: {error}; `gitops-ctl schema --write` tries again", err=True)
        if schemas.note:
            echo(f"note: {schemas.note}", err=True)

    def _describe_steps(self, files: Mapping[str, bytes], secrets: Sequence[JsonObject]) -> Iterator[str]:
        where = self._setup.place
        yield from self._setup.describe_commit(self._commits, files)
        for name in self._released:
            yield f"stop enforcing {name}; `gitops-ctl device replace {name} --enforce` then configures a new chassis"
        yield from self._setup.describe_system()
        if logins := [secret for secret in secrets if secret["type"] == "Opaque"]:
            yield f"store the login for {len(logins)} host{'s' * (len(logins) > 1)} in {where}, not in Git"
        for secret in secrets:
            if secret["type"] != "Opaque":
                yield f"store the values of {format_list(sorted(get_object(secret, 'data')))} in {where}"

    def commit(self, files: Mapping[str, bytes], devices: Sequence[OnboardedDevice]) -> str:
        """Commit `files` with a signature, after any change that the trust policy needs. Return the ID of HEAD."""
        added = [device.name for device in devices if not device.declared] or [device.name for device in devices]
        self._commits.commit(files, message=f"Onboard {format_list(added)}", target=self._setup.system.target)
        return run_git("rev-parse", "HEAD", directory=self._repository.checkout)

    async def _compare(self, devices: Sequence[OnboardedDevice], secrets: Sequence[JsonObject], head: str) -> None:
        async with connect(self._setup.system.target) as client:
            with open_progress(sys.stderr) as progress, open_checkout(self._repository.checkout) as checkout:
                progress.update("setting up the comparison")
                if self._setup.needs_installing:
                    await install_product(client, image=self._request.setup.image, namespace=self.layout.namespace)
                if self._setup.turns_packing_on:
                    await make_packing_default(client)
                await follow_repository(
                    client, checkout, self._setup.tenant, self._setup.live, secrets, kinds=self._list_kinds()
                )
                limit_s = self._request.setup.timeout_s
                await wait_for_comparisons(
                    client, self._setup.tenant, devices, head=head, limit_s=limit_s, progress=progress
                )
                await wait_for_neighbors(client, self._setup.tenant.namespace, devices, progress=progress)
            self.advice += await self._setup.system.fetch_advice(client, self.layout.namespace)
