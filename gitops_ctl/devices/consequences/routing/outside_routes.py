"""Takes from the switches' own tables what the routers that are not managed announce.

Such a router is taken to go on as it does today, while the switch's end of their session stays as it is.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from typing import Final, NamedTuple

from gitops_ctl.devices.consequences.filters.model import PROTOCOLS
from gitops_ctl.devices.consequences.filters.packets import build_packets
from gitops_ctl.devices.consequences.routing.announcements import Origin
from gitops_ctl.devices.consequences.routing.borders import Borders
from gitops_ctl.devices.consequences.routing.hops import Evidence, Hop, PathEnd, Route
from gitops_ctl.devices.consequences.routing.lists import apply_filter
from gitops_ctl.devices.consequences.routing.neighbors import Neighbors, Speaker
from gitops_ctl.devices.consequences.routing.segments import TRANSIT_LENGTH, Attachment, Router, Segments
from gitops_ctl.devices.consequences.routing.summary import (
    DEFAULT_ROUTE,
    Prefix,
    build_prefix,
    parse_address,
    parse_subnet,
)
from gitops_ctl.devices.model.routes import WAY_OUT, ObservedRoute, ObservedRouting, RouteNeed

BGP_DISTANCE: Final = 20
"""That of eBGP, and the best that a route from an uncomputed source may have."""


class OutsideRoute(NamedTuple):
    """A route from a router that is not managed. `origin` passes it on to the other routers of its process."""

    router: Router
    route: Route
    origin: Origin


class OutsideRoutes:
    """What the samples settle in one state. They were taken in the state `before` it, if it has one."""

    def __init__(
        self, segments: Segments, neighbors: Neighbors, borders: Borders, before: OutsideRoutes | None = None
    ) -> None:
        self._segments = segments
        self._neighbors = neighbors
        self._borders = borders
        self._sampled: OutsideRoutes = before or self

    @cached_property
    def speakers(self) -> Sequence[Speaker]:
        """The interfaces on which a process may have a neighbor that is not managed."""
        speakers = (item for own in self._neighbors.speakers.values() for item in own if not item.is_silent)
        return [item for item in speakers if self._may_have_neighbor(item)]

    def _has_sampled_neighbor(self, speaker: Speaker) -> bool:
        routing = self._get_routing(speaker.attachment.device)
        addresses = (item.address for item in routing.neighbors if item.protocol == speaker.protocol)
        if any(self._is_outside(speaker.attachment, address) for address in addresses):
            return True
        return any(self._is_from(speaker, route) for route in routing.routes)

    def _may_have_neighbor(self, speaker: Speaker) -> bool:
        if self._has_sampled_neighbor(speaker):
            return True
        routing = self._get_routing(speaker.attachment.device)
        if routing.lists_neighbors(speaker.protocol, speaker.attachment.router.vrf) and self._is_as_sampled(speaker):
            return False
        is_expected = speaker.member.is_tuned and not speaker.may_be_exempt
        return self._borders.may_face_router(speaker.attachment, expects_neighbor=is_expected)

    def expects_routes(self, speaker: Speaker) -> bool:
        """Return True if one of the `speakers` likely leads out, and the change leaves its session alone.

        Where some show a router, the others are taken to lead to further switches.
        """
        is_likely = self._shows_router(speaker) or (_is_on_link(speaker) and not self._sampled._shows_any_router)
        return is_likely and self._keeps_session(speaker)

    def _shows_router(self, speaker: Speaker) -> bool:
        attachment = speaker.attachment
        is_named = self._borders.has_next_hop(attachment) or self._segments.has_unmanaged_router(attachment.segment)
        return is_named or self._has_sampled_neighbor(speaker)

    @cached_property
    def _shows_any_router(self) -> bool:
        return any(map(self._shows_router, self.speakers))

    def list_disturbed(self) -> Iterator[Speaker]:
        """Yield the interfaces, as they were, that stay up and may lose their session with a router that is not managed."""
        sampled = self._sampled
        for old in sampled.speakers:
            if not (_is_on_link(old) or sampled._shows_router(old)):
                continue
            attachment = self._segments.attachments.get(old.attachment.key)
            if attachment and not any(map(self._keeps_session, self._neighbors.speakers.get(attachment, ()))):
                yield old

    def select_unsettled(self, address: str) -> tuple[int, ...]:
        """Return the positions of the `speakers` that may get other routes to a need than those in `routes`."""
        return tuple(
            position
            for position, (item, is_settled) in enumerate(zip(self.speakers, self._settled, strict=True))
            if not is_settled
            or not self._get_routing(item.attachment.device).covers(RouteNeed(item.attachment.router.vrf, address))
        )

    @cached_property
    def _settled(self) -> Sequence[bool]:
        """For each of the `speakers`, whether its table shows what it gets. The data lacks what a filter admits."""
        return [
            self._has_table(item.attachment.router)
            and not item.instance.process.restriction
            and self._is_as_sampled(item)
            for item in self.speakers
        ]

    def _has_table(self, router: Router) -> bool:
        return self._get_routing(router.device).covers(RouteNeed(router.vrf, WAY_OUT))

    @cached_property
    def routes(self) -> Mapping[Prefix, Sequence[OutsideRoute]]:
        """The routes that come from outside, and with a doubt those that a better one may hide."""
        found = defaultdict(list)
        for speaker, is_settled in zip(self.speakers, self._settled, strict=True):
            if is_settled:
                for prefix, route in self._list_announced(speaker):
                    origin = Origin(speaker.instance, None, route.doubt)
                    found[prefix].append(OutsideRoute(speaker.attachment.router, route, origin))
        return dict(found)

    def _list_announced(self, speaker: Speaker) -> Iterator[tuple[Prefix, Route]]:
        process = speaker.instance.process
        table = self.read_table(speaker.attachment.router) or {}
        # A process that always announces the default route takes none from its neighbors.
        if self._sampled._originates_always(speaker):
            table.setdefault(DEFAULT_ROUTE, [ObservedRoute(process.vrf, WAY_OUT, process.protocol)])

        for prefix, observed in table.items():
            distance = observed[0].distance
            if any(self._is_from(speaker, item) for item in observed):
                hop = Hop(speaker.attachment, end=PathEnd.OUTSIDE)
                yield prefix, Route(distance or process.external_distance, process.name, (hop,))
            elif distance <= process.external_distance:
                doubt = f"{speaker} may get a route to {prefix} from a neighbor that is not managed, hidden by a better route"
                hop = Hop(speaker.attachment, end=PathEnd.OUTSIDE, doubt=doubt, evidence=Evidence.EXPECTED)
                yield prefix, Route(max(distance, process.distance), process.name, (hop,), doubt)

    def _originates_always(self, speaker: Speaker) -> bool:
        processes = self._segments.network.switches[speaker.attachment.device].forwarding.processes
        name = speaker.instance.process.name
        return any(item.name == name and item.originates_default == "always" for item in processes)

    def read_table(self, router: Router) -> dict[Prefix, list[ObservedRoute]] | None:
        """Return the sampled routes of a router, apart from those that the model computes; None without a sample."""
        if not self._has_table(router):
            return None
        table = defaultdict(list)
        for route in self._get_routing(router.device).routes:
            if route.vrf == router.vrf and not self.is_managed(prefix := parse_subnet(route.prefix)):
                table[prefix].append(route)
        return table

    def is_managed(self, prefix: Prefix) -> bool:
        """Return True for a managed subnet, or a part of one."""
        covering = (build_prefix(prefix.first, length) for length in range(prefix.length + 1))
        return any(item in self._sampled._segments.by_subnet for item in covering)

    def _get_routing(self, device: str) -> ObservedRouting:
        return self._segments.network.get_sample(device).routing

    def _is_from(self, speaker: Speaker, route: ObservedRoute) -> bool:
        is_same_table = (route.protocol, route.vrf) == (speaker.protocol, speaker.attachment.router.vrf)
        return is_same_table and self._is_outside(speaker.attachment, route.next_hop)

    def _is_outside(self, attachment: Attachment, text: str) -> bool:
        address = parse_address(text)
        return attachment.has_subnet_of(address) and not self._sampled._borders.is_managed(address)

    def _is_as_sampled(self, speaker: Speaker) -> bool:
        """Return True unless the change can alter what an interface learns."""
        filters = {item.instance.process.restriction for item in self._list_earlier(speaker)}
        return speaker.instance.process.restriction in filters and self._keeps_session(speaker)

    def _keeps_session(self, speaker: Speaker) -> bool:
        """Return True unless the change can start or end a session on an interface."""
        is_same = _describe_session(speaker) in map(_describe_session, self._list_earlier(speaker))
        return is_same and self._keeps_link(speaker.attachment, speaker.protocol.lower())

    def _list_earlier(self, speaker: Speaker) -> Sequence[Speaker]:
        old = self._sampled._segments.attachments.get(speaker.attachment.key)
        earlier = self._sampled._neighbors.speakers.get(old, ()) if old else ()
        return [item for item in earlier if item.protocol == speaker.protocol]

    def _keeps_link(self, attachment: Attachment, protocol: str) -> bool:
        old = self._sampled._segments.attachments.get(attachment.key)
        if old is None:
            return False
        return self._describe_link(attachment, protocol) == self._sampled._describe_link(old, protocol)

    def _describe_link(self, attachment: Attachment, protocol: str) -> tuple[object, ...]:
        subnet = attachment.subnets[0]
        packets = build_packets(protocol=PROTOCOLS[protocol], source=((subnet.first, subnet.last),))
        return (
            attachment.router,
            attachment.addresses[0],
            subnet,
            attachment.interface.settings["MTU"].value,
            apply_filter(attachment.inbound, packets).passing if attachment.inbound else packets,
            self._segments.has_unmanaged_device(attachment.segment),
        )


def _is_on_link(speaker: Speaker) -> bool:
    return speaker.attachment.subnets[0].length >= TRANSIT_LENGTH


def _describe_session(speaker: Speaker) -> tuple[object, ...]:
    """Return the settings on which it depends whether a neighbor accepts this end."""
    member = speaker.member
    agreed = {name: setting.value for name, setting in member.agreed.items()}
    election = (member.elects_router, member.can_be_elected)
    return speaker.instance.process.name, member.area, agreed, member.key_ids, election, speaker.is_silent
