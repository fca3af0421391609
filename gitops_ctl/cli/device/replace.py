"""`gitops-ctl device replace`: another chassis takes the place of a switch, in one commit.

The commit makes the controller forget the old chassis, and carries the consents that the first write needs. The login
with the new host key is stored first, under a name that only the commit refers to. So an interruption at any step
leaves either the old switch as it was, or the new one with all that it needs.

The data is resolved after each edit whose result the next step needs. The new release must be valid before anything is
asked. The Secret for missing values is known only once the data refers to them. The consent names the final spec.
"""

import os
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

import click

from gitops_ctl.api.base import digest_spec
from gitops_ctl.api.cisco.config_kinds import CONFIG_SPECS
from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.cisco.iosxe_config import ANNOTATION_EARLIER_DATA, IOSXEConfig
from gitops_ctl.api.names import (
    ANNOTATION_ALLOW_MANAGEMENT_CHANGE,
    ANNOTATION_FACTS,
    ANNOTATION_MODEL,
    ANNOTATION_RECREATE,
    ANNOTATION_RELEASE_FROM,
    ANNOTATION_TAKES_OVER,
    ANNOTATION_TEXT_ONLY,
    CLI_MANAGER,
    CONSENT_ANNOTATIONS,
)
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.cli.connection import run_async
from gitops_ctl.cli.device.change import DeviceEdit, device_command
from gitops_ctl.cli.device.differences import (
    describe_differences,
    describe_gaps,
    describe_leftovers,
    describe_text_only,
)
from gitops_ctl.cli.device.missing_secrets import describe_secrets, give_values
from gitops_ctl.cli.device.partial_lines import PartialLines
from gitops_ctl.cli.nac.history_source import HistorySource, location_option, open_history
from gitops_ctl.cli.nac.options import report_problems
from gitops_ctl.cli.onboard.access import login_options, prepare_access, require_usable_access
from gitops_ctl.cli.output import Table, echo, format_table
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.host_key import find_pinned_keys
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.core.progress import open_progress
from gitops_ctl.devices.access.credentials import NETCONF_PORT, SshEndpoint
from gitops_ctl.devices.config.driver import load_driver
from gitops_ctl.devices.config.history.states import StoredState
from gitops_ctl.devices.config.model import get_rollback_advice
from gitops_ctl.devices.config.secret_origins import SecretOrigins, SecretPlaces
from gitops_ctl.devices.consequences.facts import NO_FACTS, parse_facts
from gitops_ctl.devices.drivers.importing import load_importer
from gitops_ctl.devices.onboarding.chassis_diff import plan_first_write, predict_settings
from gitops_ctl.devices.onboarding.cluster_objects import decode_secret, plan_login_secrets
from gitops_ctl.devices.onboarding.data_edit import build_device_tree
from gitops_ctl.devices.onboarding.identity import choose_login_name, get_address
from gitops_ctl.devices.onboarding.kept_secrets import KeptSecret, list_kept_secrets, sets_password
from gitops_ctl.devices.onboarding.lists.model import build_device
from gitops_ctl.devices.onboarding.model import AccessOptions, DeviceFacts, OnboardedDevice
from gitops_ctl.devices.onboarding.prerequisites import list_missing_commands
from gitops_ctl.devices.onboarding.reading import read_devices
from gitops_ctl.devices.onboarding.replacement import (
    list_address_changes,
    list_assumed_nodes,
    list_identity_changes,
    list_missing_ports,
)
from gitops_ctl.devices.yang.data.tree import build_data_tree, format_key
from gitops_ctl.devices.yang.plan.model import ConfigPlan
from gitops_ctl.documents.edit.location import list_documents
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import SECRET
from gitops_ctl.workflows.bootstrap.install import TENANT_MANAGER
from gitops_ctl.workflows.changes.device_files import DeclaredDevice
from gitops_ctl.workflows.changes.draft import plan_resolved_files
from gitops_ctl.workflows.changes.live_devices import LiveDevice, get_login_name, list_unused_logins, tie_logins
from gitops_ctl.workflows.changes.secret_values import store_value
from gitops_ctl.workflows.projects.trees import apply_edits


@dataclass(frozen=True, slots=True)
class ReplaceRequest:
    """The options of `device replace`. An empty `address` keeps the old switch's address.

    `history` is the location of the configuration history.
    """

    address: str
    access: AccessOptions
    enforce: bool
    allow_unconfirmed: bool
    allow_partial: bool
    history: str


@click.command("replace")
@click.argument("name")
@click.option("--address", default="", metavar="HOST[:PORT]", help="Where the new switch answers. Default: as before.")
@click.option("--enforce", is_flag=True, help="Write the configuration, although the old switch was only compared.")
@click.option("--allow-unconfirmed", is_flag=True, help="From now on, write to it even though it cannot roll back.")
@click.option("--allow-partial", is_flag=True, help="Write lines without others that the old switch had with them.")
@login_options
@location_option
@device_command
def replace_device(  # noqa: PLR0913 - one parameter per option
    change: DeviceEdit,
    *,
    name: str,
    address: str,
    access: AccessOptions,
    enforce: bool,
    allow_unconfirmed: bool,
    allow_partial: bool,
    location: str,
) -> None:
    """Put a new chassis in the place of a switch, and give it the whole configuration.

    The new chassis needs only an address, a login and NETCONF. It gets the stored login of the old one, unless you
    give another. The command shows its host key, serial number and release, and how it will differ from the old one.

    It asks for each secret that stayed `(on device)` and that the new chassis lacks. In a script, set the environment
    variable that it names. One commit then covers the whole first write, also of logins and management access.
    """
    access = replace(access, confirmed=change.request.yes, is_replacement=True)
    require_usable_access(access)
    request = ReplaceRequest(address, access, enforce, allow_unconfirmed, allow_partial, location)

    device = change.require_device(name)
    change.request = replace(change.request, device=device.name)
    (live,) = change.fetch_live([device])
    ChassisReplacement(change, device, live, request).run()


class ChassisReplacement:
    """One run of `device replace`, which puts a new chassis in the place of a managed switch.

    The constructor logs in to the new chassis and reads it. `run` makes the change.
    """

    def __init__(self, change: DeviceEdit, device: DeclaredDevice, live: LiveDevice, request: ReplaceRequest) -> None:
        self._change = change
        self._device = device
        self._live = live
        self._request = request
        self._name = device.name
        self._target = change.request.target
        self._inventory, self._data = device.require_whole()
        self._old = view_as(CiscoDevice, self._inventory.obj)
        self._old_login = get_login_name(self._inventory.obj)
        self._old_address = get_address(get_json(self._old.spec))
        self._old_serial = self._old.spec.physical_identity or ""
        self._resolved = self._data.resolve_device(device.entry)
        self._was_enforced = any(
            view_as(IOSXEConfig, item.obj).spec.drift_policy == "revert" for item in device.configs
        )
        self._enforced = [device.entry] if request.enforce else None
        self._is_written = self._was_enforced or request.enforce
        self._stored = {name: decode_secret(secret) for name, secret in live.secrets.items()}
        self._new, facts, self._endpoint = self._read_chassis()
        self._assumed_nodes = list_assumed_nodes(self._resolved, facts.profile)
        self._facts = replace(facts, profile=facts.profile.add_nodes(self._assumed_nodes))
        self._chassis = build_data_tree(self._facts.profile.dialect.tables, self._facts.imported.configuration)

    def run(self) -> None:
        """Show the replacement, ask for what is missing, and commit it."""
        self._require_own_chassis()
        if not self._has_same_serial:
            self._change.require_no_apps(self._device, self._live, may_be_dead=True)
        self._data.set_profile(self._device.entry, self._facts.profile)
        adopted = [*self._keep_address(), *self._keep_identity()]
        configs = self._resolve_configs()  # ends the command if the new release or model lacks a key of the data
        kept = list_kept_secrets(self._resolved, self._chassis, self._facts.profile) if self._is_written else []
        needed = [secret for secret in kept if not secret.is_present]
        if self._is_done(needed):
            echo(f"{self._name} has this chassis already, so there is nothing to replace. Next: `gitops-ctl follow`.")
            return

        edited = self._data.resolve_device(self._device.entry)
        declared = SecretPlaces(edited.driver, edited.configuration, edited.secret_pointers)
        plan = plan_first_write(declared, self._facts.running, self._facts.profile)
        if self._is_written:
            self._facts.profile.dialect.require_known_values(edited.configuration, self._facts.imported.configuration)
        self._require_writable(plan)
        self._require_rollback()
        self._require_lasting_login()

        last = self._fetch_last_state()
        partial = self._find_partial_lines(plan, last)
        partial.require_whole_commands()

        differences = self._describe_differences(declared, plan, last, self._fetch_secret_values(configs))
        echo("", *self._compare_chassis(), *differences, *describe_secrets(kept), "")
        if not self._request.allow_partial:
            partial.require_whole_groups()  # after the differences, which have the lines to paste

        echo(*adopted, *partial.describe_groups(), *self._describe_effects())
        values_secret, values = give_values(self._change, self._device, self._resolved, needed, self._resolve_configs)
        login = self._edit_inventory()
        self._edit_configs()
        self._store_and_commit(login, NamespacedName(self._device.key.namespace, values_secret), values)

    def _read_chassis(self) -> tuple[OnboardedDevice, DeviceFacts, SshEndpoint]:
        host, port = self._old_address
        listed = build_device(self._name, self._request.address or (f"[{host}]" if ":" in host else host), "--address")
        new = OnboardedDevice(
            replace(listed, port=listed.port or port),
            get_json(self._old.spec),
            data_driver=self._resolved.driver,
            keeps_running=True,
        )
        prepare_access([new], self._request.access, self._stored)
        try:
            with open_progress(sys.stderr) as progress:
                run_async(read_devices([new], parallel=1, progress=progress))
        except GitopsError as error:
            if error.code is ErrorCode.DEVICE_CREDENTIAL_REFUSED and self._request.access.uses_stored_login:
                error.hint = "create the old login on the new switch, or pass --username with the one that it has"
            raise
        if new.error is not None:
            if commands := list_missing_commands(new):
                new.error.hint = f"enter `{commands[0]}` on the new switch; if it has another address, pass --address"
            raise new.error
        assert new.facts is not None
        assert new.endpoint is not None
        return new, new.facts, new.endpoint

    def _require_own_chassis(self) -> None:
        """Refuse a new chassis that reports no serial number, or has the serial number or address of another device.

        A wrong --address would otherwise overwrite that device's configuration.
        """
        serial = self._facts.serial
        if not serial:
            message = f"the device at {self._new.address} reports no serial number, so it cannot be told from another"
            hint = f"run `gitops-ctl device retire {self._name}`, and onboard the device; that imports what it has now"
            raise Refused(message, code=ErrorCode.PHYSICAL_IDENTITY_INVALID, hint=hint)
        for text in dict.fromkeys((serial, serial.lower(), self._endpoint.address)):
            for other in self._change.list_documents(text):
                spec = view_as(CiscoDevice, other.obj).spec
                is_same = (spec.physical_identity or "").lower() == serial.lower()
                is_same |= get_address(get_json(spec)) == (self._endpoint.address, self._endpoint.port)
                if is_same and other.id.kind == "CiscoDevice" and other.id != self._inventory.id:
                    message = f"the chassis {serial} at {self._new.address} is {other.id.name}; nothing was changed"
                    hint = (
                        f"correct --address; to reuse that switch, first run `gitops-ctl device retire {other.id.name}`"
                    )
                    raise Refused(message, code=ErrorCode.DUPLICATE_IDENTITY, subject=str(other.file), hint=hint)

    @property
    def _has_same_serial(self) -> bool:
        return self._old_serial.lower() == self._facts.serial.lower()

    def _find_old_key(self) -> str:
        stored = self._stored.get(self._old_login, {})
        host, port = self._old_address
        text = stored.get("known_hosts", b"").decode(errors="replace")
        return next((key.fingerprint for key in find_pinned_keys(text, host=host, port=port, required=False)), "")

    def _is_done(self, needed: Sequence[KeptSecret]) -> bool:
        """Return True if nothing is left to do, as after an earlier run of this replacement.

        The serial number, host key and address must be as recorded. No secret may be `needed`, and neither enforcing
        nor unconfirmed writes may be left to turn on.
        """
        is_same = self._has_same_serial and self._find_old_key() == self._endpoint.host_keys[0].fingerprint
        is_same = is_same and self._old_address == (self._endpoint.address, self._endpoint.port)
        return is_same and not needed and self._is_written == self._was_enforced and not self._lacks_opt_in()

    def _lacks_opt_in(self) -> bool:
        can_roll_back = self._facts.mode.has_rollback_timer and not self._resolved.cli
        return self._is_written and not can_roll_back and not self._old.spec.allow_unconfirmed_writes

    def _require_rollback(self) -> None:
        if self._lacks_opt_in() and not self._request.allow_unconfirmed:
            is_cli = self._facts.mode.has_rollback_timer
            cause = (
                "no switch rolls back the CLI templates of the data" if is_cli else "the new switch cannot roll back"
            )
            advice = "" if is_cli else f"{get_rollback_advice(self._facts.driver)} and run this again, or "
            hint = f"{advice}pass --allow-unconfirmed; a write that cuts the switch off then needs its console"
            raise Refused(f"{cause}; nothing was changed", code=ErrorCode.USAGE, subject=self._name, hint=hint)

    def _require_writable(self, plan: ConfigPlan) -> None:
        """Refuse a first write that the worker would refuse, because the release of the new chassis is too old."""
        problems = list(load_driver(self._facts.driver).list_unwritable(plan.edit, self._facts.profile))
        if problems and self._is_written:
            message = f"the first write would be refused, so nothing was changed: {format_list(problems, limit=1)}"
            hint = f"upgrade the new switch to {self._facts.profile.releases[0]} or newer, and run this again"
            raise Refused(message, code=ErrorCode.USAGE, subject=self._name, hint=hint)

    def _find_partial_lines(self, plan: ConfigPlan, last: StoredState | GitopsError) -> PartialLines:
        old = last.parse() if isinstance(last, StoredState) else None
        records = [view_as(IOSXEConfig, config).status.ownership or "" for config in self._live.configs.values()]
        return PartialLines(self._name, plan, old, records, self._facts.profile.dialect)

    def _require_lasting_login(self) -> None:
        """Refuse if the first write would change the password that was used to log in to the new chassis.

        The worker would be locked out, and the write would be rolled back.
        """
        login = self._endpoint.login
        stored = self._stored.get(self._old_login, {})
        is_other = login.password and stored.get("password", b"") not in (b"", login.password.encode())
        if self._is_written and is_other and sets_password(self._resolved, login.username):
            message = f"the data sets the password of {login.username}, and the new switch has another one"
            hint = "give that user the usual password on the new switch, and run this again without a login option"
            raise Refused(f"{message}; nothing was changed", code=ErrorCode.USAGE, subject=self._name, hint=hint)

    def _compare_chassis(self) -> list[str]:
        facts = self._facts
        host, port = self._old_address
        old_model = self._old.metadata.annotations.get(ANNOTATION_MODEL, "")
        rows = (
            ("address", f"{host} port {port}", f"{self._endpoint.address} port {self._endpoint.port}"),
            ("host key", self._find_old_key(), self._endpoint.host_keys[0].fingerprint),
            ("serial number", self._old_serial, facts.serial),
            ("model", old_model, facts.model),
            ("release", self._resolved.declared_profile.get("release", ""), facts.profile.release),
        )
        table = Table((self._name, "OLD", "NEW"), tuple(tuple(cell or "-" for cell in row) for row in rows))
        return format_table(table, wide=True, width=None).splitlines()

    def _describe_differences(
        self, declared: SecretPlaces, plan: ConfigPlan, last: StoredState | GitopsError, secret_values: list[str]
    ) -> Iterator[str]:
        driver = self._facts.driver
        profile = self._facts.profile
        secrets = SecretOrigins(secret_values, [declared])
        new = predict_settings(plan, driver, profile, secrets)

        text_only = self._old.metadata.annotations.get(ANNOTATION_TEXT_ONLY, "")
        if isinstance(last, GitopsError):
            from_git = predict_settings(plan_first_write(declared, None, profile), driver, profile, secrets)
            yield from describe_leftovers(from_git, new, last.message)
        else:
            yield from describe_differences(last, new, profile, text_only=text_only)
        yield from describe_text_only(text_only)
        if self._resolved.cli:
            yield "The CLI templates of the data are sent too. This comparison does not include their effect."
        yield from describe_gaps(new, load_importer(driver).unread)

    def _fetch_last_state(self) -> StoredState | GitopsError:
        """Return the old chassis's last configuration in the history, or why that is not known."""
        source = HistorySource(
            location=self._request.history,
            namespace=self._device.key.namespace,
            directory=self._change.checkout.path,
            kubeconfig=self._target.kubeconfig,
            context=self._target.context,
        )
        try:
            with open_history(self._name, source) as history:
                return history.read_state(history.entries[0])
        except GitopsError as error:
            return error

    def _fetch_secret_values(self, configs: Sequence[JsonObject]) -> list[str]:
        """Return the login's secrets and those of `configs`. The new chassis may show one in any setting."""
        references = [item for config in configs for item in view_as(IOSXEConfig, config).spec.secret_refs]

        async def fetch(client: KubeClient) -> list[str]:
            values = list(self._endpoint.login.secrets)
            for name in {item.name for item in references}:
                stored = decode_secret(await client.find(SECRET.path(self._device.key.namespace, name)) or EMPTY)
                values += (stored[item.key].decode(errors="replace") for item in references if item.key in stored)
            return values

        return self._change.cluster.run(fetch)

    def _keep_identity(self) -> Iterator[str]:
        """Edit the data so that the old serial number is not written to the new chassis. Yield a line for each edit."""
        for node, value in list_identity_changes(build_device_tree(self._resolved), self._chassis, self._facts):
            self._data.set_value(self._resolved, node.pointer, value)
            yield f"The switch keeps its identity: {format_key(node.key)} becomes {value} in the data."

    def _keep_address(self) -> Iterator[str]:
        """Edit the data so that the first write keeps the chassis's present address. Yield a line for each edit."""
        for node, value in list_address_changes(
            build_device_tree(self._resolved), self._chassis, self._endpoint.address
        ):
            self._data.set_value(self._resolved, node.pointer, value)
            yield f"The switch keeps its address: {format_key(node.key)} becomes {value} in the data."

    def _describe_effects(self) -> Iterator[str]:
        if self._has_same_serial:
            yield "The serial number is the same, so the switch is treated as erased: Git forgets what it wrote to it."
        if ports := list_missing_ports(build_device_tree(self._resolved), self._chassis):
            yield f"warning: the new switch lacks {format_list(ports)}, and will refuse them; edit the data first."
        if nodes := format_list(self._assumed_nodes):
            yield f"warning: the data needs {nodes}; an earlier maintenance release than the old switch's may refuse it."
        if problem := self._live.describe_open_change():
            yield f"warning: {problem}. The new switch gets that change too; if it is wrong, revert it first."
            yield "Other devices that it has halted stay halted."
        yield from self._live.describe_release()
        yield from self._live.waits
        if self._is_written:
            yield f"{self._name} gets its whole configuration. Signing also consents to changing its logins and access."
        else:
            yield f"{self._name} is not enforced, so nothing is written to it. To configure it, add --enforce."

    def _resolve_configs(self) -> list[JsonObject]:
        """Return the configurations of the device with the edits so far. An error in the data ends the command.

        It resolves as `commit` will, so a consent for the result holds for the commit. Only edited devices are resolved
        again.
        """
        change = self._change
        tree = apply_edits(change.tree, change.edits)
        updates = plan_resolved_files(change.checkout, tree, change.resolved, enforced=self._enforced)
        report_problems([item for update in updates for item in update.problems if item.is_error], change.checkout.path)
        written = {path: data for update in updates for path, data in update.plan.changed.items()}
        return [
            list_documents(item.file, written.get(item.file.as_posix()) or change.read(item))[item.index].obj
            for item in self._device.configs
        ]

    def _edit_inventory(self) -> JsonObject:
        """Edit the CiscoDevice so that it names the new chassis and a new credential Secret.

        Returns that Secret, which is not stored yet.
        """
        change = self._change
        inventory = self._inventory
        endpoint = self._endpoint
        taken = {*self._live.secret_users, *self._live.secrets}
        login = choose_login_name(self._name, taken)
        if not self._has_same_serial:
            change.set_field(inventory, ("spec", "physicalIdentity"), self._facts.serial)
        # It also releases the switch from an upgrade that it can no longer finish.
        if not self._has_same_serial or self._live.upgrade_name:
            change.annotate(inventory, ANNOTATION_RECREATE, self._live.uid or None)
        if self._has_same_serial and self._live.upgrade_uid:
            change.annotate(inventory, ANNOTATION_RELEASE_FROM, self._live.upgrade_uid)
        change.set_field(inventory, ("spec", "address"), endpoint.address)
        change.set_field(inventory, ("spec", "netconfPort"), None if endpoint.port == NETCONF_PORT else endpoint.port)
        change.set_field(inventory, ("spec", "credentialSecretRef", "name"), login)
        change.annotate(inventory, ANNOTATION_MODEL, self._facts.model or None)
        # The new chassis has a hidden line only if a person enters it, so `onboard` must read them again.
        if parse_facts(self._old.metadata.annotations.get(ANNOTATION_FACTS, "")) not in (None, NO_FACTS):
            change.annotate(inventory, ANNOTATION_FACTS, None)
        if endpoint.allow_sha1:
            change.set_field(inventory, ("spec", "allowSshSha1"), True)
        if self._request.allow_unconfirmed:
            change.set_field(inventory, ("spec", "allowUnconfirmedWrites"), True)
        new = replace(self._new, declared={"credentialSecretRef": {"name": login}})
        return plan_login_secrets([new], {}, namespace=self._device.key.namespace)[0]

    def _edit_configs(self) -> None:
        """Edit the device's configuration documents so that the Sync recreates their objects.

        If the device is enforced, each also gets the consent to change management access, bound to its final spec.
        """
        change = self._change
        for config in self._device.configs:
            declared, live = (view_as(IOSXEConfig, obj) for obj in (config.obj, self._live.configs.get(config.id.name)))
            count = max(item.spec.device_ref.replacement or 0 for item in (declared, live))
            change.set_field(config, ("spec", "deviceRef", "replacement"), count + 1)
            # They describe the old chassis, and the new object has no record that they were carried out.
            change.set_field(config, ("spec", "removals"), None)
            for name in (ANNOTATION_TAKES_OVER, ANNOTATION_EARLIER_DATA, *CONSENT_ANNOTATIONS):
                if name in get_object(config.obj, "metadata", "annotations"):
                    change.annotate(config, name, None)
            change.annotate(config, ANNOTATION_RECREATE, live.metadata.uid or None)
        for config, final in zip(self._device.configs, self._resolve_configs(), strict=True):
            if self._is_written:
                digest = digest_spec(CONFIG_SPECS[config.id.kind], final)
                change.annotate(config, ANNOTATION_ALLOW_MANAGEMENT_CHANGE, digest)

    def _store_and_commit(self, login: JsonObject, values_secret: NamespacedName, values: Mapping[str, str]) -> None:
        path = SECRET.path(*NamespacedName.from_object(login))
        old = {name: users for name, users in list_unused_logins([self._live]).items() if name == self._old_login}
        # A replacement that waits for its approval has stored a login under the same name.
        earlier: JsonObject | None = self._change.cluster.run(lambda client: client.find(path))

        async def store(client: KubeClient) -> None:
            await client.apply(path, login, manager=TENANT_MANAGER, force=True)
            # An earlier run may have tied a login of this name to the device, which is about to be deleted.
            await tie_logins(client, {get_str(login, "metadata", "name"): [self._live]}, is_tied=False)
            for key, value in values.items():
                await store_value(client, values_secret, key, os.fsencode(value))
            await tie_logins(client, old, is_tied=True)

        async def undo(client: KubeClient) -> None:
            if earlier is None:
                await tie_logins(client, old, is_tied=False)
                await client.delete(path)
            else:
                await client.apply(path, {**login, "data": earlier["data"]}, manager=TENANT_MANAGER, force=True)
            if values:
                await client.patch_merge(
                    SECRET.path(*values_secret), {"data": dict.fromkeys(values)}, manager=CLI_MANAGER
                )

        with self._change.undo_unless_signed(undo):
            self._change.cluster.run(store)
            self._change.commit(f"Replace {self._name} with the chassis {self._facts.serial}", enforced=self._enforced)
