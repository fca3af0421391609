"""Decides which ends become neighbors in OSPF or EIGRP, and says why two do not.

FRR judges those for OSPF in tests/peers/consequences/test_frr.py. The timers of EIGRP need not agree.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence, Set
from dataclasses import dataclass
from functools import cached_property
from typing import Final, NamedTuple

from gitops_ctl.devices.consequences.filters.model import PROTOCOLS
from gitops_ctl.devices.consequences.filters.packets import build_packets
from gitops_ctl.devices.consequences.model import Cause, Fault
from gitops_ctl.devices.consequences.routing.lists import apply_filter, explain_denial
from gitops_ctl.devices.consequences.routing.segments import Attachment, Router, Segments
from gitops_ctl.devices.consequences.routing.summary import BACKBONE, EIGRP, OSPF, Member, Process, parse_address
from gitops_ctl.devices.model.interfaces import shorten_interface

_HELLO_GROUPS: Final = {OSPF: parse_address("224.0.0.5"), EIGRP: parse_address("224.0.0.10")}


@dataclass(frozen=True, slots=True, eq=False)
class Instance:
    """A process on its router."""

    router: Router
    process: Process


class Speaker(NamedTuple):
    """An interface that is up, with a process that runs on it.

    Attributes:
        may_be_exempt: it is passive by a default whose exceptions the data cannot show.
    """

    instance: Instance
    member: Member
    attachment: Attachment
    may_be_exempt: bool

    @property
    def protocol(self) -> str:
        return self.instance.process.protocol

    @property
    def is_silent(self) -> bool:
        return bool(self.member.passive_pointer) and not self.may_be_exempt

    def __str__(self) -> str:
        return f"{self.attachment.device} {shorten_interface(self.member.interface)}"

    def blame(self, detail: str, pointer: str = "") -> Cause:
        return self.attachment.blame(Fault.NEIGHBOR_REFUSED, detail, pointer)


@dataclass(frozen=True, slots=True, eq=False)
class Adjacency:
    """Two neighbors, as `own` sees them. With a `doubt`, routes may not pass."""

    own: Speaker
    peer: Speaker
    doubt: str


def _check_passive(own: Speaker, _: Speaker) -> Cause | None:
    return own.blame(f"is passive in {own.protocol}", own.member.passive_pointer) if own.is_silent else None


def _check_subnet(own: Speaker, peer: Speaker) -> Cause | None:
    """A hello comes from the primary address. Where OSPF elects a designated router, the masks must be equal too."""
    subnet = own.attachment.subnets[0]
    is_fitting = own.attachment.has_subnet_of(peer.attachment.addresses[0])
    if own.member.elects_router:
        is_fitting = subnet == peer.attachment.subnets[0]
    pointer = own.attachment.interface.ipv4[0].pointer
    return None if is_fitting else own.blame(f"has the subnet {subnet}, unlike {peer}", pointer)


def _check_agreed(own: Speaker, peer: Speaker) -> Cause | None:
    for name, setting in own.member.agreed.items():
        if setting.value != peer.member.agreed.get(name, setting).value:
            return own.blame(f"has the {name} {setting.value}, unlike {peer}", setting.pointer)
    return None


def _check_network_type(own: Speaker, peer: Speaker) -> Cause | None:
    """Such ends do become neighbors, but describe their link in two ways, so that no route passes."""
    if own.member.elects_router == peer.member.elects_router:
        return None
    kind = "broadcast" if own.member.elects_router else "point-to-point"
    pointer = f"{own.attachment.interface.pointer}/ospf/network_type"
    return own.blame(f"has the OSPF network type {kind}, unlike {peer}", pointer)


def _check_keys(own: Speaker, peer: Speaker) -> Cause | None:
    """Two ends without any MD5 key both use key 0. The keys themselves are secret, and are not compared."""
    if own.member.key_ids is None or peer.member.key_ids is None:
        return None
    if set(own.member.key_ids or (0,)).isdisjoint(peer.member.key_ids or (0,)):
        return own.blame(
            f"has no OSPF key with the number of one on {peer}", f"{own.attachment.interface.pointer}/ospf"
        )
    return None


def _check_election(own: Speaker, peer: Speaker) -> Cause | None:
    """Two routers that can never be the designated one exchange no routes with each other."""
    if own.member.elects_router and not own.member.can_be_elected and not peer.member.can_be_elected:
        return own.blame(f"has the OSPF priority 0, like {peer}", f"{own.attachment.interface.pointer}/ospf/priority")
    return None


def _check_hellos(own: Speaker, peer: Speaker) -> Cause | None:
    """Only the inbound list counts, since an outbound one does not filter what a router sends itself."""
    return _check_list(own, peer, _HELLO_GROUPS[own.protocol])


def _check_updates(own: Speaker, peer: Speaker) -> Cause | None:
    """EIGRP acknowledges by unicast, and drops a neighbor whose acknowledgments do not arrive."""
    return _check_list(own, peer, own.attachment.addresses[0]) if own.protocol == EIGRP else None


def _check_list(own: Speaker, peer: Speaker, destination: int) -> Cause | None:
    inbound = own.attachment.inbound
    if inbound is None:
        return None
    source = peer.attachment.addresses[0]
    protocol = PROTOCOLS[own.protocol.lower()]
    packets = build_packets(protocol=protocol, source=((source, source),), destination=((destination, destination),))
    if apply_filter(inbound, packets).passing:
        return None
    return explain_denial(own.attachment.device, inbound, packets, stopped=own.protocol)


_RULES: Final[Sequence[Callable[[Speaker, Speaker], Cause | None]]] = (
    _check_passive,
    _check_subnet,
    _check_agreed,
    _check_network_type,
    _check_keys,
    _check_election,
    _check_hellos,
    _check_updates,
)


def list_refusals(own: Speaker, peer: Speaker) -> Iterator[Cause]:
    """Yield the settings that keep two ends on one segment from being neighbors."""
    for rule in _RULES:
        yield from filter(None, (rule(own, peer), rule(peer, own)))


def _describe_doubt(own: Speaker, peer: Speaker) -> str:
    """Say why routes may not pass between two neighbors, by a setting of `own`; "" if nothing there is in the way."""
    process = own.instance.process
    if process.restriction:
        return f"{own.attachment.device} has {process.restriction}, which gitops-ctl does not evaluate"
    if own.may_be_exempt:
        return f"the data does not show whether {own} is passive"
    return describe_failing_start(own, peer)


def describe_failing_start(own: Speaker, peer: Speaker) -> str:
    """Name a setting that stops a new OSPF adjacency; "" if `own` has none. One that is up stays so until it is reset."""
    if own.protocol != OSPF:
        return ""
    process = own.instance.process
    sizes = [int(item.attachment.interface.settings["MTU"].value) for item in (own, peer)]
    if sizes[0] < sizes[1] and not own.member.ignores_mtu:
        return f"OSPF fails at its next start, since {own} has a smaller MTU than {peer}"
    if process.router_id and process.router_id == peer.instance.process.router_id:
        return f"OSPF fails at its next start, since {own} and {peer} have one router ID"
    if own.member.elects_router and _check_list(own, peer, own.attachment.addresses[0]):
        return f"OSPF fails at its next start, since the list on {own} stops its unicast"
    return ""


class Neighbors:
    """The routing processes of one state, and their adjacencies."""

    def __init__(self, segments: Segments) -> None:
        self._segments = segments
        self.instances = [
            Instance(Router(device, process.vrf), process)
            for device in segments.devices
            for process in segments.network.switches[device].forwarding.processes
        ]

    @cached_property
    def speakers(self) -> Mapping[Attachment, Sequence[Speaker]]:
        found = defaultdict(list)
        for instance in self.instances:
            hides_exceptions = self._hides_exceptions(instance)
            for member in instance.process.members:
                if attachment := self._segments.attachments.get((instance.router.device, member.interface)):
                    may_be_exempt = hides_exceptions and member.passive_pointer.endswith("passive_interface_default")
                    found[attachment].append(Speaker(instance, member, attachment, may_be_exempt))
        return dict(found)

    def _hides_exceptions(self, instance: Instance) -> bool:
        """Return True if a process may have exceptions outside the data. A default that the change sets has none."""
        before = self._segments.before
        if before is None or not instance.process.hides_exceptions:
            return instance.process.hides_exceptions
        earlier = before.network.switches[instance.router.device].forwarding.processes
        return any(item.name == instance.process.name and item.hides_exceptions for item in earlier)

    @cached_property
    def idle_in_backbone(self) -> Set[Instance]:
        """The processes with a neighbor in the backbone from which only the network type keeps routes away."""
        rules = [rule for rule in _RULES if rule is not _check_network_type]
        found = set()
        for own in (item for speakers in self.speakers.values() for item in speakers if item.member.area == BACKBONE):
            for peer in (
                item for other in self._segments.find_peers(own.attachment) for item in self.speakers.get(other, ())
            ):
                is_mismatched = peer.protocol == OSPF and _check_network_type(own, peer)
                if is_mismatched and not any(rule(own, peer) or rule(peer, own) for rule in rules):
                    found.add(own.instance)
        return found

    @cached_property
    def adjacencies(self) -> Sequence[Adjacency]:
        """Each pair of neighbors, once from each end."""
        found = []
        for attachment, speakers in self.speakers.items():
            for own in speakers:
                if own.is_silent:
                    continue
                for other, doubt in self._segments.find_peers(attachment).items():
                    for peer in self.speakers.get(other, ()):
                        is_candidate = peer.protocol == own.protocol and other.router != attachment.router
                        if is_candidate and not any(list_refusals(own, peer)):
                            own_doubt = doubt or _describe_doubt(own, peer) or _describe_doubt(peer, own)
                            found.append(Adjacency(own, peer, own_doubt))
        return found
