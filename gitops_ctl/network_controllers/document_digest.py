"""The digest by which the status of a NetworkControllerConfig names the document that it is about."""

from collections.abc import Iterable, Mapping

from gitops_ctl.core.canonical import digest
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.network_controllers.adapters.intent import parse_source_text, replace_leaf


def digest_sections(sections: JsonObject, managed: Iterable[str], aliases: Mapping[str, str]) -> str:
    """Return the digest of the managed sections. `aliases` has, by pointer, what stands in for each secret."""
    redacted: JsonValue = {name: sections[name] for name in managed}
    for pointer, alias in aliases.items():
        redacted = replace_leaf(redacted, parse_pointer(pointer), {"$secretRef": alias})
    return digest(redacted)


def has_compared(config: JsonObject, text: str) -> bool:
    """Return True if the status of a config in sync is about the document `text`. It never is about an invalid one."""
    refs = get_objects(config, "spec", "secretRefs")
    aliases = {f"/{get_str(ref, 'section')}{get_str(ref, 'path')}": get_str(ref, "source") for ref in refs}
    managed = list(map(str, get_list(config, "spec", "managedSections")))
    field = "lastAppliedHash" if get_str(config, "spec", "mode") == "apply" else "lastObservedHash"
    try:
        document = parse_source_text(text)
        stripes = [get_object(document, name) for name in document] if isinstance(document, Mapping) else []
        digests = [digest_sections(item, managed, aliases) for item in stripes if item.keys() >= set(managed)]
    except Refused, LookupError:  # the worker reports what is wrong with it
        return False
    return get_str(config, "status", field) in digests
