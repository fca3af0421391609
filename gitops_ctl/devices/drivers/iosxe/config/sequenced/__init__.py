"""Moves the entries of ACLs and prefix lists to other sequence numbers. No I/O.

IOS does not take an entry that it still has under another number, so an entry must leave before it can return. In the
meantime, *temporary entries* with the same effect and other words take its place.

`model` says what an entry matches, `syntax` reads and writes entries, `bridge` chooses the temporary ones, and `steps`
orders the commits. `lists` finds the lists in an edit, `stages` splits that edit, and `notes` describes the steps for
the preview.
"""
