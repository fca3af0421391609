"""Which objects an admission policy or its binding is about, as the API server matches them (`MatchResources`)."""

from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.core.jsonvalue import JsonObject, list_at, object_at, objects_at, text_at

_NAME_LABEL: Final = "kubernetes.io/metadata.name"
"""The one label of a namespace that is known without a server."""


@dataclass(frozen=True, slots=True)
class Subject:
    """What a policy is asked about.

    Attributes:
        tree: the object as it will be.
        before: the accepted version, None for a new object.
        resource: plural name of its kind.
        namespaced: scope of its kind; None when it is not known.
    """

    tree: JsonObject
    before: JsonObject | None
    group: str
    version: str
    resource: str
    namespaced: bool | None = None

    @property
    def operation(self) -> str:
        return "CREATE" if self.before is None else "UPDATE"

    def placed(self, namespace: str) -> "Subject":
        """As the server gets it from a Sync with this target namespace."""

        def within(tree: JsonObject) -> JsonObject:
            return {**tree, "metadata": {**object_at(tree, "metadata"), "namespace": namespace}}

        return replace(self, tree=within(self.tree), before=None if self.before is None else within(self.before))

    def request(self) -> JsonObject:
        """The part of the admission request that is known without a server."""
        kind = text_at(self.tree, "kind")
        return {
            "operation": self.operation,
            "name": text_at(self.tree, "metadata", "name"),
            "namespace": text_at(self.tree, "metadata", "namespace"),
            "subResource": "",
            "dryRun": False,
            "kind": {"group": self.group, "version": self.version, "kind": kind},
            "resource": {"group": self.group, "version": self.version, "resource": self.resource},
        }


def needs_server(match: JsonObject) -> bool:
    """True when it chooses namespaces by labels that only a server knows."""
    selector = object_at(match, "namespaceSelector")
    keys = {
        *object_at(selector, "matchLabels"),
        *(text_at(one, "key") for one in objects_at(selector, "matchExpressions")),
    }
    return bool(keys - {_NAME_LABEL})


def matches(match: JsonObject, *, subject: Subject) -> bool:
    """Without resource rules it is about every resource; a scope or a namespace that is not known lets nothing off."""
    rules = list(objects_at(match, "resourceRules"))
    if rules and not any(_rule_matches(rule, subject, unknown=True) for rule in rules):
        return False
    if any(_rule_matches(rule, subject, unknown=False) for rule in objects_at(match, "excludeResourceRules")):
        return False
    is_namespace = (subject.group, subject.resource) == ("", "namespaces")
    namespace = text_at(subject.tree, "metadata", "name" if is_namespace else "namespace")
    if namespace and not _selects(object_at(match, "namespaceSelector"), {_NAME_LABEL: namespace}):
        return False
    versions = [tree for tree in (subject.tree, subject.before) if tree is not None]
    return any(_selects(object_at(match, "objectSelector"), object_at(tree, "metadata", "labels")) for tree in versions)


def _rule_matches(rule: JsonObject, subject: Subject, *, unknown: bool) -> bool:
    """Sub-resources are never written from Git.  `unknown` answers for a scope that is not known."""
    names = list_at(rule, "resourceNames")
    namespaced = True if text_at(subject.tree, "metadata", "namespace") else subject.namespaced
    wanted = {"Namespaced": True, "Cluster": False}.get(text_at(rule, "scope"))
    return (
        _holds(rule, "apiGroups", subject.group)
        and _holds(rule, "apiVersions", subject.version)
        and _holds(rule, "operations", subject.operation)
        and (_holds(rule, "resources", subject.resource) or "*/*" in list_at(rule, "resources"))
        and (not names or text_at(subject.tree, "metadata", "name") in names)
        and (wanted is None or (unknown if namespaced is None else namespaced is wanted))
    )


def _holds(rule: JsonObject, member: str, value: str) -> bool:
    allowed = list_at(rule, member)
    return value in allowed or "*" in allowed


def _selects(selector: JsonObject, labels: JsonObject) -> bool:
    def holds(expression: JsonObject) -> bool:
        key = text_at(expression, "key")
        is_listed = key in labels and labels[key] in list_at(expression, "values")
        answers = {"In": is_listed, "NotIn": not is_listed, "Exists": key in labels, "DoesNotExist": key not in labels}
        return answers.get(text_at(expression, "operator"), True)

    exact = all(labels.get(key) == value for key, value in object_at(selector, "matchLabels").items())
    return exact and all(holds(one) for one in objects_at(selector, "matchExpressions"))
