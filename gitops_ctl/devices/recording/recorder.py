"""Records what one device says, and writes it to a file that its owner can post. Nothing is sent anywhere.

recorder = DeviceRecorder(path)
with recorder.listen():
...
lines = await recorder.write(client, endpoint, driver=driver, results=results)
"""

import re
from collections.abc import Awaitable, Callable, Container, Iterator
from contextlib import contextmanager
from functools import cache, partial
from pathlib import Path
from random import Random
from typing import Any, Final, NamedTuple

from lxml import etree

from gitops_ctl import __version__
from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.devices.access.netconf.client import (
    NetconfSession,
    NetconfSessionFactory,
    SshEndpoint,
    UnusableResponse,
)
from gitops_ctl.devices.access.netconf.exchanges import (
    SIMULATOR_CAPABILITY,
    NetconfExchange,
    listen_to_exchanges,
    listen_to_session_ends,
)
from gitops_ctl.devices.access.netconf.reply import BASE, parse_xml
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.drivers.importing import detect_driver, load_importer
from gitops_ctl.devices.drivers.operations import INSTALL, STATE
from gitops_ctl.devices.drivers.registry import load_capability, supports
from gitops_ctl.devices.recording.anonymizer import Anonymizer, anonymize
from gitops_ctl.devices.recording.file import (
    RecordedExchange,
    Recording,
    describe_report,
    require_writable,
    write_report,
)
from gitops_ctl.devices.recording.text import TextKind

MAX_RECORDED_CHARACTERS: Final = 48 * 2**20
_MESSAGE_ID: Final = re.compile(r"""\smessage-id=["'][^"']*["']""")

StateRead = Callable[[NetconfSession], Awaitable[DeviceReading[Any]]]


class _RawExchange(NamedTuple):
    """An exchange as it was on the wire. Without any text, it is the end of its session."""

    at_s: float
    session: int
    request: str = ""
    reply: str = ""
    error: str = ""


def list_state_readers(driver: str) -> list[StateRead]:
    """Return the driver's functions that read operational and install state, and need only a NETCONF session."""
    readers: list[StateRead] = []
    if supports(driver, STATE.name):
        state = load_capability(driver, STATE)
        readers += [state.read_chassis_serial, state.read_platform_info, state.read_connectivity, state.read_health]
    if supports(driver, INSTALL.name):
        install = load_capability(driver, INSTALL)
        readers += [install.read_install_state, install.read_install_history]
        readers += [install.read_hosted_apps, install.read_saved_configuration]
    return readers


class DeviceRecorder:
    """Collects the exchanges with one device in memory. Only their anonymized form reaches the disk."""

    def __init__(self, path: Path, *, clock: Clock | None = None, random: Random | None = None) -> None:
        """Prepare a recording to `path`. Raises Refused if the file cannot be written."""
        require_writable(path)
        self._path = path
        self._clock = clock or SystemClock()
        self._random = random
        self._start_s = self._clock.boot_s()
        self._hello: frozenset[str] = frozenset()
        self._exchanges: list[_RawExchange] = []
        self._state: list[_RawExchange] = []
        self._texts: dict[str, str] = {}
        """Each request and reply once, because a test reads the same configuration again and again."""
        self._size = self._dropped = 0
        self._gaps: list[str] = []
        self._configuration = self._release = self._platform = ""

    @contextmanager
    def listen(self) -> Iterator[None]:
        """Record the exchanges of this block, and of the tasks that it starts."""
        with listen_to_exchanges(self._add_exchange), listen_to_session_ends(self._add_session_end):
            yield

    def _add_exchange(self, exchange: NetconfExchange) -> None:
        heard = self._convert(exchange)
        self._hello = exchange.capabilities
        self._size += sum(len(text) for text in (heard.request, heard.reply) if text not in self._texts)
        if self._size > MAX_RECORDED_CHARACTERS:
            self._dropped += 1
            return
        request, reply = (self._texts.setdefault(text, text) for text in (heard.request, heard.reply))
        self._exchanges.append(heard._replace(request=request, reply=reply))

    def _add_session_end(self, session_id: int, capabilities: frozenset[str]) -> None:
        self._add_exchange(NetconfExchange(session_id, capabilities, "", ""))

    def _convert(self, exchange: NetconfExchange) -> _RawExchange:
        at_s = round(self._clock.boot_s() - self._start_s, 2)
        reply = _MESSAGE_ID.sub("", exchange.reply, count=1)
        return _RawExchange(at_s, exchange.session_id, exchange.request, reply, exchange.error)

    async def write(
        self,
        client: NetconfSessionFactory,
        endpoint: SshEndpoint,
        *,
        driver: str,
        results: JsonValue,
        public_texts: Container[str] = (),
    ) -> list[str]:
        """Read the device's configuration and state, write the anonymized recording, and return a summary for the user.

        What cannot be read is named in the file. A device with which no session was recorded is not contacted. Texts of
        `results` that are in `public_texts` stay whole, because a gap in a known sentence would show the name that was
        replaced.

        Raises:
            Refused: the file could not be written.
        """
        if self._dropped:
            self._gaps.append(f"the last {self._dropped} exchanges are left out, because the file would be too large")
        if self._hello:
            driver = driver or detect_driver(self._hello)
            await self._try_read("the configuration", client, endpoint, partial(self._read_configuration, driver))
            await self._try_read("the state", client, endpoint, partial(self._read_state, driver))
        else:
            self._gaps.append("no session was opened, so the file has only the results")
        recording, counts = anonymize(
            partial(self._build_recording, endpoint, driver, results, public_texts), random=self._random
        )
        size = write_report(self._path, recording)
        parts = {
            "the results": True,
            "the hello": recording.hello,
            "the configuration": recording.configuration,
            "the state": recording.state,
            f"{sum(bool(item.request) for item in recording.exchanges)} requests with their replies": recording.exchanges,
        }
        held = ", ".join(name for name, is_held in parts.items() if is_held)
        return describe_report(self._path, size, held, counts, self._gaps)

    async def _try_read(
        self,
        what: str,
        client: NetconfSessionFactory,
        endpoint: SshEndpoint,
        read: Callable[[NetconfSession], Awaitable[None]],
    ) -> None:
        try:
            async with client.session(endpoint) as session:
                await read(session)
        except GitopsError as error:
            self._gaps.append(f"{what} was not read completely: {error.message}")

    async def _read_configuration(self, driver: str, session: NetconfSession) -> None:
        """Read the running configuration, and store it with the release and platform.

        The reply is stored as it was received, because a driver may rearrange what it returns.
        """
        heard: list[NetconfExchange] = []
        with listen_to_exchanges(heard.append):
            _, profile = await load_importer(driver).read(session)
        self._release = profile.release
        self._platform = profile.platform
        reply = next(item.reply for item in reversed(heard) if parse_xml(item.request).tag == f"{BASE}get-config")
        if (data := parse_xml(reply).find(f"{BASE}data")) is None or not len(data):
            raise UnusableResponse("the device shows none")
        self._configuration = etree.tostring(data, encoding="unicode", with_tail=False)

    async def _read_state(self, driver: str, session: NetconfSession) -> None:
        with listen_to_exchanges(lambda exchange: self._state.append(self._convert(exchange))):
            for read in list_state_readers(driver):
                await read(session)

    def _build_recording(
        self,
        endpoint: SshEndpoint,
        driver: str,
        results: JsonValue,
        public_texts: Container[str],
        anonymizer: Anonymizer,
    ) -> tuple[Recording, dict[str, int]]:
        texts = anonymizer.texts
        replace_xml = cache(anonymizer.replace_xml)
        for hop in filter(None, (endpoint, endpoint.jump_host)):
            for name in (hop.name, hop.address, hop.login.username):
                texts.replace(name, TextKind.NAME)
            for secret in hop.login.secrets:
                texts.replace(secret, TextKind.SECRET)
        exchanges = []
        first_numbers = dict[str, int]()
        for number, heard in enumerate((*self._state, *self._exchanges), start=1):
            item = RecordedExchange(
                number, heard.at_s, heard.session, replace_xml(heard.request), replace_xml(heard.reply)
            )
            if len(item.reply) > 10 and first_numbers.setdefault(heard.reply, number) != number:
                item.reply = []
                item.same_reply_as = first_numbers[heard.reply]
            item.error = texts.replace(heard.error, TextKind.MESSAGE)
            item.ends_session = not (heard.request or heard.reply)
            exchanges.append(item)
        recording = Recording(
            origin="simulator" if SIMULATOR_CAPABILITY in self._hello else "device",
            product_version=__version__,
            driver=driver,
            release=self._release,
            platform=self._platform,
            gaps=[texts.replace(gap, TextKind.MESSAGE) for gap in self._gaps],
            results=anonymizer.replace_json(results, default=TextKind.MESSAGE, harmless=public_texts),
            hello=sorted(map(anonymizer.replace_capability, sorted(self._hello))),
            configuration=replace_xml(self._configuration),
            state=exchanges[: len(self._state)],
            exchanges=exchanges[len(self._state) :],
        )
        return recording, texts.pseudonyms.count_replaced()
