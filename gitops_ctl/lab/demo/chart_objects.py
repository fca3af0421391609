"""The files and Helm values of the chart objects that the demos add to a local system.

They are pre-rendered, so that Helm is not needed.
"""

from pathlib import Path
from typing import Final

from gitops_ctl.server.managed_topology import PLACEHOLDER, TOPOLOGY_VALUES

DRAIN_VALUES: Final = {"managedTopology": {**TOPOLOGY_VALUES["managedTopology"], "drainNamespaces": [PLACEHOLDER]}}
DRAIN_FILE: Final = Path(__file__).with_name("drain.yaml")
