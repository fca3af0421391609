"""The example switches of `gitops-ctl lab`, a user's repository, and ways to replace a switch and to follow a hint."""

import re
import shlex

import yaml
from lxml import etree

from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.lab.devices.example import build_example_switches
from gitops_ctl.lab.devices.server import build_switch
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from tests.support.devices.access.known_hosts import add_known_hosts, trust_server
from tests.support.devices.config.nac_checkout import NacCheckout

INVENTORY, CONFIGS = "clusters/network/inventory", "clusters/network/configs"


class ExampleNetwork:
    def __init__(self, server: SwitchServer, checkout: NacCheckout) -> None:
        self.server, self.checkout = server, checkout
        trust_server(checkout.root.parent, server)
        self.switches = {planned.name: build_switch(planned) for planned in build_example_switches()}
        self.addresses = {name: f"127.0.0.1:{server.add(switch).port}" for name, switch in self.switches.items()}

    def run(self, *arguments, code=0):
        done = self.checkout.run(*arguments)
        assert code in (None, done.code), done.out + done.err
        return done

    def onboard(self, *names, options=()):
        listed = (f"{name}={self.addresses[name]}" for name in names)
        return self.checkout.run("onboard", "--yes", "-u", self.server.username, *listed, *options)

    def replace_chassis(self, name, serial):
        self.switches[name].replace_chassis(serial, user=self.server.username)
        key = self.server.replace_host_key(self.switches[name])
        add_known_hosts(self.checkout.root.parent, f"{self.server.address} {key.get_name()} {key.get_base64()}\n")

    def follow_hint(self, done, start, *more, code=0):
        """Run the command in the output that starts with these words."""
        command = re.findall(rf"`gitops-ctl ({start}[^`]*)`", done.out + done.err)[0]
        return self.run(*shlex.split(command), *more, code=code)

    def git(self, *arguments):
        return run_git(*arguments, directory=self.checkout.root)

    def read(self, path):
        return yaml.safe_load((self.checkout.root / path).read_text())

    def read_running(self, name):
        return etree.tostring(self.switches[name].read()).decode()
