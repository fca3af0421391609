"""Read the resource usage of a process from the kernel, and its requests from the audit log."""

import json
import os
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

_TICKS = os.sysconf("SC_CLK_TCK")


def cpu_s(pid: int) -> float:
    """User and system seconds of a process and of its children that have ended."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return sum(int(value) for value in fields[11:15]) / _TICKS


def rss_mib(pid: int, *, peak: bool = False) -> float:
    """Return the current or peak resident memory."""
    name = "VmHWM:" if peak else "VmRSS:"
    for line in Path(f"/proc/{pid}/status").read_text().splitlines():
        if line.startswith(name):
            return int(line.split()[1]) / 1024
    raise LookupError(f"{name} of process {pid}")


def pss_mib(pid: int) -> float:
    """Return the resident memory with each shared page divided among its users, so that processes can be added up."""
    for line in Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines():
        if line.startswith("Pss:"):
            return int(line.split()[1]) / 1024
    raise LookupError(f"Pss of process {pid}")


@dataclass(frozen=True)
class Usage:
    """The CPU time and the peak memory of a process, or their growth."""

    cpu_s: float
    peak_mib: float

    def __sub__(self, before: Usage) -> Usage:
        return Usage(self.cpu_s - before.cpu_s, self.peak_mib - before.peak_mib)


def measure_usage(pid: int) -> Usage:
    """Return the usage of a process since it started."""
    return Usage(cpu_s(pid), rss_mib(pid, peak=True))


def threads(pid: int) -> int:
    return len(list(Path(f"/proc/{pid}/task").iterdir()))


def descriptors(pid: int) -> int:
    return len(list(Path(f"/proc/{pid}/fd").iterdir()))


@dataclass
class Audit:
    """Requests since the last `mark`."""

    path: Path
    offset: int = 0

    def mark(self) -> None:
        self.offset = self.path.stat().st_size

    def entries(self, agent: str) -> list[dict[str, object]]:
        """Entries of one user agent, complete lines only."""
        with self.path.open("rb") as stream:
            stream.seek(self.offset)
            data = stream.read()
        result = [json.loads(line) for line in data[: data.rfind(b"\n") + 1].splitlines() if agent.encode() in line]
        return [entry for entry in result if str(entry.get("userAgent", "")).startswith(agent)]

    def counts(self, agent: str, *, by: Callable[[dict[str, object]], str] | None = None) -> dict[str, int]:
        """How many requests of each verb and resource."""
        return dict(sorted(Counter((by or verb_and_resource)(entry) for entry in self.entries(agent)).items()))


def verb_and_resource(entry: dict[str, object]) -> str:
    reference = entry.get("objectRef")
    resource = str(reference.get("resource", "")) if isinstance(reference, dict) else str(entry.get("requestURI", ""))
    subresource = str(reference.get("subresource", "")) if isinstance(reference, dict) else ""
    return f"{entry.get('verb')} {resource}{'/' if subresource else ''}{subresource}"
