"""Says where the files of an application are, in its container and on flash, and which a device can take. No I/O.

IOx mounts nothing on request. `app-hosting data ... copy` puts a file from flash into one directory of the container.
"""

import posixpath
import re
from collections.abc import Iterator, Mapping
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_int, get_objects, get_str
from gitops_ctl.core.name_formats import is_subdomain
from gitops_ctl.devices.apps.inputs import find_reference, iter_mounts

APP_DATA: Final = "/iox_data/appdata"
_MAX_FILES: Final = 32
_DEFAULT_MODE: Final = 0o644
# The path becomes part of an exec command.
_PATH: Final = re.compile(rf"{APP_DATA}(?:/\.?\w[\w.-]*)*", re.ASCII)
_MAX_PATH_LENGTH: Final = 128
_PATH_RULE: Final = f"may have {_MAX_PATH_LENGTH} letters, digits and _.-/, and must be below {APP_DATA}"


def get_package_path(app: str) -> str:
    """Return the path on flash for an application's package, if the worker downloads it from a URL."""
    return f"flash:{app}.tar"


def get_staging_path(app: str) -> str:
    """Return the temporary path on flash through which each file is copied into an application."""
    return f"flash:{app}.data"


def list_unsupported_volumes(pod: JsonObject) -> Iterator[tuple[str, str]]:
    """Yield the JSON pointer and a description of each volume and mount that a device cannot have."""
    for index, volume in enumerate(get_objects(pod, "spec", "volumes")):
        name = get_str(volume, "name")
        pointer = f"/spec/volumes/{index}"
        if reference := find_reference(volume):
            modes = (get_int(item, "mode") for item in get_objects(reference.fields, "items"))
            if {get_int(reference.fields, "defaultMode"), *modes} - {0, _DEFAULT_MODE}:
                yield pointer, f"a file mode in volume {name} (IOx sets the mode)"
        # Admission adds the volume with the ServiceAccount's token to every Pod. The application does not get it.
        elif not name.startswith("kube-api-access-"):
            yield pointer, f"volume {name} (it only copies the files of a secret or configMap volume)"
    for index, mount, _ in iter_mounts(pod):
        pointer = f"/spec/containers/0/volumeMounts/{index}"
        path = get_str(mount, "mountPath")
        if not _PATH.fullmatch(posixpath.normpath(path)):
            yield f"{pointer}/mountPath", f"the mountPath {path} (IOx copies files only to {APP_DATA} and below)"
        if mount.get("subPathExpr"):
            yield f"{pointer}/subPathExpr", "subPathExpr (use subPath)"


def check_volume_names(pod: JsonObject) -> Iterator[tuple[str, str]]:
    """Yield a JSON pointer and a message for each volume of a Pod whose Secret or ConfigMap has an invalid name.

    The API server allows any name there, also one with `../`.
    """
    for index, volume in enumerate(get_objects(pod, "spec", "volumes")):
        if (reference := find_reference(volume)) and not is_subdomain(reference.source.name):
            yield (
                f"/spec/volumes/{index}",
                f"volume {get_str(volume, 'name')} needs the name of a {reference.source.kind}",
            )


def check_files(files: Mapping[str, bytes]) -> str:
    """Return why these files cannot be copied into an application, or "": too many, or a path is not allowed."""
    if len(files) > _MAX_FILES:
        return f"the volumes have {len(files)} files, and the limit is {_MAX_FILES}: select some with items"
    for path in files:
        if path == APP_DATA or len(path) > _MAX_PATH_LENGTH or not _PATH.fullmatch(path):
            return f"the path of the file {path} {_PATH_RULE}"
    return ""
