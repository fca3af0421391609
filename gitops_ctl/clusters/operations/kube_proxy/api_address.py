"""Tell from the name of a host how Cilium reaches the API server through it."""

import ipaddress


def parse_address(host: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    """Return a host as an IP address, or None if it is a name."""
    try:
        return ipaddress.ip_address(host.strip("[]"))
    except ValueError:
        return None


def is_loopback(host: str) -> bool:
    """Return True for a host that leads to KubePrism in the host network."""
    address = parse_address(host)
    return host.lower() == "localhost" if address is None else address.is_loopback


def is_service_name(host: str) -> bool:
    """Return True for the name of a Service in the cluster's DNS."""
    name = host.lower().rstrip(".")
    if name in ("kubernetes", "kubernetes.default") or name.startswith("kubernetes.default.svc."):
        return True
    return name.endswith((".svc", ".svc.cluster.local"))
