"""Keeps a command that the data can hold only in part from being imported or written as if it were whole. No I/O.

`modes` says which nodes are one command, and `words` what the data lacks of one. `entries` finds and remembers such
entries on a device, and `losses` finds the edits that would write one without its words. `groups` does
the same for several lines that only make sense together, with `missing_lines`.
"""
