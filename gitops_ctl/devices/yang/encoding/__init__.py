"""The XML of trees, filters and edits, for drivers that speak NETCONF.

Each is one element. If the schema has one root, it is that root. If it has several, it is the `<config>` that holds them.
"""
