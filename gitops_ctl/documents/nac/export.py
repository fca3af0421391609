"""Builds the configuration object of each device, and compares it with the files of an earlier run. Writes nothing itself."""

import posixpath
import shlex
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache
from typing import Any, Final, TypeAlias

from gitops_ctl.api.cisco.iosxe_config import MAX_CLI_BLOCK_LENGTH
from gitops_ctl.api.cisco.iosxe_config_status import MAX_CLI_BLOCKS, MAX_SECRET_REFS
from gitops_ctl.api.names import ANNOTATION_NAC_SOURCE, CONFIG_API_VERSION
from gitops_ctl.core.canonical import canonical_json, digest, digest_bytes, is_same_json
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.core.repository.tree_entries import compute_blob_id
from gitops_ctl.core.system.forks import count_processes, map_slices
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.files.nac_data import KIND_BY_PRODUCT
from gitops_ctl.documents.loader import Document, Loaded, LoadLimits, load
from gitops_ctl.documents.nac.conflicts import check_conflict, has_conflict, take_side
from gitops_ctl.documents.nac.files import ProjectFiles
from gitops_ctl.documents.nac.model import NacError, Origin, ResolvedDevice, ResolvedProject, build_problem
from gitops_ctl.documents.nac.spacing import format_spaced, is_spaced
from gitops_ctl.documents.nac.writer import format_yaml

SOURCE_ANNOTATION: Final = ANNOTATION_NAC_SOURCE

DEFAULT_SECRET_NAME: Final = "nac-secrets"  # noqa: S105
MAX_OBJECT_BYTES: Final = 1280 * 1024
"""etcd stores at most 1.5 MiB per object, and the status needs room too."""

_DEVICE_KINDS: Final = tuple(KIND_BY_PRODUCT.values())
_DEVICES_PER_PROCESS: Final = 100
_BYTES_PER_PROCESS: Final = 256 * 1024
HOOK_COMMAND: Final = "gitops-ctl nac resolve --staged"
"""Brings the resolved files of a commit up to date, as its pre-commit hook."""
_HEADER: Final = "# Written by `gitops-ctl nac resolve`. Change the raw data instead of source, secretRefs or cli.\n"
_GENERATED_FIELDS: Final = (
    "deviceRef",
    "driftPolicy",
    "checks",
    "modelSource",
    "yangProfile",
    "source",
    "secretRefs",
    "cli",
)
_LEADING_KEYS: Final = {key: rank for rank, key in enumerate(("type", "id", "sequence", "seq", "name", "ip"))}

_DeviceFile: TypeAlias = tuple[str, JsonObject, bytes | Diagnostic | None]
"""The path, the object if it can be built, and the new content: a problem instead, or None if the file is up to date."""


@dataclass(frozen=True, slots=True)
class ExportOptions:
    """Settings of the generated objects. An empty setting keeps the value in the existing file.

    Attributes:
        enforces: given an object's name and the drift policy that it would have, returns True to make that `revert`.
        first_check_mode: the `check_mode` of a new file, if the other files have none in common.
        outages: the value of `checks.outages`.
        group: the `checks.group` to set in the devices that it lists. Any other file loses its group when its content
            changes.
        reformat: give existing files the layout of new ones.
        record: given the existing object and the new one, returns that with what it must remember of the change.
    """

    namespace: str = ""
    drift_policy: str = ""
    secret_name: str = ""
    check_mode: str = ""
    first_check_mode: str = ""
    outages: str = ""
    group: JsonObject = field(default_factory=dict)
    enforces: Callable[[str, str], bool] = lambda _name, _policy: False
    reformat: bool = False
    record: Callable[[JsonObject, JsonObject], JsonObject] = lambda _existing, document: document


@dataclass(slots=True)
class ExportPlan:
    """The file changes that bring a directory up to date. If there are problems, nothing may be written.

    Attributes:
        documents: the path and the object of each device's file, by the device's name in the data.
        parsed: the present content of each device's file, by path, so that a preview need not parse it again.
    """

    created: dict[str, bytes] = field(default_factory=dict)
    changed: dict[str, bytes] = field(default_factory=dict)
    removed: list[str] = field(default_factory=list)
    unchanged: list[str] = field(default_factory=list)
    problems: list[Diagnostic] = field(default_factory=list)
    documents: dict[str, tuple[str, JsonObject]] = field(default_factory=dict)
    parsed: dict[str, Loaded] = field(default_factory=dict, compare=False, repr=False)


def find_source(file: str, obj: JsonObject, *, kinds: Collection[str] = _DEVICE_KINDS) -> str | None:
    """Return the Network as Code project from which the object in `file` was generated, relative to the checkout.

    Return None if the object has no source annotation, or is not of one of `kinds`.
    """
    source = get_str(obj, "metadata", "annotations", SOURCE_ANNOTATION)
    if not source or get_str(obj, "kind") not in kinds:
        return None
    path = posixpath.normpath(posixpath.join(posixpath.dirname(file), source))
    return "" if path == "." else path


def report_lost_source(files: ProjectFiles, file: str, root: str) -> Diagnostic | None:
    """Return an error for a generated `file` if its source project `root` is not in the checkout, else None."""
    is_outside = f"{root}/".startswith("../") or root.startswith("/")
    if not is_outside and (files.is_directory(root) or files.is_file(root)):
        return None
    message = f"the file was resolved from {root}, which is not in the repository"
    hint = (
        f"resolve the data again from its new location, delete the file, or remove the annotation {SOURCE_ANNOTATION}"
    )
    return Diagnostic(ErrorCode.NAC_RESOLVED_STALE, message, file, hint=hint)


def sort_keys(value: Any) -> Any:
    """Return a copy with the keys of all mappings sorted: identifying ones such as `id` first, the rest by name.

    The order in the raw data then does not matter.
    """
    if type(value) is dict:
        return {key: sort_keys(value[key]) for key in _order_keys(*value)}
    return [sort_keys(item) for item in value] if type(value) is list else value


@lru_cache(maxsize=1024)
def _order_keys(*keys: str) -> list[str]:
    return sorted(keys, key=lambda key: (_LEADING_KEYS.get(key, len(_LEADING_KEYS)), key))


def build_document(
    device: ResolvedDevice, *, source: str, options: ExportOptions, existing: JsonObject
) -> dict[str, Any]:
    """Build the Kubernetes object, such as an IOSXEConfig, that holds a device's resolved configuration.

    `source` is the path to the project. The metadata and the fields that are not generated are kept from `existing`.
    Raises NacError if the object is too large.
    """
    secret_name = options.secret_name or _find_secret_name(existing) or DEFAULT_SECRET_NAME
    content: dict[str, Any] = {"source": {"inline": sort_keys(device.configuration)}}
    if device.secrets:
        content["secretRefs"] = [
            {"pointer": secret.pointer, "name": secret_name, "key": secret.key} for secret in device.secrets
        ]
    if device.cli:
        content["cli"] = [{"name": block.name, "content": block.content} for block in device.cli]
    encoded = canonical_json(content)
    _check_limits(device, len(encoded))
    metadata = build_metadata(device.object_name, namespace=options.namespace, source=source, existing=existing)
    policy = options.drift_policy or get_str(existing, "spec", "driftPolicy", default="report")
    content_digest = digest_bytes(encoded)
    checks = _build_checks(device.object_name, content_digest, existing, options)
    # Releases up to 0.2.0 wrote a digest, in which any two changes conflict. It goes with the next change of the
    # content: its removal alone would change the spec, which starts a rollout and voids consents.
    keeps_digest = get_str(existing, "spec", "modelSource", "digest") == content_digest
    spec = {
        "deviceRef": {"name": device.object_name},
        "driftPolicy": "revert" if options.enforces(device.object_name, policy) else policy,
        **{key: value for key, value in get_object(existing, "spec").items() if key not in _GENERATED_FIELDS},
        **({"checks": checks} if checks else {}),
        # No release number and no digest of other inputs: a changed spec starts a rollout on this device.
        "modelSource": {
            "format": f"netascode-{device.product}",
            "modelVersion": device.model_version,
            "resolved": True,
            "exporter": "gitops-ctl",
            **({"digest": content_digest} if keeps_digest else {}),
        },
        **({"yangProfile": device.declared_profile} if device.yang_profile else {}),
        **content,
    }
    if reference := get_object(existing, "spec", "deviceRef"):  # a CiscoDevice may have had its name before
        spec["deviceRef"] = dict(reference)
    return {"apiVersion": CONFIG_API_VERSION, "kind": device.kind, "metadata": metadata, "spec": spec}


def _build_checks(name: str, content_digest: str, existing: JsonObject, options: ExportOptions) -> JsonObject:
    settings = {"mode": options.check_mode, "outages": options.outages}
    checks = {**get_object(existing, "spec", "checks"), **{key: value for key, value in settings.items() if value}}
    if name in get_list(options.group, "members"):
        checks["group"] = options.group
    # A file with a merge conflict is read without its source. It keeps the group, as the other members do.
    elif "group" in checks and get_object(existing, "spec", "source") and content_digest != digest_content(existing):
        del checks["group"]
    return checks


def build_group(devices: Iterable[ResolvedDevice]) -> JsonObject:
    """Build the `checks.group` of devices that are changed together.

    Its name is a digest of all their configurations, so a fix for one member is a new change for each.
    """
    data = {device.object_name: device.configuration for device in devices}
    return {"name": digest(data)[-12:], "members": [*sorted(data)]}


def digest_content(obj: JsonObject) -> str:
    """Return the digest of `source`, `secretRefs` and `cli` of a generated object."""
    spec = get_object(obj, "spec")
    content = {key: spec[key] for key in ("source", "secretRefs", "cli") if key in spec}
    return digest_bytes(canonical_json(content))


def build_metadata(name: str, *, namespace: str, source: str, existing: JsonObject) -> dict[str, Any]:
    """Build the metadata of a generated object: that of `existing`, with the name and the `source` annotation set.

    An empty `namespace` keeps the existing one.
    """
    metadata: dict[str, Any] = {"name": name}
    if namespace := namespace or get_str(existing, "metadata", "namespace"):
        metadata["namespace"] = namespace
    metadata |= {key: value for key, value in get_object(existing, "metadata").items() if key not in metadata}
    metadata["annotations"] = {**get_object(existing, "metadata", "annotations"), SOURCE_ANNOTATION: source}
    return metadata


def _find_secret_name(obj: JsonObject) -> str:
    return next((get_str(reference, "name") for reference in get_objects(obj, "spec", "secretRefs")), "")


def _check_limits(device: ResolvedDevice, size: int) -> None:
    measures = [
        ("bytes of JSON", size, MAX_OBJECT_BYTES, device.origin),
        ("secret references", len(device.secrets), MAX_SECRET_REFS, device.origin),
        ("CLI blocks", len(device.cli), MAX_CLI_BLOCKS, device.origin),
        *(
            ("characters in a CLI block", len(block.content), MAX_CLI_BLOCK_LENGTH, block.origin)
            for block in device.cli
        ),
    ]
    for unit, count, limit, origin in measures:
        if count > limit:
            message = f"device {device.name} has {count:,} {unit}; an {device.kind} holds at most {limit:,}"
            raise NacError(message, origin, code=ErrorCode.NAC_LIMIT)


def _format_document(document: JsonObject, device: ResolvedDevice, *, has_spacing: bool) -> bytes:
    limit = LoadLimits().document_bytes
    if has_spacing and len(spaced := (_HEADER + format_spaced(document)).encode()) <= limit:
        return spaced

    data = (_HEADER + format_yaml(document)).encode()
    if len(data) > limit:
        message = f"the file of device {device.name} has {len(data):,} bytes; a document has at most {limit:,}"
        raise NacError(message, device.origin, code=ErrorCode.NAC_LIMIT)
    return data


def read_resolved_files(
    files: ProjectFiles,
    directory: str,
    problems: list[Diagnostic],
    *,
    kinds: Collection[str] = _DEVICE_KINDS,
    documents: Iterable[Document] = (),
) -> Iterator[tuple[str, JsonObject, Loaded]]:
    """Yield each file in `directory` that `nac resolve` generated, of one of `kinds`: its path, object and parsed form.

    A file with errors is skipped, and they are appended to `problems`. An unreadable file raises NacError. A file
    with a merge conflict is read with `take_side`. A file that is nothing but one of `documents` is not parsed again.
    """
    contents = []
    unreadable = None
    try:
        if files.is_directory(directory):
            for path in sorted(files.list_directory(directory)):
                is_yaml = path.endswith((".yaml", ".yml")) and not posixpath.basename(path).startswith(".")
                if is_yaml and files.is_file(path) and SOURCE_ANNOTATION.encode() in (data := files.read_file(path)):
                    contents.append((path, data))
    except NacError as error:
        unreadable = error

    parsed = {(item.file, item.text): Loaded((item,), ()) for item in documents if not item.base}
    others = [file for file in contents if file not in parsed]
    processes = count_processes(sum(len(data) for _, data in others) // _BYTES_PER_PROCESS)
    parsed.update(zip(others, map_slices(_parse_files, others, processes=processes), strict=True))
    for path, data in contents:
        loaded = parsed[path, data]
        errors = check_conflict(data, file=path) or [problem for problem in loaded.problems if problem.is_error]
        objects = [item.tree for item in loaded.documents if find_source(path, item.tree, kinds=kinds) is not None]
        if objects and len(loaded.documents) > 1:
            errors.append(build_problem("a resolved file holds one document", Origin(path), hint="move the others"))

        problems += errors
        if objects and not errors:
            yield path, objects[0], loaded
    if unreadable:
        raise unreadable


@pause_gc()
def _parse_files(contents: Sequence[tuple[str, bytes]]) -> list[Loaded]:
    texts = ((path, take_side(data)) for path, data in contents)
    return [load(text, file=path, blob=compute_blob_id(text)) for path, text in texts]


def _find_shared_value(values: Iterable[str]) -> str:
    distinct = set(values) - {""}
    return distinct.pop() if len(distinct) == 1 else ""


def is_same_source(first: str, second: str) -> bool:
    """Return True if two paths name one project, which may be named by its root or by its `data` directory."""
    return _strip_data(first) == _strip_data(second)


def _strip_data(source: str) -> str:
    path = posixpath.normpath(source)
    return posixpath.normpath(f"{path}/..") if posixpath.basename(path) == "data" else path


@pause_gc()
def plan_export(  # noqa: PLR0913 - the options are independent
    project: ResolvedProject,
    files: ProjectFiles,
    directory: str,
    *,
    source: str,
    options: ExportOptions = ExportOptions(),
    has_moved: Callable[[str], bool] = lambda _: False,
    documents: Iterable[Document] = (),
) -> ExportPlan:
    """Plan which device files in `directory` to create, change and remove, to match a project resolved without errors.

    Nothing is written. `source` is the path from that directory to the project. `has_moved` tells whether another such
    path no longer exists, in which case this project takes over the files of its devices. `documents` only save work.
    """
    plan = ExportPlan()
    desired = {device.object_name for device in project.devices}
    own: dict[str, tuple[str, JsonObject]] = {}
    try:
        for path, obj, loaded in read_resolved_files(files, directory, plan.problems, documents=documents):
            plan.parsed[path] = loaded
            name = get_str(obj, "metadata", "name")
            other = get_str(obj, "metadata", "annotations", SOURCE_ANNOTATION)
            is_own = is_same_source(other, source) or (name in desired and has_moved(other))
            if is_own and own.setdefault(name, (path, obj))[0] != path:
                plan.problems.append(build_problem(f"{own[name][0]} holds {name} too", Origin(path), hint="delete one"))
    except NacError as error:
        plan.problems.append(error.problem)
    if not plan.problems:
        plan.removed = [path for name, (path, _) in own.items() if name not in desired]
        _plan_devices(plan, project, _Target(files, directory, source, own), options)
    return plan


@dataclass(frozen=True, slots=True)
class _Target:
    """A directory of resolved files. `own` has the path and content of this project's files there, by object name."""

    files: ProjectFiles
    directory: str
    source: str
    own: Mapping[str, tuple[str, JsonObject]]


def _plan_devices(plan: ExportPlan, project: ResolvedProject, target: _Target, options: ExportOptions) -> None:
    # A new device joins the namespace, the Secret and the checks of the others, so that no option has to be repeated.
    namespace = _find_shared_value(get_str(obj, "metadata", "namespace") for _, obj in target.own.values())
    secret_name = _find_shared_value(_find_secret_name(obj) for _, obj in target.own.values())
    # One exception must not switch the check or the guard of new devices off.
    modes = {get_str(obj, "spec", "checks", "mode") for _, obj in target.own.values()}
    check_mode = modes.pop() if len(modes) == 1 else ""
    is_unguarded = {get_str(obj, "spec", "checks", "outages") for _, obj in target.own.values()} == {"report"}
    outages = "report" if is_unguarded else ""
    shared = ExportOptions(
        namespace, secret_name=secret_name, check_mode=check_mode or options.first_check_mode, outages=outages
    )

    def build_files(devices: Sequence[ResolvedDevice]) -> list[_DeviceFile]:
        return [_build_file(device, target, options, shared) for device in devices]

    processes = count_processes(len(project.devices) // _DEVICES_PER_PROCESS)
    built = map_slices(build_files, project.devices, processes=processes)
    for device, (path, document, content) in zip(project.devices, built, strict=True):
        is_new = device.object_name not in target.own
        if document:
            plan.documents[device.name] = (path, document)
        if (
            document
            and is_new
            and (path in plan.created or target.files.is_file(path) or target.files.is_directory(path))
        ):
            message = f"device {device.name} needs this file, which was not resolved from this project"
            plan.problems.append(build_problem(message, Origin(path), hint="move it, or write to another directory"))
        elif isinstance(content, Diagnostic):
            plan.problems.append(content)
        elif content is None:
            plan.unchanged.append(path)
        else:
            (plan.created if is_new else plan.changed)[path] = content


def _build_file(device: ResolvedDevice, target: _Target, options: ExportOptions, shared: ExportOptions) -> _DeviceFile:
    new_path = posixpath.join(target.directory, f"{device.object_name[:240]}.yaml")
    path, existing = target.own.get(device.object_name, (new_path, {}))
    settings = replace(
        options,
        namespace=options.namespace or ("" if existing else shared.namespace),
        secret_name=options.secret_name or _find_secret_name(existing) or shared.secret_name,
        check_mode=options.check_mode or ("" if existing else shared.check_mode),
        outages=options.outages or ("" if existing else shared.outages),
    )
    document: JsonObject = {}
    try:
        document = build_document(device, source=target.source, options=settings, existing=existing)
        document = options.record(existing, document)
        if not existing:
            return path, document, _format_document(document, device, has_spacing=True)

        data = target.files.read_file(path)
        is_same = not has_conflict(data) and is_same_json(existing, document)
        if is_same and not options.reformat:
            return path, document, None
        # A file keeps its layout, since a new one would conflict with every open branch that changes the file.
        content = _format_document(document, device, has_spacing=options.reformat or is_spaced(data))
        return path, document, None if content == data else content
    except NacError as error:
        return path, document, error.problem


def format_resolve_command(root: str, directory: str) -> str:
    """Return the `gitops-ctl nac resolve` command line that writes the project `root` to `directory`.

    Both paths are relative to the top of the checkout.
    """
    names = [shlex.quote(f"./{path}" if path.startswith("-") else path or ".") for path in (root, directory)]
    return f"gitops-ctl nac resolve {names[0]} --write {names[1]}"


def find_stale_files(
    project: ResolvedProject, files: ProjectFiles, directory: str, documents: Iterable[Document] = ()
) -> list[Diagnostic]:
    """Report each file in `directory` that `nac resolve` would write or remove. All paths are in one checkout."""
    source = posixpath.relpath(f"/{project.root}", f"/{directory}")
    plan = plan_export(project, files, directory, source=source, documents=documents)
    hint = f"run `{format_resolve_command(project.root, directory)}` and commit the result"
    findings = (
        (plan.created, "the raw data has this device, but its resolved file is missing"),
        (plan.changed, "the file differs from what the raw data resolves to"),
        (plan.removed, "the raw data no longer manages this device"),
    )
    return plan.problems + [
        build_problem(message, Origin(path), code=ErrorCode.NAC_RESOLVED_STALE, hint=hint)
        for paths, message in findings
        for path in paths
    ]
