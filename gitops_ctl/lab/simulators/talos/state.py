"""The persistent state of a machine: its identity and its saved configuration.

    {"nodename", "type", "version", "persistent" (base64), "boots", "applies": [...], "etcd": [host names]}

The machine boots with the saved configuration, so a reboot discards a tried configuration and activates a staged one.
"""

import base64
import hashlib
import json
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from gitops_ctl.core.system.private_file import replace_file


@dataclass
class StateFile:
    """The saved state of one simulated Talos machine, in a JSON file.

    `persistent` is the configuration that it boots with. `applies` has the mode and hash of each apply, oldest first.
    """

    path: Path
    nodename: str
    machine_type: str
    version: str
    persistent: bytes
    boots: int = 0
    applies: list[dict[str, Any]] = field(default_factory=list)
    etcd_members: list[str] = field(default_factory=list)

    @classmethod
    def load(cls, path: Path) -> StateFile:
        obj = json.loads(path.read_text())
        return cls(
            path=path,
            nodename=obj["nodename"],
            machine_type=obj["type"],
            version=obj["version"],
            persistent=base64.b64decode(obj["persistent"]),
            boots=obj.get("boots", 0),
            applies=obj.get("applies", []),
            etcd_members=obj.get("etcd", [obj["nodename"]]),
        )

    def save(self) -> None:
        """Replace the file atomically."""
        obj = {
            "nodename": self.nodename,
            "type": self.machine_type,
            "version": self.version,
            "persistent": base64.b64encode(self.persistent).decode(),
            "boots": self.boots,
            "applies": self.applies,
            "etcd": self.etcd_members,
        }
        replace_file(self.path, json.dumps(obj).encode())


def sha256(text: bytes) -> str:
    """Return the digest of a machine configuration as `sha256:HEX`, the format that gitops-ctl uses."""
    return f"sha256:{hashlib.sha256(text).hexdigest()}"
