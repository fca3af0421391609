"""The race itself is rare, so these tests check its cause: a thread that sees the main thread's table of names."""

import asyncio
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from uuid import uuid4

from lxml import etree

from gitops_ctl.cli.connection import run_async
from gitops_ctl.core.threads import ThreadPool, separate_xml_names
from gitops_ctl.devices.access.netconf import session as session_module
from gitops_ctl.devices.access.netconf.client import NetconfClient
from gitops_ctl.devices.onboarding import converter_pool
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch


def count_visible_names(*_):
    etree.Element("built")
    return etree.memory_debugger.dict_size()


def parse_a_new_name():
    etree.fromstring(f"<name-{uuid4().hex}/>")


def test_a_thread_sees_the_names_of_the_main_thread_unless_it_has_its_own():
    has_grown = []
    for initializer in (None, separate_xml_names):
        with ThreadPoolExecutor(1, initializer=initializer) as thread:
            before = thread.submit(count_visible_names).result()
            parse_a_new_name()
            has_grown.append(thread.submit(count_visible_names).result() > before)

    assert has_grown == [True, False]


def test_a_job_of_a_command_does_not_see_the_names_of_the_main_thread():
    async def count_new_names():
        has_parsed = threading.Event()
        loop = asyncio.get_running_loop()

        def count():
            before = count_visible_names()
            loop.call_soon_threadsafe(lambda: (parse_a_new_name(), has_parsed.set()))
            assert has_parsed.wait(60)
            return count_visible_names() - before

        return await asyncio.to_thread(count)

    assert run_async(count_new_names()) == 0


def test_nor_does_one_in_a_thread_that_is_older_than_the_import_of_lxml(monkeypatch):
    with ThreadPool(1) as thread:
        with monkeypatch.context() as patch:
            patch.delitem(sys.modules, "lxml.etree")
            assert thread.submit(lambda: "lxml.etree" in sys.modules).result() is False

        before = thread.submit(count_visible_names).result()
        parse_a_new_name()
        assert thread.submit(count_visible_names).result() == before


async def test_a_reply_is_parsed_without_the_names_of_the_main_thread(monkeypatch):
    counts = []
    parse_reply = session_module.parse_reply

    def parse_and_count(*args, **kwargs):
        reply = parse_reply(*args, **kwargs)
        counts.append(count_visible_names())
        return reply

    monkeypatch.setattr(session_module, "parse_reply", parse_and_count)
    with SwitchServer() as server:
        async with NetconfClient().session(server.add(SimulatedSwitch("access-1"))) as session:
            for _ in range(3):
                parse_a_new_name()
                await session.get_config("running")
            assert counts[-1] == counts[-2]


async def test_a_configuration_is_converted_without_the_names_of_the_main_thread(monkeypatch):
    monkeypatch.setattr(converter_pool, "convert_configuration", count_visible_names)
    pool = converter_pool.ConverterPool(1)

    before = await pool.convert("iosxe", b"", None)
    parse_a_new_name()
    after = await pool.convert("iosxe", b"", None)
    pool.close()

    assert after == before
