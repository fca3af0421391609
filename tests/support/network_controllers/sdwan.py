"""SD-WAN projects as cases for the engine harness, and Cisco's client as a reader of the simulator."""

import asyncio
import copy
import json
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.lab.simulators.controllers.sdwan.server import SdwanSimulator
from gitops_ctl.network_controllers.adapters import sdwan
from gitops_ctl.network_controllers.adapters.registry import AdapterRegistry
from gitops_ctl.network_controllers.validation.project import load_controller_project
from tests.support.network_controllers.engine import AdapterCase
from tools.peers.environments import CATALYSTWAN, install_environment

NORTH, SOUTH, WEST = "C8K-NORTH", "C8K-SOUTH", "C8K-WEST"


def resolve_project(directory: Path) -> AdapterCase:
    """Resolve a project as `nac resolve` does. The simulator has the project's routers in its inventory."""
    document = load_controller_project(
        DirectoryFiles(directory), "", "sdwan", AdapterRegistry([sdwan.REGISTRATION])
    ).document
    assert not document.has_errors, document.problems
    sections: Any = document.sections
    routers = [router["chassis_id"] for site in sections["sites"] for router in site["routers"]]
    secrets = {secret.pointer: f"value-of-{secret.key}" for secret in document.secrets}
    return AdapterCase(sdwan.REGISTRATION, partial(SdwanSimulator, routers=routers), sections, secrets=secrets)


def _build_example() -> AdapterCase:
    case = resolve_project(Path(__file__).with_name("sdwan_project"))
    changed: Any = copy.deepcopy(case.sections)
    changed["feature_profiles"]["system_profiles"][0]["omp"]["ecmp_limit"] = 2
    del changed["feature_profiles"]["transport_profiles"][0]["management_vpn"]
    del changed["sites"][1]
    private = ("Europe/Oslo", "198.51.100.2", "ntp.example.net", "south-tacacs-key", "Authorized use")
    return replace(case, changed_sections=changed, private_values=private)


EXAMPLE = _build_example()
TEMPLATES = resolve_project(Path(__file__).with_name("sdwan_templates"))
POLICY_GROUPS = resolve_project(Path(__file__).with_name("sdwan_policy_groups"))


def build_empty(sections: Any) -> dict[str, Any]:
    """Return the same sections without entries."""
    return {name: type(value)() for name, value in sections.items()}


async def read_with_catalystwan(simulator: SdwanSimulator, password: str = "") -> Any:
    """Return what `sdwan_reader.py` prints."""
    environment = await asyncio.to_thread(install_environment, CATALYSTWAN)
    settings = {
        "url": simulator.url,
        "ca": str(simulator.ca_path),
        "username": simulator.username,
        "password": password or simulator.password,
        "tasks": list(simulator.state.tasks),
    }
    pipe = asyncio.subprocess.PIPE
    process = await asyncio.create_subprocess_exec(
        environment / "bin" / "python",
        "-I",
        Path(__file__).with_name("sdwan_reader.py"),
        stdin=pipe,
        stdout=pipe,
        stderr=pipe,
        # Without the caller's variables, so that no proxy setting applies.
        env={},
    )
    output, errors = await process.communicate(json.dumps(settings).encode())
    assert process.returncode == 0, errors.decode()[-3000:]
    return json.loads(output)
