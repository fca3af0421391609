"""`gitops-ctl ui` as a process, and the checks that every page must pass."""

import asyncio
import os
import signal
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from tests.support.ui.browser import DESKTOP, PHONE, Browser

SCREENSHOTS = "GITOPS_CTL_SCREENSHOTS"
"""If this variable names a directory, each checked page is saved there at both widths."""

_INSPECT = """
    const all = [...document.querySelectorAll('*')];
    return {
        foreignElements: document.querySelectorAll('body :is(script, img, iframe, object, style, link, [style])').length,
        handlers: all.flatMap(element => element.getAttributeNames()).filter(name => name.startsWith('on')),
        remote: performance.getEntriesByType('resource').filter(entry => !entry.name.startsWith(location.origin)).length,
        styleSheets: [...document.styleSheets].filter(sheet => sheet.cssRules.length).length,
        overflow: document.documentElement.scrollWidth > innerWidth,
    }"""


@asynccontextmanager
async def run_view(*arguments: str, kubeconfig: Path | None, cwd: Path) -> AsyncIterator[str]:
    """Yield the address that the command prints, and end it with Ctrl-C. Without `kubeconfig`, the checkout names it."""
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        "-P",
        "-m",
        "gitops_ctl",
        "ui",
        *arguments,
        cwd=cwd,
        env=os.environ | ({"KUBECONFIG": str(kubeconfig)} if kubeconfig else {}),
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.PIPE,
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),  # a background job inherits it as ignored
    )
    assert process.stdout is not None
    try:
        yield (await asyncio.wait_for(process.stdout.readline(), 120)).decode().strip()
    finally:
        if process.returncode is None:
            process.send_signal(signal.SIGINT)
        _, errors = await asyncio.wait_for(process.communicate(), 60)
        print(errors.decode())
    assert (process.returncode, b"Traceback" in errors) == (130, False)


async def check_page(browser: Browser, name: str, *, status: int = 200) -> None:
    """Require that the open page is styled, fits both widths, has only our markup, and violates no policy."""
    assert await browser.evaluate("return performance.getEntriesByType('navigation')[0].responseStatus") == status
    for label, size in (("phone", PHONE), ("desktop", DESKTOP)):
        await browser.resize(size)
        if directory := os.environ.get(SCREENSHOTS):
            await browser.save_screenshot(Path(directory) / f"{name}-{label}.png")
        expected = {"foreignElements": 0, "handlers": [], "remote": 0, "styleSheets": 1, "overflow": False}
        assert await browser.evaluate(_INSPECT) == expected, label
    errors = [line for line in await browser.take_console() if f"status of {status}" not in line]
    assert errors == [], errors
