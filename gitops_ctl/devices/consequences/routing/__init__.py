"""Follows traffic from the gateway on: through routes and access lists to what it needs, and back. No I/O.

Each module builds on the one before: `segments` (which routed interfaces hear each other), `neighbors` (OSPF and EIGRP),
`announcements` and `tables` (routes), `forwarding` (hops), `delivery` (packets), `needs`, and `losses`, which compares
two states. See docs/reference/consequences.md#past-the-gateway.
"""
