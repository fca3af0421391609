"""The chart objects that enable ModelDeployments in a local system, pre-rendered so that Helm is not needed."""

from pathlib import Path
from typing import Final

from gitops_ctl.server.managed_topology import PLACEHOLDER

MODEL_VALUES: Final = {"scheduling": {"options": {"model-namespaces": [PLACEHOLDER]}}}
MODEL_FILE: Final = Path(__file__).with_name("model-deployments.yaml")
