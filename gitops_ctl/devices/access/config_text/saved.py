"""Finds the configuration in a backup of Oxidized or RANCID, or in the log of a terminal. No I/O."""

import re
from collections.abc import Iterator, Sequence, Set
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused

MAX_TEXT_BYTES: Final = 2 * 2**20
MAX_LINES: Final = 50_000

# What a terminal adds. IOS erases its pager prompt with backspaces, which a log keeps, shows as ^H or drops.
_ESCAPE: Final = re.compile(r"\x1b\[[0-9;?]{0,20}[A-Za-z]")
_PAGER: Final = re.compile(r" ?--More-- ?(?:(?:\x08|\^H){1,40} {1,40}(?:\x08|\^H){1,40}| {8})?")
_CONTROL: Final = re.compile(r"[\x00-\x02\x04-\x08\x0b-\x1f\x7f\x85\u2028\u2029\ufffe\uffff]")
_SYSLOG: Final = re.compile(r"(?:[0-9]+: )?[*.]?(?:[A-Z][a-z]{2} +[0-9]+ |[0-9]+[:dw])[\w :.]{0,40}%\w+-\d-\w+:")
_PROMPT: Final = re.compile(r"[\w.-]+(?:\([\w-]+\))?[#>](.*)")
_SHOW_STARTUP: Final = re.compile(r" *(?:do +)?sh\w* +(?:star|conf)")

_VERSION: Final = re.compile(
    r" *version ((?:1[25-9]|2[0-9])\.[0-9]{1,2})(?:\.[0-9]{1,2}[a-z]?|\([0-9]{1,3}[a-z]?\)\w*)?"
)
"""Packet Tracer prints the whole release, as in `version 12.2(37)SE1` and `version 16.3.2`."""
_HOSTNAME: Final = re.compile(r' *hostn\w* +"?([^\s"]+)"?')
_IOS_PORT: Final = (
    r"(?i: *int\w* +(?:range +)?(?:(?:g|f|t[ew]|hu)[a-z]* ?[0-9]+(?:/[0-9]+){0,2}|e[a-z]* ?[0-3]/[0-3])(?: ?[-,].*)?$)"
)
"""The line of a port or a range, as IOS prints it or as people type it."""
_BANNER: Final = re.compile(r" *banner (?!file )\S+ +(\^C|\S)(.*)")
"""The first line of a banner, with its delimiter. `banner file` of web authentication has none."""
_RANCID_SECRET: Final = re.compile(r"!( *[a-z].* <removed>.*)")
"""RANCID turns a line with a secret into a comment."""
_STATE: Final = re.compile(r"config-register |ntp clock-period ")
"""Lines that are no part of the configuration."""
_OTHER_SYSTEMS: Final = {
    "IOS XR": r"!!? ?IOS XR Configuration|! ?Cisco IOS XR|!RANCID-CONTENT-TYPE: (?:cisco-e?xr|ios-e?xr)| ipv4 address ",
    "NX-OS": r"version (?:[4-9]|1[01])\.[0-9]+\(|feature [a-z]|!RANCID-CONTENT-TYPE: cisco-nx",
    "Cisco ASA": r"ASA Version | nameif ",
    "Arista EOS": r"! ?device: .*EOS|!RANCID-CONTENT-TYPE: arista|transceiver qsfp default-mode|no aaa root",
    "Junos": r"set (?:system|interfaces) |system \{|#RANCID-CONTENT-TYPE: j",
    "TP-Link": r"!(?:TL-S[GLX]|T[1-3][0-9]00G?-)|user name \S+ privilege |system-time |ip management-vlan | *switchport pvid ",
    "another system": r"[!#]RANCID-CONTENT-TYPE: (?!cisco|ios)|frr version |(?:ROS|Building) Configuration",
}
_PLATFORMS: Final = {
    "C9000": r"(?:switch [0-9]+|module) provision c9|! ?Chassis type: +C9[2-6]|policy-map system-cpp-policy",
    "C8000V": r"(?:license udi pid|! ?Chassis type:) +(?:C8000V|CSR1000V)",
    "ISR": r"(?:license udi pid|! ?Chassis type:) +ISR4",
}
_HINT: Final = "save the whole output of `show running-config` of a switch with IOS or IOS XE"


@dataclass(frozen=True, slots=True)
class SavedConfiguration:
    """The configuration of one device as text.

    Attributes:
        text: its lines, at their line numbers in the file. All other lines are empty. It may hold secrets.
        release: that of its `version` line, or empty.
        platform: one of the profile's platforms, or empty if the text does not tell.
        is_complete: it has its last line, `end`. One inside a banner does not count.
    """

    text: str = field(repr=False)
    hostname: str
    release: str
    platform: str
    is_complete: bool


def find_configuration(saved: str) -> SavedConfiguration:
    """Return the configuration in a saved text. Of several in one log, it is the last whole running configuration.

    Raises:
        Refused: the text has no configuration of IOS or IOS XE, or too many lines.
    """
    lines = split_saved_lines(saved)
    # A banner may have any words, also `end` or a prompt.
    banners = set(_list_banner_lines(lines))
    outside = ["" if number in banners else line for number, line in enumerate(lines)]
    searched = "\n".join(outside)
    _require_ios(searched)

    span = max(reversed(list(_list_spans(outside))), key=lambda span: _rank_span(outside, span), default=None)
    span = span or range(len(lines))
    kept = [lines[number] if number in banners else _restore_line(lines[number]) for number in span]
    own = [outside[number] for number in span]
    hostnames = (found[1] for line in own if (found := _HOSTNAME.fullmatch(line)))
    version = _VERSION.fullmatch(own[0])
    hostname = next(hostnames, "")
    if not hostname or not (version or _is_like_ios(searched)):
        raise Refused("it has no configuration of IOS or IOS XE", code=ErrorCode.USAGE, hint=_HINT)

    platforms = (name for name, pattern in _PLATFORMS.items() if _has_line(pattern, searched))
    return SavedConfiguration(
        text="\n" * span.start + "\n".join(kept),
        hostname=hostname,
        release=version[1] if version else "",
        platform=next(platforms, ""),
        is_complete="end" in map(str.lstrip, own) and not _has_open_banner(outside, banners, span),
    )


def split_saved_lines(saved: str) -> list[str]:
    """Return the lines of a text as the device sent them, without what a terminal has added."""
    if max(saved.count("\n"), saved.count("\r") // 2) > MAX_LINES:
        raise Refused(f"it has more than {MAX_LINES:,} lines", code=ErrorCode.USAGE, hint=_HINT)
    if "\n" not in saved:
        saved = saved.replace("\r", "\n")
    text = _PAGER.sub("", _ESCAPE.sub("", saved.removeprefix("\ufeff")))
    text = _CONTROL.sub("", text).replace("\x03", "^C")
    return ["" if _SYSLOG.match(line) else line.rstrip() for line in text.split("\n")]


def _list_banner_lines(lines: Sequence[str]) -> Iterator[int]:
    """Yield the position of each line that continues a banner."""
    for start, line in enumerate(lines):
        if (opening := _BANNER.match(line)) is None:
            continue
        if opening[1] not in opening[2]:
            ends = (number for number in range(start + 1, len(lines)) if opening[1] in lines[number])
            yield from range(start + 1, next(ends, start) + 1)


def _has_open_banner(lines: Sequence[str], banners: Set[int], span: range) -> bool:
    """Return True if a banner in `span` is never closed. `banners` has the positions of the lines of closed ones."""
    for number in span:
        opening = _BANNER.match(lines[number])
        if opening and opening[1] not in opening[2] and number + 1 not in banners:
            return True
    return False


def find_other_system(text: str) -> str:
    """Return the name of the other system that a text is known to come from, or ""."""
    return next((system for system, pattern in _OTHER_SYSTEMS.items() if _has_line(pattern, text)), "")


def _require_ios(text: str) -> None:
    if system := find_other_system(text):
        raise Refused(f"it is a configuration of {system}", code=ErrorCode.USAGE, hint=_HINT)


def _is_like_ios(text: str) -> bool:
    """Return True if a text without the `version` line of IOS, such as that of a lab, has its ports."""
    return _has_line(_IOS_PORT, text) and not _has_line("!? ?[Vv]ersion [^:]", text)


def _has_line(start: str, text: str) -> bool:
    return re.search(f"^(?:{start})", text, re.MULTILINE) is not None


def _list_spans(lines: Sequence[str]) -> Iterator[range]:
    """Yield the positions of each configuration: from `version` to `end`, or else to the next prompt."""
    start = None
    for number, line in enumerate(lines):
        if start is None:
            start = number if _VERSION.fullmatch(line) else None
        elif line.lstrip() == "end" or _PROMPT.match(line):
            yield range(start, number + (line.lstrip() == "end"))
            start = None
    if start is not None:
        yield range(start, len(lines))


def _rank_span(lines: Sequence[str], span: range) -> tuple[bool, bool, int]:
    """Rank a whole configuration before a part, a running one before a saved one, and a longer part first."""
    prompts = (found[1] for line in reversed(lines[: span.start]) if (found := _PROMPT.match(line)))
    is_whole = lines[span[-1]].lstrip() == "end"
    return is_whole, not _SHOW_STARTUP.match(next(prompts, "")), 0 if is_whole else len(span)


def _restore_line(line: str) -> str:
    if masked := _RANCID_SECRET.fullmatch(line):
        return masked[1]
    return "" if _STATE.match(line) else line
