"""Which consents count for the rest of a change, once some of its switches are written."""

import pygit2
import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.devices.config.outages.files import NetworkFiles
from gitops_ctl.devices.config.outages.judge import NetworkQuestion, judge_network
from gitops_ctl.devices.config.outages.status import SwitchStatus
from gitops_ctl.devices.config.outages.versions import ConfigVersion
from gitops_ctl.documents.revision_cache import DocumentCache
from tests.support.devices.config.nac_checkout import build_config
from tests.support.devices.consequences.campus import build_star

CLOSETS = ("access-1", "access-2", "access-3")
RETIRE = "*: no vlan 10"
DOUBTS = [f"{name}:vlan-10" for name in CLOSETS]


class Site:
    """A repository with the switches of the star, and how far each of them has got."""

    def __init__(self, store):
        self._store = store
        self._campus = build_star()
        self._consents = {}
        self._head = ""
        self.commit()
        self.statuses = dict.fromkeys(self._campus.configurations, SwitchStatus(self._head))

    def commit(self, ticket=""):
        self._campus = self._campus.edit(ticket) if ticket else self._campus
        repository = self._store.repository
        tree = repository.TreeBuilder()
        self._versions = []
        for name, data in self._campus.configurations.items():
            config = build_config(data, name=name, device=name, driftPolicy="revert")
            config["metadata"]["annotations"] = {ANNOTATION_ALLOW_OUTAGE: self._consents.get(name, "")}
            blob = repository.create_blob(yaml.safe_dump(config).encode())
            tree.insert(f"{name}.yaml", blob, pygit2.GIT_FILEMODE_BLOB)
            self._versions.append(ConfigVersion(f"{name}.yaml", str(blob), name, name))
        author = pygit2.Signature("engineer", "engineer@example.net", 0, 0)
        parents = [self._head] if self._head else []
        self._head = str(repository.create_commit(None, author, author, "Change", tree.write(), parents))

    def consent(self):
        consents = self.judge().format_consents(lambda _version: self._head)
        self._consents |= {version.name: text for version, text in consents.items()}
        self.commit()
        return {version.name for version in consents}

    def write(self, names):
        self.statuses |= dict.fromkeys(names, SwitchStatus(self._head))

    def judge(self, *, is_signed=True):
        question = NetworkQuestion(
            commit=self._head,
            versions=self._versions,
            statuses=self.statuses,
            choose_base=lambda base: base,
            is_signed=lambda _version, _consent: is_signed,
            ignores_window=lambda _version: False,
            read_cabling=lambda: self._campus.cabling,
        )
        return judge_network(NetworkFiles(self._store, DocumentCache()), question)

    def list_held(self, **options):
        return [outage.name for outage in self.judge(**options).held]


@pytest.fixture
def site(tmp_path):
    pygit2.init_repository(tmp_path, bare=True)
    with ObjectStore.open(tmp_path) as store:
        yield Site(store)


def test_the_signed_consent_of_a_written_switch_covers_the_rest_of_its_commit(site):
    site.commit(RETIRE)
    assert site.consent() == set(CLOSETS)
    site.write(CLOSETS)
    assert site.list_held() == []
    assert site.list_held(is_signed=False) == DOUBTS

    # A command cannot verify the signature, so it believes a controller that still asks.
    site.statuses["dist-1"] = SwitchStatus(site.statuses["dist-1"].base, void_consent="")
    assert site.consent() == {"dist-1"}


def test_it_covers_a_change_that_came_on_top_only_if_it_was_given_after_that(site):
    site.commit(RETIRE)
    site.commit("dist-1: ntp server 192.0.2.123")
    site.consent()
    site.write(CLOSETS)
    assert site.list_held() == []

    site.commit("dist-1: ntp server 192.0.2.124")
    assert site.list_held() == DOUBTS


def test_it_covers_no_commit_that_left_its_switch_alone(site):
    site.commit(" + ".join(f"{name}: no vlan 10" for name in CLOSETS))
    site.consent()
    site.write(CLOSETS)
    site.commit("dist-1: no vlan 10")
    assert site.list_held() == DOUBTS
