"""A simulated IOS-XE switch: datastores, locks, confirmed commit, and faults for tests.

`server.SwitchServer` serves it over SSH. It knows the YANG nodes of the mapping tables, but no `must` rules or
references between nodes, and it has no command parser: CLI blocks are kept as text.
The modules `ios`, `rewrites` and `sequenced_lists` do what users report of real devices, and cite those reports.
"""

from collections import deque
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from typing import Any, Final

from lxml import etree

from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxe.config.roots import join_roots, list_roots
from gitops_ctl.devices.model.interfaces import is_physical_port
from gitops_ctl.lab.simulators.gnoi import switch as software
from gitops_ctl.lab.simulators.iosxe.datastore import apply_edit, load_schema, render_xml
from gitops_ctl.lab.simulators.iosxe.errors import build_refusal
from gitops_ctl.lab.simulators.iosxe.etherchannel import TreePath, copy_to_members
from gitops_ctl.lab.simulators.iosxe.ios import IosState, check_commands, check_users, estimate_seconds, starts_sync
from gitops_ctl.lab.simulators.iosxe.management import ManagementPath
from gitops_ctl.lab.simulators.iosxe.peering import CabledSwitch, observe_peering
from gitops_ctl.lab.simulators.iosxe.release_change import convert_configuration
from gitops_ctl.lab.simulators.iosxe.sequenced_lists import check_entries, drop_entries, keep_ignored, list_ignored
from gitops_ctl.lab.simulators.iosxe.state import advance_time, new_device
from gitops_ctl.lab.simulators.links import follow_switch_links, index_switch_interfaces
from gitops_ctl.lab.simulators.netconf.datastores import Datastores, PendingCommit
from gitops_ctl.lab.simulators.netconf.device import Fault, SimulatedDevice
from gitops_ctl.lab.simulators.netconf.errors import RpcFailure
from gitops_ctl.lab.simulators.netconf.tree import Tree, get_node

__all__ = ["Fault", "SimulatedSwitch"]

NATIVE: Final = "http://cisco.com/ns/yang/Cisco-IOS-XE-native"

CONFIRMED_COMMIT: Final = ("candidate:1.0", "confirmed-commit:1.0", "confirmed-commit:1.1")
SESSION_BOUND_COMMIT: Final = ("candidate:1.0", "confirmed-commit:1.0")
CANDIDATE_WITHOUT_TIMER: Final = ("candidate:1.0", "writable-running:1.0")
"""As in the hellos that Cisco publishes for the Catalyst 9000 and 8000V."""
WRITABLE_RUNNING: Final = ("writable-running:1.0",)
SYNC_USER: Final = "yang_mgmt_infra"
"""The switch's own account, which holds the datastore after a write.

The log is in https://github.com/CiscoDevNet/terraform-provider-iosxe/issues/201. No notification was captured.
"""
FULL_SYNC_S: Final = 2.0
RELOAD_S: Final = 3.0
_PART_NUMBERS: Final = {"C8000V": "C8000V", "ISR": "ISR4451-X/K9"}


class SwitchDatastores(Datastores):
    """The NETCONF datastores of a simulated IOS-XE switch: running, one candidate for all sessions, and startup.

    Running holds what was sent until the device syncs it, which replaces it with the form in which IOS stores it. That
    waits for every lock and for a clean candidate (the grouping sync-status of cisco-ia.yang).

    Attributes:
        rewrites_at_once: running shows the form of IOS right after each change.
        ignored: the list entries that running shows and IOS lacks. Only `sync_from_ios` and a reload reveal that.
        ports: the only physical ports that IOS takes, or None for any.
        commit_s: how long a commit takes that has changes. One that only confirms takes no time.
    """

    def __init__(self, initial: Tree, clock: Clock) -> None:
        super().__init__(initial, clock)
        self.startup = initial
        self._uncommitted: Tree | None = None
        self.ios = self._ios_backup = IosState()
        self.ignored: frozenset[TreePath] = frozenset()
        self.rewrites_at_once = False
        self.ports: frozenset[str] | None = None
        self.commit_s = 0.0
        self._is_stale = False
        self._pending_sync_s = 0.0
        self._syncs_until_s = 0.0

    def get(self, name: str, session_id: int = 0) -> Tree:
        if name == "candidate" and self._uncommitted is not None:
            return self._uncommitted
        return self.startup if name == "startup" else self.running

    def put(self, name: str, tree: Tree, session_id: int) -> None:
        self.check_unlocked(name, session_id)
        if name == "candidate":
            self._uncommitted = tree
        else:
            self._send_commands(tree)

    def set_running(self, tree: Tree, *, sync_s: float = 0.0) -> None:
        """Replace the running configuration, ignoring locks and IOS's checks.

        The device's next sync with IOS then keeps it busy for at least `sync_s` seconds.
        """
        tree = copy_to_members(self.running, tree)
        self.ios = self.ios.enter(self.running, tree)
        self.ignored = keep_ignored(self.running, tree, self.ignored)
        self.running = tree
        self._is_stale = True
        self._pending_sync_s = max(self._pending_sync_s, sync_s)
        if self.rewrites_at_once:
            self._copy_from_ios()

    def _send_commands(self, tree: Tree) -> None:
        self.check_ports(tree)
        check_commands(self.running, tree)
        check_entries(self.running, tree, self.ignored)
        ignored = list_ignored(self.running, tree, self.ignored)
        self.work_s += estimate_seconds(self.running, tree)
        self.ios = self.ios.create_vlans(self.running, tree)
        self.set_running(tree, sync_s=FULL_SYNC_S if starts_sync(self.running, tree) else 0.0)
        self.ignored = ignored

    def check_ports(self, tree: Tree) -> None:
        """Raise RpcFailure if a configuration names a port that the switch does not have."""
        if self.ports is None:
            return
        for name in index_switch_interfaces(tree.get("native", {})):
            port = name.partition(".")[0]
            if is_physical_port(port) and port not in self.ports:
                raise build_refusal(f"interface {name}", "% Invalid input detected at '^' marker.")

    def sync_from_ios(self) -> None:
        """Read all of IOS's configuration again, as the RPC `sync-from` does."""
        self.set_running(self.show_entered())

    def show_entered(self) -> Tree:
        """Return running without the list entries that IOS has ignored."""
        return drop_entries(self.running, self.ignored)

    def _copy_from_ios(self) -> None:
        self.running = self.ios.show(self.running)
        self._is_stale = False
        self.ios = replace(self.ios, lost_addresses=(), new_vlans=frozenset())

    def run_sync(self) -> None:
        if self.locks or self._uncommitted is not None:
            return
        if self._is_stale:
            self._copy_from_ios()
        if self._pending_sync_s:
            self._syncs_until_s = self._clock.boot_s() + self._pending_sync_s
            self._pending_sync_s = 0.0

    def is_syncing(self) -> bool:
        return self._clock.boot_s() < self._syncs_until_s

    def describe_sync(self) -> dict[str, bool]:
        """Return the flags of the reply to `is-syncing`: whether a sync runs or waits, and what it waits for."""
        is_waiting = self._pending_sync_s > 0
        return {
            "syncing": self.is_syncing(),
            "syncs-pending": is_waiting,
            "running-datastore-locked": is_waiting and "running" in self.locks,
            "candidate-datastore-locked": is_waiting and "candidate" in self.locks,
            "candidate-datastore-dirty": is_waiting and self._uncommitted is not None,
        }

    def show_ios(self) -> Tree:
        """Return the running configuration as IOS holds and saves it, which the datastore shows only after a sync."""
        return self.ios.show(self.show_entered()) if self._is_stale else self.show_entered()

    def lock(self, name: str, session_id: int) -> None:
        if name in self.locks:
            holder = self.locks[name]
            raise RpcFailure("lock-denied", "the lock is held", info=f"<session-id>{holder}</session-id>")
        if name == "candidate" and self._uncommitted is not None:
            raise RpcFailure("resource-denied", "the candidate has uncommitted changes")
        if name == "running" and self.pending is not None and self.pending.session_id != session_id:
            raise RpcFailure("in-use", "a confirmed commit is pending")
        self.locks[name] = session_id

    def unlock(self, name: str, session_id: int) -> None:
        if self.locks.get(name) != session_id:
            raise RpcFailure("operation-failed", "this session does not hold the lock")
        del self.locks[name]
        if name == "candidate":
            self._uncommitted = None

    def discard(self, session_id: int) -> None:
        self.check_unlocked("candidate", session_id)
        self._uncommitted = None

    def commit(self, session_id: int, *, persist_id: str | None, timeout_s: int | None, persist: str | None) -> None:
        self._check_pending(session_id, persist_id)
        self.check_unlocked("running", session_id)
        self.check_unlocked("candidate", session_id)
        backup, ios = (self.pending.backup, self._ios_backup) if self.pending else (self.running, self.ios)
        self._send_commands(self.get("candidate"))
        if self._uncommitted is not None:
            self.work_s += self.commit_s
        self._uncommitted = None
        self.pending = None
        if timeout_s is not None:
            self.pending = PendingCommit(backup, self._clock.boot_s() + timeout_s, session_id, persist)
            self._ios_backup = ios

    def reload(self) -> None:
        """Reset running to the startup configuration, as a reboot does. The candidate and a pending commit are lost."""
        self.running = self.startup
        self._uncommitted = None
        self.pending = None
        self.ios = IosState()
        self.ignored = frozenset()

    def _roll_back(self) -> None:
        assert self.pending is not None
        self.ios = replace(self.ios, lost_addresses=self._ios_backup.lost_addresses)
        self._is_stale = True
        self.ignored = list_ignored(self.running, self.pending.backup, self.ignored)
        self.running = self.pending.backup
        self._uncommitted = None
        self.pending = None


class SimulatedSwitch(SimulatedDevice[SwitchDatastores]):
    """A simulated IOS-XE switch with its datastores and its operational state."""

    def __init__(  # noqa: PLR0913  each is a property of the device
        self,
        name: str,
        *,
        serial: str = "FOC0000X0AA",
        capabilities: tuple[str, ...] = CONFIRMED_COMMIT,
        management: ManagementPath | None = ManagementPath(),
        clock: Clock | None = None,
        release: str = "17.18",
        platform: str = "C9000",
    ) -> None:
        """Create a switch whose configuration has its release, its hostname and the management interface, if any.

        With an empty `platform` it announces none, and accepts the YANG nodes of all platforms.
        """
        clock = clock or SystemClock()
        super().__init__(name, SwitchDatastores({}, clock), capabilities, clock)
        self.platform = platform
        self.sync_user = SYNC_USER
        self._extra_nodes: dict[str, tuple[str, ...]] = {}
        self.far_ends: dict[str, tuple[CabledSwitch, str]] = {}
        self.management = management
        device = new_device(serial)
        if not device["running"].startswith(f"{release}."):
            device = new_device(
                serial, version=".".join([*(part.zfill(2) for part in release.split(".")[:2]), "01.0.1.1"])
            )
        self.operational = device | {"iox": None, "platform": _PART_NUMBERS.get(platform, device["platform"])}
        """The state behind `<get>`; see `state.new_device`."""
        self.is_syncing = False
        self._is_reloading = False
        self.cli_blocks: list[str] = []
        self.text_only: list[tuple[str, ...]] = []
        """Lines that `show running-config` has and NETCONF hides, each after its parent lines."""
        self.commands: deque[str] = deque(maxlen=1000)
        """The latest commands of the command line."""
        self.edit(f"<version>{release}</version><hostname>{name}</hostname>{management.to_xml() if management else ''}")
        self._datastores.startup = self._datastores.running

    def read(self, subtree: etree._Element | None = None, *, source: str = "running") -> etree._Element | None:
        """Return the datastore `source` as `<native>`, or the part that the filter `subtree` selects; None if empty."""
        with self.access() as datastores:
            text = render_xml(datastores.get(source), None if subtree is None else list_roots(subtree))
        return join_roots(etree.fromstring(f"<data>{text}</data>"))

    def edit(
        self, native: etree._Element | str, *, sync_s: float = 0.0, user: str = "console", is_checked: bool = False
    ) -> None:
        """Change the running configuration as a person at the console would, ignoring locks. Raises RpcFailure.

        `native` is the element of an edit-config, or as text also just its content, in which `nc:` is declared. The
        sync that follows keeps the device busy for `sync_s`. With `is_checked`, a user with both a password and a
        secret is refused.
        """
        if isinstance(native, str):
            root = f'<native xmlns="{NATIVE}" xmlns:nc="{load_schema().namespace}">{native}</native>'
            native = etree.fromstring(native if native.lstrip().startswith("<native") else root)
        with self.access(user) as datastores:
            edited = apply_edit(datastores.running, list_roots(native))
            if is_checked:
                datastores.check_ports(edited)
                check_users(datastores.running, edited)
            datastores.set_running(edited, sync_s=sync_s)
            # What the console takes, this maintenance release has.
            self._extra_nodes[self.profile.release] = self.profile.add_shown_nodes(native).extra_nodes

    def save(self) -> None:
        """Save the running configuration to startup, as `write memory` at the console would."""
        with self.access() as datastores:
            datastores.startup = datastores.show_ios()

    def set_ports(self, names: Sequence[str]) -> None:
        """Give the switch exactly these physical ports. Each has a link unless it is shut down, or its cable is dark."""
        self._datastores.ports = frozenset(names)
        idle = {"oper": "up", "speed": 10**9, "inKbps": 0, "outKbps": 0}
        self.operational["interfaces"] = [{"name": name, **idle} for name in names]

    def set_power(self, *, is_on: bool) -> None:
        """Turn the switch on or off. When it goes off, its sessions end and all that was not saved is lost."""
        with self.access() as datastores:
            self.is_powered = is_on
            if not is_on:
                self.end_sessions()
                datastores.reload()

    def replace_chassis(self, serial: str, *, user: str) -> None:
        """Turn the switch into a new chassis with `serial`, and erase its configuration.

        It keeps only its release, the management address and the local user `user`.
        """
        self.set_power(is_on=False)
        with self.access() as datastores:
            old = datastores.running["native"]
            users = {key: entry for key, entry in old.get("username", {}).items() if key == (user,)}
            blank = {"version": old["version"], "hostname": "Switch"} | ({"username": users} if users else {})
            datastores.running = {"native": blank}
            self.edit(self.management.to_xml() if self.management else "")
            datastores.startup = datastores.running
            self.operational["serial"] = serial
            self.text_only = []
        self.set_power(is_on=True)

    @property
    def profile(self) -> Profile:
        """The switch's release and platform.

        The release is the `version` in running, so an edit of that leaf is an upgrade.
        """
        release = get_node(self._datastores.running, "native", "version") or ""
        return Profile(release, self.platform, self._extra_nodes.get(release, ()))

    @property
    def has_fixed_ports(self) -> bool:
        return self._datastores.ports is not None

    @property
    def is_up(self) -> bool:
        return self.is_powered and self.operational.get("downUntil", 0) <= self.clock.wall().timestamp()

    @property
    def has_scp_server(self) -> bool:
        return get_node(self.peek_running(), "native", "ip", "scp", "server", "enable") is not None

    @contextmanager
    def change_software(self) -> Iterator[dict[str, Any]]:
        """Lock the switch, and yield its state for a change of its flash or its installed software."""
        with self._mutex:
            if "gnoi" not in self.operational:
                self.operational = software.add_gnoi_state(self.operational, rebootS=RELOAD_S)
            self.advance_software()
            yield self.operational

    def advance_software(self) -> None:
        """Finish the installs that are due, and begin or end a reload.

        A reload ends all sessions and loses what was not saved. The switch comes back with the release that it booted.
        """
        if "gnoi" not in self.operational:
            return
        with self.access() as datastores:
            device = self.operational
            boot_time = device["bootTime"]
            now = self.clock.wall().timestamp()
            advance_time(device, now)
            software.advance_time(device, now)

            has_booted = device["bootTime"] != boot_time
            if (device["downUntil"] or has_booted) and not self._is_reloading:
                self.end_sessions()
                datastores.reload()
            self._is_reloading = bool(device["downUntil"])

            if has_booted:
                release = ".".join(part.removeprefix("0") for part in device["running"].split(".")[:2])
                datastores.startup = convert_configuration(
                    datastores.startup, self.profile, Profile(release, self.platform)
                )
                datastores.reload()

    def observe(self) -> dict[str, Any]:
        self.advance_software()
        return observe_peering(self) | self.observe_links()

    def observe_links(self) -> dict[str, Any]:
        """Return the state without HSRP, VRRP and EIGRP. It takes no lock, so that a neighbor can call it."""
        return follow_switch_links(super().observe(), self.peek_running().get("native", {}))

    def is_reachable(self) -> bool:
        return self._admits(ManagementPath.admits_netconf)

    def admits_command_line(self) -> bool:
        """Return True if the running configuration lets a new SSH connection in to a vty line."""
        return self._admits(ManagementPath.admits_command_line)

    def _admits(self, is_open: Callable[[ManagementPath, Tree], bool]) -> bool:
        self.advance_software()
        if self._is_reloading:
            return False
        with self.access() as datastores:
            return self.management is None or is_open(self.management, datastores.show_entered())

    def _select_cabled(self, running: Tree) -> Tree:
        native: Tree = running.get("native", {})
        return native
