"""The first trust policy of a repository, which `init`, `trust init` and `onboard` write."""

import textwrap
from collections.abc import Mapping, Sequence
from typing import Final

import yaml

from gitops_ctl.api.names import CISCO_GROUP, CONFIG_GROUP
from gitops_ctl.core.json_value import JsonObject, get_list
from gitops_ctl.documents.dumper import DocumentDumper
from gitops_ctl.trust.policy.model import ANY_DEVICE_CONFIG
from gitops_ctl.trust.policy.public_keys import NamedKey

_HEADER = """\
# Who may change what in this repository. Each commit is verified against the policy of its parent.
# Give each person only the roles they need. Add a second policy-admin before you raise thresholds.
"""
_FURTHER_VERBS = (
    "topology",
    "plan",
    "approve",
    "activate",
    "recover",
    "control",
    "endpoint",
    "policy",
    "enforce",
    "prune",
    "cli",
    "secret",
    "unconfirmed",
    "apps",
    "mass-removal",
    "management-change",
    "install",
    "emergency",
)
_CONFIG_KIND = str(ANY_DEVICE_CONFIG)
DEVICE_RULES: Final[tuple[JsonObject, ...]] = (
    {
        "kinds": [f"CiscoDevice.{CISCO_GROUP}"],
        "verbs": ["topology", "unconfirmed", "endpoint"],
        "roles": ["policy-admin"],
    },
    {"kinds": [_CONFIG_KIND], "verbs": ["enforce", "cli", "secret"], "roles": ["policy-admin"]},
    {"kinds": [_CONFIG_KIND], "verbs": ["mass-removal", "management-change"], "roles": ["approver"]},
)
"""What configuring devices needs beyond the initial rules."""
CONTROLLER_RULES: Final[tuple[JsonObject, ...]] = (
    {"kinds": [f"NetworkController.{CISCO_GROUP}"], "verbs": ["endpoint"], "roles": ["policy-admin"]},
    {
        "kinds": [f"NetworkControllerConfig.{CONFIG_GROUP}"],
        "verbs": ["enforce", "prune", "secret"],
        "roles": ["policy-admin"],
    },
)
"""The same for network controllers."""


def render_initial_policy(
    people: Sequence[tuple[NamedKey, JsonObject]], *, policy_path: str, more_rules: Sequence[JsonObject] = ()
) -> str:
    """Return the YAML text of a first trust policy, in which these people have every role.

    `people` holds pairs of a person and one `keys[]` entry; pairs with the same name become one person. The policy has
    a rule for changing the file at `policy_path`, and `more_rules` follow the default rules.
    """
    entries: dict[str, dict[str, object]] = {}
    for person, key in people:
        entry = entries.setdefault(person.name, {"name": person.name})
        if person.email:
            entry["emails"] = [person.email]
        keys = entry.setdefault("keys", [])
        assert isinstance(keys, list)
        keys.append(key)
    names = list(entries)
    document: Mapping[str, object] = {
        "apiVersion": "gitops-ctl.dev/v1alpha1",
        "kind": "TrustPolicy",
        "allowBranchUpdates": True,
        "people": list(entries.values()),
        "roles": dict.fromkeys(("policy-admin", "approver", "author", "merger"), names),
        "rules": [
            {"paths": [policy_path], "verbs": ["trust"], "roles": ["policy-admin"]},
            {"paths": [".gitops-ctl/consents/**"], "verbs": ["consent", "edit"], "roles": ["policy-admin", "approver"]},
            {"paths": ["**"], "verbs": ["consent"], "roles": ["approver"]},
            {"paths": ["**"], "verbs": ["edit", "delete"], "roles": ["author"]},
            {"verbs": ["merge"], "roles": ["merger"]},
            *more_rules,
        ],
    }
    granted = {verb for rule in more_rules for verb in get_list(rule, "verbs")}
    note = f"No rule grants these verbs yet: {', '.join(verb for verb in _FURTHER_VERBS if verb not in granted)}."
    header = _HEADER + textwrap.fill(note, 104, initial_indent="# ", subsequent_indent="# ", break_on_hyphens=False)
    return f"{header}\n" + yaml.dump(document, Dumper=DocumentDumper, sort_keys=False, allow_unicode=True, width=4096)
