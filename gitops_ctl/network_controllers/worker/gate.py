"""The checks that a NetworkControllerConfig must pass before the controller is contacted, and reading its secrets."""

import stat
from pathlib import Path
from typing import Final

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.network_controller import NetworkController
from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfig, NetworkControllerConfigSpec
from gitops_ctl.api.cisco.network_controller_config_status import ConfigCondition, ConfigReason
from gitops_ctl.core.conditions import Condition
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.network_controllers.adapters.base import Adapter, ConfigAdapter
from gitops_ctl.network_controllers.adapters.intent import describe_unknown_arguments
from gitops_ctl.network_controllers.adapters.registry import Descriptor
from gitops_ctl.network_controllers.plan.projection import build_intent_secret_path
from gitops_ctl.network_controllers.worker.material import read_secret_file

UNKNOWN_ARGUMENT_HINT: Final = "apply mode is refused until you remove it from the module block and resolve again"


class ConfigRefused(Exception):
    """A config cannot be reconciled until it, its source or a secret changes."""

    def __init__(
        self, reason: ConfigReason, message: str, condition_type: ConfigCondition = ConfigCondition.INTENT_VALID
    ) -> None:
        super().__init__(message)
        self.condition = Condition(condition_type, "False", reason, message)


def validate_config_contract(
    controller: NetworkController, obj: JsonObject, descriptor: Descriptor, adapter: Adapter
) -> NetworkControllerConfig:
    """Parse a NetworkControllerConfig, without its status, and return it.

    Raise ConfigRefused if it is invalid, names another controller, or needs something that the adapter does not
    support.
    """
    try:
        config = parse(NetworkControllerConfig, {**obj, "status": None})
    except Refused as error:
        raise ConfigRefused(ConfigReason.INVALID_SPEC, error.message) from None
    if (config.metadata.namespace, config.spec.controller_ref.name) != (
        controller.metadata.namespace,
        controller.metadata.name,
    ):
        raise ConfigRefused(ConfigReason.CONTROLLER_MISMATCH, "spec.controllerRef names another controller")
    validate_config_spec(config.spec, descriptor, adapter)
    return config


def validate_config_spec(spec: NetworkControllerConfigSpec, descriptor: Descriptor, adapter: Adapter) -> None:
    """Raise ConfigRefused unless the adapter supports the spec's model, sections and policies.

    `gitops-ctl check` and Syncs call it too.
    """
    model = spec.model_source
    name = descriptor.display_name
    if model.format != descriptor.format:
        raise ConfigRefused(
            ConfigReason.FORMAT_MISMATCH, f"spec.modelSource.format must be {descriptor.format} for {name}"
        )
    if model.model_version not in descriptor.model_versions:
        versions = ", ".join(descriptor.model_versions)
        raise ConfigRefused(
            ConfigReason.MODEL_VERSION_NOT_QUALIFIED, f"spec.modelSource.modelVersion must be one of: {versions}"
        )
    if not isinstance(adapter, ConfigAdapter):
        raise ConfigRefused(ConfigReason.SECTION_NOT_SUPPORTED, f"the {name} adapter manages no configuration")
    if unknown := sorted(set(spec.managed_sections) - set(descriptor.sections)):
        raise ConfigRefused(
            ConfigReason.SECTION_NOT_SUPPORTED,
            f"the {name} adapter has no section {', '.join(unknown)}; it has {', '.join(descriptor.sections)}",
        )
    _validate_policy(spec, descriptor, adapter)


def _validate_policy(spec: NetworkControllerConfigSpec, descriptor: Descriptor, adapter: ConfigAdapter) -> None:
    if not descriptor.apply_sections and (
        spec.mode == "apply" or "Delete" in (spec.prune_policy, spec.deletion_policy)
    ):
        raise ConfigRefused(
            ConfigReason.RESERVED_POLICY,
            f"the {descriptor.display_name} adapter only reports; set mode: report and both policies to Retain",
        )
    if spec.mode == "apply" and (unknown := describe_unknown_arguments(adapter, spec.module_arguments or ())):
        raise ConfigRefused(ConfigReason.MODULE_ARGUMENT_UNKNOWN, f"{unknown}; {UNKNOWN_ARGUMENT_HINT}")
    expected = adapter.schema_digests.get(spec.model_source.model_version)
    if expected and spec.model_source.schema_digest not in (None, expected):
        raise ConfigRefused(
            ConfigReason.SCHEMA_DIGEST_MISMATCH, f"spec.modelSource.schemaDigest must be {expected}; resolve it again"
        )


def read_intent_secrets(controller: NetworkController, config: NetworkControllerConfig, root: Path) -> dict[str, str]:
    """Read the values of a config's `spec.secretRefs` from the files mounted below `root`, and return them by alias.

    Raise ConfigRefused for an unknown alias or a missing or empty file. The message names only the alias.
    """
    sources = {source.alias: source for source in controller.spec.intent_secret_sources}
    if unknown := sorted({ref.source for ref in config.spec.secret_refs} - sources.keys()):
        raise ConfigRefused(
            ConfigReason.SECRET_ALIAS_NOT_AUTHORIZED,
            f"spec.intentSecretSources of the NetworkController has no alias {', '.join(unknown)}",
        )
    return {
        ref.source: _read_projection(
            root / build_intent_secret_path(config.metadata.name, ref, sources[ref.source]), ref.source
        )
        for ref in config.spec.secret_refs
    }


def _read_projection(path: Path, alias: str) -> str:
    try:
        value = read_secret_file(path) if stat.S_ISREG(path.stat().st_mode) else ""
    except FileNotFoundError:
        raise ConfigRefused(
            ConfigReason.PROJECTION_MISSING,
            f"alias {alias} is not mounted yet; check that its Secret and key exist",
            ConfigCondition.INTENT_SECRETS_READY,
        ) from None
    except OSError, UnicodeDecodeError:
        value = ""
    if not value:
        raise ConfigRefused(
            ConfigReason.PROJECTION_IRREGULAR,
            f"alias {alias} is empty, not UTF-8 text or not a regular file",
            ConfigCondition.INTENT_SECRETS_READY,
        )
    return value
