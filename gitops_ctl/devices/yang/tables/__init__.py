"""The engine that runs mapping tables; docs/develop/mapping-tables.md has their syntax.

Start with `engine`, from data to a tree. `importer` goes the other way. The tables themselves belong to the drivers.
"""
