"""An asyncio Kubernetes client that works on plain JSON objects. `kube.runtime` builds controllers on it.

Start at `client`; `resources` names the kinds that it is used with. `telemetry` has the logs, metrics and HTTP
endpoints of a process.
"""
