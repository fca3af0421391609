"""A simulated IOS-XR router. `SwitchServer` serves it over SSH. It has no command line."""

from typing import Any, Final
from xml.sax.saxutils import escape

from lxml import etree

from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.lab.simulators.iosxr.configuration import (
    MODELS,
    ManagementPort,
    build_view,
    get_text,
    index_interfaces,
    load_schema,
)
from gitops_ctl.lab.simulators.iosxr.storage import hide_unconfigured_ports, store_commit
from gitops_ctl.lab.simulators.iosxr.verifiers import verify_commit
from gitops_ctl.lab.simulators.links import follow_router_links, is_derived
from gitops_ctl.lab.simulators.netconf.datastores import Datastores, PendingCommit
from gitops_ctl.lab.simulators.netconf.device import SimulatedDevice
from gitops_ctl.lab.simulators.netconf.errors import RpcFailure
from gitops_ctl.lab.simulators.netconf.tree import NETCONF, Tree, edit_tree

CONFIRMED_COMMIT: Final = ("candidate:1.0", "confirmed-commit:1.1")
_OTHER_COMMITS: Final = (
    "'CfgMgr' detected the 'warning' condition 'One or more commits have occurred from other configuration sessions'"
)


class RouterDatastores(Datastores):
    """The NETCONF datastores of a simulated IOS-XR router: running, and a candidate for each session.

    There is no startup datastore, because a commit needs no saving.

    Attributes:
        line_cards: the slots that hold a card. A change takes effect with the next commit or `edit`.
        renumbers: a commit of a session numbers the users, servers and domains from 0.
        is_exclusive: someone is in `configure exclusive`.
        empty_reads_per_commit: so many reads of running are empty after each commit that changes it.
        empty_reads: how many of those are left.
    """

    def __init__(self, clock: Clock) -> None:
        super().__init__({}, clock)
        self.line_cards = {0, 1}
        self.renumbers = True
        self.is_exclusive = False
        self.empty_reads_per_commit = self.empty_reads = 0
        self._candidates: dict[int, tuple[Tree, Tree]] = {}
        """By session, running at its first edit, and its candidate."""
        self._view = (self.running, build_view(self.running))

    def view(self, tree: Tree) -> etree._Element:
        """Return a tree as XML. The result is cached, so the caller must not change it."""
        known, view = self._view
        if known is not tree:
            self._view = _, view = tree, build_view(tree)
        return view

    def get(self, name: str, session_id: int = 0) -> Tree:
        is_edited = name == "candidate" and session_id in self._candidates
        return self._candidates[session_id][1] if is_edited else self.running

    def put(self, name: str, tree: Tree, session_id: int) -> None:
        self._check_idle()
        self.check_unlocked(name, session_id)
        if name == "candidate":
            self._candidates[session_id] = self._candidates.get(session_id, (self.running,))[0], tree
        else:
            self.running = tree

    def lock(self, name: str, session_id: int) -> None:
        holders = [holder for store, holder in self.locks.items() if store == name or holder != session_id]
        if holders or self.is_exclusive:
            raise RpcFailure("lock-denied", "", info=f"<session-id>{holders[0] if holders else 0}</session-id>")
        self._check_idle()
        self.locks[name] = session_id

    def unlock(self, name: str, session_id: int) -> None:
        if self.locks.get(name) != session_id:
            raise RpcFailure("lock-denied", "", info=f"<session-id>{self.locks.get(name, 0)}</session-id>")
        del self.locks[name]
        if name == "candidate":
            self._candidates.pop(session_id, None)

    def discard(self, session_id: int) -> None:
        self._check_idle()
        self._candidates.pop(session_id, None)

    def commit(self, session_id: int, *, persist_id: str | None, timeout_s: int | None, persist: str | None) -> None:
        self._check_pending(session_id, persist_id)
        if self.pending is not None and timeout_s is None:
            self.pending = None
            return
        self._check_idle()
        for name in self.locks:
            self.check_unlocked(name, session_id)
        base, tree = self._candidates.get(session_id, (self.running, self.running))
        if base is not self.running:
            raise RpcFailure("operation-failed", _OTHER_COMMITS)
        tree = store_commit(tree, self.line_cards, renumbers=self.renumbers)
        if tree == base:
            self._candidates.pop(session_id, None)
            raise RpcFailure("operation-failed", "No configuration changes to commit")
        verify_commit(self.view(base), self.view(tree))
        self._candidates.pop(session_id, None)
        self.running = tree
        self.empty_reads = self.empty_reads_per_commit
        if timeout_s is not None:
            self.pending = PendingCommit(base, self._clock.boot_s() + timeout_s, session_id, persist)

    def end_session(self, session_id: int) -> None:
        super().end_session(session_id)
        self._candidates.pop(session_id, None)

    def run_sync(self) -> None:
        """Do nothing: on a router, NETCONF and the command line share one database."""

    def _check_idle(self) -> None:
        if self.pending is not None or self.is_exclusive:
            raise RpcFailure("operation-failed", "Datastore locked")

    def _roll_back(self) -> None:
        assert self.pending is not None
        self.running = self.pending.backup
        self.pending = None


class SimulatedRouter(SimulatedDevice[RouterDatastores]):
    """A simulated IOS-XR router. It starts with its hostname and its management interface, if it has one."""

    def __init__(
        self,
        name: str,
        *,
        serial: str = "FOC0000X0RA",
        capabilities: tuple[str, ...] = CONFIRMED_COMMIT,
        management: ManagementPort | None = ManagementPort(),
        clock: Clock | None = None,
        release: str = "24.4.2",
    ) -> None:
        clock = clock or SystemClock()
        super().__init__(name, RouterDatastores(clock), capabilities, clock)
        self.management = management
        # The default of `ssh server rate-limit`: https://github.com/netshot-net/Netshot/issues/309
        self.connection_interval_s = 1.0
        self.operational = {"serial": serial, "release": release}
        """The state behind `<get>`; see `models.build_operational_data`."""
        self.missing_models: set[str] = set()
        """Those of packages that are not installed, such as `clns-isis-oper`."""
        hostname = f"<system-network-name>{escape(name)}</system-network-name>"
        self.edit(f'<hostname xmlns="{MODELS}um-hostname-cfg">{hostname}</hostname>')
        self.edit(management.to_xml() if management else "")

    def read(self) -> etree._Element:
        """Return the running configuration as `<config>`, without the physical ports that have no setting."""
        with self.access() as datastores:
            return build_view(hide_unconfigured_ports(datastores.running))

    def edit(self, config: etree._Element | str, *, user: str = "console") -> None:
        """Commit a change as a person at the console would, ignoring locks and the checks of a commit.

        `config` is the element of an edit-config, or as text also just its content, in which `nc:` is declared. Raises
        RpcFailure if the schema rejects it.
        """
        if isinstance(config, str):
            root = f'<config xmlns="{NETCONF}" xmlns:nc="{NETCONF}">{config}</config>'
            config = etree.fromstring(config if config.lstrip().startswith("<config ") else root)
        with self.access(user) as datastores:
            edited = edit_tree(load_schema(), datastores.running, list(config))
            datastores.running = store_commit(edited, datastores.line_cards, renumbers=False)

    def peek_view(self) -> etree._Element:
        """Return the running configuration as XML, without taking the device's lock.

        The result is cached, so the caller must not change it.
        """
        return self._datastores.view(self.peek_running())

    def _get_idle_timeout_s(self) -> float:
        """Return the idle limit of sessions in seconds: the simulator's own, or the configured one if that is shorter.

        `netconf-yang agent session idle-timeout` is in minutes: see Cisco-IOS-XR-um-netconf-yang-cfg.yang.
        """
        minutes = get_text(self.peek_view(), "netconf-yang/agent/session/idle-timeout")
        return min(60.0 * int(minutes), self.idle_timeout_s) if minutes.isdecimal() else self.idle_timeout_s

    def observe(self) -> dict[str, Any]:
        """Return the operational state.

        Each configured port is up, unless it is shut down or its cable says otherwise.
        """
        config = self.peek_view()
        ports = [
            {"name": name, "oper": "up", "address": get_text(entry, "ipv4/addresses/address/address")}
            for name, entry in index_interfaces(config).items()
            if not is_derived(name)
        ]
        state = {"interfaces": [*ports, {"name": "Null0", "oper": "up"}]} | super().observe()
        return follow_router_links(state, config)

    def is_reachable(self) -> bool:
        with self.access() as datastores:
            return self.management is None or self.management.is_open(datastores.view(datastores.running))
