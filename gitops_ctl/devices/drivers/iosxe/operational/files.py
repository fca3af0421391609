"""Parses what an IOS-XE device reports about the files on its flash, and builds the filters for that. No I/O.

Listing a partition makes a Catalyst 9300 log about a hundred SELinux denials. Reading one entry by its key logs none
(https://github.com/bforejt/nautobot-upgrades/blob/main/docs/internals.md).
"""

import posixpath
from collections.abc import Collection, Iterator
from dataclasses import replace
from typing import Final

from lxml import etree

from gitops_ctl.devices.access.operational.leaves import XmlTrees, get_leaf, iter_entries, walk_entries
from gitops_ctl.devices.access.operational.model import DeviceReading, FlashFile, SoftwareFile
from gitops_ctl.devices.drivers.iosxe.operational.parser import MODELS, LeafReader, describe_location
from gitops_ctl.devices.model.versions import is_smu

_SOFTWARE: Final = f"{MODELS}platform-software-oper"
_LOCATION_KEYS: Final = ("fru", "slot", "bay", "chassis")
_FILE_LEAVES: Final = ("full-path", "size", "type", "modified-time")


def list_probe_paths(trees: XmlTrees, path: str) -> list[str]:
    """Return the keys under which a partition may list the file at `path`, or [] if its mount point is unknown.

    The install manager's inventory has the mount point. The result includes a file from that inventory, so that a wrong
    mount point is told from a missing file.
    """
    system, _, name = path.partition(":")
    known = {get_leaf(package, "pkg-dir"): get_leaf(package, "pkg-name") for package in _iter_packages(trees, system)}
    wanted = name.removeprefix("/")
    return sorted({posixpath.join(mount, file) for mount, other in known.items() for file in (wanted, other)})


def build_files_filter(trees: XmlTrees, path: str, keys: Collection[str]) -> etree._Element | None:
    """Return a filter for these entries of the partitions that hold `path`, or without `keys` for all their entries.

    `trees` has the names of the partitions. The result is None if none of them is the file system of `path`.
    """
    root = etree.Element(f"{{{_SOFTWARE}}}cisco-platform-software", nsmap={None: _SOFTWARE})  # type: ignore[dict-item]
    for location, partition in _iter_partitions(trees, path.partition(":")[0]):
        selected = _add_node(root, "q-filesystem")
        for key in _LOCATION_KEYS:
            _add_node(selected, key, get_leaf(location, key))
        contents = _add_node(selected, "partitions")
        _add_node(contents, "name", get_leaf(partition, "name"))

        for key in keys or ("",):
            entry = _add_node(contents, "partition-content")
            for leaf in _FILE_LEAVES:
                _add_node(entry, leaf, key if leaf == "full-path" else "")
    return root if len(root) else None


def _add_node(parent: etree._Element, name: str, text: str = "") -> etree._Element:
    node = etree.SubElement(parent, f"{{{_SOFTWARE}}}{name}")
    node.text = text or None
    return node


def _iter_partitions(trees: XmlTrees, system: str) -> Iterator[tuple[etree._Element, etree._Element]]:
    """Yield each location with its partition for a file system."""
    software = LeafReader().find_container(trees, "platform-software-oper", "cisco-platform-software")
    for location in iter_entries(software, "q-filesystem"):
        for partition in iter_entries(location, "partitions"):
            if _is_file_system(get_leaf(partition, "name"), system):
                yield location, partition


def _iter_packages(trees: XmlTrees, system: str) -> Iterator[etree._Element]:
    """Yield the install manager's entries for the files in the top directory of a file system."""
    install = LeafReader().find_container(trees, "install-oper", "install-oper-data")
    for package in walk_entries(install, "install-location-information/install-packages"):
        if _is_file_system(get_leaf(package, "ios-dir").rstrip("/"), system):
            yield package


def parse_software_files(trees: XmlTrees) -> DeviceReading[tuple[SoftwareFile, ...]]:
    """Return the images, patches and packages on flash. One that several members have is listed once."""
    reader = LeafReader()
    reader.require_container(trees, "install-oper", "install-oper-data")
    files: dict[str, SoftwareFile] = {}
    for package in _iter_packages(trees, "flash"):
        path = f"flash:{get_leaf(package, 'pkg-name')}"
        size = reader.read_int(package, "pkg-data/pkg-size", subject=path, required=False)
        if size is not None:  # a file that the device is about to delete has none
            files.setdefault(path, SoftwareFile(path, size, get_leaf(package, "pkg-data/version").partition("..")[0]))
    return DeviceReading(tuple(files[path] for path in sorted(files)), tuple(reader.gaps))


def parse_flash_file(trees: XmlTrees, path: str) -> DeviceReading[FlashFile]:
    """Return the size, modification time and locations of the file at a path such as `flash:image.bin`.

    If several supervisors have it, size and time are those of the first. A missing file gives an empty `FlashFile`.
    """
    reader = LeafReader()
    system, _, name = path.partition(":")
    software = reader.require_container(trees, "platform-software-oper", "cisco-platform-software")
    partitions = [(describe_location(location), partition) for location, partition in _iter_partitions(trees, system)]
    copies = [(where, entry) for where, part in partitions if (entry := _find_entry(part, name)) is not None]
    if not copies:
        if software is not None and not any(_list_entries(partition) for _, partition in partitions):
            reader.add_gap(f"the device lists no files on {system}:")
        return DeviceReading(FlashFile(), tuple(reader.gaps))
    entry = copies[0][1]
    locations = tuple(where for where, _ in copies)
    size = reader.read_int(entry, "size", subject=path)
    file = FlashFile() if size is None else FlashFile(size, get_leaf(entry, "modified-time")[:64], locations)
    return DeviceReading(file, tuple(reader.gaps))


def _is_file_system(name: str, system: str) -> bool:
    """Return True if the name of a partition or directory, such as `flash:`, means this file system.

    A switch calls its primary file system flash: and a router bootflash:, and both accept either name.
    """
    names = ("flash", "bootflash") if system.endswith("flash") else (system,)
    return name.rstrip(":") in names


def _list_entries(partition: etree._Element) -> dict[str, etree._Element]:
    entries = {get_leaf(entry, "full-path"): entry for entry in iter_entries(partition, "partition-content")}
    return {path: entry for path, entry in entries.items() if path.startswith("/")}


def _find_entry(partition: etree._Element, name: str) -> etree._Element | None:
    """Return the entry of a file in the listing of a partition, if it has one.

    Paths start with the mount point, which differs by platform: /mnt/sd3/user on a Catalyst 9300.
    """
    entries = _list_entries(partition)
    if not entries:
        return None
    files = {path: entry for path, entry in entries.items() if get_leaf(entry, "type") == "file"}
    mount = posixpath.commonpath([posixpath.dirname(path) for path in files or entries])
    return files.get(posixpath.join(mount, name.removeprefix("/")))


def add_package_details(file: FlashFile, trees: XmlTrees, name: str) -> FlashFile:
    """Return `file` with its version and kind, if the install manager lists a package of that name and size."""
    install = LeafReader().find_container(trees, "install-oper", "install-oper-data")
    for package in walk_entries(install, "install-location-information/install-packages"):
        if get_leaf(package, "pkg-name") != name or get_leaf(package, "pkg-data/pkg-size") != str(file.size):
            continue
        # The version has the form 17.15.04.0.400.1750000000..IOSXE. A renamed file keeps its cisco-image-name.
        version = get_leaf(package, "pkg-data/version").partition("..")[0]
        has_patch_data = package.find("{*}pkg-data/{*}smu-attr") is not None
        return replace(file, version=version, is_patch=has_patch_data or is_smu(get_leaf(package, "cisco-image-name")))
    return file
