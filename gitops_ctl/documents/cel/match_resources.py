"""Match objects against the `MatchResources` of an admission policy or binding, as the API server does."""

from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.core.label_selector import matches_selector

_NAME_LABEL: Final = "kubernetes.io/metadata.name"
"""The only namespace label that is known offline."""


@dataclass(frozen=True, slots=True)
class AdmissionSubject:
    """The object that a policy is evaluated against.

    Attributes:
        obj: the new version.
        before: the accepted version, or None for a new object.
        resource: the plural name of its kind.
        namespaced: the scope of its kind, or None if unknown.
    """

    obj: JsonObject
    before: JsonObject | None
    group: str
    version: str
    resource: str
    namespaced: bool | None = None

    @property
    def operation(self) -> str:
        return "CREATE" if self.before is None else "UPDATE"

    def in_namespace(self, namespace: str) -> AdmissionSubject:
        """Return a copy with `metadata.namespace` set in the new and the old object, as a Sync would set it."""

        def within(obj: JsonObject) -> JsonObject:
            return {**obj, "metadata": {**get_object(obj, "metadata"), "namespace": namespace}}

        return replace(self, obj=within(self.obj), before=None if self.before is None else within(self.before))

    def build_request(self) -> JsonObject:
        """Build the part of the admission request that is known offline."""
        kind = get_str(self.obj, "kind")
        return {
            "operation": self.operation,
            "name": get_str(self.obj, "metadata", "name"),
            "namespace": get_str(self.obj, "metadata", "namespace"),
            "subResource": "",
            "dryRun": False,
            "kind": {"group": self.group, "version": self.version, "kind": kind},
            "resource": {"group": self.group, "version": self.version, "resource": self.resource},
        }


def needs_server(match: JsonObject) -> bool:
    """Return True if the `namespaceSelector` of `match` uses a label other than the namespace's name.

    Only the API server knows such labels.
    """
    selector = get_object(match, "namespaceSelector")
    keys = {
        *get_object(selector, "matchLabels"),
        *(get_str(item, "key") for item in get_objects(selector, "matchExpressions")),
    }
    return bool(keys - {_NAME_LABEL})


def matches(match: JsonObject, *, subject: AdmissionSubject) -> bool:
    """Return True if the `MatchResources` of a policy or binding select the subject.

    An empty list of resource rules selects every kind. An unknown scope or namespace counts as a match.
    """
    rules = list(get_objects(match, "resourceRules"))
    if rules and not any(_rule_matches(rule, subject, unknown=True) for rule in rules):
        return False
    if any(_rule_matches(rule, subject, unknown=False) for rule in get_objects(match, "excludeResourceRules")):
        return False
    is_namespace = (subject.group, subject.resource) == ("", "namespaces")
    namespace = get_str(subject.obj, "metadata", "name" if is_namespace else "namespace")
    if namespace and not matches_selector(get_object(match, "namespaceSelector"), {_NAME_LABEL: namespace}):
        return False
    versions = [obj for obj in (subject.obj, subject.before) if obj is not None]
    return any(
        matches_selector(get_object(match, "objectSelector"), get_object(obj, "metadata", "labels")) for obj in versions
    )


def _rule_matches(rule: JsonObject, subject: AdmissionSubject, *, unknown: bool) -> bool:
    """Return True if one resource rule of a policy selects the subject.

    If the rule names a scope and that of the subject is not known, `unknown` decides whether the scope matches.
    Subresources are ignored, because Git never writes them.
    """
    names = get_list(rule, "resourceNames")
    namespaced = True if get_str(subject.obj, "metadata", "namespace") else subject.namespaced
    desired = {"Namespaced": True, "Cluster": False}.get(get_str(rule, "scope"))
    return (
        _allows(rule, "apiGroups", subject.group)
        and _allows(rule, "apiVersions", subject.version)
        and _allows(rule, "operations", subject.operation)
        and (_allows(rule, "resources", subject.resource) or "*/*" in get_list(rule, "resources"))
        and (not names or get_str(subject.obj, "metadata", "name") in names)
        and (desired is None or (unknown if namespaced is None else namespaced is desired))
    )


def _allows(rule: JsonObject, field_name: str, value: str) -> bool:
    allowed = get_list(rule, field_name)
    return value in allowed or "*" in allowed
