"""Loads the document of a config and turns it into the desired state."""

import hashlib
from collections.abc import Mapping
from dataclasses import replace
from graphlib import TopologicalSorter
from typing import cast

from gitops_ctl.api.cisco.network_controller import ConfigMapKeyRef
from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfig, NetworkControllerConfigSpec
from gitops_ctl.api.cisco.network_controller_config_status import ConfigReason
from gitops_ctl.api.names import ANNOTATION_FIRST_UID
from gitops_ctl.core.canonical import canonical_json, digest
from gitops_ctl.core.conditions import format_causes
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object
from gitops_ctl.documents.nac.secrets import build_env_marker, contains_secret
from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CONFIG_MAP
from gitops_ctl.network_controllers.adapters.api import ControllerError
from gitops_ctl.network_controllers.adapters.base import ConfigAdapter
from gitops_ctl.network_controllers.adapters.intent import parse_intent, parse_source_text
from gitops_ctl.network_controllers.adapters.model import Entry, Intent, Key
from gitops_ctl.network_controllers.document_digest import digest_sections
from gitops_ctl.network_controllers.worker.client import translate_adapter_errors
from gitops_ctl.network_controllers.worker.gate import ConfigRefused
from gitops_ctl.network_controllers.worker.plan.diff import find_write_only
from gitops_ctl.network_controllers.worker.plan.journal import MAX_APPLIED_ENTRIES, build_entry_id, hash_text
from gitops_ctl.network_controllers.worker.plan.model import DesiredState


async def fetch_source(client: KubeClient, namespace: str, ref: ConfigMapKeyRef) -> str:
    """Return the text of a ConfigMap key. Raise ConfigRefused if the ConfigMap or the key does not exist."""
    config_map = await client.find(CONFIG_MAP.path(namespace, ref.name))
    text = get_object(config_map or {}, "data").get(ref.key)
    if not isinstance(text, str):
        cause = f"has no key {ref.key} in data" if config_map else "does not exist"
        raise ConfigRefused(ConfigReason.SOURCE_MISSING, f"ConfigMap {ref.name} {cause}")
    return text


def build_desired_state(
    config: NetworkControllerConfig, text: str, secrets: Mapping[str, str], adapter: ConfigAdapter, stripe: str
) -> DesiredState:
    """Parse and validate a config's inline document, or else `text` from its ConfigMap, into the desired state.

    `secrets` has the values to fill in, by alias. `stripe` is the document's top-level key. This takes CPU time and
    does no I/O.

    Raises:
        ConfigRefused: the document is not valid, or has too many entries for apply mode.
    """
    spec = config.spec
    document = _parse_text(text) if spec.source.inline is None else cast("JsonObject", spec.source.inline)
    aliases = {f"/{ref.section}{ref.path}": ref.source for ref in spec.secret_refs}
    intent = _parse_valid_intent(adapter, stripe, document, spec, aliases)
    if spec.mode == "apply" and len(intent.entries) > MAX_APPLIED_ENTRIES:
        raise ConfigRefused(
            ConfigReason.SEMANTIC_INVALID,
            f"a config can apply at most {MAX_APPLIED_ENTRIES} entries; split the document by spec.scope",
        )
    assert isinstance(document, Mapping)
    salt = config.metadata.annotations.get(ANNOTATION_FIRST_UID) or config.metadata.uid
    hashes = {alias: _hash_secret(value, salt=salt) for alias, value in secrets.items()}
    unsupported: dict[str, list[str]] = {}
    for pointer in intent.unsupported:
        unsupported.setdefault(parse_pointer(pointer)[0], []).append(pointer)
    document_digest = digest_sections(get_object(document, stripe), spec.managed_sections, aliases)
    return DesiredState(
        hashed_values=_build_hashed_values(intent, hashes),
        entries=_order_entries(intent, secrets),
        fingerprints=_fingerprint_entries(intent, adapter, hashes),
        unsupported=unsupported,
        digest=document_digest,
        excluded_ids=frozenset(map(build_entry_id, intent.excluded)),
        held=intent.held,
        revision=hash_text(digest([config.metadata.generation, document_digest, hashes]), 6),
    )


def _parse_valid_intent(
    adapter: ConfigAdapter,
    stripe: str,
    document: JsonValue,
    spec: NetworkControllerConfigSpec,
    aliases: Mapping[str, str],
) -> Intent:
    try:
        with translate_adapter_errors("parse the document"):
            intent = parse_intent(
                adapter, stripe, document, spec.managed_sections, aliases, spec.module_arguments or {}
            )
    except ControllerError:
        message = "the adapter cannot parse the document; run gitops-ctl check to see where"
        raise ConfigRefused(ConfigReason.SCHEMA_INVALID, message) from None
    if intent.problems:
        problems = [(f"/{stripe}{problem.pointer}", problem.message) for problem in intent.problems]
        raise ConfigRefused(ConfigReason.SCHEMA_INVALID, format_causes(problems, limit=5))
    return intent


def _parse_text(text: str) -> JsonValue:
    try:
        return parse_source_text(text)
    except Refused as error:
        raise ConfigRefused(ConfigReason.SOURCE_PARSE_FAILED, error.message) from None


def _hash_secret(value: str, *, salt: str) -> str:
    """Return a slow, salted hash of a secret, so that status does not make guessing it cheap. The worker has no key."""
    return hashlib.scrypt(value.encode(), salt=salt.encode(), n=1 << 14, r=8, p=1, dklen=16).hex()


def _build_hashed_values(intent: Intent, hashes: Mapping[str, str]) -> dict[Key, JsonObject]:
    """Return the values of each entry that has a secret, with the secret's hash in its place."""
    if not hashes:
        return {}
    return {
        entry.key: cast("JsonObject", hashed)
        for entry in intent.entries
        if (hashed := _fill_secrets(entry.values, hashes)) != entry.values
    }


def _order_entries(intent: Intent, secrets: Mapping[str, str]) -> dict[Key, Entry]:
    by_key = {entry.key: entry for entry in intent.entries}
    order = TopologicalSorter({key: entry.needs for key, entry in by_key.items()}).static_order()
    entries = {key: by_key[key] for key in order if key in by_key}
    if secrets:
        for key, entry in entries.items():
            entries[key] = replace(entry, values=cast("JsonObject", _fill_secrets(entry.values, secrets)))
    return entries


def _fingerprint_entries(intent: Intent, adapter: ConfigAdapter, hashes: Mapping[str, str]) -> dict[Key, str]:
    kinds = {kind.name: kind for kind in adapter.kinds if kind.write_only}
    return {
        entry.key: hash_text(canonical_json(_fill_secrets(_locate_values(entry, values), hashes)).decode(), 6)
        for entry in intent.entries
        if entry.key.kind in kinds and (values := dict(find_write_only(kinds[entry.key.kind], entry.values)))
    }


def _locate_values(entry: Entry, values: JsonObject) -> JsonObject:
    """Return the values keyed by their pointers in the document instead of the adapter's.

    Their fingerprint is stored, so it must not depend on an adapter's own names.
    """
    return {entry.locate(pointer): value for pointer, value in values.items()}


def _fill_secrets(value: JsonValue, by_alias: Mapping[str, str]) -> JsonValue:
    if isinstance(value, str):
        if not contains_secret(value):
            return value
        for alias, secret in by_alias.items():
            value = value.replace(str(build_env_marker(alias)), secret)
        return value
    if isinstance(value, Mapping):
        return {name: _fill_secrets(child, by_alias) for name, child in value.items()}
    if isinstance(value, (list, tuple)):
        return [_fill_secrets(child, by_alias) for child in value]
    return value
