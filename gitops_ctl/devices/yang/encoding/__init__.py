"""Converts configuration trees, filters and edits to and from XML, for drivers that speak NETCONF.

Each is one XML element: the schema's root if it has one, or a `<config>` that holds its several roots.
"""
