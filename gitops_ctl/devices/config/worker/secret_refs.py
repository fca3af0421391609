"""Reads the values that `spec.secretRefs` names, and says why a secret cannot be sent. No message holds a value."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from gitops_ctl.api.cisco.iosxe_config import CONFIG_SECRET_TYPE, ConfigSecretRef
from gitops_ctl.api.cisco.iosxe_config_status import PlanBlocker
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.config.worker.model import build_blocker
from gitops_ctl.devices.worker.secret_reader import ObservedSecret, SecretReader
from gitops_ctl.devices.yang.plan.model import ConfigPlan
from gitops_ctl.devices.yang.profile import Dialect
from gitops_ctl.documents.nac.model import KEPT_SECRET


@dataclass(frozen=True, slots=True)
class SecretValues:
    """The values that a configuration takes from Secrets, by JSON pointer, and why each `unread` one is unusable."""

    values: Mapping[str, str] = field(repr=False)
    unread: Mapping[str, PlanBlocker]


async def read_secret_values(reader: SecretReader, refs: Sequence[ConfigSecretRef]) -> SecretValues:
    """Return the value of each reference, or why it is unusable. Each Secret is read once."""
    secrets: dict[str, ObservedSecret | PlanBlocker | None] = {}
    values = {}
    unread = {}
    for ref in refs:
        if ref.name not in secrets:
            try:
                secrets[ref.name] = await reader.read(ref.name)
            except Forbidden:
                message = f"the stored secret {ref.name} cannot be read until this configuration is applied from Git"
                secrets[ref.name] = build_blocker(ConfigReason.SECRET_FORBIDDEN, message)
        secret = secrets[ref.name]
        value = secret if isinstance(secret, PlanBlocker) else extract_value(secret, ref)
        if isinstance(value, str):
            values[ref.pointer] = value
        else:
            unread[ref.pointer] = value
    return SecretValues(values, unread)


def extract_value(secret: ObservedSecret | None, ref: ConfigSecretRef) -> str | PlanBlocker:
    """Return the value that `ref` names, or why it is unusable."""

    def block(reason: str, problem: str) -> PlanBlocker:
        return build_blocker(reason, f"{ref.pointer}: the stored secret {ref.name} {problem}")

    fix = f"store the value with `gitops-ctl secret {ref.key}`"
    if secret is None:
        return block(ConfigReason.SECRET_MISSING, f"does not exist; {fix}")
    if secret.type != CONFIG_SECRET_TYPE:
        return block(
            ConfigReason.SECRET_INVALID,
            f"has type {secret.type or 'Opaque'}; recreate it with type {CONFIG_SECRET_TYPE}",
        )
    try:
        # A value from a file usually ends in a line break, which is not part of a password.
        value = secret.data.get(ref.key, b"").decode().rstrip("\r\n")
    except UnicodeDecodeError:
        return block(ConfigReason.SECRET_INVALID, f"has a value under key {ref.key} that is not UTF-8")
    return value or block(ConfigReason.SECRET_MISSING, f"has no value under key {ref.key}; {fix}")


def list_secret_blockers(plan: ConfigPlan, dialect: Dialect, refs: Sequence[ConfigSecretRef]) -> Iterator[PlanBlocker]:
    """Yield a blocker for each secret of a plan that cannot be written.

    Either its value does not fit its encryption type, or the data says `(on device)` and the device has no value.
    """
    paths = {change.pointer: change.path for change in plan.changes if change.is_secret}
    sources = {ref.pointer: f" (the stored secret {ref.name}/{ref.key})" for ref in refs}
    for found in dialect.find_mistyped_secrets(plan.declared):
        # A community is sent with any change of the entry that it names.
        sent = next((change for change in plan.changes if f"{change.pointer}/".startswith(f"{found.pointer}/")), None)
        if sent is None:
            continue
        where = sent.path + sources.get(found.pointer, "")
        yield build_blocker(ConfigReason.SECRET_INVALID, f"{where}: {found.message}; {found.hint}")
    for pointer in plan.missing_secrets:
        message = f"the data says {KEPT_SECRET}, and the device has no value there; give it one with !env KEY"
        yield build_blocker(
            ConfigReason.SECRET_MISSING, f"{paths.get(pointer, pointer)}: {message}, or remove it from the data"
        )
