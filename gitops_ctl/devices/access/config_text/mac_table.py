"""Reads the output of `show mac address-table` in a saved text. It keeps no address. No I/O.

A row is recognized by its own columns, so the command and the header may be missing. The layouts are those of the
captures in `tests/cisco_ios/show_mac-address-table` of networktocode/ntc-templates.
"""

import re
from collections import defaultdict
from typing import Final

from gitops_ctl.devices.access.config_text.neighbors import PROMPT, clean_line
from gitops_ctl.devices.access.config_text.saved import split_saved_lines
from gitops_ctl.devices.model.port_lists import LearnedVlans, is_host_entry

_ADDRESS: Final = r"(?P<address>[0-9a-f]{4}\.[0-9a-f]{4}\.[0-9a-f]{4})"
_TYPE: Final = r"(?P<kind>dynamic|static|secure)\S*"
_ANY_ROW: Final = re.compile(rf"\.[0-9a-f]{{4}}\s+{_TYPE}", re.IGNORECASE)
_ROWS: Final = (
    # A chassis puts marks before the VLAN, and the protocols or the age before the port.
    re.compile(rf"(?:[*#SRD] +)*(?P<vlan>[0-9]{{1,4}}) +{_ADDRESS} +{_TYPE} +(?:.* )?(?P<port>\S+)", re.IGNORECASE),
    re.compile(rf"{_ADDRESS} +{_TYPE} +(?P<vlan>[0-9]{{1,4}}) +(?P<port>\S+)", re.IGNORECASE),
)


def read_mac_tables(saved: str) -> dict[str, LearnedVlans]:
    """Return the VLANs with hosts on each port as it is printed, by the host name in the prompt before them, or "".

    Raises Refused if the text has too many lines.
    """
    if not _ANY_ROW.search(saved):
        return {}

    tables: dict[str, dict[str, set[int]]] = defaultdict(lambda: defaultdict(set))
    prompt = ""
    for line in map(clean_line, split_saved_lines(saved)):
        if found := PROMPT.match(line):
            prompt = found[1]
        elif row := _ROWS[0].fullmatch(line) or _ROWS[1].fullmatch(line):
            vlan = int(row["vlan"])
            for port in row["port"].split(","):
                if is_host_entry(vlan, row["address"], row["kind"], port):
                    tables[prompt][port].add(vlan)
    return {name: dict(ports) for name, ports in tables.items()}
