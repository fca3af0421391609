"""A repository with the switches of a star, for the judge of outages."""

import pygit2
import yaml

from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE
from gitops_ctl.devices.config.outages.files import NetworkFiles
from gitops_ctl.devices.config.outages.judge import NetworkQuestion, judge_network
from gitops_ctl.devices.config.outages.status import SwitchStatus
from gitops_ctl.devices.config.outages.versions import ConfigVersion
from gitops_ctl.documents.revision_cache import DocumentCache
from tests.support.devices.config.nac_checkout import build_config
from tests.support.devices.consequences.campus import build_star


class StarRepository:
    """A repository with the switches of the star, and how far each of them has got."""

    def __init__(self, store):
        self.store = store
        self.campus = build_star()
        self._consents = {}
        self.settings = {}
        self.head = ""
        self.commit()
        self.statuses = dict.fromkeys(self.campus.configurations, SwitchStatus(self.head))

    def commit(self, ticket=""):
        self.campus = self.campus.edit(ticket) if ticket else self.campus
        repository = self.store.repository
        tree = repository.TreeBuilder()
        self.versions = []
        for name, data in self.campus.configurations.items():
            config = build_config(data, name=name, device=name, driftPolicy="revert", **self.settings)
            config["metadata"]["annotations"] = {ANNOTATION_ALLOW_OUTAGE: self._consents.get(name, "")}
            blob = repository.create_blob(yaml.safe_dump(config).encode())
            tree.insert(f"{name}.yaml", blob, pygit2.GIT_FILEMODE_BLOB)
            self.versions.append(ConfigVersion(f"{name}.yaml", str(blob), name, name))
        author = pygit2.Signature("engineer", "engineer@example.net", 0, 0)
        parents = [self.head] if self.head else []
        self.head = str(repository.create_commit(None, author, author, "Change", tree.write(), parents))

    def consent(self):
        consents = self.judge().format_consents(lambda _version: self.head)
        self._consents |= {version.name: text for version, text in consents.items()}
        self.commit()
        return {version.name for version in consents}

    def write(self, names):
        self.statuses |= dict.fromkeys(names, SwitchStatus(self.head))

    def judge(self, *, is_signed=True):
        question = NetworkQuestion(
            commit=self.head,
            versions=self.versions,
            statuses=self.statuses,
            choose_base=lambda base: base,
            is_signed=lambda _version, _consent: is_signed,
            ignores_window=lambda _version: False,
            read_cabling=lambda: self.campus.cabling,
        )
        return judge_network(NetworkFiles(self.store, DocumentCache()), question)

    def list_held(self, **options):
        return [outage.name for outage in self.judge(**options).held]
