"""Writes a network controller's documents into a draft commit, and builds the objects that stay out of Git."""

import posixpath
import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import CISCO_API_VERSION
from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.edit.editor import YamlEdit, splice
from gitops_ctl.documents.edit.location import find_document
from gitops_ctl.documents.files.nac_data import is_manifest
from gitops_ctl.documents.loader import Document, load
from gitops_ctl.documents.nac.controllers.export import ExportTarget, plan_config_export
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.network_controllers.validation.project import ControllerProject
from gitops_ctl.workflows.checkout.scope import is_within
from gitops_ctl.workflows.onboarding.controller_project import FoundProject
from gitops_ctl.workflows.onboarding.layout import RepositoryLayout
from gitops_ctl.workflows.onboarding.repository import DraftRepository
from gitops_ctl.workflows.projects.revisions import load_documents
from gitops_ctl.workflows.projects.trees import ResolveTarget

CA_KEY: Final = "ca.crt"
OWNING: Final[JsonObject] = {"ownershipPolicy": "Declared", "prunePolicy": "Delete"}
"""The settings with which a config deletes an object that leaves the data, whoever created it."""


def build_controller(name: str, namespace: str, *, controller_type: str, endpoint: str, has_ca: bool) -> JsonObject:
    """Build a new NetworkController. Its login and its certificate are named after it."""
    tls: JsonObject = {"tls": {"caConfigMapRef": {"name": f"{name}-ca", "key": CA_KEY}}} if has_ca else EMPTY
    spec = {"type": controller_type, "endpoint": endpoint, "credentialSecretRef": {"name": f"{name}-login"}, **tls}
    metadata = {"name": name, "namespace": namespace}
    return {"apiVersion": CISCO_API_VERSION, "kind": "NetworkController", "metadata": metadata, "spec": spec}


@dataclass(frozen=True, slots=True)
class ControllerDraft:
    """Adds the files of the network controller `name` to the commit that `onboard` prepares."""

    repository: DraftRepository
    layout: RepositoryLayout
    found: FoundProject
    name: str

    def write_controller(self, wanted: JsonObject, aliases: Collection[str]) -> JsonObject:
        """Write the NetworkController `wanted`, unless Git has one. Add the sources of `aliases`, and return it."""
        existing = self.found.controller
        path = existing.file if existing else posixpath.join(self.layout.inventory, f"{self.name}.yaml")
        if existing is None:
            self.repository.write_new(path, wanted)
        spec = get_object(existing.tree if existing else wanted, "spec")

        settings: dict[str, JsonValue] = {}
        if "tls" not in spec and (tls := get_object(wanted, "spec", "tls")):
            settings["tls"] = tls
        known = {get_str(source, "alias") for source in get_objects(spec, "intentSecretSources")}
        sources = [
            {"alias": alias, "name": f"{self.name}-values", "key": alias} for alias in sorted(set(aliases) - known)
        ]
        if sources and "intentSecretSources" not in spec:
            settings["intentSecretSources"] = sources
            sources = []

        document = find_document(self.repository.draft / path, kind="NetworkController", name=self.name)
        edits = [YamlEdit(document.index, f"/spec/{key}", "add", after=value) for key, value in settings.items()]
        edits += (YamlEdit(document.index, "/spec/intentSecretSources/-", "add", after=source) for source in sources)
        text = document.text
        for edit in edits:
            text = splice(text, [edit])
        (self.repository.draft / path).write_bytes(text)
        return find_document(self.repository.draft / path, kind="NetworkController", name=self.name).obj

    def write_config(self, project: ControllerProject) -> tuple[Document | None, list[Diagnostic]]:
        """Write the resolved config of a project, in report mode. Return it, or else the problems."""
        assert project.model is not None
        target = ResolveTarget(self.found.place.root, self.layout.configs)
        # Configs of one controller and scope compete for their sections.
        scope = build_object_name(posixpath.basename(target.root)) or "root" if self.found.has_other_configs else ""
        name = f"{self.name}-{scope}" if scope else self.name
        export = ExportTarget(target.directory, target.source, self.layout.namespace, self.name, name)
        plan = plan_config_export(project.document, project.model, DirectoryFiles(self.repository.draft), export)
        if plan.problems:
            return None, plan.problems

        ((path, data),) = plan.created.items()
        self.repository.write(path, data.decode())
        (config,) = load(data, file=path).documents
        if scope:
            self._set_spec(config, {"scope": scope})
        return config, []

    def own_declared_objects(self, config: Document) -> Document:
        """Let a config own the objects that its data declares, and return it. One that is enforced is refused."""
        if get_str(config.tree, "spec", "mode") == "apply":
            message = "onboarding changes nothing on a controller, but this enforced config could then delete objects"
            hint = (
                "set ownershipPolicy: Declared and prunePolicy: Delete in it, and review that with `gitops-ctl commit`"
            )
            raise Refused(message, code=ErrorCode.USAGE, subject=config.file, hint=hint)
        self._set_spec(config, OWNING)
        documents = load((self.repository.draft / config.file).read_bytes(), file=config.file).documents
        return next(item for item in documents if item.id == config.id)

    def _set_spec(self, config: Document, settings: JsonObject) -> None:
        file = self.repository.draft / config.file
        for key, value in settings.items():
            document = find_document(file, kind=config.id.kind, name=config.id.name)
            if (earlier := get_object(document.obj, "spec").get(key)) != value:
                edit = YamlEdit(document.index, f"/spec/{key}", "add" if earlier is None else "replace", after=value)
                file.write_bytes(splice(document.text, [edit]))

    def ignore_foreign_files(self) -> None:
        """List the files of other tools in the ignore file, so that `check` does not read them as objects."""
        checkout = self.repository.checkout
        files = {problem.file for problem in load_documents(checkout).problems if problem.object is None}
        foreign = [
            name
            for name in sorted(files)
            if not is_within(name, self.layout.path) and (checkout / name).is_file()
            if not is_manifest((checkout / name).read_bytes())
        ]
        self.repository.ignore("/" + re.sub(r"([*?\[\\])", r"\\\1", name) for name in foreign)


def owns_declared_objects(config: Document) -> bool:
    """Return True if a config deletes every object that leaves its data."""
    return OWNING.items() <= get_object(config.tree, "spec").items()


def list_missing_values(controller: JsonObject, secrets: Mapping[str, JsonObject]) -> list[JsonObject]:
    """Return the `intentSecretSources` of a NetworkController for which the cluster's `secrets` have no value."""
    return [
        source
        for source in get_objects(controller, "spec", "intentSecretSources")
        if get_str(source, "key") not in get_object(secrets.get(get_str(source, "name"), EMPTY), "data")
    ]


def build_ca_config_map(controller: JsonObject, ca: bytes, namespace: str) -> JsonObject:
    """Build the ConfigMap in which a NetworkController finds the certificates that it trusts."""
    reference = get_object(controller, "spec", "tls", "caConfigMapRef")
    metadata = {"name": get_str(reference, "name"), "namespace": namespace}
    data = {get_str(reference, "key"): ca.decode("ascii", "ignore")}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data}
