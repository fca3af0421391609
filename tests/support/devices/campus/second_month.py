"""A team on the campus of `team.py` that edits ACLs by hand, loses switches in a write, and rotates its secrets.

It edits the data with `ticket`, because the data has `!env` references. The verdicts come from the switches.
"""

import asyncio
import contextlib
import random
import re
import shlex
from collections import Counter
from typing import NamedTuple

from lxml import etree

from gitops_ctl.devices.access.netconf.ssh import _SILENCE_S
from tests.support.devices.campus.edits import read_declared
from tests.support.devices.campus.hand_lists import HandLists
from tests.support.devices.campus.network import ADDRESSES, HOST_PORTS, SWITCHES
from tests.support.devices.campus.rules import Rule, require
from tests.support.devices.campus.system import CampusSystem, CommandResult, open_campus_system

FIRST_COMMUNITY = "from-before-onboard"
_SNMP = "http://cisco.com/ns/yang/Cisco-IOS-XE-snmp"
_FIRST_ENABLE_SECRET = (
    "<enable><secret><type>9</type><secret>$9$first$NotTheHashOfAnyPassword</secret></secret></enable>"
)
_SETTLE_S = 1200.0
_COMPARED_S = 330.0
"""A switch that was off may have no subscription yet. Only the next routine comparison then finds an edit by hand."""
_HAS_CHANGES = 2
_LONG_ENOUGH = ("--timeout", "1200")
"""Longer than a request without a reply, the rollback timer and the wait after it."""


class Phase(NamedTuple):
    """A moment in a write: when the switch gets the `number`th request `operation` since the edit, or has answered it."""

    operation: str
    number: int = 1
    is_answered: bool = False


PHASES = {
    "edit": Phase("edit-config"),
    "edited": Phase("edit-config", is_answered=True),
    "commit": Phase("commit"),
    "proof": Phase("commit", is_answered=True),
    "confirm": Phase("commit", 2),
    "confirmed": Phase("commit", 2, is_answered=True),
    "save": Phase("save-config"),
}


class SecondMonthTeam:
    """Runs one seeded story. `counts` says what it covered."""

    def __init__(self, system: CampusSystem, seed: int) -> None:
        self.counts: Counter[str] = Counter()
        self.system = system
        self.switches = system.network.switches
        self._draw = random.Random(seed)
        self._lists = HandLists(system, seed, self.counts)
        self._secrets = [FIRST_COMMUNITY]
        self._community = FIRST_COMMUNITY
        self._community_key = "SNMP_COMMUNITY_1"
        self._enable_key = ""
        self._cut: tuple[str, Phase, Counter[str]] | None = None
        self._exchange_over_campus = system.connections.exchange
        system.connections.exchange = self._exchange_or_cut

    def onboard(self, *, pace: int = 1, enforces: bool = True) -> CommandResult:
        for name in SWITCHES:
            self.switches[name].edit(_FIRST_ENABLE_SECRET)
            self.add_community_by_hand(name, FIRST_COMMUNITY)
        listed = [f"{name}={address}" for name, address in ADDRESSES.items()]
        report = self.run("onboard", *listed, "--username", "automation", "--yes")
        self.system.wait(30)  # the first read of the cabling

        sync = self.system.checkout / "clusters/network/sync.yaml"
        sync.write_text(re.sub("devicesAtOnce: .*", f"devicesAtOnce: {pace}", sync.read_text()))
        self.land(*(["--enforce"] if enforces else []))
        return report

    def run(self, *arguments: str, codes: tuple[int, ...] = (0,)) -> CommandResult:
        done = self.system.run(*arguments)
        require(Rule.STEP_WORKS, done.code in codes, done.text)
        assert not [secret for secret in self._secrets if secret in done.text]
        return done

    def land(self, *options: str) -> CommandResult:
        preview = self.run("commit", "--yes", *options)
        self.run("follow", *_LONG_ENOUGH)
        return preview

    def store(self, key: str, value: str, *, codes: tuple[int, ...] = (0,)) -> CommandResult:
        file = self.system.checkout.parent / "value"
        file.write_text(value)
        self._secrets.append(value)
        return self.run("secret", key, "--value-file", str(file), "--yes", codes=codes)

    def type_secret_line(self, targets: str, line: str, value: str) -> str:
        """Give `ticket` a line with a secret, store that as it says, and return its key."""
        key = re.search(r"gitops-ctl secret (\w+)", self.run("ticket", targets, line.format(value)).text)[1]
        self.store(key, value)
        return key

    # The switches

    def add_community_by_hand(self, name: str, community: str) -> None:
        entry = f'<community-config xmlns="{_SNMP}"><name>{community}</name><permission>ro</permission>'
        self.switches[name].edit(f"<snmp-server>{entry}</community-config></snmp-server>")
        self._save_by_hand(name)

    def add_trap_host_by_hand(self, name: str, address: str, community: str) -> None:
        keys = f"<ip-address>{address}</ip-address><community-or-user>{community}</community-or-user>"
        entry = f"<ip-community>{keys}<version>2c</version></ip-community>"
        self.switches[name].edit(f'<snmp-server><host-config xmlns="{_SNMP}">{entry}</host-config></snmp-server>')

    def _save_by_hand(self, name: str) -> None:
        with self.switches[name].access() as datastores:
            datastores.startup = datastores.show_ios()

    def read_native(self, name: str):
        return self.switches[name]._datastores.show_ios()["native"]

    def read_communities(self) -> dict[str, set[str]]:
        lists = {name: self.read_native(name).get("snmp-server", {}).get("community-config", {}) for name in SWITCHES}
        return {name: {community for (community,) in entries} for name, entries in lists.items()}

    def set_power(self, name: str, *, is_on: bool) -> None:
        self.system.note(f"{name} is {'on' if is_on else 'off'}")
        self.switches[name].set_power(is_on=is_on)

    def cut_power_in_write(self, name: str, phase: Phase) -> None:
        """Wait until the next write of a switch gets to `phase`, and turn the switch off."""
        self._cut = (name, phase, Counter())
        end_s = self.system.loop.time() + _SETTLE_S
        while self._cut is not None:
            assert self.system.loop.time() < end_s, f"no write of {name} got to {phase}"
            self.system.wait(1)

    async def _exchange(self, name, call):
        """The keepalives of SSH end a request to a switch that is off."""
        async with asyncio.timeout(None if self.switches[name].is_powered else _SILENCE_S):
            return await self._exchange_over_campus(name, call)

    async def _exchange_or_cut(self, name, call):
        if self._cut is None or self._cut[0] != name:
            return await self._exchange(name, call)

        _, phase, seen = self._cut
        operation = etree.QName(call.args[0]).localname
        seen[operation] += bool(seen["edit-config"]) or operation == "edit-config"
        if (operation, seen[operation]) != phase[:2]:
            return await self._exchange(name, call)

        reply = await self._exchange(name, call) if phase.is_answered else None
        self._cut = None
        self.set_power(name, is_on=False)
        return reply if phase.is_answered else await self._exchange(name, call)

    # The steps of a story

    def take_random_step(self) -> None:
        rotations = (self.rotate_enable_secret, self._rotate_community)
        step = self._draw.choice((*[self._lose_random_switch] * 3, *rotations, self._lose_switch_in_repair))
        if self._lists.draw.random() < 0.5:
            self._lists.edit_any()
            self.recover()
        step()
        self.recover()

    def describe_port(self, targets: str) -> str:
        text = f"text-{self._draw.randrange(10**6)}"
        self.run("ticket", targets, f"interface GigabitEthernet{HOST_PORTS[0]}", f"description {text}")
        return text

    def read_description(self, name: str) -> str:
        return self.system.network.read(name).ports[HOST_PORTS[0]].description

    def _lose_random_switch(self) -> None:
        name = self._draw.choice([name for name in SWITCHES if name != "core"])  # the station is behind the core
        self.lose_switch(name, self._draw.choice(list(PHASES)))
        self.land_unrelated_commit(name)

    def _lose_switch_in_repair(self) -> None:
        name = self._draw.choice([name for name in SWITCHES if name != "core"])
        self.lose_switch_in_repair(name, self._draw.choice(list(PHASES)))
        self.land_unrelated_commit(name)

    def lose_switch_in_repair(self, name: str, phase: str) -> None:
        """Edit the ACL of a switch by hand and save that. The switch loses power in the write that repairs it."""
        edit = self._draw.choice((self._lists.add_entry, self._lists.resequence))
        edit(name)
        self._save_by_hand(name)
        self.cut_power_in_write(name, PHASES[phase])
        self.counts[f"power cut in a repair: {phase}"] += 1

    def lose_switch(self, name: str, phase: str) -> None:
        """Commit a change of one switch, which loses power in that write."""
        if self._draw.random() < 0.5:
            self.describe_port(name)
        else:
            was_shut = self.system.network.read(name).ports[HOST_PORTS[1]].is_shut
            self.run("ticket", name, f"interface GigabitEthernet{HOST_PORTS[1]}", f"{'no ' * was_shut}shutdown")
        self.run("commit", "--yes", "--allow-outage")
        self.cut_power_in_write(name, PHASES[phase])
        self.counts[f"power cut: {phase}"] += 1

    def land_unrelated_commit(self, dead: str) -> None:
        other = self._draw.choice(sorted(self.system.network.list_reachable()))
        text = self.describe_port(other)
        self.run("commit", "--yes")
        followed = self.system.run("follow", *_LONG_ENOUGH)
        require(Rule.HARMLESS_LANDS, (followed.code, self.read_description(other)) == (0, text), followed.text)
        self._require_noticed(dead)
        self.counts["unrelated commits"] += 1

    def _require_noticed(self, dead: str) -> None:
        """A switch that is off is never ready. `status` fails as soon as the worker says that it is lost."""
        end_s = self.system.loop.time() + _SETTLE_S
        while True:
            status = self.system.run("status")
            require(
                Rule.GREEN_HAS_GIT, not re.search(rf"^device +{dead} +True", status.text, re.MULTILINE), status.text
            )
            if status.code == 1:
                return
            require(Rule.GREEN_HAS_GIT, "ManagementPathLost" not in status.text, status.text)
            require(Rule.GREEN_HAS_GIT, self.system.loop.time() < end_s, status.text)
            self.system.wait(_SILENCE_S / 2)

    def rotate_enable_secret(self) -> list[CommandResult]:
        """Give all switches a new enable secret with the printed consent. Return what named that, and its output."""
        before = {name: self.read_native(name).get("enable") for name in SWITCHES}
        value = f"Enable-{self._draw.randrange(10**9)}"
        if self._enable_key:
            hint = self.store(self._enable_key, value)
        else:
            self._enable_key = self.type_secret_line("common", "enable secret 0 {}", value)
            self.run("commit", "--yes")
            hint = self.run("follow", codes=(1,))

        commands = set(re.findall(r"`gitops-ctl (consent [^`]+)`", hint.text))
        require(Rule.STEP_WORKS, len(commands) == 1, hint.text)
        consent = self.run(*shlex.split(commands.pop()), codes=(_HAS_CHANGES,))
        self.land()

        kept = [name for name in SWITCHES if self.read_native(name).get("enable") == before[name]]
        require(Rule.GREEN_HAS_GIT, not kept, kept)
        self.counts["enable secrets"] += 1
        return [hint, consent]

    def _rotate_community(self) -> None:
        off = self._draw.choice(("", "access-1", "access-3", "dist-2"))
        if off:
            self.set_power(off, is_on=False)
        self.rotate_community(by_ticket=self._draw.random() < 0.5)

    def rotate_community(self, *, by_ticket: bool) -> str:
        old = self._community
        self._community = f"community-{self._draw.randrange(10**9)}"
        if by_ticket:
            self._community_key = self.type_secret_line("common", "snmp-server community {} RO", self._community)
            self.type_secret_line("common", "no snmp-server community {}", old)
            self.run("commit", "--yes")
        else:
            self.store(self._community_key, self._community)

        is_whole = self.system.network.list_reachable() == set(SWITCHES)
        self.run("follow", *_LONG_ENOUGH, codes=(0,) if is_whole else (1,))
        self.counts[f"communities, by {'ticket' if by_ticket else 'secret'}"] += 1
        return self._community

    def recover(self) -> None:
        """Turn all switches on, and retry as `status` says until it is green.

        Then each ACL equals Git, and only the newest community works.
        """
        for name in (name for name, switch in self.switches.items() if not switch.is_powered):
            self.set_power(name, is_on=True)

        if self._lists.edited:
            self._lists.judge_status(_COMPARED_S)
            self._lists.edited.clear()

        end_s = self.system.loop.time() + _SETTLE_S
        while (status := self.system.run("status", "-o", "json")).code or '"ready": "Unknown"' in status.text:
            require(Rule.CAMPUS_RECOVERS, self.system.loop.time() < end_s, status.text)
            self.system.wait(60)
            for command in set(re.findall(r'"command": "gitops-ctl (reconcile [^"]+)"', status.text)):
                self.system.run(*shlex.split(command))

        for name, declared in read_declared(self.system.checkout).items():
            rules = self.system.network.read(name).rules
            require(Rule.GREEN_LIST_EQUALS_GIT, rules == declared.rules, (name, rules))
        communities = self.read_communities()
        require(Rule.GREEN_HAS_GIT, all(found == {self._community} for found in communities.values()), communities)
        require(Rule.NO_BUG, not self.system.errors, self.system.errors)


@contextlib.contextmanager
def open_second_month(home, seed=1):
    """Yield the team before `onboard`. A failure prints all that happened."""
    with open_campus_system(home, seed) as system:
        try:
            yield SecondMonthTeam(system, seed)
        except Exception:
            print("\n".join(system.transcript))
            raise
