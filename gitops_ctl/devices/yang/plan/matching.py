"""Matches the nodes that are missing after a write with undeclared ones that the device may show in their place.

The evidence for a match is strong if the shown node appeared with the write and shares values with the sent one. It is
weak if it could also be someone else's edit. The caller says with `accept_weak` whether that can be ruled out.
"""

import ipaddress
import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

from gitops_ctl.devices.yang.plan.differences import DifferingNode, simplify_text
from gitops_ctl.devices.yang.tree import ConfigNode

_OPPOSITES: Final = ({"permit", "deny"}, {"in", "out"}, {"input", "output"}, {"import", "export"})
_MAX_PAIRS: Final = 1_000_000
"""Beyond this many comparisons in one list entry, its missing values are only named."""


@dataclass(frozen=True, slots=True, eq=False)
class NodeMatch:
    """Nodes that were sent, and those that the device shows in their place."""

    sent: list[DifferingNode]
    shown: list[DifferingNode]

    @property
    def is_complete(self) -> bool:
        """True if the shown nodes keep all values and flags of the sent ones."""
        first_sent = self.sent[0]
        first_shown = self.shown[0]
        is_same_list = first_sent.node.schema is first_shown.node.schema

        # Another sequence number may be another order.
        is_numbered = any(map(str.isdecimal, first_sent.node.keys))
        if is_same_list and is_numbered and first_sent.keys.isdisjoint(first_shown.keys):
            return False

        shown_values = {value for shown in self.shown for value in shown.values}
        if not all(sent.values - sent.keys <= shown_values for sent in self.sent):
            return False

        # Only entries of the same list must have the same names for their flags.
        shown_names = {name for shown in self.shown for name in shown.names}
        return not is_same_list or all(sent.names <= shown_names for sent in self.sent)


def match_nodes(
    missing: Sequence[DifferingNode], undeclared: Sequence[DifferingNode], *, accept_weak: bool
) -> list[NodeMatch]:
    """Return which `undeclared` nodes stand for which `missing` ones; none if there are too many pairs to compare."""
    if len(missing) * len(undeclared) > _MAX_PAIRS:
        return []

    scores = {}
    for sent in missing:
        for shown in undeclared:
            if score := _score_pair(sent, shown, accept_weak=accept_weak):
                scores[sent, shown] = score

    # Nodes that appeared with the write are matched first, and among them the best pairs.
    best_first = sorted(scores, key=lambda pair: (not pair[1].is_new, -scores[pair]))
    matches = []
    match_of: dict[DifferingNode, NodeMatch] = {}
    for sent, shown in best_first:
        if sent not in match_of and shown not in match_of:
            match = NodeMatch([sent], [shown])
            matches.append(match)
            match_of[sent] = match
            match_of[shown] = match
        elif sent not in match_of and _is_part_of(sent, shown):
            # The device has merged several sent nodes into one.
            match_of[sent] = match_of[shown]
            match_of[sent].sent.append(sent)
        elif shown not in match_of and shown.is_new and _is_part_of(shown, sent):
            # The device has split one sent node into several.
            match_of[shown] = match_of[sent]
            match_of[shown].shown.append(shown)
    return matches


def _is_part_of(part: DifferingNode, whole: DifferingNode) -> bool:
    return bool(part.values) and part.values <= whole.values


def _score_pair(sent: DifferingNode, shown: DifferingNode, *, accept_weak: bool) -> float:
    """Rate the evidence that the shown node is the device's form of the sent one. Return 0 if it is too weak."""
    fork = _find_fork(sent, shown)
    if fork is None:
        return 0
    sent_branch, shown_branch = fork

    # Rule out opposites such as `permit` and `deny`, and nodes that share neither a name nor a section.
    # Another case of a choice is only weak evidence, because it is what a person might set.
    is_opposite = {sent_branch.schema.name, shown_branch.schema.name} in _OPPOSITES
    has_same_name = not sent.names.isdisjoint(shown.names)
    is_unrelated = not has_same_name and sent.ids[0] != shown.ids[0]
    is_other_case = sent_branch.schema.excludes(shown_branch.schema)
    if is_opposite or is_unrelated or (is_other_case and not accept_weak):
        return 0

    # A node that was there before may be someone else's.
    # It is weak evidence if it is the same entry, or may stem from a write whose result was not seen.
    shared_values = sent.values & shown.values
    is_same_list = fork == (sent.node, shown.node) and sent.node.schema is shown.node.schema
    if not shown.is_new:
        may_be_ours = sent.was_sent or (is_same_list and sent.keys == shown.keys)
        is_evidence = accept_weak and may_be_ours and _is_part_of(shown, sent)
        return len(shared_values) if is_evidence else 0

    if is_same_list:
        return _score_entries_of_one_list(sent, shown, accept_weak=accept_weak)

    # Other nodes need a shared value. Two flags have none, so their name decides.
    is_same_flag = has_same_name and not (is_other_case or sent.values or shown.values)
    if not shared_values and not is_same_flag:
        return 0
    return len(shared_values) + (0.5 if has_same_name else 0)


def _score_entries_of_one_list(sent: DifferingNode, shown: DifferingNode, *, accept_weak: bool) -> float:
    """Rate two entries of one list. They share values by chance, so their keys decide, or all of the rest."""
    shared_keys = sent.keys & shown.keys
    content = sent.values - sent.keys
    is_renamed = bool(content) and content == shown.values - shown.keys
    is_respelled = accept_weak and all(map(is_other_spelling, sent.node.keys, shown.node.keys, strict=False))
    if not (shared_keys or is_renamed or is_respelled):
        return 0

    # A key outweighs the values, and a match that shares no word still rates above 0.
    return 10 * len(shared_keys) + len(sent.values & shown.values) + 0.5


def _find_fork(sent: DifferingNode, shown: DifferingNode) -> tuple[ConfigNode, ConfigNode] | None:
    """Return the first nodes in which the two paths differ, or None if one path lies on the other."""
    for sent_node, shown_node in zip(sent.trail, shown.trail, strict=False):
        if sent_node.node_id != shown_node.node_id:
            return sent_node, shown_node
    return None


def is_other_spelling(sent: str, shown: str) -> bool:
    """Return True if the text that a device shows may be another spelling of the text that was sent."""
    # A number may have a name, such as `www` for port 80. It never stands for another number.
    if sent.isdecimal() or shown.isdecimal():
        return sent.isdecimal() != shown.isdecimal()

    # A device may clear the host bits of an address.
    with suppress(ValueError):
        address = int(ipaddress.ip_interface(sent).ip)
        network = int(ipaddress.ip_interface(shown).ip)
        lowest_set_bit = network & -network
        return 0 <= address - network < lowest_set_bit

    # One text may be a part of the other.
    shorter, longer = sorted((_keep_letters_and_digits(sent), _keep_letters_and_digits(shown)), key=len)
    if shorter and shorter in longer:
        return True

    # Or it abbreviates the other, as `Gi1` does `GigabitEthernet1`.
    abbreviation = re.fullmatch(r"([a-z]+)([0-9]+)", shorter)
    if abbreviation is None:
        return False
    letters, number = abbreviation.groups()
    return re.fullmatch(f"{letters}[a-z]+{number}", longer) is not None


def _keep_letters_and_digits(text: str) -> str:
    return re.sub(r"[\W_]", "", simplify_text(text))
