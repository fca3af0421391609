"""Says why a line has no data. It claims that no key exists only if nothing points to a typing error."""

import difflib
import re
from collections.abc import Collection, Sequence
from functools import cache, partial
from pathlib import Path
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.drivers.iosxe.config.lookup.data import find_key_shape, list_entry_keys
from gitops_ctl.devices.drivers.iosxe.config.lookup.forms import (
    KeyPath,
    index_commands,
    list_all_keywords,
    list_forms,
    list_keywords,
)
from gitops_ctl.devices.drivers.iosxe.config.lookup.lists import combine_lists
from gitops_ctl.devices.drivers.iosxe.config.lookup.matching import MatchStop, list_choices
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import LineAnswer, LookupResult
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import TypedLine
from gitops_ctl.devices.drivers.iosxe.config.lookup.readings import LineSearch, Reading, Removal, search_spellings
from gitops_ctl.devices.drivers.iosxe.config.lookup.spellings import strip_no
from gitops_ctl.devices.drivers.iosxe.config.profile import IOS_XE, TABLES
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.tables.catalog import list_leaves
from gitops_ctl.devices.yang.tables.leaf_types import find_types
from gitops_ctl.devices.yang.values import describe_type, format_choices

MODEL_WORDS_FILE: Final = Path(__file__).with_name("model-words.txt")
"""The first words of the global and interface commands that Cisco's YANG model has."""
_OTHER_FIRST_WORDS: Final = (
    "alias ap app-hosting call-home certificate channel-protocol energywise flowcontrol glbp hw-module identity iox "
    "keepalive kron lacp macro macsec mdix mka mls netconf-yang pagp parser platform pnp priority-queue privilege ptp "
    "qos queue-set redundancy rep restconf rmon scheduler sdm srr-queue stack-mac stack-power table-map time-range "
    "absolute-timeout session-limit single-connection process transceiver wireless wlan wsma backup clns compatible "
    "hold-queue lisp random-detect reserved-only rsvp voice xconnect"
)
"""Words that start an IOS command, whether or not the table has it."""
_BEFORE_SECRET: Final = re.compile(r"pas|sec|.*key|com|auth(?:entication)?$|priv$|md5|sha|psk|pmk|token|text|host")
_WITH_ADVICE: Final = {
    r"switchport port-security mac-address sticky \w{4}\.": "the switch learns sticky addresses; leave the address out",
    r"spanning-tree (?:vlan|mst) \S+ root": "IOS stores it as a priority; write `priority 24576` for the primary root",
    r"macro (?:global )?(?:apply|trace) ": "what a macro runs is known only to the switch; write its commands instead",
    r"macro name |define interface-range ": "a macro is not stored as data; write its commands or ports where it is used",
    r"int\w* range macro ": "the ports of a macro are known only to the switch; write them after `interface range`",
    r"auto (?:secure|qos global)|macro auto ": "it writes many lines, which differ by switch; give those lines instead",
    r"(?:conform|exceed|violate)-action ": "the actions of a policer must follow its `police` line directly",
    r"police .*violate-action ": "the data has no violate-action; send this policy map with a CLI template",
    r"(?:username|enable) .*algorithm-type": "IOS stores only the hash; leave out algorithm-type to get scrypt",
    r"(?:radius|tacacs)-server host": "use the newer `radius server NAME` or `tacacs server NAME`",
    r"server [0-9.]+$": "define the server with `radius server NAME` or `tacacs server NAME`, and write `server name NAME`",
    r"crypto pki certificate chain": "the switch stores its certificates when it enrolls; leave the block out",
    r"login$|no (?:spanning-tree|ip igmp snooping) vlan \S+$": "the YANG model lacks it; send it with a CLI template",
}
"""Common commands that have no key for a reason."""
_STAYS_ON: Final = re.compile(r"no errdisable detect cause (?!loopdetect|security-violation)")
"""IOS has these on by default. On IOS XE 17, `false` removes a deprecated node and leaves the one that turns them off."""
_SHOWN: Final = 3
_MAX_EXPECTED: Final = 10


def describe_ineffective(reading: Reading) -> str:
    """Return why the data of a line would not do what the line does, or ""."""
    if _STAYS_ON.match(reading.line[-1]):
        return f"`{reading.key}: false` does not turn this default off on IOS XE 17; send it with a CLI template"
    return ""


def describe_miss(line: TypedLine, search: LineSearch) -> LineAnswer:
    """Return the answer for a line without a reading."""
    answer = partial(LineAnswer, line.number, command=show_keywords(line.text))
    if search.is_ambiguous:
        return answer(LookupResult.NOT_UNDERSTOOD, message="an abbreviation fits several commands; write more of it")
    if search.rejected:
        return answer(LookupResult.INVALID, message=search.rejected[0])
    if search.removals:
        keys = list(dict.fromkeys(map(_describe_removed, search.removals)))
        message = f"no value stands for this `no` form; to undo what the data sets, remove {' or '.join(keys[:_SHOWN])}"
        return answer(LookupResult.REMOVE_KEY, message=message)
    for pattern, advice in _WITH_ADVICE.items():
        if re.match(pattern, " ".join(line.text.lower().split())):
            return answer(LookupResult.NO_KEY, message=f"no key exists for this command: {advice}")

    end = search.end
    stops = [stop for stop in search.stops if stop.before.end == end and end]
    stops = [stop for stop in stops if not stop.before.expanded] or stops
    text = strip_no(line.text).lower()
    result, message = _judge_stop(text[:end].split(), text[end:].split(), stops)
    # The word counts as typed, because a sentence such as "Setup of the port" starts with a capital.
    if not stops and strip_no(line.text).partition(" ")[0] in _read_model_words() - list_first_words():
        result = LookupResult.NO_KEY
        message = _describe_unknown_word(())

    syntaxes = list(dict.fromkeys(stop.template.format_syntax(stop.template.path) for stop in stops))
    similar = (
        difflib.get_close_matches(text[:200], syntaxes, n=_SHOWN, cutoff=0.6) or syntaxes[: len(syntaxes) <= _SHOWN]
    )
    return answer(result, message=message, similar=tuple(similar))


def _describe_removed(removal: Removal) -> str:
    """Name the part of the data that a `no` form removes: a key, an entry of a list, or items of a value."""
    path = removal.form.line.path
    steps = []
    for depth, step in enumerate(path, start=1):
        keys = [(*path[:depth], name) for name in list_entry_keys(path[:depth])]
        names = ",".join(f"{key[-1]}={removal.values[key][0]}" for key in keys if key in removal.values)
        steps.append(f"{step}[{names}]" if names else step)

    key = ".".join(steps)
    is_list = "$each" in removal.form.rule or combine_lists(f"no {removal.command}", ()) is not None
    if is_list and path in removal.values and path[-1] != "priority":
        return f"{' '.join(removal.values[path])} from {key}"
    if "mappings" in find_key_shape(path).kinds and steps[-1] == path[-1] and removal.values:
        return f"the entry for `{removal.command}` from {key}"
    return key


def _judge_stop(read: Sequence[str], rest: Sequence[str], stops: Sequence[MatchStop]) -> tuple[LookupResult, str]:
    """Judge a line from the words that fitted a template, and from those after them."""
    if not rest:
        return LookupResult.NOT_UNDERSTOOD, "the command is incomplete, or has a key only with more words"
    if mistake := _find_mistake(rest[0], stops) if stops else _find_first_mistake(rest):
        return LookupResult.NOT_UNDERSTOOD, mistake

    keys = [stop.key for stop in stops if stop.key]
    is_keyword = re.fullmatch("[a-z][a-z0-9-]+", rest[0]) is not None
    # In `vlan internal allocation policy`, the second word is no mistyped number.
    is_other_command = is_keyword and len(rest) > 1 and len(read) <= 2 and not any(map(list_choices, keys))
    is_other_option = is_keyword and any(not stop.key and not stop.keyword for stop in stops)
    if keys and not is_other_command and not is_other_option:
        return LookupResult.INVALID, f"<{keys[0][-1]}> takes {_describe_values(keys[0])}"
    if not is_keyword:
        return LookupResult.NOT_UNDERSTOOD, "it has a value where the known commands have none"
    if candidates := _find_keys_without_command(read, rest):
        return LookupResult.NOT_UNDERSTOOD, f"the command is not known, but see {format_list(candidates[:_SHOWN])}"
    return LookupResult.NO_KEY, _describe_unknown_word(stops)


def _describe_unknown_word(stops: Sequence[MatchStop]) -> str:
    """Name the few words that the keys take where a line stopped fitting. Only IOS knows whether it takes others."""
    expected = [f"`{keyword}`" for keyword in sorted({stop.keyword for stop in stops if stop.keyword})]
    expected += dict.fromkeys(filter(None, (_describe_values(stop.key) for stop in stops if stop.key)))
    if 0 < len(expected) <= _MAX_EXPECTED:
        return f"a word does not fit: the keys take {', '.join(expected)} there; correct it, or use a CLI template"
    return "no key exists for this command; send it with a CLI template"


def _find_first_mistake(words: Sequence[str]) -> str:
    """Return what is wrong with a first word, or "". A similar word is only named if the next one fits after it."""
    if words[0] in list_first_words():
        return ""
    for keyword in _list_similar(words[0], list_first_words()):
        search = search_spellings(" ".join([keyword, *words[1:]]), None, 1)[1]
        if search.has_match or search.end > len(keyword) + 1:
            return f"did you mean {keyword}?"
    return "no key has a command that starts with this word; send a command with a CLI template, and put `!` before a comment"


def _list_similar(word: str, keywords: Collection[str]) -> list[str]:
    """Return the keywords that a word may be meant for, the likeliest first."""
    similar = difflib.get_close_matches(word[:60], keywords, n=1, cutoff=0.75)
    similar += sorted(keyword for keyword in keywords if keyword.startswith(word))
    similar += sorted(keyword for keyword in keywords if sorted(keyword) == sorted(word))  # `upd`
    if word not in list_all_keywords():
        return similar

    # A keyword of another command is no typing error, but it may be short for a longer one.
    if similar and similar[0].startswith(word):
        return [similar[0]]
    return []


def _find_mistake(word: str, stops: Sequence[MatchStop]) -> str:
    """Return a sign that the first word that does not fit is a mistake, and not a command without a key."""
    expected = {stop.keyword for stop in stops}.union(*(list_choices(stop.key) for stop in stops if stop.key))
    if any(REDACTED in stop.before.text for stop in stops):
        return "an option does not fit the syntax, or the secret has a space"
    if word not in expected and (similar := _list_similar(word, expected)):
        return f"did you mean {similar[0]}?"
    if any(word in list_keywords(stop.template.text) for stop in stops):
        return "write all words, in the order of `show running-config`"
    return ""


def _describe_values(path: KeyPath) -> str:
    others = sorted((member for member in find_types(IOS_XE, path) if not member.names), key=repr)
    choices = format_choices(list_choices(path)) if list_choices(path) else ""
    if find_key_shape(path).converter:
        return "VLANs from 1 to 4094, such as 10,20-29"
    return ", or ".join(filter(None, (describe_type(YangNode("", "", "leaf", type=tuple(others))), choices)))


def _find_keys_without_command(read: Sequence[str], rest: Sequence[str]) -> list[str]:
    """Return the keys that have no template, and whose last name is mostly made of these words."""
    typed = set(re.split("[ -]", " ".join((*read, *rest[:2]))))
    subject = [word for word in read if word != "ip"][:1]
    needed = set(re.split("[ -]", " ".join((*subject, *rest[: 1 if read else 2])))) - {"ip"}
    needed = set(filter(str.isalpha, needed))
    found = []
    for key in _list_keys_without_command():
        own = set(key.rpartition(".")[2].split("_"))
        if 2 * len(own & typed) >= len(own) and needed <= set(re.split("[._]", key)):
            found.append(key)
    return found


@cache
def _list_keys_without_command() -> list[str]:
    paths = (tuple(key.split(".")) for table in TABLES.keys for key in list_leaves(TABLES, table))
    return [".".join(path) for path in paths if path not in index_commands() and not find_key_shape(path).unsupported]


@cache
def list_first_words() -> set[str]:
    """Return the words that are known to start a command."""
    return {form.line.text.split()[0] for form in list_forms()} | set(_OTHER_FIRST_WORDS.split())


@cache
def _read_model_words() -> set[str]:
    return set(MODEL_WORDS_FILE.read_text().split())


def show_keywords(text: str) -> str:
    """Return the start of a line that was not read, up to the first word that could be a secret."""
    words = re.sub(r"^[0-9]+ ", "", text.lower()).split()
    shown: list[str] = []
    for word in words:
        is_known = word in list_all_keywords() or word in list_first_words() or word in ("permit", "deny")
        if not is_known or word.isdecimal() or (shown and _BEFORE_SECRET.match(shown[-1])):
            return " ".join([*shown, "..."])
        shown.append(word)
    return " ".join(shown)
