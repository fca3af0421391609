"""What the chart adds for device workers in the demos' namespace, rendered ahead so that a demo needs no Helm."""

from pathlib import Path
from typing import Final

import yaml

from gitops_ctl.core.jsonvalue import JsonObject

DEVICE_NAMESPACE: Final = "campus"
TOPOLOGY_VALUES: Final = {"managedTopology": {"enabled": True, "namespaces": [DEVICE_NAMESPACE]}}
TOPOLOGY_FILE: Final = Path(__file__).with_name("managed-topology.yaml")


def load_topology_objects() -> list[JsonObject]:
    """The objects that `TOPOLOGY_VALUES` add to the default installation or change in it."""
    return list(yaml.load_all(TOPOLOGY_FILE.read_bytes(), Loader=yaml.CSafeLoader))
