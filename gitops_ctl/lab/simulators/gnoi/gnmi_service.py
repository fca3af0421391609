"""The gNMI service of a simulated switch: samples of the OpenConfig counters of its interfaces.

As on a Catalyst 9300 (https://github.com/jeremycohoe/cisco-ios-xe-mdt), each interface is one update, whose value is
JSON with the 64-bit counters as texts. A module as the origin is refused, as the manual of cisco-virtual-kubelet
reports of IOS XE.
"""

import asyncio
import json
import time
from collections.abc import AsyncIterator, Iterator
from typing import Any, Final

import grpc

from gitops_ctl.api.proto.gnmi.gnmi import gnmi_pb2, gnmi_pb2_grpc
from gitops_ctl.lab.simulators.gnoi.guard import CallGuard
from gitops_ctl.lab.simulators.iosxe.state import DeviceFile

_ORIGINS: Final = ("", "openconfig", "rfc7951", "legacy")
_ENCODINGS: Final = (gnmi_pb2.JSON_IETF,)


class GnmiService(gnmi_pb2_grpc.gNMIServicer):
    """Serves `Capabilities` and `Subscribe`. The counters grow at the rates of the switch's state."""

    def __init__(self, file: DeviceFile, *, guard: CallGuard) -> None:
        self._file = file
        self._guard = guard
        self._started_s = time.time()

    async def Capabilities(self, _request: gnmi_pb2.CapabilityRequest, context: Any) -> gnmi_pb2.CapabilityResponse:
        await self._guard.enter("Capabilities", context, needs_identity=False)
        model = gnmi_pb2.ModelData(name="openconfig-interfaces", organization="OpenConfig working group")
        return gnmi_pb2.CapabilityResponse(
            supported_models=[model], supported_encodings=_ENCODINGS, gNMI_version="0.7.0"
        )

    async def Subscribe(
        self, requests: AsyncIterator[gnmi_pb2.SubscribeRequest], context: Any
    ) -> AsyncIterator[gnmi_pb2.SubscribeResponse]:
        await self._guard.enter("Subscribe", context, needs_identity=False)
        wanted = (await anext(aiter(requests))).subscribe
        if wanted.encoding not in _ENCODINGS:
            await context.abort(grpc.StatusCode.UNIMPLEMENTED, "Requested encoding is not supported")
        for item in wanted.subscription:
            if item.path.origin not in _ORIGINS or _select(_build_interface({}, 0), item.path) is None:
                await context.abort(grpc.StatusCode.INVALID_ARGUMENT, "Invalid path or origin")

        is_synced = False
        while True:
            updates = [update for item in wanted.subscription for update in self._list_updates(item.path)]
            yield gnmi_pb2.SubscribeResponse(update=gnmi_pb2.Notification(timestamp=time.time_ns(), update=updates))
            if not is_synced:
                is_synced = True
                yield gnmi_pb2.SubscribeResponse(sync_response=True)
            await asyncio.sleep(min(item.sample_interval for item in wanted.subscription) / 1e9 or 10)

    def _list_updates(self, path: gnmi_pb2.Path) -> Iterator[gnmi_pb2.Update]:
        name = path.elem[1].key.get("name", "*") if len(path.elem) > 1 else "*"
        for port in self._file.read()["interfaces"]:
            if name in ("*", port["name"]):
                entry = gnmi_pb2.PathElem(name="interface", key={"name": port["name"]})
                value = _select(_build_interface(port, time.time() - self._started_s), path)
                yield gnmi_pb2.Update(
                    path=gnmi_pb2.Path(origin=path.origin, elem=[path.elem[0], entry, *path.elem[2:]]),
                    val=gnmi_pb2.TypedValue(json_ietf_val=json.dumps(value).encode()),
                )


def _build_interface(port: dict[str, Any], age_s: float) -> dict[str, Any]:
    counters = {
        "in-octets": str(int(port.get("inKbps", 0) * 125 * age_s)),
        "out-octets": str(int(port.get("outKbps", 0) * 125 * age_s)),
        "in-errors": "0",
    }
    name = port.get("name", "")
    return {"name": name, "state": {"name": name, "oper-status": port.get("oper", "").upper(), "counters": counters}}


def _select(interface: dict[str, Any], path: gnmi_pb2.Path) -> Any:
    """Return the part of an interface that a path names, or None if the model has no such path."""
    names = [element.name.rpartition(":")[2] for element in path.elem]
    value: Any = interface if names[:2] in (["interfaces"], ["interfaces", "interface"]) else None
    for name in names[2:]:
        value = value.get(name) if isinstance(value, dict) else None
    return value
