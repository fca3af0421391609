"""The NETCONF client."""
