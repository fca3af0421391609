"""Edit the people, keys, roles and rules in the text of a trust policy, keeping its comments and layout."""

from collections.abc import Iterator, Mapping, Sequence
from functools import reduce

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.documents.edit.editor import YamlEdit, read_documents, splice
from gitops_ctl.documents.edit.flow import splice_addition, splice_removal
from gitops_ctl.documents.edit.location import read_regular_file
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.policy.shadowed_rules import find_shadowed_rules, list_wider_rules


def read_working_policy(checkout: Checkout, policy_path: str) -> bytes:
    """Return the text of the trust policy in the working tree; raises if it is invalid, or if HEAD has no policy."""
    checkout.read_policy(checkout.commit("HEAD"), policy_path)  # names a missing one
    text = read_regular_file(checkout.path / policy_path)
    load_policy(text, path=policy_path)
    return text


def add_person(
    text: bytes,
    name: str,
    *,
    keys: Sequence[JsonObject] = (),
    roles: Sequence[str] = (),
    emails: Sequence[str] = (),
    accounts: Sequence[str] = (),
) -> bytes:
    """Return the policy text with this person added. An existing person gets the given values that they lack.

    `accounts` are forge accounts. A missing role is created.

    Raises:
        SpliceRefused: the text cannot be edited in place.
    """
    index, policy = _read_policy(text)
    lists: dict[str, Sequence[JsonValue]] = {"emails": emails, "forgeAccounts": accounts, "keys": keys}
    return reduce(splice_addition, _build_person_edits(policy, index=index, name=name, lists=lists, roles=roles), text)


def remove_person(text: bytes, name: str) -> bytes:
    """Return the policy text without a person, also in the roles. Raises SpliceRefused."""
    index, policy = _read_policy(text)
    for role in get_object(policy, "roles"):
        members = get_list(policy, "roles", role)
        for position in reversed(range(len(members))):
            if members[position] == name:
                text = splice_removal(text, YamlEdit(index, format_pointer(("roles", role, position)), "remove-item"))
        if members and all(member == name for member in members):
            # The role went with its last member, but a rule may still name it.
            text = splice_addition(text, YamlEdit(index, format_pointer(("roles", role)), "add", after=[]))

    position = [get_str(person, "name") for person in get_objects(policy, "people")].index(name)
    return splice_removal(text, YamlEdit(index, f"/people/{position}", "remove-item"))


def add_revocation(text: bytes, entry: JsonObject) -> bytes:
    """Return the policy text with this entry in `revoked`. Raises SpliceRefused."""
    index, policy = _read_policy(text)
    if entry in get_objects(policy, "revoked"):
        return text
    if "revoked" in policy:
        return splice_addition(text, YamlEdit(index, "/revoked/-", "add", after=entry))
    return splice_addition(text, YamlEdit(index, "/revoked", "add", after=[entry]))


def add_rule(text: bytes, rule: JsonObject, *, policy_path: str) -> bytes:
    """Return the policy text with the rule added before the first wider rule for one of its verbs, or else at the end.

    The text is unchanged if it already has the rule.

    Raises:
        Refused: the rule is invalid, or an existing rule would never apply again.
        SpliceRefused: the text cannot be edited in place.
    """
    index, policy = _read_policy(text)
    if rule in get_objects(policy, "rules"):
        return text
    appended = splice_addition(text, YamlEdit(index, "/rules/-", "add", after=rule))
    *rules, added = load_policy(appended, path=policy_path).rules
    wider = list_wider_rules(added, rules)
    if not wider:
        return appended
    changed = insert_rule(text, rule, before=wider[0].number)
    known = {old.number for old, _ in find_shadowed_rules(load_policy(text, path=policy_path))}
    for shadowed, _ in find_shadowed_rules(load_policy(changed, path=policy_path)):
        number = shadowed.number - (shadowed.number > wider[0].number)
        if number not in known:
            raise Refused(
                f"{rules[number - 1]} would never apply again, because the first rule that matches decides",
                code=ErrorCode.USAGE,
                subject=policy_path,
                hint="give people its role with `gitops-ctl trust add NAME --role ROLE`, or edit that rule",
            )
    return changed


def insert_rule(text: bytes, rule: JsonObject, *, before: int) -> bytes:
    """Return the policy text with the rule in front of another one, counted from 1. Raises SpliceRefused."""
    index, policy = _read_policy(text)
    if before > 1:
        return splice_addition(text, YamlEdit(index, f"/rules/{before - 1}", "add", after=rule))

    # Nothing can be spliced in before the first item of a list, so that item moves.
    for added in (get_objects(policy, "rules")[0], rule):
        text = splice_addition(text, YamlEdit(index, "/rules/1", "add", after=added))
    return splice_removal(text, YamlEdit(index, "/rules/0", "remove-item"))


def add_proposer_path(text: bytes, name: str, path: str) -> bytes:
    """Return the policy text with one more path for an existing proposer. Raises SpliceRefused."""
    index, policy = _read_policy(text)
    position = [get_str(proposer, "name") for proposer in get_objects(policy, "proposers")].index(name)
    return splice_addition(text, YamlEdit(index, f"/proposers/{position}/paths/-", "add", after=path))


def add_kind(text: bytes, kind: str, *, rule_number: int) -> bytes:
    """Return the policy text with `kind` appended to the `kinds` of a rule, counted from 1. Raises SpliceRefused."""
    return splice_addition(
        text, YamlEdit(_read_policy(text)[0], f"/rules/{rule_number - 1}/kinds/-", "add", after=kind)
    )


def remove_rule_field(text: bytes, field: str, *, rule_number: int) -> bytes:
    """Return the policy text without a field of a rule, counted from 1. Raises SpliceRefused."""
    index, policy = _read_policy(text)
    value = get_objects(policy, "rules")[rule_number - 1][field]
    return splice(text, [YamlEdit(index, f"/rules/{rule_number - 1}/{field}", "remove", before=value)])


def set_review(text: bytes, *, is_required: bool) -> bytes:
    """Return the policy with review on or off; raises SpliceRefused."""
    index, policy = _read_policy(text)
    if policy.get("requireReview", False) == is_required:
        return text
    if "requireReview" not in policy:
        return splice_addition(text, YamlEdit(index, "/requireReview", "add", after=True))
    return splice(text, [YamlEdit(index, "/requireReview", "replace", before=not is_required, after=is_required)])


def _read_policy(text: bytes) -> tuple[int, JsonObject]:
    return next((index, obj) for index, obj in enumerate(read_documents(text)) if isinstance(obj, dict))


def _build_person_edits(
    policy: JsonObject, *, index: int, name: str, lists: Mapping[str, Sequence[JsonValue]], roles: Sequence[str]
) -> Iterator[YamlEdit]:
    people = get_objects(policy, "people")
    position = next((number for number, person in enumerate(people) if get_str(person, "name") == name), None)
    given = {field: _remove_known(values, known=()) for field, values in lists.items() if values}
    if position is None:
        yield YamlEdit(index, "/people/-", "add", after={"name": name, **given})
    else:
        for field, values in given.items():
            if field not in people[position]:
                yield YamlEdit(index, f"/people/{position}/{field}", "add", after=values)
                continue
            for value in _remove_known(values, known=get_list(people[position], field)):
                yield YamlEdit(index, f"/people/{position}/{field}/-", "add", after=value)
    for role in dict.fromkeys(roles):
        if role not in get_object(policy, "roles"):
            yield YamlEdit(index, format_pointer(("roles", role)), "add", after=[name])
        elif name not in get_list(policy, "roles", role):
            yield YamlEdit(index, format_pointer(("roles", role, "-")), "add", after=name)


def _remove_known(values: Sequence[JsonValue], *, known: Sequence[JsonValue]) -> list[JsonValue]:
    return [value for number, value in enumerate(values) if value not in known and value not in values[:number]]
