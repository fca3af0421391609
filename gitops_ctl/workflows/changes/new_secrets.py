"""Finds the secrets in free text that a commit would bring into Git."""

from collections.abc import Collection, Iterable, Iterator

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, load_changed_specs
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.yang.text_secrets import list_cli_secrets, list_text_secrets
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.nac.model import ResolvedProject, build_problem

_HINT = "write all of the value as `!env NAME`, and store it with `gitops-ctl secret NAME`"
_CLI_HINT = "a CLI block cannot refer to a Secret; set this in the data with `!env NAME`, or by hand on the device"


def list_new_secrets(store: ObjectStore, changed: ChangedSpecs) -> list[Diagnostic]:
    """Return an error for each such secret that no device had before the commit. None quotes the value."""
    found = [item for spec in changed.after for item in _list_secrets(spec)]
    new = {text for text, _ in found}
    if new:
        new -= _list_values(changed.before)
    if new and changed.parent:  # a device that joins a group gets what the others have
        new -= _list_values(load_changed_specs(store, "", changed.parent).after)

    return [problem for text, problem in found if text in new]


def list_secrets_in_files(project: ResolvedProject, files: Collection[str]) -> Iterator[Diagnostic]:
    """Yield an error for each secret in free text that a project has in one of `files`, which are not in Git yet."""
    for device in project.devices:
        for leaf in list_text_secrets(device.configuration):
            origin = device.find_origin(leaf.pointer)
            if origin.file in files:
                yield build_problem(f"{leaf.path} holds a secret", origin, code=ErrorCode.PLAIN_SECRET, hint=_HINT)


def _list_values(specs: Iterable[DeclaredSpec]) -> set[str]:
    return {text for spec in specs for text, _ in _list_secrets(spec)}


def _list_secrets(spec: DeclaredSpec) -> Iterator[tuple[str, Diagnostic]]:
    """Yield each text of a configuration that holds a secret, with the error for it."""

    def describe(place: str, hint: str) -> Diagnostic:
        return Diagnostic(ErrorCode.PLAIN_SECRET, f"on {spec.device}, {place} holds a secret", spec.file, hint=hint)

    for leaf in list_text_secrets(spec.configuration):
        yield str(leaf.value), describe(leaf.pointer, _HINT)
    for name, block in spec.cli.items():
        for number, line in list_cli_secrets(block):
            yield line, describe(f"line {number} of the CLI block {name}", _CLI_HINT)
