"""Records simulated devices without SSH, plants marked values in them, and imports what a device shows."""

import asyncio
import re
from collections import Counter
from contextlib import asynccontextmanager
from copy import deepcopy
from itertools import count
from random import Random

from lxml import etree

from gitops_ctl.devices.access.credentials import Login, SshEndpoint
from gitops_ctl.devices.access.netconf.client import NetconfRefused
from gitops_ctl.devices.access.netconf.exchanges import NetconfExchange, get_listeners, report_session_end
from gitops_ctl.devices.access.netconf.reply import BASE
from gitops_ctl.devices.drivers.importing import read_whole_device
from gitops_ctl.devices.onboarding.conversion import convert_configuration
from gitops_ctl.devices.recording.file import Recording, read_recording
from gitops_ctl.devices.recording.recorder import DeviceRecorder
from gitops_ctl.devices.yang.encoding.masking import find_child_schema
from gitops_ctl.devices.yang.values import is_valid_value
from gitops_ctl.lab.simulators.iosxe import datastore
from gitops_ctl.lab.simulators.iosxe.switch import Fault, SimulatedSwitch
from gitops_ctl.lab.simulators.iosxr import configuration
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from gitops_ctl.lab.simulators.recorded import build_recorded_device
from tests.support.devices.config.worker import open_session

# Each planted value has one of these in it.
NAME, SECRET, NUMBER = "Zyxqorv", "Wkvjpqz", "9081726354"
IPV4, IPV6, MAC, NET = "203.0.113.", "2a0f:9c41:", "5cb7.91e3.", "7d3e.9b1c"
MARKS = (NAME, SECRET, NUMBER, IPV4, IPV6, MAC, NET)
ENDPOINT = SshEndpoint(f"{NAME}-1", f"{IPV4}250", 830, (), Login(f"{NAME}user", f"{SECRET}login"))
SENTENCE = f"{NAME} at {IPV4}7, {IPV6}1::7 or {MAC}0007, net 49.{NET}.0000.0001.00, call {NUMBER}, password {SECRET}0"
_CISCO = "http://cisco.com/ns/yang/Cisco-IOS-XE-"


class DirectClient:
    """Takes the place of the NETCONF client for one simulated device."""

    def __init__(self, device):
        self.device = device

    @asynccontextmanager
    async def session(self, endpoint):
        with open_session(self.device, endpoint) as session:
            try:
                yield session
            finally:
                report_session_end(session.id, session.capabilities)


async def record_device(device, path, scenario=None, results=None):
    """Record one session with a device, and return the file's content. `scenario` gets the session."""
    client, recorder = DirectClient(device), DeviceRecorder(path, clock=device.clock, random=Random(1))
    with recorder.listen():
        async with client.session(ENDPOINT) as session:
            await (scenario or read_whole_device)(session)
    await recorder.write(client, ENDPOINT, driver="", results=results or {})
    return read_recording(path)


async def import_device(device):
    """Return the data that `onboard` makes of a device."""
    async with DirectClient(device).session(ENDPOINT) as session:
        driver, running, profile = await read_whole_device(session)
    return convert_configuration(driver, etree.tostring(running), profile)[0]


def list_keys(value, path=""):
    """Return the path of each value of imported data, once for each entry that has it."""
    if isinstance(value, dict) and value:
        return sorted(key for name, item in value.items() for key in list_keys(item, f"{path}.{name}"))
    return sorted(key for item in value for key in list_keys(item, path)) if isinstance(value, list) else [path]


def build_device(driver, roots, state=()):
    """Return a device that shows these top-level elements as they are, whatever the simulator would make of them."""
    plain = SimulatedRouter("plain") if driver == "XR" else SimulatedSwitch("plain", platform="")
    with open_session(plain, ENDPOINT) as session:
        hello = sorted(session.capabilities)
    data = etree.Element(f"{BASE}data")
    data.extend(map(deepcopy, roots))
    lines = etree.tostring(data, encoding="unicode").split("\n")
    empty = {"product_version": "", "release": "", "platform": "", "gaps": [], "results": {}, "exchanges": []}
    return build_recorded_device(
        Recording(origin="simulator", driver=driver, hello=hello, configuration=lines, state=list(state), **empty)
    )


def plant_values(roots, driver):
    """Return copies in which each leaf has a marked value, if its type takes one and it names no interface."""
    holder, numbers = etree.Element("data"), count(1)
    holder.extend(map(deepcopy, roots))

    def plant(element, schema):
        for child in element:
            node = find_child_schema(schema, child)
            if len(child):
                plant(child, node)
            elif (child.text or "").strip() and not re.fullmatch(r"[A-Za-z-]*[0-9/]+(\.[0-9]+)?", child.text):
                number = next(numbers)
                forms = [f"{SECRET}{number}"] if node and node.secret else _list_forms(child.text, number)
                child.text = next((text for text in forms if not node or is_valid_value(node, text)), child.text)

    plant(holder, configuration.load_schema() if driver == "XR" else datastore.load_schema())
    return list(holder)


def _list_forms(text, number):
    ipv4, ipv6 = f"{IPV4}{number % 250}", f"{IPV6}{number:x}::1"
    if text in ("true", "false") or text.startswith(("255.", "0.")):
        return []
    addresses = [ipv4, f"{ipv4}/32", f"{ipv4}:{number}", ipv6, f"{ipv6}/128", f"{MAC}{number:04x}"]
    texts = [f"{SENTENCE} {number}", f"{NAME}-{number}"]
    return [*addresses, *texts] if re.match("[0-9]", text) else [*texts, *addresses]


def add_unknown_nodes(roots):
    """Add what no table knows to the first container: leaves of every kind, with attributes and stray text."""
    root, namespace = next((root for root in roots if len(root)), roots), etree.QName(roots[0]).namespace
    leaves = {"label": NAME, "serial": NUMBER, "state": NAME, "version": NAME, "count": SENTENCE, "result": SENTENCE}
    content = "".join(f'<{name} note="{SENTENCE}">{text}</{name}>' for name, text in leaves.items())
    content += f"<psk>{SECRET}1</psk><auth><phrase>{SECRET}2</phrase></auth><notes>{SENTENCE}\n{SENTENCE}</notes>"
    content += f'<{NAME} xmlns="http://{NAME}.example/yang">{SENTENCE}<inner/>{NAME}</{NAME}><!-- {NAME} -->'
    root.append(etree.fromstring(f'<future xmlns="{namespace}">{content}</future>'))


async def provoke_texts(device, session):
    """Make a session carry marked values in edits, errors, paths, commands, notifications and the hello."""
    session.capabilities |= {f"urn:{NAME}:qos?module={NAME}", f"urn:ietf:params:netconf:capability:x:1.0?site={NAME}"}
    running = (await read_whole_device(session)).running
    edit = etree.fromstring(f'<edit-config xmlns="{BASE[1:-1]}"><target><candidate/></target><config/></edit-config>')
    edit[1].extend(map(deepcopy, running if running.tag == f"{BASE}config" else [running]))
    commands = (
        f"hostname {NAME}\nusername {NAME} secret 0 {SECRET}3\nip route {IPV4}0 255.255.255.0 {IPV4}1 name {NAME}"
    )
    cli = f'<config-ios-cli-rpc xmlns="{_CISCO}cli-rpc"><config-clis>{commands}</config-clis></config-ios-cli-rpc>'
    for request in (edit, etree.fromstring(cli)):
        device.inject(Fault("refuse", message=SENTENCE, bad_command=commands, parser_response=SENTENCE))
        try:
            await session.call(request, secrets=())
        except NetconfRefused:
            await asyncio.sleep(0)
    path = f"/native/username[name='{NAME}']/ip[address='{IPV4}9']"
    change = f"<changed-by><username>{NAME}</username><source-host>{IPV4}8</source-host></changed-by>"
    messages = (
        ("", f"<notification>{change}<edit><target>{path}</target></edit></notification>"),
        (
            "<commit/>",
            f'<rpc-reply xmlns="{BASE[1:-1]}"><rpc-error><error-path>{path}</error-path></rpc-error></rpc-reply>',
        ),
        ("<commit/>", f"<rpc-reply><data>{SENTENCE} & <key>{SECRET}4</data>"),
    )
    for listener in get_listeners():
        for request, reply in messages:
            listener(NetconfExchange(session.id, session.capabilities, request, reply, SENTENCE))


async def assert_private_and_faithful(driver, roots, path):
    """Record a configuration as it is, and with planted values. No mark is in the file, and the same keys import."""
    planted = plant_values(roots, driver)
    add_unknown_nodes(planted)

    # An import leaves out a text that gives a password away, so the keys are compared on one that does not.
    importable = list(map(deepcopy, planted))
    for element in (element for root in importable for element in root.iter(etree.Element) if element.text):
        element.text = element.text.replace("password ", "phrase ")

    for shown in (roots, planted, importable):
        device = build_device(driver, shown)
        device.operational["serial"] = f"{NAME}{NUMBER}"
        results = {"device": ENDPOINT.name, NAME: [{"id": NAME, "seen": SENTENCE, "items": [ENDPOINT.login.password]}]}
        recording = await record_device(
            device, path, lambda session, device=device: provoke_texts(device, session), results
        )

        assert not recording.gaps, recording.gaps
        leaks = [line for line in path.read_text().split("\n") if any(mark.lower() in line.lower() for mark in MARKS)]
        assert not leaks, leaks
        original, served = await import_device(device), await import_device(build_recorded_device(recording))
        before, after = Counter(list_keys(original.configuration)), Counter(list_keys(served.configuration))
        assert shown is planted or before == after, f"lost {before - after}, gained {after - before}"
        assert original.configuration or shown is not roots, "nothing imports"
    assert NAME in "".join(etree.tostring(root, encoding="unicode") for root in planted)
