"""Convert the Flux and Argo CD objects of a checkout into Syncs (docs/howto/migrate.md).

Start at `run`. An object in Git may be patched or generated before the former tool sees it, so `walk` follows the same
path as that tool: `flux` or `argo` converts an object into a draft, `preview` renders the draft with the Sync's own
renderer, and the objects of the tool in that output are converted in turn. A `SourceObject` records which of its fields
were read, so that every other field becomes a finding. `files` writes the result.
"""
