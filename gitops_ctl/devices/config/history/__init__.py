"""Every distinct running configuration of a device, with its secrets masked, in a Git repository of its own.

`repository` stores and reads it, and `remote` pushes it. `worker.recorder` decides when a device is read. `queries`
lists and searches many devices, and `reader` asks the worker for that from another machine. `data_edit` turns two states
into an edit of the data files, and `rewrite` masks stored states again.

`search` matches the stored lines and the commands that `search_index` keeps, by the rules of `search_text`.

Below `repository`, `branches` has the format of an entry, `git_files` and `pack_file` read the disk, and `packing` saves
space. `survey` finds damage, and `repair` removes it.
docs/explanation/history-and-diagnostics.md has the reasons.
"""
