"""Capture the web view of the lab's switches, after a VLAN was enforced on four of the five."""

import asyncio
import json
import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from gitops_ctl.server.programs.cache import get_programs_cache
from tests.support.ui.browser import open_browser
from tests.support.ui.view import run_view

_SIZE = (1180, 480)
_ENFORCED = ("dist-1", "access-1", "access-2", "access-3")
"""`access-4` cannot roll back, so it stays compared, and lacks the VLAN."""


def run_command(*arguments: str, checkout: Path, code: int = 0) -> str:
    command = (sys.executable, "-m", "gitops_ctl", *arguments)
    done = subprocess.run(command, cwd=checkout, check=False, stdout=subprocess.PIPE, text=True)
    if done.returncode != code:
        sys.exit(f"gitops-ctl {arguments[0]} ended with {done.returncode}:\n{done.stdout}")
    return done.stdout


@contextmanager
def run_example(home: Path) -> Iterator[Path]:
    """Yield the checkout of the example network, while it runs. The environment of this process gets that home."""
    cache = str(get_programs_cache().parents[1])
    for name in ("XDG_STATE_HOME", "XDG_CONFIG_HOME", "KUBECONFIG"):
        os.environ.pop(name, None)
    os.environ.update(HOME=str(home), XDG_CACHE_HOME=cache, GIT_CONFIG_NOSYSTEM="1")
    (home / ".gitconfig").write_text("[user]\nname = network-engineer\nemail = network-engineer@example.net\n")
    (checkout := home / "network").mkdir()
    try:
        lab = json.loads(run_command("lab", "start", "-o", "json", checkout=checkout))
        header, *rows = Path(lab["deviceList"]).read_text().splitlines()
        placed = [f"{row},{'south' if row[7] in '34' else 'north'},{row.partition('-')[0]}" for row in rows]
        (devices := home / "switches.csv").write_text("\n".join((f"{header},site,role", *placed)))
        login = ("--password-file", lab["passwordFile"], "--known-hosts", lab["knownHosts"])
        run_command("onboard", "--csv", str(devices), *login, "--yes", checkout=checkout)
        vlan = "iosxe: {global: {configuration: {vlan: {vlans: [{id: 30, name: printers}]}}}}\n"
        (checkout / "data/printers.nac.yaml").write_text(vlan)
        run_command("commit", "--enforce", *_ENFORCED, "-m", "Add the printer VLAN", "--yes", checkout=checkout)
        run_command("follow", checkout=checkout, code=2)  # access-4 differs
        yield checkout
    finally:
        run_command("down", "--purge", "--yes", checkout=checkout)


async def save_device_table(checkout: Path, picture: Path) -> None:
    async with run_view(kubeconfig=None, cwd=checkout) as address, open_browser(checkout.parent / "browser") as browser:
        await browser.resize(_SIZE)
        await browser.open(f"{address}devices")
        await browser.wait_until(
            "document.querySelector('td[data-label=Group]') && document.querySelector('[href$=cabling]')"
        )
        await browser.save_screenshot(picture)


def capture_web_view(home: Path, picture: Path) -> None:
    with run_example(home) as checkout:
        asyncio.run(save_device_table(checkout, picture))
