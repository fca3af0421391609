"""The file of `doctor --bundle`: what a maintainer needs to see of an installation, without its names and secrets."""

import asyncio
import os
import platform
import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import cache, partial
from pathlib import Path
from typing import Final, Protocol

from gitops_ctl import __version__
from gitops_ctl.api.names import OUR_GROUPS
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.errors import GitopsError, describe_os_error
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.devices.config.objects import view_config
from gitops_ctl.devices.recording.anonymizer import Anonymizer, anonymize
from gitops_ctl.devices.recording.file import describe_report, write_report
from gitops_ctl.devices.recording.text import TextKind
from gitops_ctl.kube import resources
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.network_controllers.names import WORKER_SELECTOR
from gitops_ctl.workflows.bootstrap.manifests import load_product_objects
from gitops_ctl.workflows.doctor.check import CheckedInstallation, find_manager
from gitops_ctl.workflows.doctor.devices import DEVICE_WORKERS
from gitops_ctl.workflows.status.events import list_newest_events

MAX_OBJECTS_PER_KIND: Final = 200
MAX_EVENTS: Final = 500
MAX_LOG_LINES: Final = 300
MAX_PODS: Final = 20
MAX_TRANSCRIPTS: Final = 10
_TRANSCRIPT_WAIT_S: Final = 30
_TRANSCRIPT_PART: Final = re.compile(r"(?P<xml>(?:^  .*\n?)+)|^.+", re.MULTILINE)
_MAX_LOG_BYTES: Final = 512 * 1024
_PACKED_FIELDS: Final = ("ownership", "attempt", "journal", "checkpoint", "earlierHistory")
_NAMING_KEY: Final = re.compile(r"(?i)(?:name|description|remark|address|host|url|location|contact|banner)$")


class TranscriptFetcher(Protocol):
    """Asks the network worker for the transcript of a device's last failed write. It returns "" if there is none."""

    async def __call__(self, client: KubeClient, namespace: str, device: str, *, limit_s: float) -> str: ...


@dataclass(slots=True)
class SupportBundle:
    """Collects the data of `doctor --bundle` for a bug report. It stays unmodified until `write` anonymizes it.

    Attributes:
        gaps: what could not be collected.
    """

    versions: dict[str, str] = field(default_factory=dict)
    objects: list[JsonObject] = field(default_factory=list)
    events: list[JsonObject] = field(default_factory=list)
    logs: dict[str, list[str]] = field(default_factory=dict)
    transcripts: dict[str, str] = field(default_factory=dict)
    gaps: list[str] = field(default_factory=list)

    @contextmanager
    def _note_failure(self, what: str) -> Iterator[None]:
        try:
            yield
        except GitopsError as error:
            self.gaps.append(f"{what}: {error.message}")
        except OSError as error:
            self.gaps.append(f"{what}: {describe_os_error(error)}")

    async def read_cluster(self, client: KubeClient, namespace: str, fetch_transcript: TranscriptFetcher) -> None:
        """Collect the statuses of gitops-ctl's objects, the Events, transcripts of failed writes, and Pod logs.

        No Secret is read. What cannot be read is noted in `gaps`. An empty `namespace` means all.
        """
        installation = CheckedInstallation(client, namespace, "", None)
        with self._note_failure("the version of Kubernetes"):
            self.versions["kubernetes"] = get_str(await client.get("/version"), "gitVersion")
        for kind in _list_our_kinds():
            with self._note_failure(f"the status of each {kind.gvk.kind}"):
                found = sorted(await installation.list_objects(kind), key=_is_ready)
                self.objects += found[:MAX_OBJECTS_PER_KIND]
                if (left := len(found) - MAX_OBJECTS_PER_KIND) > 0:
                    self.gaps.append(f"the status of {left} more of the kind {kind.gvk.kind}")
        with self._note_failure("the Events"):
            self.events = await list_newest_events(client, namespace=namespace, limit=MAX_EVENTS)
        await self._read_transcripts(client, fetch_transcript)
        with self._note_failure("the logs of Pods"):
            if manager := await find_manager(client):  # the Pods of a local system only stand for its processes
                if containers := get_objects(manager, "spec", "template", "spec", "containers"):
                    self.versions["manager"] = get_str(containers[0], "image").partition("@")[0].rpartition(":")[2]
                await self._read_pod_logs(installation, manager)

    async def _read_transcripts(self, client: KubeClient, fetch_transcript: TranscriptFetcher) -> None:
        """Fetch the transcripts of the first devices whose recent writes include one that did not succeed."""

        async def read(namespace: str, device: str) -> None:
            with self._note_failure(f"the transcript of {namespace}/{device}"):
                if text := await fetch_transcript(client, namespace, device, limit_s=_TRANSCRIPT_WAIT_S):
                    self.transcripts[f"{namespace}/{device}"] = text

        configs = (view_config(obj) for obj in self.objects if get_str(obj, "kind") in resources.DEVICE_CONFIGS)
        failed = [
            (config.metadata.namespace, config.spec.device_ref.name)
            for config in configs
            if any(write.result != "Applied" for write in config.status.history)
        ]
        if len(failed) > MAX_TRANSCRIPTS:
            self.gaps.append(f"the transcripts of {len(failed) - MAX_TRANSCRIPTS} more devices")
        await asyncio.gather(*(read(*device) for device in failed[:MAX_TRANSCRIPTS]))

    async def _read_pod_logs(self, installation: CheckedInstallation, manager: JsonObject) -> None:
        client = installation.client
        pods = list[JsonObject]()
        workers = [
            await installation.list_objects(resources.DEPLOYMENT, labels=item)
            for item in (DEVICE_WORKERS, WORKER_SELECTOR)
        ]
        for deployment in (manager, *workers[0], *workers[1]):
            labels = get_object(deployment, "spec", "selector", "matchLabels")
            selector = ",".join(f"{key}={value}" for key, value in labels.items())
            path = resources.POD.path(get_str(deployment, "metadata", "namespace"))
            pods += (await client.list_all(path, label_selector=selector)).items
        if len(pods) > MAX_PODS:
            self.gaps.append(f"the logs of {len(pods) - MAX_PODS} more Pods; choose a namespace with -n")
        for pod in pods[:MAX_PODS]:
            namespace = get_str(pod, "metadata", "namespace")
            name = get_str(pod, "metadata", "name")
            container = get_str(next(iter(get_objects(pod, "spec", "containers")), EMPTY), "name")
            with self._note_failure(f"the log of {namespace}/{name}"):
                query = f"container={container}&tailLines={MAX_LOG_LINES}"
                text = await client.get_text(f"{resources.POD.path(namespace, name)}/log", query=query)
                self.logs[f"{namespace}/{name}"] = text.splitlines()

    def read_local_logs(self, directory: Path) -> None:
        """Collect the last lines of each `.log` file in a local system's log directory, except `audit.log`."""
        with self._note_failure("the logs of the system"):
            for path in sorted(directory.iterdir()):
                if path.suffix == ".log" and path.name != "audit.log":
                    with path.open("rb") as stream:
                        start = stream.seek(max(0, stream.seek(0, os.SEEK_END) - _MAX_LOG_BYTES))
                        lines = stream.read().decode(errors="replace").splitlines()[bool(start) :]
                    self.logs[path.stem] = lines[-MAX_LOG_LINES:]

    def write(self, path: Path, checks: JsonValue) -> list[str]:
        """Write the anonymized bundle, with the results `checks`, and return lines that tell the user what it holds.

        Raises Refused.
        """
        content, counts = anonymize(partial(self._build_content, checks))
        held = (
            f"the versions, the checks, {len(self.objects)} statuses, {len(self.events)} Events, "
            f"{len(self.transcripts)} transcripts and the end of {len(self.logs)} logs"
        )
        return describe_report(path, write_report(path, content), held, counts, self.gaps)

    def _build_content(self, checks: JsonValue, anonymizer: Anonymizer) -> tuple[JsonObject, dict[str, int]]:
        texts = anonymizer.texts
        replace_messages = partial(anonymizer.replace_json, default=TextKind.MESSAGE)
        if texts.is_learning:  # the file has no spec, but messages quote from it
            for obj in self.objects:
                for key, value in _list_texts(obj.get("spec")):
                    texts.replace(value, TextKind.NAME if _NAMING_KEY.search(key) else TextKind.MESSAGE)
        versions = {"gitops-ctl": __version__, "python": platform.python_version(), "system": platform.system()}
        statuses = list(map(_summarize, self.objects))
        content: JsonObject = {
            "format": "gitops-ctl bundle",
            "version": 1,
            "versions": versions
            | {name: texts.replace(text, TextKind.KEYWORD) for name, text in self.versions.items()},
            "gaps": replace_messages(self.gaps),
            "checks": replace_messages(checks),
            "statuses": anonymizer.replace_json(statuses, harmless=_list_enumerations(), fields=_list_field_names()),
            "events": replace_messages(self.events),
            "transcripts": [
                {"of": texts.replace(name, TextKind.MESSAGE), "lines": list(_replace_transcript(text, anonymizer))}
                for name, text in sorted(self.transcripts.items())
            ],
            "logs": [
                {"of": texts.replace(name, TextKind.MESSAGE), "lines": replace_messages(lines)}
                for name, lines in self.logs.items()
            ],
        }
        return content, texts.pseudonyms.count_replaced()


def _replace_transcript(text: str, anonymizer: Anonymizer) -> Iterator[str]:
    """Yield the lines of a transcript, anonymized. Parts that are indented by two blanks are treated as XML."""
    for part in _TRANSCRIPT_PART.finditer(text):
        if part["xml"]:
            yield from (f"  {line}" for line in anonymizer.replace_xml(re.sub("(?m)^  ", "", part[0]).strip()))
        else:
            yield anonymizer.texts.replace(part[0], TextKind.MESSAGE)


def _list_our_kinds() -> list[resources.Resource]:
    kinds = (item for item in vars(resources).values() if isinstance(item, resources.Resource))
    return [kind for kind in kinds if kind.gvk.group in OUR_GROUPS and kind != resources.INVENTORY]


def _is_ready(obj: JsonObject) -> bool:
    return get_str(get_condition(get_object(obj, "status"), "Ready") or EMPTY, "status") == "True"


def _summarize(obj: JsonObject) -> JsonObject:
    """Return an object's kind, name and status for the bundle, with only the length of packed records and outputs.

    Nobody can read those once they are anonymized. Each line of a command's output would also count as a name, and so
    be replaced in every message of the file.
    """
    metadata = get_object(obj, "metadata")
    kept = {key: metadata[key] for key in ("namespace", "name", "generation", "deletionTimestamp") if key in metadata}
    status = dict(get_object(obj, "status"))
    status |= {key: {"length": len(text)} for key in _PACKED_FIELDS if isinstance(text := status.get(key), str)}
    if outputs := get_objects(status, "outputs"):
        status["outputs"] = [{**item, "output": {"length": len(get_str(item, "output"))}} for item in outputs]
    if families := get_objects(status, "families"):  # their names are keys of the data, such as `vlan`, and no user's
        status["families"] = {
            get_str(item, "name"): {key: item[key] for key in item if key != "name"} for item in families
        }
    return {"kind": get_str(obj, "kind"), **kept, "status": status}


def _list_texts(value: JsonValue, key: str = "") -> Iterator[tuple[str, str]]:
    """Yield (key, string) for each string in a JSON value, recursively. The key is the nearest one above it."""
    if isinstance(value, Mapping):
        for name, item in value.items():
            yield from _list_texts(item, name)
    elif isinstance(value, (list, tuple)):
        for item in value:
            yield from _list_texts(item, key)
    elif isinstance(value, str):
        yield key, value


@cache
def _list_enumerations() -> frozenset[str]:
    """Return the values that our CRDs enumerate."""
    return frozenset(value for key, value in _list_texts(list(load_product_objects())) if key == "enum")


@cache
def _list_field_names() -> frozenset[str]:
    """Return the names of the fields that our CRDs define."""

    def walk(value: JsonValue, key: str = "") -> Iterator[str]:
        if isinstance(value, Mapping):
            if key == "properties":
                yield from value
            for name, item in value.items():
                yield from walk(item, name)
        elif isinstance(value, (list, tuple)):
            for item in value:
                yield from walk(item)

    return frozenset(walk(list(load_product_objects())))
