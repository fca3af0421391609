"""The options of `cni import`, apart from its steps, which are slow to import."""

from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True, slots=True, kw_only=True)
class ImportRequest:
    """The options of `cni import`."""

    talosconfig: Path | None
    talos_context: str
    endpoints: tuple[str, ...]
    kubeconfig: Path | None
    context: str | None
    name: str
    new_ca: bool
    values: str
    path: str
    prints: bool
    url: str
    token_file: Path | None
    ca_file: Path | None
    no_forge: bool
    directory: Path
    checkout: Path | None
    server_kubeconfig: Path | None
    namespace: str
    key: Path | None
    confirmed: bool
    timeout_s: float
