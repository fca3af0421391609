"""What `follow`, the forge, kubectl and the pages of the web view say about the commits of a campus."""

import html
import json
import re
import subprocess
from dataclasses import replace
from functools import reduce

from aiohttp.test_utils import make_mocked_request

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.schemas.crd import get_custom_kind
from gitops_ctl.app.delivery_monitor import DeliveryMonitor
from gitops_ctl.web import server
from gitops_ctl.web.links import Links
from gitops_ctl.web.pages import PAGES
from gitops_ctl.web.reader import ViewReader
from tests.doubles.apiserver.direct import direct_client
from tests.support.simulation.loop import LoopClock
from tests.support.ui.server import OPTIONS, read_cells


def read_text(page):
    return " ".join(html.unescape(re.sub("<[^>]+>", " ", page)).split())


def read_badges(part):
    """Return the color of each badge by its text."""
    return {text: color for color, text in re.findall(r'<span class="badge (\w+)">(.*?)</span>', part)}


class CommitViews:
    """Asks each view as a user would. Make it before the manager starts."""

    def __init__(self, system, monkeypatch):
        self._system = system
        self._monitor = self._source = None
        self._histories = None
        reconcile = DeliveryMonitor.reconcile

        def note_monitor(monitor, key):
            self._monitor = monitor
            self._source = key
            return reconcile(monitor, key)

        monkeypatch.setattr(DeliveryMonitor, "reconcile", note_monitor)

    @property
    def head(self):
        return self.show("HEAD", "%H")

    def show(self, commit, form):
        command = ["git", "log", "-1", f"--format={form}", commit]
        return subprocess.check_output(command, cwd=self._system.checkout, text=True).strip()

    def read_page(self, template, commit=""):
        return self._system.loop.run_until_complete(self._render(template, commit))

    async def _render(self, template, commit):
        page = next(page for page in PAGES if page.template == template)
        async with direct_client(self._system.api, component="ui", clock=LoopClock()) as client:
            reader = ViewReader(client, replace(OPTIONS, directories=(self._system.checkout,)))
            reader._histories = self._histories = self._histories or reader._histories  # verify each commit once
            request = make_mocked_request("GET", "/", match_info={"name": commit})
            request[server._READER] = reader
            contact = server._ClusterContact("", client.clock.wall())
            response = await server._serve_page(Links(""), contact, page, request)
            reader.close()
        assert response.status == 200, response.text
        return response.text

    def read_rows(self):
        """Return the badges of each commit in the list of changes."""
        rows = re.findall(r'<tr id="change/[^"]*/(\w+)"(.*?)</tr>', self.read_page("changes"), re.DOTALL)
        return {commit: read_badges(row) for commit, row in rows}

    def read_stages(self, commit):
        """Return the stage of each device on the page of a commit."""
        page = self.read_page("commit", commit)
        return dict(zip(read_cells(page, "Device"), read_cells(page, "Stage"), strict=True))

    def follow(self, commit):
        """Return the exit code of `follow`, and its step of each device."""
        result = self._system.run("follow", commit, "--timeout", "20", "-o", "json")
        devices = json.loads(result.text[result.text.index("{\n") :])["devices"]
        return result.code, {step["name"]: step for step in devices}

    def read_forge(self, commit):
        """Return the state that the manager gives a commit on the forge. It first lets a failure settle."""
        for _ in range(5):
            if delivery := self._system.loop.run_until_complete(self._monitor.judge(self._source, commit)):
                return delivery.state
            self._system.wait(10)
        raise AssertionError(f"{commit} is not judged")

    def read_columns(self):
        """Return the cells of `kubectl get iosxeconfigs -o wide`, by the name of the configuration."""
        columns = get_custom_kind(IOSXEConfig).list_columns()
        configs = self._system.api.store.all(("config.cisco.vk", "iosxeconfigs"))
        return {
            obj["metadata"]["name"]: {
                column.name: reduce(lambda part, key: (part or {}).get(key), column.path.split(".")[1:], obj)
                for column in columns
            }
            for _, obj in configs
        }
