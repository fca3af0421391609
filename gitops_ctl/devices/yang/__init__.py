"""Configuration as YANG trees, for any network operating system. Nothing here does network I/O.

`tables` turns data into a desired tree and back, `plan` compares that tree with a device, `encoding` reads and writes its
XML, and `data` describes a change in the keys of the data. Start with `dialect`, which lists what a driver supplies.
"""
