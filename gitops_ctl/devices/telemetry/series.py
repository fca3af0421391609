"""The newest value of each series, as Prometheus reads it. No I/O.

A series is named as cisco-virtual-kubelet's are in Prometheus: after its path, with a label for each key of a list.
It has no type, because a gNMI value does not say whether it is a counter.
"""

import re
from collections.abc import Iterable
from dataclasses import dataclass, field
from functools import lru_cache
from itertools import groupby
from typing import Final

from gitops_ctl.api.cisco.telemetry import MAX_SERIES, MAX_WORKER_SERIES
from gitops_ctl.devices.access.gnmi.model import GnmiPath, Sample

_SECRET: Final = re.compile(r"secret|passw|communit|psk|token|(?:^|-)key(?:$|-)|^(?:native|config)$")
"""Nothing at or below such a node is served. A password can be a number, and a community the key of a list."""
_MAX_LABEL_LENGTH: Final = 200
_DEVICE_LABEL: Final = "cisco_device_name"


@dataclass(slots=True, eq=False)
class SeriesSet:
    """The series of one IOSXETelemetry: by name and labels, the value and the time at which it is stale."""

    device: str
    values: dict[str, tuple[int | float, float]] = field(default_factory=dict)
    drops_until_s: float = 0.0
    """A series that was over a limit would be served until then."""


class SeriesStore:
    """Holds the series of all IOSXETelemetries of a worker. Past a limit, new ones are dropped, and the others go on."""

    def __init__(self, *, limit: int = MAX_SERIES, worker_limit: int = MAX_WORKER_SERIES) -> None:
        self._limit = limit
        self._worker_limit = worker_limit
        self._sets: list[SeriesSet] = []

    def open(self, device: str) -> SeriesSet:
        self._sets.append(SeriesSet(device))
        return self._sets[-1]

    def close(self, series: SeriesSet) -> None:
        self._sets.remove(series)

    def add(self, series: SeriesSet, samples: Iterable[Sample], *, stale_at_s: float) -> bool:
        """Keep the values of some samples. Return False if they have none that may be served."""
        values = series.values
        in_worker = sum(len(item.values) for item in self._sets)
        room = min(self._limit - len(values), self._worker_limit - in_worker)
        has_value = False
        for path, value in samples:
            if not (name := _format_series(series.device, path)):
                continue
            has_value = True
            if name not in values and room <= 0:
                series.drops_until_s = stale_at_s
                continue
            room -= name not in values
            values[name] = value, stale_at_s
        return has_value

    def expire(self, series: SeriesSet, now_s: float) -> None:
        """Forget the series that the device no longer sends."""
        for name in [name for name, (_, stale_at_s) in series.values.items() if stale_at_s <= now_s]:
            del series.values[name]

    def render(self) -> bytes:
        """Return all series in the text format. One that two objects subscribe to appears once."""
        newest = {name: value for series in self._sets for name, (value, _) in series.values.items()}
        lines = []
        for metric, names in groupby(sorted(newest), key=lambda name: name.partition("{")[0]):
            lines.append(f"# TYPE {metric} untyped\n")
            lines += (f"{name} {newest[name]}\n" for name in names)
        return "".join(lines).encode(errors="replace")


def _format_series(device: str, path: GnmiPath) -> str:
    """Return the name and the labels of a leaf's series, or "" if it may be a secret."""
    if not (metric := _format_metric(tuple(element.name for element in path))):
        return ""
    labels = {_DEVICE_LABEL: device}
    for element in path:
        for key, value in element.keys:
            label = _format_name(f"{element.local_name}_{key}")
            while label in labels:
                label += "_"
            labels[label] = value[:_MAX_LABEL_LENGTH].replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n")
    pairs = ",".join(f'{label}="{value}"' for label, value in labels.items())
    return f"{metric}{{{pairs}}}"


@lru_cache(maxsize=8192)
def _format_metric(names: tuple[str, ...]) -> str:
    local_names = [name.rpartition(":")[2] for name in names]
    return "" if any(map(_SECRET.search, local_names)) else _format_name("_".join(local_names))


@lru_cache(maxsize=1024)
def _format_name(text: str) -> str:
    name = re.sub(r"[^a-z0-9]+", "_", text.lower()).strip("_")
    return name if name[:1].isalpha() else f"gnmi_{name}"
