"""Replays a recording: gives its replies to our readers, and its requests to our simulator."""

from contextlib import ExitStack, suppress

from lxml import etree

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.access.netconf.exchanges import listen_to_exchanges
from gitops_ctl.devices.access.netconf.reply import BASE, NetconfRefused, UnusableResponse, parse_reply
from gitops_ctl.devices.recording.file import parse_lines
from gitops_ctl.devices.recording.recorder import list_state_readers
from gitops_ctl.devices.yang.encoding.compare import list_differences
from gitops_ctl.lab.simulators.recorded import build_recorded_device
from tests.support.clocks import JumpingClock
from tests.support.devices.config.worker import open_session
from tests.support.devices.recording import ENDPOINT, DirectClient, import_device


async def list_unread(recording):
    """Return a line for each reply, and each part of the state, that our readers do not understand."""
    lines = []
    for exchange in (*recording.state, *recording.exchanges):
        if exchange.request and exchange.reply and _parse("\n".join(exchange.reply)) is None:
            lines.append(f"{_name(exchange)}: the reply is not usable")
    device = build_recorded_device(recording)
    async with DirectClient(device).session(ENDPOINT) as session:
        for read in list_state_readers(recording.driver):
            lines += [f"{read.__name__}: {gap}" for gap in (await read(session)).gaps]
    if not (await import_device(device)).configuration:
        lines.append("import: no key")
    return lines


async def list_simulator_differences(recording):
    """Send each request at its time and in its session, and return a line for each answer that differs.

    The simulator starts with the recorded configuration. It has no network, so `get` is not compared.
    """
    clock, sessions, connections, lines = JumpingClock(), {}, {}, []
    device, start_s = build_recorded_device(recording, clock=clock), clock.now_s
    for exchange in recording.exchanges:
        clock.now_s, key = start_s + exchange.at_s, exchange.session
        if key not in sessions:
            stack = ExitStack()
            opened = open_session(
                device, ENDPOINT, on_connection=lambda connection, key=key: connections.update({key: connection})
            )
            sessions[key] = stack, stack.enter_context(opened)
        if exchange.ends_session:
            sessions.pop(key)[0].close()
        elif not exchange.request:
            lines += _compare_notification(exchange, device, connections[key])
        elif (request := parse_lines(exchange.request)).tag != f"{BASE}get":
            theirs, ours = "\n".join(exchange.reply), await _call(sessions[key][1], request)
            lines += [f"{_name(exchange)}: {difference}" for difference in _compare_replies(theirs, ours)]
    for stack, _ in sessions.values():
        stack.close()
    return lines


def _name(exchange):
    return f"{exchange.number} {etree.QName(parse_lines(exchange.request)).localname}"


async def _call(session, request):
    heard = []
    with listen_to_exchanges(heard.append), suppress(GitopsError):
        await session.call(request, secrets=())
    return heard[0].reply if heard else ""


def _parse(text):
    """Return the reply, its errors, or None if our client cannot use it."""
    try:
        return parse_reply(text, verbatim=True)
    except NetconfRefused as refusal:
        return refusal
    except UnusableResponse:
        return None


def _describe(text):
    """Return what our code decides by: the tags of errors, and the output of an RPC. Data is compared apart."""
    if (reply := _parse(text)) is None:
        return "an unusable reply" if text else "no reply"
    if isinstance(reply, NetconfRefused):
        return "the error " + ", ".join(error.tag for error in reply.errors)
    output = sorted(f"{etree.QName(leaf).localname}={(leaf.text or '').strip()}" for leaf in reply.output)
    return "data" if reply.has_data else " ".join(output) or "ok"


def _compare_replies(theirs, ours):
    if _describe(theirs) != _describe(ours):
        return [f"the device gave {_describe(theirs)}, the simulator {_describe(ours)}"]
    if _describe(theirs) != "data":
        return []
    paths = list_differences(*(_sort_entries(parse_lines([text]).find(f"{BASE}data")) for text in (theirs, ours)))
    return [f"the data differs at {path}" for path in paths]


def _sort_entries(element):
    """A device may list entries in any order."""
    element[:] = sorted(
        map(_sort_entries, element), key=lambda child: [(item.tag, item.text or "") for item in child.iter()]
    )
    return element


def _compare_notification(exchange, device, connection):
    """Only changes of the configuration are compared. A device also sends alarms and events of sessions."""
    if parse_lines(exchange.reply).find("{*}netconf-config-change") is None:
        return []
    device.has_pending_commit()  # lets a timer that has run out roll back
    if connection._notifications.empty():
        return [f"{exchange.number} notification: the device told of a change, the simulator did not"]
    connection._notifications.get_nowait()
    return []
