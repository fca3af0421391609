"""The section `templates`: projects, CLI templates with their commits, and tags."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any, Final

from gitops_ctl.core.canonical import digest
from gitops_ctl.core.json_value import JsonObject, get_int, get_list
from gitops_ctl.core.tasks import map_bounded
from gitops_ctl.documents.nac.controllers.template_files import CONTENT, TEMPLATE_LISTS
from gitops_ctl.network_controllers.adapters.api import ControllerApi, Request, join_path
from gitops_ctl.network_controllers.adapters.catalyst_center.handler import (
    READERS,
    ControllerReading,
    Declarations,
    Handler,
    build_key,
    get_id,
)
from gitops_ctl.network_controllers.adapters.catalyst_center.objects import MemberType, ObjectType, format_endpoint
from gitops_ctl.network_controllers.adapters.catalyst_center.rows import AttributeRow, build_rows, read_rows
from gitops_ctl.network_controllers.adapters.definitions.codec import decode_body, encode_body
from gitops_ctl.network_controllers.adapters.definitions.model import Attributes, ProviderAttribute
from gitops_ctl.network_controllers.adapters.fields import (
    Values,
    read_fields,
    read_items,
    read_mapping,
    read_names,
)
from gitops_ctl.network_controllers.adapters.model import Entry, EntryOperation, Intent, IntentProblem, Key, Observed

ONBOARDING: Final = "Onboarding Configuration"
"""The project that every controller has."""
DEPLOY_KEYS: Final = ("redeploy_template", "force_push_template", "copying_config")
_SHARED_KEYS: Final = ("description", "language", "composite", "software_type", "software_version")
_MEMBERS: Final = "containing_templates"


def find_latest_version(template: Observed) -> Values:
    """Return the latest committed version of a template on the controller; empty if it was never committed."""
    versions = (item for item in template.raw.get("versionsInfo") or () if item.get("version"))
    return max(versions, key=lambda item: int(item["version"]), default={})


@dataclass(frozen=True, kw_only=True, eq=False)
class _ProjectType(ObjectType):
    async def _list_items(self, reading: ControllerReading) -> list[Any]:
        return [{**item} for item in await reading.fetch(self.resource.endpoint)]


@dataclass(frozen=True, kw_only=True, eq=False)
class _TemplateType(ObjectType):
    async def _list_items(self, reading: ControllerReading) -> list[Any]:
        path = self.resource.options["get_rest_endpoint"]

        async def fetch(item: Values) -> Values:
            key = build_key(self.name, reading.find_name("project", item["projectId"]), item["name"])
            if key not in reading.scope.entries and not item.get("composite"):
                return item
            reply = await reading.api.get(join_path(path, item["templateId"]), {"unCommitted": "true"})
            return {**item, **reply.json_object(), "versionsInfo": item.get("versionsInfo")}

        return await map_bounded(fetch, await reading.fetch(path, {"unCommitted": "true"}), width=READERS)

    def _get_path(self, values: JsonObject, observed: Mapping[Key, Observed]) -> str:
        return format_endpoint(self.resource, get_id(observed, "project", str(values["project"])))

    def _decode(self, item: Values) -> Attributes:
        attributes = super()._decode(item)
        members = [f"{member['project_name']}#{member['name']}" for member in attributes[_MEMBERS] or ()]
        return attributes | {"project_id": item.get("projectId"), "members": members or None}

    def _build_attributes(self, operation: EntryOperation, observed: Mapping[Key, Observed]) -> Attributes:
        attributes = super()._build_attributes(operation, observed)
        members = (observed[Key(self.name, name)] for name in attributes["members"] or ())
        attributes[_MEMBERS] = [
            {"id": member.id, "project_name": member.values["project"]}
            | {key: member.values.get(key) for key in ("name", "language")}
            for member in members
        ]
        # The controller derives a variable from the text. One that the text no longer has must not stay required.
        declared: Any = operation.values.get("variables", ())
        text = f"{attributes[CONTENT]} {' '.join(item.get('name', '') for item in declared)}"
        variables = attributes["template_params"] or ()
        return attributes | {"template_params": [item for item in variables if (item["parameter_name"] or "") in text]}


@dataclass(frozen=True, kw_only=True, eq=False)
class _CommitType(Handler):
    """Handles the commit of a template on the controller, without which the template cannot be used.

    The commit's comment is the digest of the content, which shows whether another commit is needed. A version with
    another tool's comment counts if it equals the template.
    """

    def _build_kind_options(self) -> dict[str, Any]:
        return {"changes": frozenset({"Add", "Update"})}

    async def observe(self, reading: ControllerReading) -> None:
        for entry in reading.list_entries(self.name):
            template = reading.observed.get(entry.needs[0])
            if template and (version := find_latest_version(template)):
                values: JsonObject = {"content": version.get("versionComment")}
                if values != entry.values and await self._is_committed(reading, entry.needs[0]):
                    values = entry.values
                reading.add(entry.key, Observed(template.id, values))

    async def _is_committed(self, reading: ControllerReading, key: Key) -> bool:
        """Return True if the latest version of a template has the declared text, and nothing was changed since.

        A composite template must also be newer than each of its members.
        """
        template = reading.observed[key]
        version = find_latest_version(template)
        declared = reading.scope.entries.get(key)
        if not version or (declared and declared.values.get(CONTENT) not in (None, template.values.get(CONTENT))):
            return False
        for name in get_list(template.values, _MEMBERS):
            member = Key(key.kind, str(name))
            if member not in reading.observed:
                return False
            is_newer = get_int(find_latest_version(reading.observed[member]), "versionTime") > get_int(
                version, "versionTime"
            )
            if is_newer or (member in reading.scope.entries and not await self._is_committed(reading, member)):
                return False
        return await _equals_draft(reading, template, version)

    async def build_request(
        self, api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]
    ) -> Request:
        attributes = {"template_id": observed[operation.needs[0]].id, "comments": operation.values["content"]}
        return Request("POST", self.resource.endpoint, encode_body(self.resource, attributes))


async def _equals_draft(reading: ControllerReading, template: Observed, version: Values) -> bool:
    """Return True if a committed version has the text, the variables and the members of the template's draft."""
    path = join_path(TEMPLATE.resource.options["get_rest_endpoint"], version["id"])
    committed = (await reading.api.get(path)).json_object()
    both = [decode_body(TEMPLATE.resource, {**item, "response": [item]}) for item in (committed, template.raw)]
    for attributes in both:
        attributes[_MEMBERS] = [member["name"] for member in attributes[_MEMBERS] or ()]
    return all(both[0][name] == both[1][name] for name in (CONTENT, "template_params", _MEMBERS))


_VARIABLE: Final = (
    "name=parameter_name data_type default_value additional_info=description field_name=display_name"
    " hint_text=instruction_text not_param param_array required selection_type data_values=selection_values"
)
_RULES: Final = build_rows(
    "member_type operation name value values", items=AttributeRow(items=build_rows("name operation value"))
)
TAG_KEYS: Final = build_rows("name description system_tag", dynamic_rules=AttributeRow(items=_RULES))
TAG: Final = ObjectType(name="tag", section="templates", source="tag", keys=TAG_KEYS)
_PROJECT: Final = _ProjectType(
    name="project",
    section="templates",
    source="project",
    keys=build_rows("name description"),
    built_in=(ONBOARDING,),
    read_only=("templates", "isDeletable"),
)
TEMPLATE: Final = _TemplateType(
    name="template",
    section="templates",
    source="template",
    keys=build_rows(
        f"name {CONTENT} {' '.join(_SHARED_KEYS)}",
        project=AttributeRow("project_id", id_of="project"),
        device_types=AttributeRow(items=build_rows("product_family product_series product_type")),
        variables=AttributeRow("template_params", items=build_rows(_VARIABLE), is_open=True),
        containing_templates=AttributeRow(
            name_of="template", facts=ProviderAttribute("members", "List", element="String")
        ),
    ),
    identity=("project", "name"),
    defaults={"language": "JINJA", "composite": False},
    read_only=("templateId", "parentTemplateId", "versionsInfo", "latestVersionTime", "validationErrors"),
    kept=(CONTENT, "containing_templates"),
    id_member="templateId",
)
COMMIT: Final = _CommitType(name="template_commit", section="templates", source="template_version", reads=("template",))
_TAGGED: Final = MemberType(
    name="template_tag",
    section="templates",
    source="assign_templates_to_tag",
    reads=("tag", "template"),
    attribute="template_ids",
    id_member="instanceUuid",
)
HANDLERS: Final = (TAG, _PROJECT, TEMPLATE, COMMIT, _TAGGED)


def _list_templates(intent: Intent, project: JsonObject, pointer: str) -> Iterator[tuple[str, JsonObject]]:
    for name in TEMPLATE_LISTS:
        yield from read_items(intent, project, pointer, name)


class TemplateIndex:
    """Finds the templates of a document by name, whether their section is managed or not."""

    def __init__(self, sections: JsonObject) -> None:
        ignored = Intent()
        self.section = read_mapping(ignored, sections, "", "templates")
        self.nodes: dict[str, JsonObject] = {}
        self._names: dict[str, list[str]] = {}
        for pointer, project in read_items(ignored, self.section, "", "projects"):
            for _, node in _list_templates(ignored, project, pointer):
                self.nodes[full := f"{project.get('name')}#{node.get('name')}"] = node
                self._names.setdefault(str(node.get("name")), []).append(full)

    def find(self, name: str, project: str = "") -> list[str]:
        """Return the full names, `PROJECT#NAME`, of the document's templates called `name`. A match in `project` wins.

        A `name` that contains `#` is returned without a lookup.
        """
        matches = [name] if "#" in name else self._names.get(name, [])
        return [f"{project}#{name}"] if f"{project}#{name}" in matches else matches

    def resolve(self, intent: Intent, name: str, pointer: str, project: str = "") -> str:
        """Return the full name of a template. Without exactly one match, add a problem and return `name`."""
        if len(matches := self.find(name, project)) == 1:
            return matches[0]
        cause = "several projects have a template" if matches else "templates.projects has no template"
        intent.problems.append(IntentProblem(pointer, f"{cause} of this name; write it as PROJECT#NAME"))
        return name

    def compute_digest(self, name: str) -> str:
        """Return a digest of a template's text and variables, including those of a composite template's members."""
        node = self.nodes.get(name, {})
        members = list[str]()
        for member in read_names(Intent(), node, "", _MEMBERS).values():
            members += self.find(member, name.partition("#")[0])
        nodes = [node, *(self.nodes.get(member, {}) for member in members)]
        return digest([[item.get(key) for key in (CONTENT, "variables", _MEMBERS)] for item in nodes])[-32:]


def parse_templates(found: Declarations, index: TemplateIndex) -> None:
    """Add the entries for the projects, templates and tags in the section `templates` to `found`."""
    intent = found.intent
    section = read_mapping(intent, found.sections, "", "templates")
    # The module takes the defaults of all templates from this level.
    shared = read_rows(
        intent, section, "/templates", {key: TEMPLATE.rows[key] for key in _SHARED_KEYS}, children=section
    )
    read_fields(intent, section, "/templates", {}, children=("projects", "tags", *_SHARED_KEYS, *DEPLOY_KEYS))
    TAG.declare_items(found, section, "/templates", "tags")
    for pointer, node in read_items(intent, section, "/templates", "projects"):
        if project := _PROJECT.read(found, node, pointer, {}, TEMPLATE_LISTS):
            _PROJECT.declare(found, {"name": ONBOARDING} if project["name"] == ONBOARDING else project, pointer)
            for here, item in _list_templates(intent, node, pointer):
                _parse_template(found, index, item, here, {**shared, "project": project["name"]})


def _parse_template(found: Declarations, index: TemplateIndex, node: JsonObject, pointer: str, given: Values) -> None:
    intent = found.intent
    values = TEMPLATE.read(found, node, pointer, given, ("tags", *DEPLOY_KEYS))
    if values is None:
        return
    names = values.pop(_MEMBERS, ())
    here = f"{pointer}/{_MEMBERS}"
    if values["composite"]:
        values[_MEMBERS] = [index.resolve(intent, name, here, values["project"]) for name in names]
    entry = TEMPLATE.declare(found, values, pointer, (Key(COMMIT.name, name) for name in values.get(_MEMBERS, ())))
    entry.needs += tuple(Key(TEMPLATE.name, name) for name in values.get(_MEMBERS, ()))
    if not values["composite"] and CONTENT not in values:
        # Not an error: up to 0.1.0 of 2026-12-28, a document has no texts, and its other sections must keep working.
        entry.hold = f"the document has no {CONTENT} for it; run gitops-ctl nac resolve again"
        intent.warnings.append(IntentProblem(pointer, "the template has no text; add a file NAME.j2 to its directory"))
    name = entry.key.name
    found.add(Entry(Key(COMMIT.name, name), pointer, {"content": index.compute_digest(name)}, (entry.key,)))
    for here, tag in read_names(intent, node, pointer, "tags").items():
        _TAGGED.declare(found, tag, name, here)
