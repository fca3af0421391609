"""One revision of a NetworkControllerConfig, parsed into the entries that it declares. No controller is contacted."""

from collections.abc import Mapping
from dataclasses import dataclass

from gitops_ctl.api.base import parse_or_none
from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfigSpec
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object
from gitops_ctl.network_controllers.adapters.api import ControllerError
from gitops_ctl.network_controllers.adapters.base import ConfigAdapter
from gitops_ctl.network_controllers.adapters.intent import parse_intent, parse_source_text
from gitops_ctl.network_controllers.adapters.model import Entry, EntryKind, Intent, Key
from gitops_ctl.network_controllers.adapters.registry import AdapterRegistry, Descriptor
from gitops_ctl.network_controllers.worker.client import translate_adapter_errors


@dataclass(frozen=True, slots=True)
class DeclaredConfig:
    """A valid config with its adapter. `sections` is the data below the document's top-level key."""

    spec: NetworkControllerConfigSpec
    descriptor: Descriptor
    adapter: ConfigAdapter
    sections: JsonObject
    intent: Intent
    entries: Mapping[Key, Entry]
    kinds: Mapping[str, EntryKind]

    @property
    def applies(self) -> bool:
        return self.spec.mode == "apply"


def parse_declared(config: JsonObject, adapters: AdapterRegistry, *, source_text: str | None = None) -> DeclaredConfig:
    """Parse a config. `source_text` is the document in its ConfigMap, if it has one and that is known.

    Raises:
        Refused: it cannot be parsed. The message completes "it cannot be planned, because".
    """
    spec = parse_or_none(NetworkControllerConfigSpec, get_object(config, "spec"))
    if spec is None:
        raise Refused("its spec is not valid")
    registration = adapters.find_by_format(spec.model_source.format)
    adapter = registration.factory() if registration else None
    if registration is None or not isinstance(adapter, ConfigAdapter):
        raise Refused(f"no adapter reads the format {spec.model_source.format}")

    document: JsonValue = get_object(config, "spec", "source").get("inline")
    if spec.source.config_map_ref is not None:
        if source_text is None:
            raise Refused(f"its ConfigMap {spec.source.config_map_ref.name} is not in Git")
        document = parse_source_text(source_text)

    stripe = registration.descriptor.stripe
    aliases = {f"/{ref.section}{ref.path}": ref.source for ref in spec.secret_refs}
    try:
        with translate_adapter_errors("parse the document"):
            intent = parse_intent(
                adapter, stripe, document, spec.managed_sections, aliases, spec.module_arguments or {}
            )
    except ControllerError:
        raise Refused("the adapter cannot parse its data") from None
    if intent.problems:
        raise Refused(f"its data has an error at /{stripe}{intent.problems[0].pointer}")

    assert isinstance(document, Mapping)
    entries = {entry.key: entry for entry in intent.entries}
    kinds = {kind.name: kind for kind in adapter.kinds}
    return DeclaredConfig(spec, registration.descriptor, adapter, get_object(document, stripe), intent, entries, kinds)
