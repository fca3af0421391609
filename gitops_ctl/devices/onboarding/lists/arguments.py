"""Reads devices from the command line."""

from collections.abc import Sequence

from gitops_ctl.devices.onboarding.lists.model import DeviceList, build_device, build_refusal

_FILE_SUFFIXES = (".csv", ".tsv", ".txt", ".xls", ".xlsx", ".ini", ".yml", ".yaml")


def read_arguments(arguments: Sequence[str]) -> DeviceList:
    """Read a device from each argument, `NAME=HOST[:PORT]` or `HOST[:PORT]`. A bare file name is refused."""
    devices = []
    for number, argument in enumerate(arguments, 1):
        name, _, address = (part.strip() for part in argument.strip(", ").rpartition("="))
        place = f"argument {number}"
        if not name and address.lower().endswith(_FILE_SUFFIXES):
            raise build_refusal(f"{address} is a file, not an address", place, "pass it with its option; see --help")
        devices.append(build_device(name, address, place))
    return DeviceList(tuple(devices))
