"""Applies one IOS command to configuration data, in a given mode."""

import re
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import lru_cache
from typing import Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.access.secret_forms import CLEAR_TEXT
from gitops_ctl.devices.drivers.iosxe.config.commands import ADDRESS
from gitops_ctl.devices.drivers.iosxe.config.lookup.data import PlacedLine
from gitops_ctl.devices.drivers.iosxe.config.lookup.lists import ALLOWED, LineChange, combine_lists
from gitops_ctl.devices.drivers.iosxe.config.lookup.misses import describe_ineffective, describe_miss
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import LookupResult
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import MASK, TypedLine
from gitops_ctl.devices.drivers.iosxe.config.lookup.readings import (
    LineSearch,
    Reading,
    Removal,
    search_line,
    search_spellings,
)
from gitops_ctl.devices.drivers.iosxe.config.lookup.spellings import list_numbered, list_spelling_notes, strip_no
from gitops_ctl.devices.drivers.iosxe.config.tickets import effects, habits
from gitops_ctl.devices.drivers.iosxe.config.tickets.editor import (
    CommandEditor,
    DataLine,
    LineRefused,
    NewLine,
    build_new_line,
)
from gitops_ctl.devices.drivers.iosxe.config.tickets.ledger import Ledger, Step, find_nearest_step
from gitops_ctl.devices.drivers.iosxe.config.tickets.secret_names import SecretNames
from gitops_ctl.devices.drivers.iosxe.config.tickets.vty_blocks import VtyBlocks
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.engine import validate_configuration
from gitops_ctl.documents.nac.secrets import build_env_marker

_COMMUNITY: Final = "snmp-server community "
_ENABLE_SECRETS: Final = (("system", "enable_secret"), ("system", "enable_password"))
_REVOKED: Final = ("snmp_server", "revoked_communities", "name")
_NOTHING_TO_REMOVE: Final = "the data does not have this, so nothing is removed"
_CHANNEL_SETTING: Final = re.compile(r"no switchport$|switchport (?:mode|access vlan|trunk|nonegotiate)")
_SHARED_WITH_MEMBERS: Final = re.compile(
    r"switchport (?=mode|access vlan|trunk|nonegotiate)|mtu|ip arp inspection trust"
)
_PHYSICAL_PORT: Final = re.compile(r"interface \w*(?:Ethernet|GigE)[0-9/]+")


class DataConsole:
    """Takes commands as a device's console does, and changes data. `enter` and `reset` raise LineRefused.

    Attributes:
        step: the record of the line that is being applied.
        may_copy: the readings of a line may be copies, as in `search_line`.
    """

    def __init__(self, configuration: JsonObject, secrets: SecretNames | None, profile: DeviceProfile | None) -> None:
        self.step = Step(TypedLine(0, 0, ""))
        self.may_copy = False
        self._editor = CommandEditor(configuration)
        self._secrets = secrets
        self._profile = profile
        self._ledger = Ledger(self._editor.walk_lines())
        self._vtys = VtyBlocks(self._editor, self._ledger)
        self._entries: dict[PlacedLine, effects.NumberedEntries] = {}
        self._addresses = effects.AddressSpellings()
        self._removed_modes: dict[str, Step] = {}
        self._assumed_switchports: set[PlacedLine] = set()
        for line in self._editor.walk_lines():
            self._addresses.add(line.path)

    @property
    def configuration(self) -> JsonObject:
        return self._editor.configuration

    def search(self, text: str, parents: PlacedLine | None) -> tuple[str, LineSearch]:
        """Read a line in a mode. Return the spelling that fits, and its result."""
        text = effects.spell_password(text)
        command = strip_no(text)
        if not list_numbered(command, 0):
            return search_spellings(text, parents, 0, may_copy=self.may_copy)
        sequence = self._get_entries(parents or ()).choose_sequence(command)
        spelling, search = search_spellings(command, parents, sequence, may_copy=self.may_copy)
        if command == text:
            return spelling, search
        return f"no {spelling}", search_line(f"no {spelling}", parents, may_copy=False)

    def accepts(self, text: str, parents: PlacedLine) -> bool:
        """Return True if a line is a command of this mode."""
        return bool(effects.find_family(text, parents)) or self.search(text, parents)[1].has_match

    def only_repeats_default(self, text: str, parents: PlacedLine) -> bool:
        """Return True for a line without a key that says what IOS does anyway, and undoes no line of the data."""
        if not habits.is_default(text, parents) or self.search(text, parents)[1].readings:
            return False
        start = f"{text.lower().removeprefix('no ')} "
        return not any(f"{line} ".startswith(start) for line in self._editor.get_texts(parents))

    def enter(self, text: str, parents: PlacedLine) -> Sequence[PlacedLine]:
        """Apply a command. Return it after its parent lines, or the modes that it enters; nothing for a removal."""
        text = self._addresses.respell(effects.spell_password(text), parents)
        spelling, search = self._read(text, parents)
        if start := effects.find_family(text, parents):
            self._remove_family(start, parents)
            return ()

        # `no snmp-server community` also reads as a key of its own, which only `_revoke_community` sets.
        readings = [item for item in search.variants or search.dependent if _REVOKED not in item.secrets]
        if search.is_ambiguous or not (readings or search.removals):
            raise LineRefused(describe_miss(replace(self.step.line, text=spelling), search).message)
        command = readings[0].line[-1] if readings else f"no {_choose_removal(search.removals).command}"

        if macro := habits.find_macro(command):
            self._run_macro(macro, parents)
            return [readings[0].line]
        if self._change_list(command, parents):
            return ()
        if not readings:
            removal = _choose_removal(search.removals)
            if removal.form.rule.get("$line", "").startswith("~") and not removal.form.is_flag:
                raise LineRefused(f"no key turns this off; give a value, or write `default {removal.command}`")
            self._remove(text, removal, parents)
            return ()
        if readings[0].form.is_mode:
            return self._enter_mode(readings[0])
        settings = [reading for reading in readings if not reading.form.is_mode]
        self.step.has_made_up_number |= spelling != text and bool(list_numbered(text, 0))
        self._set(settings)
        return [readings[0].line]

    def reset(self, text: str, parents: PlacedLine) -> Sequence[PlacedLine]:
        """Apply `default COMMAND`, which is given as its `no` form. It enters no mode."""
        spelling, search = self._read(text, parents)
        self.step.search = replace(search, readings=[], variants=[])  # it sets nothing
        if not search.removals:
            raise LineRefused(describe_miss(replace(self.step.line, text=spelling), search).message)

        removal = _choose_removal(search.removals)
        if not removal.form.is_mode:
            if not self._change_list(f"no {removal.command}", parents):
                self._remove(text, removal, parents)
        elif removal.command.startswith("interface "):
            self._reset_interface((removal.command,))
        else:
            raise LineRefused("of the modes, only an interface can be reset with `default`")
        return ()

    def copy_to_members(self, apply: Callable[[PlacedLine], object], channel: PlacedLine) -> None:
        """Repeat the step's command of a port channel on its members, as IOS does.

        A member whose data lacks that kind of setting follows its port channel anyway.
        """
        number = re.fullmatch(r"interface Port-channel(\d+)", channel[-1]) if channel else None
        if number is None or (search := self.step.search) is None:
            return
        commands = [reading.line[-1] for reading in search.candidates]
        commands += [removal.command for removal in search.removals]
        if not commands or (shared := _SHARED_WITH_MEMBERS.match(commands[0])) is None:
            return

        notes = list(self.step.data_notes)
        for port in [(text,) for text in self._list_texts(()) if _PHYSICAL_PORT.fullmatch(text)]:
            own = self._list_texts(port)
            is_member = any(line.startswith(f"channel-group {number[1]} ") for line in own)
            if is_member and any(line.startswith(shared[0]) and _SHARED_WITH_MEMBERS.match(line) for line in own):
                apply(port)
        self.step.data_notes = notes  # that a member lacked the line is no news

    def finish(self, steps: Sequence[Step]) -> bool:
        """Check what only the whole text decides, and drop the values that later lines have made needless.

        Return True if the data has exactly the commands that the edits have expected.
        """
        for mode, step in self._removed_modes.items():
            texts = (line.text for line in self._editor.walk_lines())
            if (dependent := effects.find_dependent(mode, texts)) and mode not in self._list_texts(()):
                step.problem = f"IOS would also change `{dependent}`; remove that line in the ticket too"

        for port in self._assumed_switchports:
            lines = [line for line in self._list_texts(port) if "switchport " in line]
            if not lines or any(line.startswith("switchport mode ") for line in lines):
                self._drop_switchport(port)

        rendered = self._editor.render_all()
        missing = list(self._ledger.list_missing(rendered))
        is_exact = not missing and all(line.text in self._list_texts(line.parents) for line in rendered)
        for line, owners in missing:
            for step in owners or filter(None, [find_nearest_step(steps, line.command.place)]):
                step.problem = f"the data would not have `{line.text}` in the end; edit it by hand"
        self._vtys.rejoin()
        return is_exact

    def _drop_switchport(self, port: PlacedLine) -> None:
        """Remove a `switchport` that nobody has typed. That takes back no line of the text."""
        for line in self._select(port, ["switchport"]):
            with suppress(LineRefused):  # then a key still needs it, and it stays
                self._editor.edit([line], ())
                self._ledger.release(line)

    def _read(self, text: str, parents: PlacedLine) -> tuple[str, LineSearch]:
        spelling, search = self.search(text, parents)
        if self.step.search is None:  # a line may enter others that follow from it
            self.step.spelling = spelling
            self.step.search = search
            self.step.notes += list_spelling_notes(text, spelling)
        return spelling, search

    # Settings

    def _run_macro(self, macro: habits.Macro, parents: PlacedLine) -> None:
        for text in macro.expansion:
            removed = text.removeprefix("no ")
            if text == removed or any(line.startswith(removed) for line in self._list_texts(parents)):
                self.enter(text, parents)
        self._note(f"as in IOS, it stands for {', '.join(f'`{text}`' for text in macro.expansion)}")

    def _enter_mode(self, reading: Reading) -> Sequence[PlacedLine]:
        *above, mode = reading.line
        parents = tuple(above)
        self._vtys.split_at(mode)
        present = self._list_texts(parents)
        modes = effects.list_same_modes(mode, present)
        if modes == [mode] and mode not in present and "$within" not in reading.form.rule:
            if _PHYSICAL_PORT.fullmatch(mode) and self._secrets:
                self.step.data_notes.append(f"the data had no {mode}; check that the switch has that port")
            self._edit((), [self._prepare(reading)])
        return [(*parents, line) for line in modes]

    def _set(self, readings: Sequence[Reading]) -> None:
        """Apply a command that sets something, with what IOS does to the other lines of its mode."""
        if problem := describe_ineffective(readings[0]):
            raise LineRefused(problem, LookupResult.NO_KEY)
        new = self._choose(readings)
        parents = new.line.parents
        command = new.line.text
        present = self._list_texts(parents)

        if ADDRESS.match(command) and any(re.match("switchport(?: mode |$)", line) for line in present):
            raise LineRefused("IOS gives no address to a switchport; put `no switchport` before it")

        # IOS ignores an entry that its list already has. Typed with another number, it would not get that place, so the
        # line is refused. Remarks are not compared.
        entry = "" if " remark " in command else self._get_entries(parents).find(command)
        if entry and not self.step.has_made_up_number and not entry.startswith(f"{new.line.name[0]} "):
            raise LineRefused(f"IOS would ignore it, because the list has `{entry}`; remove that entry first")
        if entry:
            self._note("the list has this entry already")
            return

        if self._secrets and REDACTED in new.line.name[0]:
            note = "it is added as a new entry; secrets cannot be compared with those that the data refers to"
            self.step.data_notes.append(note)

        # `vrf forwarding` and `switchport` take the addresses of an interface away. A new address replacing the old one
        # needs no note.
        removed = self._select(parents, effects.list_displaced(command, present))
        if lost := [line.text for line in removed if ADDRESS.match(line.text) and not ADDRESS.match(command)]:
            self._note(f"as in IOS, it removes `{lost[0]}`")
        self.step.reading = self.step.reading or new.reading
        self._follow_defaults(new, self._edit([*removed, *self._list_replaced(new)], [new]))

        if command.startswith("auto qos "):
            self.step.data_notes.append(
                "IOS also generates class maps and service policies, which the data does not get"
            )

        # IOS creates a port channel with its first `channel-group`.
        if command.startswith("channel-group "):
            self._add_channel(f"interface Port-channel{command.split()[1]}", parents)

    def _add_channel(self, channel: str, member: PlacedLine) -> None:
        """Create a port channel if the data lacks it. As in IOS, it gets the mode and VLANs of its first member."""
        # A whole configuration lists all that its port channels have.
        is_new = self._secrets is not None and channel not in self._list_texts(())
        self.enter(channel, ())
        if not is_new:
            return
        for text in self._list_texts(member):
            if _CHANNEL_SETTING.match(text):
                self.enter(text, (channel,))

    def _list_replaced(self, new: NewLine) -> list[DataLine]:
        """Return the line that a new one takes the place of."""
        old = self._editor.find_line(new.line.parents, new.line.name)
        if old is None or old.is_default:
            return []
        command = new.line.command
        if "$merges" in command.rule:
            # Only the type of a secret goes with it; the other options stay.
            renewed = tuple(value.name for value in command.values if value.hidden)
            values = [value for value in old.command.values if value.name.startswith(renewed)]
            if renewed and any(value.hidden and value not in values for value in old.command.values):
                raise LineRefused(f"IOS takes a password or a secret, not both; put `no {old.name[0]}` before it")
            return [replace(old, command=replace(old.command, values=values))]

        effects.require_same_context(command.text, old.text)
        is_on = not old.text.startswith("no ") and not command.text.startswith("no ")
        if command.is_replaced and is_on and old.text != command.text:
            effects.require_replaceable(old.name[0], old.text, keeps_options=old.command.keys <= command.keys)
        elif is_on and not old.command.keys <= command.keys and len(old.text.split()) > len(command.text.split()):
            self._note(f"as in IOS, it replaces all of `{old.text}`")
        return [old]

    def _follow_defaults(self, new: NewLine, appeared: Sequence[DataLine]) -> None:
        """Deal with the lines that the data of a command implies, and that IOS does not always add."""
        parents = new.line.parents
        implied = [line.text for line in appeared if line.parents == parents and line.text != new.line.text]
        if "switchport" in implied:
            self._assumed_switchports.add(parents)
        elif new.line.text == "switchport":
            self._assumed_switchports.discard(parents)

        for text in implied:
            if not text.endswith(" activate"):
                continue
            is_unicast = parents[-1] == "address-family ipv4"
            is_active = is_unicast and "no bgp default ipv4-unicast" not in self._list_texts(parents[:-1])
            if not is_active and not parents[-1].startswith("address-family ipv4 vrf"):
                self.enter(f"no {text}", parents)

    def _change_list(self, command: str, parents: PlacedLine) -> bool:
        """Apply a command that adds to a list or takes from it. Return False for any other command."""
        present = self._list_texts(parents)
        if command.startswith(f"no {ALLOWED} "):
            raise LineRefused(f"write `{ALLOWED} remove VLANS`, or `no {ALLOWED}` to allow all")

        # A member takes its VLANs from its port channel. With a list of its own that differs, IOS would suspend it.
        is_relative = re.match(f"{ALLOWED} (?:add|remove) ", command) is not None
        if is_relative and not any(line.startswith(ALLOWED) for line in present):
            channel = next((line.split()[1] for line in present if line.startswith("channel-group ")), "")
            if channel:
                raise LineRefused(f"this port has the VLANs of Port-channel{channel}; change them there")

        change = combine_lists(command, present, is_whole=not self._secrets) or effects.change_passive(command, present)
        if change is None:
            return False
        if command.startswith("no ") and change == LineChange([], []):
            self.step.data_notes.append(_NOTHING_TO_REMOVE)

        # The result is written as whole lines, such as one `switchport trunk allowed vlan` with all its VLANs.
        removed = self._select(parents, change.removed)
        added = []
        for text in change.added:
            if not (readings := search_line(text, parents, may_copy=self.may_copy).candidates):
                raise LineRefused(
                    "no key exists for the line that results; send it with a CLI template", LookupResult.NO_KEY
                )
            added.append(self._choose(readings, removed))

        # A list of VLANs without `add` or `remove` replaces the old list. Every other change carries the old lines on.
        appeared = self._edit(removed, added, is_continued=is_relative or not command.startswith(ALLOWED))
        for new in added:
            self._follow_defaults(new, [line for line in appeared if line.text not in change.added])
        return True

    # Removals

    def _remove(self, text: str, removal: Removal, parents: PlacedLine) -> None:
        if self._secrets and removal.command.startswith(_COMMUNITY):
            self._revoke_community(self._secrets)
            return

        present = self._list_texts(parents)
        removed = self._select(parents, effects.list_displaced(f"no {removal.command}", present))
        removed += [line for line in self._find_removed(text, removal, parents) if line not in removed]
        # The remarks of an ACL entry go with it.
        remarks = tuple(f"{line.name[0]} remark " for line in removed if line.name[0].isdecimal())
        removed += [line for line in self._editor.list_lines(parents) if line.text.startswith(remarks)]

        for line in removed:
            is_permanent = line.text.startswith("line ") or not (line.command.undo or line.command.is_implied)
            if line.command.children is not None and is_permanent:
                raise LineRefused("IOS cannot remove it; for a port, use `default interface`")
            if line.command.rule.get("$undo") == "":
                raise LineRefused("the device keeps this setting if the data drops it; give the value that you want")
            if line.command.children is not None and not parents:
                self._removed_modes[line.text] = self.step
        longer = [line for line in present if line.startswith(f"{removal.command} ")]
        if longer and not (removed or removal.form.is_flag or removal.form.is_mode):
            raise LineRefused(f"the device has `{longer[0]}`; give that whole line after `no`")
        if not removed:
            self.step.data_notes.append(_NOTHING_TO_REMOVE)

        # Without a mode, the other `switchport` keys need `switchport` itself.
        others = [line for line in present if "switchport " in line and line != f"{ALLOWED} all"]
        if removal.command.startswith("switchport mode") and removed and others[1:] and "switchport" not in present:
            self.enter("switchport", parents)
            self._assumed_switchports.add(parents)
        self._edit(removed, ())

    def _find_removed(self, text: str, removal: Removal, parents: PlacedLine) -> list[DataLine]:
        """Return the lines of the setting that a `no` form names."""
        lines = self._editor.list_lines(parents)
        if list_numbered(strip_no(text), 0):
            entry = self._get_entries(parents).find(removal.command)
            return [line for line in lines if line.text == entry]
        if removal.is_head and REDACTED not in removal.command:
            return [line for line in lines if line.name[0] == removal.command]

        search = self.search(strip_no(text), parents)[1]
        if not (readings := search.candidates):
            raise LineRefused("it is not clear which line it removes; give that as `show running-config` prints it")
        typed = build_new_line(replace(readings[0], values={**readings[0].values, **readings[0].secrets})).line
        if self._secrets and REDACTED in typed.name[0]:
            raise LineRefused("a secret names this entry, and the data has only references; remove it from the file")
        if (old := self._editor.find_line(parents, typed.name)) is None:
            return []
        if not removal.is_head and not effects.NumberedEntries(parents, [old.text]).find(typed.text):
            effects.require_removable(typed.text, old.name[0], old.text)
        return [old]

    def _revoke_community(self, secrets: SecretNames) -> None:
        """Declare a community as absent. The data has only references, so no entry can be told to be the one."""
        key = secrets.name_place((self.step.line.number, 0), "SNMP_REVOKED_COMMUNITY")
        self._editor.append_entry(_REVOKED[:2], {"name": str(build_env_marker(key))})
        if any(line.startswith(_COMMUNITY) for line in self._list_texts(())):
            self.step.data_notes.append("if an entry of snmp_communities has this community, delete that too")

    def _remove_family(self, start: str, parents: PlacedLine) -> None:
        # A neighbor also leaves the address families that have no sessions of their own.
        lines = [line for line in self._editor.walk_lines(parents) if line.parents == parents or _is_family(line)]
        removed = [line for line in lines if f"{line.text.removeprefix('no ')} ".startswith(f"{start} ")]
        if not removed:
            self.step.data_notes.append(_NOTHING_TO_REMOVE)
        self._edit(removed, ())

    def _reset_interface(self, port: PlacedLine) -> None:
        if not (lines := self._editor.list_lines(port)):
            self.step.data_notes.append(_NOTHING_TO_REMOVE)
        self._edit(lines, ())
        if any(line.text.endswith("shutdown") and line.name[0] == "shutdown" for line in lines):
            self.enter("no shutdown", port)

    # The data

    def _choose(self, readings: Sequence[Reading], replaced: Sequence[DataLine] = ()) -> NewLine:
        """Of the keys that give a command, take one that the release has: the one in the data, or else a free one."""
        candidates = [self._prepare(reading) for reading in readings]
        if len(candidates) == 1:
            return candidates[0]
        first = candidates[0]
        # If the first one only adds new keys, no other can rank higher.
        original = first.reading.original
        is_supported_copy = original is not None and not _is_unsupported(build_new_line(original), self._profile)
        if is_supported_copy and not replaced and self._editor.list_added_keys(first):
            return first

        line = first.line
        old = [*replaced, *filter(None, [self._editor.find_line(line.parents, line.name)])]
        keys = {key for item in old if not item.is_default for key in item.command.keys}
        others = {key for item in self._editor.list_lines_near(line) for key in item.command.keys} - keys

        def rank(new: NewLine) -> tuple[bool, int, bool]:
            values = new.line.command.values
            is_taken = any(value.key in others and value.kind == "value" and not value.is_name for value in values)
            return _is_unsupported(new, self._profile), -len(keys & new.line.command.keys), is_taken

        return min(candidates, key=rank)

    def _prepare(self, reading: Reading) -> NewLine:
        if not reading.secrets:
            return build_new_line(reading)
        if self._secrets:
            reading = _state_clear_text(reading)

        values = dict(reading.values)
        for path, words in reading.secrets.items():
            if self._secrets:
                values[path] = (str(build_env_marker(self._secrets.choose(self.step.line.number, reading, path))),)
            elif MASK in words:
                raise LineRefused("the secret is masked; give its value")
            else:
                values[path] = tuple(word.replace(effects.ESCAPED_SPACE, " ") for word in words)
        return build_new_line(replace(reading, values=values))

    def _edit(
        self, removed: Sequence[DataLine], added: Sequence[NewLine], *, is_continued: bool = False
    ) -> Sequence[DataLine]:
        """Change the data and the ledger. Return the lines that have appeared.

        With `is_continued`, the added lines carry on the removed ones, as a longer list of VLANs does.
        """
        if not (removed or added):
            return ()
        gone = [item for line in removed for item in (line, *self._editor.walk_lines(line.path))]
        result = self._editor.edit(removed, added)
        self.step.changed += result.keys

        # A line that is typed again, or whose options IOS adds up, lives on in the new one.
        continued = []
        for line in gone:
            steps = self._ledger.release(line)
            if (is_continued and added) or any(_is_continued_by(line, new.line) for new in added):
                continued += steps
                continue
            for step in steps:
                step.taken_back = self.step.line if step.line != self.step.line else None
            self._entries.pop(line.parents, None)

        for new in added:
            self._ledger.add(new.line, [*continued, self.step])
            self._addresses.add(new.line.path)
            self._get_entries(new.line.parents).add(new.line.text)
            self.step.commands.append(new.line.text)
        return result.appeared

    def _get_entries(self, parents: PlacedLine) -> effects.NumberedEntries:
        if parents not in self._entries:
            self._entries[parents] = effects.NumberedEntries(parents, self._list_texts(parents))
        return self._entries[parents]

    def _list_texts(self, parents: PlacedLine) -> Collection[str]:
        return self._editor.get_texts(parents)

    def _select(self, parents: PlacedLine, texts: Collection[str]) -> list[DataLine]:
        return [line for line in self._editor.list_lines(parents) if line.text in texts] if texts else []

    def _note(self, message: str) -> None:
        self.step.notes.append(message)


def _choose_removal(removals: Sequence[Removal]) -> Removal:
    commands = {removal.command for removal in removals}
    if len(commands) > 1 and any(REDACTED in command for command in commands):
        raise LineRefused("it is not clear which word is the secret; remove the entry from the file")
    if len(commands) > 1:
        raise LineRefused("an abbreviation fits several commands; write more of it")
    return max(removals, key=lambda removal: (removal.is_head, removal.form.is_mode))


@lru_cache(maxsize=1024)
def _is_unsupported(new: NewLine, profile: DeviceProfile | None) -> bool:
    return profile is not None and any(
        item.severity == "error" for item in validate_configuration(new.reading.build_assumed_data(), profile)
    )


def _is_continued_by(old: DataLine, new: DataLine) -> bool:
    is_same = old.text == new.text and old.command.hidden == new.command.hidden
    return (old.parents, old.name) == (new.parents, new.name) and (is_same or "$merges" in new.command.rule)


def _is_family(line: DataLine) -> bool:
    is_neighbor = line.text.removeprefix("no ").startswith("neighbor ")
    return is_neighbor and line.parents[-1].startswith("address-family ") and " vrf " not in line.parents[-1]


def _state_clear_text(reading: Reading) -> Reading:
    """Give an enable secret without a type the type 0. Otherwise the device would keep the type of its old hash."""
    for section, key in _ENABLE_SECRETS:
        type_path = (section, f"{key}_type")
        if (section, key) in reading.secrets and type_path not in reading.values:
            line = reading.line[-1].replace(REDACTED, f"{CLEAR_TEXT} {REDACTED}")
            return replace(reading, line=(line,), values={**reading.values, type_path: (CLEAR_TEXT,)})
    return reading
