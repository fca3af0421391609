"""Turns a folder of backups into what a worker would read from the real switches, for `try` and `lab --from`.

`reading` gives the configuration of each twin, and `cabling` the cables. `assembly` splits a text into `blocks`, and has
`parts` read each distinct one once, with the made-up secrets of `seed`.
"""
