"""Write a Pod's Secret and ConfigMap volumes to a directory, and keep them current, as a kubelet does.

A volume is a directory of links into `..data`, which is itself a link to the current version. An update replaces that
one link, so a reader never sees files of two versions, and can detect a rotation without reading a value.
"""

import base64
import shutil
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_objects, get_str
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CONFIG_MAP, SECRET

_DATA: Final = "..data"


async def mount_volumes(client: KubeClient, pod: JsonObject, *, root: Path) -> None:
    """Write each volume of the Pod's first container to its mount path below `root`. A missing source is empty."""
    namespace = get_str(pod, "metadata", "namespace")
    volumes = {get_str(volume, "name"): volume for volume in get_objects(pod, "spec", "volumes")}
    for mount in get_objects(get_objects(pod, "spec", "containers")[0], "volumeMounts"):
        volume = volumes[get_str(mount, "name")]
        directory = root / get_str(mount, "mountPath").lstrip("/")
        if ".." in Path(get_str(mount, "mountPath")).parts:
            continue  # this mount path would lead out of `root`
        files: dict[str, bytes] = {}
        for source in get_objects(volume, "projected", "sources") or (volume,):
            files |= await _read_source(client, namespace, source)
        write_volume(directory, files)


async def _read_source(client: KubeClient, namespace: str, source: JsonObject) -> dict[str, bytes]:
    if reference := get_object(source, "secret"):
        name = get_str(reference, "secretName") or get_str(reference, "name")
        values = _decode(get_object(await client.find(SECRET.path(namespace, name)) or EMPTY, "data"))
    elif reference := get_object(source, "configMap"):
        obj = await client.find(CONFIG_MAP.path(namespace, get_str(reference, "name"))) or EMPTY
        texts = {key: str(text).encode() for key, text in get_object(obj, "data").items()}
        values = texts | _decode(get_object(obj, "binaryData"))
    else:
        return {}
    paths = {get_str(item, "path"): get_str(item, "key") for item in get_objects(reference, "items")}
    return {path: values[key] for path, key in paths.items() if key in values} if paths else values


def _decode(data: JsonObject) -> dict[str, bytes]:
    return {key: base64.b64decode(str(value)) for key, value in data.items()}


def write_volume(directory: Path, files: Mapping[str, bytes]) -> None:
    """Atomically replace the files in a volume's directory, as a kubelet does, unless it already has exactly these."""
    data = directory / _DATA
    previous = directory / data.readlink() if data.is_symlink() else None
    if previous is not None and _read_files(previous) == files:
        return
    directory.mkdir(parents=True, exist_ok=True, mode=0o700)
    version = Path(tempfile.mkdtemp(prefix="..", dir=directory))
    pending = directory / f"{_DATA}_tmp"
    try:
        for path, content in files.items():
            write_private(version / path, content)
        pending.unlink(missing_ok=True)
        pending.symlink_to(version.name)
        pending.replace(data)
    except OSError:
        shutil.rmtree(version)
        raise
    visible = {path.partition("/")[0] for path in files}
    existing = {entry.name for entry in directory.iterdir() if not entry.name.startswith("..")}
    for name in visible - existing:
        (directory / name).symlink_to(f"{_DATA}/{name}")
    for name in existing - visible:
        (directory / name).unlink()
    if previous is not None:
        shutil.rmtree(previous)


def _read_files(version: Path) -> dict[str, bytes]:
    return {str(path.relative_to(version)): path.read_bytes() for path in version.rglob("*") if path.is_file()}
