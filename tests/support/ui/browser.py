"""Headless Chromium, driven through chromedriver with the W3C WebDriver protocol."""

import asyncio
import base64
import os
import re
import shutil
import signal
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from typing import Any

import aiohttp

from tests.support.waiting import until

DESKTOP = (1200, 800)
PHONE = (390, 844)
_DEADLINE_S = 180
_ELEMENT = "element-6066-11e4-a52e-4f735466cecf"
_FLAGS = (
    "--headless",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--disable-dev-shm-usage",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",  # no name resolves, so nothing leaves this machine
)


class StaleElementError(Exception):
    """The element is no longer in the page."""


class Browser:
    """One tab."""

    def __init__(self, http: aiohttp.ClientSession, session: str) -> None:
        self._http, self._session = http, session
        self._left: set[str] = set()

    async def call(self, path: str, **body: Any) -> Any:
        return await _post(self._http, f"{self._session}/{path}", body)

    async def open(self, url: str) -> None:
        self._left.add(await self.evaluate("return location.href"))
        self._left.discard(url)
        await self.call("url", url=url)

    async def evaluate(self, script: str, *arguments: Any) -> Any:
        return await self.call("execute/sync", script=script, args=arguments)

    async def read_texts(self, selector: str) -> list[str]:
        """Return the text of each matching element, with white space collapsed."""
        script = "return [...document.querySelectorAll(arguments[0])].map(element => element.textContent)"
        return [" ".join(text.split()) for text in await self.evaluate(script, selector)]

    async def read_rows(self, selector: str) -> list[dict[str, str]]:
        """Return the rows of the tables in the matching elements, with the cells by their labels."""
        script = """return [...document.querySelectorAll(arguments[0] + ' tbody tr')].map(
            row => [...row.cells].map(cell => [cell.dataset.label, cell.textContent]))"""
        return [{label: " ".join(text.split()) for label, text in row} for row in await self.evaluate(script, selector)]

    async def click(self, selector: str, *, using: str = "css selector") -> None:
        await self._act(using, selector, "click")

    async def follow(self, link_text: str) -> None:
        await self.click(link_text, using="link text")

    async def type(self, selector: str, text: str) -> None:
        await self._act("css selector", selector, "value", text=text)

    async def _act(self, using: str, selector: str, action: str, **body: Any) -> None:
        """A live page may replace an element after it was found. The driver then refuses without acting."""
        async with asyncio.timeout(_DEADLINE_S):
            while True:
                element = await self.call("element", using=using, value=selector)
                with suppress(StaleElementError):
                    return await self.call(f"element/{element[_ELEMENT]}/{action}", **body)

    async def wait_until(self, expression: str) -> None:
        """Wait until a JavaScript expression is true, without loading the page again."""
        script = f"return Promise.resolve({expression}).then(Boolean)"
        await until(lambda: self.evaluate(script), what=expression, timeout_s=_DEADLINE_S)

    async def send_devtools(self, command: str, **parameters: Any) -> Any:
        return await self.call("goog/cdp/execute", cmd=command, params=parameters)

    async def resize(self, size: tuple[int, int]) -> None:
        await self.send_devtools(
            "Emulation.setDeviceMetricsOverride", width=size[0], height=size[1], deviceScaleFactor=1, mobile=False
        )

    async def take_console(self) -> list[str]:
        """Return and forget the console messages, which include script errors and violations of the policy.

        A page refreshes itself until it is left, also if it is an error or its server has stopped. Those failures are
        left out, because they say nothing about the next page.
        """
        refreshes = tuple(f"{url} - Failed to load resource" for url in self._left)
        messages = [entry["message"] for entry in await self.call("se/log", type="browser")]
        return [message for message in messages if not message.startswith(refreshes)]

    async def save_screenshot(self, file: Path, *, height: float | None = None) -> None:
        """Save the whole page, or its top down to `height`."""
        size = await self.evaluate("return [innerWidth, document.documentElement.scrollHeight]")
        clip = {"x": 0, "y": 0, "width": size[0], "height": height or size[1], "scale": 1}
        image = await self.send_devtools("Page.captureScreenshot", clip=clip, captureBeyondViewport=True)
        file.write_bytes(base64.b64decode(image["data"]))


async def _post(http: aiohttp.ClientSession, url: str, body: dict[str, Any]) -> Any:
    async with http.post(url, json=body) as response:
        value = (await response.json())["value"]
        if response.status != 200 and value["error"] == "stale element reference":
            raise StaleElementError(value["message"])
        assert response.status == 200, value["message"]
        return value


def _find_program(*names: str) -> str:
    path = next(filter(None, map(shutil.which, names)), None)
    assert path, f"{names[0]} is not on PATH; `make test-tools` names the package"
    return path


@asynccontextmanager
async def open_browser(directory: Path) -> AsyncIterator[Browser]:
    """Start a browser with an empty profile in `directory`. A dialog that a page opens fails the next call."""
    profile = directory / "profile"
    profile.mkdir(parents=True)
    flags = [*_FLAGS, f"--user-data-dir={profile}", *(["--no-sandbox"] if os.geteuid() == 0 else [])]
    capabilities = {
        "goog:chromeOptions": {"binary": _find_program("chromium", "chromium-browser"), "args": flags},
        "goog:loggingPrefs": {"browser": "ALL"},
        "unhandledPromptBehavior": "dismiss and notify",
    }
    driver = await asyncio.create_subprocess_exec(
        _find_program("chromedriver"),
        "--port=0",
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.DEVNULL,
        env={**os.environ, "HOME": str(directory)},
        start_new_session=True,
    )
    try:
        url = f"http://127.0.0.1:{await _read_port(driver)}/session"
        async with aiohttp.ClientSession() as http:
            created = await _post(http, url, {"capabilities": {"alwaysMatch": capabilities}})
            session = f"{url}/{created['sessionId']}"
            try:
                browser = Browser(http, session)
                await browser.resize(DESKTOP)
                yield browser
            finally:
                (await http.delete(session)).release()
    finally:
        with suppress(ProcessLookupError):
            os.killpg(driver.pid, signal.SIGKILL)
        await driver.wait()


async def _read_port(driver: asyncio.subprocess.Process) -> int:
    assert driver.stdout is not None
    async with asyncio.timeout(_DEADLINE_S):
        async for line in driver.stdout:
            if started := re.search(rb"started successfully on port (\d+)", line):
                return int(started[1])
    raise AssertionError("chromedriver ended before it listened")
