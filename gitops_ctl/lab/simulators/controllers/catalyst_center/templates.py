"""The simulated Catalyst Center's API for templates: projects, drafts, committed versions and deployments.

Most of its replies are not wrapped in a `response` member.
"""

from collections.abc import Callable
from copy import deepcopy
from functools import partial
from typing import Final

from gitops_ctl.lab.simulators.controllers.catalyst_center.design import Record, require
from gitops_ctl.lab.simulators.controllers.catalyst_center.routes import ApiCall, Route, delete_object, save_objects
from gitops_ctl.lab.simulators.controllers.catalyst_center.shapes import define, list_values, require_members
from gitops_ctl.lab.simulators.controllers.catalyst_center.store import V1, ObjectTable, SimulatedObjects

_ROOT: Final = f"{V1}/template-programmer"
_ROOT_V2: Final = "/dna/intent/api/v2/template-programmer"
_TAGS: Final = [define("id name")]
_PARAMETER: Final = define(
    "id parameterName binding defaultValue description displayName group instructionText key provider",
    numbers="order customOrder",
    flags="notParam paramArray required",
    dataType=("STRING", "INTEGER", "IPADDRESS", "MACADDRESS", "SECTIONDIVIDER"),
    range=[define("id", numbers="minValue maxValue")],
    selection=define(
        "id", lists="defaultSelectedValues", selectionType=("SINGLE_SELECT", "MULTI_SELECT"), selectionValues=dict
    ),
)
_PART: Final = define(
    "id name description projectName templateContent version",
    flags="composite",
    language=("JINJA", "VELOCITY"),
    deviceTypes=[define("productFamily productSeries productType")],
    templateParams=[_PARAMETER],
    tags=_TAGS,
)
_TARGET_MEMBERS: Final = {
    "MANAGED_DEVICE_UUID": "id",
    "MANAGED_DEVICE_IP": "managementIpAddress",
    "MANAGED_DEVICE_HOSTNAME": "hostname",
}
_DEPLOYMENT: Final = define(
    "templateId mainTemplateId",
    flags="forcePushTemplate isComposite copyingConfig",
    targetInfo=[
        define("id hostName versionedTemplateId", type=tuple(_TARGET_MEMBERS), params=dict, resourceParams=[dict])
    ],
    memberTemplateDeploymentInfo=[dict],
)


def _prepare_template(store: SimulatedObjects, template: Record, old: Record | None) -> None:
    template["projectName"] = store.get("projects", id=template["projectId"])["name"]
    for order, parameter in enumerate(template["templateParams"], 1):
        defaults = {"order": order, "required": False, "notParam": False, "paramArray": False, "range": []}
        parameter.update(defaults | parameter, id=store.design.create_id())


def _release_template(store: SimulatedObjects, template: Record) -> None:
    for name, member in (("versions", "parentTemplateId"), ("tagMembers", "instanceUuid")):
        for record in store.select(name, **{member: template["id"]}):
            del store.rows[name][record["id"]]


def _release_project(store: SimulatedObjects, project: Record) -> None:
    templates = store.select("templates", projectId=project["id"])
    for template in templates:
        store.require_unused("templates", template)
    store.delete("templates", *list_values(templates, "id"))


_PROJECTS: Final = ObjectTable(
    name="projects",
    shape=define("id name description", tags=_TAGS),
    key="name",
    required="name",
    defaults={"tags": []},
    built_in=({"name": "Onboarding Configuration"},),
    release=_release_project,
)
_TEMPLATES: Final = ObjectTable(
    name="templates",
    shape=_PART
    | define(
        "projectId author softwareType softwareVariant softwareVersion",
        flags="customParamsOrder",
        failurePolicy=("ABORT_ON_ERROR", "CONTINUE_ON_ERROR", "ABORT_TARGET_ON_ERROR"),
        containingTemplates=[_PART],
    ),
    key="projectId name",
    required="name deviceTypes softwareType",
    fixed="projectId composite",
    refers={"containingTemplates.id": "templates.id"},
    defaults={
        "composite": False,
        "language": "VELOCITY",
        "softwareVariant": "XE",
        "templateContent": "",
        "templateParams": [],
        "containingTemplates": [],
        "customParamsOrder": False,
    },
    prepare=_prepare_template,
    release=_release_template,
)
TABLES: Final = (
    _PROJECTS,
    _TEMPLATES,
    ObjectTable(name="versions", key="parentTemplateId version"),
    ObjectTable(name="deployments", key="id"),
)


def _render_project(store: SimulatedObjects, project: Record) -> Record:
    templates = store.select("templates", projectId=project["id"])
    return project | {"templates": [{key: item[key] for key in ("id", "name", "composite")} for item in templates]}


def _list_projects(call: ApiCall) -> list[Record]:
    return [_render_project(call.store, project) for project in call.filter(call.store.select("projects"), "id name")]


def _summarize(store: SimulatedObjects, template: Record) -> Record:
    members = ("id", "version", "versionComment", "versionTime")
    versions = [
        {key: item[key] for key in members} for item in store.select("versions", parentTemplateId=template["id"])
    ]
    summary = {key: template[key] for key in ("name", "projectId", "projectName", "composite")}
    # The list is in no documented order, so a client must compare the numbers.
    return summary | {"templateId": template["id"], "versionsInfo": versions[1::2] + versions[::2]}


def _select_templates(call: ApiCall) -> list[Record]:
    committed = set(list_values(call.store.select("versions"), "parentTemplateId"))
    templates = call.filter(call.store.select("templates"), "id name projectId projectName softwareType")
    return [template for template in templates if template["id"] in committed or call.is_set("unCommitted")]


def _render_template(store: SimulatedObjects, template: Record) -> Record:
    members = store.select("tagMembers", instanceUuid=template["id"])
    tags = [{"id": member["tagId"], "name": store.rows["tag"][member["tagId"]]["name"]} for member in members]
    return {"parentTemplateId": template["id"], **template, "tags": tags or template.get("tags", [])}


def _list_details(call: ApiCall) -> Record:
    templates = [_render_template(call.store, template) for template in _select_templates(call)]
    if call.is_set("includeVersionDetails"):
        templates = [item | {"versionsInfo": _summarize(call.store, item)["versionsInfo"]} for item in templates]
    return call.reply_page(templates)


def _get_template(call: ApiCall) -> Record:
    """Reply with the committed template version whose id is in the URL, or else with that template's draft.

    With the query parameter `latestVersion`, a template's last version, if it has one, takes the place of its draft.
    """
    if version := call.store.rows["versions"].get(call.ids["id"]):
        return version
    versions = call.store.select("versions", parentTemplateId=call.ids["id"]) if call.is_set("latestVersion") else []
    return versions[-1] if versions else _render_template(call.store, call.find("templates"))


def _create_template(call: ApiCall) -> Callable[[], object]:
    call.find("projects", "projectId")
    return save_objects(_TEMPLATES, "", call)


def _commit(call: ApiCall) -> Callable[[], object]:
    require_members(call.body, "templateId")

    def commit() -> None:
        draft = deepcopy(call.store.get("templates", id=call.body["templateId"]))
        parent = {"parentTemplateId": draft.pop("id")}
        number = len(call.store.select("versions", **parent)) + 1
        time = max(list_values(call.store.select("versions"), "versionTime"), default=0) + 1
        version = {"version": str(number), "versionTime": time, "versionComment": call.body.get("comments") or ""}
        call.store.save("versions", draft | parent | version)

    return commit


def _deploy(store: SimulatedObjects, body: Record) -> Record:
    """Deploy a committed template version to devices, and return the `progress` text for the task.

    A device that already has it with the same parameters is skipped, unless the request forces it. The task succeeds
    even if a device fails: that shows only in the deployment whose id is in `progress`.
    """
    versions = store.select("versions", id=body["templateId"]) or store.select(
        "versions", parentTemplateId=body["templateId"]
    )
    require(versions, "The template has no committed version")
    results = []
    for target in body["targetInfo"]:
        device = store.get("devices", **{_TARGET_MEMBERS[target["type"]]: target.get("id") or target.get("hostName")})
        version = store.rows["versions"].get(target.get("versionedTemplateId") or "", versions[-1])
        sent = {"deviceId": device["id"], "templateId": version["id"], "params": target.get("params") or {}}
        earlier = list_values(store.select("deployments"), "devices")
        if body.get("forcePushTemplate") or sent | {"status": "SUCCESS"} not in earlier:
            results.append(sent | {"status": "FAILURE" if device["id"] in store.failing_devices else "SUCCESS"})
    if not results:
        return {"progress": "The template is already deployed with same params, Hence not deploying"}
    store.pushes += [("deployments", result["deviceId"]) for result in results]
    status = "FAILURE" if "FAILURE" in list_values(results, "status") else "SUCCESS"
    names = {
        "templateName": version["name"],
        "projectName": version["projectName"],
        "templateVersion": version["version"],
    }
    identifier = store.save("deployments", {"status": status, "devices": results, **names})
    # The real controller spells it so.
    return {
        "progress": f"ApplicableTargets: [{', '.join(list_values(results, 'deviceId'))}]Template Deployemnt Id: {identifier}"
    }


def _start_deployment(call: ApiCall) -> Callable[[], object]:
    require_members(call.body, "templateId targetInfo")
    for target in call.body["targetInfo"]:
        require_members(target, "type")
    return partial(_deploy, call.store, call.body)


def _get_deployment(call: ApiCall) -> Record:
    deployment = dict(call.find("deployments"))
    devices = [{key: device[key] for key in ("deviceId", "status")} for device in deployment["devices"]]
    return {"deploymentId": deployment.pop("id"), **deployment, "devices": devices}


ROUTES: Final = (
    Route("GET", f"{_ROOT}/project", _list_projects),
    Route("GET", f"{_ROOT_V2}/project", lambda call: call.reply_page(_list_projects(call))),
    Route("POST", f"{_ROOT}/project", partial(save_objects, _PROJECTS, ""), _PROJECTS.shape),
    Route("PUT", f"{_ROOT}/project", partial(save_objects, _PROJECTS, "id"), _PROJECTS.shape),
    Route("GET", f"{_ROOT}/project/{{id}}", lambda call: _render_project(call.store, call.find("projects"))),
    Route("DELETE", f"{_ROOT}/project/{{id}}", partial(delete_object, "projects")),
    Route("POST", f"{_ROOT}/project/{{projectId}}/template", _create_template, _TEMPLATES.shape),
    Route("GET", f"{_ROOT}/template", lambda call: [_summarize(call.store, item) for item in _select_templates(call)]),
    Route("GET", f"{_ROOT_V2}/template", _list_details),
    Route("PUT", f"{_ROOT}/template", partial(save_objects, _TEMPLATES, "id"), _TEMPLATES.shape),
    Route("POST", f"{_ROOT}/template/version", _commit, define("templateId comments")),
    Route("GET", f"{_ROOT}/template/version/{{id}}", lambda call: [_summarize(call.store, call.find("templates"))]),
    Route("GET", f"{_ROOT}/template/{{id}}", _get_template),
    Route("DELETE", f"{_ROOT}/template/{{id}}", partial(delete_object, "templates")),
    Route("POST", f"{_ROOT_V2}/template/deploy", _start_deployment, _DEPLOYMENT),
    Route("GET", f"{_ROOT}/template/deploy/status/{{id}}", _get_deployment),
)
