"""Somebody edits the ACL of a switch by hand: adds an entry on top, or resequences it. Neither locks the station out."""

import random
from collections import Counter

from tests.support.devices.campus.edits import read_declared
from tests.support.devices.campus.network import ACL, SWITCHES, build_acl_xml
from tests.support.devices.campus.rules import Rule, require
from tests.support.devices.campus.system import CampusSystem

NOTICE_S = 30.0
"""A switch reports a change at once, and the worker then reads it twice. A slow one takes 5 s to log in and 4 s to read."""
_FORGOTTEN_PERMITS = (("permit", "198.51.100.0", "0.0.0.127"), ("permit", "0.0.0.0", "127.255.255.255"))
_REMOVAL = 'xmlns:nc="urn:ietf:params:xml:ns:netconf:base:1.0" nc:operation="remove"'


class HandLists:
    """Makes such edits, and judges `status` by the lists.

    Attributes:
        edited: the switches whose list was edited, since the team last cleared this.
    """

    def __init__(self, system: CampusSystem, seed: int, counts: Counter[str]) -> None:
        self.draw = random.Random(f"lists {seed}")
        self.edited: set[str] = set()
        self._system = system
        self._counts = counts
        self._edited_at_s = -NOTICE_S
        self._was_out_of_reach = False

    def edit_any(self) -> None:
        self.draw.choice((self.add_entry, self.resequence))(self.draw.choice(SWITCHES))

    def add_entry(self, name: str) -> None:
        rules = self._system.network.read(name).rules
        rule = self.draw.choice(_FORGOTTEN_PERMITS)
        free = sorted({1, 2, 3, 4} - rules.keys())
        if free and rule not in rules.values():
            self._edit(name, "entries added by hand", build_acl_xml({self.draw.choice(free): rule}))

    def resequence(self, name: str) -> None:
        """The new numbers may be those that other entries have in Git."""
        rules = self._system.network.read(name).rules
        start, step = self.draw.choice(((100, 10), (20, 10), (5, 5), (1, 1)))
        renumbered = {start + step * position: rules[number] for position, number in enumerate(sorted(rules))}
        emptied = build_acl_xml({}).replace("<standard ", f"<standard {_REMOVAL} ")
        self._edit(name, "lists resequenced by hand", emptied, build_acl_xml(renumbered))

    def _edit(self, name: str, label: str, *edits: str) -> None:
        switch = self._system.network.switches[name]
        # The lock of a write keeps a person out.
        if not switch.is_powered or switch.has_pending_commit():
            return
        for xml in edits:
            switch.edit(xml)
        self._system.note(f"{label}: {ACL} of {name} is now {self._system.network.read(name).rules}")
        self._counts[label] += 1
        self.edited.add(name)
        self._edited_at_s = self._system.loop.time()
        self._was_out_of_reach |= name not in self._system.network.list_reachable()

    def select_edited(self, name: str, keys: set[tuple]) -> set[tuple]:
        """Return the keys of a list that may have been edited after the write. `judge_status` judges those later."""
        return {key for key in keys if key[0] == "rule" and name in self.edited}

    def judge_status(self, notice_s: float = NOTICE_S) -> None:
        """Require that `status` is not green for a switch whose list differs from Git."""
        if self._was_out_of_reach:  # the worker could not read the edit until the troubles ended
            self._edited_at_s = self._system.loop.time()
            self._was_out_of_reach = False
        self._system.wait(max(0.0, self._edited_at_s + notice_s - self._system.loop.time()))
        declared = read_declared(self._system.checkout)
        rows = self._system.run("status").text.splitlines()
        for name in SWITCHES:
            rules = self._system.network.read(name).rules
            if any(row.split()[:3] == ["device", name, "True"] for row in rows):
                self._counts["lists judged green"] += 1
                require(Rule.GREEN_LIST_EQUALS_GIT, rules == declared[name].rules, (name, rules))
