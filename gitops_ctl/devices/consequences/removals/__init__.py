"""Holds a change that takes away something in use, unless it is harmless or the model shows that nothing is lost.

`edits.py` compares the data of a switch, with the tables of `keys.py`. `judge.py` holds each edit that no proof of
`subjects.py` clears. For the keys that the model follows, `findings.py` holds each loss that it leaves open.
"""
