"""Generates random replacements for words, numbers, addresses and secrets. No I/O.

Each replacement is remembered for one file only. Nothing is derived from the value, so there is no key, and no list of
guesses can be tested against a file.
"""

import re
from bisect import bisect_right
from collections.abc import Callable, Iterator
from ipaddress import IPv4Address, IPv6Address
from random import Random
from string import ascii_lowercase, ascii_uppercase, digits
from typing import Final

from gitops_ctl.core.unreadable_text import MARK, is_unreadable

CHARACTER: Final = rf"{MARK}\((?![01][0-9A-F]\))[0-9A-F]{{2,4}}\)|[^\x00-\x2f\x3a-\x40\x5b-\x60\x7b-\x7f\s{MARK}]"
"""What words consist of: letters, digits, all that is not ASCII, and the marks of bytes outside UTF-8."""
_CHARACTER: Final = re.compile(CHARACTER)
_BY_UTF8_LENGTH: Final = {
    2: [chr(code) for code in range(0xE0, 0xF7)],
    3: [chr(code) for code in range(0x4E00, 0x4F00)],
    4: [chr(code) for code in range(0x1F600, 0x1F640)],
}
_BAD_BYTES: Final = [f"{MARK}({code:02X})" for code in range(0xF5, 0x100)]
_BANDS: Final = sorted({256, 4095, 64512, 65535, 65536, 4_200_000_000, 2**32, *(10**power for power in range(11))})
"""A number stays between the same two of these, so a VLAN, a private AS or a 16-bit value remains one."""
_ADDRESS_CLASSES: Final = (range(1, 127), range(128, 192), range(192, 224))
_MAX_DRAWS: Final = 2000
_SHARED_MAC_PREFIXES: Final = ("01005e", "0180c2", "01000c")
_HASH_TYPE: Final = re.compile(r"\$[0-9]{1,2}\$")
_TYPE_7: Final = re.compile(r"[0-9]{2}(?:[0-9A-F]{2}){2,}")


class Pseudonyms:
    """The random replacements for one file.

    Equal values get equal ones. Different values get different ones, unless they are so short that the choices run out.
    """

    def __init__(self, random: Random) -> None:
        self._random = random
        self._words: dict[str, str] = {}
        self._taken: set[str] = set()
        self._secrets: dict[str, int] = {}
        self._addresses: set[object] = set()
        self._flips: dict[tuple[int, int, int], int] = {}
        """By the width of an address, a position and the bits before it: whether that bit is inverted."""
        self._first_octets: dict[int, int] = {}
        for octets in _ADDRESS_CLASSES:
            order = random.sample(octets, len(octets))
            self._first_octets |= zip(order, [*order[1:], order[0]], strict=True)

    def count_replaced(self) -> dict[str, int]:
        """Return how many different values of each kind were replaced."""
        return {"secrets": len(self._secrets), "addresses": len(self._addresses), "words": len(self._words)}

    def replace_word(self, word: str) -> str:
        """Return a word's random replacement, with the same kind of character at each place.

        Words that differ only in case get replacements that differ only in case. A number stays in its range, such as
        that of VLANs, and a word of zeros is unchanged.
        """
        if word.isascii() and word.isdecimal() and word[0] != "0" and len(word) <= 10:
            band = bisect_right(_BANDS, int(word))
            return self._draw_once(word, lambda: str(self._random.randrange(_BANDS[band - 1], _BANDS[band])))
        if not word.strip("0"):
            return word
        characters = _CHARACTER.findall(word)
        letters = "abcdef" if re.fullmatch("[0-9a-fA-F]+", word) else ascii_lowercase
        alphabets = [_choose_alphabet(character, letters) for character in characters]
        if word[0] == "0":
            alphabets[0] = "0"
        drawn = self._draw_once(word.lower(), lambda: "".join(map(self._random.choice, alphabets)))
        pairs = zip(characters, _CHARACTER.findall(drawn), strict=False)
        return "".join(new.upper() if old in ascii_uppercase else new for old, new in pairs)

    def _draw_once(self, value: str, draw: Callable[[], str]) -> str:
        """Return the value's replacement, generating an unused one with `draw` on the first call.

        For a very short value the choices can run out. The result may then be the value itself, or one in use.
        """
        if value not in self._words:
            for attempt in range(_MAX_DRAWS):
                drawn = draw()
                if drawn not in self._taken and (drawn != value or attempt > _MAX_DRAWS // 2):
                    break
            self._words[value] = drawn
            self._taken.add(drawn)
        return self._words[value]

    def list_placeholders(self, secret: str) -> Iterator[str]:
        """Yield texts that can stand for a secret, the best first. The first shows only its encryption type."""
        number = self._secrets.setdefault(secret, len(self._secrets) + 1)
        letters = str(number).translate(str.maketrans(digits, "ZABCDEFGHI"))
        if _TYPE_7.fullmatch(secret):
            yield f"{number:010}"
        prefix = found[0] if (found := _HASH_TYPE.match(secret)) else ""
        suffix = _BAD_BYTES[-1] if is_unreadable(secret) else ""
        yield f"{prefix}REMOVEDSECRET{letters}{suffix}"
        yield f"RMVD{letters}"
        yield from (str(number).zfill(length) for length in (1, 16, 32, 40, 64))

    def reserve_address(self, address: IPv4Address | IPv6Address) -> None:
        """Make the replacement of an address keep its trailing zeros, so that a network address stays one.

        Call it before any address is replaced.
        """
        value = int(address)
        width = address.max_prefixlen
        for position in range(width):
            is_in_zero_byte = width == 128 and address.packed[position // 8] == 0
            if is_in_zero_byte or value % 2 ** (width - position) == 0:
                self._flips[width, position, value >> (width - position)] = 0

    def replace_ipv4(self, address: IPv4Address) -> IPv4Address:
        """Return the replacement of an address, with the same class, last octet and shared prefixes.

        Masks and well-known addresses are returned unchanged.
        """
        value = int(address)
        first = address.packed[0]
        is_mask = any(bits & (bits + 1) == 0 for bits in (value, value ^ 0xFFFFFFFF))
        if is_mask or first in (0, 127) or first >= 240 or address.packed[:2] in (b"\xe0\x00", b"\xa9\xfe"):
            return address
        self._addresses.add(address)
        return IPv4Address(self._first_octets.get(first, first) << 24 | self._flip_bits(value, 32, 8) & 0xFFFFFF)

    def replace_ipv6(self, address: IPv6Address) -> IPv6Address:
        """Return the replacement of an address, with the same kind, last byte and shared prefixes.

        Well-known multicast groups are returned unchanged.
        """
        if int(address) < 256 or (address.is_multicast and int(address) % 2**112 < 2**20):
            return address
        self._addresses.add(address)
        is_special = address.is_multicast or address.is_link_local
        return IPv6Address(self._flip_bits(int(address), 128, 16 if is_special else 8))

    def _flip_bits(self, value: int, width: int, start: int) -> int:
        """Scramble the bits of an address from `start` up to its last byte, preserving common prefixes.

        Whether a bit is inverted depends only on the bits before it.
        """
        result = value
        for position in range(start, width - 8):
            key = width, position, value >> (width - position)
            result ^= self._flips.setdefault(key, self._random.getrandbits(1)) << (width - position - 1)
        return result

    def replace_mac(self, hexadecimal: str) -> str:
        """Return a random MAC address for one of twelve lower-case hex digits, with the same group and local bits.

        Masks and the well-known addresses of protocols are returned unchanged.
        """
        if not hexadecimal.strip("0f") or hexadecimal.startswith(_SHARED_MAC_PREFIXES):
            return hexadecimal
        self._addresses.add(hexadecimal)
        flags = int(hexadecimal, 16) & 3 << 40
        return self._draw_once(f":{hexadecimal}", lambda: f"{self._random.getrandbits(48) & ~(3 << 40) | flags:012x}")


def _choose_alphabet(character: str, letters: str) -> str | list[str]:
    if character.isascii():
        return digits if character.isdecimal() else letters
    return _BAD_BYTES if character[0] == MARK else _BY_UTF8_LENGTH[len(character.encode(errors="surrogatepass"))]
