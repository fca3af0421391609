"""Parses what an IOS-XE device reports about one file on its flash. No I/O."""

import posixpath
from dataclasses import replace

from lxml import etree

from gitops_ctl.devices.access.operational.leaves import XmlTrees, get_leaf, iter_entries, walk_entries
from gitops_ctl.devices.access.operational.model import DeviceReading, FlashFile
from gitops_ctl.devices.drivers.iosxe.operational.parser import LeafReader, describe_location
from gitops_ctl.devices.model.versions import is_smu


def parse_flash_file(trees: XmlTrees, path: str) -> DeviceReading[FlashFile]:
    """Return the size, modification time and locations of the file at a path such as `flash:image.bin`.

    If several supervisors have it, size and time are those of the first. A missing file gives an empty `FlashFile`.
    """
    reader = LeafReader()
    system, _, name = path.partition(":")
    software = reader.require_container(trees, "platform-software-oper", "cisco-platform-software")
    partitions = [
        (describe_location(location), partition)
        for location in iter_entries(software, "q-filesystem")
        for partition in iter_entries(location, "partitions")
        if _is_partition(partition, system)
    ]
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


def _is_partition(partition: etree._Element, system: str) -> bool:
    """Return True if a partition holds this file system.

    A switch calls its primary file system flash: and a router bootflash:, and both accept either name.
    """
    names = ("flash", "bootflash") if system.endswith("flash") else (system,)
    return get_leaf(partition, "name").rstrip(":") in names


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
