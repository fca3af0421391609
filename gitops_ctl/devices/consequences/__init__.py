"""One model of the network, which says what a change makes worse, and for whom. No I/O.

A driver reduces the data of each switch to a `switch.Switch`, and `cabling` says how the switches are connected.
`analysis.find_consequences` follows each VLAN to its gateway, and `routing` from there on, before and after the change.
See docs/reference/consequences.md.
"""
