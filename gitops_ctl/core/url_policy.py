"""Validates the URLs of device software images, and the IP addresses that their host names resolve to.

A name is resolved once per attempt, every address is checked, and the connection goes to a checked address, which
defeats DNS rebinding. One forbidden address rejects the whole result. So does a mix of public and private addresses,
because the intended server is then ambiguous.
"""

import enum
import ipaddress
import re
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import dataclass, field
from typing import Final, Literal, TypeAlias, cast
from urllib.parse import SplitResult, unquote, urlsplit

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Refused, Unavailable

Address: TypeAlias = ipaddress.IPv4Address | ipaddress.IPv6Address
Network: TypeAlias = ipaddress.IPv4Network | ipaddress.IPv6Network
Scheme: TypeAlias = Literal["https", "sftp"]
Resolver: TypeAlias = Callable[[str, int], Awaitable[Iterable[str]]]
"""Returns the IP addresses of a host and port; raises OSError if there are none."""

DEFAULT_PORTS: Final[dict[str, int]] = {"https": 443, "sftp": 22}
_MAX_URL_LENGTH: Final = 2048
_HOST = re.compile(r"[a-z0-9]([a-z0-9_.-]*[a-z0-9])?\.?")
_PRINTABLE_ASCII = re.compile(r"[\x21-\x7e]+")
_METADATA_ADDRESSES: Final = frozenset(
    ipaddress.ip_address(text)
    for text in ("169.254.169.254", "169.254.170.2", "100.100.100.200", "192.0.0.192", "168.63.129.16", "fd00:ec2::254")
)
"""Cloud metadata services, which serve credentials to their machines."""
_PRIVATE_NETWORKS: Final = tuple(
    ipaddress.ip_network(text)
    for text in ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7", "fec0::/10")
)
_THIS_NETWORK: Final = ipaddress.ip_network("0.0.0.0/8")
_NAT64: Final = (ipaddress.ip_network("64:ff9b::/96"), ipaddress.ip_network("64:ff9b:1::/48"))


@dataclass(frozen=True, slots=True)
class ImageEndpoint:
    """A parsed image URL.

    Attributes:
        scheme: `https` or `sftp`.
        host: lower case, without brackets or a trailing dot.
        port: from the URL, or the default of the scheme.
        path: as written in the URL, with the leading slash.
    """

    scheme: Scheme
    host: str
    port: int
    path: str

    @property
    def file(self) -> str:
        """The percent-decoded path."""
        return unquote(self.path)

    def __str__(self) -> str:
        host = f"[{self.host}]" if ":" in self.host else self.host
        return f"{self.scheme}://{host}:{self.port}"


def parse_image_url(url: str) -> ImageEndpoint:
    """Parse the URL of a device software image into its scheme, normalized host, port and path.

    Raises:
        Refused: IMAGE_URL_REFUSED: it is not a valid https or sftp URL of a file, or has user information, a query or a
            fragment.
    """
    if len(url) > _MAX_URL_LENGTH or not _PRINTABLE_ASCII.fullmatch(url):
        raise _build_url_error("it is too long, or contains spaces or non-ASCII characters")
    try:
        parts = urlsplit(url)
        port = parts.port
    except ValueError:
        raise _build_url_error("it cannot be parsed") from None
    scheme = parts.scheme.lower()
    host = (parts.hostname or "").removesuffix(".")
    _reject_extra_parts(parts, url)
    if scheme not in DEFAULT_PORTS:
        raise _build_url_error("only https:// and sftp:// are supported")
    if not host or not (_HOST.fullmatch(host) or _is_ip_address(host)):
        raise _build_url_error("its host is neither a host name nor an IP address")
    if port == 0:
        raise _build_url_error("port 0 is not a valid port")
    if len(parts.path) < 2 or any(ord(char) < 32 or char == "\x7f" for char in unquote(parts.path)):
        raise _build_url_error("it names no file")
    if _is_ip_address(host):
        host = str(ipaddress.ip_address(host))
    return ImageEndpoint(cast("Scheme", scheme), host, port or DEFAULT_PORTS[scheme], parts.path)


class AddressKind(enum.Enum):
    """The class of an IP address. The values appear in messages."""

    PUBLIC = "public"
    PRIVATE = "private"
    LOOPBACK = "loopback"
    LINK_LOCAL = "link-local"
    MULTICAST = "multicast"
    UNSPECIFIED = "unspecified"
    METADATA = "metadata"
    RESERVED = "reserved"


_FORBIDDEN_KINDS: Final = frozenset(
    (
        AddressKind.LINK_LOCAL,
        AddressKind.MULTICAST,
        AddressKind.UNSPECIFIED,
        AddressKind.METADATA,
        AddressKind.RESERVED,
    )
)


_KINDS: Final[tuple[tuple[AddressKind, Callable[[Address], bool]], ...]] = (
    (AddressKind.METADATA, lambda address: address in _METADATA_ADDRESSES),
    (AddressKind.UNSPECIFIED, lambda address: address.is_unspecified or _is_within(address, (_THIS_NETWORK,))),
    (AddressKind.LOOPBACK, lambda address: address.is_loopback),
    (AddressKind.LINK_LOCAL, lambda address: address.is_link_local),
    (AddressKind.MULTICAST, lambda address: address.is_multicast),
    (AddressKind.PRIVATE, lambda address: _is_within(address, _PRIVATE_NETWORKS)),
)
"""Each kind of address with its test. The first match wins."""


def classify_address(address: Address) -> AddressKind:
    """Classify an address. A mapped, translated or tunnelled one is classified by its IPv4 address."""
    embedded = _get_embedded_ipv4(address)
    if embedded is not None:
        return classify_address(embedded)
    for kind, matches in _KINDS:
        if matches(address):
            return kind
    return AddressKind.PUBLIC if address.is_global else AddressKind.RESERVED


@dataclass(frozen=True, slots=True)
class AddressRules:
    """Decides which IP addresses a worker may download images from: public ones and, over sftp, private ones.

    Attributes:
        allow: networks whose private and loopback addresses are accepted, also for https (`--image-source-allow`).
    """

    allow: tuple[Network, ...] = field(default=())

    @classmethod
    def from_cidrs(cls, networks: Iterable[str]) -> AddressRules:
        """Build the rules from a list of CIDRs.

        Raises:
            ValueError: a CIDR is invalid.
        """
        return cls(tuple(ipaddress.ip_network(text) for text in networks))

    def find_problem(self, resolved: Iterable[str], *, scheme: Scheme) -> str:
        """Return why these resolved addresses may not be used, or an empty string if they may."""
        try:
            addresses = tuple(ipaddress.ip_address(text) for text in resolved)
        except ValueError:
            return "the resolver returned an invalid IP address"
        if not addresses:
            return "the name has no address"
        for address in addresses:
            if problem := self._find_address_problem(address, scheme):
                return problem
        kinds = {classify_address(address) for address in addresses}
        if len(kinds) > 1:
            return f"the name resolves to both {' and '.join(sorted(kind.value for kind in kinds))} addresses"
        return ""

    def _find_address_problem(self, address: Address, scheme: Scheme) -> str:
        kind = classify_address(address)
        if isinstance(address, ipaddress.IPv6Address) and address.scope_id is not None:
            return f"{address} names an interface of this host"
        if kind in _FORBIDDEN_KINDS:
            return f"{address} is a {kind.value} address"
        # Private servers are allowed over sftp, where a pinned host key and a bound credential identify the server.
        is_allowed = kind is AddressKind.PUBLIC or (kind is AddressKind.PRIVATE and scheme == "sftp")
        if is_allowed or self._is_allowed(address):
            return ""
        return f"{address} is a {kind.value} address"

    def _is_allowed(self, address: Address) -> bool:
        return _is_within(_get_embedded_ipv4(address) or address, self.allow)


async def resolve_allowed_addresses(
    endpoint: ImageEndpoint, *, resolve: Resolver, rules: AddressRules
) -> tuple[str, ...]:
    """Resolve the endpoint and return its addresses, at least one, in resolver order.

    Raises:
        Unavailable: IMAGE_SOURCE_UNREACHABLE: the name cannot be resolved at the moment.
        BlockedError: IMAGE_ADDRESS_REFUSED: one of the addresses is not allowed.
    """
    try:
        resolved = tuple(dict.fromkeys(await resolve(endpoint.host, endpoint.port)))
    except OSError as error:
        detail = error.strerror or type(error).__name__
        raise Unavailable(
            f"the name {endpoint.host} cannot be resolved: {detail}",
            code=ErrorCode.IMAGE_SOURCE_UNREACHABLE,
            subject=str(endpoint),
        ) from None
    if problem := rules.find_problem(resolved, scheme=endpoint.scheme):
        raise BlockedError(
            f"{problem}: images are not downloaded from it", code=ErrorCode.IMAGE_ADDRESS_REFUSED, subject=str(endpoint)
        )
    return resolved


def _get_embedded_ipv4(address: Address) -> ipaddress.IPv4Address | None:
    if isinstance(address, ipaddress.IPv4Address):
        return None
    if address.ipv4_mapped is not None:
        return address.ipv4_mapped
    if _is_within(address, _NAT64):
        return ipaddress.IPv4Address(int(address) & 0xFFFF_FFFF)
    if address.sixtofour is not None:
        return address.sixtofour
    return address.teredo[1] if address.teredo is not None else None


def _is_within(address: Address, networks: Iterable[Network]) -> bool:
    return any(address.version == network.version and address in network for network in networks)


def _is_ip_address(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return "%" not in host


def _reject_extra_parts(parts: SplitResult, url: str) -> None:
    # Check the raw URL: an empty query or fragment leaves no trace in the parsed parts.
    if "@" in parts.netloc:
        raise _build_url_error("it has user information")
    if "?" in url or "#" in url:
        raise _build_url_error("it has a query or a fragment")


def _build_url_error(detail: str) -> Refused:
    """Return the error for an invalid image URL. It omits the URL, which may contain a password."""
    return Refused(f"invalid image URL: {detail}", code=ErrorCode.IMAGE_URL_REFUSED)
