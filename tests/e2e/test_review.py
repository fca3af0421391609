"""Review from an onboarded repository: with the local system that reads the checkout, and with a server and its remote.

test_everyday_jobs.py has the usual case with the local system.
"""

import re

import pytest

from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from tests.support.cli.terminal import open_terminal
from tests.support.cluster.site import open_site
from tests.support.cluster.watched_site import DATA, WatchedSwitch, build_watched_switches
from tests.support.trust.scenario import usual_team

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]


def turn_review_on(author):
    author.enter(f"gitops-ctl review on colleague --key {usual_team()['bob'].path}.pub --yes")


def propose(author, name, options=""):
    """Return the command that the author is told to pass on."""
    author.write("data/vlans.nac.yaml", DATA.format(name))
    return find_approval(author.enter(f"gitops-ctl commit --yes {options}"))


def find_approval(output):
    return re.search("`(gitops-ctl review approve [^`]+)`", output)[1] + f" --yes --key {usual_team()['bob'].path}"


@pytest.fixture
def author(tmp_path):
    """A checkout with one switch and with review on, which the local system reads."""
    with open_site(tmp_path, build_watched_switches(1)) as site:
        turn_review_on(site)
        yield site


@pytest.fixture
def colleague(tmp_path):
    return open_terminal(tmp_path / "colleague")


@pytest.mark.soak
def test_in_the_same_checkout_a_further_switch_and_a_change_wait_for_their_approval(author):
    onboard = ("onboard", "--yes", "-u", author.network.username, author.add_switch(WatchedSwitch("sw1")))
    login = {PASSWORD_VARIABLE: author.network.password}
    first, second = author.switches
    proposed = author.run(*onboard, code=1, environment=login)
    author.enter(find_approval(proposed.out + proposed.err))
    author.run(*onboard, environment=login)
    approve = propose(author, "printers", "--enforce")
    author.enter("gitops-ctl review approve --yes", code=1)
    followed = author.enter("gitops-ctl follow", code=1)
    assert ("not approved yet" in followed, "printers" in first.show()) == (True, False)
    author.enter(approve)
    author.enter("gitops-ctl follow")
    assert ("printers" in first.show(), "printers" in second.show()) == (True, True)


@pytest.mark.soak
def test_a_colleague_with_a_clone_approves_an_emergency_change(author, colleague):
    (switch,) = author.switches
    colleague.enter(f"git clone --quiet {author.checkout} .")
    author.enter(f"gitops-ctl pause {switch.name}")
    author.enter(f"gitops-ctl nac adopt {switch.name}", code=None)  # has the switch read, as it is before the change
    entry = "<id>40</id><name>emergency</name>"
    switch.edit(f'<vlan><vlan-list xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-vlan">{entry}</vlan-list></vlan>')
    author.enter(f"gitops-ctl nac adopt {switch.name}")
    colleague.enter(find_approval(author.enter("gitops-ctl commit --enforce --yes")))
    author.enter("gitops-ctl resume --yes")
    author.enter("gitops-ctl follow")
    assert "emergency" in switch.show()


def test_with_a_server_an_approval_is_pushed_and_a_direct_commit_waits_for_one(tmp_path, colleague):
    with open_site(tmp_path, build_watched_switches(2), server={}) as author:
        turn_review_on(author)
        colleague.enter(f"git clone --quiet {author.server.remote} .")
        colleague.enter(propose(author, "printers", "--enforce"))
        author.enter("git pull")
        author.enter("gitops-ctl follow")
        assert "printers" in author.switches[0].show()

        author.enter("git revert -m 1 --no-edit HEAD")
        author.enter("git push")
        assert "ReviewRequired" in author.enter("gitops-ctl follow", code=1)
        colleague.enter(find_approval(author.enter("gitops-ctl recover ratify --yes")))
        author.enter("git pull")
        assert "Accepted" in author.enter("gitops-ctl follow", code=2), "the revert has also turned enforcing off"
