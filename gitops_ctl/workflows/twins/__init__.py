"""Turns a folder of backups into what a worker would read from the real switches, for `try` and `lab --from`.

`reading` gives the configuration of each twin, with the made-up secrets of `seed`. `cabling` gives the cables.
"""
