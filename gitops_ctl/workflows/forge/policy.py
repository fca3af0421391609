"""Add what a forge needs to the text of a trust policy, keeping its comments and layout. No I/O."""

from collections.abc import Sequence

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.documents.edit.editor import YamlEdit, read_documents, splice
from gitops_ctl.documents.edit.flow import splice_addition
from gitops_ctl.git.forge.settings.problems import get_fingerprint


def add_forge_key(text: bytes, key: JsonObject) -> bytes:
    """Return the policy with this key of the forge. Unless it says otherwise, it then also allows "Update branch"."""
    index, policy = _read_policy(text)
    if "allowBranchUpdates" not in policy:
        text = _add(text, index, "/allowBranchUpdates", True)
    if "merges" not in policy:
        return _add(text, index, "/merges", {"forgeKeys": [key]})
    if "forgeKeys" not in get_object(policy, "merges"):
        return _add(text, index, "/merges/forgeKeys", [key])
    return _add(text, index, "/merges/forgeKeys/-", key)


def allow_squash(text: bytes) -> bytes:
    """Return a policy that has `merges` with `allowSquash` turned on."""
    index, policy = _read_policy(text)
    current = get_object(policy, "merges").get("allowSquash")
    if current is None:
        return _add(text, index, "/merges/allowSquash", True)
    if current:
        return text
    return splice(text, [YamlEdit(index, "/merges/allowSquash", "replace", before=False, after=True)])


def allow_verb(text: bytes, verb: str) -> bytes:
    """Return a policy that has `merges` with this verb in `allowVerbs`."""
    index, policy = _read_policy(text)
    if "allowVerbs" not in get_object(policy, "merges"):
        return _add(text, index, "/merges/allowVerbs", [verb])
    if verb in get_list(policy, "merges", "allowVerbs"):
        return text
    return _add(text, index, "/merges/allowVerbs/-", verb)


def add_proposer(text: bytes, name: str, *, key: JsonObject, paths: Sequence[str]) -> bytes:
    """Return the policy with this proposer. One that exists keeps its paths, and gets the key if it lacks it."""
    index, policy = _read_policy(text)
    for position, known in enumerate(get_objects(policy, "proposers")):
        if get_str(known, "name") != name:
            continue
        if any(get_fingerprint(item).upper() == get_fingerprint(key).upper() for item in get_objects(known, "keys")):
            return text
        return _add(text, index, f"/proposers/{position}/keys/-", key)

    proposer: JsonObject = {"name": name, "keys": [key], "paths": list(paths)}
    if "proposers" not in policy:
        return _add(text, index, "/proposers", [proposer])
    return _add(text, index, "/proposers/-", proposer)


def _add(text: bytes, index: int, pointer: str, value: JsonValue) -> bytes:
    return splice_addition(text, YamlEdit(index, pointer, "add", after=value))


def _read_policy(text: bytes) -> tuple[int, JsonObject]:
    return next((index, obj) for index, obj in enumerate(read_documents(text)) if isinstance(obj, dict))
